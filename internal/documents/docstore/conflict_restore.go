package docstore

import (
	"crypto/sha256"
	"encoding/base64"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// RestoreVersion adds a conflicting version imported from another database; see AddConflict for the
// fields of v that it uses. Like every import it is a new write that keeps its original time. It
// ignores v.ChangeVector, and assigns a vector that is concurrent with all local versions. If the
// document does not exist, the version becomes the document.
//
// It returns false and writes nothing if the same version is already stored, or if v is a delete
// and the document does not exist.
func (s *Store) RestoreVersion(tx *storage.WriteTx, v Version) (bool, error) {
	v.Origin, v.ChangeVector = Origin{}, "" // Both refer to the writes of another database.
	w, added, err := s.startVersion(tx, &v)
	defer w.release()
	switch {
	case err != nil || findImported(&w.old, added) != nil || v.Deleted && !w.old.Exists():
		return false, err
	case !w.old.Exists():
		options := RestoreOptions{At: v.LastModified}
		_, err := s.Put(tx, Put{ID: v.ID, Data: v.Data, Source: version.Import, Separator: NoSeparator, Restore: options})
		return err == nil, err
	}
	for n := 1; ; n++ {
		added.Vector = changevector.Vector{}.With(s.tag, w.state.etag+1, syntheticID(s.databaseID, n)).AppendText(nil)
		version.Conflict(&w.change, &w.old, added)
		if w.change.Action == version.AddConflict && w.change.ReplacedConflicts == nil {
			err := w.apply()
			return err == nil, err
		}
	}
}

// syntheticID returns the nth database ID for versions whose writer is unknown. Each version of a
// document needs its own ID, so that no version appears to descend from another. All documents
// share the same sequence of IDs, so that change vectors do not grow with each import.
func syntheticID(replicaID string, n int) string {
	sum := sha256.Sum256([]byte(replicaID + "/" + strconv.Itoa(n)))
	return base64.RawStdEncoding.EncodeToString(sum[:16])
}
