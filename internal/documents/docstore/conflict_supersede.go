package docstore

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
)

// candidate is a conflicting version with its parsed change vector.
type candidate struct {
	IncomingVersion
	vector changevector.Vector
}

func (c *candidate) rank() rank { return newRank(&c.IncomingVersion, collectionKey(c.Collection)) }

// mergeSupersededVersions merges the incoming version with each stored conflicting version if
// either supersedes the other (see rank.supersedes). Resolving the conflict then cannot pick a body
// that a user has already replaced. The result's change vector includes the vectors of the merged
// versions, so storing it replaces them. The bool reports whether any were merged.
func (w *write) mergeSupersededVersions(in IncomingVersion, vector changevector.Vector) (IncomingVersion, bool) {
	if w.err != nil || !w.conflicted {
		return in, false
	}
	stored := w.candidates()
	if slices.ContainsFunc(stored, func(c candidate) bool { return includesWrites(c.vector, vector) }) {
		return in, false
	}
	result := candidate{IncomingVersion: in, vector: vector}
	if in.Data != nil {
		result.Collection = string(w.input.collectionName())
	}
	merged := false
	for i := 0; i < len(stored); i++ {
		if result.mergeIfSuperseded(w.store, &stored[i]) {
			merged = true
			i = -1 // the merged vector may supersede a version that was examined before
		}
	}
	return result.IncomingVersion, merged
}

// candidates returns copies of the stored conflicting versions.
func (w *write) candidates() (list []candidate) {
	for v, err := range w.store.decodeVersions(w.tx, w.versions()) {
		if w.err = err; err != nil {
			return nil
		}
		c := candidate{IncomingVersion: IncomingVersion{
			ID: v.ID, ChangeVector: v.ChangeVector, At: v.LastModified, Origin: v.Origin,
			Flags: v.Flags &^ Conflicted, Collection: v.Collection,
		}}
		if !v.Deleted {
			c.Data = bytes.Clone(v.Data)
		}
		c.vector, _ = changevector.Parse(v.ChangeVector) // loadVersions has already checked that it parses
		list = append(list, c)
	}
	return list
}

// mergeIfSuperseded merges other into c, and reports true, if they are concurrent and either one
// supersedes the other. c then has the body of the superseding version.
func (c *candidate) mergeIfSuperseded(s *Store, other *candidate) bool {
	if order, _ := changevector.CompareStates(c.vector, other.vector); order != changevector.Conflict {
		return false
	}
	ownRank, otherRank := c.rank(), other.rank()
	s.completeRanks(&ownRank, &otherRank, c.vector, other.vector)
	if !ownRank.supersedes(&otherRank) {
		if !otherRank.supersedes(&ownRank) {
			return false
		}
		c.Data, c.Collection, c.Flags = other.Data, other.Collection, other.Flags
	}
	ticks, origin := mergeRanks(&ownRank, &otherRank)
	c.At, c.Origin = ticksToTime(ticks), origin
	c.vector = mergeStates(c.vector, other.vector)
	c.ChangeVector = c.vector.String()
	return true
}
