package salvage

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// NothingFoundError reports a directory that has none of the files of an environment.
type NothingFoundError struct{ Dir string }

func (*NothingFoundError) Kind() fault.Kind { return fault.NotFound }

func (e *NothingFoundError) Error() string {
	return fmt.Sprintf("%s is not a database directory: no data file, headers or journals found", e.Dir)
}

// BusyError reports an environment that a server has open, so that its files could change while
// they are read.
type BusyError struct{ Dir string }

func (*BusyError) Kind() fault.Kind { return fault.Conflict }

func (e *BusyError) Error() string {
	return fmt.Sprintf("a server has %s open: stop it, or copy the directory and read the copy", e.Dir)
}

// OutputError reports an output directory that salvage refuses to write to.
type OutputError struct {
	Dir    string
	Reason string
}

func (*OutputError) Kind() fault.Kind { return fault.Invalid }

func (e *OutputError) Error() string { return fmt.Sprintf("output directory %s: %s", e.Dir, e.Reason) }

// SourceChangedError reports that the source files changed between two reads.
type SourceChangedError struct{ Dir string }

func (*SourceChangedError) Kind() fault.Kind { return fault.Conflict }

func (e *SourceChangedError) Error() string {
	return fmt.Sprintf("%s changed while it was being read: stop the process that writes to it, or read a copy", e.Dir)
}

// KeyError reports a missing key for an encrypted environment, a key for an unencrypted one, or a
// key that decrypts none of the pages.
type KeyError struct {
	Dir          string
	Reason       string
	NotEncrypted bool // the environment is not encrypted, and can be salvaged without the key
}

func (*KeyError) Kind() fault.Kind { return fault.Forbidden }

func (e *KeyError) Error() string { return fmt.Sprintf("%s: %s", e.Dir, e.Reason) }
