//go:build windows

package cli

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// ProcessExists reports whether a process with this ID is running. A process that has exited can
// still be opened, so ProcessExists also waits for the exit with a timeout of zero. That wait times
// out only if the process is running.
func ProcessExists(pid int) bool {
	h, err := windows.OpenProcess(windows.SYNCHRONIZE, false, uint32(pid))
	if err != nil {
		return false
	}
	defer func() { _ = windows.CloseHandle(h) }()
	event, err := windows.WaitForSingleObject(h, 0)
	return err == nil && event == uint32(windows.WAIT_TIMEOUT)
}

// IsBrokenPipe reports whether a write failed because the read end is closed.
func IsBrokenPipe(err error) bool {
	return errors.Is(err, windows.ERROR_BROKEN_PIPE) || errors.Is(err, windows.ERROR_NO_DATA)
}

// HasNoReader always reports false on Windows, where only the next write detects a closed pipe.
func HasNoReader(*os.File) bool { return false }
