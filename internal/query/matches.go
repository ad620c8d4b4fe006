package query

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/storage"
)

// Matches makes the items of one batch of a subscription, and gathers what they include. It belongs to one goroutine.
type Matches struct {
	matcher *Matcher
	r       Result
	row     Row
	holds   *condition.Condition
	ready   bool   // the scripts are compiled
	pair    []byte // the text of two revisions
}

// Match is what became of one document.
type Match struct {
	OK        bool   // an item was appended
	Exception string // why a script failed on this document; its item has metadata only
}

// Begin begins a batch in a snapshot.
func (m *Matcher) Begin(ctx context.Context, tx storage.Tx, db Database) *Matches {
	return &Matches{matcher: m, holds: m.holds, r: Result{plan: &m.plan, ctx: ctx, tx: tx, db: db, store: db.Store.Documents(), background: true}}
}

// Resume goes on with the batch in a later snapshot.
func (b *Matches) Resume(tx storage.Tx) {
	b.r.tx, b.r.related = tx, nil
}

// Append appends the item of a document, unless it does not match. The error is never one document's fault; with it dst comes back as it was.
func (b *Matches) Append(dst []byte, doc *docstore.Document) ([]byte, Match, error) {
	if !b.matcher.Covers(doc.Collection) {
		return dst, Match{}, nil
	}
	if b.isPlain() {
		return doc.AppendJSON(dst), Match{OK: true}, nil
	}
	b.row.Document = *doc
	item, ok, err := b.appendRow(dst)
	if err != nil {
		return b.failed(dst, doc, err)
	}
	return item, Match{OK: ok}, nil
}

// isPlain reports whether each document is sent as it is.
func (b *Matches) isPlain() bool {
	p := b.r.plan
	return p.filter == nil && p.selection == nil && p.includes == nil
}

// AppendRevision is Append for a revision and the one before it, which may be nil. The revision of a delete is written as null.
func (b *Matches) AppendRevision(dst []byte, previous, current *docstore.Document) ([]byte, Match, error) {
	if !b.matcher.Covers(current.Collection) {
		return dst, Match{}, nil
	}
	b.pair = appendRevision(append(b.pair[:0], `{"Current":`...), current)
	b.pair = appendRevision(append(b.pair, `,"Previous":`...), previous)
	if b.isPlain() {
		dst = append(dst, b.pair...)
		brace := len(dst)
		dst = current.AppendMetadataOnly(dst)
		dst[brace] = ','
		return dst, Match{OK: true}, nil
	}
	if own, ok := current.Data.Root().Field(metadataName); ok {
		b.pair = own.AppendJSON(append(b.pair, `,"@metadata":`...))
	}
	b.pair = append(b.pair, '}')
	pair := *current
	var err error
	if pair.Data, err = jsondoc.Parse(b.pair); err != nil { // two documents may be too large or too deep for one
		return b.failed(dst, current, err)
	}
	return b.Append(dst, &pair)
}

func appendRevision(dst []byte, revision *docstore.Document) []byte {
	if revision == nil || revision.Flags&docstore.DeleteRevision != 0 {
		return append(dst, "null"...)
	}
	return revision.AppendJSON(dst)
}

// AppendDeleted appends the item that tells of a delete. No condition applies to it: nothing is left to look at.
func AppendDeleted(dst []byte, t *docstore.Tombstone) []byte {
	dst = jsondoc.AppendString(append(dst, `{"@metadata":{"@collection":`...), t.Collection)
	dst = jsondoc.AppendString(append(dst, `,"@change-vector":`...), t.ChangeVector)
	dst = jsondoc.AppendString(append(dst, `,"@id":`...), t.ID)
	dst = instant.Append(append(dst, `,"@last-modified":"`...), t.DeletedAt)
	return append(dst, `","@deleted":true}}`...)
}

// appendRow filters and projects b.row. Only a document that gives an item adds to the includes.
func (b *Matches) appendRow(dst []byte) (item []byte, ok bool, err error) {
	if err := b.prepare(); err != nil {
		return dst, false, err
	}
	r, included := &b.r, len(b.r.included.ids)
	defer func() {
		if !ok {
			r.included.dropIDs(included)
		}
	}()
	if ok, err := r.passes(b.holds, &b.row); !ok {
		return dst, false, err
	}
	r.included.missed = nil // of the row before
	if item, err = r.AppendRow(dst, &b.row); err != nil || r.projector.nothing {
		return dst, false, err
	}
	if included > includedMax { // workers load what is missing
		return item, true, nil
	}
	if err = r.gather(&b.row); err == nil && r.plan.selection != nil {
		err = r.gatherProjected(item[len(dst):])
	}
	return item, err == nil, err
}

func (b *Matches) prepare() (err error) {
	if b.ready {
		return nil
	}
	if f := b.r.plan.filter; f != nil && b.matcher.holds == nil {
		b.holds, err = f.condition(&b.r)
	}
	if err == nil {
		err = b.r.compile()
	}
	b.ready = err == nil
	return err
}

// failed appends the item of a document that err is about; it returns err where that is about something else.
func (b *Matches) failed(dst []byte, doc *docstore.Document, err error) ([]byte, Match, error) {
	if b.r.ctx.Err() != nil || !isDocumentsFault(err) {
		return dst, Match{}, err
	}
	return doc.AppendMetadataOnly(dst), Match{OK: true, Exception: err.Error()}, nil
}

// BatchIncludes is what comes with a batch: JSON objects by document ID, or nil where there is nothing.
type BatchIncludes struct {
	Documents              []byte
	Counters, CounterNames []byte
	TimeSeries             []byte
}

// errBatchFull gives up includes of one kind.
var errBatchFull = errors.New("too much is included")

// Includes reads what the items refer to, in the current snapshot. Documents beyond batchIncludedBytesMax are left out, and so are all counters or time series if they
// pass it: a session loads what it was not given, whereas an error would stop the subscription for good.
func (b *Matches) Includes() (in BatchIncludes, err error) {
	r := &b.r
	if in.Documents, err = b.includedDocuments(); err != nil {
		return in, err
	}
	if len(r.included.counters) > 0 {
		if in.Counters, err = withinBound(r.AppendCounters); err != nil {
			return in, err
		}
	}
	if in.Counters != nil {
		in.CounterNames = r.AppendCounterNames(nil)
	}
	if len(r.included.series) > 0 {
		in.TimeSeries, err = withinBound(r.AppendSeries)
	}
	return in, err
}

func (b *Matches) includedDocuments() ([]byte, error) {
	var text []byte
	for _, id := range b.r.included.ids {
		doc, err := b.r.read(id)
		if err != nil {
			return nil, err
		}
		if doc != nil {
			text = doc.AppendJSON(appendLabel(text, 1, doc.ID))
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

// withinBound returns what write appends; nil if that is too much.
func withinBound(write func([]byte, Drain) ([]byte, error)) ([]byte, error) {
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
