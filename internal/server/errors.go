package server

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// EncryptionRefusedError reports that a request to encrypt a database, or to store a key for one,
// was refused.
type EncryptionRefusedError struct {
	Name  string // name of the database
	Cause error
}

// Kind returns fault.Invalid: nothing was changed, and the same request keeps failing until an
// operator intervenes.
func (e *EncryptionRefusedError) Kind() fault.Kind { return fault.Invalid }

func (e *EncryptionRefusedError) Unwrap() error { return e.Cause }

func (e *EncryptionRefusedError) Error() string {
	return fmt.Sprintf("database %q cannot be encrypted: %v", e.Name, e.Cause)
}

// UnsecuredError reports an operation that is refused on a connection without TLS.
type UnsecuredError struct {
	HasTLS bool // whether the server also has an HTTPS address
}

func (*UnsecuredError) Kind() fault.Kind { return fault.Invalid }

func (e *UnsecuredError) Error() string {
	if e.HasTLS {
		return "this request came without TLS, so a key would cross the network unencrypted: use the server's https address"
	}
	return "this server has no TLS, so keys and data that are encrypted on disk would cross the network unencrypted; " +
		"set Security.UnsecuredEncryption.Allowed=true to allow this for development or on an isolated machine"
}

// DatabaseEraseError reports a deleted database whose files could not be removed. The server
// retries soon if the cause is transient, and otherwise at its next start.
type DatabaseEraseError struct {
	Name  string
	Cause error
}

func (e *DatabaseEraseError) Kind() fault.Kind { return fault.Unavailable }

func (e *DatabaseEraseError) Unwrap() error { return e.Cause }

func (e *DatabaseEraseError) Error() string {
	return fmt.Sprintf("database %q was deleted, but some of its files could not be removed: %v", e.Name, e.Cause)
}

// DataDirInUseError reports a data directory that another server has locked.
type DataDirInUseError struct {
	Dir   string
	Cause error
}

func (e *DataDirInUseError) Kind() fault.Kind { return fault.Unavailable }

func (e *DataDirInUseError) Unwrap() error { return e.Cause }

func (e *DataDirInUseError) Error() string {
	return fmt.Sprintf("data directory %q is in use by another server: stop that server, or set DataDir to another directory", e.Dir)
}

// InMemoryError reports an operation on the files of a database that is kept in memory. Its message
// ends with RavenDB's text about a failed cast, because RavenDB's clients match on that text.
type InMemoryError struct{ Name string }

func (e *InMemoryError) Kind() fault.Kind { return fault.Invalid }

func (e *InMemoryError) Error() string {
	return fmt.Sprintf("database %q is kept in memory and has no files to compact: Unable to cast object of type "+
		"'PureMemoryStorageEnvironmentOptions' to type 'DirectoryStorageEnvironmentOptions'", e.Name)
}
