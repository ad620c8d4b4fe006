package script

import (
	lib "modernc.org/libquickjs"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// beforeAllocation accounts for n bytes that the engine is about to allocate, and reports whether it
// may. One step of a script can allocate all that its limit allows, so the checks between steps
// would come too late.
func (r *runtime) beforeAllocation(n lib.Tsize_t) bool {
	if n > r.limitBytes() {
		return true // The engine refuses it.
	}
	total := r.usedBytes() + int(n)
	if total < r.reportedBytes+heapStepBytes {
		return true
	}
	if r.run != nil && r.run.coverHeap(total) != nil {
		return false
	}
	r.reportHeap(total)
	return true
}

// reportHeap tells the garbage collector the size of the runtime's heap, rounded down.
func (r *runtime) reportHeap(bytes int) {
	if bytes -= bytes % heapStepBytes; bytes != r.reportedBytes {
		memory.AddOffHeap(int64(bytes - r.reportedBytes))
		r.reportedBytes = bytes
	}
}

// sampleMemory records what the engine has allocated for the run so far.
func (rn *run) sampleMemory() error {
	used := rn.runtime.usedBytes()
	rn.peakBytes = max(rn.peakBytes, used)
	return rn.coverHeap(used)
}

// coverHeap accounts for a heap of the given size, and for the Go values behind its objects.
func (rn *run) coverHeap(bytes int) error {
	const lazyObjectBytes = 128
	grown := bytes + len(rn.objects)*lazyObjectBytes - rn.sampledBytes
	if grown <= 0 {
		return nil
	}
	rn.sampledBytes += grown
	return rn.useMemory(grown)
}

// useMemory takes n bytes from the workspace of the run, or stops the run. A run without a workspace
// cannot be repeated, so it takes the memory in any case, and other work waits until the run ends.
func (rn *run) useMemory(n int) error {
	if rn.in.Workspace == nil {
		rn.runtime.memory.ForceGrow(int64(n))
		return nil
	}
	err := rn.in.Workspace.Use(int64(n))
	if err != nil && rn.stopErr == nil {
		rn.stopErr = err
	}
	return err
}
