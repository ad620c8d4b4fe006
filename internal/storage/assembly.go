package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/doublewrite"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// An Assembly builds the files of an environment from the output of one or more exports. Open then
// recovers these files as it would after a crash. An Assembly does not need the encryption key.
//
//	a, err := NewAssembly(fs, dir)
//	err = a.WritePages(no, pages) // all pages of the full export, then of each incremental one
//	err = a.AddRecord(bytes)      // the log from the last export's start to the restore point
//	err = a.Finish(header)        // the last export's header
//
// The data file is renamed to its final name last. Until then, the directory holds no environment.
type Assembly struct {
	opts Options
	lock io.Closer // nil once the assembly is finished or aborted
	data vfs.File
	log  *journal.Rebuilder
}

// NewAssembly starts an assembly in dir, creating the directory if necessary. It removes the
// leftovers of an earlier assembly and leaves other files alone. If dir already holds an
// environment, the error wraps fs.ErrExist.
func NewAssembly(fsys vfs.FS, dir string) (*Assembly, error) {
	a := &Assembly{opts: Options{FS: fsys, Dir: dir}}
	err := fsys.MkdirAll(dir)
	if err == nil {
		a.lock, err = fsys.Lock(a.opts.path(lockName))
	}
	if err == nil {
		if err = a.createFiles(); err != nil {
			err = errors.Join(err, a.lock.Close())
		}
	}
	if err != nil {
		return nil, fmt.Errorf("assemble environment %q: %w", dir, asDiskFull(err))
	}
	return a, nil
}

func (a *Assembly) createFiles() error {
	exists, err := fileExists(a.opts.FS, a.opts.path(dataName))
	if exists {
		return fmt.Errorf("the directory already contains an environment: %w", fs.ErrExist)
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
	for _, name := range append([]string{dataName + newSuffix, headerNames[0], headerNames[1], journalDirName, holdsName},
		doublewrite.FileNames[:]...) {
		err = errors.Join(err, a.opts.FS.RemoveAll(a.opts.path(name)))
	}
	return err
}

// WritePages writes whole pages, starting at page no. The pages of one export may be written
// concurrently, but all of them must be written before any page of the next export.
func (a *Assembly) WritePages(no PageNo, pages []byte) error {
	if no < freespace.FirstPage || no > math.MaxInt64/pageBytes/2 || len(pages)%pageBytes != 0 {
		return corruptPage(no, fmt.Errorf("%d bytes are not valid pages at that position", len(pages)))
	}
	if _, err := a.data.WriteAt(pages, int64(no)*pageBytes); err != nil {
		return asDiskFull(fmt.Errorf("write %d bytes at page %d: %w", len(pages), no, err))
	}
	return nil
}

// AddRecord appends a record, given as LogRecord.Bytes. Records must be added in order, beginning
// with the first record after the start of the last export. AddRecord may run concurrently with
// WritePages.
//
// It returns a *CorruptError if the record is corrupt or out of sequence, and a *NewerFormatError
// if its format is too new.
func (a *Assembly) AddRecord(record []byte) error {
	return asDiskFull(asRecordError(a.log.Add(record)))
}

// Finish makes the environment durable and ends the assembly. If it fails, the caller must call
// Abort.
//
// It returns a *CorruptError if the header is corrupt or the records do not follow it, and a
// *NewerFormatError if the format is too new.
func (a *Assembly) Finish(header []byte) error {
	h, err := decodeExportedHeader(header)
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
	// Exports omit free pages. Allocate their disk blocks, so that a flush cannot run out of space.
	err := a.data.Allocate(0, size)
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

// Abort removes the files written so far, on a best-effort basis; the next assembly in the
// directory removes the rest. Abort does nothing after a successful Finish.
func (a *Assembly) Abort() {
	if a.lock == nil {
		return
	}
	_ = errors.Join(a.closeData(), a.log.Close())
	if a.opts.FS.RemoveAll(a.opts.path(dataName)) == nil { // Finish may have failed after the rename
		_ = a.removeFiles()
	}
	_ = a.lock.Close()
	a.lock = nil
}
