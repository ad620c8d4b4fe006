package memory

import (
	"context"
	"errors"
	"runtime"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
)

// The pools together are larger than the node, because they are rarely full at once. They also know
// nothing of what open databases and their definitions take. A large growth that the work pool has granted
// is therefore checked against the memory that the process really uses.

// measureHeadroom returns how much the process can allocate before it comes close to its limit. If that
// is less than wantBytes, it first collects garbage.
func measureHeadroom(wantBytes int64) int64 {
	marginBytes := gcMarginBytes()
	if marginBytes == 0 {
		return wantBytes
	}
	read := func() int64 {
		limitBytes, usedBytes, _ := readHeap()
		return int64(limitBytes) + marginBytes - int64(usedBytes)
	}
	if read() < wantBytes {
		runtime.GC()
	}
	return read()
}

// hasHeadroom reports whether the process can allocate the n bytes by which a has just grown. It measures
// that only if a has passed a multiple of collectBytesMin.
func (a *Account) hasHeadroom(n int64) bool {
	if a.holder.Kind != Request && a.holder.Kind != Job {
		return true
	}
	if held := a.HeldBytes(); held == 0 || held/collectBytesMin == (held-n)/collectBytesMin {
		return true
	}
	wantBytes := max(n, collectBytesMin)
	if a.holder.Kind == Job && a.HeldBytes() == n && n > a.pool.chargeBytesMax {
		// Such a job runs alone, cannot be refused, and has rounded its need up for another attempt.
		wantBytes -= wantBytes / retrySlackShare
	}
	return a.budget.headroom(wantBytes) >= wantBytes
}

// awaitHeadroom is like hasHeadroom, but gives the node a short time to release its buffers.
func (a *Account) awaitHeadroom(ctx context.Context, n int64) bool {
	for pause := reclaimPauseMin; !a.hasHeadroom(n); pause *= 2 {
		if a.budget.reclaim != nil {
			a.budget.reclaim()
		}
		if pause > reclaimPauseMax || retry.Sleep(ctx, pause) != nil {
			return false
		}
	}
	return true
}

// CheckHeadroom returns a *BusyError unless the process can allocate n more bytes for the work of a,
// which must hold memory. Grow checks only the bytes that it adds, so a caller that grows while a part
// of its reservation is unused would otherwise count on the same free memory twice.
func (a *Account) CheckHeadroom(ctx context.Context, n int64) error {
	if a == nil || n < collectBytesMin || a.awaitHeadroom(ctx, n) {
		return nil
	}
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	a.budget.refusals++
	return a.busyErrorLocked(n)
}

// TryHeadroom is like CheckHeadroom, but does not wait for the node to release its buffers.
func (a *Account) TryHeadroom(n int64) error {
	if a == nil || n < collectBytesMin || a.hasHeadroom(n) {
		return nil
	}
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	return a.busyErrorLocked(n)
}

// growWithHeadroom waits until both the pool and the process have n bytes. Only an empty account keeps
// trying for the latter, because what a holder has allocated may be the very memory that is missing.
// It stops trying after a request's timeout, or as RefuseWhenAlone describes.
func (a *Account) growWithHeadroom(ctx context.Context, n int64) error {
	for pause := reclaimPauseMax; ; pause = min(2*pause, requestWaitMax) {
		w, err := a.growOrEnqueue(n)
		if w != nil {
			err = a.wait(ctx, w)
		}
		if err != nil || a.awaitHeadroom(ctx, n) {
			return err
		}
		err = a.undoGrowth(n)
		if a.hasTimeout() && pause > requestWaitMax/2 || a.HeldBytes() > 0 {
			return err
		}
		if a.isRefusedWhenAlone.Load() && pause == requestWaitMax && a.IsAlone() {
			return err
		}
		if a.pauseForHeadroom(ctx, n, pause) != nil {
			if a.hasTimeout() && errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
				return err
			}
			return context.Cause(ctx)
		}
	}
}

// pauseForHeadroom sleeps, and meanwhile lets Budget.Stats report that a waits for n bytes.
func (a *Account) pauseForHeadroom(ctx context.Context, n int64, pause time.Duration) error {
	b := a.budget
	usage := &Usage{Holder: a.holder, WaitingBytes: n}
	b.mu.Lock()
	b.headroomWaiters[usage] = struct{}{}
	b.mu.Unlock()
	defer func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.headroomWaiters, usage)
	}()
	return retry.Sleep(ctx, pause)
}

// RefuseWhenAlone is for a job that can skip an item. It makes Grow return a *BusyError if the process
// still lacks room after about 45 seconds, and no other work could release any.
func (a *Account) RefuseWhenAlone() {
	if a != nil {
		a.isRefusedWhenAlone.Store(true)
	}
}

// IsAlone reports whether the other accounts of the pool hold too little to explain a lack of memory.
func (a *Account) IsAlone() bool {
	if a == nil {
		return true
	}
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	return a.pool.heldBytes-a.heldBytes < min(collectBytesMin, a.pool.reserveBytes/2)
}

// undoGrowth releases n bytes that the process does not have, and returns a *BusyError for them.
func (a *Account) undoGrowth(n int64) error {
	a.Shrink(n)
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	return a.busyErrorLocked(n)
}
