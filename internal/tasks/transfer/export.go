package transfer

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
)

// ExportOptions say what an export writes.
type ExportOptions struct {
	dump.Options
	// Form is Dump, or Lines or CSV for documents alone.
	Form      dump.Form
	Columns   []string // of CSV, as its header has them; empty: all that the documents have
	Delimiter byte     // of CSV; 0 is a comma
	Now       time.Time

	Spreadsheet *dump.SpreadsheetOptions // of which Decimal counts; nil: CSV has the exact form

	Subscriptions Subscriptions // nil: there are none
}

// Export writes a database to w, as it is now. report is called now and then.
//
// Errors that refuse the options come before the first byte. After any other error, which may be that of w, the file is cut, and readers notice.
func Export(ctx context.Context, db *database.DB, c Cluster, w io.Writer, o ExportOptions, report func(Report)) (Report, error) {
	e := newExporter(ctx, db, c, o, report)
	var err error
	if e.transform, err = newTransform(db, o.TransformScript, o.MaxStepsForTransformScript); err != nil {
		return Report{}, err
	}
	if e.read, err = db.BeginLongRead(); err != nil {
		return Report{}, err
	}
	defer e.read.Close()
	if err := e.read.View(func(tx *storage.ReadTx) error {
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
	ofAny := *e.filter
	ofAny.Kinds = dump.KindsAll
	e.ofAny = &ofAny
	return e
}

// run writes the file.
func (e *exporter) run(w io.Writer, sources []source) (_ Report, err error) {
	ctx := e.ctx
	if e.out, err = e.newOutput(w); err != nil {
		return Report{}, err
	}
	for _, s := range sources {
		if !e.filter.Kinds.Has(s.kind) {
			continue
		}
		if err := s.export(); err != nil {
			return e.told("The export was interrupted."), orEnded(ctx, fmt.Errorf("export %s: %w", s.kind, err))
		}
	}
	if e.empty != nil {
		for _, name := range e.empty.Names() {
			e.tally.note("column %q is empty: no exported document has this field", name)
		}
	}
	err = orEnded(ctx, e.out.Close())
	return e.told("Export completed."), err
}

// source writes all items of one kind.
type source struct {
	kind   dump.Kind
	export func() error
}

// sources are those of all kinds that this version knows, in the order of their members in a dump. What a document has comes before its revisions: these are then
// imported when the document is what it will be.
func (e *exporter) sources() []source {
	if e.options.Form != dump.Dump {
		return []source{{dump.Documents, func() error { return e.documents(e.eachDocument) }}}
	}
	return []source{
		{dump.DatabaseRecord, e.record},
		{dump.Attachments, func() error { return e.attachments(e.eachDocument) }},
		{dump.Documents, func() error { return e.documents(e.eachDocument) }},
		{dump.CounterGroups, func() error { return e.counters(e.eachDocument) }},
		{dump.TimeSeriesDeletedRanges, e.deletedRanges},
		{dump.TimeSeries, func() error { return e.series(e.eachDocument) }},
		{dump.RevisionDocuments, e.revisions},
		{dump.Conflicts, e.conflicts},
		{dump.Tombstones, e.tombstones},
		{dump.Identities, e.identities},
		{dump.CompareExchange, e.exchanges},
		{dump.Indexes, e.indexes},
		{dump.Subscriptions, e.subscriptions},
	}
}

// exporter is an export on its way.
type exporter struct {
	ctx       context.Context //nolint:containedctx // it lives as long as the call that it was given to
	db        *database.DB
	empty     *dump.EmptyColumns // of chosen columns
	cluster   Cluster
	options   ExportOptions
	filter    *dump.Filter
	ofAny     *dump.Filter // the same for documents whose kind was not asked for, but that of something they have
	transform *transform
	read      *database.LongRead
	out       output
	dump      *dump.Writer // the same, when it is a dump
	visit     visit
	wanted    []attachment.Attachment // contents to be written after the visit
	sent      map[blob.Hash]struct{}  // contents that were written, or are wanted, and may be wanted again
	tally     tally
	bytes     int64
	moved     bool  // it left the state of the database that it began with, and the report says so
	lastEtag  int64 // of the database when the export began: it must not run after what is written meanwhile
	report    func(Report)
	backup    *backup // nil for an export
}

// visit is what was read of the database at once: items as text, in their order.
type visit struct {
	text []byte
	ends []int
	seen int // items looked at
}

// add takes an item: appendJSON appends its text to what it is given.
func (v *visit) add(appendJSON func(dst []byte) []byte) {
	v.text = appendJSON(v.text)
	v.ends = append(v.ends, len(v.text))
}

// full reports whether the visit should end.
func (v *visit) full() bool { return len(v.text) >= visitBytes || v.seen >= visitItems }

func (v *visit) reset() {
	if cap(v.text) > 4*visitBytes {
		v.text = nil // one huge item must not hold memory for good
	}
	v.text, v.ends, v.seen = v.text[:0], v.ends[:0], 0
}

// walk calls next on the database until there is no more, and writes what it has added to the visit. Between the calls the database may have moved on, when memory was short: next goes on
// from a key.
func (e *exporter) walk(kind dump.Kind, next func(tx *storage.ReadTx) (more bool, err error)) error {
	for more := true; more; {
		if err := e.ctx.Err(); err != nil {
			return err
		}
		e.visit.reset()
		if err := e.read.View(func(tx *storage.ReadTx) (err error) {
			if err := e.checkState(tx); err != nil {
				return err
			}
			more, err = next(tx)
			return err
		}); err != nil {
			return err
		}
		if err := e.write(kind); err != nil {
			return err
		}
		e.report(e.told("Exporting " + kind.String() + "."))
	}
	return nil
}

// write writes the items of the visit.
func (e *exporter) write(kind dump.Kind) error {
	if kind == dump.Attachments {
		return e.writeContents()
	}
	start := 0
	for _, end := range e.visit.ends {
		text := e.visit.text[start:end]
		start = end
		if (kind == dump.Documents || kind == dump.Conflicts) && e.transform != nil {
			var err error
			if text, err = e.transformed(kind, text); err != nil {
				return err
			}
			if text == nil {
				e.tally.counts[kind].SkippedCount++
				continue
			}
		}
		e.tally.counts[kind].WrittenCount++
		e.bytes += int64(len(text))
		if err := e.out.add(kind, text); err != nil {
			return err
		}
	}
	return nil
}

// transformed returns what the script makes of a document, or of a version of one; nil when it leaves it out.
func (e *exporter) transformed(kind dump.Kind, text []byte) ([]byte, error) {
	item, err := jsondoc.Parse(text)
	if err != nil {
		return nil, err
	}
	doc := item
	if kind == dump.Conflicts {
		if doc, err = docOf(item.Root()); err != nil || doc == nil {
			return text, err
		}
	}
	id := textOf(doc.Root(), "@metadata.@id")
	if doc, err = e.transform.run(e.ctx, id, doc); err != nil {
		return nil, fmt.Errorf("transform document %q: %w", id, err)
	}
	if kind == dump.Conflicts && doc != nil {
		doc, err = jsondoc.Set(item, []string{"Doc"}, doc.Text())
	}
	return doc.Text(), err
}

// told returns a report of what was done so far.
func (e *exporter) told(message string) Report {
	if !e.moved && e.read.Moves > 0 && e.backup == nil {
		e.moved = true
		e.tally.note("Because of many writes during the export, it continued from a newer snapshot: items later in the file may be newer.")
	}
	r := e.tally.report(message)
	r.TextBytes = e.bytes
	return r
}
