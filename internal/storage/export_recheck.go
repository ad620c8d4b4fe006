package storage

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// A page that is marked as in use but fails verification is not necessarily corrupt. It may have
// been read in the middle of a write, have been freed since, or be a continuation page of an
// overflow run. It may also be one of the pages that a section (see package section) reserves as a
// range, but initializes only when rows need them. Export.recheck rules out these cases.

// withFlushPaused calls fn while the data file holds exactly one committed state. If the last flush
// failed partway, it flushes again first. Flushes block until fn returns.
func (x *Export) withFlushPaused(fn func() error) error {
	e := x.env
	e.lockFlush()
	if e.data.partialFlush {
		e.flushMu.Unlock()
		if err := e.Flush(); err != nil {
			return err
		}
		e.lockFlush()
	}
	defer e.flushMu.Unlock()
	if err := e.checkUsable(); err != nil {
		return err
	}
	if e.data.partialFlush {
		return &DiskFullError{Err: fmt.Errorf("the data file is waiting for disk space: %w", vfs.ErrNoSpace)}
	}
	x.window = x.window[:0] // the window may predate the last flush
	x.states = e.data.view.states
	return fn()
}

// recheck is like nextRun, for a page that failed verification. Flushes must be paused.
func (x *Export) recheck(no PageNo) (p []byte, pageCount PageNo, err error) {
	if err := x.readBitmap(no); err != nil || x.bitmap.isFree(no) {
		return nil, 1, err
	}
	if p, err = x.read(no, pageBytes); err != nil {
		return nil, 0, err
	}
	err = x.verify(p, no)
	corruptErr, isCorrupt := errors.AsType[*CorruptError](err)
	if !isCorrupt {
		return p, PageNo(len(p) / pageBytes), err
	}
	container, err := x.readExtent(x.section.no) // usually the page belongs to the section that the scan is in
	if err == nil && !container.contains(no) {
		container, err = x.findContainer(no)
	}
	switch {
	case err != nil:
		return nil, 0, err
	case !container.contains(no):
		return nil, 0, corruptPage(no, fmt.Errorf("it is in use: %w", corruptErr.Err))
	case no <= container.no+container.created:
		return nil, 0, corruptPage(no, fmt.Errorf("it is in use by the section at page %d: %w", container.no, corruptErr.Err))
	}
	return nil, container.no + container.pages - no, nil
}

// findContainer returns the overflow run or section that starts before page no and contains it, or
// an empty extent. The uninitialized pages of a section may hold anything, even the header of a
// freed section, so if a candidate is itself inside another extent, the outer extent is returned.
func (x *Export) findContainer(no PageNo) (extent, error) {
	for start := no - 1; start > x.bitmap.no && !x.bitmap.isFree(start); start-- {
		candidate, err := x.readExtent(start)
		if err != nil {
			return extent{}, err
		}
		if candidate.contains(no) {
			outer, err := x.findContainer(start)
			if !outer.contains(start) {
				return candidate, err
			}
			return outer, err
		}
		// Give up at a valid page that is too far back for any section to reach page no. An earlier
		// overflow run cannot reach it either, because the run would overlap the valid page.
		if candidate.pages > 0 && no-start >= section.SectionPagesMax {
			break
		}
	}
	return extent{}, nil
}

// readExtent returns the extent that begins at page start. It is empty unless the page is marked as
// in use and passes verification.
func (x *Export) readExtent(start PageNo) (candidate extent, err error) {
	if start <= x.bitmap.no || bitmapPageNo(start) != x.bitmap.no || x.bitmap.isFree(start) {
		return extent{}, nil
	}
	p, err := x.read(start, pageBytes)
	if err != nil {
		return extent{}, err
	}
	err = x.withPlaintext(p, start, func(plain []byte) { candidate = decodeExtent(plain, start) })
	if _, isCorrupt := errors.AsType[*CorruptError](err); isCorrupt {
		return extent{}, nil
	}
	return candidate, err
}

// An extent is the page range of an overflow run or a section. For a section, created is the number
// of pages after the first that have been initialized as individual pages.
type extent struct{ no, pages, created PageNo }

// contains reports whether no is one of the extent's pages after the first.
func (e extent) contains(no PageNo) bool { return e.no < no && no < e.no+e.pages }

// decodeExtent returns the extent of the plaintext page or run p.
func decodeExtent(p []byte, no PageNo) extent {
	if page.KindOf(p) == page.SectionHeader {
		if pages, created, err := section.ReadHeader(p, no); err == nil {
			return extent{no: no, pages: PageNo(pages), created: PageNo(created)}
		}
	}
	return extent{no: no, pages: PageNo(len(p) / pageBytes)}
}

// bitmapPage is a copy of one page of the free space bitmap.
type bitmapPage struct {
	no   PageNo
	data []byte
}

// bitmapPageNo returns the number of the bitmap page that covers page no.
func bitmapPageNo(no PageNo) PageNo { return no - (no-freespace.FirstPage)%freespace.SpanPages }

func (b *bitmapPage) Page(PageNo) ([]byte, error) { return b.data, nil }

// isFree reports whether page no, which b must cover, is free.
func (b *bitmapPage) isFree(no PageNo) bool {
	free, err := freespace.View{Pages: b, Next: no + 1}.IsFree(no)
	return free && err == nil // an invalid bitmap marks no page as free
}

// readBitmap reads the bitmap page that covers page no. Flushes must be paused.
func (x *Export) readBitmap(no PageNo) error {
	start := bitmapPageNo(no)
	p, err := x.read(start, pageBytes)
	if err != nil {
		return err
	}
	return x.withPlaintext(p, start, func(plain []byte) { x.bitmap = bitmapPage{no: start, data: append(x.bitmap.data[:0], plain...)} })
}
