package integrity

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// IntactService is the peer service through which a damaged replica asks whether another one could fill it.
// The request is an intactRequest, and the response is a boolean.
const IntactService = "replica-intact"

type intactRequest struct{ Database, ID string }

// RunHealer records the damage that reads have found, rebuilds damaged indexes and heals damaged replicas,
// until ctx ends.
func (s *Service) RunHealer(ctx context.Context) {
	wakeup := make(chan struct{})
	var healer sync.WaitGroup
	defer healer.Wait()
	healer.Go(func() { s.healReplicas(ctx, wakeup) })
	rebuiltAt := map[string]time.Time{} // by target.key
	for retry.Sleep(ctx, watchInterval) == nil {
		maps.DeleteFunc(rebuiltAt, func(_ string, at time.Time) bool { return s.isDue(at, rebuildInterval) })
		s.recordIfDamage(s.system(), s.opts.Cluster.Env().Failed())
		for r, state := range s.opts.Node.States() {
			if state.Condition != replica.Damaged {
				s.rebuildIndexes(r, rebuiltAt)
				continue
			}
			if r.DB != nil {
				s.recordIfDamage(documentsOf(r), state.Cause)
			}
			select {
			case wakeup <- struct{}{}:
			default:
			}
		}
	}
}

func (s *Service) rebuildIndexes(r *replica.Replica, rebuiltAt map[string]time.Time) {
	if r.DB == nil || !s.opts.Config.Heals {
		return
	}
	for _, x := range r.DB.Indexes().All() {
		if !x.IsDamaged() {
			continue
		}
		name, _, _ := x.Environment()
		key := target{database: r.Record.Name, index: name}.key()
		if _, isRecent := rebuiltAt[key]; !isRecent && r.DB.Indexes().Reset(name) == nil {
			rebuiltAt[key] = s.opts.Now()
			s.warn(r.Record.Name, "Index %s of %s on node %s was damaged, and is being rebuilt", name, r.Record.Name, s.opts.Cluster.Tag())
		}
	}
}

// healReplicas tries to heal the damaged replicas after each wakeup.
func (s *Service) healReplicas(ctx context.Context, wakeup <-chan struct{}) {
	backoff := retry.Backoff{Min: watchInterval, Max: healPauseMax}
	for pause := backoff.Min; s.opts.Config.Heals; {
		select {
		case <-wakeup:
		case <-ctx.Done():
			return
		}
		previous := pause
		pause = backoff.Min
		for r, state := range s.opts.Node.States() {
			if state.Condition != replica.Damaged || len(s.peers(r.LatestRecord())) == 0 {
				continue
			}
			if err := s.heal(ctx, r, state.Cause); err != nil && ctx.Err() == nil {
				s.logger(r).Warn("failed to heal a damaged replica, retrying", "err", err)
				pause = backoff.Next(previous)
			}
		}
		_ = retry.Sleep(ctx, pause) // The next select sees the end of ctx.
	}
}

// peers returns the other members of a database's group.
func (s *Service) peers(record *state.Database) []string {
	return slices.DeleteFunc(slices.Clone(record.Topology.Members), func(tag string) bool { return tag == s.opts.Cluster.Tag() })
}

// heal replaces a damaged replica with an empty one, which the other replicas then fill.
func (s *Service) heal(ctx context.Context, r *replica.Replica, damage error) error {
	if err := s.checkDiskSpace(r); err != nil {
		return err
	}
	intact := s.findIntactPeers(ctx, r.LatestRecord())
	if len(intact) == 0 {
		return errors.New("no other member has confirmed that it is intact; members of earlier releases cannot")
	}
	isComplete, err := handOver(ctx, r, intact, damage)
	if err != nil {
		return err
	}
	dir, err := s.opts.Node.Discard(ctx, r)
	if err != nil {
		return err
	}
	outcome := "The other replicas have all its writes"
	if !isComplete {
		outcome = "Writes that only it had may be missing, which rookery salvage can look for"
	}
	s.warn(r.Record.Name, "The damaged replica of %s on node %s is being filled again. %s. Its files are kept in %s",
		r.Record.Name, s.opts.Cluster.Tag(), outcome, dir)
	return nil
}

// checkDiskSpace returns an error if a second copy of the replica would fill the disk.
func (s *Service) checkDiskSpace(r *replica.Replica) error {
	free, isKnown := s.opts.Sampler.History().Latest().Find(metrics.DiskFreeBytes, metrics.Labels{})
	if isKnown && r.DB != nil && int64(free.Value) < r.DB.DiskBytes() {
		return errors.New("the disk has no room for a second copy: free some, or remove the replica and add it again")
	}
	return nil
}

// findIntactPeers returns the other members that are serving and have passed a scrub just now. Two damaged
// replicas thus never discard their files for each other.
func (s *Service) findIntactPeers(ctx context.Context, record *state.Database) []string {
	ctx, cancel := context.WithTimeout(ctx, intactTimeout)
	defer cancel()
	tags := s.peers(record)
	var calls sync.WaitGroup
	for i, tag := range tags {
		calls.Go(func() {
			var isIntact bool
			peer := noderpc.Endpoint{Tag: tag, Service: IntactService}
			err := noderpc.Call(ctx, s.opts.Cluster, peer, intactRequest{Database: record.Name, ID: record.ID}, &isIntact)
			if err != nil || !isIntact {
				tags[i] = ""
			}
		})
	}
	calls.Wait()
	return slices.DeleteFunc(tags, func(tag string) bool { return tag == "" })
}

// ServeIntact handles a connection to IntactService.
func (s *Service) ServeIntact(ctx context.Context, conn *transport.Conn) {
	noderpc.Serve(conn, func(request intactRequest) (isIntact, ok bool) {
		r := s.opts.Replicas.Find(request.Database, request.ID)
		if r == nil {
			return false, true
		}
		checkServing := func(storage.ScrubStep) error { return s.opts.Node.State(r).Cause }
		return s.scrub(ctx, documentsOf(r), 0, checkServing) == nil, true
	})
}

// handOver stops the writes of a damaged replica, and sends its changes to the given nodes. The replica
// stays open for that, because its memory may hold pages that recovery could not rebuild from the disk.
// isComplete is false if the nodes may lack a change that was unreadable.
func handOver(ctx context.Context, r *replica.Replica, tags []string, damage error) (isComplete bool, err error) {
	if r.DB != nil {
		r.DB.Env().Fail(damage)
	}
	// A serving replica of a strict database gets every write from the log.
	if isStrict := r.LatestRecord().IsStrict(); r.DB == nil {
		return isStrict, nil
	}
	blockedSteps := 0
	for range handoverStepsMax {
		stepCtx, cancel := context.WithTimeout(ctx, handoverStep)
		err = r.Links.AwaitDelivery(stepCtx, tags)
		cancel()
		if err == nil {
			return !r.Links.HasSkipped(), nil
		}
		r.Links.SkipDamage()
		if fault.Of(err) == fault.Corrupt {
			blockedSteps++
		}
		if blockedSteps == blockedStepsMax { // The damage affects something that every session reads.
			return false, ctx.Err()
		}
	}
	return false, err
}
