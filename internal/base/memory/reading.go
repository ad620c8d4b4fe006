package memory

import (
	"io/fs"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"strings"
	"time"
)

// A Reading is a sample of the process's memory statistics, for the server's metrics. Unlike a
// Report, it is limited to statistics that take only microseconds to collect, so it can be taken
// often. The Step methods of this package do not use this type: each takes a measurement of its
// own.
type Reading struct {
	ResidentBytes int64 // 0 if the operating system does not report it
	HeapBytes     int64 // heap objects, including garbage that has not been collected
	Goroutines    int
	Collections   int64         // garbage collections since the process started
	Paused        time.Duration // total time for which those collections paused the program
}

// TakeReading samples the process's memory statistics. root is the root of the file system, as for
// [Detect].
func TakeReading(root fs.FS) Reading {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(heap)
	var collector debug.GCStats
	debug.ReadGCStats(&collector)
	return Reading{
		ResidentBytes: residentBytes(root), HeapBytes: int64(heap[0].Value.Uint64()), Goroutines: runtime.NumGoroutine(),
		Collections: collector.NumGC, Paused: collector.PauseTotal,
	}
}

// residentBytes returns the resident set size, which is the second field of statm (see proc(5)).
func residentBytes(root fs.FS) int64 {
	fields := strings.Fields(readFile(root, "proc/self/statm"))
	if len(fields) < 2 {
		return 0
	}
	pages, err := strconv.ParseInt(fields[1], 10, 64)
	if err != nil {
		return 0
	}
	return pages * int64(os.Getpagesize())
}
