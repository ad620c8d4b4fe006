// Package vfs defines a file system interface, and implements it for the operating system.
//
// Start at [FS], and at [OS] for the real implementation. All of storage's file access goes through
// this interface, so that tests can simulate power cuts (vfs/memfs) or make any single operation
// fail (vfs/errorfs). The package knows nothing about pages or journals.
//
// Names are slash-separated paths. All methods are safe for concurrent use, but the caller must not
// make concurrent writes to overlapping ranges of a file.
package vfs

import "io"

// AlignBytes is the alignment that WriteThrough files require for the offset, the length and the
// memory address of a write. It is the block size of a typical disk.
const AlignBytes = 4096

// An FS is a hierarchical file system.
//
// Where applicable, errors wrap fs.ErrNotExist or fs.ErrExist, ErrNoSpace if the disk is full, or
// ErrExhausted if the system is short of another resource. See also IsTransient.
type FS interface {
	// Open opens the named file with the given mode.
	Open(name string, mode Mode) (File, error)
	// MkdirAll creates dir and any missing parents. They are durable when it returns.
	MkdirAll(dir string) error
	// Remove removes a file or an empty directory.
	Remove(name string) error
	// RemoveAll removes name and everything below it. It returns nil if name does not exist.
	RemoveAll(name string) error
	// Rename moves a file or a directory. A file replaces any file at newName. The change is
	// durable only after SyncDir of the affected directories.
	Rename(oldName, newName string) error
	// List returns the sorted names of the entries of dir, without the directory prefix.
	List(dir string) ([]string, error)
	// Stat returns information about name without opening it.
	Stat(name string) (Info, error)
	// SyncDir makes creations, removals and renames in dir durable. If it fails with ErrExhausted,
	// the sync was not attempted. After any other error, it must not be retried.
	SyncDir(dir string) error
	// Lock acquires an exclusive lock on the named file, creating the file if necessary. The lock
	// is held until the returned Closer is closed or the process exits. If the lock is already
	// held, the error is a *LockedError.
	Lock(name string) (io.Closer, error)
}

// Mode is a set of flags for opening a file.
type Mode uint8

// The flags of a Mode. Reading is always allowed, so the mode 0 opens a file read-only.
const (
	Write     Mode = 1 << iota // allow writing
	Create                     // with Write: create the file if it does not exist
	Exclusive                  // with Create: fail if the file exists
	// WriteThrough allows writing, and makes each WriteAt durable when it returns. WriteAt panics
	// unless its offset, its length and the address of its buffer are multiples of AlignBytes; see
	// AlignedBytes.
	WriteThrough
	// ReadOnce indicates that the data will not be read again. On Linux, it disables read-ahead and
	// leaves the page cache unchanged.
	ReadOnce
	// Uncached reads from the disk even what the page cache holds, if the system can. Reads must be
	// aligned like the writes of WriteThrough.
	Uncached
)

// Info is the result of Stat.
type Info struct {
	SizeBytes int64
	IsDir     bool
	// Shared reports whether the file's mode grants access to users other than its owner. It is
	// always false in memfs, and on Windows, where modes do not reflect permissions. Files that an
	// FS creates are not shared.
	Shared bool
	// Identity distinguishes a file from its copies. On Linux and macOS, it also changes when the
	// file is overwritten or the machine is restarted. It is empty for a directory, and in memfs.
	Identity string
	// Origin is like Identity, but stays the same for as long as the file exists.
	Origin string
}

// File is an open file.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	// Size returns the length in bytes.
	Size() (int64, error)
	// Truncate sets the length of the file. Added bytes read as zero.
	Truncate(size int64) error
	// Allocate extends the file to at least off+length bytes and reserves disk blocks for that
	// range, so that later writes to it do not fail with ErrNoSpace. On file systems that cannot
	// reserve blocks, it only extends the file.
	Allocate(off, length int64) error
	// Discard frees the disk blocks of a range whose contents are no longer needed. The range may
	// then read as zeros, and later writes to it may fail with ErrNoSpace. The length of the file
	// is unchanged. Discard does nothing if the file system does not support it.
	Discard(off, length int64) error
	// Sync makes the file's data and length durable. After a failed Sync, the state of the unsynced
	// data is unknown, and Sync must not be retried.
	Sync() error
	// Map maps the first length bytes of the file read-only. The mapping reflects later writes
	// within that range, and stays valid until it is closed, even if the File is closed first.
	//
	// After the file has grown, it must be mapped again, because it depends on the implementation
	// whether an older mapping still reflects writes. If the file is shorter than length, the error
	// is a *MapRangeError.
	Map(length int64) (Mapping, error)
}

// Mapping is a read-only view of a file's bytes.
type Mapping interface {
	// Bytes returns the mapped bytes, which are valid until Close. They must not be modified: with
	// a real file, writing to them crashes the process.
	Bytes() []byte
	io.Closer
}

// Advisor is an optional interface of a Mapping, through which its user controls what is read from
// disk. Only mappings of real files on Linux have it.
type Advisor interface {
	// AdviseRandom makes a page fault read only the missing page, and not the pages around it.
	AdviseRandom() error
	// WillNeed starts to read a range into the page cache, and does not wait for it. It ignores any
	// part outside the mapping.
	WillNeed(off, length int64)
	// IsResident reports whether the byte at off is in the page cache, or true if that is unknown.
	IsResident(off int64) bool
}
