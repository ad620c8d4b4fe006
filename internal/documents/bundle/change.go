package bundle

import (
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
)

// IsLate reports whether another replica may know every write in the change's vector and still lack
// the change. Replication normally skips a change whose writes the receiver knows, but cannot rely
// on that for a late change.
//
// A change is late if its row was written without a new write in its change vector. That is the
// case for a revision that was imported, or saved after its version of the document was replaced,
// and for the result of merging two versions on this replica. Any conflicting version may be such a
// result.
func (c *Change) IsLate() bool {
	return c.Kind == Conflicts ||
		(c.Kind == Documents || c.Kind == Tombstones || c.Kind == Revisions) &&
			docrow.HasAnyFlag(c.Row.Field(docrow.FieldFlags), docrow.Late)
}

// BeginsCommand reports whether everything written before the change belongs to other commands.
// Replication uses such boundaries to apply all writes of a command atomically. Only some rows are
// marked, so a false result does not prove that the change continues a command.
//
// The revision of a marked row repeats the mark, which counts only after that row was replaced.
func (c *Change) BeginsCommand() bool {
	switch c.Kind {
	case Documents, Tombstones, Revisions, Conflicts, RemovedRevisions:
		return docrow.HasAnyFlag(c.Row.Field(docrow.FieldFlags), docrow.BeginsCommand)
	default:
		return false
	}
}

// VectorText returns the stored change vector of the change. The result points into the row.
func (c *Change) VectorText() []byte {
	switch c.Kind {
	case Receipts:
		return c.Row.Field(receipt.FieldPosition)
	case Counters:
		return c.Row.Field(countrow.FieldVector)
	case TimeSeries:
		return c.Row.Field(seriesrow.FieldVector)
	case DeletedRanges:
		return c.Row.Field(seriesrow.FieldDeletedVector)
	default:
		return c.Row.Field(docrow.FieldVector)
	}
}

// DocumentID returns the ID of the document that the change belongs to. c.Kind must be one of the
// External kinds. For counters and time series, the ID is in lower case.
func (c *Change) DocumentID() string { return rowDocumentID(c.Kind, &c.Row) }
