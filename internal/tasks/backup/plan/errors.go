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

// ambiguousSource returns the error for a location that has backups of several databases.
func ambiguousSource(databases []string) error {
	return fault.Errorf(fault.Invalid,
		"this location has backups of several databases: %s. Choose a source database by name or ID, or "+
			"give the folder of one backup",
		strings.Join(databases, ", "))
}
