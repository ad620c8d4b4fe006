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
	retry := time.NewTicker(retryInterval)
	defer retry.Stop()
	var work *offlineWork
	for running := true; running; {
		st, changed := s.cluster.Changed()
		// After old database files were moved aside, read the state again: the state that was read
		// above may date from before the node joined its cluster.
		for s.movePreJoinDataAside(ctx) {
			st, changed = s.cluster.Changed()
		}
		s.applyState(ctx, st, work)
		work, running = s.awaitTrigger(ctx, st, changed, retry.C)
	}
}

// awaitTrigger waits until there is a reason to reconcile again: the cluster state differs from the
// state that was last applied, a replica that failed can be retried, or offline work was requested
// or has ended. It returns the requested offline work, if any. The boolean result is false if ctx
// has ended.
//
// A new state in which tasks have only saved their progress is no reason to reconcile; awaitTrigger
// only publishes the Raft index of that state (see advanceIndex) and keeps waiting. On each tick of
// the retry timer, it also shrinks the memory for decrypted pages.
func (s *Server) awaitTrigger(
	ctx context.Context, applied *state.State, changed <-chan struct{}, retry <-chan time.Time,
) (*offlineWork, bool) {
	for {
		select {
		case <-changed:
			var latest *state.State
			if latest, changed = s.cluster.Changed(); !latest.SameOwnersAs(applied) || !latest.OnlyProgressSince(applied.Index) {
				return nil, true
			}
			s.advanceIndex(latest.Index)
		case <-s.reconcileWakeup:
			return nil, true
		case work := <-s.offlineRequests:
			return work, true
		case <-retry:
			s.pageMemory.Shrink()
			for _, r := range s.replicas.Load().list {
				if r.isRetryable() {
					return nil, true
				}
			}
		case <-ctx.Done():
			return nil, false
		}
	}
}

// advanceIndex republishes the current replicaMap with a later Raft index, so that callers that
// wait for that index can continue. It is used for states in which only the saved progress of tasks
// has changed, which no localReplica depends on.
func (s *Server) advanceIndex(index uint64) {
	prev := s.replicas.Load()
	s.replicas.Store(&replicaMap{
		index: index, byName: prev.byName, list: prev.list, dropped: prev.dropped, superseded: make(chan struct{}),
	})
	close(prev.superseded)
}

// applyState publishes the replicaMap for the cluster state st. It starts a localReplica for each
// database whose desired state has changed, and one for the given offline work, unless that is nil.
// The other localReplicas get their new records. From then on callers see the databases as st
// describes them, while the databases that are no longer needed are closed in the background.
//
// The empty replicaMap that Open publishes has a nil byName. That identifies the first call, whose
// replicas were already on this node when the server started (see localReplica.existedOnNode).
func (s *Server) applyState(ctx context.Context, st *state.State, work *offlineWork) {
	prev := s.replicas.Load()
	next := &replicaMap{index: st.Index, byName: make(map[string]*localReplica, len(prev.byName)), superseded: make(chan struct{})}
	var started []*localReplica
	for record := range st.AllDatabases() {
		record, ok := record.ForNode(s.cluster.Tag())
		if !ok {
			continue
		}
		key := state.Key(record.Name)
		r, isNew := nextReplica(record, cmp.Or(prev.byName[key], prev.dropped[key]), work)
		if isNew {
			r.existedOnNode = prev.byName == nil
			started = append(started, r)
		} else {
			r.update(s, st, record)
		}
		next.byName[state.Key(record.Name)] = r
		next.byName[record.Name] = r
		next.list = append(next.list, r)
	}
	s.closeDropped(prev, next)
	s.replicas.Store(next)
	close(prev.superseded)
	for _, r := range started {
		s.replicaWork.Go(func() { r.run(ctx, s) })
	}
	if work != nil && !work.databaseFound {
		work.done <- &state.DatabaseMissingError{Name: work.name}
	}
}

// closeDropped closes the databases that are in prev but no longer in the cluster state, and keeps
// them in next.dropped until they are closed. Usually this node has already deleted them. However,
// a node that was down for a long time, or was removed from the cluster, never sees the deletion
// and only finds the databases missing from the state. Their files are kept.
func (s *Server) closeDropped(prev, next *replicaMap) {
	for _, replicas := range []map[string]*localReplica{prev.byName, prev.dropped} {
		for name, r := range replicas {
			if key := state.Key(r.Record.Name); name != key || next.byName[key] != nil || r.isClosed() {
				continue
			}
			if next.dropped == nil {
				next.dropped = map[string]*localReplica{}
			}
			next.dropped[name] = r
			if !r.dropped {
				r.dropped = true
				s.replicaWork.Go(func() {
					<-r.ended
					r.closeDatabase(s)
				})
			}
		}
	}
}

// nextReplica returns the localReplica for record, given the current one, r, which may be nil. It
// returns r itself if nothing has to change. If work is for this database, nextReplica either
// returns a localReplica that runs it, or sends an error to work.done.
func nextReplica(record *state.Database, r *localReplica, work *offlineWork) (next *localReplica, isNew bool) {
	if work != nil && state.Key(work.name) == state.Key(record.Name) {
		work.databaseFound = true
		err := work.check(record, r)
		if err == nil {
			return newOfflineReplica(record, r, work), true
		}
		work.done <- err
	}
	if r == nil || r.dropped || desiredStateOf(r.Record) != desiredStateOf(record) || r.isRetryable() || r.needsReopen() {
		return newLocalReplica(record, r), true
	}
	return r, false
}
