//go:build linux || darwin

package admission

import (
	"math"
	"syscall"
)

// openFilesMax returns the process's limit on file descriptors.
func openFilesMax() int64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return math.MaxInt32
	}
	return int64(min(limit.Cur, math.MaxInt32))
}
