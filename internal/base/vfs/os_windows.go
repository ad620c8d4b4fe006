package vfs

import (
	"errors"
	"os"
	"strconv"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// openShared opens a file so that others can read, write, rename and remove it while it is open, as
// on the other platforms.
func openShared(name string, flags int, attributes uint32) (*os.File, error) {
	path, err := windows.UTF16PtrFromString(name)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: err}
	}
	access := uint32(windows.GENERIC_READ)
	if flags&os.O_RDWR != 0 {
		access |= windows.GENERIC_WRITE
	}
	share := uint32(windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE)
	attributes |= windows.FILE_ATTRIBUTE_NORMAL
	handle, err := windows.CreateFile(path, access, share, nil, disposition(flags), attributes, 0)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: err}
	}
	return os.NewFile(uintptr(handle), name), nil
}

// disposition converts the flags O_EXCL and O_CREATE to the creation disposition of CreateFile.
func disposition(flags int) uint32 {
	switch {
	case flags&os.O_EXCL != 0:
		return windows.CREATE_NEW
	case flags&os.O_CREATE != 0:
		return windows.OPEN_ALWAYS
	}
	return windows.OPEN_EXISTING
}

// rename uses MOVEFILE_WRITE_THROUGH, so the change is durable when it returns. That is necessary
// because directories cannot be synced on Windows.
func rename(oldName, newName string) error {
	from, err := windows.UTF16PtrFromString(oldName)
	if err != nil {
		return &os.LinkError{Op: "rename", Old: oldName, New: newName, Err: err}
	}
	to, err := windows.UTF16PtrFromString(newName)
	if err != nil {
		return &os.LinkError{Op: "rename", Old: oldName, New: newName, Err: err}
	}
	err = windows.MoveFileEx(from, to, windows.MOVEFILE_REPLACE_EXISTING|windows.MOVEFILE_WRITE_THROUGH)
	if err != nil {
		return &os.LinkError{Op: "rename", Old: oldName, New: newName, Err: err}
	}
	return nil
}

// syncDir only checks that dir exists, because Windows cannot sync a directory. NTFS journals
// directory changes in order, and the function rename makes its change durable by itself.
func syncDir(dir string) error {
	info, err := os.Stat(dir)
	if err == nil && !info.IsDir() {
		err = &os.PathError{Op: "sync", Path: dir, Err: windows.ERROR_DIRECTORY}
	}
	return err
}

func syncFile(f *os.File) error { return f.Sync() }

// writeBack does nothing, because Windows has no equivalent of sync_file_range(2), with which Linux
// writes back dirty pages without syncing them.
func writeBack(*os.File) error { return nil }

// reserve does nothing and returns false. The caller then extends the file, which on NTFS also
// allocates its disk space.
func reserve(*os.File, int64, int64) (bool, error) { return false, nil }

func lockFile(f *os.File) (acquired bool, err error) {
	err = control(f, func(handle uintptr) error {
		const flags = windows.LOCKFILE_EXCLUSIVE_LOCK | windows.LOCKFILE_FAIL_IMMEDIATELY
		return windows.LockFileEx(windows.Handle(handle), flags, 0, 1, 0, &windows.Overlapped{})
	})
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) || errors.Is(err, windows.ERROR_IO_PENDING) {
		return false, nil
	}
	return err == nil, err
}

func isNoSpace(err error) bool {
	return errors.Is(err, windows.ERROR_DISK_FULL) || errors.Is(err, windows.ERROR_HANDLE_DISK_FULL) ||
		errors.Is(err, windows.ERROR_DISK_QUOTA_EXCEEDED)
}

// isExhausted reports whether err indicates a temporary shortage of resources. That includes
// sharing and lock violations, which occur when a virus scanner or a backup program briefly has a
// file open.
func isExhausted(err error) bool {
	for _, transient := range [...]error{
		windows.ERROR_TOO_MANY_OPEN_FILES, windows.ERROR_NOT_ENOUGH_MEMORY, windows.ERROR_OUTOFMEMORY, windows.ERROR_NO_SYSTEM_RESOURCES,
		windows.ERROR_COMMITMENT_LIMIT, windows.ERROR_WORKING_SET_QUOTA, windows.ERROR_SHARING_VIOLATION, windows.ERROR_LOCK_VIOLATION,
	} {
		if errors.Is(err, transient) {
			return true
		}
	}
	return false
}

// discard does nothing, because Windows can free the blocks of a range only in a sparse file.
func discard(*os.File, int64, int64) error { return nil }

// writeThrough uses FILE_FLAG_WRITE_THROUGH, with which NTFS sends each write to the disk with
// "force unit access".
type writeThrough struct {
	file *os.File
}

func openWriteThrough(name string) (*writeThrough, error) {
	file, err := openShared(name, os.O_RDWR, windows.FILE_FLAG_WRITE_THROUGH)
	if err != nil {
		return nil, err
	}
	return &writeThrough{file: file}, nil
}

func (w *writeThrough) writeAt(p []byte, off int64) (int, error) { return w.file.WriteAt(p, off) }

func (w *writeThrough) close() error { return w.file.Close() }

// windowsMapping is a mapping created by MapViewOfFile. Windows calls it a view, and the file
// mapping object behind it a section.
type windowsMapping struct {
	bytes []byte
	once  sync.Once
	err   error
}

func mapFile(f *os.File, length int) (Mapping, error) {
	m := &windowsMapping{}
	err := control(f, func(handle uintptr) error {
		size := uint64(length)
		section, err := windows.CreateFileMapping(windows.Handle(handle), nil, windows.PAGE_READONLY,
			uint32(size>>32), uint32(size), nil)
		if err != nil {
			return err
		}
		address, err := windows.MapViewOfFile(section, windows.FILE_MAP_READ, 0, 0, uintptr(length))
		if err == nil {
			m.bytes = viewBytes(address, length)
		}
		return errors.Join(err, windows.CloseHandle(section)) // the view keeps the section alive
	})
	if err != nil {
		return nil, err
	}
	return m, nil
}

// viewBytes returns a slice for the view at address. The memory is not managed by Go, so it is safe
// to convert the uintptr to a pointer.
func viewBytes(address uintptr, length int) []byte {
	return unsafe.Slice(*(**byte)(unsafe.Pointer(&address)), length)
}

func (m *windowsMapping) Bytes() []byte { return m.bytes }

func (m *windowsMapping) Close() error {
	m.once.Do(func() { m.err = windows.UnmapViewOfFile(uintptr(unsafe.Pointer(unsafe.SliceData(m.bytes)))) })
	return m.err
}

// isShared returns false, because Windows stores permissions in access control lists, not in the
// file mode.
func isShared(os.FileMode) bool { return false }

// fileIdentity returns Info.Identity: the creation time, which an ordinary copy does not preserve.
func fileIdentity(info os.FileInfo) string {
	attributes, _ := info.Sys().(*syscall.Win32FileAttributeData)
	return strconv.FormatInt(attributes.CreationTime.Nanoseconds(), 10)
}

func fileOrigin(_ string, info os.FileInfo) string { return fileIdentity(info) }
