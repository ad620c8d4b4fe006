package storage

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/freespace"
)

// DiscardFreePages punches holes for the free pages of the original, to make space for the copy on
// a full disk. The original's data is unchanged. If the original ends up not being replaced, the
// holes are filled again as far as space permits. No transaction may be open on the source.
//
// It returns errors from reading the original and from its data file. It does nothing if the file
// system cannot punch holes.
func (c *Compaction) DiscardFreePages() error {
	if err := c.source.discardFree(); err != nil {
		return fmt.Errorf("discard free pages: %w", err)
	}
	return nil
}

// discardFree first discards the blocks of pages that were never used. It then flushes and syncs,
// so that the header matches the state in memory, and discards the blocks of free pages.
func (e *Env) discardFree() error {
	tx, err := e.Read()
	if err != nil {
		return err
	}
	defer tx.Close()
	next := tx.nextPage()
	if unused := e.data.allocated.Load() - int64(next); unused > 0 {
		if err := e.data.file.Discard(int64(next)*pageBytes, unused*pageBytes); err != nil {
			return err
		}
	}
	if err := errors.Join(e.Flush(), e.Sync()); err != nil {
		return err
	}
	for run, err := range (freespace.View{Pages: tx, Next: next}).FreeRuns() {
		if err != nil {
			return err
		}
		if err := e.data.file.Discard(int64(run.No)*pageBytes, int64(run.Pages)*pageBytes); err != nil {
			return err
		}
	}
	return nil
}

// fillHoles reallocates the blocks that DiscardFreePages released, because every committed page
// must have disk space. If the disk is too full, fillHoles succeeds anyway, and a later flush fails
// instead.
func fillHoles(opts *Options) error {
	f, err := opts.FS.Open(opts.path(dataName), vfs.Write)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // Open reports the missing file
	}
	if err != nil {
		return err
	}
	size, err := f.Size()
	if err == nil {
		err = f.Allocate(0, size)
	}
	if vfs.IsTransient(err) {
		err = nil
	}
	return errors.Join(err, f.Close())
}
