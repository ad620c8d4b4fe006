package memory

import (
	"runtime"
	"runtime/metrics"
)

// CollectBefore runs the garbage collector if n more bytes would take the process above its soft
// limit. Memory that an account has released is only garbage, and the runtime collects concurrently,
// so a few large allocations can overtake it.
func CollectBefore(n int64) {
	if n < collectBytesMin {
		return
	}
	samples := []metrics.Sample{
		{Name: "/gc/gomemlimit:bytes"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
	}
	metrics.Read(samples)
	usedBytes := samples[1].Value.Uint64() - samples[2].Value.Uint64() - samples[3].Value.Uint64()
	if usedBytes+uint64(n) > samples[0].Value.Uint64() {
		runtime.GC()
	}
}
