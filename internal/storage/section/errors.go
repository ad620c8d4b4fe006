package section

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// NoRowError reports a row ID that refers to no row. The ID is either stale or was read from
// corrupt data.
type NoRowError struct{ ID RowID }

// Kind returns fault.Corrupt, because row IDs are stored only in the index trees of a table, which
// must be consistent with the rows.
func (e *NoRowError) Kind() fault.Kind { return fault.Corrupt }

func (e *NoRowError) Error() string { return fmt.Sprintf("no row %v", e.ID) }

// RowSizeError reports a row longer than RowBytesMax.
type RowSizeError struct{ Bytes int }

func (e *RowSizeError) Kind() fault.Kind { return fault.TooLarge }

func (e *RowSizeError) Error() string {
	return fmt.Sprintf("row of %d bytes exceeds the limit of %d", e.Bytes, RowBytesMax)
}

// CorruptError reports a malformed page in a section, or a State that does not match its pages.
type CorruptError struct {
	Page   page.No // zero if the problem is not specific to one page
	Reason string
}

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string {
	if e.Page == 0 {
		return "sections: " + e.Reason
	}
	return fmt.Sprintf("section page %d: %s", e.Page, e.Reason)
}

func newCorruptError(no page.No, reason string) error { return &CorruptError{Page: no, Reason: reason} }
