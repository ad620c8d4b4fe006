//go:build unix

package inverted_test

import (
	"syscall"
	"time"
)

// cpuTime returns the CPU time that the process has used. The wall clock is unreliable on a busy
// machine.
func cpuTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
