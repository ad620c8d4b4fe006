package iometrics

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// FormatError reports a file that is not a recording in this format, or is incomplete.
type FormatError struct {
	Line   int // 1-based
	Reason string
}

// Kind returns fault.Invalid, because the caller supplied the wrong file.
func (*FormatError) Kind() fault.Kind { return fault.Invalid }

func (e *FormatError) Error() string {
	return fmt.Sprintf("no recording of I/O: line %d: %s", e.Line, e.Reason)
}
