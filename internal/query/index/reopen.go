package index

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// A full disk, or a shortage of descriptors, ends no index for good. One that could not be opened because of that is opened again by the
// keeper; one that could not write goes on by itself. Both wait longer each time, up to retryMax.

// isPutOff says that the index could not be opened because of what passes.
func (x *Index) isPutOff() bool { return x.env == nil && vfs.Passes(x.openError) }

// hasPutOff says whether the index in dir is one that was put off, and logged.
func (s *Set) hasPutOff(dir string) bool {
	return slices.ContainsFunc(s.list.Load().all, func(x *Index) bool { return x.dir == dir && x.isPutOff() })
}

// reopen opens the indexes again that were put off. left says that some still are. The caller holds changing.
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
			continue // it has nothing open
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

// keep puts replacements in the place of what they replace, removes what is not wanted any more, and opens what was put off. It ends with the
// set.
func (s *Set) keep() {
	var wait time.Duration
	var again <-chan time.Time // nil: nothing was put off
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

// longer is how long to wait after waiting so long in vain.
func longer(waited time.Duration) time.Duration {
	return retry.Backoff{Min: retryAfter, Max: retryMax}.Next(waited)
}

// resumeLater has an index that could not write forget what it gathered, and waits: for a moment in any case, and then until it is rung, or for
// longer each time. It is false when ctx has ended, or the index can go on no more, which err says.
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
