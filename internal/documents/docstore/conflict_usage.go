package docstore

import (
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// ConflictRevisions counts the revisions that conflicts have left, and the bytes of their rows. It reads all revisions, and ends when stop returns an error.
func (s *Store) ConflictRevisions(tx storage.Tx, stop func() error) (count, bytes int64, err error) {
	for row, err := range s.revisions.Ascend(tx, etagIndex, etagKey(nil, 0)) {
		if err == nil {
			err = stop()
		}
		if err != nil {
			return 0, 0, err
		}
		if docrow.Is(row.Field(fieldFlags), Conflicted) {
			count++
			bytes += int64(len(row.Bytes()))
		}
	}
	return count, bytes, nil
}
