package inverted

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// FormatError reports stored data that is not in the format of this package.
type FormatError struct{ What, Reason string }

func (*FormatError) Kind() fault.Kind { return fault.Corrupt }

func (e *FormatError) Error() string { return fmt.Sprintf("index: %s: %s", e.What, e.Reason) }

var errMalformedTerm = &FormatError{What: "term", Reason: "invalid encoding"}

// RowError reports an entry of a document that cannot be indexed. Writer.Put then buffers no part
// of that document. Writer.Flush also returns a RowError, with an empty ID, if the batch or the
// index exceeds a limit.
type RowError struct {
	ID, Field, Reason string
	TooLarge          bool // a limit was exceeded, as opposed to invalid data
}

func (e *RowError) Kind() fault.Kind {
	if e.TooLarge {
		return fault.TooLarge
	}
	return fault.Invalid
}

func (e *RowError) Error() string {
	if e.Field == "" {
		return fmt.Sprintf("document %q cannot be indexed: %s", e.ID, e.Reason)
	}
	return fmt.Sprintf("field %q of document %q cannot be indexed: %s", e.Field, e.ID, e.Reason)
}

// BudgetError reports a search that was aborted because it scanned too many terms. Terms is the
// limit that it exceeded.
type BudgetError struct{ Terms int }

func (*BudgetError) Kind() fault.Kind { return fault.TooLarge }

func (e *BudgetError) Error() string {
	return fmt.Sprintf("the query was aborted after scanning %d index terms: use a narrower range, fewer values, or a prefix",
		e.Terms)
}

// QueryError reports a query that the index cannot evaluate.
type QueryError struct {
	Field  string
	Reason string
}

func (*QueryError) Kind() fault.Kind { return fault.Invalid }

func (e *QueryError) Error() string {
	if e.Field == "" {
		return e.Reason
	}
	return fmt.Sprintf("field %q: %s", e.Field, e.Reason)
}
