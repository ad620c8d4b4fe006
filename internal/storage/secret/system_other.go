//go:build !linux && !darwin && !windows

package secret

import "errors"

// lockHint is the advice in the message of a LockError. On this system the package uses the Go
// heap, and locking always fails.
const lockHint = "locking memory is not supported on this system"

func systemPageBytes() int { return FrameBytes }

func systemAlloc(n int) ([]byte, error) { return make([]byte, n), nil }

func systemLock([]byte) error { return errors.ErrUnsupported }

func systemUnlock([]byte) {}

func systemFree([]byte) {}
