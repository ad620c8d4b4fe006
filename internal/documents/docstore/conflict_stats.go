package docstore

import (
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// ConflictRevisionStats returns the number and the total row size of the revisions that were saved
// from conflicts. It scans all revisions, and aborts if checkCanceled returns an error.
func (s *Store) ConflictRevisionStats(tx storage.Tx, checkCanceled func() error) (count, bytes int64, err error) {
	for row, err := range s.revisions.Ascend(tx, etagIndex, etagKey(nil, 0)) {
		if err == nil {
			err = checkCanceled()
		}
		if err != nil {
			return 0, 0, err
		}
		if docrow.HasAnyFlag(row.Field(fieldFlags), Conflicted) {
			count++
			bytes += int64(len(row.Bytes()))
		}
	}
	return count, bytes, nil
}
