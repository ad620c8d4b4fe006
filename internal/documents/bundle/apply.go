package bundle

import (
	"bytes"
	"errors"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// Counters and time series from other replicas are merged. Replicas that have received the same
// rows end up equal, regardless of the order and of repeats. See apply_counters.go and
// apply_series.go.

// decodeRemoteRow decodes a row from another replica and checks it with validate, which returns the
// problem that it finds, or "". rowKind names the kind of row in error messages.
func decodeRemoteRow(rowKind string, data []byte, validate func(*row.Row) string) (row.Row, error) {
	r, rest, err := row.Decode(data)
	if err != nil {
		return r, err
	}
	if reason := validate(&r); reason != "" {
		return r, fault.Errorf(fault.Corrupt, "a row of %s is damaged: %s", rowKind, reason)
	}
	if len(rest) > 0 {
		return r, fault.Errorf(fault.Corrupt, "a row of %s is damaged: it has trailing data", rowKind)
	}
	return r, nil
}

// getUnconflicted is like Get, but treats a document in conflict as missing instead of returning an
// error. Changes from other replicas must be applied even to a document in conflict.
func (s *Store) getUnconflicted(tx storage.Tx, id string) (docstore.Document, bool, error) {
	doc, ok, err := s.Get(tx, id)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		return docstore.Document{}, false, nil
	}
	return doc, ok, err
}

// SyncExtensionLists updates a document's lists of counters and time series to match the stored
// rows. The document gets a new etag, but keeps its change vector and time, and gets no revision.
// Every replica therefore derives the same result, and nothing has to be replicated back. It does
// nothing if the document is missing or in conflict, or if the lists already match.
func (s *Store) SyncExtensionLists(tx *storage.WriteTx, id string) error {
	doc, ok, err := s.getUnconflicted(tx, id)
	if err != nil || !ok {
		return err
	}
	found, err := s.ExistingExtensions(tx, foldID(id))
	if err != nil || bytes.Equal(found.Counters, doc.Extensions.Counters) && bytes.Equal(found.TimeSeries, doc.Extensions.TimeSeries) {
		return err
	}
	_, err = s.UpdateExtensions(tx, id, docstore.ExtensionUpdate{Source: version.RestoredExtension}, func(e *docstore.Extensions) {
		e.Counters, e.TimeSeries = found.Counters, found.TimeSeries
	})
	return err
}

// syncList is like SyncExtensionLists, for a caller that knows how it has changed the rows.
func (s *Store) syncList(tx *storage.WriteTx, id string, kind listKind, edits ...listEdit) error {
	doc, ok, err := s.getUnconflicted(tx, id)
	if err != nil || !ok {
		return err
	}
	old := *kind.in(&doc.Extensions)
	list, ok := kind.edit(old, edits)
	if !ok {
		return s.SyncExtensionLists(tx, id)
	}
	defer bufpool.Put(list)
	if !bytes.Equal(list, old) {
		_, err = s.putList(tx, id, docstore.ExtensionUpdate{Source: version.RestoredExtension}, kind, list)
	}
	return err
}

// syncSeriesList calls syncList for one time series.
func (s *Store) syncSeriesList(tx *storage.WriteTx, id, name string, existed bool) error {
	edit, err := s.seriesEdit(tx, id, name, existed)
	if err != nil {
		return err
	}
	return s.syncList(tx, id, seriesList, edit)
}

// adoptSeriesNames records the casing that another replica uses for the names of a document's time
// series, including series whose rows have not arrived yet. Those rows carry the names only in
// lower case. If replicas disagree, the casing that sorts first wins; see
// seriesstore.Store.MergeName. names is a JSON array. It does nothing if the document is missing or
// in conflict.
func (s *Store) adoptSeriesNames(tx *storage.WriteTx, id string, names []byte) error {
	if len(names) == 0 {
		return nil
	}
	doc, ok, err := s.getUnconflicted(tx, id)
	if err != nil || !ok {
		return err
	}
	list, err := jsondoc.Parse(names)
	if err != nil {
		return InvalidItem("its time series: %v", err)
	}
	collection := string(foldID(doc.Collection))
	for name := range list.Root().Items() {
		if err := timeseries.CheckWritable(name.Str()); err != nil {
			return InvalidItem("its time series: %v", err)
		}
		if _, err := s.series.MergeName(tx, foldID(id), collection, name.Str()); err != nil {
			return err
		}
	}
	return nil
}
