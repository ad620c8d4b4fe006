package transfer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// prepare fills e with the action that imports item. It leaves e without an action if the item is
// skipped or is an attachment chunk, which is processed at once. An error that is the item's fault
// (see isItemFault) affects only that item.
func (imp *importer) prepare(ctx context.Context, item *dump.Item, e *entry) error {
	e.kind, e.position, e.ordinal = item.Kind, item.At, item.Ordinal
	counts := &imp.batch.counts[item.Kind]
	if item.Kind != dump.Attachments { // attachments come in chunks, and are counted by importChunk
		counts.ReadCount++
	}
	if item.Skipped {
		counts.SkippedCount++
		return nil
	}
	if handled, err := imp.prepareBackupItem(item, e); handled || err != nil {
		return err
	}
	if reason := imp.exclusionReason(item); reason != "" {
		return imp.exclude(item, reason)
	}
	if isOrphan, err := imp.excluded.containsOwner(item.Kind, item.Doc); err != nil {
		return err
	} else if isOrphan {
		return imp.exclude(item, excludedOwner)
	}
	if item.Kind == dump.Subscriptions && imp.options.Subscriptions != nil {
		return imp.prepareSubscription(ctx, item.Doc, e)
	}
	root := item.Doc.Root()
	switch item.Kind {
	case dump.Documents:
		if item.Deleted {
			imp.prepareForeignDelete(root, e)
			return nil
		}
		return imp.prepareDocument(ctx, item, e)
	case dump.RevisionDocuments:
		cmd, err := imp.newRevisionCommand(item.Doc, e)
		if err != nil {
			return err
		}
		e.command = cmd
		return cmd.In.Check()
	case dump.Conflicts:
		return imp.prepareConflictVersion(ctx, root, e)
	case dump.Attachments:
		return imp.importChunk(ctx, item)
	case dump.CounterGroups, dump.TimeSeries:
		return imp.prepareExtension(root, e)
	case dump.TimeSeriesDeletedRanges:
		return prepareDeletedRange(root, e)
	case dump.Tombstones:
		return imp.prepareTombstone(root, e)
	case dump.Identities:
		return imp.prepareIdentity(ctx, root, e)
	case dump.CompareExchange:
		return imp.prepareCompareExchange(root, e)
	case dump.Indexes:
		return imp.prepareIndex(ctx, item.Doc, e)
	case dump.DatabaseRecord:
		record := jsondoc.Doc(bytes.Clone(item.Doc))
		origin := imp.file.Report().Origin
		e.clusterOp = func() error { return imp.importRecord(ctx, record.Root(), origin, &imp.committer.tally.messageLog) }
		return nil
	default:
		if counts.SkippedCount++; counts.SkippedCount == 1 {
			imp.batch.omit("items of type %s were skipped: this version does not support them", item.Kind)
		}
		return nil
	}
}

// exclusionReason returns why the options exclude an item, or "". Counters that do not give their
// collection are filtered when they are written; see filteredCounters.
func (imp *importer) exclusionReason(item *dump.Item) string {
	reason := imp.filter.ExclusionReason(item.Kind, item.Doc)
	if reason == dump.ExcludedCollection && item.Kind == dump.CounterGroups && !namesCollection(item.Doc.Root()) {
		return ""
	}
	return reason
}

// databaseName returns the name for cluster commands. A dry run, which proposes none, may have no
// database.
func (imp *importer) databaseName() string {
	if imp.db == nil {
		return ""
	}
	return imp.db.Name()
}

// isClusterWide reports whether a document of a dump was written by a cluster-wide transaction.
func isClusterWide(doc jsondoc.Doc) bool {
	return strings.Contains(stringField(doc.Root(), "@metadata.@change-vector"), docstore.ClusterTxTag+":")
}

// prepareDocument prepares the import of a document, given in the client format, with @metadata. It
// skips the documents of bookkeeping collections, such as dead letters, which are valid only in the
// cluster that wrote them. If a cluster-wide transaction wrote the document and compare-exchange
// values are imported too, it requests an atomic guard for the document.
//
// Unless this is a restore, it sets three more options of the command:
//   - Compare compares the document with the stored one, for the report's Outcomes. It is not set
//     if the server generates the ID, since the document is then always new.
//   - RejectIDCollisions is set for a document with a key from another database system, which must not
//     replace a document in another collection, or one whose ID differs in case.
//   - SkipUnchanged skips the write if the stored body is the same. It is set if the attachments
//     are inline in the document, or if the import ignores @attachments, because the file is not a
//     dump or the options exclude attachments.
func (imp *importer) prepareDocument(ctx context.Context, item *dump.Item, e *entry) (err error) {
	doc := item.Doc
	e.id = stringField(doc.Root(), "@metadata.@id")
	if imp.file.Format() != dump.Dump {
		if doc, err = imp.assignID(item, e); err != nil {
			return err
		}
	} else if e.id == "" {
		return &dump.ShapeError{Msg: "the document has no @id in its @metadata"}
	}
	if imp.transform != nil {
		if doc, err = imp.transformDocument(ctx, e, doc, item.Ordinal); err != nil {
			return err
		}
		if doc == nil {
			return imp.exclude(item, excludedByScript)
		}
	}
	meta, _ := doc.Root().Field("@metadata")
	if docpolicy.IsBookkeeping(stringField(meta, "@collection")) {
		imp.batch.exclude(dump.Documents, excludedBookkeeping)
		return nil
	}
	if imp.file.Format() == dump.Dump && imp.filter.Kinds.Has(dump.CompareExchange) && isClusterWide(item.Doc) {
		e.guardID = e.id
	}
	flags := docstore.ParseFlags(stringField(meta, "@flags"))
	data := doc // The writer strips a large document.
	if !item.OwnsDoc || imp.transform != nil {
		data = imp.stripper.Strip(doc)
	}
	cmd := &database.Restore{In: bundle.RestoredDocument{
		Put: docstore.Put{
			ID: e.id, Data: data, Source: version.Import, Separator: docstore.NoSeparator,
			Restore: docstore.RestoreOptions{
				At: parseTimeField(meta, "@last-modified"), SkipRevision: imp.options.SkipRevisionCreation,
				HasRevisions: flags&docstore.HasRevisions != 0 && imp.file.Format() == dump.Dump &&
					imp.filter.Kinds.Has(dump.RevisionDocuments),
			},
		},
		SkipAttachments: imp.file.Format() != dump.Dump || !imp.filter.Kinds.Has(dump.Attachments),
		Contents:        imp.contents.find,
	}}
	if imp.file.Format() == dump.Dump {
		cmd.In.Put.Archive = version.ArchiveChangeTo(flags)
		cmd.In.MayOmitAttachments = imp.restore == nil && !imp.file.HasMember(dump.Attachments)
	}
	if err = imp.attachInline(ctx, item.Attachments, &cmd.In); err != nil {
		return err
	}
	if e.hasGeneratedID {
		cmd.In.Put.Separator = 0 // 0 selects the default separator, so that the server generates the rest of the ID
	}
	if imp.restore == nil {
		cmd.Compare, cmd.RejectIDCollisions, cmd.In.Put.SkipUnchanged = !e.hasGeneratedID, item.ForeignID, cmd.In.SkipAttachments || len(item.Attachments) > 0
	}
	e.noCollection = imp.file.Format() != dump.Dump && stringField(meta, "@collection") == ""
	imp.findings.noCollection = imp.findings.noCollection || e.noCollection
	imp.findings.addPreview(e.id, cmd.In.Put.Data)
	if list, ok := meta.Field("@attachments"); ok && !cmd.In.SkipAttachments && imp.file.Format() == dump.Dump {
		if cmd.In.Attachments, err = attachment.ParseList(list.Raw()); err != nil {
			return &dump.ShapeError{Msg: "@attachments is not a list of attachments"}
		}
		imp.contents.translateHashes(cmd.In.Attachments)
	}
	if imp.file.Format() != dump.Dump {
		imp.omitListedExtensions(e.id, meta)
	}
	e.command = cmd
	return nil
}

// prepareTombstone prepares a delete, unless the options exclude the collection of the stored document.
func (imp *importer) prepareTombstone(item jsondoc.Value, e *entry) error {
	e.id = stringField(item, "Id")
	e.command = &database.Delete{ID: e.id, Source: version.Import}
	if err := docstore.CheckID(e.id); err != nil || len(imp.filter.Collections) == 0 || imp.db == nil || imp.restore != nil {
		return err
	}
	return imp.db.View(func(tx *storage.ReadTx) error {
		stored, exists, err := imp.db.Store().GetWithoutBody(tx, e.id)
		if exists && !imp.filter.HasCollection(stored.Collection) {
			e.command = nil
			imp.batch.exclude(dump.Tombstones, dump.ExcludedCollection)
		}
		if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
			return nil
		}
		return err
	})
}

// newRevisionCommand returns the command that restores a revision, given in the client format.
func (imp *importer) newRevisionCommand(doc jsondoc.Doc, e *entry) (*database.RestoreRevision, error) {
	meta, _ := doc.Root().Field("@metadata")
	e.id = stringField(meta, "@id")
	in := docstore.RestoredRevision{
		ID: e.id, ChangeVector: stringField(meta, "@change-vector"), At: parseTimeField(meta, "@last-modified"),
		Flags: docstore.ParseFlags(stringField(meta, "@flags")),
	}
	doc, err := takeRevisionOrder(&in, doc)
	if err != nil {
		return nil, err
	}
	in.Data = imp.stripper.Strip(doc)
	if imp.filter.Kinds.Has(dump.Attachments) {
		in.Extensions.Attachments = imp.contents.translateHashesInJSON(cloneRawField(meta, "@attachments", jsondoc.Array))
	}
	in.Extensions.Counters = cloneRawField(meta, "@counters-snapshot", jsondoc.Object)
	in.Extensions.TimeSeries = cloneRawField(meta, "@timeseries-snapshot", jsondoc.Object)
	return &database.RestoreRevision{In: in, Contents: imp.contents.find}, nil
}

// takeRevisionOrder reads the key and the marks of a revision into in, and returns doc without those properties.
func takeRevisionOrder(in *docstore.RestoredRevision, doc jsondoc.Doc) (_ jsondoc.Doc, err error) {
	meta, _ := doc.Root().Field("@metadata")
	if key, hasKey := meta.Field(orderProperty); hasKey {
		if in.Key, err = revision.ParseKey(key.Str()); err != nil {
			return nil, &dump.ShapeError{Msg: orderProperty + ": " + err.Error()}
		}
		if doc, err = jsondoc.Remove(doc, []string{"@metadata", orderProperty}); err != nil {
			return nil, err
		}
	}
	text, hasMarks := meta.Field(marksProperty)
	if !hasMarks {
		return doc, nil
	}
	marks := revision.ParseMarks(text.Str())
	in.Flags |= marks.Flags
	in.IsRepeated = marks.IsRepeated
	return jsondoc.Remove(doc, []string{"@metadata", marksProperty})
}

// prepareConflictVersion prepares the import of a conflicting version of a document.
func (imp *importer) prepareConflictVersion(ctx context.Context, item jsondoc.Value, e *entry) error {
	e.id = stringField(item, "Id")
	doc, err := parseConflictVersionDoc(item)
	if err != nil {
		return err
	}
	if imp.transform != nil && doc != nil {
		if doc, err = imp.transform.run(ctx, e.id, doc); err != nil {
			return err
		}
		if doc == nil {
			imp.batch.exclude(dump.Conflicts, excludedByScript)
			return nil
		}
	}
	e.command = &database.RestoreVersion{In: docstore.Version{
		Document: docstore.Document{
			ID: e.id, Collection: stringField(item, "Collection"), LastModified: parseTimeField(item, "LastModified"), Data: doc,
		},
		Deleted: doc == nil,
	}}
	return nil
}

// parseConflictVersionDoc returns a copy of the document in a conflicting version, or nil if the
// version is a delete.
func parseConflictVersionDoc(version jsondoc.Value) (jsondoc.Doc, error) {
	doc, ok := version.Field("Doc")
	if !ok || doc.Kind() != jsondoc.Object && !doc.IsNull() {
		return nil, &dump.ShapeError{Msg: "a conflicting version needs Id (a string) and Doc (an object or null)"}
	}
	if doc.IsNull() {
		return nil, nil
	}
	return jsondoc.Parse(doc.Raw())
}

func prepareCounters(item jsondoc.Value, e *entry) error {
	e.id = stringField(item, "Id")
	values, _ := item.Field("Counters")
	if e.id == "" || values.Kind() != jsondoc.Object {
		return &dump.ShapeError{Msg: "counters need Id (a string) and Counters (an object)"}
	}
	cmd := &database.RestoreCounters{ID: e.id, Ops: make([]counter.Op, 0, values.Len())}
	for name, v := range values.Fields() {
		n, ok := v.Int64()
		if !ok {
			return &dump.ShapeError{Msg: "the value of counter " + strconv.Quote(name) + " is not a 64-bit integer"}
		}
		cmd.Ops = append(cmd.Ops, counter.Op{Kind: counter.Put, Name: name, Value: n})
	}
	e.command = cmd
	return nil
}

func prepareSeries(item jsondoc.Value, e *entry) error {
	e.id = stringField(item, "Id")
	entries, _ := item.Field("Entries")
	cmd := &database.RestoreSeries{ID: e.id, Name: stringField(item, "Name"), Entries: make([]timeseries.Entry, 0, entries.Len())}
	if cmd.ID == "" || entries.Kind() != jsondoc.Array {
		return &dump.ShapeError{Msg: "a time series needs Id and Name (strings) and Entries (an array)"}
	}
	for v := range entries.Items() {
		entry, ok := decodeSeriesEntry(v)
		if !ok {
			return &dump.ShapeError{Msg: "an entry of a time series must be an array of a time in milliseconds, a tag and numbers"}
		}
		cmd.Entries = append(cmd.Entries, entry)
	}
	e.command = cmd
	return nil
}

func prepareDeletedRange(item jsondoc.Value, e *entry) error {
	e.id = stringField(item, "Id")
	from, _ := item.Field("From")
	to, _ := item.Field("To")
	first, fromOK := from.Int64()
	last, toOK := to.Int64()
	cmd := &database.RestoreDeletedRange{
		ID: e.id, Name: stringField(item, "Name"), Range: bundle.SeriesRange{From: timeseries.Instant(first), To: timeseries.Instant(last)},
	}
	if e.id == "" || cmd.Name == "" || !fromOK || !toOK {
		return &dump.ShapeError{Msg: "a deleted time series range needs Id and Name (strings), and From and To (times in milliseconds)"}
	}
	e.command = cmd
	return nil
}

// decodeSeriesEntry decodes a time series entry as an export writes it (see Series.Add in package
// item): an array of the time in milliseconds, the tag, and one or more values.
func decodeSeriesEntry(v jsondoc.Value) (entry timeseries.Entry, ok bool) {
	if v.Kind() != jsondoc.Array || v.Len() < 3 || v.At(1).Kind() != jsondoc.String {
		return entry, false
	}
	at, ok := v.At(0).Int64()
	entry.At, entry.Tag, entry.Values = timeseries.Instant(at), v.At(1).Str(), make([]float64, v.Len()-2)
	for i := range entry.Values {
		value := v.At(i + 2)
		number, isNumber := value.Float64()
		if value.Kind() == jsondoc.String { // JSON has no numbers for NaN and the infinities, so they are strings
			var err error
			number, err = strconv.ParseFloat(value.Str(), 64)
			isNumber = err == nil
		}
		entry.Values[i], ok = number, ok && isNumber
	}
	return entry, ok
}

func (imp *importer) prepareIdentity(ctx context.Context, item jsondoc.Value, e *entry) error {
	e.id = stringField(item, "Key")
	value, _ := item.Field("Value")
	last, ok := value.Int64()
	if e.id == "" || !ok {
		return &dump.ShapeError{Msg: "an identity needs Key (a string) and Value (an integer)"}
	}
	if !strings.HasSuffix(e.id, "|") {
		e.id += "|"
	}
	// SeedIdentity never lowers the identity, so no number is issued twice.
	seed := values.SeedIdentity{Name: imp.databaseName(), Identity: e.id, Value: last}
	e.clusterOp = func() error { return imp.cluster.Propose(ctx, seed) }
	return nil
}

// prepareCompareExchange prepares the import of a compare-exchange value. If the value is an atomic
// guard, it is not copied, but created again for its document (see committer.restoreGuards).
func (imp *importer) prepareCompareExchange(item jsondoc.Value, e *entry) error {
	e.id = stringField(item, "Key")
	value, _ := item.Field("Value")
	object, ok := value.Field("Object")
	if e.id == "" || !ok {
		return &dump.ShapeError{Msg: "a compare-exchange value needs Key (a string) and Value (an object with Object)"}
	}
	if values.IsGuardKey(e.id) {
		e.guardID = e.id[len(values.GuardPrefix):]
		return nil
	}
	var metadata json.RawMessage
	if v, ok := value.Field("@metadata"); ok && v.Len() > 0 {
		metadata = bytes.Clone(v.Raw())
	}
	put, err := values.NewPutCompareExchange(imp.databaseName(), e.id, 0, bytes.Clone(object.Raw()), metadata)
	e.compareExchange = &values.ExchangeWrite{Key: put.Key, Value: put.Value, Expires: put.Expires}
	return err
}

// noteMissingAttachments notes the attachments that were skipped because their contents were not
// available.
func (c *committer) noteMissingAttachments(e *entry, missing []bundle.Attachment) {
	for _, a := range missing {
		c.tally.counts[dump.Attachments].SkippedCount++
		c.tally.omit("%s %q: attachment %q was skipped because its content did not come before the document", e.kind, e.id, a.Name)
	}
}

// stringField returns the string at a path, or "" if there is none.
func stringField(v jsondoc.Value, path string) string {
	field, _ := v.Path(path)
	return field.Str()
}

// cloneRawField returns a copy of a property's JSON, or nil if the property is empty or has another
// type.
func cloneRawField(v jsondoc.Value, name string, kind jsondoc.Kind) []byte {
	if field, ok := v.Field(name); ok && field.Kind() == kind && field.Len() > 0 {
		return bytes.Clone(field.Raw())
	}
	return nil
}

// parseTimeField returns the modification time in the named property. If that is missing or
// invalid, it returns the zero time, which the store replaces with the current time. A time
// without a zone, as RavenDB writes it before version 5, is in UTC.
func parseTimeField(item jsondoc.Value, name string) time.Time {
	at, err := timestamp.Parse(stringField(item, name))
	if err != nil || at.Year() < 1 || at.Year() > 9999 {
		return time.Time{}
	}
	return at
}
