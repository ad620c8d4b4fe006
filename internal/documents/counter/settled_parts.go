package counter

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// PartRef identifies one replica's contribution to a counter. Replicas exchange it as JSON, to find
// deletes that one of them has missed: that replica lists its parts with SettledParts, another
// replica looks them up with HasPart, and the first removes the missing ones with RemovePart. See
// bundle.Probe.
type PartRef struct {
	Document []byte // lower-case ID
	Name     string
	Part     countrow.Part
}

// SettledParts returns the live parts whose additions are all included in settled, the change
// vector of the writes that every replica has. It reads up to groupsMax groups, starting at the
// given group key, and returns the key to continue at, or nil after the last group.
func (s *Store) SettledParts(
	tx storage.Tx, from []byte, groupsMax int, settled changevector.Vector,
) (refs []PartRef, next []byte, err error) {
	for row, err := range s.groups.Ascend(tx, "", from) {
		if err != nil {
			return nil, nil, err
		}
		document := row.Field(countrow.FieldDocument)
		if groupsMax--; groupsMax < 0 {
			return refs, slices.Concat(document, row.Field(countrow.FieldFirst)), nil
		}
		vector, err := changevector.Parse(string(row.Field(countrow.FieldVector)))
		if err != nil {
			return nil, nil, err
		}
		entries, err := s.decodeEntries(&row)
		if err != nil {
			return nil, nil, err
		}
		// If the group's vector is settled, so is every part in it. Parts that were imported or
		// received from other databases can count as settled only in this way, because the vector
		// of settled writes has no entries for their replicas.
		order := changevector.Compare(vector.Local(), settled)
		allSettled := order == changevector.Before || order == changevector.Equal
		id := bytes.Clone(bytes.TrimSuffix(document, []byte{0}))
		for _, e := range entries {
			for _, p := range e.parts {
				if (Parts{p}).Live() && (allSettled || isSettled(p, settled)) {
					refs = append(refs, PartRef{Document: id, Name: e.name, Part: p})
				}
			}
		}
	}
	return refs, nil, nil
}

// isSettled reports whether the given vector of settled writes includes the last addition of p, and
// therefore all its additions.
func isSettled(p countrow.Part, settled changevector.Vector) bool {
	return slices.ContainsFunc(settled, func(e changevector.Entry) bool {
		return p.Last <= e.Etag && p.Copy == e.Tag+"-"+e.DatabaseID
	})
}

// HasPart reports whether the counter that ref names has any part with the replica ID
// ref.Part.Copy. That part may be older or newer than ref.Part, or deleted.
func (s *Store) HasPart(tx storage.Tx, ref PartRef) (bool, error) {
	var w groupWrite
	err := w.load(s, tx, ref.Document, ref.Name)
	return slices.ContainsFunc(w.parts, func(p countrow.Part) bool { return p.Copy == ref.Part.Copy }), err
}

// RemovePart deletes the additions in ref, as if another replica had sent their deletion. Later
// additions are kept. The group gets a new etag from stamp, and keeps its change vector.
func (s *Store) RemovePart(tx *storage.WriteTx, ref PartRef, stamp Stamp) error {
	if has, err := s.HasPart(tx, ref); err != nil || !has {
		return err
	}
	removed := []entry{{name: ref.Name, foldedName: fold(nil, ref.Name), parts: Parts{ref.Part}}}
	removed[0].parts.Remove()
	m := groupMerge{store: s, tx: tx, stamp: stamp}
	if _, err := m.load(append(bytes.Clone(ref.Document), 0), removed); err != nil {
		return err
	}
	_, err := m.merge(removed, m.write.old.vector)
	return err
}
