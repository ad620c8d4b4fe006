// Package watchfs wraps a file system in order to detect disk stalls while they last. The goroutine
// that is blocked on the disk cannot report the stall itself.
//
// Start at [New]. The package times the operations that a commit waits for: writes to files opened
// with vfs.WriteThrough, and Allocate. It does not time Sync, whose duration depends on the amount
// of data to flush.
package watchfs

import (
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// timePerByte is the extra time that a write is allowed for each byte. It corresponds to 10 MB/s,
// which any working disk exceeds.
const timePerByte = 100 * time.Nanosecond

// FS is a vfs.FS that wraps another one and times its operations.
type FS struct {
	vfs.FS
	limit        time.Duration
	stalledCount atomic.Int64              // running operations that have exceeded their time limit
	lastStallEnd atomic.Pointer[time.Time] // when the last stalled operation finished
}

// New returns an FS that wraps inner. An operation counts as stalled when it takes longer than
// limit, plus an allowance for its size.
func New(inner vfs.FS, limit time.Duration) *FS { return &FS{FS: inner, limit: limit} }

// Stalled reports whether an operation is currently stalled. It never blocks.
func (f *FS) Stalled() bool { return f.stalledCount.Load() > 0 }

// StalledWithin reports whether an operation is currently stalled, or was stalled less than d ago.
// It never blocks.
func (f *FS) StalledWithin(d time.Duration) bool {
	if f.Stalled() {
		return true
	}
	at := f.lastStallEnd.Load()
	return at != nil && time.Since(*at) < d
}

// FreeBytes returns the free space of the wrapped file system; see vfs.FreeBytes.
func (f *FS) FreeBytes(dir string) (int64, bool) { return vfs.FreeBytes(f.FS, dir) }

// CapacityBytes returns the size of the wrapped file system; see vfs.CapacityBytes.
func (f *FS) CapacityBytes(dir string) (int64, bool) { return vfs.CapacityBytes(f.FS, dir) }

// begin starts the timer for an operation on the given number of bytes. If the timer fires, the
// operation counts as stalled. The caller must pass the timer to FS.end when the operation returns.
func (f *FS) begin(bytes int) *time.Timer {
	return time.AfterFunc(f.limit+time.Duration(bytes)*timePerByte, func() { f.stalledCount.Add(1) })
}

// end stops the timer of an operation. If the timer has fired already, end records that the stall
// is over.
func (f *FS) end(timer *time.Timer) {
	if !timer.Stop() {
		f.lastStallEnd.Store(new(time.Now()))
		f.stalledCount.Add(-1)
	}
}

// Open opens the named file. If the file is writable, its durable writes and allocations are timed.
func (f *FS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	inner, err := f.FS.Open(name, mode)
	if err != nil || mode&(vfs.Write|vfs.WriteThrough) == 0 {
		return inner, err
	}
	return &file{File: inner, fs: f, writeThrough: mode&vfs.WriteThrough != 0}, nil
}

type file struct {
	vfs.File
	fs           *FS
	writeThrough bool
}

func (f *file) WriteAt(p []byte, off int64) (int, error) {
	if f.writeThrough {
		defer f.fs.end(f.fs.begin(len(p)))
	}
	return f.File.WriteAt(p, off)
}

// Allocate is timed like a write of length bytes, except that at most 1 GiB counts toward the extra
// time allowed for its size.
func (f *file) Allocate(off, length int64) error {
	defer f.fs.end(f.fs.begin(int(min(length, 1<<30))))
	return f.File.Allocate(off, length)
}
