package seriesstore

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CorruptError reports stored data that no method of Store can have written.
type CorruptError struct {
	Where string // name of the table or tree
	Place string // see seriesrow.AppendSeriesKey
	Why   string
}

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string {
	return fmt.Sprintf("%s, series %q: %s", e.Where, e.Place, e.Why)
}
