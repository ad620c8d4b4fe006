package docstore

import (
	"bytes"
	"errors"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// This file connects the writes of documents with package revision.

// revisionHost is the view that a revision.Store has of the documents.
type revisionHost struct{ *Store }

func (s revisionHost) Decode(tx storage.Tx, row *table.Row) (Document, error) {
	return s.decodeDocument(tx, row, "")
}

func (s revisionHost) HeadRow(tx storage.Tx, key []byte) (table.Row, bool, error) {
	return s.headRow(tx, key)
}

func (s revisionHost) IsInConflict(tx storage.Tx, key []byte) (bool, error) {
	n, err := tally.Load(tx, conflictCountsTree, key)
	return n > 0, err
}

func (s revisionHost) UpdateHistory(tx *storage.WriteTx, id string, fn func(*revision.History) error) error {
	w, err := s.startWriteOf(tx, id, withoutBody)
	defer w.release()
	if err == nil {
		err = fn(w.history())
	}
	if err != nil {
		return err
	}
	return w.finishHistory()
}

func (w *write) history() *revision.History { return w.store.revisions.History(w.tx, w, w.cfg, w.key) }

// finishHistory ends a write that has changed only the history.
func (w *write) finishHistory() error {
	if err := w.saveEtags(); err != nil || w.old.Flags.WithHistory(false)&HasRevisions != 0 {
		return err
	}
	return w.syncRevisionsFlag()
}

// syncRevisionsFlag rewrites the document if its flags no longer say whether this replica has
// revisions of it; see docrow.InferredRevisions. The write must have ended.
func (w *write) syncRevisionsFlag() error {
	s, tx := w.store, w.tx
	w, err := s.startWriteOf(tx, w.old.ID, withoutBody)
	if err != nil || w.old.State != version.Live {
		return err
	}
	if err := w.readHasHistory(s, tx); err != nil || w.old.Flags == w.old.Flags.WithHistory(w.old.HasHistory) {
		return err
	}
	if err := w.readBody(s, tx); err != nil {
		return err
	}
	flagged := w.old.Version
	flagged.Flags = flagged.Flags.WithHistory(w.old.HasHistory)
	return w.commitVerbatim(&flagged)
}

// Retain compresses the body of a new revision, and preserves its extensions. Each attachment takes
// an etag after the revision's own.
func (w *write) Retain(r *revision.Revision) (body []byte, lists Extensions, err error) {
	w.store.touched.add(r.CollectionKey) // A revision from another replica may arrive without its document.
	lists = r.Lists
	if r.IsSnapshot {
		lists = Extensions{Attachments: lists.Attachments}
	}
	if w.store.extensionStore != nil && lists.Flags() != 0 {
		var etags int64
		if lists, etags, err = w.store.extensionStore.OnRevisionAdded(w.tx, w.key, lists); err != nil {
			return nil, lists, err
		}
		w.state.etag += etags
	}
	if r.IsSnapshot {
		lists.Counters, lists.TimeSeries = r.Lists.Counters, r.Lists.TimeSeries
	}
	stored, err := w.compressRevision(r)
	return stored.bytes, lists, err
}

// Release undoes Retain for a revision that is removed.
func (w *write) Release(row *table.Row) error {
	var lists Extensions
	if docrow.HasAnyFlag(row.Field(fieldFlags), HasExtensions) {
		_, lists, _ = docrow.DecodeFlags(bytes.Clone(row.Field(fieldFlags)))
	}
	dictionary, _, err := inspectBody(row.Field(fieldData))
	if err == nil {
		err = w.releaseDictionary(dictionary)
	}
	if err != nil || w.store.extensionStore == nil || lists.Flags() == 0 {
		return err
	}
	return w.store.extensionStore.OnRevisionRemoved(w.tx, lists)
}

// revisionOf returns the revision of a version. It is valid until the next call.
func (w *write) revisionOf(v *version.Version) *revision.Revision {
	w.revision = revision.Revision{
		ID: v.ID, Vector: v.Vector, Ticks: v.Ticks, Flags: v.Flags, Lists: v.Lists,
		Key:        revision.NewKey(v.Vector, v.HistoryTicks(), v.Ticks),
		Collection: v.Collection, CollectionKey: v.CollectionKey, Body: v.Body,
	}
	if v.Deleted {
		w.revision.Body = deleteRevisionBody(string(v.Collection))
	}
	return &w.revision
}

func deleteRevisionBody(collection string) jsondoc.Doc {
	text := []byte(`{}`)
	if collection != EmptyCollection {
		text = append(jsondoc.AppendString([]byte(`{"@metadata":{"@collection":`), collection), `}}`...)
	}
	body, err := jsondoc.Parse(text)
	invariant.Assert(err == nil, "the body of a delete revision is not JSON")
	return body
}

// savePrevious saves the stored document as a revision, with its original change vector and time,
// unless that revision exists.
func (w *write) savePrevious(mode version.PreviousRevision) error {
	if mode == version.DiscardPrevious {
		return nil
	}
	if has, err := w.store.revisions.HasCurrent(w.tx, w.old.ID, w.old.Etag, w.old.Vector); has || err != nil {
		return err
	}
	if staysRemoved, err := w.currentStaysRemoved(); staysRemoved || err != nil {
		return err
	}
	if err := w.readBody(w.store, w.tx); err != nil {
		return err
	}
	r := w.revisionOf(&w.old.Version)
	if mode == version.ForcePrevious {
		r.Flags |= docrow.Forced
	}
	if w.previousSnapshot != nil {
		r.IsSnapshot = true
		r.Lists.Counters, r.Lists.TimeSeries = w.previousSnapshot.Counters, w.previousSnapshot.TimeSeries
	}
	return w.history().SaveCurrent(r)
}

// currentStaysRemoved reports whether the revision of the stored document was removed, and cannot be
// saved again. It would need an alias, on which replicas without retention records may not agree.
func (w *write) currentStaysRemoved() (bool, error) {
	if !w.cfg.HasOtherReplicas || w.cfg.ReplicatesRetention {
		return false, nil
	}
	// With the latest possible time, only a record for exactly this version covers it.
	vector, err := w.store.revisions.RestorableVector(w.tx, revision.Revision{ID: w.old.ID, Vector: w.old.Vector, Ticks: math.MaxInt64})
	return !bytes.Equal(vector, w.old.Vector), err
}

func (w *write) saveLosers() error {
	for i := range w.change.Losers {
		if err := w.history().SaveLoser(w.revisionOf(&w.change.Losers[i]), w.change.Vector); err != nil {
			return err
		}
	}
	return nil
}

// updateHistory stores the revision of the new version, and removes those that are no longer kept.
func (w *write) updateHistory() error {
	c := &w.change
	if c.PurgesHistory {
		return w.history().Purge()
	}
	if c.RevisionFlags != 0 {
		r := w.revisionOf(&c.Version)
		r.Flags, r.Key.Rank = c.RevisionFlags, c.RevisionRank
		if c.Etag == w.state.etag {
			r.Flags |= w.beginsFlag
		}
		add := (*revision.History).Append
		if c.IsImported {
			add = (*revision.History).AppendImported
		}
		if err := add(w.history(), r); err != nil {
			return err
		}
	}
	switch {
	case !c.Retention.HasLimits():
		return nil
	case c.RevisionFlags == 0:
		return w.history().TrimIfIn(c.CollectionKey, c.Retention)
	}
	return w.history().Trim(c.Retention)
}

// SaveRevision saves the current version of a document as a revision, regardless of the policy.
// saved is false if that revision already exists. A document that lacks the HasRevisions flag is
// written again, with a new etag, change vector and time.
//
// If the document does not exist, it returns a *MissingRevisionSourceError and writes nothing.
// After any other error, the caller must roll back tx.
func (s *Store) SaveRevision(tx *storage.WriteTx, id string) (d Document, saved bool, err error) {
	w, err := s.startUpdate(tx, version.ForcedRevision, id)
	defer w.release()
	if _, isMissing := errors.AsType[*MissingDocumentError](err); isMissing {
		err = &MissingRevisionSourceError{ID: id}
	}
	if err != nil {
		return Document{}, false, err
	}
	staysRemoved, err := w.currentStaysRemoved()
	if err != nil {
		return Document{}, false, err
	}
	if w.old.Flags&HasRevisions == 0 || staysRemoved {
		d, err = w.commitDocument()
		return d, err == nil, err
	}
	err = w.savePrevious(version.ForcePrevious)
	saved = w.state.etag > w.startEtag
	if err == nil && saved && w.cfg.HasOtherReplicas && !w.cfg.ReplicatesRetention {
		err = w.history().TrimReceived(&w.revision) // The other replicas do the same.
	}
	if err == nil {
		err = w.saveEtags()
	}
	if err == nil {
		d, _, err = s.Get(tx, id)
	}
	return d, saved, err
}

// NeedsRevision reports whether the next write of d by the given source must first save its current
// version, because no revision of it exists. Only the writer may call it.
func (s *Store) NeedsRevision(tx storage.Tx, source version.Source, d *Document) (bool, error) {
	cfg := s.writerConfig()
	if cfg.Revisions == nil || !source.FollowsRevisionPolicy() || d.Flags&Artificial != 0 {
		return false, nil
	}
	if !cfg.RevisionPolicy(collectionKey(d.Collection)).KeepsAny() {
		return false, nil
	}
	has, err := s.revisions.HasCurrent(tx, d.ID, d.Etag, []byte(d.ChangeVector))
	return !has, err
}

// EnsureRevision saves the current version of a document as a revision if its next write would save
// it, or regardless of the policy if force is true. It is for callers that change an extension and
// then always write the document. It does nothing if the document does not exist.
func (s *Store) EnsureRevision(tx *storage.WriteTx, id string, force bool) error {
	if !force && s.writerConfig().Revisions == nil { // the common case
		return nil
	}
	w, err := s.startWriteOf(tx, id, withoutBody)
	defer w.release()
	if err == nil {
		err = w.savePrevious(version.PlanPrevious(&w.old, w.cfg.RevisionPolicy(w.old.CollectionKey), force))
	}
	switch {
	case err != nil:
		return err
	case force: // The next write may not set the flag HasRevisions.
		return w.finishHistory()
	}
	return w.saveEtags()
}

// HasHadPeers reports whether the store knows of writes by other replicas or groups. Unlike Config,
// it is valid as soon as the database opens.
func (s *Store) HasHadPeers(tx storage.Tx) (bool, error) {
	known, err := loadVector(tx, knownKey)
	isOfPeer := func(e changevector.Entry) bool { return e.Tag != s.tag && !changevector.IsClusterTxEntry(e) }
	return slices.ContainsFunc(known, isOfPeer), err
}
