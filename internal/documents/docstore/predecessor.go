package docstore

import (
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
)

// IDs that end with a slash are completed with the etag and the node tag. A replica that starts
// empty under an earlier replica's tag would generate the same IDs again, and overwrite those
// documents. It therefore advances its etags past every etag of its predecessors that it sees.

// predecessorEtagMax is higher than any real etag. A higher one is forged, and skipping to it could
// exhaust the etags.
const predecessorEtagMax = 1 << 53

// predecessorEtag returns the highest etag in v of an earlier replica with this replica's tag.
func (s *Store) predecessorEtag(v changevector.Vector) (etag int64) {
	_, id := s.LastWriter()
	for _, e := range v {
		if e.Tag == s.tag && e.DatabaseID != id && e.Etag < predecessorEtagMax {
			etag = max(etag, e.Etag)
		}
	}
	return etag
}

// skipPredecessorEtags makes the next etag higher than any etag in v of an earlier replica with
// this replica's tag.
func (s *Store) skipPredecessorEtags(tx *storage.WriteTx, v changevector.Vector) error {
	highest := s.predecessorEtag(v)
	if highest == 0 {
		return nil
	}
	w, err := s.startWrite(tx)
	defer w.release()
	if err != nil {
		return err
	}
	w.state.etag = max(w.state.etag, highest)
	return w.saveEtags()
}
