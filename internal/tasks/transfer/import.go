package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// ImportOptions say how a file is taken.
type ImportOptions struct {
	dump.Options
	Read dump.ReadOptions // Form, Compression, Delimiter and TotalBytes are the caller's to set
	// Resume is where an import of the same file came to: it goes on there. Zero begins at the beginning.
	Resume dump.Mark
	// ProblemsMax is how many bad items are collected before the import stops at the next one. SkipCorruptedData takes any number.
	ProblemsMax int64
	Now         time.Time
	// DryRun reads and checks the whole file, from its beginning and past any number of problems, and writes nothing. Then db may be nil, unless there is a script.
	DryRun bool
	Limit  int64 // of the items that a dry run reads; 0: all

	Subscriptions Subscriptions // nil: those of the file are skipped

	// What follows is for files of documents alone.

	Collection string // of documents that name none
	IDProperty string // whose text is the id of documents that have none
	IDPrefix   string // before that text, another database's key, or an ID that is made; for those, the default is the collection's name and a slash
	Source     string // the name of the file, from which IDs are derived that are the same each time; empty: the server generates new ones

	batchCount int // of items that are written together; 0: the constant of that name. Tests have small files.
}

// Import writes the items of a file into a database, over what is there. report is called behind each transaction, by another goroutine, which ends before Import does.
//
// Errors that refuse the options, or the first bytes of the file, come as they are. Later ones are *StoppedError: all items before the report's mark were written.
func Import(ctx context.Context, db *database.DB, c Cluster, file io.Reader, o ImportOptions, report func(Report)) (Report, error) {
	return importFile(ctx, db, c, file, o, nil, report)
}

func importFile(ctx context.Context, db *database.DB, c Cluster, file io.Reader, o ImportOptions, r *restore, report func(Report)) (Report, error) {
	if o.batchCount == 0 {
		o.batchCount = batchCount
	}
	m := &importer{db: db, cluster: c, options: o, filter: o.Filter(o.Now), report: report, batch: &batch{}, restore: r}
	if o.DryRun {
		m.options.Resume, m.cluster, m.findings.dryRun = dump.Mark{}, nil, true
	} else {
		m.uploads = db.NewUploads()
		defer m.uploads.Close()
	}
	var err error
	if m.transform, err = newTransform(db, o.TransformScript, o.MaxStepsForTransformScript); err != nil {
		return Report{}, err
	}
	o.Read.NoIDs = o.IDProperty != ""
	if m.file, err = dump.Open(file, o.Read); err != nil {
		return Report{}, orEnded(ctx, err)
	}
	defer func() { _ = m.file.Close() }() // it gives memory back, and has no errors
	m.committer = startCommitter(ctx, m)
	err = m.run(ctx)
	if failed := m.committer.end(); failed != nil {
		err = failed // the reader's is then that it was told to stop
	}
	if err == nil {
		err = m.finishRecord(ctx)
	}
	if _, wrongMark := errors.AsType[*dump.MarkError](err); wrongMark { // to resume there again would be bad advice
		return Report{}, fmt.Errorf("%w; import the file without a marker", err)
	}
	if _, useless := errors.AsType[*dump.FormError](err); useless && m.file.Report().Read[dump.Documents] == 0 { // nor would it help to try again
		return Report{}, err
	}
	if err != nil {
		r := m.committer.told("The import was interrupted.")
		return r, &StoppedError{Report: r, Err: orEnded(ctx, err)}
	}
	if o.DryRun {
		return m.committer.told("Dry run completed. Nothing was written."), nil
	}
	return m.committer.told("Import completed."), nil
}

// importer is an import on its way. It belongs to the goroutine that reads; the committer gets batches, and tells what became of them.
type importer struct {
	db        *database.DB
	cluster   Cluster
	options   ImportOptions
	filter    *dump.Filter
	transform *transform
	file      *dump.Reader
	uploads   *database.Uploads // nil in a dry run
	ids       ids
	findings  findings
	contents  contents
	batch     *batch
	committer *committer
	report    func(Report)
	stripper  docstore.Stripper
	restore   *restore // nil for an import

	revisionsConfiguration []byte // to be put into force at the end
}

// run reads the file to its end. Each full batch is committed while the next one is read.
func (m *importer) run(ctx context.Context) error {
	if err := m.resume(ctx); err != nil {
		return err
	}
	for m.options.Limit == 0 || m.file.Mark().Items < m.options.Limit {
		if err := ctx.Err(); err != nil {
			return err
		}
		entry := entry{before: m.file.Mark()}
		item, err := m.file.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = m.take(ctx, &item, &entry)
		}
		if err != nil && !entry.blame(&item, err) {
			return errors.Join(m.handOver(ctx), err) // all before a cut was read well
		}
		m.batch.add(&entry)
		m.batch.mark = m.file.Mark()
		if m.batch.full(m.options.batchCount) {
			if err := m.handOver(ctx); err != nil {
				return err
			}
		}
	}
	m.noteUnknown()
	return m.handOver(ctx)
}

// handOver gives the batch to the committer, and begins another one.
func (m *importer) handOver(ctx context.Context) error {
	if err := m.settle(ctx); err != nil {
		return err
	}
	full := m.batch
	m.batch = &batch{mark: full.mark}
	full.progress, full.file = m.file.Progress(), m.fileState()
	return m.committer.take(full)
}

// resume goes to where an earlier import came to. What that one kept in memory is read again: contents of attachments, and the configuration of revisions.
func (m *importer) resume(ctx context.Context) error {
	to := m.options.Resume
	if to.Items == 0 {
		return nil
	}
	if m.file.Form() != dump.Dump {
		m.batch.mark = to
		return m.file.SkipTo(to)
	}
	for m.file.Mark().Items < to.Items {
		item, err := m.file.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil && m.filter.Kinds.Has(item.Kind) {
			switch item.Kind {
			case dump.Attachments:
				err = m.takeChunk(ctx, &item)
			case dump.DatabaseRecord:
				err = m.takeRecord(ctx, item.Doc.Root(), m.batch.note)
			default:
			}
		}
		if err != nil && !(&entry{}).blame(&item, err) {
			return err
		}
	}
	if m.file.Mark() != to {
		return &dump.MarkError{Mark: to}
	}
	m.batch = &batch{mark: to}
	return nil
}

// noteUnknown tells of what this version passes over, or may have misunderstood.
func (m *importer) noteUnknown() {
	for _, u := range m.file.Report().Unknown {
		m.batch.note("the file has a member %q (%s), which this version does not know", u.Name, u.At)
	}
	for _, name := range m.options.Unknown {
		m.batch.note("the option %q is unknown to this version", name)
	}
}
