package salvage

import (
	"errors"

	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// pageUsage describes whether a page is part of the newest state.
type pageUsage uint8

const (
	usageUnknown pageUsage = iota // the bitmap or section header is damaged, or older than the page
	inUse
	unused // free, or reserved by a section that has not used it yet
)

// usageTracker determines which pages are in use, during a scan in page order. That order suffices,
// because each bitmap page precedes the pages that it describes, and a section's header precedes
// its data pages.
//
// If journals are lost or damaged, a bitmap or header may be older than the page in question. It
// then cannot show that the page is unused.
type usageTracker struct {
	// bitmap is the last valid bitmap page that was seen, or nil, and bitmapNo is its number. Each
	// bitmap page describes one span of freespace.SpanPages pages.
	bitmap   []byte
	bitmapNo page.No
	section  sectionInfo
}

// sectionInfo describes the section whose header was seen last.
type sectionInfo struct {
	no page.No // page number of the header
	// size of the section, including the header page
	pages page.No
	// initializedPages is the number of data pages after the header that the section has used so
	// far.
	initializedPages page.No
	// the transaction that wrote the header
	tx uint64
}

// Page returns the current bitmap page, for freespace.View.
func (t *usageTracker) Page(no page.No) ([]byte, error) {
	if t.bitmap == nil || t.bitmapNo != no {
		return nil, errNoBitmap
	}
	return t.bitmap, nil
}

var errNoBitmap = errors.New("the bitmap page is damaged")

// observe records a bitmap page or section header of the newest state, for the pages that follow
// it. It does not retain data.
func (t *usageTracker) observe(no page.No, data []byte) {
	switch page.KindOf(data) {
	case page.Bitmap:
		if no >= freespace.FirstPage && (no-freespace.FirstPage)%freespace.SpanPages == 0 {
			t.bitmap, t.bitmapNo = append(t.bitmap[:0], data...), no
		}
	case page.SectionHeader:
		pages, initialized, err := section.ReadHeader(data, no)
		if err == nil && t.classify(no, data) != unused {
			t.section = sectionInfo{no: no, pages: page.No(pages), initializedPages: page.No(initialized), tx: page.Tx(data)}
		}
	default: // describes no other pages
	}
}

// classify returns the usage of the page with the given number. data is the page's verified
// content, or nil if the page is damaged.
//
// A page is unused if the bitmap marks it as free, or if it is within a section but is not one of
// that section's initialized data pages. Either test counts only if the bitmap or the section
// header is at least as new as the page. Otherwise the page is in use if the bitmap marks it so.
func (t *usageTracker) classify(no page.No, data []byte) pageUsage {
	if no < freespace.FirstPage {
		return unused
	}
	tx := uint64(0)
	if data != nil {
		tx = page.Tx(data)
	}
	free, err := freespace.View{Pages: t, Next: pageNumberMax}.IsFree(no)
	if err == nil && free && tx <= page.Tx(t.bitmap) {
		return unused
	}
	if s := t.section; s.no < no && no < s.no+s.pages && tx <= s.tx {
		if no > s.no+s.initializedPages || data != nil && (page.KindOf(data) != page.SectionData || page.Owner(data) != uint64(s.no)) {
			return unused
		}
	}
	if err == nil && !free {
		return inUse
	}
	return usageUnknown
}
