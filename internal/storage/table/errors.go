package table

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// corruptRow returns the error for a row that cannot be read.
func corruptRow(table string, rowID uint64, reason string) error {
	return fault.Errorf(fault.Corrupt, "table %q: row %#x is corrupt: %s", table, rowID, reason)
}

// CorruptIndexError reports an index that is inconsistent with the rows. Check yields it, and so
// does a read that follows a dangling index entry.
type CorruptIndexError struct {
	Table, Index string
	Key          []byte // key of the index entry
	Reason       string
}

func (e *CorruptIndexError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptIndexError) Error() string {
	return fmt.Sprintf("table %q: index %q, key %q: %s", e.Table, e.Index, e.Key, e.Reason)
}

// DuplicateKeyError reports a put that was rejected because another row has the same key in a
// unique index. Nothing was written.
type DuplicateKeyError struct {
	Table, Index string
	Key          []byte
}

func (e *DuplicateKeyError) Kind() fault.Kind { return fault.Conflict }

func (e *DuplicateKeyError) Error() string {
	return fmt.Sprintf("table %q: another row has the key %q in the unique index %q", e.Table, e.Key, e.Index)
}
