package keyring

import (
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// Reason classifies why the source of a key (a file, a program or a setting) did not provide a
// usable key.
type Reason uint8

// The reasons.
const (
	Missing          Reason = iota + 1 // the file does not exist
	Unreadable                         // the file cannot be read
	ReadableByOthers                   // other users can read the file
	TooShort                           // too short for a raw key
	TooLong                            // too long for a base64 key
	WrongLength                        // longer than a raw key, but shorter than a base64 key
	NotBase64                          // the length of a base64 key, but not the base64 encoding of 32 bytes
	CannotStart                        // the program cannot be started
	TimedOut                           // the program did not exit in time
	Failed                             // the program exited with an error
)

// SourceError reports that a key, usually the master key, could not be obtained from its source.
type SourceError struct {
	Source string // description of the source, such as: master key file "/etc/rookery/master.key"
	Reason Reason
	Bytes  int    // number of bytes received, for TooShort, TooLong and WrongLength
	Stderr string // the end of the program's standard error output
	Err    error  // the underlying error; may be nil
}

// Kind returns fault.Invalid if the source provided something that is not a key or must not be
// used, and fault.Unavailable otherwise.
func (e *SourceError) Kind() fault.Kind {
	switch e.Reason {
	case ReadableByOthers, TooShort, TooLong, WrongLength, NotBase64:
		return fault.Invalid
	default:
		return fault.Unavailable
	}
}

func (e *SourceError) Unwrap() error { return e.Err }

func (e *SourceError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s", e.Source, e.describeReason())
	if e.Err != nil {
		fmt.Fprintf(&b, ": %v", e.Err)
	}
	if e.Stderr != "" {
		fmt.Fprintf(&b, "; its output: %s", e.Stderr)
	}
	return b.String()
}

func (e *SourceError) describeReason() string {
	const want = "expected 32 bytes, or 44 characters of base64 and a newline"
	switch e.Reason {
	case Missing:
		return "it is missing; restore the key, because the databases encrypted with it cannot be opened without it"
	case Unreadable:
		return "it cannot be read"
	case ReadableByOthers:
		return "other users can read it; restrict it to its owner (chmod 600), and rotate the key if someone may have read it"
	case TooShort:
		return fmt.Sprintf("%d bytes are too few: %s", e.Bytes, want)
	case TooLong:
		return fmt.Sprintf("%d bytes or more are too many: %s", e.Bytes, want)
	case WrongLength:
		return fmt.Sprintf("%d bytes are not a valid key: %s", e.Bytes, want)
	case NotBase64:
		return "44 characters that are not base64: " + want
	case CannotStart:
		return "it cannot be started"
	case TimedOut:
		return "it timed out (Security.MasterKey.Exec.TimeoutInSec)"
	case Failed:
		return "it failed"
	default:
		return "unknown"
	}
}

// KeyMissingError reports that a database has no key file.
type KeyMissingError struct{ Name string }

// Kind returns fault.Unavailable, because the file may be restored.
func (*KeyMissingError) Kind() fault.Kind { return fault.Unavailable }

func (e *KeyMissingError) Error() string {
	return fmt.Sprintf("the key of database %q is missing: restore its key file, or store the key with rookery key store", e.Name)
}

// KeyExistsError reports that a database already has a key. Overwriting it would destroy the only
// way to read the database.
type KeyExistsError struct{ Name string }

func (*KeyExistsError) Kind() fault.Kind { return fault.Conflict }

func (e *KeyExistsError) Error() string { return fmt.Sprintf("database %q already has a key", e.Name) }

// WrongMasterKeyError reports that a key was wrapped under a different master key.
type WrongMasterKeyError struct {
	Name       string
	Configured [crypt.MasterIDBytes]byte   // ID of the configured master key
	Required   [][crypt.MasterIDBytes]byte // IDs of the master keys that can unwrap the key
}

func (*WrongMasterKeyError) Kind() fault.Kind { return fault.Forbidden }

func (e *WrongMasterKeyError) Error() string {
	want := make([]string, len(e.Required))
	for i, id := range e.Required {
		want[i] = hex.EncodeToString(id[:])
	}
	return fmt.Sprintf("the key of database %q is wrapped under master key %s, not under %s from the settings",
		e.Name, strings.Join(want, " and "), hex.EncodeToString(e.Configured[:]))
}

// DatabaseMismatchError reports a key file that belongs to a different database: an earlier one
// with the same name, or one whose file was copied here.
type DatabaseMismatchError struct {
	Name        string
	Found, Want string // database IDs
}

func (*DatabaseMismatchError) Kind() fault.Kind { return fault.Conflict }

func (e *DatabaseMismatchError) Error() string {
	return fmt.Sprintf("the key file of database %q belongs to database ID %s, not %s: to use its data, print the key "+
		"(rookery key print) and store it again (rookery key store --replace); if not, remove the directory", e.Name, e.Found, e.Want)
}

// KeyFileError reports a key file that is corrupt, or was copied from another directory.
type KeyFileError struct{ Name, What string }

func (*KeyFileError) Kind() fault.Kind { return fault.Corrupt }

func (e *KeyFileError) Error() string {
	return fmt.Sprintf("the key file of database %q: %s", e.Name, e.What)
}

// NewerFormatError reports a key file in a newer format than this version can read. Nothing was
// changed.
type NewerFormatError struct {
	Name  string
	Found uint16 // format version of the file
}

func (*NewerFormatError) Kind() fault.Kind { return fault.Invalid }

func (e *NewerFormatError) Error() string {
	return fmt.Sprintf("the key file of database %q has format %d, this version reads up to %d", e.Name, e.Found, formatVersion)
}

// ReadOnlySourceError reports that the keyring cannot rotate the master key, because the key is
// managed externally.
type ReadOnlySourceError struct{ Source string }

func (*ReadOnlySourceError) Kind() fault.Kind { return fault.Invalid }

func (e *ReadOnlySourceError) Error() string {
	return fmt.Sprintf("the master key comes from %s, which cannot be written: add the new key (--to FILE), change it at its source, then complete the rotation (--finish)",
		e.Source)
}
