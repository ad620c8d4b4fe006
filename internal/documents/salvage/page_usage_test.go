package salvage_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// newPage returns an empty page of the given kind, written by transaction tx.
func newPage(no page.No, kind page.Kind, tx uint64, owner page.No) []byte {
	p := make([]byte, page.SizeBytes)
	page.Init(p, no, kind)
	page.SetTx(p, tx)
	page.SetOwner(p, uint64(owner))
	return p
}

// newBitmapPage returns the first bitmap page, which is page 2 and describes the pages from 2 on.
// It marks only itself and the given pages as in use.
func newBitmapPage(tx uint64, inUse ...page.No) []byte {
	p := newPage(2, page.Bitmap, tx, 0)
	for _, no := range append(inUse, 2) {
		page.Payload(p)[(no-2)/8] |= 1 << ((no - 2) % 8)
	}
	return p
}

// newSectionHeader returns the header of a section of 8 pages, with the given number of initialized
// data pages. The payload has these two numbers at the offsets 0 and 2.
func newSectionHeader(no page.No, tx uint64, initialized byte) []byte {
	p := newPage(no, page.SectionHeader, tx, no)
	page.Payload(p)[0], page.Payload(p)[2] = 8, initialized
	return p
}

// Transaction 10 wrote the bitmap, which marks the pages 5 and 20 to 27 as in use. Transaction 8
// wrote the header of the section at page 20. The page to classify comes from one of two helpers:
// leafPage(no, tx) is a tree page that transaction tx wrote, and data(no, tx, owner) is a data page
// of the section whose header is page owner. A nil page is damaged.
func TestUsageTracker_ClassifiesPages(t *testing.T) {
	wantUsage := func(name, want string, seen [][]byte, no page.No, data []byte) {
		t.Helper()
		if got := salvage.ClassifyPage(seen, no, data); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
	bitmap := [][]byte{newBitmapPage(10, 5, 20, 21, 22, 23, 24, 25, 26, 27)}
	leafPage := func(no page.No, tx uint64) []byte { return newPage(no, page.Leaf, tx, 0) }
	wantUsage("before the first page", "unused", nil, 1, nil)
	wantUsage("allocated", "in use", bitmap, 5, leafPage(5, 3))
	wantUsage("free", "unused", bitmap, 6, leafPage(6, 3))
	wantUsage("free as of an older bitmap", "unknown", bitmap, 6, leafPage(6, 11))
	wantUsage("free, damaged", "unused", bitmap, 6, nil)
	wantUsage("allocated, damaged", "in use", bitmap, 5, nil)
	wantUsage("no bitmap", "unknown", nil, 5, leafPage(5, 3))
	wantUsage("in the next span, whose bitmap is lost", "unknown", bitmap, 70_000, leafPage(70_000, 3))

	section := append(bitmap, newSectionHeader(20, 8, 3)) // pages 21 to 23 are initialized, 24 to 27 are not
	data := func(no page.No, tx uint64, owner page.No) []byte { return newPage(no, page.SectionData, tx, owner) }
	wantUsage("initialized", "in use", section, 23, data(23, 7, 20))
	wantUsage("not initialized", "unused", section, 24, data(24, 7, 20))
	wantUsage("not initialized according to an older header", "in use", section, 24, data(24, 9, 20))
	wantUsage("left over from an earlier section", "unused", section, 22, data(22, 5, 17))
	wantUsage("owned by a section newer than the header", "in use", section, 22, data(22, 9, 17))
	wantUsage("not a data page", "unused", section, 22, leafPage(22, 5))
	wantUsage("initialized, damaged", "in use", section, 22, nil)
	wantUsage("not initialized, damaged", "unused", section, 25, nil)
	wantUsage("after the end of the section", "unused", section, 28, data(28, 7, 20))
	stale := [][]byte{newBitmapPage(10, 21), newSectionHeader(20, 8, 0)}
	wantUsage("in the range of a freed section", "in use", stale, 21, data(21, 9, 19))
	wantUsage("a section header on a free page is ignored", "in use", stale, 21, data(21, 7, 19))
}
