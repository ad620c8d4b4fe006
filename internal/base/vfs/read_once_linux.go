package vfs

import (
	"errors"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// stopReadAhead advises the kernel not to read ahead in f. Errors are ignored, because reads work
// either way.
func stopReadAhead(f *os.File) {
	_ = control(f, func(fd uintptr) error { return unix.Fadvise(int(fd), 0, 0, unix.FADV_RANDOM) })
}

// readOnce reads from f, and then evicts the pages that were not in the page cache before. Evicting
// the whole range would take hot pages away from other readers.
func readOnce(f *os.File, p []byte, off int64) (n int, err error) {
	pageBytes := int64(os.Getpagesize())
	from := off &^ (pageBytes - 1)
	cached := make([]byte, (off+int64(len(p))-from+pageBytes-1)/pageBytes)
	mincoreErr := control(f, func(fd uintptr) error { return mincore(int(fd), from, int(pageBytes), cached) })
	if n, err = f.ReadAt(p, off); mincoreErr != nil {
		return n, err
	}
	for i := 0; i < len(cached); i++ {
		first := i
		for i < len(cached) && cached[i]&1 == 0 {
			i++
		}
		if i > first {
			_ = control(f, func(fd uintptr) error { // only advice, so errors are ignored
				return unix.Fadvise(int(fd), from+int64(first)*pageBytes, int64(i-first)*pageBytes, unix.FADV_DONTNEED)
			})
		}
	}
	return n, err
}

// mincore calls mincore(2) for the len(cached) pages of a file that start at the given offset. It
// sets the lowest bit of cached[i] if page i is in the page cache.
func mincore(fd int, from int64, pageBytes int, cached []byte) error {
	region, err := unix.Mmap(fd, from, len(cached)*pageBytes, unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&region[0])), uintptr(len(region)),
		uintptr(unsafe.Pointer(&cached[0])))
	if err := unix.Munmap(region); err != nil || errno == 0 {
		return err
	}
	return errno
}

// bypassCache turns direct I/O on for f, and reports whether the file system supports it.
func bypassCache(f *os.File) bool {
	setFlags := func(flags int) error {
		return control(f, func(fd uintptr) error {
			_, err := unix.FcntlInt(fd, unix.F_SETFL, flags)
			return err
		})
	}
	if setFlags(unix.O_DIRECT) != nil {
		return false
	}
	if _, err := f.ReadAt(AlignedBytes(AlignBytes), AlignBytes); errors.Is(err, unix.EINVAL) {
		_ = setFlags(0) // The device needs a larger alignment.
		return false
	}
	return true
}
