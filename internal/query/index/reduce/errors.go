package reduce

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CorruptError reports stored data that is not in the format of this package. The index must be
// rebuilt.
type CorruptError struct {
	Tree   string
	Group  GroupID // 0 if the error concerns no particular group
	Reason string
}

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string {
	if e.Group == 0 {
		return fmt.Sprintf("%s: %s", e.Tree, e.Reason)
	}
	return fmt.Sprintf("%s, group %d: %s", e.Tree, e.Group, e.Reason)
}
