package vfs

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// willNeedBytesMax is the kernel's default read-ahead size. It ignores the part of one request that
// exceeds the read-ahead size of the device.
const willNeedBytesMax = 128 << 10

var _ Advisor = (*unixMapping)(nil)

func (m *unixMapping) AdviseRandom() error { return unix.Madvise(m.bytes, unix.MADV_RANDOM) }

func (m *unixMapping) WillNeed(off, length int64) {
	end := min(off+length, int64(len(m.bytes)))
	for off = alignToSystemPage(max(off, 0)); off < end; off += willNeedBytesMax {
		// Errors are ignored, because an access reads the page anyway.
		_ = unix.Madvise(m.bytes[off:min(off+willNeedBytesMax, end)], unix.MADV_WILLNEED)
	}
}

func (m *unixMapping) IsResident(off int64) bool {
	var state byte
	address := unsafe.Pointer(&m.bytes[alignToSystemPage(off)])
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(address), 1, uintptr(unsafe.Pointer(&state)))
	return errno != 0 || state&1 != 0
}

func alignToSystemPage(off int64) int64 { return off &^ int64(os.Getpagesize()-1) }
