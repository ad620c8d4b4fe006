package docstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// What the store does for versions that come from databases outside its group (docs/adr/0101).

// SetExternal says whether the database exchanges changes with others outside its group. Its writes then leave what those need, as they do for other copies.
func (s *Store) SetExternal(external bool) { s.external.Store(external) }

// isShared tells whether others get what is written here, and take writes as well.
func (s *Store) isShared() bool { return s.grouped.Load() || s.external.Load() }

// judgeArrival decides about a version from outside that is not new. It is false for one that is.
//
// The sender knows nothing of what is settled here, so a tombstone counts as long as it is there. After that, what this group has written itself is still recognized.
func (w *write) judgeArrival(origin Origin, vector, previous changevector.Vector) (isOld bool) {
	if !w.exists && !w.wasDeleted && !w.conflicted {
		known, err := w.store.Known(w.tx)
		w.err = err
		if !origin.IsZero() { // a change of the lists does not bring back a body that was deleted here
			vector, _ = changevector.Parse(origin.Vector)
		}
		return err != nil || hasWrites(known, vector) && !planted.Is(planted.ReviveOwn)
	}
	if !w.conflicted {
		return hasWrites(previous, vector)
	}
	for row, err := range w.versions() {
		var there changevector.Vector
		if err == nil {
			there, err = changevector.Parse(string(row.Field(fieldVector)))
		}
		if w.err = err; err != nil || hasWrites(there, vector) {
			return true
		}
	}
	return false
}

// Sender is what is known of the group that a version comes from.
type Sender struct {
	Has        int64 // it has got the changes of this copy up to this etag
	InConflict bool  // it has other versions beside this one
}

// isMadeAnew tells whether a version from outside lacks the writes of the tombstone here although its group has had that. Then it was forgotten there before the document was written
// again, and counts as forgotten here, too. A conflict would outlast it: the sender's next writes would all lack them. If the two are concurrent after all, their merge follows.
func (w *write) isMadeAnew(sender Sender, vector, previous changevector.Vector) bool {
	if !w.wasDeleted || sender.InConflict {
		return false
	}
	row, _, err := w.store.tombstones.Get(w.tx, w.key)
	if w.err = err; err != nil {
		return false
	}
	fingerprint := changevector.Fingerprint(previous.Version())
	hasHadBoth := func(e changevector.Entry) bool {
		return e.Tag == changevector.HolderTag && previous.Etag(e.Tag, e.DatabaseID) == fingerprint
	}
	if docrow.Etag(&row) > sender.Has && !slices.ContainsFunc(vector, hasHadBoth) {
		return false
	}
	may, err := w.store.Forgettable(w.tx) // else other copies would see a conflict
	if w.err = err; err != nil {
		return false
	}
	isSettled, err := may(w.previous)
	w.err = err
	return isSettled
}

// hasWrites tells whether all writes in v are in known, wherever they were made.
func hasWrites(known, v changevector.Vector) bool {
	order := changevector.CompareVersions(v, known)
	return order == changevector.Before || order == changevector.Equal
}

// mergeStates merges the vectors of two states of a document. Of holders only those stay whose fingerprint may be that of the result.
func mergeStates(a, b changevector.Vector) changevector.Vector {
	merged := changevector.Merge(a, b)
	if !merged.HasCrossed() {
		return merged
	}
	fingerprint := changevector.Fingerprint(merged.Version())
	return slices.DeleteFunc(merged, func(e changevector.Entry) bool { return e.Tag == changevector.HolderTag && e.Etag != fingerprint })
}

// decisionsIn returns how far the decisions of clusters have come in two vectors. Indexes of different clusters cannot be compared, but their sum grows with each decision, and is the
// same in all groups.
//
// A restored database also has indexes of two logs, and the original's may be the higher ones.
// Builds before cluster version 6 compare only the highest, and all replicas must pick the same
// winner, so the sum applies to them from that version on.
func (s *Store) decisionsIn(a, b changevector.Vector) (inA, inB int64) {
	if !s.StoresOrigins() && !a.HasCrossed() && !b.HasCrossed() || planted.Is(planted.RankOwnDecisions) {
		return decisionIn(a), decisionIn(b)
	}
	isWrite := func(e changevector.Entry) bool { return e.Tag != changevector.ForeignDecisionTag }
	return slices.DeleteFunc(a.Version(), isWrite).Sum(), slices.DeleteFunc(b.Version(), isWrite).Sum()
}

// isSameVersion tells whether two texts of change vectors have the same writes.
func isSameVersion(a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}
	x, errA := changevector.Parse(string(a))
	y, errB := changevector.Parse(string(b))
	return errA == nil && errB == nil && changevector.CompareVersions(x, y) == changevector.Equal
}

// savedVersion is savedAs for a revision that has the same writes under another text: it, or the one that is sought, has come from outside.
func (s *Store) savedVersion(tx storage.Tx, id, text []byte) (found *table.Row, ok bool, err error) {
	vector, err := changevector.Parse(string(text))
	if err != nil {
		return nil, false, err
	}
	known, err := s.Known(tx)
	if err != nil {
		return nil, false, err
	}
	key, version := append(bytes.Clone(id), 0), vector.Version()
	if vector.Local().Version().Sum() > 0 || len(changevector.Least(version, known.Version())) > 0 {
		return s.recentVersion(tx, key, version)
	}
	if len(version) == 0 {
		return nil, false, nil
	}
	for row, err := range s.revisions.AscendPrefix(tx, vectorIndex, version.AppendText(nil)) { // without writes of this group, the version comes first in the text
		if err != nil {
			return nil, false, err
		}
		if bytes.Equal(row.Field(fieldKey), key) && isSameVersion(row.Field(fieldVector), text) {
			return &row, true, nil
		}
	}
	return nil, false, nil
}

// recentVersion looks for a version among the revisions of a document, from the last one that was stored back to its predecessors.
func (s *Store) recentVersion(tx storage.Tx, key []byte, version changevector.Vector) (found *table.Row, ok bool, err error) {
	older := 0
	for row, err := range s.revisions.Descend(tx, "", binary.BigEndian.AppendUint64(bytes.Clone(key), 1<<63)) {
		if err != nil || !bytes.Equal(row.Field(fieldKey), key) || older == olderRevisionsMax {
			return nil, false, err
		}
		there, err := changevector.Parse(string(row.Field(fieldVector)))
		order := changevector.Compare(there.Version(), version)
		if err != nil || order == changevector.Equal {
			return &row, err == nil, err
		}
		if order == changevector.Before {
			older++
		}
	}
	return nil, false, nil
}

// VectorOfState returns the change vector of a document, or of its tombstone, if that has the same writes as version.
func (s *Store) VectorOfState(tx storage.Tx, id string, version changevector.Vector) (v changevector.Vector, ok bool, err error) {
	for _, t := range [...]*table.Table{s.documents, s.tombstones} {
		row, there, err := t.Get(tx, appendFolded(nil, id))
		if err == nil && there {
			v, err = changevector.Parse(string(row.Field(fieldVector)))
		}
		if err != nil || there {
			return v, err == nil && changevector.CompareVersions(v, version) == changevector.Equal, err
		}
	}
	return nil, false, nil
}

// ForeignGone returns RemovedRevision.Gone as other groups get it.
func ForeignGone(field []byte) ([]byte, error) {
	g, err := decodeGone(field)
	if err != nil {
		return nil, err
	}
	revision, err := changevector.Parse(string(g.revision))
	g.revision, g.known = revision.Version().AppendText(nil), g.known.Version()
	return g.append(nil), err
}

// IsHiLo tells whether an id is that of a document which says what numbers were given out.
func IsHiLo(id string) bool {
	return len(id) >= len(hiLoPrefix) && strings.EqualFold(id[:len(hiLoPrefix)], hiLoPrefix)
}

// RaiseHiLo takes over the highest number of such a document from outside, if it is higher than the one here. That is a write of this copy: every group writes these documents,
// and their vectors would name them all.
func (s *Store) RaiseHiLo(tx *storage.WriteTx, id string, data jsondoc.Doc) error {
	h, err := s.loadHiLo(tx, id[len(hiLoPrefix):])
	if highest := hiLoOf(id, data); err == nil && highest > h.max {
		return s.putHiLo(tx, h, highest)
	}
	if _, unfit := errors.AsType[*HiLoError](err); unfit {
		return nil // it gives out no numbers until somebody repairs it
	}
	return err
}

// WithoutSchedules returns a document that neither expires nor is refreshed.
func WithoutSchedules(data jsondoc.Doc) (_ jsondoc.Doc, err error) {
	for _, name := range [...]string{"@expires", "@refresh"} {
		for err == nil {
			metadata, _ := data.Root().Field("@metadata")
			if _, has := metadata.Field(name); !has {
				break
			}
			data, err = jsondoc.Remove(data, []string{"@metadata", name})
		}
	}
	return data, err
}
