package memory

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// A server that only serves reads has a live heap of a few megabytes. By default, Go would then
// collect after every few megabytes of allocation, hundreds of times per second, and scan the
// stacks of all connections each time. A minimum heap size, or floor, makes collections rarer while
// the heap is small, and has no effect once it is large.
//
// Scanning a stack costs many times more than scanning as much heap. The floor therefore rises with
// the stacks, which matters when thousands of requests wait on an overloaded node.

const (
	floorDivisor = 64 // the floor is 1/64 of the memory limit, such as 8 MiB of 512 MiB
	// floorBytesMax caps the floor, and is also the floor if the memory limit is unknown.
	floorBytesMax = 32 << 20
	// The floor is at least stackFactor times the used stack memory, but this raises it to at most
	// half of the memory limit, and to at most raisedFloorBytesMax.
	stackFactor         = 64
	raisedFloorBytesMax = 256 << 20
	// goFloorBytes is Go's own minimum heap size for a collection at GOGC=100. It scales with GOGC.
	goFloorBytes = 4 << 20
)

// SetHeapFloor delays garbage collection until the heap has reached 1/64 of l, or 32 MiB if that is
// less or l is unknown. The effect lasts for the life of the process. It does nothing if the
// environment sets GOGC.
func SetHeapFloor(l Limit) {
	if os.Getenv("GOGC") != "" {
		return
	}
	f := &heapFloor{bytes: floorBytesMax, raisedBytesMax: raisedFloorBytesMax, percent: 100}
	if l.Bytes > 0 {
		f.bytes = min(f.bytes, uint64(l.Bytes)/floorDivisor)
		f.raisedBytesMax = min(f.raisedBytesMax, uint64(l.Bytes)/2)
	}
	f.adjust()
}

// A heapFloor keeps the garbage collector from running before the heap has reached a minimum size.
// percent is the GOGC value that it set last.
type heapFloor struct {
	bytes, raisedBytesMax uint64
	percent               int
}

// adjust sets the GC percentage for the current amount of live data, in which the runtime also
// counts stacks and global variables. It then arranges to be called again after the next
// collection. To do so, it attaches a cleanup to a new, unreachable object.
func (f *heapFloor) adjust() {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"}}
	metrics.Read(sample)
	stackBytes := sample[1].Value.Uint64()
	floorBytes := max(f.bytes, min(stackFactor*stackBytes, f.raisedBytesMax))
	liveBytes := sample[0].Value.Uint64() + stackBytes + sample[2].Value.Uint64()
	limitBytes, _, _ := readHeap()
	if percent := capGCPercent(gcPercent(floorBytes, liveBytes), liveBytes, limitBytes); percent != f.percent {
		f.percent = percent
		debug.SetGCPercent(percent)
	}
	runtime.AddCleanup(new(*heapFloor), (*heapFloor).adjust, f)
}

// gcPercent returns the GOGC value at which a heap with liveBytes of live data is collected when it
// has grown to about floorBytes. Go collects when the heap reaches liveBytes*(1+GOGC/100), so the
// value is 100*(floorBytes/liveBytes-1).
//
// The result is at least the default of 100, and is capped so that Go's own minimum heap size,
// which grows with GOGC, does not exceed floorBytes. Setting GOGC stops the world, so the result is
// a multiple of 100, which rarely changes.
func gcPercent(floorBytes, liveBytes uint64) int {
	return 100 * int(max(1, min(floorBytes/goFloorBytes, floorBytes/max(liveBytes, 1)-min(1, floorBytes/max(liveBytes, 1)))))
}

// capGCPercent lowers percent so that garbage takes at most half of the room below the collector's limit. The
// other half absorbs the large allocations that requests make while a collection runs.
func capGCPercent(percent int, liveBytes, limitBytes uint64) int {
	if liveBytes <= limitBytes/3 {
		return percent
	}
	const step = 20
	roomBytes := limitBytes - min(liveBytes, limitBytes)
	return max(step, int(50*roomBytes/liveBytes)/step*step)
}
