package replication

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// AwaitDelivery waits until the replicas on the given nodes have been offered every change that this
// replica has now, including those that it relays. If ctx ends first, the error wraps that of a link.
func (s *Set) AwaitDelivery(ctx context.Context, tags []string) error {
	var last int64
	err := s.opts.DB.View(func(tx *storage.ReadTx) (err error) {
		last, err = s.opts.DB.Store().LastEtag(tx)
		return err
	})
	for _, tag := range tags {
		if err == nil && tag != s.opts.Tag {
			err = s.awaitDeliveryTo(ctx, tag, last)
		}
	}
	return err
}

func (s *Set) awaitDeliveryTo(ctx context.Context, tag string, etag int64) error {
	cause := fault.Errorf(fault.Unavailable, "replication lags")
	for {
		links := s.States()
		i := slices.IndexFunc(links, func(l LinkState) bool { return l.Tag == tag })
		switch {
		case i < 0:
			return fault.Errorf(fault.Conflict, "node %s no longer has a replica", tag)
		case links[i].RelayedEtag >= etag: // CaughtUpTo does not wait for the results of merges.
			return nil
		case links[i].Err != nil:
			cause = links[i].Err
		}
		if retry.Sleep(ctx, deliveryPollInterval) != nil {
			return fmt.Errorf("node %s lacks changes of node %s: %w", tag, s.opts.Tag, cause)
		}
	}
}

// SkipDamage makes the links of a damaged replica omit what they cannot read, so that it can hand over the
// rest. They no longer advance the known vectors of the receivers, which therefore still accept the
// omitted changes from other replicas. Sessions that are running keep their mode until they fail.
func (s *Set) SkipDamage() { s.skipsDamage.Store(true) }

// HasSkipped reports whether a link may have omitted something since SkipDamage.
func (s *Set) HasSkipped() bool { return s.hasSkipped.Load() }

// feed yields the changes after an etag.
func (r *reader) feed(tx *storage.ReadTx, after int64) iter.Seq2[bundle.Change, error] {
	if r.skipsDamage {
		return r.db.Store().SalvageFeed(tx, after, bundle.ReplicatedKinds)
	}
	return r.db.Store().ScanFeed(tx, after, bundle.ReplicatedKinds)
}
