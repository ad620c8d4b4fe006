package storage

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// A page that is marked as busy and does not verify is damaged, unless it was being written, has been freed since, lies within a run
// that begins before it, or belongs to a section that has not come to it. This file tells which.

// whileStill runs fn while the data file holds one committed state, and keeps flushes waiting.
func (x *Export) whileStill(fn func() error) error {
	e := x.env
	e.takeFlushTurn()
	if e.data.mixed {
		e.flushTurn.Unlock()
		if err := e.Flush(); err != nil {
			return err
		}
		e.takeFlushTurn()
	}
	defer e.flushTurn.Unlock()
	if err := e.unlessEnded(); err != nil {
		return err
	}
	if e.data.mixed {
		return &DiskFullError{Err: fmt.Errorf("the data file waits for room: %w", vfs.ErrNoSpace)}
	}
	x.window = x.window[:0] // it may be of before
	return fn()
}

// examine is look for a page that did not verify, while the file is still.
func (x *Export) examine(no PageNo) (p []byte, span PageNo, err error) {
	if err := x.readBitmap(no); err != nil || x.bitmap.isFree(no) {
		return nil, 1, err
	}
	if p, err = x.read(no, pageBytes); err != nil {
		return nil, 0, err
	}
	err = x.verify(p, no)
	damage, damaged := errors.AsType[*CorruptError](err)
	if !damaged {
		return p, PageNo(len(p) / pageBytes), err
	}
	owner, err := x.extentAt(x.section.no) // as a rule it is the section that the walk is in
	if err == nil && !owner.has(no) {
		owner, err = x.ownerOf(no)
	}
	switch {
	case err != nil:
		return nil, 0, err
	case !owner.has(no):
		return nil, 0, corruptPage(no, fmt.Errorf("it is in use: %w", damage.Err))
	case no <= owner.no+owner.made:
		return nil, 0, corruptPage(no, fmt.Errorf("it is in use by the section at page %d: %w", owner.no, damage.Err))
	}
	return nil, owner.no + owner.pages - no, nil
}

// ownerOf returns the run or section that begins before page no and has it, or an empty extent. The pages that a section has not
// made yet may hold anything, also the header of a section that was freed: so what has an owner itself owns nothing.
func (x *Export) ownerOf(no PageNo) (extent, error) {
	for at := no - 1; at > x.bitmap.no && !x.bitmap.isFree(at); at-- {
		found, err := x.extentAt(at)
		if err != nil {
			return extent{}, err
		}
		if found.has(no) {
			outer, err := x.ownerOf(at)
			if !outer.has(at) {
				return found, err
			}
			return outer, err
		}
		if found.pages > 0 && no-at >= section.SectionPagesMax { // no section reaches so far, and no run has this page
			break
		}
	}
	return extent{}, nil
}

// extentAt returns the extent of the page at at, which is empty unless that verifies and is marked as busy.
func (x *Export) extentAt(at PageNo) (found extent, err error) {
	if at <= x.bitmap.no || bitmapOf(at) != x.bitmap.no || x.bitmap.isFree(at) {
		return extent{}, nil
	}
	p, err := x.read(at, pageBytes)
	if err != nil {
		return extent{}, err
	}
	err = x.open(p, at, func(plain []byte) { found = extentOf(plain, at) })
	if _, damaged := errors.AsType[*CorruptError](err); damaged {
		return extent{}, nil
	}
	return found, err
}

// extent is the pages of a run or a section. Of those after the first, made are pages of their own.
type extent struct{ no, pages, made PageNo }

func (e extent) has(no PageNo) bool { return e.no < no && no < e.no+e.pages }

// extentOf is for a page or run in clear.
func extentOf(p []byte, no PageNo) extent {
	if page.KindOf(p) == page.SectionHeader {
		if pages, made, err := section.ReadHeader(p, no); err == nil {
			return extent{no: no, pages: PageNo(pages), made: PageNo(made)}
		}
	}
	return extent{no: no, pages: PageNo(len(p) / pageBytes)}
}

// bitmapPage is a copy of one page of the free space.
type bitmapPage struct {
	no   PageNo
	data []byte
}

func bitmapOf(no PageNo) PageNo { return no - (no-freespace.FirstPage)%freespace.SpanPages }

// Page implements freespace.Reader.
func (b *bitmapPage) Page(PageNo) ([]byte, error) { return b.data, nil }

// isFree is for a page of its span.
func (b *bitmapPage) isFree(no PageNo) bool {
	free, err := freespace.View{Pages: b, Next: no + 1}.IsFree(no)
	return free && err == nil // what is no bitmap frees nothing
}

// readBitmap reads the bitmap that tells of page no, while the file is still.
func (x *Export) readBitmap(no PageNo) error {
	at := bitmapOf(no)
	p, err := x.read(at, pageBytes)
	if err != nil {
		return err
	}
	return x.open(p, at, func(plain []byte) { x.bitmap = bitmapPage{no: at, data: append(x.bitmap.data[:0], plain...)} })
}
