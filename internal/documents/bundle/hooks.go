package bundle

import (
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore"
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
// takes a reference to each blob in the attachment list. It replaces the list of counters with
// their current values, and the list of time series with their summaries (see seriesSnapshot). It
// also returns the number of etags that the revision's attachments take, which is one each.
func (s *Store) OnRevisionAdded(tx *storage.WriteTx, key []byte, e docstore.Extensions) (docstore.Extensions, int64, error) {
	var etags int64
	var err error
	if !mutation.Is(mutation.SkipAttachmentRefs) {
		etags, err = s.attachments.RetainForRevision(tx, e.Attachments)
	}
	if err == nil && e.Counters != nil {
		e.Counters, err = s.counterValues(tx, key)
	}
	if err == nil && e.TimeSeries != nil {
		e.TimeSeries, err = s.seriesSnapshot(tx, key)
	}
	return e, etags, err
}

// OnRevisionRemoved releases the attachment contents of a removed revision.
func (s *Store) OnRevisionRemoved(tx *storage.WriteTx, e docstore.Extensions) error {
	if e.Attachments == nil || mutation.Is(mutation.LeakAttachmentRefs) {
		return nil
	}
	s.mayHaveGarbage = true
	return s.attachments.ReleaseForRevision(tx, e.Attachments)
}

// extensionSnapshot returns the current counter values and time series summaries of a document, if
// its next write must first save the current version as a revision. Otherwise it returns nil. A
// caller takes this snapshot before it changes counters or time series, and passes it to
// UpdateExtensionsFrom afterwards, so that the revision shows the earlier state.
func (s *Store) extensionSnapshot(tx storage.Tx, d *docstore.Document) (*docstore.Extensions, error) {
	needsRevision, err := s.NeedsRevision(tx, d)
	if err != nil || !needsRevision {
		return nil, err
	}
	snapshot := &docstore.Extensions{}
	if d.Extensions.Counters != nil {
		snapshot.Counters, err = s.counterValues(tx, foldID(d.ID))
	}
	if err == nil && d.Extensions.TimeSeries != nil {
		snapshot.TimeSeries, err = s.seriesSnapshot(tx, foldID(d.ID))
	}
	return snapshot, err
}
