package bundle

import (
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
)

// IsLate tells whether others may have all writes in the change vector of a change, and yet not this: it keeps an old state, or is what two versions became here. Any version in conflict may be that.
func (c *Change) IsLate() bool {
	return c.Kind == Conflicts || (c.Kind == Documents || c.Kind == Tombstones || c.Kind == Revisions) && docrow.Is(c.Row.Field(docrow.FieldFlags), docrow.Late)
}

// BeginsCommand tells whether all that was written before a change belongs to other commands. It may be false for one of which that is true.
func (c *Change) BeginsCommand() bool {
	switch c.Kind {
	case Documents, Tombstones, Revisions, Conflicts, RemovedRevisions:
		return docrow.Is(c.Row.Field(docrow.FieldFlags), docrow.Begins)
	default:
		return false
	}
}

// VectorText returns the change vector of a change as it is stored, in place.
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

// DocumentID returns the id of the document that a change of one of the External kinds belongs to. Counters and time series have it in lower case.
func (c *Change) DocumentID() string { return ownerOf(c.Kind, &c.Row) }
