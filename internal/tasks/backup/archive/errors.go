package archive

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Damage is the way in which a file differs from what was written.
type Damage string

// The kinds of damage. Changed covers any file that exists and is not merely cut short. The values
// appear in error messages.
const (
	Missing   Damage = "missing"
	Shortened Damage = "shortened"
	Changed   Damage = "damaged"
)

// DamagedError reports a file in a target that is missing or differs from what was written.
type DamagedError struct {
	Name   string // name within the target; empty for a stream whose name the reader does not know
	Damage Damage
	Detail string
}

func (*DamagedError) Kind() fault.Kind { return fault.Corrupt }

func (e *DamagedError) Error() string {
	text := fmt.Sprintf("%s is %s", describeFile(e.Name), e.Damage)
	if e.Detail != "" {
		text += ": " + e.Detail
	}
	return text
}

// newDamagedError returns a *DamagedError of the kind Changed.
func newDamagedError(name, format string, args ...any) error {
	return &DamagedError{Name: name, Damage: Changed, Detail: fmt.Sprintf(format, args...)}
}

// KeyError reports an encrypted file for which no key, or the wrong key, was given.
type KeyError struct {
	Name          string
	Needed, Given string // IDs as returned by Key.ID; Given is empty if there was no key
}

func (*KeyError) Kind() fault.Kind { return fault.Invalid }

func (e *KeyError) Error() string {
	if e.Given == "" {
		return fmt.Sprintf("%s is encrypted, and no key was given: provide the backup's key (key ID %s)", describeFile(e.Name), e.Needed)
	}
	return fmt.Sprintf("wrong key: %s was encrypted with key ID %s, but the given key has ID %s", describeFile(e.Name), e.Needed, e.Given)
}

// NewerFormatError reports a file that was written by a later version.
type NewerFormatError struct {
	Name string
	// Found is the format version of the file, which is greater than Version.
	Found int
}

func (*NewerFormatError) Kind() fault.Kind { return fault.Invalid }

func (e *NewerFormatError) Error() string {
	return fmt.Sprintf("%s has format %d, and this version reads up to %d: use the version of Rookery that wrote it, or a later one",
		describeFile(e.Name), e.Found, Version)
}

// TooLargeError reports that a limit in limits.go was exceeded.
type TooLargeError struct {
	What string
	Max  int64
}

func (*TooLargeError) Kind() fault.Kind { return fault.TooLarge }

func (e *TooLargeError) Error() string {
	return fmt.Sprintf("too many %s: the limit is %d", e.What, e.Max)
}

func describeFile(name string) string {
	if name == "" {
		return "the backup file"
	}
	return fmt.Sprintf("backup file %q", name)
}
