package docrow

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// CorruptError reports a stored row or count that the store cannot have written.
type CorruptError struct {
	Where  string // the table or tree
	Key    string // the key of the damaged entry
	Reason string
}

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string {
	return fmt.Sprintf("%s, key %q: %s", e.Where, e.Key, e.Reason)
}

// CorruptRow returns the error for a damaged row of the named table.
func CorruptRow(tableName string, r *row.Row, reason string) error {
	return &CorruptError{Where: tableName, Key: string(r.Field(FieldKey)), Reason: reason}
}

// CheckLengths verifies that the fixed-length fields of a row can be read.
func CheckLengths(tableName string, r *row.Row) error {
	if reason := LengthProblem(r); reason != "" {
		return CorruptRow(tableName, r, reason)
	}
	return nil
}
