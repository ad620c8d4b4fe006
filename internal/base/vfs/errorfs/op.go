package errorfs

import "slices"

// A Kind identifies a method of vfs.FS or vfs.File.
type Kind uint8

// The kinds, named after the methods.
const (
	Open Kind = iota + 1
	MkdirAll
	Remove
	RemoveAll
	Rename
	List
	Stat
	SyncDir
	Lock
	ReadAt
	WriteAt
	Size
	Truncate
	Allocate
	Discard
	Sync
	Map
	Close

	kindCount
)

var kindNames = [kindCount]string{
	"", "open", "mkdirall", "remove", "removeall", "rename", "list", "stat", "syncdir", "lock",
	"read", "write", "size", "truncate", "allocate", "discard", "sync", "map", "close",
}

// String returns the kind in lower-case letters.
func (k Kind) String() string {
	if k < kindCount {
		return kindNames[k]
	}
	return "unknown"
}

// MutatingKinds returns the kinds of operations that change stored data or make it durable, for
// tests that fail each of them in turn. It omits Open and Lock, although they can create an empty
// file.
func MutatingKinds() []Kind {
	return []Kind{MkdirAll, Remove, RemoveAll, Rename, SyncDir, WriteAt, Truncate, Allocate, Discard, Sync}
}

// An Op describes an operation that is about to run.
type Op struct {
	Seq     int // position among all operations, starting at 0
	Kind    Kind
	Name    string // path as passed to the file system; for a File, as passed to Open
	NewName string // for Rename
	Off     int64  // for ReadAt, WriteAt, Allocate and Discard
	Bytes   int64  // length for the same kinds and for Map; the new size for Truncate
}

// HasKind reports whether o has one of the given kinds. With no kinds, it returns true.
func (o Op) HasKind(kinds ...Kind) bool {
	return len(kinds) == 0 || slices.Contains(kinds, o.Kind)
}
