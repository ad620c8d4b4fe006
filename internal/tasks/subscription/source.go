package subscription

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"

	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// source turns feed rows into batch items, according to a subscription's query and options.
type source struct {
	options state.SubscriptionOptions
	matcher *query.Matcher
	guard   *quarantine.Guard // may be nil
}

// feedSource returns the feed.Source to read.
func (s source) feedSource() feed.Source {
	return feed.Source{Collection: s.matcher.Collection(), Revisions: s.matcher.MatchesRevisions(), Deletes: s.options.Deletes}
}

// deliversDeletes reports whether deletes become items. A subscription to revisions needs no option
// for that, because a delete is stored as a revision like any other change.
func (s source) deliversDeletes() bool { return s.options.Deletes || s.matcher.MatchesRevisions() }

// appendItem appends the JSON for a row to dst if the row is to be delivered, which the OK field of
// the returned Match reports.
//
// A subscription to all documents excludes the HiLo documents (see query.Matcher.CoversCollection),
// so it does not get their deletes either.
//
// With the option Delayed, a document that has a @refresh date is skipped, even if that date has
// passed. The upcoming refresh rewrites the document without the date, and that write is delivered.
// The document is thus delivered once, and takes no memory while it waits.
func (s source) appendItem(dst []byte, matches *query.MatchBatch, r *feed.Row) ([]byte, query.Match, error) {
	err := s.guard.Begin(quarantine.Item{ID: r.ID, Version: r.Etag})
	if errors.Is(err, quarantine.ErrQuarantined) {
		return r.AppendMetadataOnly(dst), query.Match{OK: true, Exception: err.Error()}, nil
	}
	if err != nil {
		return dst, query.Match{}, err
	}
	defer s.guard.Done()
	switch {
	case r.Deleted && (!s.deliversDeletes() || s.matcher.Collection() == "" && !s.matcher.CoversCollection(r.Collection)),
		!r.Deleted && !docstore.ArchivedBehavior(s.options.Archived).Includes(r.Flags),
		!r.Deleted && s.options.Delayed && docstore.HasRefreshDate(r.Data):
		return dst, query.Match{}, nil
	case s.matcher.MatchesRevisions():
		return matches.AppendRevision(dst, r.Previous, &r.Document)
	case r.Deleted:
		tombstone := docstore.Tombstone{ID: r.ID, ChangeVector: r.ChangeVector, Collection: r.Collection, DeletedAt: r.LastModified}
		return query.AppendDeleted(dst, &tombstone), query.Match{OK: true}, nil
	}
	return matches.Append(dst, &r.Document)
}

// toQueueRow returns the queue's view of a feed row. A delete has an ordering key only if the row
// includes the previous version. A key longer than keyBytesMax is replaced by its hash.
func (s source) toQueueRow(r *feed.Row) row {
	var key string
	switch {
	case !r.Deleted:
		key = s.matcher.OrderingKey(&r.Document)
	case r.Previous != nil:
		key = s.matcher.OrderingKey(r.Previous)
	}
	if len(key) > keyBytesMax {
		sum := sha256.Sum256([]byte(key))
		key = hex.EncodeToString(sum[:])
	}
	return row{etag: r.Etag, id: r.ID, vector: r.ChangeVector, key: key, deleted: r.Deleted}
}

// itemBuffer holds a batch while it is being filled. The buffer may be reallocated as it grows, so
// Item.Data is assigned only at the end.
type itemBuffer struct {
	buffer []byte
	items  []Item
	ends   []int // end offset of each item in buffer
}

// add keeps an item. The argument buffer is b.buffer with the item's JSON appended, as appendItem
// returns it.
func (b *itemBuffer) add(buffer []byte, r *feed.Row, match query.Match, try int) {
	b.buffer, b.ends = buffer, append(b.ends, len(buffer))
	b.items = append(b.items, Item{ID: r.ID, ChangeVector: r.ChangeVector, Exception: match.Exception, Try: try})
}

// undo discards the item that appendItem has just appended, given its result. It keeps the capacity
// that the append may have added.
func (b *itemBuffer) undo(buffer []byte) { b.buffer = buffer[:len(b.buffer)] }

// batch returns the finished batch, whose items point into b.buffer.
func (b *itemBuffer) batch(includes query.BatchIncludes) *Batch {
	start := 0
	for i, end := range b.ends {
		b.items[i].Data, start = b.buffer[start:end:end], end
	}
	return &Batch{
		Items: b.items, Includes: includes.Documents, CounterIncludes: includes.Counters, IncludedCounterNames: includes.CounterNames,
		TimeSeriesIncludes: includes.TimeSeries,
	}
}
