//go:build linux || darwin

package admission

import (
	"errors"
	"math"
	"os"
	"runtime"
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

// countOpenFiles returns the number of file descriptors of the process. It returns 0 if the number
// is unknown, for example without /proc; idle connections are then closed when Accept fails.
func countOpenFiles() int64 {
	path := "/dev/fd"
	if runtime.GOOS == "linux" {
		path = "/proc/self/fd"
		// Since Linux 6.2, the size of the directory is the number of its entries.
		if info, err := os.Stat(path); err == nil && info.Size() > 0 {
			return info.Size()
		}
	}
	dir, err := os.Open(path)
	if errors.Is(err, syscall.EMFILE) {
		return openFilesMax()
	}
	if err != nil {
		return 0
	}
	defer func() { _ = dir.Close() }() // The directory is only read.
	names, _ := dir.Readdirnames(0)    // After an error, the partial list is the best estimate.
	return int64(len(names))
}
