package memfs

import "fmt"

// A Kind identifies the type of an operation.
type Kind uint8

// The kinds of operations. Each changes a disk or its durable state, except for Lock, which
// nevertheless counts as an operation and fails after a power cut.
const (
	Create Kind = iota + 1
	Write
	Sync
	SyncDir
	Truncate
	Allocate
	Rename
	Remove
	Mkdir
	Lock
)

var kindNames = [...]string{
	"", "create", "write", "sync", "syncdir", "truncate", "allocate", "rename", "remove", "mkdir", "lock",
}

// String returns the kind in lower-case letters.
func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return "unknown"
}

// An Op is one mutating operation.
type Op struct {
	Seq        int // sequence number, starting at 0
	Kind       Kind
	Name       string // path from the root, without a leading slash
	NewName    string // for Rename
	Off, Bytes int64  // range for Write and Allocate; for Truncate, Bytes is the new length
	Through    bool   // the Write was durable when it returned

	node, dir, newDir int    // IDs of the file and of the directories whose entries change
	entry, newEntry   string // names in dir and newDir
	data              []byte // for Write; immutable
}

// String returns a one-line description without the sequence number, suitable for golden files.
func (o Op) String() string {
	switch o.Kind {
	case Write:
		through := ""
		if o.Through {
			through = " through"
		}
		return fmt.Sprintf("write %s %d+%d%s", o.Name, o.Off, o.Bytes, through)
	case Allocate:
		return fmt.Sprintf("allocate %s %d+%d", o.Name, o.Off, o.Bytes)
	case Truncate:
		return fmt.Sprintf("truncate %s %d", o.Name, o.Bytes)
	case Rename:
		return fmt.Sprintf("rename %s %s", o.Name, o.NewName)
	default:
		return o.Kind.String() + " " + o.Name
	}
}
