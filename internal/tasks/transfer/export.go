package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
)

// ExportOptions configures Export.
type ExportOptions struct {
	dump.Options
	// Form is the file format: dump.Dump, or dump.Lines or dump.CSV to export only documents.
	Form      dump.Format
	Columns   []string // CSV columns as they appear in the header; empty means all fields of the documents
	Delimiter byte     // CSV delimiter; 0 means a comma
	// Now is the time that decides which documents have expired.
	Now time.Time

	// if set, CSV is written for spreadsheets, and only its Decimal is used; nil writes CSV that
	// imports without loss
	Spreadsheet *dump.SpreadsheetOptions

	Subscriptions Subscriptions // nil if there are none
}

// Export writes the current state of a database to w. It calls report periodically.
//
// Errors in the options are returned before anything is written. After any other error, including
// one from w, the file is truncated in a way that readers detect.
func Export(ctx context.Context, db *database.DB, c Cluster, w io.Writer, o ExportOptions, report func(Report)) (Report, error) {
	e := newExporter(ctx, db, c, o, report)
	var err error
	if e.transform, err = newTransform(db, o.TransformScript, o.MaxStepsForTransformScript); err != nil {
		return Report{}, err
	}
	defer e.memory.close()
	if err := e.memory.open(ctx, db); err != nil {
		return Report{}, err
	}
	if e.longRead, err = db.BeginLongRead(); err != nil {
		return Report{}, err
	}
	defer e.longRead.Close()
	if err := e.longRead.View(func(tx *storage.ReadTx) error {
		stats, err := db.Store().Stats(tx)
		e.lastEtag = stats.LastEtag
		return err
	}); err != nil {
		return Report{}, err
	}
	return e.run(w, e.sources())
}

func newExporter(ctx context.Context, db *database.DB, c Cluster, o ExportOptions, report func(Report)) *exporter {
	e := &exporter{ctx: ctx, db: db, cluster: c, options: o, filter: o.Filter(o.Now), report: report}
	ownerFilter := *e.filter
	ownerFilter.Kinds = dump.KindsAll
	e.ownerFilter = &ownerFilter
	return e
}

// run writes the file.
func (e *exporter) run(w io.Writer, sources []source) (_ Report, err error) {
	ctx := e.ctx
	if e.out, err = e.newOutput(e.memory.wrap(w)); err != nil {
		return Report{}, err
	}
	for _, s := range sources {
		if !e.filter.Kinds.Has(s.kind) {
			continue
		}
		// An importer must be able to distinguish an empty list of these kinds from a kind that was not
		// exported; see extensionGuard and bundle.RestoredDocument.MayOmitAttachments.
		if e.dumpWriter != nil && (s.kind == dump.Documents || s.kind == dump.Attachments) {
			e.dumpWriter.Begin(s.kind)
		}
		if err := s.export(); err != nil {
			return e.currentReport("The export was interrupted."), orCanceled(ctx, fmt.Errorf("export %s: %w", s.kind, err))
		}
	}
	if e.emptyColumns != nil {
		for _, name := range e.emptyColumns.Names() {
			e.tally.note("column %q is empty: no exported document has this field", name)
		}
	}
	err = orCanceled(ctx, e.out.Close())
	return e.currentReport("Export completed."), err
}

// source exports all items of one kind from the database to the file.
type source struct {
	kind   dump.Kind
	export func() error
}

// sources returns the sources of all kinds that this version supports, in the order of their
// properties in a dump. Extensions come before revisions, so that a document is in its final state
// when its revisions are imported.
func (e *exporter) sources() []source {
	if e.options.Form != dump.Dump {
		return []source{{dump.Documents, func() error { return e.exportDocuments(e.eachDocument) }}}
	}
	return []source{
		{dump.DatabaseRecord, e.exportRecord},
		{dump.Attachments, func() error { return e.exportAttachments(e.eachDocument) }},
		{dump.Documents, func() error { return e.exportDocuments(e.eachDocument) }},
		{dump.CounterGroups, func() error { return e.exportCounters(e.eachDocument) }},
		{dump.TimeSeriesDeletedRanges, e.exportDeletedRanges},
		{dump.TimeSeries, func() error { return e.exportSeries(e.eachDocument) }},
		{dump.RevisionDocuments, e.exportRevisions},
		{dump.Conflicts, e.exportConflicts},
		{dump.Tombstones, e.exportTombstones},
		{dump.Identities, e.exportIdentities},
		{dump.CompareExchange, e.exportCompareExchange},
		{dump.Indexes, e.exportIndexes},
		{dump.Subscriptions, e.exportSubscriptions},
	}
}

// exporter holds the state of a running export.
type exporter struct {
	ctx context.Context //nolint:containedctx // the struct lives for one call
	db  *database.DB
	// finds the CSV columns that are empty in all documents; nil unless the columns were chosen
	// explicitly
	emptyColumns *dump.EmptyColumns
	cluster      Cluster
	options      ExportOptions
	filter       *dump.Filter
	// ownerFilter is a copy of exporter.filter that allows all kinds of items. It selects the
	// documents that are visited as the owners of extensions, so that their extensions can be
	// exported even if the documents themselves are not.
	ownerFilter *dump.Filter
	transform   *transform
	// excluded holds the skipped documents that have counters, time series or revisions, so that
	// these are skipped too.
	excluded        idSet
	longRead        *database.LongRead
	out             output
	memory          exportMemory
	dumpWriter      *dump.Writer // the writer behind out, if the output is a dump
	batch           exportBatch
	pendingBlobs    []attachment.Attachment // contents to write after the current batch
	exportedBlobs   map[blob.Hash]struct{}  // contents that are written or pending, and may be referenced again
	tally           tally
	textBytes       int64
	changedSnapshot bool  // the export has left its initial snapshot, and the report has a note about it
	lastEtag        int64 // the database's last etag at the start, so that the export does not chase later writes
	report          func(Report)
	backup          *backupState // nil unless this is a backup
}

// exportBatch holds the encoded items from one read of the database, in order.
type exportBatch struct {
	text []byte
	// ends holds the end offset of each item in text.
	ends    []int
	scanned int // number of items examined
}

// add adds an item, which appendJSON encodes by appending to dst.
func (b *exportBatch) add(appendJSON func(dst []byte) []byte) {
	b.text = appendJSON(b.text)
	b.ends = append(b.ends, len(b.text))
}

// isFull reports whether the batch should end.
func (b *exportBatch) isFull() bool {
	return len(b.text) >= exportBatchBytes || b.scanned >= exportBatchItemsMax
}

func (b *exportBatch) reset() {
	if cap(b.text) > 4*exportBatchBytes {
		b.text = nil // do not keep the buffer of one huge item forever
	}
	b.text, b.ends, b.scanned = b.text[:0], b.ends[:0], 0
}

// walk calls its callback until it reports no more items. Each call fills e.batch, which walk then
// writes. Under memory pressure, the export may move to a newer snapshot between calls, so the
// callback cannot keep an iterator open. It must remember the last ID or etag, and resume after it.
func (e *exporter) walk(kind dump.Kind, next func(tx *storage.ReadTx) (more bool, err error)) error {
	for more := true; more; {
		if err := e.ctx.Err(); err != nil {
			return err
		}
		e.batch.reset()
		if err := e.longRead.View(func(tx *storage.ReadTx) (err error) {
			if err := e.checkSnapshot(tx); err != nil {
				return err
			}
			more, err = next(tx)
			if errors.Is(err, backpressure.ErrNoRoom) {
				more, err = true, nil
			}
			return err
		}); err != nil {
			return err
		}
		if err := e.writeBatch(kind); err != nil {
			return err
		}
		e.batch.reset()
		if err := e.memory.finishBatch(e.ctx); err != nil {
			return err
		}
		e.report(e.currentReport("Exporting " + kind.String() + "."))
	}
	return nil
}

// writeBatch writes the items of the current batch, after passing documents through the transform
// script. For attachments, it writes e.pendingBlobs instead.
func (e *exporter) writeBatch(kind dump.Kind) error {
	if kind == dump.Attachments {
		return e.writeBlobs()
	}
	start := 0
	for _, end := range e.batch.ends {
		text := e.batch.text[start:end]
		start = end
		text, err := e.filterItem(kind, text)
		if err != nil {
			return err
		}
		if text == nil {
			e.tally.counts[kind].SkippedCount++
			continue
		}
		e.tally.counts[kind].WrittenCount++
		e.textBytes += int64(len(text))
		if err := e.out.add(kind, text); err != nil {
			return err
		}
	}
	return nil
}

// filterItem returns the text to write for an item, or nil if the item or its document is skipped.
func (e *exporter) filterItem(kind dump.Kind, text []byte) ([]byte, error) {
	needsTransform := e.transform != nil && (kind == dump.Documents || kind == dump.Conflicts)
	if !needsTransform && (e.excluded.isEmpty() || !isDependent(kind)) {
		return text, nil
	}
	item, err := jsondoc.Parse(text)
	if err != nil {
		return nil, err
	}
	if needsTransform {
		return e.applyTransform(kind, item)
	}
	if isOrphan, err := e.excluded.containsOwner(kind, item); isOrphan || err != nil {
		return nil, err
	}
	return text, nil
}

// applyTransform applies the transform script to a document or a conflicting version. It returns
// nil if the script skips it.
func (e *exporter) applyTransform(kind dump.Kind, item jsondoc.Doc) (_ []byte, err error) {
	doc := item
	if kind == dump.Conflicts {
		if doc, err = parseConflictVersionDoc(item.Root()); err != nil || doc == nil {
			return item.Text(), err
		}
	}
	id := stringField(doc.Root(), "@metadata.@id")
	if doc, err = e.transform.run(e.ctx, id, doc); err != nil {
		return nil, fmt.Errorf("transform document %q: %w", id, err)
	}
	if doc == nil && hasDependents(item) {
		e.excluded.add(id)
	}
	if kind == dump.Conflicts && doc != nil {
		doc, err = jsondoc.Set(item, []string{"Doc"}, doc.Text())
	}
	return doc.Text(), err
}

// currentReport returns a report of the progress so far.
func (e *exporter) currentReport(message string) Report {
	if !e.changedSnapshot && e.longRead.SnapshotRenewals > 0 && e.backup == nil {
		e.changedSnapshot = true
		e.tally.note("Because of many writes during the export, it continued from a newer snapshot: items later in the file may be newer.")
	}
	r := e.tally.report(message)
	r.TextBytes = e.textBytes
	return r
}
