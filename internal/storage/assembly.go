package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// Assembly makes the files of an environment from what exports gave, for Open to recover. It needs no key.
//
//	a, err := NewAssembly(fs, dir)
//	err = a.WritePages(no, pages) // all of the full copy, then all of each increment
//	err = a.AddRecord(bytes)      // the tail of the last export, and later records up to the wanted one
//	err = a.Finish(header)        // of the last export
//
// The data file gets its name last: until then the directory holds no environment.
type Assembly struct {
	opts Options
	lock io.Closer // nil when it has ended
	data vfs.File
	log  *journal.Rebuilder
}

// NewAssembly begins in dir, which is made when missing. What an earlier one left is removed; other files stay. The error wraps
// fs.ErrExist when there is an environment.
func NewAssembly(fsys vfs.FS, dir string) (*Assembly, error) {
	a := &Assembly{opts: Options{FS: fsys, Dir: dir}}
	err := fsys.MkdirAll(dir)
	if err == nil {
		a.lock, err = fsys.Lock(a.opts.path(lockName))
	}
	if err == nil {
		if err = a.begin(); err != nil {
			err = errors.Join(err, a.lock.Close())
		}
	}
	if err != nil {
		return nil, fmt.Errorf("assemble environment %q: %w", dir, asDiskFull(err))
	}
	return a, nil
}

func (a *Assembly) begin() error {
	found, err := there(a.opts.FS, a.opts.path(dataName))
	if found {
		return fmt.Errorf("the directory has one already: %w", fs.ErrExist)
	}
	if err == nil {
		err = a.removeFiles()
	}
	if err == nil {
		err = a.opts.FS.MkdirAll(a.opts.journalDir())
	}
	if err == nil {
		a.data, err = a.opts.FS.Open(a.opts.path(dataName+newSuffix), vfs.Write|vfs.Create)
	}
	a.log = journal.NewRebuilder(a.opts.FS, a.opts.journalDir())
	return err
}

func (a *Assembly) removeFiles() (err error) {
	for _, name := range append([]string{dataName + newSuffix, headerNames[0], headerNames[1], journalDirName, holdsName}, imageNames[:]...) {
		err = errors.Join(err, a.opts.FS.RemoveAll(a.opts.path(name)))
	}
	return err
}

// WritePages writes whole pages from no on. Several goroutines may write those of one export; those of the next come after all of them.
func (a *Assembly) WritePages(no PageNo, pages []byte) error {
	if no < freespace.FirstPage || no > math.MaxInt64/pageBytes/2 || len(pages)%pageBytes != 0 {
		return corruptPage(no, fmt.Errorf("%d bytes cannot be pages there", len(pages)))
	}
	if _, err := a.data.WriteAt(pages, int64(no)*pageBytes); err != nil {
		return asDiskFull(fmt.Errorf("write %d bytes at page %d: %w", len(pages), no, err))
	}
	return nil
}

// AddRecord adds the Bytes of a LogRecord: first the one after the start of the last export, then each next one. It may run beside
// WritePages. *CorruptError when it is damaged or does not follow; *NewerFormatError.
func (a *Assembly) AddRecord(record []byte) error {
	return asDiskFull(asRecordError(a.log.Add(record)))
}

// Finish makes the environment durable, and ends the assembly; after an error Abandon is due. *CorruptError when the header is
// damaged or the records do not follow it; *NewerFormatError.
func (a *Assembly) Finish(header []byte) error {
	h, err := decodeExported(header)
	if err != nil {
		return err
	}
	if err := a.log.Finish(h.env, h.start()); err != nil {
		return asDiskFull(asRecordError(err))
	}
	if err := a.finishFiles(header, max(int64(h.nextPage), growPagesMin)*pageBytes); err != nil {
		return asDiskFull(fmt.Errorf("assemble environment %q: %w", a.opts.Dir, err))
	}
	lock := a.lock
	a.lock = nil
	return lock.Close()
}

func (a *Assembly) finishFiles(header []byte, size int64) error {
	err := a.data.Allocate(0, size) // free pages were left out, and what is committed must have its place
	if err == nil {
		err = a.data.Sync()
	}
	if err = errors.Join(err, a.closeData()); err != nil {
		return err
	}
	for _, name := range headerNames {
		if err := vfs.WriteFileDurable(a.opts.FS, a.opts.path(name), header); err != nil {
			return err
		}
	}
	if err := a.opts.FS.Rename(a.opts.path(dataName+newSuffix), a.opts.path(dataName)); err != nil {
		return err
	}
	return a.opts.FS.SyncDir(a.opts.Dir)
}

func (a *Assembly) closeData() error {
	data := a.data
	if a.data = nil; data == nil {
		return nil
	}
	return data.Close()
}

// Abandon removes what was written, as far as it can: the next assembly there removes the rest. After a Finish that succeeded it does
// nothing.
func (a *Assembly) Abandon() {
	if a.lock == nil {
		return
	}
	_ = errors.Join(a.closeData(), a.log.Close())
	if a.opts.FS.RemoveAll(a.opts.path(dataName)) == nil { // Finish may have failed at its last step
		_ = a.removeFiles()
	}
	_ = a.lock.Close()
	a.lock = nil
}
