package index

import (
	"context"

	"github.com/rookerydb/rookery/internal/documents/changes"
)

// SetPending names the indexes that wait for this node's turn in a rolling deployment, and starts
// the indexes that no longer wait. Call it before ApplyDefinitions, because it holds back only
// indexes that are opened later. The previous version of a pending index keeps indexing.
func (s *Set) SetPending(names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pendingNames = make(map[string]bool, len(names))
	for _, name := range names {
		s.pendingNames[foldName(name)] = true
	}
	for _, x := range s.list.Load().all {
		if !s.pendingNames[foldName(x.Name())] && x.pending.Swap(false) {
			x.wake()
			x.publishEvent(changes.RollingIndexChanged)
		}
	}
}

// mustWaitLocked reports whether x, which was just opened, must wait for this node's turn. An index
// that has already indexed documents never waits, because it may be serving queries.
func (s *Set) mustWaitLocked(x *Index) bool {
	return s.pendingNames[foldName(x.Name())] && len(x.progress.cursors) == 0 && s.isDesiredLocked(x)
}

// inheritsPauseLocked reports whether sp is a rolling change of a paused index. Its replacement
// starts paused, and so holds the deployment.
func (s *Set) inheritsPauseLocked(sp spec) bool {
	live := s.list.Load().byName[foldName(sp.name())]
	if live == nil || sp.static == nil || sp.static.DeploymentMode != DeployRolling {
		return false
	}
	status, _ := live.currentStatus()
	return status.paused && live.spec.Load().contentKey() != sp.contentKey()
}

// isDesiredLocked reports whether x has the definition that the database record has for its name.
func (s *Set) isDesiredLocked(x *Index) bool {
	sp, ok := s.desiredSpecs[foldName(x.Name())]
	return ok && sp.contentKey() == x.spec.Load().contentKey()
}

// WaitForBuild blocks until the current definition of the named index needs no more building: the
// index has caught up once, has failed, or does not exist. It fails only if ctx ends or the Set is
// closed.
func (s *Set) WaitForBuild(ctx context.Context, name string) error {
	for {
		x := s.findDesired(name)
		if x == nil {
			return s.ctx.Err()
		}
		status, changed := x.currentStatus()
		if status.initialBuildDone || status.err != nil {
			return nil
		}
		if status.closed { // a reset has replaced the index
			continue
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// findDesired returns the index or replacement that has the current definition for name, or nil.
func (s *Set) findDesired(name string) *Index {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, x := range s.list.Load().all {
		if foldName(x.Name()) == foldName(name) && s.isDesiredLocked(x) {
			return x
		}
	}
	return nil
}
