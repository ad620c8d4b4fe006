package transfer

import (
	"runtime"
	"strconv"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
)

func TestIDSet_RefusesToGuessBeyondTheLimit(t *testing.T) {
	s := idSet{count: idSetMax - 1}
	s.add("last")
	s.add("LAST")
	if ok, err := s.contains("next"); ok || err != nil {
		t.Errorf("at the limit, contains = %v, %v, want false", ok, err)
	}
	s.add("next")
	if _, err := s.contains("next"); fault.Of(err) != fault.TooLarge {
		t.Errorf("beyond the limit, contains returned %v, want a limit error", err)
	}
}

// BenchmarkIDSet reports the heap that a full set occupies.
func BenchmarkIDSet(b *testing.B) {
	b.ReportAllocs()
	heapBytes := func() float64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapAlloc)
	}
	for b.Loop() {
		before := heapBytes()
		var s idSet
		for i := range idSetMax {
			s.add(strconv.Itoa(i))
		}
		b.ReportMetric((heapBytes()-before)/(1<<20), "MiB")
		runtime.KeepAlive(s)
	}
}
