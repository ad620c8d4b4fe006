package query

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// MatchBatch builds the items of one subscription batch, each the JSON that a worker receives for
// one document, and collects their includes. It is not safe for concurrent use.
type MatchBatch struct {
	matcher         *Matcher
	r               Result
	row             Row
	where           *filterRun
	scriptsCompiled bool   // the scripts have been compiled
	pair            []byte // buffer for the JSON of a pair of revisions
}

// Match is the outcome of matching one document.
type Match struct {
	OK        bool   // an item was appended
	Exception string // the error of a script that failed on this document; the item then has only metadata
}

// Begin starts a batch that reads from tx.
func (m *Matcher) Begin(ctx context.Context, tx storage.Tx, db Database) *MatchBatch {
	return &MatchBatch{
		matcher: m, r: Result{plan: &m.plan, ctx: ctx, tx: tx, db: db, store: db.Store.Documents(), background: true},
	}
}

// Resume continues the batch in a later snapshot.
func (b *MatchBatch) Resume(tx storage.Tx) {
	b.r.tx, b.r.relatedCache = tx, nil
}

// Append appends the item for doc if doc matches. Errors specific to one document are reported in
// the Match, never as the error result. On error, dst is returned unchanged.
func (b *MatchBatch) Append(dst []byte, doc *docstore.Document) ([]byte, Match, error) {
	if !b.matcher.CoversCollection(doc.Collection) {
		return dst, Match{}, nil
	}
	if b.isPassThrough() {
		return doc.AppendJSON(dst), Match{OK: true}, nil
	}
	b.row.Document = *doc
	item, ok, err := b.appendRow(dst)
	if err != nil {
		return b.appendFailure(dst, doc, err)
	}
	return item, Match{OK: ok}, nil
}

// isPassThrough reports whether every document is sent unchanged.
func (b *MatchBatch) isPassThrough() bool {
	p := b.r.plan
	return p.filter == nil && p.selection == nil && p.includes == nil
}

// AppendRevision is like Append for a revision and its predecessor, which may be nil. A delete
// revision is written as null.
func (b *MatchBatch) AppendRevision(dst []byte, previous, current *docstore.Document) ([]byte, Match, error) {
	if !b.matcher.CoversCollection(current.Collection) {
		return dst, Match{}, nil
	}
	b.pair = appendRevision(append(b.pair[:0], `{"Current":`...), current)
	b.pair = appendRevision(append(b.pair, `,"Previous":`...), previous)
	if b.isPassThrough() {
		dst = append(dst, b.pair...)
		metadataBraceOffset := len(dst)
		dst = current.AppendMetadataOnly(dst)
		dst[metadataBraceOffset] = ','
		return dst, Match{OK: true}, nil
	}
	if metadata, ok := current.Data.Root().Field(metadataName); ok {
		b.pair = metadata.AppendJSON(append(b.pair, `,"@metadata":`...))
	}
	b.pair = append(b.pair, '}')
	pair := *current
	var err error
	// the pair may be too large or too deep for one document
	if pair.Data, err = jsondoc.Parse(b.pair); err != nil {
		return b.appendFailure(dst, current, err)
	}
	return b.Append(dst, &pair)
}

func appendRevision(dst []byte, revision *docstore.Document) []byte {
	if revision == nil || revision.Flags&docstore.DeleteRevision != 0 {
		return append(dst, "null"...)
	}
	return revision.AppendJSON(dst)
}

// AppendDeleted appends the item for a deleted document. Conditions do not apply, because a
// tombstone has no content to test.
func AppendDeleted(dst []byte, t *docstore.Tombstone) []byte {
	dst = jsondoc.AppendString(append(dst, `{"@metadata":{"@collection":`...), t.Collection)
	dst = jsondoc.AppendString(append(dst, `,"@change-vector":`...), t.ChangeVector)
	dst = jsondoc.AppendString(append(dst, `,"@id":`...), t.ID)
	dst = timestamp.Append(append(dst, `,"@last-modified":"`...), t.DeletedAt)
	return append(dst, `","@deleted":true}}`...)
}

// appendRow filters and projects b.row. Only a document that produces an item adds to the includes.
func (b *MatchBatch) appendRow(dst []byte) (item []byte, ok bool, err error) {
	if err := b.compileScriptsOnce(); err != nil {
		return dst, false, err
	}
	r, includedBefore := &b.r, len(b.r.included.ids)
	defer func() {
		if !ok {
			r.included.truncateIDs(includedBefore)
		}
	}()
	if ok, err := b.where.test(&b.row); !ok {
		return dst, false, err
	}
	r.included.unresolved = nil // left over from the previous row
	if item, err = r.AppendRow(dst, &b.row); err != nil || r.projector.returnedNull {
		return dst, false, err
	}
	if includedBefore > includedMax { // too many includes; client sessions load the rest
		return item, true, nil
	}
	if err = r.collectIncludes(&b.row); err == nil && r.plan.selection != nil {
		err = r.collectProjectedIncludes(item[len(dst):])
	}
	return item, err == nil, err
}

func (b *MatchBatch) compileScriptsOnce() (err error) {
	if b.scriptsCompiled {
		return nil
	}
	if b.where, err = b.r.newFilterRun(b.r.plan.filter); err == nil {
		err = b.r.compileSelection()
	}
	b.scriptsCompiled = err == nil
	return err
}

// appendFailure appends a metadata-only item if err is specific to doc. Otherwise it returns err.
func (b *MatchBatch) appendFailure(dst []byte, doc *docstore.Document, err error) ([]byte, Match, error) {
	if b.r.ctx.Err() != nil || !isDocumentError(err) {
		return dst, Match{}, err
	}
	return doc.AppendMetadataOnly(dst), Match{OK: true, Exception: err.Error()}, nil
}

// BatchIncludes holds the included data of a batch. Each field is a JSON object keyed by document
// ID, or nil if there is no such data.
type BatchIncludes struct {
	Documents              []byte
	Counters, CounterNames []byte
	TimeSeries             []byte
}

// errBatchFull aborts the output of one kind of included data.
var errBatchFull = errors.New("included data exceeds the batch limit")

// Includes reads the data that the items refer to from the current snapshot. It omits the documents
// beyond batchIncludedBytesMax, and omits all counters or all time series if they exceed that
// limit. A client session loads what is missing, whereas an error would stop the subscription
// permanently.
func (b *MatchBatch) Includes() (in BatchIncludes, err error) {
	r := &b.r
	if in.Documents, err = b.includedDocuments(); err != nil {
		return in, err
	}
	if len(r.included.counters) > 0 {
		if in.Counters, err = appendWithinLimit(r.AppendCounters); err != nil {
			return in, err
		}
	}
	if in.Counters != nil {
		in.CounterNames = r.AppendCounterNames(nil)
	}
	if len(r.included.series) > 0 {
		in.TimeSeries, err = appendWithinLimit(r.AppendSeries)
	}
	return in, err
}

// includedDocuments returns the included documents as a JSON object by ID, or nil if there are
// none. It writes a comma before every property, and then turns the first comma into the brace.
func (b *MatchBatch) includedDocuments() ([]byte, error) {
	var text []byte
	for _, id := range b.r.included.ids {
		doc, err := b.r.loadRelated(id)
		if err != nil {
			return nil, err
		}
		if doc != nil {
			text = doc.AppendJSON(appendPropertyName(text, 1, doc.ID))
		}
		if len(text) > batchIncludedBytesMax {
			break
		}
	}
	if text == nil {
		return nil, nil
	}
	text[0] = '{'
	return append(text, '}'), nil
}

// appendWithinLimit returns the output of write, or nil if it exceeds batchIncludedBytesMax.
func appendWithinLimit(write func([]byte, FlushFunc) ([]byte, error)) ([]byte, error) {
	text, err := write(nil, func(text []byte) ([]byte, error) {
		if len(text) > batchIncludedBytesMax {
			return nil, errBatchFull
		}
		return text, nil
	})
	if errors.Is(err, errBatchFull) {
		return nil, nil
	}
	return text, err
}
