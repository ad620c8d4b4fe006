package index

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// A full disk or a shortage of file descriptors never stops an index permanently. The maintenance
// goroutine retries an index that could not be opened, and an index that could not write retries by
// itself. Both back off exponentially, up to retryBackoffMax.

// isOpenDeferred reports whether opening the index failed with a transient error.
func (x *Index) isOpenDeferred() bool { return x.env == nil && vfs.IsTransient(x.openError) }

// hasDeferredOpen reports whether the index in dir is already listed as deferred, in which case its
// error has been logged before.
func (s *Set) hasDeferredOpen(dir string) bool {
	return slices.ContainsFunc(s.list.Load().all, func(x *Index) bool { return x.dir == dir && x.isOpenDeferred() })
}

// reopenDeferredLocked retries opening the deferred indexes, and reports whether any are still
// deferred.
func (s *Set) reopenDeferredLocked() (stillDeferred bool) {
	all := slices.Clone(s.list.Load().all)
	changed := false
	for i, x := range all {
		if !x.isOpenDeferred() {
			continue
		}
		reopened := s.openIndex(*x.spec.Load(), x.dir)
		if reopened.isOpenDeferred() {
			stillDeferred = true
			continue // the failed attempt holds no resources
		}
		reopened.isReplacement.Store(x.isReplacement.Load())
		reopened.queriedAt.Store(x.queriedAt.Load())
		x.close()
		all[i], changed = reopened, true
	}
	if changed {
		s.publishList(all)
	}
	return stillDeferred
}

// runMaintenance is the maintenance loop of the set. It retries deferred opens, swaps in finished
// replacements and deletes retired indexes. It exits when the set is closed.
func (s *Set) runMaintenance() {
	var wait time.Duration
	var retry <-chan time.Time // nil while no open is deferred
	for {
		select {
		case <-s.maintenanceCh:
		case <-retry:
		case <-s.ctx.Done():
			return
		}
		s.mu.Lock()
		stillDeferred := s.reopenDeferredLocked()
		s.swapReadyReplacementsLocked()
		s.mu.Unlock()
		s.removeRetired()
		if retry, wait = nil, nextBackoff(wait); stillDeferred {
			retry = time.After(wait)
		} else {
			wait = 0
		}
	}
}

// nextBackoff returns the wait before the next retry, given the previous wait.
func nextBackoff(previous time.Duration) time.Duration {
	return retry.Backoff{Min: retryBackoffMin, Max: retryBackoffMax}.Next(previous)
}

// waitToRetry waits after a failed write and then discards the buffered entries. It always waits
// for retryBackoffMin, and then until the loop is woken or the growing backoff expires. shouldRetry
// is false if ctx is canceled, or if the index cannot continue, in which case err is set.
func (x *Index) waitToRetry(ctx context.Context) (shouldRetry bool, err error) {
	x.backoff = nextBackoff(x.backoff)
	x.sink = nil // Its memory is no longer reserved.
	for {
		if retry.Sleep(ctx, retryBackoffMin) != nil {
			return false, nil
		}
		timer := time.NewTimer(x.backoff - retryBackoffMin)
		select {
		case <-x.wakeCh:
		case <-timer.C:
		case <-ctx.Done():
		}
		timer.Stop()
		if err := x.resetSink(); err == nil || !vfs.IsTransient(err) {
			return err == nil && ctx.Err() == nil, err
		}
	}
}
