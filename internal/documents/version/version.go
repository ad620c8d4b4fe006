package version

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// A Version is one state of a document: a body, or a delete.
type Version struct {
	ID      string
	Etag    int64  // the etag of its row; 0 if it is not stored
	Vector  []byte // the change vector as text
	Ticks   int64  // the last-modified time; see docrow.TimeToTicks
	Origin  docrow.Origin
	Flags   docrow.Flags // see docrow.VersionFlags
	Lists   docrow.Extensions
	Deleted bool
	IsLate  bool // see docrow.Late

	Collection    []byte // the name as it was first written
	CollectionKey []byte // the lower-case name and a zero byte
	Body          jsondoc.Doc
	Dates         Dates
}

// State describes what is stored under an ID.
type State uint8

// The states of a Head.
const (
	Missing State = iota
	Live
	Tombstone
	InConflict
)

// A Head is the stored state of one ID.
type Head struct {
	State State
	// Version is the document or tombstone, or a summary of Conflicts. Resolve needs its Body. Next
	// needs it only if the request has no body of its own, or has SkipUnchanged.
	Version
	Conflicts []Version // in the order in which they were added
	// HasHistory is true if the ID has revisions. Next ignores it for a live document.
	HasHistory bool
	// AwaitsPurge is true for a tentative delete that removes the history when it is completed.
	AwaitsPurge bool
}

// SetConflicts makes h the head of a document with the given conflicting versions. Their summary has
// the merged change vector and the latest time, so that a write on top of it replaces them all.
func (h *Head) SetConflicts(versions []Version) {
	last := &versions[len(versions)-1]
	h.State, h.Conflicts = InConflict, versions
	h.Version = Version{ID: last.ID, Ticks: last.Ticks, Collection: last.Collection, CollectionKey: last.CollectionKey}
	for _, v := range versions {
		h.Vector = []byte(mergeVectorTexts(string(h.Vector), string(v.Vector)))
		h.Ticks = max(h.Ticks, v.Ticks)
		h.Flags |= v.Flags & inheritedFlags
		if v.Lists.Flags() != 0 { // This version was the local document.
			h.Lists = v.Lists
		}
	}
}

// Exists reports whether the document is live or in conflict.
func (h *Head) Exists() bool { return h.State == Live || h.State == InConflict }

// IsTentative reports whether the head is a delete that has left the document's extensions stored.
func (h *Head) IsTentative() bool { return h.State == Tombstone && h.Origin.Tentative }

// Action is the effect of a Change on the head.
type Action uint8

// The actions.
const (
	Skip        Action = iota // nothing is written
	Replace                   // the version becomes the document or tombstone, and ends any conflict
	AddConflict               // the version becomes one of the conflicting versions
)

// ExtensionEffect is the effect of a Change on attachments, counters and time series.
type ExtensionEffect uint8

// The effects on extensions.
const (
	KeepExtensions ExtensionEffect = iota
	DeleteExtensions
	// DeleteAttachments is for a delete from another replica, which sends the deletes of the
	// counters and time series that it has seen.
	DeleteAttachments
	// DeleteHiddenAttachments removes the attachments that were stored under a tombstone.
	DeleteHiddenAttachments
)

// PreviousRevision says whether the replaced document is saved, if it has no revision yet.
type PreviousRevision uint8

// The ways to treat the replaced document.
const (
	DiscardPrevious PreviousRevision = iota
	SavePrevious
	ForcePrevious // like SavePrevious, with the flag docrow.Forced
)

// A Change describes all effects of a write. The zero value changes nothing.
type Change struct {
	Action Action
	Version
	// Compressed is the stored form of Body, if the request had one. Body may then be nil.
	Compressed []byte
	// IsLocalWrite is true if Vector still lacks this replica's entry. The etag of that entry
	// depends on the rows that are written first, so the store adds it, and calls SetVector.
	IsLocalWrite bool
	// ownOriginTicks is the rank of a version that is its own origin but does not rank by its time.
	ownOriginTicks int64

	ReplacedConflicts []int64 // for AddConflict: the etags of the versions that the new one replaces
	CompletesDelete   bool    // the tentative delete that the version replaces becomes final
	Extensions        ExtensionEffect

	Previous      PreviousRevision
	Losers        []Version    // the versions to save as conflict revisions
	RevisionFlags docrow.Flags // the flags of the new version's revision; 0 if it gets none
	RevisionRank  int64        // the time by which that revision is ordered
	IsImported    bool         // the version has its time from another database
	PurgesHistory bool
	Retention     *docpolicy.Revisions // limits the history afterwards; may be nil
}

// SetVector completes a local write with its change vector.
func (c *Change) SetVector(vector []byte) {
	c.Vector = vector
	if c.ownOriginTicks != 0 {
		c.Origin = docrow.Origin{Vector: string(vector), Ticks: c.ownOriginTicks}
	}
}

// setLists sets the extension lists, and the flags that go with them.
func (v *Version) setLists(lists docrow.Extensions) {
	v.Lists = lists
	v.Flags = v.Flags&^docrow.HasExtensions | lists.Flags()
}

// saveConflicts adds the conflicting versions that c replaces to its losers, except for deletes.
func (c *Change) saveConflicts(old *Head, cfg *docpolicy.Config) {
	if old.State != InConflict || cfg.ConflictPolicy().Disabled {
		return
	}
	for _, v := range old.Conflicts {
		if !v.Deleted && !mutation.Is(mutation.SkipConflictRevisions) {
			c.Losers = append(c.Losers, v)
		}
	}
	c.Retention = cfg.ConflictRetention(c.CollectionKey)
}
