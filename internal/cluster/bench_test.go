package cluster_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// BenchmarkPropose measures a command that changes only the State, on a single node with a real
// disk. The number of goroutines that propose is proposers times GOMAXPROCS.
func BenchmarkPropose(b *testing.B) {
	for _, proposers := range []int{1, 64} {
		b.Run(fmt.Sprint("disk=os/proposers=", proposers), func(b *testing.B) {
			o := testOptions(vfs.OS())
			o.Dir = b.TempDir()
			c := mustOpen(b, o)
			var n atomic.Int64
			b.SetParallelism(proposers)
			b.ReportAllocs()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					propose(b, c, state.SetNodeURL{Tag: "A", URL: fmt.Sprint(n.Add(1))})
				}
			})
		})
	}
}

// BenchmarkCompareExchange measures the cost of changing a value: two durable writes, one to the
// log and one to the value store, which concurrent proposers share. Each stored value has about 100
// bytes, including its JSON wrapper.
func BenchmarkCompareExchange(b *testing.B) {
	for _, proposers := range []int{1, 64} {
		b.Run(fmt.Sprint("disk=os/value=100B/proposers=", proposers), func(b *testing.B) {
			o := testOptions(vfs.OS())
			o.Dir = b.TempDir()
			c := openWithDatabase(b, o)
			object := `"` + strings.Repeat("x", 88) + `"`
			var n atomic.Int64
			b.SetParallelism(proposers)
			b.ReportAllocs()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					if !put(b, c, fmt.Sprint("key/", n.Add(1)), 0, object, "").Successful {
						b.Error("put of a new key failed, want success")
					}
				}
			})
		})
	}
}
