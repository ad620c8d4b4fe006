package section

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// headerPage is the header page of a section; format.go describes its layout.
type headerPage []byte

// asHeaderPage validates the fields that the methods of headerPage rely on, and returns p as a
// headerPage.
func asHeaderPage(p []byte, no page.No) (headerPage, error) {
	if len(p) != page.SizeBytes || page.KindOf(p) != page.SectionHeader {
		return nil, newCorruptError(no, "not a section header")
	}
	h := headerPage(p)
	if h.pageCount() < SectionPagesMin || h.pageCount() > SectionPagesMax || h.createdCount() >= h.pageCount() || h.listLevel() > listCount {
		return nil, newCorruptError(no, "impossible section header")
	}
	return h, nil
}

// initHeader initializes p as the header of a section with the given number of pages. No data page
// is created yet.
func initHeader(p []byte, no page.No, pages int) headerPage {
	page.Init(p, no, page.SectionHeader)
	page.SetOwner(p, uint64(no))
	binary.LittleEndian.PutUint16(p[pagesOff:], uint16(pages))
	return headerPage(p)
}

func (h headerPage) no() page.No { return page.Number(h) }

// pageCount returns the number of pages in the section, including the header.
func (h headerPage) pageCount() int { return int(binary.LittleEndian.Uint16(h[pagesOff:])) }

// createdCount returns the number of data pages created so far.
func (h headerPage) createdCount() int { return int(binary.LittleEndian.Uint16(h[createdOff:])) }

func (h headerPage) setCreatedCount(n int) { binary.LittleEndian.PutUint16(h[createdOff:], uint16(n)) }

// allCreated reports whether all data pages have been created.
func (h headerPage) allCreated() bool { return h.createdCount() == h.pageCount()-1 }

// dataPageNo returns the page number of the i-th data page, counting from 0.
func (h headerPage) dataPageNo(i int) page.No { return h.no() + 1 + page.No(i) }

// dataPageIndex returns the index of page no among the data pages, or false if it is not a created
// data page of this section.
func (h headerPage) dataPageIndex(no page.No) (int, bool) {
	i := no - h.no() - 1 // wraps around if the page precedes the first data page
	return int(i), i < page.No(h.createdCount())
}

// levels returns the free space levels of the data pages created so far.
func (h headerPage) levels() []byte { return h[levelsOff:][:h.createdCount()] }

// listLevel returns the level of the free list that the section is in, or levelFull if it is in
// none.
func (h headerPage) listLevel() uint8         { return h[listLevelOff] }
func (h headerPage) setListLevel(level uint8) { h[listLevelOff] = level }

// link returns the link to another section's header that is stored at off, one of the four link
// offsets.
func (h headerPage) link(off int) page.No { return page.No(binary.LittleEndian.Uint64(h[off:])) }

func (h headerPage) setLink(off int, no page.No) {
	binary.LittleEndian.PutUint64(h[off:], uint64(no))
}

// findPage returns the index of the first data page with at least the given level. Failing that, it
// returns the index of the next page to be created, or -1 if all have been created.
func (h headerPage) findPage(level uint8) int {
	for i, l := range h.levels() {
		if l >= level {
			return i
		}
	}
	if h.allCreated() {
		return -1
	}
	return h.createdCount()
}

// highestLevel returns the level of the free list in which the section belongs: the highest level
// of its pages, capped at levelAnyCell. A page that has not been created yet counts as empty.
func (h headerPage) highestLevel() uint8 {
	if !h.allCreated() {
		return levelAnyCell
	}
	highest := uint8(levelFull)
	for _, l := range h.levels() {
		highest = max(highest, l)
	}
	return min(highest, levelAnyCell)
}

// isEmpty reports whether no data page has rows. The active page is recorded as levelFull, so it
// counts as having rows.
func (h headerPage) isEmpty() bool {
	for _, l := range h.levels() {
		if l != levelEmpty {
			return false
		}
	}
	return true
}
