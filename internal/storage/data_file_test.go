package storage

import (
	"errors"
	"fmt"
	"runtime"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// hugeFile fakes a data file of any size. It tracks its length, but stores no data.
type hugeFile struct {
	vfs.File  // nil, because no other method is called
	bytes     int64
	sizeMax   int64 // the length at which the disk is full
	requested []int64
}

func (f *hugeFile) Allocate(off, length int64) error {
	f.requested = append(f.requested, off+length)
	if off+length > f.sizeMax {
		return fmt.Errorf("allocate: %w", vfs.ErrNoSpace)
	}
	f.bytes = max(f.bytes, off+length)
	return nil
}

// grow calls dataFile.reserve(needPages) on a file that has the given number of pages, on a disk
// with space for pagesMax pages. It returns the file's new number of pages.
func grow(t *testing.T, pages, needPages, pagesMax int64) (int64, error) {
	t.Helper()
	f := &hugeFile{bytes: pages * pageBytes, sizeMax: pagesMax * pageBytes}
	d := &dataFile{file: &sharedFile{File: f}, pages: pages}
	d.allocated.Store(pages)
	var err error
	// unmapped, because a test cannot map that much
	if d.view, err = newFileView(d.file, pages, nil, false); err != nil {
		t.Fatal(err)
	}
	d.file.refs.Add(1)
	err = d.reserve(page.No(needPages))
	if d.pages*pageBytes != f.bytes {
		t.Errorf("dataFile counts %d pages, but the file has %d bytes", d.pages, f.bytes)
	}
	return d.pages, err
}

// observedFile calls afterAllocate when the file has grown, before Allocate returns.
type observedFile struct {
	vfs.File
	afterAllocate func()
}

func (f *observedFile) Allocate(off, length int64) error {
	defer f.afterAllocate()
	return f.File.Allocate(off, length)
}

// The mappings of a file in memory keep the old bytes when it grows.
func TestDataFile_ViewHasPagesThatWereFlushedDuringGrowth(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	inner, err := memfs.New().Open("data", vfs.Write|vfs.Create)
	must(err)
	must(inner.Allocate(0, pageBytes))
	file := &observedFile{File: inner}
	d, err := openDataFile(file, 1, true)
	must(err)

	flushed := make(chan error, 1)
	file.afterAllocate = func() {
		_, err := file.WriteAt([]byte{7}, 0)
		must(err)
		go func() { flushed <- d.refreshView() }()
		for i := 0; i < 10_000 && len(flushed) == 0; i++ {
			runtime.Gosched() // The flush finishes here, unless it waits for the growth.
		}
	}
	must(d.allocate(2))
	must(<-flushed)
	if got := d.view.bytes[0]; got != 7 {
		t.Errorf("the view has the byte %d, want the flushed 7", got)
	}
}

func TestDataFile_GrowsByAnEighthWithinLimits(t *testing.T) {
	const gibPages, unlimited = growPagesMax, 1 << 40
	if gibPages*pageBytes != 1<<30 {
		t.Errorf("growPagesMax is %d bytes, want 1 GiB", gibPages*pageBytes)
	}
	checkGrowth := func(pages, need, want int64) {
		t.Helper()
		got, err := grow(t, pages, need, unlimited)
		if err != nil || got != want {
			t.Errorf("%d pages, %d needed: grew to %d, %v; want %d", pages, need, got, err, want)
		}
	}
	checkGrowth(0, 3, growPagesMin)
	checkGrowth(growPagesMin, growPagesMin, growPagesMin) // already large enough
	checkGrowth(growPagesMin, growPagesMin+1, 2*growPagesMin)
	checkGrowth(growPagesMin, 1000, 1000) // more than double
	checkGrowth(doublingPagesMax, doublingPagesMax+1, 2*doublingPagesMax)
	checkGrowth(2*doublingPagesMax, 2*doublingPagesMax+1, 3*doublingPagesMax)
	checkGrowth(gibPages, gibPages+1, gibPages*9/8)
	checkGrowth(1000*gibPages, 1000*gibPages+1, 1001*gibPages)
	checkGrowth(2*gibPages, 5*gibPages, 5*gibPages) // one huge value
}

func TestDataFile_GrowsMinimallyOnFullDisk(t *testing.T) {
	got, err := grow(t, 100, 101, 150)
	if err != nil || got != 101 {
		t.Errorf("without space to double: grew to %d pages, %v, want 101, nil", got, err)
	}
	got, err = grow(t, 100, 101, 100)
	if !errors.Is(err, vfs.ErrNoSpace) || got != 100 {
		t.Errorf("on a full disk: %d pages, %v, want 100 and ErrNoSpace", got, err)
	}
}
