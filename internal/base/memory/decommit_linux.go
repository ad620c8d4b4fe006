package memory

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Decommit returns the whole pages within b to the operating system. Their content is lost, but they
// remain usable. b must be private, anonymous memory outside the Go heap.
func Decommit(b []byte) {
	pageBytes := os.Getpagesize()
	start := int(-uintptr(unsafe.Pointer(unsafe.SliceData(b))) % uintptr(pageBytes))
	if n := (len(b) - start) / pageBytes * pageBytes; n > 0 {
		_ = unix.Madvise(b[start:start+n], unix.MADV_DONTNEED) // After a failure, the pages stay resident.
	}
}
