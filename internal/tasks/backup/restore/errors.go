package restore

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// InvalidError reports a request that cannot be honored as it is.
type InvalidError struct{ Reason string }

// Kind is Invalid.
func (*InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string { return e.Reason }

// Invalidf returns an *InvalidError.
func Invalidf(format string, args ...any) error { return &InvalidError{fmt.Sprintf(format, args...)} }

// listed joins names for an error.
func listed(names []string) string {
	text := strings.Join(names[:min(len(names), namedMax)], ", ")
	if more := len(names) - namedMax; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
