package storage

import (
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// An Export copies an environment while it is being written, like a PostgreSQL base backup. The
// copy consists of a header, the pages in whichever version each has when it is read, and the log
// from that header to the end of the copy. Recovery turns these into a consistent state, as it does
// after a crash; see Assembly.
//
// An Export needs no transaction, and usually no lock. A page that is in use from the start to the
// end is copied in one of its versions from that period, and the log applies correctly to any of
// them. Every other page is either free at the end or completely contained in the log. Only a page
// that fails verification is read again with flushes paused. Corruption is reported to the caller,
// but does not fail the environment.
//
// An Export is not safe for concurrent use, and must be closed.
type Export struct {
	env    *Env
	header header
	hold   *LogHold
	file   vfs.File // a separate handle, opened so that it does not pollute the page cache

	next        PageNo
	window      []byte // read-ahead buffer with the pages from windowStart on
	windowStart PageNo
	bitmap      bitmapPage // the bitmap page that covers next, as read at some time after the start
	section     extent     // the section (see package section) whose header the scan has passed last
	readBytes   int64
	states      pageStates // as of the last pause of the flushes
}

// Export starts a copy, and retains the log from the copy's start until Export.Close. It flushes
// and syncs first, and returns the errors of Flush and Sync. A full disk is not an error: the copy
// then starts at an earlier commit, and Export.Tail yields more records.
func (e *Env) Export() (*Export, error) {
	if err := e.runIfWritable(e.Failed); err != nil {
		return nil, err
	}
	for _, step := range []func() error{e.Flush, e.Sync} {
		if err := step(); err != nil && !IsDiskFull(err) {
			return nil, err
		}
	}
	file, err := e.opts.FS.Open(e.opts.path(dataName), vfs.ReadOnce)
	if err != nil {
		return nil, fmt.Errorf("open data file to copy it: %w", err)
	}
	x := &Export{env: e, file: file, next: freespace.FirstPage}
	e.syncMu.Lock()
	x.header = e.headers.current()
	x.hold = e.holds.add(x.header.start())
	e.syncMu.Unlock()
	e.holds.recordExportStart(exportStart{x.header.tx, x.header.hash})
	return x, nil
}

// Header returns the encoded header to pass to Assembly.Finish.
func (x *Export) Header() []byte {
	if mutation.Is(mutation.ExportCurrentHeader) {
		return appendSignedHeader(nil, x.env.headers.current(), x.env.keyCache)
	}
	return appendSignedHeader(nil, x.header, x.env.keyCache)
}

// Start returns the commit that the header describes. The next incremental export passes the Tx of
// that commit to Next; see Env.DescendsFrom.
func (x *Export) Start() LogPoint { return x.header.point() }

// Pages returns the page number at which the scan ends. Later pages were allocated after the start,
// so the log contains them.
func (x *Export) Pages() PageNo { return x.header.nextPage }

// ReadBytes returns the number of bytes read from the data file so far.
func (x *Export) ReadBytes() int64 { return x.readBytes }

// Seek makes Next continue at page no. An overflow run that starts before no is skipped.
func (x *Export) Seek(no PageNo) { x.next = max(no, freespace.FirstPage) }

// Tail yields the log records from the start to the last commit, like LogHold.Records. If it is
// called after all pages have been read, the copy can be restored to the last of these records, or
// to the start if there are none, but to no earlier point.
func (x *Export) Tail() iter.Seq2[LogRecord, error] { return x.hold.Records() }

// Close releases the hold on the log. It is idempotent.
func (x *Export) Close() {
	_ = x.hold.Release() // cannot fail: releasing an unnamed hold writes nothing
	if x.file != nil {
		_ = x.file.Close() // the file is read-only
		x.file = nil
	}
}

// Next returns the next pages that were written after transaction since, and the number of the
// first of them. The result is either one whole overflow run, or as many adjacent pages as fit into
// the capacity of buf, but at least one. It uses buf if it fits. After scanning 1 MiB without a
// match, Next returns no pages and its current position, so that the caller can pause or stop. Free
// pages are skipped; all others are verified, regardless of their age.
//
// Next returns io.EOF at the end, and a *CorruptError if a page in use is corrupt. It may also
// return a *ClosedError, a *FailedError or a read error.
func (x *Export) Next(since TxID, buf []byte) (no PageNo, pages []byte, err error) {
	if mutation.Is(mutation.SkipFirstIncrementalTx) && since > 0 {
		since++
	}
	if err := x.env.checkUsable(); err != nil {
		return 0, nil, err
	}
	if keys := x.env.keyCache; keys != nil { // derive the keys once rather than for each page
		keys.acquire()
		defer keys.release()
	}
	pages = buf[:0]
	for from := x.next; x.next < x.Pages(); {
		if len(pages) == 0 && x.next-from >= exportWindowBytes/pageBytes {
			return x.next, nil, nil
		}
		p, pageCount, err := x.nextRun()
		include := p != nil && TxID(page.Tx(p)) > since
		switch {
		case len(pages) > 0 && (err != nil || !include || pageCount > 1):
			return no, pages, nil // the next call reads this page again
		case err != nil:
			return 0, nil, err
		case include && len(pages) == 0:
			no = x.next
		}
		if x.next += pageCount; !include {
			continue
		}
		if mutation.Is(mutation.TruncateRun) {
			p = p[:pageBytes]
		}
		if pages = append(pages, p...); pageCount > 1 || len(pages)+pageBytes > cap(buf) {
			break
		}
	}
	if len(pages) == 0 {
		return 0, nil, io.EOF
	}
	return no, pages, nil
}

// checkUsable returns an error if the environment is closed or has failed, in which case the data
// file can no longer be trusted to be this environment's. It takes no lock.
func (e *Env) checkUsable() error {
	if e.chain.current.Load() == nil {
		return &ClosedError{Dir: e.opts.Dir}
	}
	return e.Failed()
}

// nextRun returns the verified page or overflow run at x.next, or nil if it need not be copied, and
// the number of pages to advance by.
func (x *Export) nextRun() (p []byte, pageCount PageNo, err error) {
	no := x.next
	if x.bitmap.no != bitmapPageNo(no) {
		if err := x.withFlushPaused(func() error { return x.readBitmap(no) }); err != nil {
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
	} else if _, isCorrupt := errors.AsType[*CorruptError](err); !isCorrupt {
		return nil, 0, err
	}
	err = x.withFlushPaused(func() (err error) { p, pageCount, err = x.recheck(no); return err })
	return p, pageCount, err
}

// read returns the page or overflow run at no, without verifying it. If the window does not contain
// the page, read refills it with up to windowBytes.
func (x *Export) read(no PageNo, windowBytes int) ([]byte, error) {
	if no < x.windowStart || no-x.windowStart >= PageNo(len(x.window)/pageBytes) {
		if err := x.fill(no, int(min(PageNo(windowBytes/pageBytes), max(x.Pages(), no+1)-no))); err != nil {
			return nil, err
		}
	}
	p := x.window[(no-x.windowStart)*pageBytes:]
	pages := plausibleRunLen(p, no)
	if pages*pageBytes > len(p) {
		if err := x.fill(no, pages); err != nil {
			return nil, err
		}
		p = x.window
		pages = min(pages, plausibleRunLen(p, no)) // the page may have changed between the two reads
	}
	return p[:pages*pageBytes], nil
}

// plausibleRunLen returns the length in pages of the run that starts with p, or 1 if p's header is
// implausible for page no.
func plausibleRunLen(p []byte, no PageNo) int {
	if page.Number(p) != no || page.OverflowBytes(p) > page.OverflowBytesMax {
		return 1
	}
	return page.RunLen(p)
}

// fill reads the given number of pages into the window. Bytes beyond the end of the file read as
// zero.
func (x *Export) fill(no PageNo, pages int) error {
	size := pages * pageBytes
	// do not retain a large buffer because of one large value
	if cap(x.window) < size || cap(x.window) > max(size, 4*exportWindowBytes) {
		x.window = vfs.AlignedBytes(size)
	}
	x.window, x.windowStart = x.window[:size], no
	n, err := x.file.ReadAt(x.window, int64(no)*pageBytes)
	clear(x.window[n:])
	x.readBytes += int64(n)
	if err != nil && !errors.Is(err, io.EOF) {
		x.window = x.window[:0]
		return fmt.Errorf("read %d bytes at page %d: %w", size, no, err)
	}
	return nil
}

// verify returns a *CorruptError unless p is an intact copy of page no. If p is a section header,
// verify records the section in x.section.
func (x *Export) verify(p []byte, no PageNo) error {
	return x.withPlaintext(p, no, func(plain []byte) {
		if page.KindOf(plain) == page.SectionHeader && !x.section.contains(no) {
			x.section = decodeExtent(plain, no)
		}
	})
}

// withPlaintext verifies p, decrypts it if necessary, and calls use with the plaintext.
func (x *Export) withPlaintext(p []byte, no PageNo, use func(plain []byte)) (err error) {
	plain := p
	if keys := x.env.keyCache; keys == nil {
		err = page.Verify(p, no)
	} else {
		if plain, err = x.env.memory.alloc(len(p)); err != nil {
			return err
		}
		defer x.env.memory.free(plain)
		defer keys.release()
		err = keys.acquire().OpenPage(plain, p, no)
	}
	if err != nil {
		return corruptPage(no, err)
	}
	if err := x.states.checkVersion(plain, no); err != nil {
		return err
	}
	use(plain)
	return nil
}
