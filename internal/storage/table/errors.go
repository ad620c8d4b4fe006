package table

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CorruptRowError reports stored bytes that are not a row of this table. A row of the table that
// fails its checksum is reported as a *row.CorruptError instead.
type CorruptRowError struct {
	Table  string
	RowID  uint64 // 0 if unknown
	Reason string
}

func (e *CorruptRowError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptRowError) Error() string {
	return fmt.Sprintf("table %q: row %#x is corrupt: %s", e.Table, e.RowID, e.Reason)
}

// CorruptIndexError reports an index that is inconsistent with the rows. Check yields it, and so
// does a read that follows an index entry that points to no row.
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

// TooLargeError reports a put that was rejected because the row or one of its keys exceeds its size
// limit. Nothing was written.
type TooLargeError struct {
	Table      string
	What       string // "row", or the name of an index
	Bytes, Max int
}

func (e *TooLargeError) Kind() fault.Kind { return fault.TooLarge }

func (e *TooLargeError) Error() string {
	if e.What == "row" {
		return fmt.Sprintf("table %q: a row of %d bytes passes the bound of %d", e.Table, e.Bytes, e.Max)
	}
	return fmt.Sprintf("table %q: a key of %d bytes for index %q passes the bound of %d", e.Table, e.Bytes, e.What, e.Max)
}
