package version

import (
	"bytes"
	"cmp"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/validation"
)

// Operation is what a Request does to the body of a document.
type Operation uint8

// The operations.
const (
	Put      Operation = iota
	Delete             // of a missing document, it changes nothing
	KeepBody           // only the lists or flags change; the document must be live
)

// A Request asks for a new version of a document.
type Request struct {
	Source    Source
	Operation Operation
	ID        string
	Now       int64     // the local time in ticks
	At        time.Time // the time of an imported or cluster-wide write; zero for others

	// Input is the body of a put. Collection and CollectionKey name its collection as in Version.
	Input                     Input
	Collection, CollectionKey []byte
	Stripper                  *Stripper           // holds the body if its metadata has to be stripped
	Verdict                   *validation.Verdict // of an earlier check of Input, or nil
	Archive                   ArchiveChange
	SkipUnchanged             bool // change nothing if the stored document has the same body

	Lists docrow.Extensions // the extension lists of the new version
	// KeepsHiddenExtensions prevents a put from completing the tentative delete that it replaces.
	KeepsHiddenExtensions bool

	SaveBefore       bool // save the stored document as a revision, regardless of the policy
	SkipRevision     bool // create no revision, regardless of the policy
	ImportsRevisions bool // the revision of the new version follows from a dump

	// CompletesMove is true if the head is the tombstone with which the same cluster-wide write has
	// left another collection. The two are one version, with one change vector and time.
	CompletesMove bool

	Given *Version // the complete version, if the source is Backup
}

// Next sets c to the effects of req on old. It may modify req.Input. It rejects the request with a
// *CollectionMismatchError, a *validation.Error or an *InvalidDocumentError.
func Next(c *Change, old *Head, req *Request, cfg *docpolicy.Config) error {
	r := &rules[req.Source]
	*c = Change{}
	switch {
	case r.rank == rankGiven:
		c.Action = Replace
		c.Version = *cmp.Or(req.Given, &old.Version)
		c.setLists(req.Lists)
		c.deleteHiddenAttachments(old)
		return nil
	case req.Operation == Delete:
		c.planDelete(old, req, cfg)
		return nil
	}

	c.Flags = old.Flags&(inheritedFlags|r.keptFlags) | r.setFlags
	if req.Operation == KeepBody {
		c.Collection, c.CollectionKey = old.Collection, old.CollectionKey
		c.Body, c.Dates = old.Body, old.Dates
	} else if err := c.setBody(old, req, cfg); err != nil {
		return err
	}
	if req.SkipUnchanged && c.hasContentOf(old) {
		return nil
	}
	c.stamp(old, req, cfg)
	c.setLists(req.Lists)
	c.CompletesDelete = old.IsTentative() && !req.KeepsHiddenExtensions
	c.deleteHiddenAttachments(old)
	c.planPutRevisions(old, req, cfg)
	return nil
}

// NeedsBody reports whether a put must have Input.Data. If not, the write only replaces the row of a
// document, and the compressed body and its metadata are enough.
func NeedsBody(old *Head, req *Request, cfg *docpolicy.Config) bool {
	changesBody := req.Input.mustStrip(req.Collection) || req.Input.hasArchivedProperty || isArchivedAfter(old, req)
	readsBody := req.SkipUnchanged || requiredSchema(req, cfg) != nil || cfg.RevisionPolicy(req.CollectionKey) != nil
	return old.State != Live || changesBody || readsBody
}

// requiredSchema returns the schema that the body must satisfy and is not known to, or nil.
func requiredSchema(req *Request, cfg *docpolicy.Config) *validation.Schema {
	if schema := cfg.Schema(req.CollectionKey); req.Source.ChecksSchema() && req.Verdict != schema.Accepted() {
		return schema
	}
	return nil
}

// setBody checks the body of a put, and sets it in the form in which it is stored.
func (c *Change) setBody(old *Head, req *Request, cfg *docpolicy.Config) error {
	in := &req.Input
	id := storedID(old, req)
	if old.State == Live && !bytes.Equal(req.CollectionKey, old.CollectionKey) {
		return &CollectionMismatchError{ID: id, Existing: string(old.Collection), Given: string(in.CollectionName())}
	}
	if err := in.Validate(id, requiredSchema(req, cfg), req.Verdict); err != nil {
		return err
	}
	if err := c.updateArchived(old, req, cfg); err != nil {
		return err
	}
	if err := req.Stripper.StripInput(in, req.Collection); err != nil {
		return err
	}
	c.Collection, c.CollectionKey = req.Collection, req.CollectionKey
	c.Body, c.Compressed = in.Data, in.Compressed
	c.Dates = in.Dates
	return nil
}

// storedID returns the ID of the new version. A document keeps the casing that it was created with.
func storedID(old *Head, req *Request) string {
	if old.Exists() {
		return old.ID
	}
	return req.ID
}

func (c *Change) hasContentOf(old *Head) bool {
	return old.State == Live && bytes.Equal(old.Body, c.Body) && (old.Flags^c.Flags)&docrow.Archived == 0
}

// deleteHiddenAttachments makes a document that is created again start without the attachments that
// other replicas had added to the deleted one.
func (c *Change) deleteHiddenAttachments(old *Head) {
	if old.State == Tombstone && !c.Deleted && c.Lists.Attachments == nil {
		c.Extensions = DeleteHiddenAttachments
	}
}

// stamp makes c the successor of old, and sets its time and its rank.
func (c *Change) stamp(old *Head, req *Request, cfg *docpolicy.Config) {
	r := &rules[req.Source]
	c.Action = Replace
	c.ID = storedID(old, req)
	c.Vector = old.Vector
	c.IsLocalWrite = r.rank != rankByLog && !req.CompletesMove
	switch {
	case r.time == timeKept || req.CompletesMove:
		c.Ticks = old.Ticks
	case !req.At.IsZero():
		c.Ticks = docrow.TimeToTicks(req.At)
		c.IsImported = c.IsLocalWrite
	default:
		c.Ticks = monotonicTicks(old, req.Now, cfg)
	}
	c.RevisionRank = c.Ticks
	if c.IsLocalWrite {
		c.setRank(old, req, cfg)
	}
}

// planPutRevisions decides which versions get revisions, and sets the flags that say so.
func (c *Change) planPutRevisions(old *Head, req *Request, cfg *docpolicy.Config) {
	c.saveConflicts(old, cfg)
	if old.State == InConflict {
		c.Flags |= docrow.Resolved
	}
	var policy *docpolicy.Revisions
	followsPolicy := req.Source.FollowsRevisionPolicy() && !req.SkipRevision
	if followsPolicy {
		policy = cfg.RevisionPolicy(c.CollectionKey)
	}
	c.Previous = PlanPrevious(old, policy, req.SaveBefore)

	addsRevisions := policy != nil || c.Previous != DiscardPrevious || len(c.Losers) > 0
	importsRevisions := followsPolicy && req.ImportsRevisions
	purgesHistory := c.CompletesDelete && old.AwaitsPurge
	inheritsRevisions := old.State != Live && old.HasHistory && !purgesHistory
	if addsRevisions || importsRevisions || inheritsRevisions {
		c.Flags |= docrow.HasRevisions
	}
	switch {
	case rules[req.Source].revision == revisionForced:
		c.RevisionFlags = c.Flags | docrow.Revision | docrow.Forced
	case policy != nil && !importsRevisions:
		c.RevisionFlags = c.Flags | docrow.Revision
		if !old.Exists() {
			c.RevisionFlags |= docrow.FirstRevision
		}
		c.Retention = policy
	}
}

// PlanPrevious decides whether a write under the given policy saves the document that it replaces.
// Usually that version became a revision when it was written. It has none if revisions were disabled
// then, or if its revision has been removed.
func PlanPrevious(old *Head, policy *docpolicy.Revisions, isRequested bool) PreviousRevision {
	switch {
	case old.State != Live:
		return DiscardPrevious
	case policy.KeepsAny() && (isRequested || old.Flags&docrow.Artificial == 0):
		return SavePrevious
	case isRequested:
		return ForcePrevious
	}
	return DiscardPrevious
}

func (c *Change) planDelete(old *Head, req *Request, cfg *docpolicy.Config) {
	if !old.Exists() {
		return
	}
	c.Deleted = true
	c.Flags = rules[req.Source].setFlags & outputFlags
	c.Collection, c.CollectionKey = old.Collection, old.CollectionKey
	c.stamp(old, req, cfg)
	if !c.Origin.Tentative {
		c.Extensions = DeleteExtensions
	}
	c.saveConflicts(old, cfg)

	var policy *docpolicy.Revisions
	if old.Flags&docrow.Artificial == 0 {
		policy = cfg.RevisionPolicy(old.CollectionKey)
	}
	switch {
	case policy != nil && policy.PurgeOnDelete:
		c.PurgesHistory = !c.Origin.Tentative // A tentative delete purges when it is completed.
	case req.SkipRevision:
	case policy != nil || old.Flags&docrow.HasRevisions != 0 || len(c.Losers) > 0:
		c.Previous = PlanPrevious(old, policy, false)
		c.RevisionFlags = docrow.Revision | docrow.DeleteRevision
		c.Retention = cmp.Or(policy, c.Retention)
	}
}
