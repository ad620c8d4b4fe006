package counter

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// OverflowError reports an increment that would overflow 64 bits. Value is the current total of the
// counter, and Delta is the rejected increment. Nothing was written.
type OverflowError struct {
	Name         string
	Value, Delta int64
}

func (e *OverflowError) Kind() fault.Kind { return fault.Invalid }

func (e *OverflowError) Error() string {
	return fmt.Sprintf("counter %q has the value %d and cannot be changed by %d: it would overflow a 64-bit integer",
		e.Name, e.Value, e.Delta)
}
