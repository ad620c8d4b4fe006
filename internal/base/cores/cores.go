// Package cores reports how many goroutines of the process can compute at once. It has no goroutines or locks.
package cores

import "runtime"

// atStart includes a container's CPU quota. GOMAXPROCS does not later on, because the command raises it to make up
// for goroutines that block in disk writes.
var atStart = min(runtime.GOMAXPROCS(0), runtime.NumCPU())

// Count returns the number of cores, which is at least 1.
func Count() int { return min(atStart, runtime.GOMAXPROCS(0)) }
