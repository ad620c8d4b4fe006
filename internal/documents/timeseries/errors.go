package timeseries

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// InvalidError reports an invalid entry, name, policy or query.
type InvalidError struct{ Reason string }

func (e *InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string { return e.Reason }

func invalidf(format string, args ...any) error {
	return &InvalidError{Reason: fmt.Sprintf(format, args...)}
}

// LimitError reports that a limit was exceeded.
type LimitError struct {
	What     string // in the plural, such as "values in an entry"
	Got, Max int
}

func (e *LimitError) Kind() fault.Kind { return fault.TooLarge }

func (e *LimitError) Error() string {
	return fmt.Sprintf("%d %s: at most %d are allowed", e.Got, e.What, e.Max)
}

// CorruptError reports bytes that are not a valid segment.
type CorruptError struct {
	Off    int // byte offset in the segment
	Reason string
}

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string {
	return fmt.Sprintf("segment damaged at byte %d: %s", e.Off, e.Reason)
}
