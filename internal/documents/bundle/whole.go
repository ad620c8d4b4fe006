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
	"github.com/rookerydb/rookery/internal/storage"
)

// What is done to all that a database keeps: a new extension adds a line to each.

// Check walks over everything and yields what is not as the methods of Store leave it. It goes on after each problem.
func (s *Store) Check(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		for _, part := range []iter.Seq[error]{
			s.Store.Check(tx),
			s.series.Check(tx),
			s.attachments.Check(tx, s.revisionLists(tx)),
			s.checkLists(tx),
			s.checkCounters(tx),
			s.checkConsumers(tx),
			s.receipts.Check(tx),
		} {
			for problem := range part {
				if !yield(problem) {
					return
				}
			}
		}
	}
}

// CopyParts says how all that a store keeps is copied into another environment; see storage.Copy. A copy refuses what it does not know.
func CopyParts() []storage.Part {
	return slices.Concat(
		docstore.CopyParts(),
		seriesstore.CopyParts(),
		attachment.CopyParts(),
		blob.CopyParts(),
		counter.CopyParts(),
		receipt.CopyParts(),
		[]storage.Part{storage.TreePart(consumersTree), storage.TreePart(positionsTree), storage.TreePart(bookmarksTree), storage.TreePart(destinationsTree)},
	)
}
