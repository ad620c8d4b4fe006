package reduce

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CorruptError reports what this package cannot have written. The index must be built anew.
type CorruptError struct {
	Tree  string
	Group Group // 0 when none is meant
	Why   string
}

// Kind implements the fault package's contract.
func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string {
	if e.Group == 0 {
		return fmt.Sprintf("%s: %s", e.Tree, e.Why)
	}
	return fmt.Sprintf("%s, group %d: %s", e.Tree, e.Group, e.Why)
}
