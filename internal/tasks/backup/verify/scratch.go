package verify

import (
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// scratch is the working directory of a drill. A task always uses the same one, so the next drill
// removes whatever a crash left behind.
type scratch struct {
	fs   vfs.FS
	dir  string
	lock io.Closer
}

// ScratchDir returns the directory below tempDir that the drills of a task use.
func ScratchDir(tempDir string, o archive.Owner) string { return path.Join(tempDir, "drill-"+o.Tag()) }

// openScratch creates and locks dir, and deletes any copy that an earlier drill left there. It
// fails if another drill of the task holds the lock.
func openScratch(fsys vfs.FS, dir string) (*scratch, error) {
	s := &scratch{fs: fsys, dir: dir}
	err := fsys.MkdirAll(dir)
	if err == nil {
		s.lock, err = fsys.Lock(path.Join(dir, "lock"))
	}
	if _, busy := errors.AsType[*vfs.LockedError](err); busy {
		return nil, fmt.Errorf("another restore drill of this task is running: %w", err)
	}
	if err != nil {
		return nil, errors.Join(err, fsys.RemoveAll(dir))
	}
	if err := fsys.RemoveAll(s.copyDir()); err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

func (s *scratch) copyDir() string { return path.Join(s.dir, "copy") }

func (s *scratch) close() error {
	return errors.Join(s.fs.RemoveAll(s.copyDir()), s.lock.Close(), s.fs.RemoveAll(s.dir))
}

// throttledFS calls its wait function before each read and write. All I/O of a drill goes through
// this file system, so an error from that function also cancels code that takes no context, such as
// storage.Check.
type throttledFS struct {
	vfs.FS
	wait func(bytes int) error
}

func (t throttledFS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := t.FS.Open(name, mode)
	if err != nil {
		return nil, err
	}
	return throttledFile{File: f, wait: t.wait}, nil
}

type throttledFile struct {
	vfs.File
	wait func(bytes int) error
}

func (f throttledFile) ReadAt(b []byte, off int64) (int, error) {
	if err := f.wait(len(b)); err != nil {
		return 0, err
	}
	return f.File.ReadAt(b, off)
}

func (f throttledFile) WriteAt(b []byte, off int64) (int, error) {
	if err := f.wait(len(b)); err != nil {
		return 0, err
	}
	return f.File.WriteAt(b, off)
}

// Sync does nothing: the copy is not needed after a crash, and a large sync would delay the commits
// of a database on the same disk.
func (throttledFile) Sync() error { return nil }
