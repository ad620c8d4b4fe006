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

// Refusals maps the index of a change in the batch to the reason why it cannot be sent.
type Refusals map[int]error

// Err returns a *load.RefusedError, or nil if r is empty. loaded is set if the broker has accepted
// the other changes.
func (r Refusals) Err(loaded bool) error {
	if len(r) == 0 {
		return nil
	}
	return &load.RefusedError{Changes: r, OthersLoaded: loaded, Err: r[slices.Min(slices.Collect(maps.Keys(r)))]}
}
