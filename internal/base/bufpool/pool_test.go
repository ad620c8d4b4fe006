package bufpool_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/bufpool"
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
