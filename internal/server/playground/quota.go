package playground

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// LimitFS returns a file system in which each directory in databasesDir has a quota. A database at
// its quota behaves as on a full disk: it refuses to grow, and still serves reads and deletes.
func (p *Playground) LimitFS(fsys vfs.FS, databasesDir string) vfs.FS {
	return &quotaFS{FS: fsys, prefix: databasesDir + "/", bytesMax: p.limits.DatabaseBytesMax}
}

// quotaFS measures a database's directory whenever one of its files grows. Files grow rarely and in
// large steps, so that is cheap, and needs no accounting of renames and removals.
type quotaFS struct {
	vfs.FS
	prefix   string
	bytesMax int64
	// growLocks make measuring and growing atomic, so they are held across I/O. The hash of a
	// database's name selects its lock.
	growLocks [64]sync.Mutex
}

// FreeBytes returns the free space of the underlying disk.
func (q *quotaFS) FreeBytes(dir string) (int64, bool) { return vfs.FreeBytes(q.FS, dir) }

// CapacityBytes returns the size of the underlying disk.
func (q *quotaFS) CapacityBytes(dir string) (int64, bool) { return vfs.CapacityBytes(q.FS, dir) }

func (q *quotaFS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := q.FS.Open(name, mode)
	rest, isInDatabase := strings.CutPrefix(name, q.prefix)
	if err != nil || !isInDatabase {
		return f, err
	}
	database, _, _ := strings.Cut(rest, "/")
	lock := &q.growLocks[crc32.ChecksumIEEE([]byte(database))%uint32(len(q.growLocks))]
	return &quotaFile{File: f, fs: q, dir: q.prefix + database, growLock: lock}, nil
}

// usedBytes returns the total size of the files at and below name.
func (q *quotaFS) usedBytes(name string) (total int64, err error) {
	info, err := q.Stat(name)
	if err == nil && !info.IsDir {
		return info.SizeBytes, nil
	}
	var children []string
	if err == nil {
		children, err = q.List(name)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil // removed in the meantime
	}
	for _, child := range children {
		size, err := q.usedBytes(path.Join(name, child))
		if err != nil {
			return 0, err
		}
		total += size
	}
	return total, err
}

type quotaFile struct {
	vfs.File
	fs       *quotaFS
	dir      string // the directory of the database
	growLock *sync.Mutex
}

func (f *quotaFile) WriteAt(p []byte, off int64) (n int, err error) {
	err = f.withSpace(off+int64(len(p)), func() (err error) {
		n, err = f.File.WriteAt(p, off)
		return err
	})
	return n, err
}

func (f *quotaFile) Truncate(size int64) error {
	return f.withSpace(size, func() error { return f.File.Truncate(size) })
}

func (f *quotaFile) Allocate(off, length int64) error {
	return f.withSpace(off+length, func() error { return f.File.Allocate(off, length) })
}

// withSpace calls change if the quota allows the file to extend to the offset end.
func (f *quotaFile) withSpace(end int64, change func() error) error {
	size, err := f.Size()
	if err != nil {
		return err
	}
	if end <= size {
		return change()
	}
	f.growLock.Lock()
	defer f.growLock.Unlock()
	used, err := f.fs.usedBytes(f.dir)
	if err != nil {
		return err
	}
	if used+end-size > f.fs.bytesMax {
		return fmt.Errorf("the playground allows %d MiB for each database: %w", f.fs.bytesMax>>20, vfs.ErrNoSpace)
	}
	return change()
}
