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
// itself. Both back off exponentially, up to retryMax.

// isOpenDeferred reports whether opening the index failed with a transient error.
func (x *Index) isPutOff() bool { return x.env == nil && vfs.Passes(x.openError) }

// hasDeferredOpen reports whether the index in dir is already listed as deferred, so that its error
// has been logged.
func (s *Set) hasPutOff(dir string) bool {
	return slices.ContainsFunc(s.list.Load().all, func(x *Index) bool { return x.dir == dir && x.isPutOff() })
}

// reopenDeferredLocked retries opening the deferred indexes, and reports whether any are still
// deferred.
func (s *Set) reopen() (left bool) {
	all := slices.Clone(s.list.Load().all)
	changed := false
	for i, x := range all {
		if !x.isPutOff() {
			continue
		}
		again := s.openIndex(*x.spec.Load(), x.dir)
		if again.isPutOff() {
			left = true
			continue // the failed attempt holds no resources
		}
		again.replaces.Store(x.replaces.Load())
		again.queriedAt.Store(x.queriedAt.Load())
		x.close()
		all[i], changed = again, true
	}
	if changed {
		s.publish(all)
	}
	return left
}

// runMaintenance is the maintenance loop of the set. It retries deferred opens, swaps in finished
// replacements and deletes retired indexes. It exits when the set is closed.
func (s *Set) keep() {
	var wait time.Duration
	var again <-chan time.Time // nil while no open is deferred
	for {
		select {
		case <-s.bell:
		case <-again:
		case <-s.ctx.Done():
			return
		}
		s.changing.Lock()
		left := s.reopen()
		s.replaceRipe()
		s.changing.Unlock()
		s.removeRetired()
		if again, wait = nil, longer(wait); left {
			again = time.After(wait)
		} else {
			wait = 0
		}
	}
}

// nextBackoff returns the wait before the next retry, given the previous wait.
func longer(waited time.Duration) time.Duration {
	return retry.Backoff{Min: retryAfter, Max: retryMax}.Next(waited)
}

// waitToRetry waits after a failed write and then discards the buffered entries. It always waits
// for retryMin, and then until the loop is woken or the growing backoff expires. more is false if
// ctx is canceled, or if the index cannot continue, in which case err is set.
func (x *Index) resumeLater(ctx context.Context) (more bool, err error) {
	x.waited = longer(x.waited)
	for {
		if retry.Sleep(ctx, retryAfter) != nil {
			return false, nil
		}
		clock := time.NewTimer(x.waited - retryAfter)
		select {
		case <-x.bell:
		case <-clock.C:
		case <-ctx.Done():
		}
		clock.Stop()
		if err := x.openSinkAgain(); err == nil || !vfs.Passes(err) {
			return err == nil && ctx.Err() == nil, err
		}
	}
}
