package version

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// Conflict sets c to add v to the conflicting versions of old. The change is empty unless v is
// concurrent with a stored version, and no stored version includes it.
func Conflict(c *Change, old *Head, v *Version) {
	*c = Change{Version: *v}
	c.ID = old.ID
	c.Flags = v.Flags&^docrow.HasRevisions | docrow.Conflicted
	c.setLists(docrow.Extensions{})
	c.IsLate = false

	stored := old.Conflicts
	if old.State == Live || old.State == Tombstone {
		stored = []Version{old.Version}
	}
	vector := parseVector(v.Vector)
	for _, other := range stored {
		switch order, _ := changevector.CompareStates(vector, parseVector(other.Vector)); order {
		case changevector.Conflict:
			c.Action = AddConflict
		case changevector.After:
			c.ReplacedConflicts = append(c.ReplacedConflicts, other.Etag)
			c.Flags |= other.Flags & docrow.HasRevisions
			if other.Lists.Flags() != 0 { // One version carries the lists of the document.
				c.Flags |= old.Flags & docrow.HasRevisions
				c.setLists(other.Lists)
			}
		case changevector.Before, changevector.Equal:
			*c = Change{}
			return
		}
	}
	if old.State == Tombstone {
		c.Extensions = DeleteHiddenAttachments
	}
}

// AsConflict returns a stored document or tombstone as the first version of a conflict.
func (v Version) AsConflict() Version {
	v.Flags = v.Flags&^(outputFlags|docrow.Resolved) | docrow.Conflicted
	v.IsLate = false
	return v
}

func (c *Change) addIncomingConflict(old *Head, in *Incoming) Outcome {
	Conflict(c, old, &in.Version)
	if c.Action == Skip {
		return Skipped
	}
	return MergedIntoConflict
}

func (h *Head) hasConflictIncluding(vector changevector.Vector) bool {
	return slices.ContainsFunc(h.Conflicts, func(v Version) bool { return changevector.IncludesWrites(parseVector(v.Vector), vector) })
}

// mergeSuperseded merges the incoming version with each conflicting version of old if either
// supersedes the other. Resolving the conflict then cannot pick a body that a user has already
// replaced. A cluster-wide write from the log supersedes a whole conflict if it outranks each
// version. The result's change vector includes the vectors of the merged versions, so storing it
// replaces them. mergeSuperseded reports whether any were merged.
func (in *Incoming) mergeSuperseded(old *Head, cfg *docpolicy.Config) (merged bool) {
	if old.State != InConflict || old.hasConflictIncluding(in.ParsedVector) {
		return false
	}
	endsConflict := in.Seen != nil && !slices.ContainsFunc(old.Conflicts, func(v Version) bool {
		own, other := newRanks(&in.Version, &v, cfg)
		return other.clusterTx >= own.clusterTx
	})
	for i := 0; i < len(old.Conflicts); i++ {
		own, other := newRanks(&in.Version, &old.Conflicts[i], cfg)
		switch order, _ := changevector.CompareStates(own.vector, other.vector); {
		case order != changevector.Conflict:
			continue
		case endsConflict || own.supersedes(&other):
			in.Version = mergeVersions(&own, &other)
		case other.supersedes(&own):
			in.Version = mergeVersions(&other, &own)
			in.Flags &^= docrow.Conflicted | docrow.InferredRevisions
		default:
			continue
		}
		in.ParsedVector = parseVector(in.Vector)
		merged = true
		i = -1 // The merged vector may supersede a version that was examined before.
	}
	return merged
}
