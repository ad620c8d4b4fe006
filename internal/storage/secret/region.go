package secret

import (
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
)

// region is a block of memory obtained from the system. It is initially zeroed, outside the Go
// heap, and aligned to the system's page size.
type region struct {
	bytes   []byte
	lockErr error // nil if the memory is locked
}

// allocRegion allocates n bytes, rounded up to the system's page size. Errors are of kind
// fault.Unavailable.
//
// If the memory cannot be locked, the region's lockErr is set. With o.MustLock, allocRegion then
// releases the memory and returns the *LockError, together with a region that has no bytes but
// still has lockErr set.
func allocRegion(n int, o Options) (region, error) {
	pageBytes := systemPageBytes()
	n = (n + pageBytes - 1) / pageBytes * pageBytes
	bytes, err := systemAlloc(n)
	if err != nil {
		return region{}, fault.Errorf(fault.Unavailable, "allocate %d bytes outside the heap: %w", n, err)
	}
	memory.AddOffHeap(int64(len(bytes)))
	r := region{bytes: bytes}
	if err := systemLock(bytes); err != nil {
		r.lockErr = &LockError{Bytes: n, Err: err}
		if o.MustLock {
			r.release()
			return r, r.lockErr
		}
	}
	return r, nil
}

// leaveHeadroom unlocks the region again, and sets its lockErr, if locking it left less than
// headroomBytes of the locked memory quota. It finds that out by trying to lock a temporary region
// of that size.
func (r *region) leaveHeadroom() {
	if r.lockErr != nil {
		return
	}
	probe, err := allocRegion(headroomBytes, Options{})
	if err != nil {
		return // the next allocation will report that memory is exhausted
	}
	if probe.lockErr != nil {
		systemUnlock(r.bytes)
		r.lockErr = probe.lockErr
	}
	probe.release()
}

// release wipes the region and returns it to the system. Slices of it must not be used afterwards.
func (r *region) release() {
	clear(r.bytes)
	systemFree(r.bytes)
	memory.AddOffHeap(-int64(len(r.bytes)))
	r.bytes = nil
}
