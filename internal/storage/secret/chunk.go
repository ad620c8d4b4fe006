package secret

import (
	"unsafe"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// chunk is a region that an Arena has obtained from the system, with a record of which of its
// frames are allocated.
type chunk struct {
	memory  region
	address uintptr  // start address of memory
	lent    []uint32 // per frame: the length in frames of the allocated run that starts there, or zero
	free    int      // number of unallocated frames
	idle    bool     // empty at the last Shrink, and not used since
}

// poison fills freed memory in builds with invariants, to expose a slice that is used after it was
// freed.
const poison = 0xDB

func newChunk(memory region) *chunk {
	frames := len(memory.bytes) / FrameBytes
	return &chunk{memory: memory, address: addressOf(memory.bytes), lent: make([]uint32, frames), free: frames}
}

func (c *chunk) frames() int { return len(c.lent) }

func (c *chunk) isEmpty() bool { return c.free == len(c.lent) }

// alloc allocates the first free run of the given number of frames. It returns nil if there is
// none.
func (c *chunk) take(frames int) []byte {
	if c.free < frames {
		return nil
	}
	for start, i := 0, 0; i < len(c.lent); {
		if n := int(c.lent[i]); n > 0 {
			i += n
			start = i
			continue
		}
		i++
		if i-start == frames {
			c.lent[start] = uint32(frames)
			c.free -= frames
			c.idle = false
			return c.memory.bytes[start*FrameBytes : i*FrameBytes : i*FrameBytes]
		}
	}
	return nil
}

// freeRun frees an allocated run and returns its length in frames.
func (c *chunk) give(b []byte) int {
	off := addressOf(b) - c.address
	i := int(off / FrameBytes)
	ours := i < len(c.lent) && off%FrameBytes == 0
	invariant.Assert(ours, "freed memory does not belong to this arena")
	n := int(c.lent[i])
	invariant.Assert(n > 0, "double free of arena memory")
	invariant.Assert(n*FrameBytes == len(b), "freed length differs from the allocated length")
	c.lent[i] = 0
	c.free += n
	return n
}

// wipe overwrites memory that is being freed.
func wipe(b []byte) {
	if planted.Is(planted.KeepClear) {
		return
	}
	clear(b)
	if invariant.Enabled {
		for i := range b {
			b[i] = poison
		}
	}
}

func addressOf(b []byte) uintptr { return uintptr(unsafe.Pointer(unsafe.SliceData(b))) }
