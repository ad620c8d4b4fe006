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

// RestoreVersion adds a version that a document had elsewhere, when it was in conflict there; see AddConflict for what v holds. Like all that comes from elsewhere it is written now, and
// keeps its time: its change vector says that nobody else knows of it, whatever v.ChangeVector is. Where there is no document it becomes that.
//
// False: this very version is here, or the document is deleted here as well as there. Then nothing was written.
func (s *Store) RestoreVersion(tx *storage.WriteTx, v Version) (bool, error) {
	v.Origin = Origin{} // it refers to change vectors of another database
	in := Put{ID: v.ID, Data: v.Data, Separator: NoSeparator, Restored: Restored{At: v.LastModified}}
	w := s.startVersion(tx, &v)
	if w.err == nil && !w.exists && !w.conflicted && !v.Deleted {
		_ = w.done()
		_, err := s.Put(tx, in)
		return err == nil, err
	}
	if !w.exists && !w.conflicted || w.isHere(&v) {
		return false, w.done()
	}
	for n := 1; ; n++ {
		vector := changevector.Vector{}.With(s.tag, w.state.etag+1, s.furtherID(n))
		at := w.compareVersions(vector)
		if w.err != nil || at.conflicts && at.older == nil {
			v.ChangeVector = vector.String()
			return w.join(v, at)
		}
	}
}

// furtherID returns a database id for versions of which this store does not know who wrote them. Each version of a document needs one of its own, as nobody may take one for a newer state of another. So there
// are as many as a document has versions, the same for all documents: change vectors must not grow with each import.
func (s *Store) furtherID(n int) string {
	sum := sha256.Sum256([]byte(s.databaseID + "/" + strconv.Itoa(n)))
	return base64.RawStdEncoding.EncodeToString(sum[:16])
}

// isHere reports whether the document that is there, or one of its versions, has the time and the text of v.
func (w *write) isHere(v *Version) bool {
	if w.exists {
		return w.err == nil && !v.Deleted && w.isOf(v.LastModified) && w.isUnchanged()
	}
	_, here := w.versionOf(v.LastModified)
	return here
}

// versionOf returns the change vector of the version that was written at that time, with the text of the given document.
func (w *write) versionOf(at time.Time) (vector []byte, ok bool) {
	if w.err != nil || !w.conflicted {
		return nil, false
	}
	for row, err := range w.versions() {
		if w.err = err; err != nil {
			return nil, false
		}
		if int64(binary.BigEndian.Uint64(row.Field(fieldTime))) == ticksOf(at) && bytes.Equal(row.Field(fieldData), w.given.data) {
			return bytes.Clone(row.Field(fieldVector)), true
		}
	}
	return nil, false
}
