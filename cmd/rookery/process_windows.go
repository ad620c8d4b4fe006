//go:build windows

package main

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// processExists tells whether a process with this id lives.
func processExists(pid int) bool {
	h, err := windows.OpenProcess(windows.SYNCHRONIZE, false, uint32(pid))
	if err != nil {
		return false
	}
	defer func() { _ = windows.CloseHandle(h) }()
	event, err := windows.WaitForSingleObject(h, 0)
	return err == nil && event == uint32(windows.WAIT_TIMEOUT)
}

// isBrokenPipe tells whether a write failed because its reader has left.
func isBrokenPipe(err error) bool {
	return errors.Is(err, windows.ERROR_BROKEN_PIPE) || errors.Is(err, windows.ERROR_NO_DATA)
}

// hasNoReader cannot tell here: the next write does.
func hasNoReader(*os.File) bool { return false }
