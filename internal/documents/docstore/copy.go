package docstore

import (
	"slices"

	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
)

// CopyParts returns the tables and trees that storage.Copy needs to copy the store into another
// environment. The copy has identical IDs, etags, change vectors, times, tombstones and counts.
func CopyParts() []storage.Part {
	return slices.Concat(compression.CopyParts(), revision.CopyParts(), []storage.Part{
		newDocumentsTable().Part(), newTombstonesTable().Part(),
		storage.TreePart(collectionsTree), storage.TreePart(departuresTree), storage.TreePart(lastDeparturesTree),
		storage.TreePart(storeTree),
		newConflictsTable().Part(), storage.TreePart(conflictCountsTree),
		storage.TreePart(schedules[Expiration].tree), storage.TreePart(schedules[Refresh].tree),
		storage.TreePart(schedules[Archival].tree),
	})
}
