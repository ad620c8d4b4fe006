package compression

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CorruptError reports an inconsistent registry, or a value whose dictionary is newer than the
// snapshot containing the value.
type CorruptError struct {
	Dictionary uint32 // 0 if the error is not about one dictionary
	Reason     string
}

func (*CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string {
	if e.Dictionary == 0 {
		return "registry of dictionaries is corrupt: " + e.Reason
	}
	return fmt.Sprintf("dictionary %d: %s", e.Dictionary, e.Reason)
}

// NameError reports a name that is empty or too long.
type NameError struct{ Bytes int }

func (*NameError) Kind() fault.Kind { return fault.Invalid }

func (e *NameError) Error() string {
	return fmt.Sprintf("name of compressed values has %d bytes: must have 1 to 512", e.Bytes)
}
