package slowfs

import (
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// requestBytesMax is the size of the requests into which a large write is split. Other requests
// can run between them.
const requestBytesMax = 64 << 10

// Speed describes a disk. The zero value adds no delay.
type Speed struct {
	BytesPerSecond int64         // the write rate; 0 means no limit
	SyncTime       time.Duration // for each sync, and each write to a vfs.WriteThrough file
}

// FS is a file system on one slow disk.
type FS struct {
	vfs.FS
	speed func() Speed

	mu        sync.Mutex
	busyUntil time.Time // when the last queued request ends
}

// New returns a slow view of inner. Each operation calls speed, so the speed may change at any
// time.
func New(inner vfs.FS, speed func() Speed) *FS { return &FS{FS: inner, speed: speed} }

// Open opens a file whose writes and syncs wait for the disk.
func (s *FS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	inner, err := s.FS.Open(name, mode)
	if err != nil {
		return nil, err
	}
	return &file{File: inner, fs: s, writeThrough: mode&vfs.WriteThrough != 0}, nil
}

// SyncDir takes as long as the sync of a file.
func (s *FS) SyncDir(dir string) error {
	s.wait(s.speed().SyncTime)
	return s.FS.SyncDir(dir)
}

// FreeBytes returns the free space of the underlying file system; see vfs.FreeBytes.
func (s *FS) FreeBytes(dir string) (int64, bool) { return vfs.FreeBytes(s.FS, dir) }

// CapacityBytes returns the size of the underlying file system; see vfs.CapacityBytes.
func (s *FS) CapacityBytes(dir string) (int64, bool) { return vfs.CapacityBytes(s.FS, dir) }

// wait queues a request that occupies the disk for d, and returns when the request has ended.
func (s *FS) wait(d time.Duration) {
	if d == 0 {
		return
	}
	s.mu.Lock()
	now := time.Now()
	d += max(0, s.busyUntil.Sub(now))
	s.busyUntil = now.Add(d)
	s.mu.Unlock()
	<-time.After(d)
}

func (s Speed) transferTime(bytes int) time.Duration {
	if s.BytesPerSecond == 0 {
		return 0
	}
	return time.Duration(bytes) * time.Second / time.Duration(s.BytesPerSecond)
}

type file struct {
	vfs.File
	fs           *FS
	writeThrough bool
}

func (f *file) WriteAt(p []byte, off int64) (int, error) {
	speed := f.fs.speed()
	remaining := len(p)
	for ; remaining > requestBytesMax; remaining -= requestBytesMax {
		f.fs.wait(speed.transferTime(requestBytesMax))
	}
	last := speed.transferTime(remaining)
	if f.writeThrough {
		last += speed.SyncTime
	}
	f.fs.wait(last)
	return f.File.WriteAt(p, off)
}

func (f *file) Sync() error {
	f.fs.wait(f.fs.speed().SyncTime)
	return f.File.Sync()
}
