package memory_test

import (
	"os"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rookerydb/rookery/internal/base/memory"
)

func TestPrefault_MapsEveryPage(t *testing.T) {
	t.Parallel()
	const size = 3<<20 + 1
	mapping, err := unix.Mmap(-1, 0, size, unix.PROT_READ, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Munmap(mapping) })

	memory.Prefault(mapping)

	resident := make([]byte, size/os.Getpagesize()+1)
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&mapping[0])), size, uintptr(unsafe.Pointer(&resident[0])))
	if errno != 0 {
		t.Fatalf("mincore: %v", errno)
	}
	for page, state := range resident {
		if state&1 == 0 {
			t.Fatalf("page %d of %d is not mapped", page, len(resident))
		}
	}
}
