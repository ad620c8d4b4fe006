package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/version"
)

// ImportOptions configures Import.
type ImportOptions struct {
	dump.Options
	Read dump.ReadOptions // how to parse the file; Import itself sets NoIDs and Discarded
	// ResumeFrom is the marker at which an earlier import of the same file stopped. The zero value
	// starts at the beginning.
	ResumeFrom dump.Mark
	// ResumeCompleteness is the suffix of that marker.
	ResumeCompleteness Completeness
	// ProblemsMax is the number of invalid items that are tolerated; the import stops at the next
	// one. SkipCorruptedData removes the limit.
	ProblemsMax int64
	// Strict makes the import fail with an *IncompleteError if Report.LeftOut is not empty at the end
	// of the file. Everything else is still written.
	Strict bool
	// Now is the time that decides which documents have expired.
	Now time.Time
	// DryRun reads and validates the whole file from its beginning, regardless of the number of
	// problems, and writes nothing. The database may then be nil, unless there is a transform
	// script.
	DryRun bool
	Limit  int64 // number of items that a dry run reads; 0 means all

	Subscriptions Subscriptions  // if nil, the file's subscriptions are skipped
	Workbooks     *WorkbookQueue // if nil, a workbook is loaded without waiting

	// Admin is nil in a restore, which skips the file's unique constraints, and all settings except
	// the guarantees.
	Admin Admin
	// ByOperator allows the file to configure conflict resolution, which the administrator of a
	// database may not do.
	ByOperator bool

	// The fields below apply to plain files, which contain only documents.

	Collection string // for documents that have none
	// field that provides the ID of documents that have no @id; it also overrides keys from other
	// database systems
	IDProperty string
	// IDPrefix is prepended to the values of IDProperty, to keys from other database systems, and
	// to generated IDs. For generated IDs it defaults to the collection's name and a slash.
	IDPrefix string
	Source   string // file name from which repeatable IDs are derived; if empty, the server generates new IDs

	seenIDs   map[uint64]seenID // the IDs of earlier files, for DuplicateFinder; may be nil
	batchSize int               // items per transaction, for tests with small files; 0 means batchItemsMax

	restore *restoreState // set only by Restore
}

// Import writes the items of a file into a database, overwriting existing data. It calls report
// after each transaction, from another goroutine that exits before Import returns.
//
// Errors in the options or in the first bytes of the file are returned unwrapped. Later errors are
// of type *StoppedError, and all items before the report's marker have been written.
func Import(ctx context.Context, db *database.DB, c Cluster, file io.Reader, o ImportOptions, report func(Report)) (Report, error) {
	if o.batchSize == 0 {
		o.batchSize = batchItemsMax
	}
	imp := &importer{db: db, cluster: c, options: o, filter: o.Filter(o.Now), report: report, restore: o.restore}
	imp.ids.seen = o.seenIDs
	imp.deferredRecord = map[string][]byte{}
	if o.DryRun {
		imp.options.ResumeFrom, imp.cluster, imp.findings.dryRun = dump.Mark{}, nil, true
	} else {
		imp.uploads = db.NewUploads()
		defer imp.uploads.Close()
	}
	var err error
	if imp.transform, err = newTransform(db, o.TransformScript, o.MaxStepsForTransformScript); err != nil {
		return Report{}, err
	}
	o.Read.NoIDs = o.IDProperty != ""
	o.Read.Discarded = ^imp.filter.Kinds
	if o.Workbooks != nil {
		acquire, release := o.Workbooks.newLock(ctx)
		defer release()
		o.Read.BeforeWorkbook = acquire
	}
	err = imp.openFile(ctx, file, o.Read)
	defer imp.memory.Close()
	if err != nil {
		return Report{}, orCanceled(ctx, err)
	}
	defer func() { _ = imp.file.Close() }() // only releases memory, and never fails
	if imp.guard, err = newExtensionGuard(imp); err != nil {
		return Report{}, err
	}
	imp.committer = startCommitter(ctx, imp)
	err = imp.run(ctx)
	imp.isWriting = false
	imp.batch.memory.Release()
	if commitErr := imp.committer.close(); commitErr != nil {
		err = commitErr // the error of imp.run is then just errStopped
	}
	if err == nil {
		err = imp.finishRecord(ctx)
	}
	// The marker in o.ResumeFrom does not match this file. Do not return a StoppedError, which
	// would advise resuming from it.
	if _, wrongMark := errors.AsType[*dump.MarkError](err); wrongMark {
		return Report{}, fmt.Errorf("%w; import the file without a marker", err)
	}
	// The file is in the wrong format and no document was read, so resuming would not help either.
	if _, badFormat := errors.AsType[*dump.FormatError](err); badFormat && imp.file.Report().Read[dump.Documents] == 0 {
		return Report{}, err
	}
	if err != nil {
		return imp.stoppedReport(ctx, err)
	}
	return imp.finalReport()
}

// stoppedReport returns the result of an import that err has stopped. Corruption often shows first
// as an invalid item, so the file's checksum is verified before a marker is offered.
func (imp *importer) stoppedReport(ctx context.Context, err error) (Report, error) {
	r := imp.committer.currentReport("The import was interrupted.")
	if ctx.Err() == nil && isItemFault(err) && !r.DryRun && imp.restore == nil && imp.committer.mark.Items > 0 {
		if cause := imp.file.CheckIntegrity(); cause != nil {
			r.Message = DamagedMessage
			r.Mark = dump.Mark{}.String()
			err = fmt.Errorf("%w; %s", cause, damagedAdvice)
		}
	}
	return r, &StoppedError{Report: r, Err: orCanceled(ctx, err)}
}

// finalReport returns the result of an import that has reached the end of its file.
func (imp *importer) finalReport() (Report, error) {
	r := imp.committer.currentReport("Import completed.")
	if r.DryRun {
		r.Message = "Dry run completed. Nothing was written."
	}
	if r.Strict && len(r.LeftOut) > 0 {
		r.Message = IncompleteMessage
		return r, &StoppedError{Report: r, Err: &IncompleteError{LeftOut: r.LeftOut}}
	}
	return r, nil
}

// importer holds the state of a running import. It is owned by the reading goroutine, which passes
// batches to the committer. The committer reports their results.
type importer struct {
	db        *database.DB
	cluster   Cluster
	options   ImportOptions
	filter    *dump.Filter
	transform *transform
	file      *dump.Reader
	uploads   *database.Uploads // nil in a dry run
	ids       idAssigner
	findings  findings
	excluded  idSet // the excluded documents that have dependents; see importer.exclude
	guard     *extensionGuard
	contents  contentTracker
	batch     *batch
	committer *committer
	report    func(Report)
	// stripper removes the metadata that the server maintains from each document, so that this work
	// is not done within the write transaction.
	stripper version.Stripper
	restore  *restoreState // nil unless this is a restore

	memory     *backpressure.Input
	stateBytes int64 // reserved by reserveState
	isWriting  bool  // the committer runs, and the marker of an earlier import has been passed

	hasListedExtensions bool // omitListedExtensions has reported a document

	deferredRecord map[string][]byte // the values of the deferredParts in the file, by name
	guarantees     fileGuarantees
}

// run reads the file to its end. Each full batch is committed while the next one is read.
func (imp *importer) run(ctx context.Context) error {
	if err := imp.resume(ctx); err != nil {
		return err
	}
	if err := imp.detectOwnDocuments(); err != nil {
		return err
	}
	imp.isWriting = true
	for imp.options.Limit == 0 || imp.file.Mark().Items < imp.options.Limit {
		if err := ctx.Err(); err != nil {
			return err
		}
		entry := entry{startMark: imp.guard.resumeMark()}
		item, err := imp.file.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = imp.prepare(ctx, &item, &entry)
		}
		if err == nil || entry.setProblem(&item, err) {
			err = imp.guard.check(imp.batch, &item, &entry)
		}
		if err != nil {
			return errors.Join(imp.submitBatch(ctx), err) // the items before the failure are valid, so commit them
		}
		imp.batch.add(&entry)
		imp.batch.mark = imp.guard.resumeMark()
		if err := imp.finishItem(ctx); err != nil {
			return err
		}
	}
	imp.guard.skipDeferredRevisions(imp.batch)
	imp.noteUnknown()
	return imp.submitBatch(ctx)
}

// submitBatch passes the current batch to the committer, and starts a new one.
func (imp *importer) submitBatch(ctx context.Context) error {
	if err := imp.flushContents(ctx); err != nil {
		return err
	}
	full := imp.batch
	imp.batch = imp.newBatch(full.mark)
	full.progress, full.file = imp.file.Progress(), imp.fileState()
	err := imp.committer.submit(full)
	if err != nil {
		full.memory.Release()
	}
	return err
}

// resume skips to the marker of an earlier import. In a dump, it recovers what that import kept in
// memory: the locations of attachment contents, the deferredParts, the skipped documents, and the
// state of the guard. It ignores problems before the marker, which the earlier import has reported.
func (imp *importer) resume(ctx context.Context) error {
	mark := imp.options.ResumeFrom
	if mark.Items == 0 {
		return nil
	}
	if imp.file.Format() != dump.Dump {
		imp.batch.mark = mark
		return imp.file.SkipTo(mark)
	}
	for imp.file.Mark().Items < mark.Items {
		item, err := imp.file.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		var e entry
		if err == nil {
			err = imp.recall(ctx, &item, &e)
		}
		if err == nil || e.setProblem(&item, err) {
			err = imp.guard.check(imp.batch, &item, &e)
		}
		if err == nil {
			imp.memory.FinishItem(&imp.batch.memory, 0)
			err = imp.reserveState()
		}
		if err != nil {
			return err
		}
	}
	if imp.file.Mark() != mark {
		return &dump.MarkError{Mark: mark}
	}
	imp.batch = imp.newBatch(mark)
	return nil
}

// recall processes an item before the marker. It fills e only for a document.
func (imp *importer) recall(ctx context.Context, item *dump.Item, e *entry) error {
	if item.Skipped || !imp.filter.Kinds.Has(item.Kind) {
		return nil
	}
	switch item.Kind {
	case dump.Attachments:
		return imp.importChunk(ctx, item)
	case dump.Documents:
		return imp.recallDocument(ctx, item, e)
	case dump.DatabaseRecord:
		return imp.importRecord(ctx, item.Doc.Root(), imp.file.Report().Origin, &imp.batch.messageLog)
	default:
		return nil
	}
}

// noteUnknown adds notes about the file's properties and the options that this version of Rookery
// does not know.
func (imp *importer) noteUnknown() {
	for _, u := range imp.file.Report().Unknown {
		imp.batch.omit("the file has a property %q (%s), which this version does not know", u.Name, u.At)
	}
	for _, name := range imp.options.Unknown {
		imp.batch.note("the option %q is unknown to this version", name)
	}
}
