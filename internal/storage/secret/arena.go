package secret

import (
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/memory"
)

// Arena allocates memory for decrypted pages, in frames of FrameBytes. It obtains that memory from
// the system in larger blocks, called chunks. It grows without limit, so callers must bound their
// own use. Unless Options.MustLock is set, it leaves some of the system's quota of locked memory
// for keys.
type Arena struct {
	options Options

	chunksMu     sync.Mutex // guards the fields below
	chunks       []*chunk   // sorted by address
	usedFrames   int64
	lockFailures int64
}

// Stats describes the current memory use of an Arena.
type Stats struct {
	Bytes        int64 // obtained from the system
	UsedBytes    int64 // the part of Bytes that is allocated to callers
	LockedBytes  int64 // the part of Bytes that is locked in memory
	LockFailures int64 // number of failed attempts to lock memory since the arena was created
}

// NewArena returns an empty Arena.
func NewArena(o Options) *Arena { return &Arena{options: o} }

// Alloc allocates n bytes, which must be a positive multiple of FrameBytes. Their contents are
// unspecified. The caller owns them until it calls Free.
//
// Errors are of kind fault.Unavailable. If Options.MustLock is set and the memory cannot be locked,
// the error is a *LockError.
func (a *Arena) Alloc(n int) ([]byte, error) {
	invariant.Assert(n > 0 && n%FrameBytes == 0, "allocation size is not a positive multiple of the frame size")
	a.chunksMu.Lock()
	defer a.chunksMu.Unlock()
	frames := n / FrameBytes
	for _, c := range a.chunks {
		if b := c.alloc(frames); b != nil {
			a.usedFrames += int64(frames)
			return b, nil
		}
	}
	c, err := a.grow(frames)
	if err != nil {
		return nil, err
	}
	a.usedFrames += int64(frames)
	return c.alloc(frames), nil
}

// grow adds a chunk that is large enough for the given number of consecutive frames.
func (a *Arena) grow(frames int) (*chunk, error) {
	block, err := allocRegion(max(frames, chunkFrames)*FrameBytes, a.options)
	if !a.options.MustLock {
		block.leaveHeadroom()
	}
	if block.lockErr != nil {
		a.lockFailures++
	}
	if err != nil {
		return nil, err
	}
	c := newChunk(block)
	i, _ := a.findChunk(c.address)
	a.chunks = slices.Insert(a.chunks, i, c)
	return c, nil
}

// Free wipes and frees b, which must be exactly the slice that Alloc returned. It panics if b was
// already freed or did not come from Alloc.
func (a *Arena) Free(b []byte) {
	wipe(b)
	a.chunksMu.Lock()
	defer a.chunksMu.Unlock()
	i, exact := a.findChunk(addressOf(b))
	if !exact {
		i--
	}
	invariant.Assert(i >= 0, "freed memory does not belong to this arena")
	c := a.chunks[i]
	a.usedFrames -= int64(c.freeRun(b))
	// Release an oversized chunk at once: it was sized for one large allocation, and the next one
	// is unlikely to have the same size. No account covers empty chunks, so they must not add up either.
	if c.isEmpty() && (c.frames() > chunkFrames || memory.IsOffHeapLarge()) {
		a.releaseChunk(i)
	}
}

// Shrink returns to the system the chunks that have been empty and unused since the previous call.
// Call it periodically.
func (a *Arena) Shrink() {
	a.chunksMu.Lock()
	defer a.chunksMu.Unlock()
	a.chunks = slices.DeleteFunc(a.chunks, func(c *chunk) bool {
		unused := c.isEmpty() && c.idle
		c.idle = c.isEmpty()
		if unused {
			c.memory.release()
		}
		return unused
	})
}

// Close returns all memory to the system. All allocations must have been freed.
func (a *Arena) Close() {
	a.chunksMu.Lock()
	defer a.chunksMu.Unlock()
	invariant.Assert(a.usedFrames == 0, "arena closed with memory still allocated")
	for _, c := range a.chunks {
		c.memory.release()
	}
	a.chunks = nil
}

// Stats returns the arena's current memory use.
func (a *Arena) Stats() Stats {
	a.chunksMu.Lock()
	defer a.chunksMu.Unlock()
	s := Stats{UsedBytes: a.usedFrames * FrameBytes, LockFailures: a.lockFailures}
	for _, c := range a.chunks {
		s.Bytes += int64(len(c.memory.bytes))
		if c.memory.lockErr == nil {
			s.LockedBytes += int64(len(c.memory.bytes))
		}
	}
	return s
}

// releaseChunk returns chunk i to the system.
func (a *Arena) releaseChunk(i int) {
	a.chunks[i].memory.release()
	a.chunks = slices.Delete(a.chunks, i, i+1)
}

// findChunk returns the index of the first chunk at or after address, and whether it starts exactly
// at address.
func (a *Arena) findChunk(address uintptr) (i int, exact bool) {
	return slices.BinarySearchFunc(a.chunks, address, func(c *chunk, address uintptr) int {
		switch {
		case c.address < address:
			return -1
		case c.address > address:
			return 1
		}
		return 0
	})
}
