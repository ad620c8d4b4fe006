package salvage_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// onePage is a page of its kind, written by transaction tx.
func onePage(no page.No, kind page.Kind, tx uint64, owner page.No) []byte {
	p := make([]byte, page.SizeBytes)
	page.Init(p, no, kind)
	page.SetTx(p, tx)
	page.SetOwner(p, uint64(owner))
	return p
}

// bitmapPage says that these pages are busy, itself and no others.
func bitmapPage(tx uint64, busy ...page.No) []byte {
	p := onePage(2, page.Bitmap, tx, 0)
	for _, no := range append(busy, 2) {
		page.Payload(p)[(no-2)/8] |= 1 << ((no - 2) % 8)
	}
	return p
}

// headerPage is that of a section of 8 pages, some of them made.
func headerPage(no page.No, tx uint64, made byte) []byte {
	p := onePage(no, page.SectionHeader, tx, no)
	page.Payload(p)[0], page.Payload(p)[2] = 8, made
	return p
}

func TestUsageTracker_ClassifiesPages(t *testing.T) {
	f := func(what, want string, seen [][]byte, no page.No, data []byte) {
		t.Helper()
		if got := salvage.UsageOf(seen, no, data); got != want {
			t.Errorf("%s: got %q, want %q", what, got, want)
		}
	}
	bitmap := [][]byte{bitmapPage(10, 5, 20, 21, 22, 23, 24, 25, 26, 27)}
	leaf := func(no page.No, tx uint64) []byte { return onePage(no, page.Leaf, tx, 0) }
	f("before the first page", "unused", nil, 1, nil)
	f("busy", "in use", bitmap, 5, leaf(5, 3))
	f("free", "unused", bitmap, 6, leaf(6, 3))
	f("free as of an older bitmap", "unknown", bitmap, 6, leaf(6, 11))
	f("free, damaged", "unused", bitmap, 6, nil)
	f("busy, damaged", "in use", bitmap, 5, nil)
	f("no bitmap", "unknown", nil, 5, leaf(5, 3))
	f("in the next span, whose bitmap is lost", "unknown", bitmap, 70_000, leaf(70_000, 3))

	section := append(bitmap, headerPage(20, 8, 3)) // pages 21 to 23 are made, 24 to 27 are not
	data := func(no page.No, tx uint64, owner page.No) []byte { return onePage(no, page.SectionData, tx, owner) }
	f("made", "in use", section, 23, data(23, 7, 20))
	f("not made", "unused", section, 24, data(24, 7, 20))
	f("not made as of an older header", "in use", section, 24, data(24, 9, 20))
	f("of another section that was here", "unused", section, 22, data(22, 5, 17))
	f("of another section that came later", "in use", section, 22, data(22, 9, 17))
	f("no data page", "unused", section, 22, leaf(22, 5))
	f("made, damaged", "in use", section, 22, nil)
	f("not made, damaged", "unused", section, 25, nil)
	f("behind the section", "unused", section, 28, data(28, 7, 20))
	stale := [][]byte{bitmapPage(10, 21), headerPage(20, 8, 0)}
	f("in a section that is freed", "in use", stale, 21, data(21, 9, 19))
	f("the header is not asked when it is free itself", "in use", stale, 21, data(21, 7, 19))
}
