package secret

import (
	"unsafe"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/mutation"
)

// chunk is a region that an Arena has obtained from the system, with a record of which of its
// frames are allocated.
type chunk struct {
	memory     region
	address    uintptr  // start address of memory
	runLengths []uint32 // per frame: the length in frames of the allocated run that starts there, or zero
	freeFrames int      // number of unallocated frames
	idle       bool     // empty at the last Shrink, and not used since
}

// poison fills freed memory in builds with invariants, to expose a slice that is used after it was
// freed.
const poison = 0xDB

func newChunk(memory region) *chunk {
	frames := len(memory.bytes) / FrameBytes
	return &chunk{memory: memory, address: addressOf(memory.bytes), runLengths: make([]uint32, frames), freeFrames: frames}
}

func (c *chunk) frames() int { return len(c.runLengths) }

func (c *chunk) isEmpty() bool { return c.freeFrames == len(c.runLengths) }

// alloc allocates the first free run of the given number of frames. It returns nil if there is
// none.
func (c *chunk) alloc(frames int) []byte {
	if c.freeFrames < frames {
		return nil
	}
	for start, i := 0, 0; i < len(c.runLengths); {
		if n := int(c.runLengths[i]); n > 0 {
			i += n
			start = i
			continue
		}
		i++
		if i-start == frames {
			c.runLengths[start] = uint32(frames)
			c.freeFrames -= frames
			c.idle = false
			return c.memory.bytes[start*FrameBytes : i*FrameBytes : i*FrameBytes]
		}
	}
	return nil
}

// freeRun frees an allocated run and returns its length in frames.
func (c *chunk) freeRun(b []byte) int {
	off := addressOf(b) - c.address
	i := int(off / FrameBytes)
	inChunk := i < len(c.runLengths) && off%FrameBytes == 0
	invariant.Assert(inChunk, "freed memory does not belong to this arena")
	n := int(c.runLengths[i])
	invariant.Assert(n > 0, "double free of arena memory")
	invariant.Assert(n*FrameBytes == len(b), "freed length differs from the allocated length")
	c.runLengths[i] = 0
	c.freeFrames += n
	return n
}

// wipe overwrites memory that is being freed.
//
// mutation.SkipWipe is a deliberate bug for mutation testing, and is never active in a normal
// build.
func wipe(b []byte) {
	if mutation.Is(mutation.SkipWipe) {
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
