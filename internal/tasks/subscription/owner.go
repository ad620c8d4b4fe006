package subscription

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// databaseRecord returns the record of the hub's database in s. It returns false if the database
// was deleted.
func (h *Hub) databaseRecord(s *state.State) (*state.Database, bool) {
	d, ok := s.Database(h.opts.DB.Name())
	return d, ok && d.ID == h.opts.DatabaseID
}

// definition returns the named subscription from this node's current cluster state.
func (h *Hub) definition(name string) (state.Subscription, bool) {
	s, _ := h.opts.Cluster.Changed()
	if d, ok := h.databaseRecord(s); ok {
		return d.Subscription(name)
	}
	return state.Subscription{}, false
}

// lookupOwned returns the named subscription, and an error unless this node should serve it
// according to s.
func (h *Hub) lookupOwned(s *state.State, name string) (state.Subscription, error) {
	d, ok := h.databaseRecord(s)
	if !ok {
		return state.Subscription{}, closingError(name)
	}
	def, ok := d.Subscription(name)
	if !ok {
		return def, &NotFoundError{Name: name}
	}
	task := d.Task(def.Task())
	if task.Paused {
		return def, &ClosedError{Name: def.Name, Reason: "it is disabled"}
	}
	if owner := s.TaskOwner(d, task); owner.Tag != h.opts.Cluster.Tag() {
		return def, &NotOwnerError{Name: def.Name, Tag: owner.Tag, Reason: owner.Why}
	}
	return def, nil
}

func closingError(name string) error {
	return &ClosedError{Name: name, Reason: "the database is closing", CanReconnect: true}
}

// awaitRun returns the run that serves the current definition of a subscription. If the
// subscription is assigned to this node but has no such run yet, it waits for up to claimWait, or
// leaderWait if the cluster has no leader.
func (h *Hub) awaitRun(ctx context.Context, name string) (*run, error) {
	timeout := time.NewTimer(claimWait)
	defer timeout.Stop()
	var leaderlessTimeout <-chan time.Time
	for caughtUp := false; ; {
		s, changed := h.opts.Cluster.Changed()
		def, err := h.lookupOwned(s, name)
		if _, notOwner := errors.AsType[*NotOwnerError](err); err != nil && !notOwner && !caughtUp {
			// A worker does not reconnect if the subscription is missing or disabled, so first make
			// sure that this node's cluster state is current: the subscription may just have been
			// created or enabled through another node.
			if err := h.catchUp(ctx, name); err != nil {
				return nil, err
			}
			caughtUp = true
			continue
		}
		if err != nil {
			return nil, err
		}
		h.mu.Lock()
		r, closed, runStarted := h.runs[def.ID], h.closed, h.changed
		h.mu.Unlock()
		switch {
		case closed:
			return nil, closingError(def.Name)
		case r != nil && r.def.Etag == def.Etag && !isClosed(r.canceled):
			return r, nil
		}
		hasLeader, leaderChanged := h.opts.Cluster.HasLeader()
		if hasLeader || len(s.Nodes) == 1 {
			leaderlessTimeout = nil
		} else if leaderlessTimeout == nil {
			leaderlessTimeout = time.After(leaderWait)
		}
		select {
		case <-leaderlessTimeout: // this node may be partitioned, and another may have taken over
			return nil, h.noLeaderError(def.Name)
		case <-leaderChanged:
		case <-changed:
		case <-runStarted:
		case <-timeout.C:
			return nil, &NotOwnerError{Name: def.Name, Reason: "node " + h.opts.Cluster.Tag() + " has not been able to start it"}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// awaitHandled waits for the versions that the previous owner has delivered, as long as all replicas
// are available. A node that has just come back may get the subscription seconds before replication
// reconnects, and would deliver older versions meanwhile. If a replica is away, the versions may never
// arrive, so that waiting would only delay the failover.
func (r *run) awaitHandled(ctx context.Context, source feed.Source) {
	s, changed := r.hub.opts.Cluster.Changed()
	if !r.hub.hasAllReplicas(s) {
		return
	}
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watcher.Go(func() {
		defer cancel()
		for ; r.hub.hasAllReplicas(s); s, changed = r.hub.opts.Cluster.Changed() {
			select {
			case <-changed:
			case <-ctx.Done():
				return
			}
		}
	})
	_ = feed.AwaitHandled(ctx, r.hub.opts.DB, source, r.task.Position()) // feed.Open reports the same errors.
}

// hasAllReplicas reports whether the database has several members, and none is away or in rehab.
func (h *Hub) hasAllReplicas(s *state.State) bool {
	d, ok := h.databaseRecord(s)
	if !ok || len(d.Topology.Members) < 2 || len(d.Topology.Rehabs) > 0 {
		return false
	}
	return !slices.ContainsFunc(s.Nodes, func(n state.Node) bool { return n.IsAway() && d.Topology.Has(n.Tag) })
}

// catchUp blocks until this node has applied all committed cluster commands.
func (h *Hub) catchUp(ctx context.Context, name string) error {
	barrierCtx, cancel := context.WithTimeout(ctx, claimWait)
	defer cancel()
	if h.opts.Cluster.Barrier(barrierCtx) == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	return h.noLeaderError(name)
}

func (h *Hub) noLeaderError(name string) error {
	return &NotOwnerError{Name: name, Reason: "node " + h.opts.Cluster.Tag() + " has no contact with the leader"}
}

// lookupBatchRun returns the run that may have the batch in flight. It does not wait for a run to
// start, because a new run has no batches.
func (h *Hub) lookupBatchRun(name, batchID string) (*run, error) {
	s, _ := h.opts.Cluster.Changed()
	def, err := h.lookupOwned(s, name)
	if err != nil {
		return nil, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if r := h.runs[def.ID]; r != nil {
		return r, nil
	}
	return nil, &BatchExpiredError{Name: def.Name, Batch: batchID}
}

// endError returns the error for the workers of def when its run cannot continue. cause is the
// failure, if there was one. A change in the cluster state, such as a deleted, disabled, moved or
// edited subscription, takes precedence over cause.
func (h *Hub) endError(def state.Subscription, cause error) error {
	retryable := func(reason string) error { return &ClosedError{Name: def.Name, Reason: reason, CanReconnect: true} }
	s, _ := h.opts.Cluster.Changed()
	current, err := h.lookupOwned(s, def.Name)
	hasLeader, _ := h.opts.Cluster.HasLeader()
	_, invalid := errors.AsType[*InvalidError](cause)
	switch {
	case current.ID != 0 && current.ID != def.ID: // another subscription has taken its name
		return &NotFoundError{Name: def.Name}
	case err != nil:
		return err
	case current.Etag != def.Etag:
		return retryable("its definition has changed")
	case invalid:
		return cause
	case !hasLeader && len(s.Nodes) > 1:
		return h.noLeaderError(def.Name)
	case cause != nil:
		return retryable(cause.Error())
	}
	return retryable("it is restarting, or its database is closing")
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func isNoDocsLeft(err error) bool {
	closed, ok := errors.AsType[*ClosedError](err)
	return ok && closed.NoDocsLeft
}
