package bundle

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// This file contains the operations that logical backups and their restores need. A logical backup
// holds documents and extensions read from the change feed, not the pages of the data file.

// PutVerbatim stores a document exactly as it appears in a backup; see docstore.Store.PutVerbatim.
// Afterwards the document has the attachments that d.Extensions lists, and any stored counters or
// time series that d.Extensions does not list are deleted. By setting isNew, the caller promises
// that nothing is stored under the ID. If the content of an attachment is unavailable, PutVerbatim
// returns a *blob.MissingError.
func (s *Store) PutVerbatim(tx *storage.WriteTx, d docstore.Document, contents ContentLookup, isNew bool) error {
	if isNew && d.Extensions.Attachments == nil { // the common case
		return s.Store.PutVerbatim(tx, &d)
	}
	list, err := attachment.ParseList(d.Extensions.Attachments)
	if err != nil {
		return &docstore.InvalidDocumentError{ID: d.ID, Reason: "its @attachments property is not a valid attachment list"}
	}
	list, missing, err := s.addAvailableContentRefs(tx, list, contents)
	if err != nil {
		return err
	}
	if len(missing) > 0 {
		return &blob.MissingError{Hash: missing[0].Hash}
	}
	if d.Extensions.Attachments, err = s.replaceAttachments(tx, foldID(d.ID), list); err != nil {
		return err
	}
	if err := s.pruneExtensions(tx, d.ID, d.Extensions); err != nil {
		return err
	}
	if err := s.Store.PutVerbatim(tx, &d); err != nil || isNew {
		return err
	}
	return s.SyncExtensionLists(tx, d.ID)
}

// PutTombstoneVerbatim stores a tombstone exactly as it appears in a backup. It removes the
// document's attachments (through OnDocumentRecreated), counters and time series, but not its
// revisions.
func (s *Store) PutTombstoneVerbatim(tx *storage.WriteTx, t *docstore.Tombstone) error {
	if err := s.OnDocumentRecreated(tx, foldID(t.ID)); err != nil {
		return err
	}
	if err := s.pruneExtensions(tx, t.ID, docstore.Extensions{}); err != nil {
		return err
	}
	return s.Store.PutTombstoneVerbatim(tx, t)
}

// pruneExtensions deletes the counters and time series of a document that are not in lists. Names
// are compared case-sensitively.
func (s *Store) pruneExtensions(tx *storage.WriteTx, id string, lists docstore.Extensions) error {
	key := foldID(id)
	found, err := s.ExistingExtensions(tx, key)
	if err != nil {
		return err
	}
	for _, name := range subtractNames(found.Counters, lists.Counters) {
		if _, err := s.counters.Do(tx, key, counter.Op{Kind: counter.Delete, Name: name}, func() (int64, []byte, error) { return s.AllocateEtag(tx) }); err != nil {
			return err
		}
	}
	for _, name := range subtractNames(found.TimeSeries, lists.TimeSeries) {
		if _, err := s.series.Delete(tx, seriesstore.SeriesID{Document: key, Name: name}, timeseries.InstantMin,
			timeseries.InstantMax); err != nil {
			return err
		}
	}
	return nil
}

// subtractNames returns the strings of the first JSON array that are missing from the second.
func subtractNames(list, other []byte) (names []string) {
	all, err := jsondoc.Parse(list)
	if err != nil { // there is no list
		return nil
	}
	excluded := map[string]bool{}
	if others, err := jsondoc.Parse(other); err == nil {
		for name := range others.Root().Items() {
			excluded[name.Str()] = true
		}
	}
	for name := range all.Root().Items() {
		if !excluded[name.Str()] {
			names = append(names, name.Str())
		}
	}
	return names
}

// BackupConsumerPrefix is the name prefix of the change feed consumers (see Consumer) that
// represent logical backups.
const BackupConsumerPrefix = "backups/"

// HasLogicalBackup reports whether a logical backup is registered as a consumer of the change feed.
func (s *Store) HasLogicalBackup(tx storage.Tx) (bool, error) {
	tree, ok := tx.Tree(consumersTree)
	if !ok {
		return false, nil
	}
	c := tree.Cursor()
	found := c.Seek([]byte(BackupConsumerPrefix)) && strings.HasPrefix(string(c.Key()), BackupConsumerPrefix)
	return found, c.Err()
}
