//go:build linux || darwin

package secret

import "golang.org/x/sys/unix"

func systemPageBytes() int { return unix.Getpagesize() }

func systemAlloc(n int) ([]byte, error) {
	b, err := unix.Mmap(-1, 0, n, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return nil, err
	}
	hideFromDumps(b)
	return b, nil
}

func systemLock(b []byte) error { return unix.Mlock(b) }

func systemUnlock(b []byte) { _ = unix.Munlock(b) }

// systemFree returns b to the system, which also unlocks it. It ignores errors, because Munmap can
// fail only for memory that systemAlloc did not return. Such memory stays mapped, but the caller
// has already wiped it.
func systemFree(b []byte) { _ = unix.Munmap(b) }
