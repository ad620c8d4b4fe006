package bundle

import (
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/unique"
	"github.com/rookerydb/rookery/internal/storage"
)

// Check and CopyParts must cover all data of a database, so a new extension must be added to both.

// Check verifies all stored data and yields an error for each inconsistency. It continues after
// each error.
func (s *Store) Check(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		for _, part := range []iter.Seq[error]{
			s.Store.Check(tx),
			s.series.Check(tx),
			s.attachments.Check(tx, s.revisionLists(tx)),
			s.checkAttachmentLists(tx),
			s.checkCounters(tx),
			s.checkConsumers(tx),
			s.receipts.Check(tx),
			unique.Check(tx, s.Store),
		} {
			for problem := range part {
				if !yield(problem) {
					return
				}
			}
		}
	}
}

// CopyParts returns the tables and trees that storage.Copy needs to copy the store into another
// environment. The copy fails if it finds data that is not listed.
func CopyParts() []storage.Part {
	return slices.Concat(
		docstore.CopyParts(),
		seriesstore.CopyParts(),
		attachment.CopyParts(),
		blob.CopyParts(),
		counter.CopyParts(),
		receipt.CopyParts(),
		unique.CopyParts(),
		[]storage.Part{
			storage.TreePart(consumersTree), storage.TreePart(positionsTree), storage.TreePart(bookmarksTree),
			storage.TreePart(destinationsTree),
		},
	)
}
