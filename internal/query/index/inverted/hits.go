package inverted

import (
	"encoding/binary"
	"iter"
	"sync"

	"github.com/rookerydb/rookery/internal/storage/btree"
)

// Hits yields the matching rows in order. It stops at the first error, and can be iterated only
// once.
func (r *Result) Hits() iter.Seq2[Hit, error] { return r.HitsFrom(0) }

// HitsFrom is like Hits, but first skips the given number of matching rows. Later rows of the
// skipped documents are not yielded either, and count as duplicates. Skipping is cheap if each
// document has one row.
//
// Records are looked up in batches. If Request.ExpectedHits is set, the batch ends with the last
// expected hit, and the next few records are looked up one at a time, because the caller may stop at
// any of them.
func (r *Result) HitsFrom(start int) iter.Seq2[Hit, error] {
	return func(yield func(Hit, error) bool) {
		batch := hitBatchPool.Get().(*hitBatch)
		batch.result, batch.start, batch.rows = r, start, batch.buf[:0]
		defer batch.release()
		position := -1
		for row, err := range r.rowsInOrder(start) {
			if err != nil {
				if batch.flush(yield) {
					yield(Hit{}, err)
				}
				return
			}
			position++
			hasSiblings := r.multiRow.count > 0 && r.multiRow.has(row)
			if position < start && !hasSiblings {
				continue
			}
			pending := pendingHit{row: row, position: position, hasSiblings: hasSiblings, score: 1}
			if r.scores != nil && position >= start {
				// Take the score now rather than in flush: the scorer caches it only until the next
				// row is ranked.
				pending.score, pending.err = r.scores.rowScore(row)
			}
			batch.rows = append(batch.rows, pending)
			surplus := position + 1 - r.expectedHits
			mayBeLast := r.expectedHits > 0 && surplus >= 0 && surplus < len(batch.buf)
			if (len(batch.rows) == len(batch.buf) || mayBeLast) && !batch.flush(yield) {
				return
			}
		}
		batch.flush(yield)
	}
}

// hitBatch collects rows so that their records can be looked up together.
type hitBatch struct {
	result *Result
	// start is the number of matching rows to skip; see HitsFrom.
	start int
	seen  map[string]bool // the documents with several rows that were already seen
	rows  []pendingHit

	buf     [btree.LookupsMax]pendingHit
	records btree.Lookups
}

type pendingHit struct {
	row         uint32
	key         [4]byte // key of the row's record
	position    int     // position among all matching rows
	hasSiblings bool    // the row's document has other rows
	score       float64
	err         error // error from computing the score
}

var hitBatchPool = sync.Pool{New: func() any { return &hitBatch{records: btree.Lookups{Consecutive: true}} }}

func (b *hitBatch) release() {
	b.result, b.seen = nil, nil
	hitBatchPool.Put(b)
}

// flush yields the hits for the collected rows and empties the batch. It returns false if the
// consumer stopped or an error occurred.
func (b *hitBatch) flush(yield func(Hit, error) bool) bool {
	r, rows := b.result, b.rows
	b.rows = b.rows[:0]
	for i := range rows {
		b.records.Keys[i] = binary.BigEndian.AppendUint32(rows[i].key[:0], rows[i].row)
	}
	r.search.rows.GetMany(&b.records, len(rows))
	for i := range rows {
		record, err := r.search.lookedUpRecord(b.records.Values[i], rows[i].row)
		if err != nil {
			yield(Hit{}, err)
			return false
		}
		id := string(trimItemSuffix(record.id))
		if rows[i].hasSiblings && !b.seen[id] {
			const seenEntryBytes = 56
			if err := r.search.reserve(len(id) + seenEntryBytes); err != nil {
				yield(Hit{}, err)
				return false
			}
		}
		if rows[i].hasSiblings && !b.markSeen(id, rows[i].position) {
			continue
		}
		hit, err := r.buildHit(&rows[i], id, &record)
		if !yield(hit, err) || err != nil {
			return false
		}
	}
	return true
}

// markSeen records a row of a document with several rows, and reports whether to yield the row.
// Only the first row of a document is yielded, and only if its position is not among the skipped
// ones.
func (b *hitBatch) markSeen(id string, position int) bool {
	if b.seen == nil {
		b.seen = map[string]bool{}
	}
	duplicate := b.seen[id]
	b.seen[id] = true
	if duplicate && position >= b.start {
		b.result.duplicates++
	}
	return !duplicate && position >= b.start
}

// buildHit builds the Hit for a row.
func (r *Result) buildHit(pending *pendingHit, id string, rec *record) (Hit, error) {
	hit, err := Hit{Row: uint64(pending.row), ID: id, Score: pending.score}, pending.err
	if r.distance != nil && err == nil {
		hit.Distance, hit.Location, err = r.distance.distance(rec)
	}
	return hit, err
}
