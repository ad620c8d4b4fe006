package vfs

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// The test evicts the second half of a file from the page cache, reads the whole file with
// ReadOnce, and checks that the second half is still not cached.
func TestReadOnce_DoesNotPollutePageCache(t *testing.T) {
	// The kernel caches pages in groups (folios). halfBytes is a multiple of the largest group
	// size, so that no group spans both halves of the file.
	const halfBytes = 4 << 20
	name, want := filepath.Join(t.TempDir(), "file"), bytes.Repeat([]byte("12345678"), 2*halfBytes/8)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(WriteFileDurable(OS(), name, want))
	cacheProbe, err := os.Open(name)
	must(err)
	defer cacheProbe.Close()
	cachedPages := func(from int64) int {
		cached := make([]byte, halfBytes/os.Getpagesize())
		must(mincore(int(cacheProbe.Fd()), from, os.Getpagesize(), cached))
		return len(cached) - bytes.Count(cached, []byte{0})
	}
	if must(unix.Fadvise(int(cacheProbe.Fd()), halfBytes, halfBytes, unix.FADV_DONTNEED)); cachedPages(halfBytes) > 0 {
		t.Skip("the file system keeps its files in memory")
	}
	f, err := OS().Open(name, ReadOnce)
	must(err)
	got := make([]byte, len(want))
	_, err = f.ReadAt(got, 0)
	must(errors.Join(err, f.Close()))
	// Only the second half, which was evicted before the read, is checked. The first half should
	// still be cached, but the kernel may evict it at any time.
	if !bytes.Equal(got, want) || cachedPages(halfBytes) > 0 {
		t.Errorf("contents equal = %t with %d newly cached pages, want true with 0", bytes.Equal(got, want), cachedPages(halfBytes))
	}
	t.Logf("%d previously cached pages are still cached", cachedPages(0))
}
