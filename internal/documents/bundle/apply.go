package bundle

import (
	"bytes"
	"errors"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// What another replica of the database has stored is merged: replicas that have got the same rows have the same, in whatever order they came, and however often. See apply_counters.go and apply_series.go.

// openRow checks a row that comes from another replica.
func openRow(what string, data []byte, problem func(*row.Row) string) (row.Row, error) {
	r, rest, err := row.Decode(data)
	if err != nil {
		return r, err
	}
	if why := problem(&r); why != "" {
		return r, fault.Errorf(fault.Corrupt, "a row of %s is damaged: %s", what, why)
	}
	if len(rest) > 0 {
		return r, fault.Errorf(fault.Corrupt, "a row of %s is damaged: something follows it", what)
	}
	return r, nil
}

// documentThere is Get for what came from another replica: a document in conflict shows nothing.
func (s *Store) documentThere(tx storage.Tx, id string) (docstore.Document, bool, error) {
	doc, ok, err := s.Get(tx, id)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		return docstore.Document{}, false, nil
	}
	return doc, ok, err
}

// Relist brings what a document tells of its counters and time series up to what is stored: under a new etag, but with the same change vector and time, and without a revision. So all replicas make the same of the same, and
// nothing has to be sent back. It does nothing where there is no document, or one in conflict, or where nothing changes.
func (s *Store) Relist(tx *storage.WriteTx, id string) error {
	doc, ok, err := s.documentThere(tx, id)
	if err != nil || !ok {
		return err
	}
	found, err := s.Found(tx, appendKey(nil, id))
	if err != nil || bytes.Equal(found.Counters, doc.Extensions.Counters) && bytes.Equal(found.TimeSeries, doc.Extensions.TimeSeries) {
		return err
	}
	_, err = s.SetLists(tx, id, func(e *docstore.Extensions) { e.Counters, e.TimeSeries = found.Counters, found.TimeSeries })
	return err
}

// expectSeries takes over how another replica writes the names of a document's time series, a JSON array, also of those that are still to come.
func (s *Store) expectSeries(tx *storage.WriteTx, id string, names []byte) error {
	if len(names) == 0 {
		return nil
	}
	doc, ok, err := s.documentThere(tx, id)
	if err != nil || !ok {
		return err
	}
	list, err := jsondoc.Parse(names)
	if err != nil {
		return &ItemError{Why: "its time series: " + err.Error()}
	}
	collection := string(foldedID(doc.Collection))
	for name := range list.Root().Items() {
		if err := timeseries.CheckWritable(name.Str()); err != nil {
			return &ItemError{Why: "its time series: " + err.Error()}
		}
		if _, err := s.series.Expect(tx, foldedID(id), collection, name.Str()); err != nil {
			return err
		}
	}
	return nil
}
