// Package watchfs notices that a disk hangs, while it does: whoever waits for the disk cannot say so.
//
// Start at New. It times the operations that a commit waits for: writes to files opened with vfs.WriteThrough, and Allocate. It does not time Sync, which takes
// as long as there is data to flush.
package watchfs

import (
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// byteTime is the extra time that a write gets for each byte: 10 MB/s, which every working disk exceeds.
const byteTime = 100 * time.Nanosecond

// FS is a file system on another one. It implements vfs.FS.
type FS struct {
	vfs.FS
	limit   time.Duration
	overdue atomic.Int64              // operations that are running, and late
	lateAt  atomic.Pointer[time.Time] // when the last late one ended
}

// New returns inner with a watch: an operation hangs when it takes longer than limit.
func New(inner vfs.FS, limit time.Duration) *FS { return &FS{FS: inner, limit: limit} }

// Hangs reports whether an operation hangs now. It never waits.
func (f *FS) Hangs() bool { return f.overdue.Load() > 0 }

// HungWithin reports whether an operation hangs now, or did so less than d ago. It never waits.
func (f *FS) HungWithin(d time.Duration) bool {
	if f.Hangs() {
		return true
	}
	at := f.lateAt.Load()
	return at != nil && time.Since(*at) < d
}

// FreeBytes is that of the inner file system; see vfs.FreeBytes.
func (f *FS) FreeBytes(dir string) (int64, bool) { return vfs.FreeBytes(f.FS, dir) }

// begin starts the clock of an operation, which end stops.
func (f *FS) begin(bytes int) *time.Timer {
	return time.AfterFunc(f.limit+time.Duration(bytes)*byteTime, func() { f.overdue.Add(1) })
}

func (f *FS) end(clock *time.Timer) {
	if !clock.Stop() {
		f.lateAt.Store(new(time.Now()))
		f.overdue.Add(-1)
	}
}

// Open implements vfs.FS.
func (f *FS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	inner, err := f.FS.Open(name, mode)
	if err != nil || mode&(vfs.Write|vfs.WriteThrough) == 0 {
		return inner, err
	}
	return &file{File: inner, fs: f, durable: mode&vfs.WriteThrough != 0}, nil
}

type file struct {
	vfs.File
	fs      *FS
	durable bool
}

func (f *file) WriteAt(p []byte, off int64) (int, error) {
	if f.durable {
		defer f.fs.end(f.fs.begin(len(p)))
	}
	return f.File.WriteAt(p, off)
}

func (f *file) Allocate(off, length int64) error {
	defer f.fs.end(f.fs.begin(int(min(length, 1<<30))))
	return f.File.Allocate(off, length)
}
