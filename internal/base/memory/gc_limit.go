package memory

import (
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
)

// gcLimit is a package variable because the runtime has one limit for the whole process.
var gcLimit struct {
	smallBytes atomic.Int64 // the sum of the announcements that are too small for a check of their own

	mu            sync.Mutex
	bytes         int64 // from SetGCLimit; 0 if the limit belongs to the operator or an embedding program
	marginBytes   int64 // how far reservations may take the process above bytes
	offHeapBytes  int64
	deductedBytes int64 // offHeapBytes at the last change of the runtime's limit
	forecast      heapForecast
}

// A heapForecast adds up the allocations that were announced since the last collection. Without it, all
// goroutines that are about to allocate would count on the same free memory.
type heapForecast struct {
	cycle uint64 // the number of completed collections
	bytes uint64
}

// add returns the expected size of the process once n more bytes are allocated.
func (f *heapForecast) add(cycle, usedBytes, n uint64) uint64 {
	if cycle > f.cycle {
		*f = heapForecast{cycle: cycle}
	}
	f.bytes = max(f.bytes, usedBytes) + n
	return f.bytes
}

// SetGCLimit sets the Go runtime's soft memory limit to 75-85% of l, so that the garbage collector
// works harder before the kernel kills the process. It returns the soft limit in bytes. It does
// nothing and returns 0 if l is unknown, or if the runtime already has a soft limit, for example
// from GOMEMLIMIT.
func SetGCLimit(l Limit) int64 {
	if l.Bytes == 0 || debug.SetMemoryLimit(-1) != math.MaxInt64 {
		return 0
	}
	gcLimit.mu.Lock()
	defer gcLimit.mu.Unlock()
	gcLimit.bytes = min(l.Bytes/100*gcLimitPercent, l.Bytes-min(l.Bytes/4, overshootBytesMax))
	gcLimit.marginBytes = (l.Bytes - gcLimit.bytes) / marginShare
	debug.SetMemoryLimit(gcLimit.bytes)
	return gcLimit.bytes
}

// AddOffHeap records that n bytes are about to be allocated outside the Go heap, or that they were
// freed if n is negative. It lowers the limit of SetGCLimit by their total, because garbage would
// otherwise fill the same memory.
func AddOffHeap(n int64) {
	if !deductOffHeap(n) || n < 0 {
		return
	}
	if limitBytes, usedBytes, freeBytes := readHeap(); usedBytes+freeBytes > limitBytes+offHeapStepBytes {
		debug.FreeOSMemory()
	}
}

// IsOffHeapLarge reports whether the memory outside the heap exceeds 1/16 of the soft limit.
func IsOffHeapLarge() bool {
	l := &gcLimit
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.bytes > 0 && l.offHeapBytes > l.bytes/16
}

// deductOffHeap reports whether it has changed the runtime's limit.
func deductOffHeap(n int64) bool {
	l := &gcLimit
	l.mu.Lock()
	defer l.mu.Unlock()
	l.offHeapBytes += n
	if change := l.offHeapBytes - l.deductedBytes; l.bytes == 0 || max(change, -change) < offHeapStepBytes {
		return false
	}
	l.deductedBytes = l.offHeapBytes
	debug.SetMemoryLimit(max(l.bytes-l.deductedBytes, l.bytes/4))
	return true
}

// CollectBefore runs the garbage collector if n more bytes would take the process above its soft
// limit. Memory that an account has released is only garbage, and the runtime collects concurrently,
// so a few large allocations can overtake it.
//
// Smaller allocations are added up. A runtime that is short of CPU time stops slowing them down.
func CollectBefore(n int64) {
	if freeBytes <= n && n < overshootCheckBytesMin && gcLimit.smallBytes.Add(n)%overshootCheckBytesMin < n {
		n = overshootCheckBytesMin
	}
	if n < overshootCheckBytesMin || (n < collectBytesMin && gcMarginBytes() == 0) {
		return
	}
	limitBytes, usedBytes, _ := readHeap()
	if n < collectBytesMin { // Many of these overtake it only if the node is short of CPU time.
		limitBytes += limitBytes / overshootShare
	}
	if announce(usedBytes, uint64(n)) > limitBytes {
		runtime.GC()
		_, usedBytes, _ = readHeap()
		announce(usedBytes, uint64(n))
	}
}

// announce adds n bytes to the forecast of the process, and returns it.
func announce(usedBytes, n uint64) uint64 {
	cycles := []metrics.Sample{{Name: "/gc/cycles/total:gc-cycles"}}
	metrics.Read(cycles)
	gcLimit.mu.Lock()
	defer gcLimit.mu.Unlock()
	return gcLimit.forecast.add(cycles[0].Value.Uint64(), usedBytes, n)
}

// gcMarginBytes returns 0 unless SetGCLimit has set the runtime's limit.
func gcMarginBytes() int64 {
	gcLimit.mu.Lock()
	defer gcLimit.mu.Unlock()
	return gcLimit.marginBytes
}

// readHeap returns the runtime's soft limit, the memory that it uses, including garbage, and the
// free memory that it has not returned to the system.
func readHeap() (limitBytes, usedBytes, freeBytes uint64) {
	samples := []metrics.Sample{
		{Name: "/gc/gomemlimit:bytes"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
	}
	metrics.Read(samples)
	freeBytes = samples[3].Value.Uint64()
	return samples[0].Value.Uint64(), samples[1].Value.Uint64() - samples[2].Value.Uint64() - freeBytes, freeBytes
}
