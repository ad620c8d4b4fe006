package feed

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// This file handles a new owner that lacks versions handled by the previous owner.
//
// A cut that covers a version also covers its older versions, but an entry in position.listed or an
// etag in position.closedEtags does not. A replica that lacks a handled version may therefore
// deliver an older version of the document. If it then skipped the newer version on arrival, the
// consumer would be left with the old state. Such a replica waits briefly for the missing versions,
// and then removes them from the position, so that they are delivered again.

// catchUp waits for the replica to receive everything in p.listedBound. If the wait times out, it
// removes from p the versions that the replica lacks.
func (p *position) catchUp(db *database.DB) error {
	known, isBehind, err := p.awaitListed(context.Background(), db, catchUpIdleTimeout, catchUpWaitMax)
	if isBehind {
		p.retract(known, db.ID())
	}
	return err
}

// AwaitHandled waits until the replica has the most recently handled versions of the position in
// text. It gives up, without an error, if none of them has arrived for handledIdleTimeout, or after
// handledWaitMax in total. A consumer that prefers a delay to a duplicate calls it before Open. It
// returns ctx.Err() or the errors of Open.
func AwaitHandled(ctx context.Context, db *database.DB, source Source, text string) error {
	p, err := decode(text)
	// For a source with counters or time series, Open also lowers the cuts to the versions that the
	// replica has (see takeOverExtensions), so wait for the versions in the cuts too.
	if err == nil && source.hasExtensions() {
		err = db.View(func(tx *storage.ReadTx) error {
			writers, err := trackedWriters(tx, db.Store())
			for _, c := range p.cuts {
				p.listedBound = changevector.Merge(p.listedBound, restrictToReplicas(c.bound, writers))
			}
			return err
		})
	}
	if err == nil {
		_, _, err = p.awaitListed(ctx, db, handledIdleTimeout, handledWaitMax)
	}
	return err
}

// awaitListed waits until the replica has everything in p.listedBound. It gives up after
// idleTimeout without progress, or after timeout in total, and then returns isBehind and the
// replica's known vector.
func (p *position) awaitListed(
	ctx context.Context, db *database.DB, idleTimeout, timeout time.Duration,
) (known vector, isBehind bool, err error) {
	start := time.Now()
	lastProgress, progress := start, int64(-1)
	for len(p.listedBound) > 0 && !mutation.Is(mutation.SkipNewerVersion) && ctx.Err() == nil {
		var received int64
		if err := db.View(func(tx *storage.ReadTx) (err error) {
			if known, err = knownVector(tx, db.Store()); err == nil {
				received, err = p.catchUpProgress(tx, db.Store(), known)
			}
			return err
		}); err != nil || changevector.ContainsLocalWrites(known, p.listedBound) {
			return nil, false, err
		}
		if received != progress {
			lastProgress, progress = time.Now(), received
		}
		if time.Since(lastProgress) >= idleTimeout || time.Since(start) >= timeout {
			return known, true, nil
		}
		// Poll: the wait is rare and short, and not every awaited change sends a notification.
		<-time.After(catchUpIdleTimeout / 50)
	}
	return nil, false, ctx.Err()
}

// catchUpProgress returns a number that increases while the missing writes are arriving.
func (p *position) catchUpProgress(tx storage.Tx, store *bundle.Store, known vector) (sum int64, err error) {
	for _, e := range p.listedBound {
		if knownEtag := known.Etag(e.Tag, e.DatabaseID); !known.Includes(e) {
			received, err := store.ReplicaPosition(tx, e.DatabaseID)
			if err != nil {
				return 0, err
			}
			sum += knownEtag + received.Own
		}
	}
	return sum, nil
}

// retract removes from p the listed versions that this replica lacks, and the closed etags of other
// replicas, so that the affected versions are delivered again. The cuts remain valid. known is this
// replica's known vector, and selfID is its database ID.
func (p *position) retract(known vector, selfID string) {
	p.listed = slices.DeleteFunc(p.listed, func(v vector) bool {
		return !changevector.ContainsLocalWrites(known, restrictToReplicas(v, p.listedBound))
	})
	p.closedEtags = slices.DeleteFunc(p.closedEtags, func(e changevector.Entry) bool { return !changevector.SameReplica(e.DatabaseID, selfID) })
	p.listedBound = withoutZeros(changevector.Intersect(p.listedBound, known))
}

// restrictToReplicas returns the entries of v whose replicas have a nonzero entry in the second
// vector.
func restrictToReplicas(v, replicas vector) vector {
	return slices.DeleteFunc(slices.Clone(v), func(e changevector.Entry) bool { return replicas.Etag(e.Tag, e.DatabaseID) == 0 })
}

// trackedWriters returns a vector with an entry for each writer whose progress all replicas track:
// the replicas in the store's KnownVector, and the cluster-wide transactions that this replica has
// applied. Change vectors can have other entries too, such as the entries of imported versions.
// Those are never waited for.
func trackedWriters(tx storage.Tx, store *bundle.Store) (vector, error) {
	known, err := store.KnownVector(tx)
	if err != nil {
		return nil, err
	}
	authored, err := store.AuthoredVector(tx)
	isReplicaEntry := func(e changevector.Entry) bool { return !changevector.IsClusterTxEntry(e) }
	return changevector.Merge(known, slices.DeleteFunc(authored, isReplicaEntry)), err
}

// isFinal reports whether a step remains handled no matter which replica takes over, so that a
// bookmark may advance past it. That is not so for a pending step, nor for a handled version within
// p.listedBound that no cut covers, which a new owner may retract. closedEtag is this replica's
// etag in p.closedEtags: steps up to it count as handled even if p does not list their versions.
func (p *position) isFinal(s Source, step *step, vectorParser *parser, closedEtag int64) (bool, error) {
	v, pending, err := p.isPending(s, step, vectorParser)
	if err != nil || pending && step.etag > closedEtag {
		return false, err
	}
	return v.vector == nil || v.local || isCovered(p.cuts, v) || !changevector.ContainsLocalWrites(p.listedBound, v.vector), nil
}

// mergeInPlace returns the merge of two vectors. It updates the first in place if it already has an
// entry for every replica in v, and adds no entries beyond replicasMax.
func mergeInPlace(merged, v vector) vector {
	for _, e := range v {
		i := slices.IndexFunc(merged, func(t changevector.Entry) bool { return sameReplica(t, e) })
		if i >= 0 {
			merged[i].Etag = max(merged[i].Etag, e.Etag)
		} else if len(merged) < replicasMax {
			merged = merged.With(e.Tag, e.Etag, e.DatabaseID)
		}
	}
	return merged
}
