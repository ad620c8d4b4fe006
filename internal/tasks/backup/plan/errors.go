package plan

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// UnrestorableError reports that the requested point cannot be restored.
type UnrestorableError struct {
	Reason        string
	Cause         error  // the error of the file that prevents the restore, if one is known
	Before, After *Point // the nearest restore points, if there are any
}

func (*UnrestorableError) Kind() fault.Kind { return fault.NotFound }

func (e *UnrestorableError) Unwrap() error { return e.Cause }

func (e *UnrestorableError) Error() string {
	text := e.Reason
	if e.Cause != nil {
		text += ": " + e.Cause.Error()
	}
	if e.Before != nil {
		text += fmt.Sprintf(". The nearest earlier restore point is %s", e.Before)
	}
	if e.After != nil {
		text += fmt.Sprintf(". The nearest later restore point is %s", e.After)
	}
	return text
}

// AmbiguousError reports a location that has backups of several databases, when the request does
// not choose one.
type AmbiguousError struct {
	Databases []string // human-readable descriptions
}

func (*AmbiguousError) Kind() fault.Kind { return fault.Invalid }

func (e *AmbiguousError) Error() string {
	return "this location has backups of several databases: " + strings.Join(e.Databases, ", ") +
		". Choose a source database by name or ID, or give the folder of one backup"
}
