package memory

import (
	"math"
	"runtime/debug"
)

// SetGCLimit sets the Go runtime's soft memory limit to 85% of l, so that the garbage collector
// works harder before the kernel kills the process. It returns the soft limit in bytes. It does
// nothing and returns 0 if l is unknown, or if the runtime already has a soft limit, for example
// from GOMEMLIMIT.
func SetGCLimit(l Limit) int64 {
	if l.Bytes == 0 || debug.SetMemoryLimit(-1) != math.MaxInt64 {
		return 0
	}
	bytes := l.Bytes / 100 * gcLimitPercent
	debug.SetMemoryLimit(bytes)
	return bytes
}
