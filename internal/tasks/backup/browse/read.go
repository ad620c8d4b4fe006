package browse

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// backupDocument is a document of the backup in memory. It holds everything except the contents of
// attachments and the entries of time series.
type backupDocument struct {
	docstore.Document
	attachments []bundle.Attachment
	counters    []counter.Op // operations that set the counters
	seriesNames []string
	clusterWide bool // the document was written by a cluster-wide transaction
}

// documentReader reads the documents of a selection in batches.
type documentReader struct {
	db        *database.DB
	remaining Selection // remaining.IDs are the IDs that have not been read yet
	etag      int64     // etag of the last document read from the collection
	done      bool

	notFound []string
	// conflictCount counts the requested documents that were skipped because they are in conflict
	// in the backup. Recover resets it after each batch.
	conflictCount int64
}

// nextBatch returns the next batch of documents. A batch ends after batchDocumentsMax documents, or
// when either their bodies or the pages that the transaction holds in memory reach batchBytesMax. A
// batch may be empty before the reader is done.
func (r *documentReader) nextBatch(ctx context.Context) (list []*backupDocument, err error) {
	err = r.db.ViewContext(ctx, func(tx *storage.ReadTx) error {
		var size int
		visit := func(d docstore.Document) (more bool, err error) {
			loaded, err := r.load(tx, d)
			list, size = append(list, loaded), size+len(d.Data)
			return err == nil && len(list) < batchDocumentsMax && max(int64(size), tx.PinnedBytes()) < batchBytesMax, err
		}
		if r.remaining.Collection != "" {
			return r.visitCollection(tx, visit)
		}
		return r.visitIDs(tx, visit)
	})
	return list, err
}

func (r *documentReader) visitCollection(tx *storage.ReadTx, visit func(docstore.Document) (bool, error)) error {
	for d, err := range r.db.Store().InCollection(tx, r.remaining.Collection, r.etag) {
		if err != nil {
			return err
		}
		r.etag = d.Etag
		if more, err := visit(d); !more {
			return err
		}
	}
	r.done = true
	return nil
}

func (r *documentReader) visitIDs(tx *storage.ReadTx, visit func(docstore.Document) (bool, error)) error {
	for len(r.remaining.IDs) > 0 {
		id := r.remaining.IDs[0]
		r.remaining.IDs = r.remaining.IDs[1:]
		d, found, err := r.db.Store().Get(tx, id)
		switch {
		case isConflict(err):
			r.conflictCount++
		case err != nil:
			return err
		case !found:
			r.notFound = append(r.notFound, id)
		default:
			if more, err := visit(d); !more {
				return err
			}
		}
	}
	r.done = true
	return nil
}

func isConflict(err error) bool {
	_, ok := errors.AsType[*docstore.InConflictError](err)
	return ok
}

// load copies d out of the transaction, together with its attachment list, counters and time series
// names.
func (r *documentReader) load(tx *storage.ReadTx, d docstore.Document) (doc *backupDocument, err error) {
	doc = &backupDocument{
		ID: strings.Clone(d.ID), Collection: strings.Clone(d.Collection), Flags: d.Flags, Data: bytes.Clone(d.Data),
	}
	doc.clusterWide = strings.Contains(d.ChangeVector, docstore.ClusterTxTag+":")
	if doc.attachments, err = attachment.ParseList(bytes.Clone(d.Extensions.Attachments)); err != nil {
		return nil, err
	}
	if d.Extensions.Counters != nil {
		for c, err := range r.db.Store().Counters(tx, d.ID) {
			if err != nil {
				return nil, err
			}
			doc.counters = append(doc.counters, counter.Op{Kind: counter.Put, Name: c.Name, Value: c.Total})
		}
	}
	if d.Extensions.TimeSeries != nil {
		for record, err := range r.db.Store().SeriesRecords(tx, d.ID) {
			if err != nil {
				return nil, err
			}
			doc.seriesNames = append(doc.seriesNames, record.Name)
		}
	}
	return doc, nil
}

// distinctIDs returns ids without duplicates, ignoring case.
func distinctIDs(ids []string) (list []string) {
	seen := map[string]bool{}
	for _, id := range ids {
		if key := string(docstore.FoldCase(id)); !seen[key] {
			seen[key], list = true, append(list, id)
		}
	}
	return list
}

// seriesEntries yields one entry for each timestamp of a series. For an incremental series, that
// entry is the sum of all increments at the timestamp, and has no tag.
func seriesEntries(tx storage.Tx, store *bundle.Store, id, name string, from, to timeseries.Instant) iter.Seq2[timeseries.Entry, error] {
	return func(yield func(timeseries.Entry, error) bool) {
		series, _, found, err := store.Series(tx, id, name)
		switch {
		case err != nil:
			yield(timeseries.Entry{}, err)
		case !found:
		case timeseries.KindOf(name) != timeseries.Incremental:
			series.Range(from, to)(yield)
		default:
			series.Sums(from, to)(func(sum timeseries.Sum, err error) bool {
				return yield(timeseries.Entry{At: sum.At, Values: sum.Values}, err)
			})
		}
	}
}
