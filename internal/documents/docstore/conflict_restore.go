package docstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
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
	v.Origin = Origin{} // the origin refers to change vectors of another database
	in := Put{ID: v.ID, Data: v.Data, Separator: NoSeparator, Restore: RestoreOptions{At: v.LastModified}}
	w := s.startVersion(tx, &v)
	if w.err == nil && !w.exists && !w.conflicted && !v.Deleted {
		_ = w.finish()
		_, err := s.Put(tx, in)
		return err == nil, err
	}
	if !w.exists && !w.conflicted || w.hasVersion(&v) {
		return false, w.finish()
	}
	for n := 1; ; n++ {
		vector := changevector.Vector{}.With(s.tag, w.state.etag+1, syntheticID(s.databaseID, n))
		rel := w.compareVersions(vector)
		if w.err != nil || rel.addsConflict && rel.replacedEtags == nil {
			v.ChangeVector = vector.String()
			return w.addConflict(v, rel)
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

// hasVersion reports whether the stored document, or one of its conflicting versions, has the time
// and the body of v.
func (w *write) hasVersion(v *Version) bool {
	if w.exists {
		return w.err == nil && !v.Deleted && w.wasModifiedAt(v.LastModified) && w.isUnchanged()
	}
	_, found := w.findVersion(v.LastModified)
	return found
}

// findVersion returns the change vector of the conflicting version that has the given time and the
// body of the input document.
func (w *write) findVersion(at time.Time) (vector []byte, ok bool) {
	if w.err != nil || !w.conflicted {
		return nil, false
	}
	for row, err := range w.versions() {
		if w.err = err; err != nil {
			return nil, false
		}
		if int64(binary.BigEndian.Uint64(row.Field(fieldTime))) == timeToTicks(at) && bytes.Equal(row.Field(fieldData), w.input.data) {
			return bytes.Clone(row.Field(fieldVector)), true
		}
	}
	return nil, false
}
