package diagnosis

import (
	"bytes"
	"fmt"
	"math"
	"runtime"
	"runtime/pprof"
	"time"
)

// heapBaseline is an earlier state of the heap. It is immutable.
type heapBaseline struct {
	at       time.Time
	retained map[string]int64 // bytes by allocating function
	profile  []byte           // in pprof format
}

// heapTracker compares the heap with its state 20 to 40 minutes ago, or at the start.
type heapTracker struct {
	checkedAt    time.Time
	older, newer *heapBaseline
}

// check names the function whose retained allocations grew most. It returns "" if none grew.
func (t *heapTracker) check(now time.Time) string {
	t.checkedAt = now
	retained := retainedByFunction()
	if t.newer == nil || now.Sub(t.newer.at).Abs() >= baselineInterval {
		t.older, t.newer = t.newer, &heapBaseline{at: now, retained: retained, profile: runtimeProfile("heap", 0)}
	}
	if t.older == nil {
		t.older = t.newer
	}
	growth := map[string]int64{}
	for function, size := range retained {
		growth[function] = size - t.older.retained[function]
	}
	function, grownBytes := largest(growth)
	if grownBytes < heapGrowthBytesMin {
		return ""
	}
	return fmt.Sprintf("allocations of %s grew by %d MiB since %s", function, grownBytes>>20, t.older.at.UTC().Format(time.RFC3339))
}

// retainedByFunction estimates the live heap by allocating function, as of the last garbage
// collection. Unlike a full heap profile, it resolves only the stacks that still hold memory.
func retainedByFunction() map[string]int64 {
	var records []runtime.MemProfileRecord
	n, ok := runtime.MemProfile(nil, false)
	for !ok {
		records = make([]runtime.MemProfileRecord, n+n/8+16)
		n, ok = runtime.MemProfile(records, false)
	}
	retained := map[string]int64{}
	for _, record := range records[:n] {
		var stack []string
		frames := runtime.CallersFrames(record.Stack())
		for more := true; more; {
			var frame runtime.Frame
			frame, more = frames.Next()
			stack = append(stack, frame.Function)
		}
		// The runtime samples an object with the probability 1 - exp(-size/rate).
		sampledBytes := float64(record.InUseBytes())
		objectBytes := sampledBytes / float64(record.InUseObjects())
		probability := 1 - math.Exp(-objectBytes/float64(runtime.MemProfileRate))
		retained[responsibleFunction(stack)] += int64(sampledBytes / probability)
	}
	return retained
}

// runtimeProfile returns a predefined profile. debug selects the format, as in pprof.Profile.WriteTo.
func runtimeProfile(name string, debug int) []byte {
	var b bytes.Buffer
	_ = pprof.Lookup(name).WriteTo(&b, debug) // a Buffer accepts every write
	return b.Bytes()
}
