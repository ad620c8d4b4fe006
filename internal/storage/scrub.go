package storage

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/freespace"
)

// ScrubStep is the result of Env.Scrub.
type ScrubStep struct {
	Next      PageNo // where to continue; 0 at the end of the file
	ReadBytes int64
}

// Scrub verifies the pages in use as the disk has them, from the given page on, until it has read about
// sizeBytes. It scans as an Export does, so it needs no transaction, and does not wake an idle environment.
//
// It returns a *CorruptError for a damaged page, but does not fail the environment. It may also return
// a *ClosedError, a *FailedError, a *DiskFullError or a read error.
func (e *Env) Scrub(from PageNo, sizeBytes int64) (ScrubStep, error) {
	if err := e.runIfWritable(e.checkUsable); err != nil {
		return ScrubStep{}, err
	}
	file, err := e.opts.FS.Open(e.opts.path(dataName), vfs.ReadOnce|vfs.Uncached)
	if err != nil {
		return ScrubStep{}, fmt.Errorf("open data file to verify it: %w", err)
	}
	defer func() { _ = file.Close() }() // the file is read-only
	if keys := e.keyCache; keys != nil {
		keys.acquire()
		defer keys.release()
	}
	x := &Export{env: e, file: file, next: max(from, freespace.FirstPage)}
	x.header.nextPage = e.flushed.Load().nextPage
	for x.next < x.Pages() {
		_, pageCount, err := x.nextRun()
		if err != nil {
			return ScrubStep{}, err
		}
		x.next += pageCount
		isWindowDone := x.next-x.windowStart >= PageNo(len(x.window)/pageBytes)
		if x.readBytes >= sizeBytes && isWindowDone {
			return ScrubStep{Next: x.next, ReadBytes: x.readBytes}, nil
		}
	}
	return ScrubStep{ReadBytes: x.readBytes}, nil
}
