package storage

import (
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// Export copies an environment while it is written: a header, the pages as they are whenever each is read, and the log from the
// header to the end of the copy. Recovery makes one state of these, as after a crash; see Assembly.
//
// It needs no transaction and, as a rule, no lock. A page that is in use from the start to the end verifies as one of its versions in
// between, to which the log applies. Any other page is free at the end, or whole in the log. Only a page that does not verify is looked
// at again while nothing is flushed. Damage is reported, and does not fail the environment.
//
// It must be used by one goroutine at a time, and closed.
type Export struct {
	env    *Env
	header header
	hold   *LogHold
	file   vfs.File // its own, which spares the page cache

	next      PageNo
	window    []byte // pages from windowNo on
	windowNo  PageNo
	bitmap    bitmapPage // of the span of next, at any time since the start
	section   extent     // the last one that the walk has entered
	readBytes int64
}

// Export begins a copy, and holds the log from its start until Close. Errors are those of Flush and Sync, but a full disk only makes
// the tail longer.
func (e *Env) Export() (*Export, error) {
	if err := e.unlessClosed(e.Failed); err != nil {
		return nil, err
	}
	for _, act := range []func() error{e.Flush, e.Sync} {
		if err := act(); err != nil && !IsDiskFull(err) {
			return nil, err
		}
	}
	file, err := e.opts.FS.Open(e.opts.path(dataName), vfs.ReadOnce)
	if err != nil {
		return nil, fmt.Errorf("open data file to copy it: %w", err)
	}
	x := &Export{env: e, file: file, next: freespace.FirstPage}
	e.syncTurn.Lock()
	x.header = e.headers.current()
	x.hold = e.holds.add(x.header.start())
	e.syncTurn.Unlock()
	e.holds.noteStart(heldPoint{x.header.tx, x.header.hash})
	return x, nil
}

// Header is what Assembly.Finish needs.
func (x *Export) Header() []byte {
	if planted.Is(planted.LateHeader) {
		return appendSigned(nil, x.env.headers.current(), x.env.vault)
	}
	return appendSigned(nil, x.header, x.env.vault)
}

// Start is the commit that the header stands for. Its Tx is since for the next increment; see Env.Continues.
func (x *Export) Start() LogPoint { return x.header.point() }

// Pages is where the walk ends: pages from there on came into use after the start, and are in the log.
func (x *Export) Pages() PageNo { return x.header.nextPage }

// ReadBytes is how much of the data file was read so far.
func (x *Export) ReadBytes() int64 { return x.readBytes }

// Seek makes Next go on at page no. A run that begins before it is left out.
func (x *Export) Seek(no PageNo) { x.next = max(no, freespace.FirstPage) }

// Tail yields the log from the start to the last commit, as LogHold.Records does. Once the pages are read, the copy can be restored to
// its last record, or to the start if there is none, and to no earlier point.
func (x *Export) Tail() iter.Seq2[LogRecord, error] { return x.hold.Records() }

// Close lets go of the log. Idempotent.
func (x *Export) Close() {
	_ = x.hold.Release() // one without a name writes nothing
	if x.file != nil {
		_ = x.file.Close() // opened to read only
		x.file = nil
	}
}

// Next returns the next pages that were written after transaction since, from no on: adjacent pages, as many as the capacity of buf
// takes but one at least, or one whole run. They lie in buf if they fit. After a MiB without any it returns none, and the page that
// it has come to, so that the caller can pause or stop. Free pages are left out; all others are verified, whatever their age.
//
// io.EOF at the end; *CorruptError for a damaged page that is in use; *ClosedError, *FailedError; errors of reading.
func (x *Export) Next(since TxID, buf []byte) (no PageNo, pages []byte, err error) {
	if planted.Is(planted.SinceHigh) && since > 0 {
		since++
	}
	if err := x.env.unlessEnded(); err != nil {
		return 0, nil, err
	}
	if v := x.env.vault; v != nil { // derive the keys once, and not for each page
		v.open()
		defer v.close()
	}
	pages = buf[:0]
	for from := x.next; x.next < x.Pages(); {
		if len(pages) == 0 && x.next-from >= exportWindowBytes/pageBytes {
			return x.next, nil, nil
		}
		p, span, err := x.look()
		wanted := p != nil && TxID(page.Tx(p)) > since
		switch {
		case len(pages) > 0 && (err != nil || !wanted || span > 1):
			return no, pages, nil // the next call meets it again
		case err != nil:
			return 0, nil, err
		case wanted && len(pages) == 0:
			no = x.next
		}
		if x.next += span; !wanted {
			continue
		}
		if planted.Is(planted.CutRun) {
			p = p[:pageBytes]
		}
		if pages = append(pages, p...); span > 1 || len(pages)+pageBytes > cap(buf) {
			break
		}
	}
	if len(pages) == 0 {
		return 0, nil, io.EOF
	}
	return no, pages, nil
}

// unlessEnded returns why the data file cannot be trusted to be this environment's any more, without taking a lock.
func (e *Env) unlessEnded() error {
	if e.chain.current.Load() == nil {
		return &ClosedError{Dir: e.opts.Dir}
	}
	return e.Failed()
}

// look returns the page or run at x.next, verified, or nil when it need not be copied; and how many pages that settles.
func (x *Export) look() (p []byte, span PageNo, err error) {
	no := x.next
	if x.bitmap.no != bitmapOf(no) {
		if err := x.whileStill(func() error { return x.readBitmap(no) }); err != nil {
			return nil, 0, err
		}
	}
	if x.bitmap.isFree(no) {
		return nil, 1, nil
	}
	if p, err = x.read(no, exportWindowBytes); err != nil {
		return nil, 0, err
	}
	if err := x.verify(p, no); err == nil {
		return p, PageNo(len(p) / pageBytes), nil
	} else if _, damaged := errors.AsType[*CorruptError](err); !damaged {
		return nil, 0, err
	}
	err = x.whileStill(func() (err error) { p, span, err = x.examine(no); return err })
	return p, span, err
}

// read returns the page or run at no, from the window if that has it, else from a new one of so many bytes. Nothing is verified.
func (x *Export) read(no PageNo, windowBytes int) ([]byte, error) {
	if no < x.windowNo || no-x.windowNo >= PageNo(len(x.window)/pageBytes) {
		if err := x.fill(no, int(min(PageNo(windowBytes/pageBytes), max(x.Pages(), no+1)-no))); err != nil {
			return nil, err
		}
	}
	p := x.window[(no-x.windowNo)*pageBytes:]
	pages := runAt(p, no)
	if pages*pageBytes > len(p) {
		if err := x.fill(no, pages); err != nil {
			return nil, err
		}
		p = x.window
		pages = min(pages, runAt(p, no)) // it may have changed meanwhile
	}
	return p[:pages*pageBytes], nil
}

// runAt is how many pages belong to p, as far as its header is to be believed.
func runAt(p []byte, no PageNo) int {
	if page.Number(p) != no || page.OverflowBytes(p) > page.OverflowBytesMax {
		return 1
	}
	return page.RunLen(p)
}

// fill reads so many pages into the window; what lies behind the end of the file is zero.
func (x *Export) fill(no PageNo, pages int) error {
	size := pages * pageBytes
	if cap(x.window) < size || cap(x.window) > max(size, 4*exportWindowBytes) { // one large value must not hold memory for good
		x.window = make([]byte, size)
	}
	x.window, x.windowNo = x.window[:size], no
	n, err := x.file.ReadAt(x.window, int64(no)*pageBytes)
	clear(x.window[n:])
	x.readBytes += int64(n)
	if err != nil && !errors.Is(err, io.EOF) {
		x.window = x.window[:0]
		return fmt.Errorf("read %d bytes at page %d: %w", size, no, err)
	}
	return nil
}

// verify returns a *CorruptError unless p is page no as it was written. It takes note of the header of a section.
func (x *Export) verify(p []byte, no PageNo) error {
	return x.open(p, no, func(plain []byte) {
		if page.KindOf(plain) == page.SectionHeader && !x.section.has(no) {
			x.section = extentOf(plain, no)
		}
	})
}

// open verifies p, and shows it to use in clear.
func (x *Export) open(p []byte, no PageNo, use func(plain []byte)) (err error) {
	plain := p
	if v := x.env.vault; v == nil {
		err = page.Verify(p, no)
	} else {
		if plain, err = x.env.memory.take(len(p)); err != nil {
			return err
		}
		defer x.env.memory.give(plain)
		defer v.close()
		err = v.open().OpenPage(plain, p, no)
	}
	if err != nil {
		return corruptPage(no, err)
	}
	use(plain)
	return nil
}
