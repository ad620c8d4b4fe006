package storagetest

import (
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// SlowFS is a file system that lets a test delay or fail writes and syncs.
type SlowFS struct {
	vfs.FS
	// Delay is called before each write with the number of bytes, and before each sync with 0. name
	// is the file or directory. Delay should sleep for as long as the operation should take. If it
	// returns an error, the operation fails with that error. It is called concurrently, without a
	// lock.
	Delay func(name string, bytes int) error
}

// Open opens a file whose writes and syncs call Delay first.
func (s *SlowFS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := s.FS.Open(name, mode)
	if err != nil {
		return nil, err
	}
	return &slowFile{File: f, fs: s, name: name}, nil
}

// SyncDir calls Delay and then syncs the directory.
func (s *SlowFS) SyncDir(dir string) error {
	if err := s.Delay(dir, 0); err != nil {
		return err
	}
	return s.FS.SyncDir(dir)
}

type slowFile struct {
	vfs.File
	fs   *SlowFS
	name string
}

func (f *slowFile) WriteAt(p []byte, off int64) (int, error) {
	if err := f.fs.Delay(f.name, len(p)); err != nil {
		return 0, err
	}
	return f.File.WriteAt(p, off)
}

func (f *slowFile) Sync() error {
	if err := f.fs.Delay(f.name, 0); err != nil {
		return err
	}
	return f.File.Sync()
}
