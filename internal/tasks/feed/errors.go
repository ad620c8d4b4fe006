package feed

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// StartError reports an invalid starting point.
type StartError struct {
	From  string
	Cause error // the error from parsing From as a change vector; nil if it does not resemble one
}

func (e *StartError) Kind() fault.Kind { return fault.Invalid }

func (e *StartError) Error() string {
	text := fmt.Sprintf("%.200q is not a starting point: use %s, %s, a change vector, or a time such as 2026-01-31T12:00:00Z",
		e.From, BeginningOfTime, LastDocument)
	if e.Cause != nil {
		text += fmt.Sprintf(" (%v)", e.Cause)
	}
	return text
}

// PositionError reports a position that cannot be decoded.
type PositionError struct{ Reason string }

func (e *PositionError) Kind() fault.Kind { return fault.Corrupt }

func (e *PositionError) Error() string {
	return "the saved position cannot be read (" + e.Reason + "): set a new starting point"
}
