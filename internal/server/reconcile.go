package server

import (
	"cmp"
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// reconcile keeps the local replicas in line with the cluster state until ctx ends. While it runs,
// it is the only goroutine that publishes replicaMaps.
func (s *Server) reconcile(ctx context.Context) {
	retry := time.NewTicker(retryEvery)
	defer retry.Stop()
	var work *offlineWork
	for again := true; again; {
		decided, changed := s.cluster.Changed()
		for s.putFormerAside(ctx) { // A state that was read before the move may predate the new cluster.
			decided, changed = s.cluster.Changed()
		}
		s.follow(ctx, decided, work)
		work, again = s.awaitReason(ctx, decided, changed, retry.C)
	}
}

// awaitTrigger waits until there is a reason to reconcile again: the cluster state has changed
// since applied, a replica that failed can be retried, or offline work was requested or has ended.
// It returns the requested offline work, if any. The boolean result is false if ctx has ended.
func (s *Server) awaitReason(ctx context.Context, followed *state.State, changed <-chan struct{}, retry <-chan time.Time) (*offlineWork, bool) {
	for {
		select {
		case <-changed:
			var now *state.State
			if now, changed = s.cluster.Changed(); !now.SameOwnersAs(followed) || !now.OnlyProgressSince(followed.Index) {
				return nil, true
			}
			s.passOver(now.Index)
		case <-s.bell:
			return nil, true
		case work := <-s.offlineWanted:
			return work, true
		case <-retry:
			s.decrypted.Shrink()
			for _, u := range s.replicas.Load().units {
				if u.mayWorkLater() {
					return nil, true
				}
			}
		case <-ctx.Done():
			return nil, false
		}
	}
}

// advanceIndex republishes the current replicaMap with a later index. It is used for states in
// which only the progress of tasks has changed, which no localReplica depends on.
func (s *Server) passOver(index uint64) {
	before := s.replicas.Load()
	s.replicas.Store(&replicaMap{index: index, units: before.units, forgotten: before.forgotten, next: make(chan struct{})})
	close(before.next)
}

// applyState publishes the replicaMap for the cluster state st. It starts a localReplica for each
// database whose desired state has changed, and one for work, which may be nil. From then on
// callers see the databases as st describes them, while the databases that are no longer needed are
// closed in the background.
func (s *Server) follow(ctx context.Context, decided *state.State, work *offlineWork) {
	before := s.replicas.Load()
	next := &replicaMap{index: decided.Index, units: make(map[string]*localReplica, len(before.units)), next: make(chan struct{})}
	var started []*localReplica
	for record := range decided.AllDatabases() {
		record, ok := record.On(s.cluster.Tag())
		if !ok {
			continue
		}
		key := state.Key(record.Name)
		u, isNew := nextReplica(record, cmp.Or(before.units[key], before.forgotten[key]), work)
		if isNew {
			u.existed = before.units == nil
			started = append(started, u)
		} else {
			u.follow(s, decided, record)
		}
		next.units[state.Key(record.Name)] = u
		next.units[record.Name] = u
	}
	s.forget(before, next)
	s.replicas.Store(next)
	close(before.next)
	for _, u := range started {
		s.units.Go(func() { u.run(ctx, s) })
	}
	if work != nil && !work.taken {
		work.done <- &state.DatabaseMissingError{Name: work.name}
	}
}

// closeDropped closes the databases that are in prev but no longer in the cluster state, and keeps
// them in next.dropped until they are closed. Usually this node has already deleted them. However,
// a node that was down for a long time, or was removed from the cluster, only learns that they are
// gone. Their files are kept.
func (s *Server) forget(before, next *replicaMap) {
	for _, units := range []map[string]*localReplica{before.units, before.forgotten} {
		for name, u := range units {
			if key := state.Key(u.Record.Name); name != key || next.units[key] != nil || u.isClosed() {
				continue
			}
			if next.forgotten == nil {
				next.forgotten = map[string]*localReplica{}
			}
			next.forgotten[name] = u
			if !u.forgotten {
				u.forgotten = true
				s.units.Go(func() {
					<-u.ended
					u.closeDatabase(s)
				})
			}
		}
	}
}

// nextReplica returns the localReplica for record, given the current one, r, which may be nil. It
// returns r itself if nothing has to change. If work is for this database, nextReplica either
// returns a localReplica that runs it, or sends an error to work.done.
func nextReplica(record *state.Database, u *localReplica, work *offlineWork) (next *localReplica, isNew bool) {
	if work != nil && state.Key(work.name) == state.Key(record.Name) {
		work.taken = true
		err := work.refusal(record, u)
		if err == nil {
			return newOfflineReplica(record, u, work), true
		}
		work.done <- err
	}
	if u == nil || u.forgotten || desiredStateOf(u.Record) != desiredStateOf(record) || u.mayWorkLater() || u.isBack() {
		return newLocalReplica(record, u), true
	}
	return u, false
}
