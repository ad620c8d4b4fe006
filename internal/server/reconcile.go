package server

import (
	"cmp"
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// reconcile follows the cluster's decisions until ctx ends. It is the only goroutine that publishes replicaMaps.
func (s *Server) reconcile(ctx context.Context) {
	retry := time.NewTicker(retryEvery)
	defer retry.Stop()
	var work *offlineWork
	for again := true; again; {
		decided, changed := s.cluster.Changed()
		for s.putFormerAside(ctx) { // a State that was read before knows nothing of the new cluster
			decided, changed = s.cluster.Changed()
		}
		s.follow(ctx, decided, work)
		work, again = s.awaitReason(ctx, decided, changed, retry.C)
	}
}

// awaitReason waits for a reason to look again: the state changed, a database that could not be opened may open now, or
// somebody wants work done on a closed one. It is false when ctx has ended.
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

// passOver publishes the same replicaMap for a later State, in which only tasks have made progress: no localReplica looks at that.
func (s *Server) passOver(index uint64) {
	before := s.replicas.Load()
	s.replicas.Store(&replicaMap{index: index, units: before.units, forgotten: before.forgotten, next: make(chan struct{})})
	close(before.next)
}

// follow publishes the replicaMap of what is decided, and starts a localReplica for each database that has to change, and for work, if there is
// any. What a caller finds from here on is what decided says; databases that are no longer wanted are closed behind its
// back.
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

// forget closes databases that the State does not name any more. Usually this node has deleted them before; but a node that was away for long, or was removed from the
// cluster, hears only that they are gone. Their files stay.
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

// nextReplica returns the localReplica that record asks for after u, which may be u itself, and may be nil.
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
