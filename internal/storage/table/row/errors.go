package row

import "github.com/rookerydb/rookery/internal/base/fault"

// CorruptError reports bytes that are not a valid row.
type CorruptError struct{ Reason string }

func (*CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string { return "row is corrupt: " + e.Reason }
