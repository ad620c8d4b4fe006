package secret

import (
	"runtime"
	"unsafe"
	"weak"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// AllocOnHeap allocates n zeroed bytes that stay valid for as long as any slice of them is reachable,
// and are wiped afterwards. It is for data whose last use the caller cannot know. Unlike the memory of
// an Arena, it is neither locked nor excluded from core dumps.
func AllocOnHeap(n int) []byte {
	memory.CollectBefore(int64(n))
	b := make([]byte, n)
	// A cleanup function would have no access to the bytes.
	runtime.SetFinalizer(&b[0], func(first *byte) { wipe(unsafe.Slice(first, n)) })
	return b
}

// FreeOnHeap wipes a result of AllocOnHeap at once.
func FreeOnHeap(b []byte) {
	runtime.SetFinalizer(&b[0], nil)
	wipe(b)
}

// WeakBytes refers to a result of AllocOnHeap without keeping it alive.
type WeakBytes struct {
	first  weak.Pointer[byte]
	length int
}

// MakeWeak returns a weak reference to b.
func MakeWeak(b []byte) WeakBytes { return WeakBytes{first: weak.Make(&b[0]), length: len(b)} }

// Len returns the length that the bytes have, or had.
func (w WeakBytes) Len() int { return w.length }

// Bytes returns the bytes, or nil if the garbage collector has found them unreachable.
func (w WeakBytes) Bytes() []byte {
	if first := w.first.Value(); first != nil {
		return unsafe.Slice(first, w.length)
	}
	return nil
}
