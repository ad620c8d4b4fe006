package docstore

import (
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
)

// Ids that end with a slash are completed with etag and tag. A copy that begins empty under a tag that another one has had would make the same ids again, and overwrite
// their documents. So its etags skip past all that it hears of from its predecessors.

// formerEtagMax is more than any copy has counted: a higher etag was made up, and following it could use up all numbers.
const formerEtagMax = 1 << 53

// formerEtag returns the highest etag in v of an earlier copy with the tag of this one.
func (s *Store) formerEtag(v changevector.Vector) (etag int64) {
	_, id := s.Owner()
	for _, e := range v {
		if e.Tag == s.tag && e.DatabaseID != id && e.Etag < formerEtagMax {
			etag = max(etag, e.Etag)
		}
	}
	return etag
}

// succeed makes the next etag higher than those in v of earlier copies with this tag.
func (s *Store) succeed(tx *storage.WriteTx, v changevector.Vector) error {
	former := s.formerEtag(v)
	if former == 0 {
		return nil
	}
	w := s.startWrite(tx, verbApply, Any())
	if w.err == nil && w.state.isNew() {
		w.err = markTracked(tx)
	}
	if former > w.state.etag {
		w.state.etag = former
		w.putState()
	}
	return w.done()
}
