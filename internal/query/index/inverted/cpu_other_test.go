//go:build !unix

package inverted_test

import "time"

// cpuTime falls back to the wall clock on platforms that do not report the CPU time of a process.
func cpuTime() time.Duration { return time.Duration(time.Now().UnixNano()) }
