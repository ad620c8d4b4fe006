package secret

import (
	"errors"
	"unsafe"

	"golang.org/x/sys/windows"
)

// lockHint is the advice in the message of a LockError.
const lockHint = `raise the minimum working set of the process, or give its user the right "Lock pages in memory"`

func systemPageBytes() int { return windows.Getpagesize() }

func systemAlloc(n int) ([]byte, error) {
	address, err := windows.VirtualAlloc(0, uintptr(n), windows.MEM_COMMIT|windows.MEM_RESERVE, windows.PAGE_READWRITE)
	if err != nil {
		return nil, err
	}
	// The address is outside the Go heap, so converting it to a pointer does not affect the garbage
	// collector.
	return unsafe.Slice((*byte)(*(*unsafe.Pointer)(unsafe.Pointer(&address))), n), nil
}

// systemLock locks b in memory. Locked pages count against the minimum working set, so it enlarges
// the working set if that is too small.
func systemLock(b []byte) error {
	address, n := uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b))
	err := windows.VirtualLock(address, n)
	if !errors.Is(err, windows.ERROR_WORKING_SET_QUOTA) {
		return err
	}
	var minSize, maxSize uintptr
	var flags uint32
	process := windows.CurrentProcess()
	windows.GetProcessWorkingSetSizeEx(process, &minSize, &maxSize, &flags)
	if windows.SetProcessWorkingSetSizeEx(process, minSize+n, maxSize+n, flags) != nil {
		return err
	}
	return windows.VirtualLock(address, n)
}

func systemUnlock(b []byte) {
	_ = windows.VirtualUnlock(uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)))
}

// systemFree returns b to the system, which also unlocks it. It ignores errors, because VirtualFree
// can fail only for memory that systemAlloc did not return. Such memory stays mapped, but the
// caller has already wiped it.
func systemFree(b []byte) {
	_ = windows.VirtualFree(uintptr(unsafe.Pointer(unsafe.SliceData(b))), 0, windows.MEM_RELEASE)
}
