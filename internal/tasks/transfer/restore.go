package transfer

import (
	"context"
	"encoding/json"
	"errors"
	"io"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
)

// RestoreOptions configures the restore of one file of a backup chain.
type RestoreOptions struct {
	Previous *Header // header of the previous file; nil for the first, which needs an empty database
	// Cluster receives the file's database record, compare-exchange values, identities and indexes.
	// If it is nil, they are skipped.
	Cluster       Cluster
	Subscriptions Subscriptions
	SkipIndexes   bool
	Keep          func(*dump.Item) bool // selects the items to restore; nil means all
}

// restoreState is the additional state of an importer that restores a backup.
type restoreState struct {
	RestoreOptions
	header *Header // nil before the first item, and if the file is an ordinary export rather than a backup
}

// Restore writes one file of a backup chain into a database that has no other writers, and returns
// the file's header. It stops at the first problem. If the file is an ordinary export rather than a
// backup, Restore imports it and returns a nil header; such a file must be the first of its chain.
func Restore(ctx context.Context, db *database.DB, file io.Reader, o RestoreOptions, report func(Report)) (*Header, Report, error) {
	importOpts := ImportOptions{Options: allItems(), Read: dump.ReadOptions{Format: dump.Dump}, Subscriptions: o.Subscriptions}
	importOpts.SkipRevisionCreation = true
	importOpts.ByOperator = true // Only operators can restore a database.
	if o.Cluster == nil {
		importOpts.OperateOnTypes &^= dump.KindsOf(dump.DatabaseRecord, dump.Identities, dump.CompareExchange, dump.Indexes, dump.Subscriptions)
	}
	if o.SkipIndexes {
		importOpts.OperateOnTypes &^= dump.KindsOf(dump.Indexes)
	}
	r := &restoreState{RestoreOptions: o}
	importOpts.restore = r
	result, err := Import(ctx, db, o.Cluster, file, importOpts, report)
	if stopped, ok := errors.AsType[*StoppedError](err); ok {
		err = stopped.Err // a restore cannot be resumed
	}
	switch {
	case err != nil:
	case r.header != nil:
		err = db.Do(ctx, &verbatimCommand{run: r.finish})
	case o.Previous != nil:
		err = fault.Errorf(fault.Corrupt, "it is an export, not an incremental backup")
	}
	return r.header, result, err
}

// readHeader reads the backup header from the database record, which is the first item, and checks
// that the file continues the chain. It does nothing if the record has no header.
func (r *restoreState) readHeader(record jsondoc.Value) error {
	text, ok := record.Field(headerName)
	if !ok {
		return nil
	}
	var h Header
	if err := json.Unmarshal(text.Raw(), &h); err != nil {
		return fault.Errorf(fault.Corrupt, "its header cannot be read: %v", err)
	}
	switch prev := r.Previous; {
	case h.Version > headerVersion:
		return fault.Errorf(fault.Invalid,
			"the backup has format version %d, and this server reads versions up to %d: restore it with a newer server, or import it",
			h.Version, headerVersion)
	case prev == nil && h.Incremental:
		return fault.Errorf(fault.Corrupt, "it is an incremental backup, and the full backup before it is missing")
	case prev != nil && !h.Incremental:
		return fault.Errorf(fault.Corrupt, "it is a full backup, and another backup comes before it")
	case prev != nil && (h.Replica != prev.Replica || h.After != prev.Etag):
		return fault.Errorf(fault.Corrupt,
			"it continues at etag %d of replica %s, but the backup before it ends at etag %d of replica %s",
			h.After, h.Replica, prev.Etag, prev.Replica)
	}
	r.header = &h
	return nil
}

// finish checks that the database has as many documents, revisions and conflicting versions as the
// header says, unless Keep has selected items. It then restores two values from the header:
//   - The known vector (Header.Known) is the change vector of all writes that the database has. New
//     replicas and subscriptions rely on it.
//   - The last cluster-wide transaction that the database has applied is identified by
//     Header.DecisionID and by its Raft index, Header.Decision, which is 0 if there was none.
func (r *restoreState) finish(tx *storage.WriteTx, store *bundle.Store) error {
	h := r.header
	stats, err := store.Stats(tx)
	if err != nil {
		return err
	}
	if r.Keep == nil && (stats.Documents != h.Documents || stats.Revisions != h.Revisions || stats.Versions != h.Versions) {
		return fault.Errorf(fault.Corrupt,
			"it should restore %d documents, %d revisions and %d conflicting versions, but restored %d, %d and %d",
			h.Documents, h.Revisions, h.Versions, stats.Documents, stats.Revisions, stats.Versions)
	}
	known, err := changevector.Parse(h.Known)
	if err != nil || h.Decision != 0 && len(h.DecisionID) != changevector.DatabaseIDBytes {
		return fault.Errorf(fault.Corrupt, "its header has an invalid change vector or ID")
	}
	if err := store.AdvanceKnown(tx, known); err != nil || h.Decision == 0 {
		return err
	}
	return store.SetLastClusterTx(tx, docstore.ClusterTx{ID: h.DecisionID, Index: h.Decision})
}

// prepareBackupItem is like prepare, for the items of a backup that a restore treats differently
// from an import, including the items that RestoreOptions.Keep rejects. handled is false for all
// other items, and always in an import.
func (imp *importer) prepareBackupItem(item *dump.Item, e *entry) (handled bool, err error) {
	r, root := imp.restore, item.Doc.Root()
	switch {
	case r == nil:
		return false, nil
	case item.Ordinal == 0 && item.Kind == dump.DatabaseRecord:
		return false, r.readHeader(root)
	case r.Keep != nil && !r.Keep(item):
		return true, nil
	case r.header == nil:
		return false, nil
	}
	switch item.Kind {
	case dump.Documents:
		imp.prepareVerbatimDocument(item.Doc, e)
		return true, nil
	case dump.Tombstones:
		e.id = stringField(root, "Id")
		t := docstore.Tombstone{
			ID: e.id, Collection: stringField(root, "Collection"), ChangeVector: stringField(root, "ChangeVector"),
			DeletedAt: parseTimeField(root, "LastModified"),
		}
		e.command = &verbatimCommand{
			run: func(tx *storage.WriteTx, store *bundle.Store) error { return store.PutTombstoneVerbatim(tx, &t) },
		}
		return true, nil
	case dump.RevisionDocuments:
		return true, imp.prepareVerbatimRevision(item.Doc, e)
	case dump.RevisionsKept:
		return true, prepareKeptRevisions(root, e)
	case dump.Conflicts:
		return true, prepareVerbatimConflictVersion(root, e)
	case dump.CounterGroups:
		err = prepareCounters(root, e)
	case dump.TimeSeries:
		err = prepareSeries(root, e)
	case dump.TimeSeriesDeletedRanges:
		err = prepareDeletedRange(root, e)
	default:
		return false, nil
	}
	if cmd, ok := e.command.(interface{ SetFromBackup() }); ok && err == nil {
		cmd.SetFromBackup()
		e.command = &verbatimCommand{run: e.command.Run, sizeBytes: e.command.SizeBytes()}
	}
	return true, err
}

// verbatimCommand is a database.Command that runs one step of a restore.
type verbatimCommand struct {
	run       func(*storage.WriteTx, *bundle.Store) error
	sizeBytes int
}

func (c *verbatimCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return c.run(tx, store)
}

func (c *verbatimCommand) SizeBytes() int { return c.sizeBytes }

func (c *verbatimCommand) Traits() database.Traits { return database.Ordinary }

// putVerbatim is a database.Command that restores a document with its original change vector.
type putVerbatim struct {
	docstore.Document
	contents *contentTracker
	// isNew promises that nothing is stored under the ID, which is the case for the first file of a
	// chain.
	isNew bool
}

func (v *putVerbatim) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return store.PutVerbatim(tx, v.Document, v.contents.find, v.isNew)
}

func (v *putVerbatim) SizeBytes() int { return len(v.Data) }

func (v *putVerbatim) Traits() database.Traits { return database.Ordinary }

// prepareVerbatimDocument prepares the restore of a document verbatim, that is, with its original
// change vector, modification time, flags and lists of extensions.
func (imp *importer) prepareVerbatimDocument(doc jsondoc.Doc, e *entry) {
	meta, _ := doc.Root().Field("@metadata")
	e.id = stringField(meta, "@id")
	d := docstore.Document{
		ID: e.id, ChangeVector: stringField(meta, "@change-vector"), LastModified: parseTimeField(meta, "@last-modified"),
		Flags: docstore.ParseFlags(stringField(meta, "@flags")), Data: imp.stripper.Strip(doc),
	}
	if d.Flags&docstore.HasExtensions != 0 {
		d.Extensions = docstore.Extensions{
			Attachments: cloneRawField(meta, "@attachments", jsondoc.Array), Counters: cloneRawField(meta, "@counters", jsondoc.Array),
			TimeSeries: cloneRawField(meta, "@timeseries", jsondoc.Array),
		}
	}
	e.command = &putVerbatim{Document: d, contents: &imp.contents, isNew: imp.restore.Previous == nil}
}

// prepareVerbatimRevision prepares the restore of a revision. Unlike in an import, a missing
// attachment content is an error.
func (imp *importer) prepareVerbatimRevision(doc jsondoc.Doc, e *entry) error {
	cmd, err := imp.newRevisionCommand(doc, e)
	if err != nil {
		return err
	}
	cmd.In.From = docstore.FromBackup
	e.command = &verbatimCommand{sizeBytes: cmd.SizeBytes(), run: func(tx *storage.WriteTx, store *bundle.Store) error {
		if err := cmd.Run(tx, store); err != nil || len(cmd.Missing) == 0 {
			return err
		}
		return &blob.MissingError{Hash: cmd.Missing[0].Hash}
	}}
	return nil
}

// prepareKeptRevisions prepares the restore of an item that lists the remaining revisions of one
// document. The command deletes the document's other revisions, which earlier files of the chain
// restored; see exportKeptRevisions.
func prepareKeptRevisions(item jsondoc.Value, e *entry) error {
	id := stringField(item, "Id")
	text, _ := item.Field("Kept")
	kept, ok := parseKeptRevisions(text.Str())
	if e.id = id; !ok || text.Kind() != jsondoc.String {
		return &dump.ShapeError{Msg: "a list of kept revisions needs Id (a string) and Kept (base64, 8 bytes per revision)"}
	}
	e.command = &verbatimCommand{sizeBytes: len(text.Raw()), run: func(tx *storage.WriteTx, store *bundle.Store) error {
		return kept.removeOthers(tx, store, id)
	}}
	return nil
}

// prepareVerbatimConflictVersion prepares the restore of a conflicting version of a document, with
// its original change vector.
func prepareVerbatimConflictVersion(item jsondoc.Value, e *entry) error {
	e.id = stringField(item, "Id")
	doc, err := parseConflictVersionDoc(item)
	if err != nil {
		return err
	}
	if _, err := changevector.Parse(stringField(item, "ChangeVector")); err != nil {
		return docstore.InvalidRevisionVector(e.id, stringField(item, "ChangeVector"))
	}
	e.command = &database.AddConflict{In: docstore.Version{Deleted: doc == nil, Document: docstore.Document{
		ID: e.id, Collection: stringField(item, "Collection"), ChangeVector: stringField(item, "ChangeVector"),
		LastModified: parseTimeField(item, "LastModified"), Data: doc,
	}}}
	return nil
}
