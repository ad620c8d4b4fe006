package bufpool

import (
	"math/bits"
	"sync"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

const (
	// Buffers of more than bytesMin and at most bytesMax are pooled. Smaller buffers are cheap to
	// allocate, and larger buffers would retain too much memory.
	bytesMin  = 32 << 10
	bytesMax  = bytesMin << doublings
	doublings = 8

	// classesPerDoubling limits the unused capacity of a buffer to an eighth of its length.
	classesPerDoubling = 8

	poisonByte = 0xDB
)

var pools [doublings * classesPerDoubling]sync.Pool

// IsPooled reports whether buffers of n bytes are reused.
func IsPooled(n int) bool { return bytesMin < n && n <= bytesMax }

// sizeClass returns the pool for buffers of n bytes, and the capacity of its buffers. It returns
// nil and n if such buffers are not pooled.
func sizeClass(n int) (pool *sync.Pool, capacity int) {
	if !IsPooled(n) {
		return nil, n
	}
	doubling := bits.Len(uint((n-1)/bytesMin)) - 1
	floor := bytesMin << doubling
	step := floor / classesPerDoubling
	class := (n - 1 - floor) / step
	return &pools[doubling*classesPerDoubling+class], floor + (class+1)*step
}

// Get returns an empty buffer with a capacity of at least n bytes. Its memory is not cleared. The
// caller may leave the buffer to the garbage collector instead of calling Put.
func Get(n int) []byte {
	pool, capacity := sizeClass(n)
	if pool != nil {
		if buf, ok := pool.Get().(*[]byte); ok {
			return *buf
		}
	}
	return make([]byte, 0, capacity)
}

// Put makes buf available to Get if its capacity matches a size class. The caller must own the
// whole capacity of buf, and must not use it afterwards. Builds with invariants overwrite the
// buffer, so that such a use fails visibly.
func Put(buf []byte) {
	pool, capacity := sizeClass(cap(buf))
	if pool == nil || capacity != cap(buf) {
		return
	}
	if invariant.Enabled {
		buf = buf[:capacity]
		for i := range buf {
			buf[i] = poisonByte
		}
	}
	empty := buf[:0]
	pool.Put(&empty)
}

// Concat returns a buffer from Get that holds the concatenation of parts.
func Concat(parts ...[]byte) []byte {
	n := 0
	for _, part := range parts {
		n += len(part)
	}
	buf := Get(n)
	for _, part := range parts {
		buf = append(buf, part...)
	}
	return buf
}
