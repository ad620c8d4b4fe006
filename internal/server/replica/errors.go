package replica

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
)

// DisabledError reports a database that an operator has disabled.
type DisabledError struct{ Name string }

func (e *DisabledError) Kind() fault.Kind { return fault.Unavailable }

func (e *DisabledError) Error() string {
	return fmt.Sprintf("database %q is disabled: enable it first", e.Name)
}

// LoadError reports a database that could not be opened. Other databases are not affected.
type LoadError struct {
	Name  string
	Cause error
}

// Kind returns Corrupt if the cause is corruption. Otherwise it returns Unavailable, because the
// database may open at the next start.
func (e *LoadError) Kind() fault.Kind {
	if fault.Of(e.Cause) == fault.Corrupt {
		return fault.Corrupt
	}
	return fault.Unavailable
}

func (e *LoadError) Unwrap() error { return e.Cause }

func (e *LoadError) Error() string {
	return fmt.Sprintf("database %q could not be opened: %v%s", e.Name, e.Cause, RecoveryHint(e.Cause))
}

// FilesMissingError is the cause of a LoadError if the files of a database are gone, and no other
// replica can refill them.
type FilesMissingError struct {
	Dir    string
	IDFile string // the file that shows that the database has had files
}

// Kind returns NotFound. With Unavailable the server would retry, and could open files that are
// still being copied back.
func (e *FilesMissingError) Kind() fault.Kind { return fault.NotFound }

func (e *FilesMissingError) Error() string {
	return fmt.Sprintf("its files are missing from %s, and no other replica can refill it: put them back and reload "+
		"the database, or restore a backup; to start empty, copy the backups that you need, "+
		"delete %s and reload, and do not put the files back afterwards", e.Dir, e.IDFile)
}

// RecoveryHint returns a suffix for the message of err, naming the setting that lets a damaged
// environment open. It is empty if no setting helps.
func RecoveryHint(err error) string {
	if !storage.IsInvalidJournal(err) {
		return ""
	}
	return "; set Storage.Dangerous.IgnoreInvalidJournalErrors=true to open it with the data before the damage and lose the rest"
}

// CompactingError reports a database that is temporarily unavailable because its files are being
// compacted.
type CompactingError struct{ Name string }

func (e *CompactingError) Kind() fault.Kind { return fault.Unavailable }

func (e *CompactingError) Error() string {
	return fmt.Sprintf("database %q is being compacted on this node: try again later, or use another node", e.Name)
}

// ServerClosedError reports a call on a server that is closed or closing.
type ServerClosedError struct{}

func (e *ServerClosedError) Kind() fault.Kind { return fault.Unavailable }

func (e *ServerClosedError) Error() string { return "the server is closed" }

// NotHostedError reports a database that has no replica on this node.
type NotHostedError struct {
	Name  string
	Nodes []string // tags of the nodes that have a replica
}

func (e *NotHostedError) Kind() fault.Kind { return fault.NotFound }

func (e *NotHostedError) Error() string {
	return fmt.Sprintf("database %q is not on this node: ask %s", e.Name, strings.Join(e.Nodes, ", "))
}
