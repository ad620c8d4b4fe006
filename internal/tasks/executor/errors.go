package executor

import (
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/index"
)

// StaleError reports an index that did not catch up within the timeout.
type StaleError struct {
	Index   string
	Timeout time.Duration
}

func (*StaleError) Kind() fault.Kind { return fault.Timeout }

func (e *StaleError) Error() string {
	return fmt.Sprintf("index %q is still stale after %s", e.Index, e.Timeout)
}

// NotBuiltError reports an auto-index that a query cannot do without, and whose first build has not
// ended within the timeout.
type NotBuiltError struct{ Progress index.BuildProgress }

func (*NotBuiltError) Kind() fault.Kind { return fault.Timeout }

func (e *NotBuiltError) Error() string {
	return e.Progress.String() + "; the query needs it, so try again later, or wait longer for non-stale results"
}

// MapReduceError reports a patch or delete by a query that returns map-reduce results instead of
// documents.
type MapReduceError struct{ Index string }

func (*MapReduceError) Kind() fault.Kind { return fault.Invalid }

func (e *MapReduceError) Error() string {
	return fmt.Sprintf("the query on %q returns aggregates or map-reduce results, which cannot be patched or deleted: query a collection or a map index, without aggregates", e.Index)
}
