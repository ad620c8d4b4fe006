package cloudevent

import (
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Invalidf returns an error of kind fault.Invalid.
func Invalidf(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, format, args...)
}

// Refusals are the reasons why changes cannot be sent, by their index in the batch.
type Refusals map[int]error

// Err returns a *load.RefusedError, or nil if there are none. loaded says that the broker has the other changes.
func (r Refusals) Err(loaded bool) error {
	if len(r) == 0 {
		return nil
	}
	return &load.RefusedError{Changes: r, Loaded: loaded, Err: r[slices.Min(slices.Collect(maps.Keys(r)))]}
}
