package bundle

import (
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/storage"
)

// Probe asks another replica whether it still has some counters.
//
// The deletion of a document's counters is forgotten with its tombstone, and a list of IDs does not
// show a returning replica that the document was deleted and created again. A probe has only parts
// that are settled, so the other replica has had them. A part that it lacks now was therefore deleted.
//
// Time series need no probe, because deleted ranges are kept for a replica however long it is away.
type Probe struct {
	Counters []counter.PartRef `json:",omitempty"`
}

// NextProbe returns the settled parts, which may be none, in up to groupsMax counter groups from the
// key from on. It also returns the key to continue at, or nil at the end.
func (s *Store) NextProbe(tx storage.Tx, from []byte, groupsMax int, settled changevector.Vector) (Probe, []byte, error) {
	parts, next, err := s.counters.SettledParts(tx, from, groupsMax, settled)
	return Probe{Counters: parts}, next, err
}

// AnswerProbe returns the parts in another replica's probe that this replica lacks.
func (s *Store) AnswerProbe(tx storage.Tx, p Probe) (missing Probe, err error) {
	for _, ref := range p.Counters {
		has, err := s.counters.HasPart(tx, ref)
		if err != nil {
			return Probe{}, err
		}
		if !has {
			missing.Counters = append(missing.Counters, ref)
		}
	}
	return missing, nil
}

// RemoveMissing deletes the parts that another replica's AnswerProbe has returned. Increments that
// were made here since NextProbe stay. After an error, the caller must drop tx.
func (s *Store) RemoveMissing(tx *storage.WriteTx, missing Probe) error {
	stamp := func() (int64, []byte, error) { return s.TakeEtag(tx) }
	for _, ref := range missing.Counters {
		if why := (counter.Parts{ref.Part}).Problem(); why != "" {
			return &ItemError{Why: "the answer to a probe has " + why}
		}
		if err := s.counters.RemovePart(tx, ref, stamp); err != nil {
			return err
		}
		id := string(ref.Document)
		if err := s.Relist(tx, id); err != nil {
			return err
		}
		doc, exists, err := s.documentThere(tx, id)
		if err != nil {
			return err
		}
		if exists {
			s.NoteTouched(doc.Collection)
		}
	}
	return nil
}
