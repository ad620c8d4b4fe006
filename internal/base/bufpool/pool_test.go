package bufpool_test

import (
	"bytes"
	"testing"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/invariant"
)

func TestGet_ReturnsEmptyBufferOfSimilarCapacity(t *testing.T) {
	for _, size := range []int{1, 32 << 10, 36 << 10, 64 << 10, 1 << 20, 8 << 20} {
		for n := size - 1; n <= size+1; n++ {
			bufpool.Put(make([]byte, max(0, n-1))) // must not be returned for n
			buf := bufpool.Get(n)
			if len(buf) != 0 || cap(buf) < n || cap(buf) > n+n/8 {
				t.Fatalf("Get(%d) has length %d and capacity %d", n, len(buf), cap(buf))
			}
			bufpool.Put(buf[:n])
		}
	}
}

func TestPut_PoisonsWholeCapacity(t *testing.T) {
	if !invariant.Enabled {
		t.Skip("needs the build tag invariants")
	}
	buf := bufpool.Concat(bytes.Repeat([]byte("a"), 64<<10))
	bufpool.Put(buf[:0])
	if bytes.Contains(buf, []byte("a")) {
		t.Error("the content beyond the length of the released slice is still readable")
	}
}
