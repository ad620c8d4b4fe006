//go:build unix

package cli

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// ProcessExists reports whether a process with this ID is running, even if it belongs to another
// user.
func ProcessExists(pid int) bool {
	err := syscall.Kill(pid, 0)
	return err == nil || errors.Is(err, syscall.EPERM)
}

// IsBrokenPipe reports whether a write to a file failed because the read end is closed.
func IsBrokenPipe(err error) bool {
	pathErr, ok := errors.AsType[*os.PathError](err)
	return ok && errors.Is(pathErr, syscall.EPIPE)
}

// HasNoReader reports whether f is a pipe whose read end is closed.
func HasNoReader(f *os.File) (closed bool) {
	conn, err := f.SyscallConn()
	if err != nil {
		return false
	}
	_ = conn.Control(func(fd uintptr) { // On an error, report false; the next write finds any problem.
		polled := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}
		_, err := unix.Poll(polled, 0)
		closed = err == nil && polled[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
	})
	return closed
}
