package bundle

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// MissingConsumerError reports a consumer of the change feed that is not registered.
type MissingConsumerError struct{ Name string }

func (e *MissingConsumerError) Kind() fault.Kind { return fault.NotFound }

func (e *MissingConsumerError) Error() string {
	return fmt.Sprintf("change feed consumer %q does not exist", e.Name)
}
