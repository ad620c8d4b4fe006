package storage

import (
	"errors"

	"github.com/rookerydb/rookery/internal/storage/freespace"
)

// An extentState says whether extentPages pages of a sparse data file (see Options.Sparse) have disk space.
type extentState uint8

const (
	extentUnknown extentState = iota // An earlier process may have discarded it.
	extentAllocated
	extentDiscarded
)

// allocateExtents gives disk space to the pages that the transaction has created in a sparse file.
func (w *writer) allocateExtents() error {
	if !w.env.opts.Sparse {
		return nil
	}
	data := w.env.data
	for _, b := range w.dirty {
		if b.freed {
			continue
		}
		for i := max(b.no/extentPages, keptExtents); i*extentPages < b.no+PageNo(b.pages()); i++ {
			isComplete := int64(i+1)*extentPages <= data.allocated.Load() // Only those are discarded.
			if !isComplete || w.extents[i] == extentAllocated {
				continue
			}
			if err := data.file.Allocate(int64(i)*extentBytes, extentBytes); err != nil {
				return w.env.failUnlessTransient(err)
			}
			w.setExtent(i, extentAllocated)
		}
	}
	return nil
}

func (w *writer) setExtent(i PageNo, state extentState) {
	if w.extents == nil {
		w.extents = map[PageNo]extentState{}
	}
	w.extents[i] = state
}

// ReleaseFreeSpace returns free parts of a sparse data file to the file system, up to discardedExtentsMax
// at a time. It reports whether nothing is left to release.
func (e *Env) ReleaseFreeSpace() (isDone bool, err error) {
	if !e.opts.Sparse || e.UsedBytes() <= keptExtents*extentBytes {
		return true, nil
	}
	if err := e.Persist(); err != nil {
		return false, err
	}
	// This reader keeps later commits out of the data file. Once its state is synced, neither recovery nor
	// another reader needs what the file holds in its free pages.
	reader, err := e.Read()
	if err != nil {
		return false, err
	}
	defer reader.Close()
	if err := errors.Join(e.Flush(), e.Sync()); err != nil {
		return false, err
	}
	if reader.snap.deferred != nil || e.synced.Load().tx != reader.snap.tx {
		return false, nil
	}
	e.writerMu.Lock()
	defer e.writerMu.Unlock()
	e.writer.waitPending()
	if e.closed {
		return true, nil
	}
	return e.discardExtentsLocked(reader)
}

// discardExtentsLocked discards the extents that are free for reader, and have not been written since.
func (e *Env) discardExtentsLocked(reader *ReadTx) (isDone bool, err error) {
	free, err := freeExtents(reader, PageNo(e.data.allocated.Load()))
	if err != nil {
		return false, err
	}
	written := map[PageNo]bool{}
	for b := range e.chain.current.Load().table.all() {
		for i := b.no / extentPages; i*extentPages < b.no+PageNo(b.pages()); i++ {
			written[i] = true
		}
	}
	count := 0
	// The first free extents are used next, so they keep their space for a full disk.
	for _, i := range free[min(len(free), keptExtents):] {
		if written[i] || e.writer.extents[i] == extentDiscarded {
			continue
		}
		if count++; count > discardedExtentsMax {
			return false, nil
		}
		e.writer.setExtent(i, extentDiscarded)
		if err := e.data.file.Discard(int64(i)*extentBytes, extentBytes); err != nil {
			return false, err
		}
	}
	return true, nil
}

// freeExtents lists the extents without a page in use, in a file of the given size.
func freeExtents(tx *ReadTx, filePages PageNo) (list []PageNo, _ error) {
	add := func(from, to PageNo) {
		for i := (from + extentPages - 1) / extentPages; i < to/extentPages; i++ {
			list = append(list, i)
		}
	}
	for run, err := range (freespace.View{Pages: tx, Next: tx.nextPage()}).FreeRuns() {
		if err != nil {
			return nil, err
		}
		add(run.No, run.No+PageNo(run.Pages))
	}
	add(tx.nextPage(), filePages)
	return list, nil
}
