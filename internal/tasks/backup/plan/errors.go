package plan

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// NoPointError reports that what was asked for cannot be restored.
type NoPointError struct {
	Reason        string
	Cause         error  // the file that is in the way, if one is known
	Before, After *Point // the nearest restore points, if there are any
}

// Kind is NotFound.
func (*NoPointError) Kind() fault.Kind { return fault.NotFound }

func (e *NoPointError) Unwrap() error { return e.Cause }

func (e *NoPointError) Error() string {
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

// AmbiguousError reports a location with backups of several databases, of which none was chosen.
type AmbiguousError struct {
	Databases []string // for people
}

// Kind is Invalid.
func (*AmbiguousError) Kind() fault.Kind { return fault.Invalid }

func (e *AmbiguousError) Error() string {
	return "this location has backups of several databases: " + strings.Join(e.Databases, ", ") +
		". Choose a source database by name or ID, or give the folder of one backup"
}
