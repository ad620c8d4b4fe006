package objstore

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// MissingError reports a file missing from a target.
type MissingError struct{ Location, Name string }

func (e *MissingError) Kind() fault.Kind { return fault.NotFound }

func (e *MissingError) Error() string {
	return fmt.Sprintf("backup file %q is missing from %s", e.Name, e.Location)
}

// ExistsError reports a Put to a name that already has different content.
type ExistsError struct{ Location, Name string }

func (e *ExistsError) Kind() fault.Kind { return fault.Conflict }

func (e *ExistsError) Error() string {
	return fmt.Sprintf("backup file %q already exists in %s with other content, and backups never overwrite a file", e.Name, e.Location)
}

// RefusedError reports a request that a target understood but refused, because of the credentials,
// their permissions, or an object lock that protects a file from deletion.
type RefusedError struct {
	Location string
	Action   string // "write", "read", "list", "delete", "sign in"
	Name     string // empty if the request is not about one file
	Reason   string // includes advice on what to do
}

// Kind returns Invalid. Forbidden would mean that this server has refused its own client, whereas
// here the target has refused this server.
func (e *RefusedError) Kind() fault.Kind { return fault.Invalid }

func (e *RefusedError) Error() string {
	if e.Name == "" {
		return fmt.Sprintf("%s refused the request to %s: %s", e.Location, e.Action, e.Reason)
	}
	return fmt.Sprintf("%s refused the request to %s %q: %s", e.Location, e.Action, e.Name, e.Reason)
}

// InvalidError reports invalid settings or arguments, for which a retry cannot help.
type InvalidError struct{ Message string }

// Invalidf returns an *InvalidError.
func Invalidf(format string, args ...any) error {
	return &InvalidError{Message: fmt.Sprintf(format, args...)}
}

func (e *InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string { return e.Message }

// UnavailableError reports a target that is failing now but may work later. A target that is
// wrapped with Retry passes it on without another attempt: the call has been retried already, or
// the error comes from a local disk.
type UnavailableError struct {
	Location string
	Attempts int // 0 if the call was not retried
	Err      error
}

func (e *UnavailableError) Kind() fault.Kind { return fault.Unavailable }

func (e *UnavailableError) Unwrap() error { return e.Err }

func (e *UnavailableError) Error() string {
	if e.Attempts > 1 {
		return fmt.Sprintf("%s is unavailable after %d attempts: %v. Check its address, the network and its server",
			e.Location, e.Attempts, e.Err)
	}
	return fmt.Sprintf("%s is unavailable: %v", e.Location, e.Err)
}
