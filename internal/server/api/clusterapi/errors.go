package clusterapi

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// noRecordError reports a database that is asked for by name and is not there: to clients the record is null then.
type noRecordError struct{ name string }

func (e *noRecordError) Kind() fault.Kind { return fault.NotFound }

func (e *noRecordError) Error() string { return fmt.Sprintf("database %q does not exist", e.name) }
