package iometrics

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// FormatError reports that the input of ReadExport is not a valid export file, or is truncated.
type FormatError struct {
	Line   int // 1-based
	Reason string
}

// Kind returns fault.Invalid, because the caller supplied the wrong file.
func (*FormatError) Kind() fault.Kind { return fault.Invalid }

func (e *FormatError) Error() string {
	return fmt.Sprintf("invalid I/O recording: line %d: %s", e.Line, e.Reason)
}
