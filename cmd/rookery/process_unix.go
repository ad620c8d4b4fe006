//go:build unix

package main

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// processExists tells whether a process with this id lives, ours to signal or not.
func processExists(pid int) bool {
	err := syscall.Kill(pid, 0)
	return err == nil || errors.Is(err, syscall.EPERM)
}

// isBrokenPipe tells whether a write to a file failed because its reader has left.
func isBrokenPipe(err error) bool {
	failed, ok := errors.AsType[*os.PathError](err)
	return ok && errors.Is(failed, syscall.EPIPE)
}

// hasNoReader tells whether f is a pipe whose reader has left.
func hasNoReader(f *os.File) (closed bool) {
	conn, err := f.SyscallConn()
	if err != nil {
		return false
	}
	_ = conn.Control(func(fd uintptr) { // an error shows at the next write
		polled := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}
		_, err := unix.Poll(polled, 0)
		closed = err == nil && polled[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
	})
	return closed
}
