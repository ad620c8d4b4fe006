package storage

import (
	"path"
	"strings"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// newMeteredFS wraps o.FS so that it reports its writes and syncs to recorder.
func newMeteredFS(o *Options, recorder *iometrics.Recorder) vfs.FS {
	return meteredFS{FS: o.FS, dir: path.Clean(o.Dir), io: recorder}
}

// meteredFS is a file system that reports every write and sync to an environment's recorder. It
// derives the kind of operation from the file name, so the code that writes files needs no
// instrumentation.
type meteredFS struct {
	vfs.FS
	dir string // the environment's directory; file names in events are relative to it
	io  *iometrics.Recorder
}

func (m meteredFS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := m.FS.Open(name, mode)
	if err != nil || mode&vfs.Write == 0 {
		return f, err
	}
	relName := m.relative(name)
	return &meteredFile{File: f, io: m.io, name: relName, writeKind: writeKind(relName)}, nil
}

func (m meteredFS) SyncDir(dir string) error {
	op := m.io.Begin(iometrics.Sync, m.relative(dir), 0)
	err := m.FS.SyncDir(dir)
	op.Done(err)
	return err
}

// relative returns name relative to the environment's directory.
func (m meteredFS) relative(name string) string {
	if name == m.dir {
		return "."
	}
	return strings.TrimPrefix(name, m.dir+"/")
}

// writeKind returns the kind under which writes to the named file are recorded.
func writeKind(name string) iometrics.Kind {
	dir, base := path.Split(strings.TrimSuffix(name, newSuffix))
	switch {
	case dir == "" && base == dataName:
		return iometrics.DataWrite
	case dir == "" && (base == headerNames[0] || base == headerNames[1]):
		return iometrics.HeaderWrite
	case dir == journalDirName+"/" && name == dir+base:
		return iometrics.JournalWrite
	case dir == journalDirName+"/": // a journal has a temporary name while it is being zero-filled
		return iometrics.JournalFill
	default:
		return iometrics.OtherWrite
	}
}

// meteredFile is an open file of a meteredFS.
type meteredFile struct {
	vfs.File
	io        *iometrics.Recorder
	name      string
	writeKind iometrics.Kind
}

func (f *meteredFile) WriteAt(p []byte, off int64) (int, error) {
	op := f.io.Begin(f.writeKind, f.name, int64(len(p)))
	n, err := f.File.WriteAt(p, off)
	op.Done(err)
	return n, err
}

func (f *meteredFile) Allocate(off, length int64) error {
	kind, bytes := iometrics.DataGrow, length
	if f.writeKind == iometrics.JournalFill { // the bytes are counted when the zeros are written
		kind, bytes = f.writeKind, 0
	}
	op := f.io.Begin(kind, f.name, bytes)
	err := f.File.Allocate(off, length)
	op.Done(err)
	return err
}

func (f *meteredFile) Sync() error {
	op := f.io.Begin(iometrics.Sync, f.name, 0)
	err := f.File.Sync()
	op.Done(err)
	return err
}
