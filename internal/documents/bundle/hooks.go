package bundle

import (
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// The document store calls these hooks in the middle of its writes; see docstore.ExtensionStore.
//
// Package blob stores identical attachment content once, and counts the references from attachments
// and revisions.

// OnDocumentDeleted deletes the extensions of a deleted document, whose extension lists were e.
// Counters and time series get replicated deletes of their own, with etags from stamps. stamps is
// nil if the document was deleted on another replica; counters and time series are then left
// unchanged, because that replica sends their deletes. Concurrent changes that the delete has not
// seen remain stored but hidden, and reappear if the document is created again.
func (s *Store) OnDocumentDeleted(tx *storage.WriteTx, key []byte, e docstore.Extensions, stamps docstore.Stamper) error {
	if e.Attachments != nil {
		if err := s.recordRemovedAttachments(tx, key); err != nil {
			return err
		}
		s.mayHaveGarbage = true
		if err := s.attachments.DeleteAll(tx, key); err != nil {
			return err
		}
	}
	if stamps == nil {
		return nil
	}
	if s.series.HasAny(tx) {
		if err := s.series.Drop(tx, key, func(*storage.WriteTx) (int64, []byte, error) { return stamps.NextStamp() }); err != nil {
			return err
		}
	}
	if mutation.Is(mutation.KeepCounters) {
		return nil
	}
	if has, err := s.counters.Has(tx, key); err != nil || !has {
		return err
	}
	// Delete the counters even if e lists none, because the lists of a document in conflict do not
	// include counters that arrived during the conflict.
	return s.counters.DeleteAll(tx, key, stamps.NextStamp)
}

// OnDocumentRecreated deletes any attachments stored under key. A tentative or replicated delete
// may leave attachments stored but hidden, and they must not reappear when the document is created
// again. This package also calls OnDocumentRecreated when it purges a tombstone or restores one
// from a backup.
func (s *Store) OnDocumentRecreated(tx *storage.WriteTx, key []byte) error {
	if s.attachments.Count(tx) == 0 {
		return nil
	}
	for _, err := range s.attachments.All(tx, key) {
		if err != nil {
			return err
		}
		s.mayHaveGarbage = true
		return s.attachments.DeleteAll(tx, key)
	}
	return nil
}

// ExistingExtensions returns the lists of the counters and time series stored under a lower-case
// ID.
func (s *Store) ExistingExtensions(tx storage.Tx, key []byte) (e docstore.Extensions, err error) {
	has, err := s.counters.Has(tx, key)
	if has {
		e.Counters, err = s.counterNames(tx, key)
	}
	if err == nil && s.series.HasAny(tx) {
		e.TimeSeries, err = s.seriesNames(tx, key)
	}
	return e, err
}

// OnRevisionAdded returns the lists to store in a new revision of a document whose lists are e. It
// takes a reference to each blob in the attachment list, and a Snapshot of the other lists. It
// also returns the number of etags that the revision's attachments take, which is one each.
func (s *Store) OnRevisionAdded(tx *storage.WriteTx, key []byte, e docstore.Extensions) (docstore.Extensions, int64, error) {
	var etags int64
	var err error
	if !mutation.Is(mutation.SkipAttachmentRefs) {
		etags, err = s.attachments.RetainForRevision(tx, e.Attachments)
	}
	if err == nil {
		e, err = s.Snapshot(tx, key, e)
	}
	return e, etags, err
}

// Snapshot replaces the list of counters with their current values, and the list of time series with
// their summaries (see seriesSnapshot).
func (s *Store) Snapshot(tx storage.Tx, key []byte, e docstore.Extensions) (_ docstore.Extensions, err error) {
	if e.Counters != nil {
		e.Counters, err = s.counterValues(tx, key)
	}
	if err == nil && e.TimeSeries != nil {
		e.TimeSeries, err = s.seriesSnapshot(tx, key)
	}
	return e, err
}

// OnRevisionRemoved releases the attachment contents of a removed revision.
func (s *Store) OnRevisionRemoved(tx *storage.WriteTx, e docstore.Extensions) error {
	if e.Attachments == nil || mutation.Is(mutation.LeakAttachmentRefs) {
		return nil
	}
	s.mayHaveGarbage = true
	return s.attachments.ReleaseForRevision(tx, e.Attachments)
}

// prepareUpdate returns the argument for UpdateExtensions. A caller calls it before it changes counters
// or time series, so that the revision of the replaced version, if it needs one, shows their earlier
// state.
func (s *Store) prepareUpdate(tx storage.Tx, source version.Source, d *docstore.Document) (docstore.ExtensionUpdate, error) {
	update := docstore.ExtensionUpdate{Source: source}
	needsRevision, err := s.NeedsRevision(tx, source, d)
	if err != nil || !needsRevision {
		return update, err
	}
	snapshot, err := s.Snapshot(tx, foldID(d.ID), d.Extensions)
	update.Previous = &snapshot
	return update, err
}
