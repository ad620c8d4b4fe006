package docstore

import (
	"bytes"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// An imported document, for example from a dump, is written like any other. It gets an etag and a
// change vector from this store, so that readers of the change feed see it. But it keeps its
// last-modified time, and can bring its own revisions. The names in this file call such an import a
// restore; verbatim.go restores backups.

// RestoreOptions describes what a put preserves of an imported document. The zero value means an
// ordinary write.
type RestoreOptions struct {
	At time.Time // the original last-modified time; zero means now
	// HasRevisions indicates that the revisions are imported too (see RestoreRevision). The
	// document gets the HasRevisions flag, and this write creates no revision.
	HasRevisions bool
	SkipRevision bool // create no revision for this write, regardless of the policy
	// Attachments replaces the document's attachment list if SetAttachments is true. nil means no
	// attachments.
	Attachments    []byte
	SetAttachments bool
}

// findImported returns the document or the conflicting version that has the time and the body of v,
// or nil.
func findImported(head *version.Head, v *version.Version) *version.Version {
	matches := func(stored version.Version) bool { return stored.Ticks == v.Ticks && bytes.Equal(stored.Body, v.Body) }
	if head.State == version.Live && matches(head.Version) {
		return &head.Version
	}
	if i := slices.IndexFunc(head.Conflicts, matches); i >= 0 {
		return &head.Conflicts[i]
	}
	return nil
}

// IsStored reports whether Put(tx, in) would change nothing: the document exists, was last modified
// at in.Restore.At, and is identical except for its extensions. For a document in conflict, one
// matching version is enough. If in.SkipUnchanged is true, the time of a document is ignored.
func (s *Store) IsStored(tx *storage.WriteTx, in Put) (bool, error) {
	if exists, err := s.Exists(tx, FoldCase(in.ID)); !exists {
		return false, err // the common case, which needs no body
	}
	w, imported, err := s.startVersion(tx, &Version{ID: in.ID, Data: in.Data, LastModified: in.Restore.At})
	defer w.release()
	switch {
	case err != nil:
		return false, err
	case w.old.State == version.InConflict:
		return findImported(&w.old, imported) != nil, nil
	case !in.SkipUnchanged && w.old.Ticks != imported.Ticks, !bytes.Equal(w.old.CollectionKey, imported.CollectionKey):
		return false, nil
	}
	// A document that is not written need not satisfy the schema.
	in.Verdict, in.SkipUnchanged = w.cfg.Schema(w.old.CollectionKey).Accepted(), true
	w.request.ID = in.ID
	if err := w.parseBody(&in); err != nil {
		return false, err
	}
	if err := w.requestPut(tx, &in); err != nil {
		return false, err
	}
	err = w.decide()
	return err == nil && w.change.Action == version.Skip, err
}

// RestoreDelete is like Delete, for an imported tombstone. The caller must import the document's
// revisions first. If they already record the delete, RestoreDelete creates no revision, unless the
// stored version would otherwise be missing from the history.
func (s *Store) RestoreDelete(tx *storage.WriteTx, id string, e Expected) (Tombstone, bool, error) {
	w, err := s.startDelete(tx, version.Import, id, e)
	defer w.release()
	if err == nil && w.old.State == version.Live {
		w.request.SkipRevision, err = w.history().RecordsDeleteOf(w.revisionOf(&w.old.Version), w.old.Etag)
	}
	if err != nil {
		return Tombstone{}, false, err
	}
	return w.commitDelete()
}

// RestoredRevision is a revision from a dump, a backup or another replica.
type RestoredRevision struct {
	ID           string
	ChangeVector string // identifies the revision; must not be empty
	At           time.Time
	Key          revision.Key // zero if the source has none
	Flags        Flags        // DeleteRevision for a delete; the extension flags are derived from Extensions
	Extensions   Extensions   // in the form that revisions store
	Data         jsondoc.Doc  // for a delete, only the metadata with the collection
	From         RevisionSource
	IsRepeated   bool                // for FromDump; see revision.PortableOrder
	Settled      changevector.Vector // for FromReplica, the sender's settled vector
}

// RevisionSource is the kind of place that a RestoredRevision comes from.
type RevisionSource uint8

// The sources of revisions.
const (
	// FromDump is an import. A revision that matches the document's current version gets its change
	// vector. The others never make the policy remove a newer one, and are dropped instead.
	FromDump       RevisionSource = iota
	FromReplica                   // another replica of the group
	FromOtherGroup                // external replication; the local policy applies
	FromBackup                    // the revision is stored unchanged, and no other one is removed
)

// RestoreRevision adds a revision to the history of its document, unless it is already stored.
//
// After an *InvalidIDError, *InvalidDocumentError or InvalidRevisionVector, nothing was written.
func (s *Store) RestoreRevision(tx *storage.WriteTx, in RestoredRevision) (isStored bool, err error) {
	if err := in.Check(); err != nil {
		return false, err
	}
	w, err := s.startWriteOf(tx, in.ID, in.From == FromDump)
	defer w.release()
	v := version.Version{ID: in.ID, Vector: []byte(in.ChangeVector), Ticks: timeToTicks(in.At), Flags: in.Flags, Lists: in.Extensions}
	if err == nil {
		err = w.setContent(tx, &v, in.Data, "")
	}
	if err != nil {
		return false, err
	}
	r, history := w.revisionOf(&v), w.history()
	r.Key, r.IsSnapshot = in.Key, true
	switch in.From {
	case FromBackup:
		if err := history.Restore(r); err != nil {
			return false, err
		}
		return true, w.putState()
	case FromDump:
		r.IsRepeated = in.IsRepeated
		current := findImported(&w.old, &v)
		if current == nil || in.IsRepeated || in.Flags&DeleteRevision != 0 || mutation.Is(mutation.ImportCurrentAsOld) {
			isStored, err = history.ImportPast(r)
		} else {
			r.ID, r.Vector = current.ID, current.Vector
			isStored, err = history.ImportCurrent(r, current.Origin.Ticks)
		}
	case FromReplica, FromOtherGroup:
		isStored, err = history.Merge(r, in.Settled)
		senderTrims := in.From == FromReplica && w.cfg.ReplicatesRetention && !mutation.Is(mutation.RetainInArrivalOrder)
		if err == nil && isStored && !senderTrims {
			err = history.TrimReceived(r)
		}
	}
	if err != nil || !isStored {
		return false, err
	}
	return true, w.finishHistory()
}

// Check validates the ID and the change vector of the revision.
func (in *RestoredRevision) Check() error {
	if err := checkID(in.ID); err != nil {
		return err
	}
	if v, err := changevector.Parse(in.ChangeVector); err != nil || in.ChangeVector == "" || v.String() != in.ChangeVector {
		return InvalidRevisionVector(in.ID, in.ChangeVector)
	}
	return nil
}

// InvalidRevisionVector returns the error for a revision whose change vector is malformed.
func InvalidRevisionVector(id, changeVector string) error {
	return fault.Errorf(fault.Invalid, "revision of \"%s\": \"%s\" is not a valid change vector", id, changeVector)
}
