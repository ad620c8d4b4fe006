package memfs

import (
	"io"
	"io/fs"
	"slices"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// file is a handle to an open file.
type file struct {
	fs     *FS
	node   *node
	mode   vfs.Mode
	closed bool
}

func (h *file) ReadAt(p []byte, off int64) (int, error) {
	h.fs.mu.RLock()
	defer h.fs.mu.RUnlock()
	if err := h.check("read", off); err != nil {
		return 0, err
	}
	if off >= h.node.size {
		return 0, io.EOF
	}
	n := copy(p, h.node.current.bytes[off:])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (h *file) WriteAt(p []byte, off int64) (int, error) {
	if h.mode&vfs.WriteThrough != 0 {
		vfs.AssertAligned(p, off)
	}
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	if err := h.checkWritable("write", off); err != nil || len(p) == 0 {
		return 0, err
	}
	prefix, noSpaceErr := h.fittingPrefix(p, off)
	if len(prefix) == 0 {
		return 0, noSpaceErr
	}
	op := h.newOp(Write)
	op.Off, op.Bytes, op.Through = off, int64(len(prefix)), h.mode&vfs.WriteThrough != 0
	op.data = prefix
	if h.retainsData(op.Through) {
		op.data = slices.Clone(prefix)
	}
	if err := h.fs.execute(op); err != nil {
		return 0, err
	}
	return len(prefix), noSpaceErr
}

// fittingPrefix returns p if it fits on the disk. Otherwise it returns as many whole blocks of p as
// fit, and an error that wraps vfs.ErrNoSpace.
func (h *file) fittingPrefix(p []byte, off int64) ([]byte, error) {
	end := off + int64(len(p))
	if h.fs.freeBytes() >= end-h.node.size {
		return p, nil
	}
	fittingBytes := max(h.node.size+max(h.fs.freeBytes(), 0)-off, 0) / blockBytes * blockBytes
	return p[:min(fittingBytes, int64(len(p)))], pathError("write", h.node.path(), vfs.ErrNoSpace)
}

// retainsData reports whether the bytes of a write are needed after the write returns, in which
// case they must be copied. They are needed if the write is recorded, if the power is cut during
// it, or if it stays pending until the next sync (see node.addPending).
func (h *file) retainsData(through bool) bool {
	if h.fs.isRecording || h.fs.opCount == h.fs.dieAt {
		return true
	}
	return h.fs.disk.crashable && !(through && len(h.node.writes) == 0)
}

func (h *file) Size() (int64, error) {
	h.fs.mu.RLock()
	defer h.fs.mu.RUnlock()
	return h.node.size, h.check("stat", 0)
}

func (h *file) Truncate(size int64) error {
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	if err := h.checkWritable("truncate", size); err != nil {
		return err
	}
	if size == h.node.size {
		return nil
	}
	if size-h.node.size > max(h.fs.freeBytes(), 0) {
		return pathError("truncate", h.node.path(), vfs.ErrNoSpace)
	}
	op := h.newOp(Truncate)
	op.Bytes = size
	return h.fs.execute(op)
}

// Allocate only extends the file, because memory needs no reservation.
func (h *file) Allocate(off, length int64) error {
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	if err := h.checkWritable("allocate", min(off, length)); err != nil {
		return err
	}
	if off+length-h.node.size > max(h.fs.freeBytes(), 0) {
		return pathError("allocate", h.node.path(), vfs.ErrNoSpace)
	}
	op := h.newOp(Allocate)
	op.Off, op.Bytes = off, length
	return h.fs.execute(op)
}

// Discard writes zeros. The disk does not track blocks, so no space is freed.
func (h *file) Discard(off, length int64) error {
	size, err := h.Size()
	if err != nil || off >= size {
		return err
	}
	_, err = h.WriteAt(make([]byte, min(length, size-off)), off)
	return err
}

func (h *file) Sync() error {
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	if err := h.check("sync", 0); err != nil {
		return err
	}
	return h.fs.execute(h.newOp(Sync))
}

// Map returns the file's own bytes, so the mapping reflects later writes until the file grows. See
// the package documentation.
func (h *file) Map(length int64) (vfs.Mapping, error) {
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	if err := h.check("map", 0); err != nil {
		return nil, err
	}
	if length < 0 || length > h.node.size {
		return nil, &vfs.MapRangeError{Name: h.node.path(), LengthBytes: length, SizeBytes: h.node.size}
	}
	h.node.current.unshare()
	return &mapping{bytes: h.node.current.bytes[:length:length]}, nil
}

func (h *file) Close() error {
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	if err := h.check("close", 0); err != nil {
		return err
	}
	h.closed = true
	h.node.handles--
	h.fs.releaseIfUnreachable(h.node)
	return nil
}

func (h *file) newOp(kind Kind) Op {
	return Op{Kind: kind, Name: h.node.path(), node: h.node.id}
}

// check fails if h is closed or if n, an offset or a length, is negative.
func (h *file) check(verb string, n int64) error {
	if h.closed {
		return pathError(verb, h.node.path(), fs.ErrClosed)
	}
	if n < 0 {
		return pathError(verb, h.node.path(), fs.ErrInvalid)
	}
	return nil
}

// checkWritable is like check, but also fails if h is not open for writing.
func (h *file) checkWritable(verb string, n int64) error {
	if err := h.check(verb, n); err != nil {
		return err
	}
	if h.mode&(vfs.Write|vfs.WriteThrough) == 0 {
		return pathError(verb, h.node.path(), fs.ErrPermission)
	}
	return nil
}

type mapping struct{ bytes []byte }

func (m *mapping) Bytes() []byte { return m.bytes }

func (m *mapping) Close() error {
	m.bytes = nil
	return nil
}
