package server

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// EncryptionRefusedError reports a database that was asked to be encrypted, or a key that was given for one, and why that
// cannot be.
type EncryptionRefusedError struct {
	Name  string // of the database
	Cause error
}

// Kind is Invalid: nothing was changed, and the same request fails again until an operator has done something.
func (e *EncryptionRefusedError) Kind() fault.Kind { return fault.Invalid }

// Unwrap returns what stands in the way.
func (e *EncryptionRefusedError) Unwrap() error { return e.Cause }

func (e *EncryptionRefusedError) Error() string {
	return fmt.Sprintf("database %q cannot be encrypted: %v", e.Name, e.Cause)
}

// UnsecuredError reports something that is not done in the clear.
type UnsecuredError struct {
	HasTLS bool // the server has an https address too
}

// Kind is Invalid.
func (*UnsecuredError) Kind() fault.Kind { return fault.Invalid }

func (e *UnsecuredError) Error() string {
	if e.HasTLS {
		return "this request came without TLS, so a key would cross the network unencrypted: use the server's https address"
	}
	return "this server has no TLS, so keys and data that are encrypted on disk would cross the network unencrypted; " +
		"set Security.UnsecuredEncryption.Allowed=true to allow this for development or on an isolated machine"
}

// DatabaseEraseError reports a deleted database whose files could not be removed. It is tried again soon if the cause may pass, else at the next start.
type DatabaseEraseError struct {
	Name  string
	Cause error
}

// Kind implements the fault package's contract.
func (e *DatabaseEraseError) Kind() fault.Kind { return fault.Unavailable }

// Unwrap returns what stood in the way.
func (e *DatabaseEraseError) Unwrap() error { return e.Cause }

func (e *DatabaseEraseError) Error() string {
	return fmt.Sprintf("database %q was deleted, but some of its files could not be removed: %v", e.Name, e.Cause)
}

// DataDirInUseError reports a data directory that another server works on.
type DataDirInUseError struct {
	Dir   string
	Cause error
}

// Kind implements the fault package's contract.
func (e *DataDirInUseError) Kind() fault.Kind { return fault.Unavailable }

// Unwrap returns the lock's error.
func (e *DataDirInUseError) Unwrap() error { return e.Cause }

func (e *DataDirInUseError) Error() string {
	return fmt.Sprintf("data directory %q is in use by another server: stop that server, or set DataDir to another directory", e.Dir)
}

// InMemoryError reports work on the files of a database that has none. Its text ends in the words by which clients know it.
type InMemoryError struct{ Name string }

// Kind implements the fault package's contract.
func (e *InMemoryError) Kind() fault.Kind { return fault.Invalid }

func (e *InMemoryError) Error() string {
	return fmt.Sprintf("database %q is kept in memory and has no files to compact: Unable to cast object of type "+
		"'PureMemoryStorageEnvironmentOptions' to type 'DirectoryStorageEnvironmentOptions'", e.Name)
}
