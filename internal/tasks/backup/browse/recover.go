package browse

import (
	"context"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// Recovery specifies the documents to recover.
type Recovery struct {
	Selection
	OnlyMissing bool         // leave existing documents unchanged
	Progress    func(Result) // called after each transaction; may be nil
	// CreateGuards, if not nil, creates atomic guards: the compare-exchange values that
	// cluster-wide transactions keep for the documents that they write. It is called before each
	// write transaction, with the IDs of the documents in that transaction whose version in the
	// backup was written by a cluster-wide transaction.
	CreateGuards func(ids []string) error
	// HadGuard, if not nil, reports whether a document had an atomic guard although its change
	// vector does not show that, as with imported documents. Such documents are also passed to
	// CreateGuards.
	HadGuard func(id string) bool
}

// Result counts the documents of a recovery by outcome.
type Result struct {
	Total     int64 // documents requested by ID, or all documents of the collection
	Restored  int64 // documents that got a new version or time series entries
	Unchanged int64 // documents that were already equal to the backup
	// existing documents that were left alone: OnlyMissing is set, or they are HiLo documents,
	// whose counter must never decrease
	Kept     int64
	Skipped  int64    // documents that are in conflict in the backup, or are the output of an index
	NotFound []string // IDs that are not in the backup
}

// Processed returns how many of the Total documents have been handled.
func (r Result) Processed() int64 {
	return r.Restored + r.Unchanged + r.Kept + r.Skipped + int64(len(r.NotFound))
}

// Recover copies documents from src, usually an open Backup, to dst as new versions, with the
// attachments and counters that they had. Each replaced version becomes a revision. Time series
// entries overwrite entries with the same timestamp; other entries remain, since no revision would
// preserve them. No document is deleted.
//
// Each document is written atomically, except that long time series follow in later transactions.
// After an error, the result reports what was done, and running Recover again does the rest.
func Recover(ctx context.Context, src, dst *database.DB, request Recovery) (Result, error) {
	request.IDs = distinctIDs(request.IDs)
	r := &recoverer{Recovery: request, src: src, dst: dst, uploads: dst.NewUploads(), contents: map[blob.Hash]*bundle.Content{}}
	defer func() { r.uploads.Close() }()
	err := r.countTotal()
	for documents := (&documentReader{db: src, remaining: request.Selection}); err == nil && !documents.done; {
		var list []*backupDocument
		list, err = documents.nextBatch(ctx)
		r.result.NotFound, r.result.Skipped, documents.conflictCount = documents.notFound, r.result.Skipped+documents.conflictCount, 0
		for i := 0; i < len(list) && err == nil; i++ {
			err = r.add(ctx, list[i])
		}
		if err == nil {
			err = r.commit(ctx)
		}
	}
	return r.result, err
}

// recoverer holds the state of one call to Recover.
type recoverer struct {
	Recovery
	src, dst *database.DB
	result   Result

	// The fields below collect the work for the next transaction, and are reset by commit.
	batch       database.Batch
	batchBytes  int
	idsToGuard  []string          // IDs for Recovery.CreateGuards
	fullyQueued []*recoverCommand // documents whose last command is in batch
	// uploads stages the contents of attachments in dst, before commands attach them.
	uploads *database.Uploads
	// contents holds the attachment contents that were staged for the batch, by their hash in the
	// backup.
	contents map[blob.Hash]*bundle.Content
}

func (r *recoverer) countTotal() error {
	if r.result.Total = int64(len(r.IDs)); r.Collection == "" {
		return nil
	}
	return r.src.View(func(tx *storage.ReadTx) (err error) {
		r.result.Total, _, err = r.src.Store().CollectionState(tx, r.Collection)
		return err
	})
}

// add queues the commands of a document.
func (r *recoverer) add(ctx context.Context, d *backupDocument) error {
	if d.Flags&docstore.Artificial != 0 {
		r.result.Skipped++
		return nil
	}
	cmd := &recoverCommand{backupDocument: d, onlyMissing: r.OnlyMissing || d.Collection == docpolicy.HiLoCollection, contents: r.lookUpContent}
	exists, attached, err := r.readLiveDocument(d.ID)
	if err != nil {
		return err
	}
	if exists && cmd.onlyMissing {
		r.result.Kept++
		return nil
	}
	for _, a := range d.attachments {
		if !slices.ContainsFunc(attached, func(live bundle.Attachment) bool { return live.Hash == a.Hash }) {
			if err := r.stageContent(ctx, a.Hash); err != nil {
				return fmt.Errorf("attachment %q of document %q: %w", a.Name, d.ID, err)
			}
		}
	}
	r.enqueue(cmd)
	if r.CreateGuards != nil && (d.clusterWide || r.HadGuard != nil && r.HadGuard(d.ID)) {
		r.idsToGuard = append(r.idsToGuard, d.ID)
	}
	for _, name := range d.seriesNames {
		if err := r.addSeries(ctx, cmd, name); err != nil {
			return fmt.Errorf("time series %q of document %q: %w", name, d.ID, err)
		}
	}
	r.fullyQueued = append(r.fullyQueued, cmd)
	return nil
}

// readLiveDocument reports whether the document exists in the destination, and returns its
// attachments, so that the caller need not fetch data that is already there.
func (r *recoverer) readLiveDocument(id string) (exists bool, attached []bundle.Attachment, err error) {
	err = r.dst.View(func(tx *storage.ReadTx) error {
		d, found, err := r.dst.Store().GetWithoutBody(tx, id)
		if exists = found || isConflict(err); err == nil {
			attached, err = attachment.ParseList(d.Extensions.Attachments)
		} else if exists {
			return nil
		}
		return err
	})
	return exists, attached, err
}

// stageContent copies the content of an attachment from the backup to dst, ahead of the transaction
// that attaches it. The bytes that stay in memory until then (bundle.Content.Rest) count toward the
// size of the batch.
func (r *recoverer) stageContent(ctx context.Context, h blob.Hash) error {
	if r.contents[h] != nil {
		return nil
	}
	source, err := r.src.OpenContent(h)
	if err != nil {
		return err
	}
	defer source.Close()
	content, err := r.uploads.Read(ctx, source)
	if err == nil {
		// lookUpContent checks the actual hash, so content whose hash differs from h is never
		// attached.
		r.contents[h] = &content
		r.batchBytes += len(content.Rest)
	}
	return err
}

// lookUpContent returns the staged content with hash h. It serves as a bundle.ContentLookup.
func (r *recoverer) lookUpContent(h blob.Hash) (bundle.Content, bool) {
	if c := r.contents[h]; c != nil && c.Hash == h {
		return *c, true
	}
	return bundle.Content{}, false
}

// addSeries queues the entries of one time series, in commands of up to entriesMax entries. It
// commits whenever the batch reaches batchBytesMax, so a long series spans several transactions.
func (r *recoverer) addSeries(ctx context.Context, document *recoverCommand, name string) error {
	for from, more := timeseries.InstantMin, true; more; {
		c := &putEntriesCommand{document: document, name: name}
		err := r.src.View(func(tx *storage.ReadTx) error {
			more = false
			for e, err := range seriesEntries(tx, r.src.Store(), document.ID, name, from, timeseries.InstantMax) {
				if err != nil {
					return err
				}
				if len(c.entries) == entriesMax {
					from, more = e.At, true
					break
				}
				c.entries = append(c.entries, e.Clone())
			}
			return nil
		})
		if r.enqueue(c); err == nil && r.batchBytes >= batchBytesMax {
			err = r.commit(ctx)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *recoverer) enqueue(c database.Command) {
	r.batch.Commands, r.batchBytes = append(r.batch.Commands, c), r.batchBytes+c.SizeBytes()
}

// commit writes the queued commands, in one transaction if they fit, and updates the result.
func (r *recoverer) commit(ctx context.Context) error {
	var contents []*bundle.Content
	for _, c := range r.contents {
		contents = append(contents, c)
	}
	err := r.uploads.Flush(ctx, contents)
	if err == nil && len(r.idsToGuard) > 0 {
		err = r.CreateGuards(r.idsToGuard)
		r.idsToGuard = nil
	}
	if err == nil {
		err = database.WriteInParts(r.batch.Commands, func(part []database.Command) error {
			return r.dst.Do(ctx, &database.Batch{Commands: part})
		})
	}
	if err != nil {
		return err
	}
	for _, cmd := range r.fullyQueued {
		switch {
		case cmd.keptExisting:
			r.result.Kept++
		case cmd.changed:
			r.result.Restored++
		default:
			r.result.Unchanged++
		}
	}
	r.uploads.Close()
	clear(r.contents)
	r.batch, r.batchBytes, r.fullyQueued, r.uploads = database.Batch{}, 0, nil, r.dst.NewUploads()
	if r.Progress != nil {
		r.Progress(r.result)
	}
	return ctx.Err()
}
