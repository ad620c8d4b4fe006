package clusterapi

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// noRecordError reports a request for the record of a database that does not exist. Clients turn it
// into a null record.
type noRecordError struct{ name string }

func (e *noRecordError) Kind() fault.Kind { return fault.NotFound }

func (e *noRecordError) Error() string { return fmt.Sprintf("database %q does not exist", e.name) }
