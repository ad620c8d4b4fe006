package cloudevent

import (
	"fmt"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// InvalidError reports a definition or a connection string that a broker cannot work with.
type InvalidError struct{ Why string }

// Kind implements the fault package's contract.
func (e *InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string { return e.Why }

// Invalidf returns an *InvalidError.
func Invalidf(format string, args ...any) error { return &InvalidError{fmt.Sprintf(format, args...)} }

// Refusals are the reasons why changes cannot be sent, by their index in the batch.
type Refusals map[int]error

// Err returns a *load.RefusedError, or nil if there are none. loaded says that the broker has the other changes.
func (r Refusals) Err(loaded bool) error {
	if len(r) == 0 {
		return nil
	}
	return &load.RefusedError{Changes: r, Loaded: loaded, Err: r[slices.Min(slices.Collect(maps.Keys(r)))]}
}
