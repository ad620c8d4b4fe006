package ringfile

import (
	"errors"
	"io"
	"io/fs"
	"path"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// scanSlots is the number of slots that Scan reads at a time.
const scanSlots = 256

// File describes a ring file.
type File struct {
	FS     vfs.FS
	Path   string // in an existing directory
	Slots  int
	Format byte // version of the content of the slots; not 0
}

func (f File) position(number uint64) int { return int((number - 1) % uint64(f.Slots)) }

// Scan calls visit for each valid slot, in the order of the file. The slot is valid only during the
// call. A missing file has no slots, and a truncated file is read up to its end.
func (f File) Scan(visit func(number uint64, slot []byte)) error {
	file, err := f.FS.Open(f.Path, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // the file was only read
	buf := make([]byte, scanSlots*SlotBytes)
	for first := 0; first < f.Slots; first += scanSlots {
		n, err := file.ReadAt(buf, int64(first)*SlotBytes)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		for i := range n / SlotBytes {
			slot := buf[i*SlotBytes:][:SlotBytes]
			if number, ok := Verify(slot, f.Format); ok && f.position(number) == first+i {
				visit(number, slot)
			}
		}
	}
	return nil
}

// Writer writes a File, which it creates at the first write. It is not safe for concurrent use.
type Writer struct {
	File
	handle vfs.File
}

// Write writes and syncs sealed slots with consecutive numbers, starting at first. The content of
// the file is unknown after a failed sync, so the call after an error opens the file again.
func (w *Writer) Write(first uint64, slots []byte) error {
	err := w.write(first, slots)
	if err != nil {
		w.Close()
	}
	return err
}

func (w *Writer) write(first uint64, slots []byte) error {
	if err := w.open(); err != nil {
		return err
	}
	for position := w.position(first); len(slots) > 0; position = 0 {
		n := min(len(slots), (w.Slots-position)*SlotBytes)
		if _, err := w.handle.WriteAt(slots[:n], int64(position)*SlotBytes); err != nil {
			return err
		}
		slots = slots[n:]
	}
	return w.handle.Sync()
}

func (w *Writer) open() error {
	if w.handle != nil {
		return nil
	}
	handle, err := w.FS.Open(w.Path, vfs.Write|vfs.Create)
	if err != nil {
		return err
	}
	w.handle = handle
	size, err := handle.Size()
	if err != nil {
		return err
	}
	// A full file system may refuse to allocate even a range that is allocated already, so the error
	// matters only if the file is too short.
	fileBytes := int64(w.Slots) * SlotBytes
	if err := handle.Allocate(0, fileBytes); err != nil && size < fileBytes {
		_ = handle.Truncate(size) // a partial allocation would take the last free space
		return err
	}
	return w.FS.SyncDir(path.Dir(w.Path))
}

// Close closes the file. It is idempotent.
func (w *Writer) Close() {
	if w.handle != nil {
		_ = w.handle.Close() // Sync has already reported any write error
		w.handle = nil
	}
}
