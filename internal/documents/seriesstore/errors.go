package seriesstore

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CorruptError reports stored data that no method of Store can have written.
type CorruptError struct {
	Where     string // name of the table or tree
	SeriesKey string // see seriesrow.AppendSeriesKey
	Reason    string
}

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string {
	return fmt.Sprintf("%s, series %q: %s", e.Where, e.SeriesKey, e.Reason)
}
