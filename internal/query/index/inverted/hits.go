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

// HitsFrom is like Hits, but skips the first start matching rows. Later rows of the skipped
// documents are not yielded either, and count as duplicates. Skipping is cheap if each document has
// one row.
//
// Records are looked up in batches, but never ahead of Request.ExpectedHits.
func (r *Result) HitsFrom(start int) iter.Seq2[Hit, error] {
	return func(yield func(Hit, error) bool) {
		g := hitGroups.Get().(*hitGroup)
		g.result, g.start, g.rows = r, start, g.room[:0]
		defer g.release()
		at := -1
		for row, err := range r.rows {
			if err != nil {
				if g.yield(yield) {
					yield(Hit{}, err)
				}
				return
			}
			at++
			several := r.several.count > 0 && r.several.has(row)
			if at < start && !several {
				continue
			}
			found := foundRow{row: row, at: at, several: several, score: 1}
			if r.scores != nil && at >= start {
				found.score, found.err = r.scores.of(row) // cached only while this is the last ranked row
			}
			g.rows = append(g.rows, found)
			if (len(g.rows) == len(g.room) || at >= r.likely-1 && r.likely > 0) && !g.yield(yield) {
				return
			}
		}
		g.yield(yield)
	}
}

// hitBatch collects rows so that their records can be looked up together.
type hitGroup struct {
	result *Result
	start  int
	seen   map[string]bool // the documents with several rows that were already seen
	rows   []foundRow

	room    [btree.LookupsMax]foundRow
	records btree.Lookups
}

type foundRow struct {
	row     uint32
	key     [4]byte // key of the row's record
	at      int     // position among all matching rows
	several bool    // the row's document has other rows
	score   float64
	err     error // error from computing the score
}

var hitGroups = sync.Pool{New: func() any { return new(hitGroup) }}

func (g *hitGroup) release() {
	g.result, g.seen = nil, nil
	hitGroups.Put(g)
}

// flush yields the hits for the collected rows and empties the batch. It returns false if the
// consumer stopped or an error occurred.
func (g *hitGroup) yield(yield func(Hit, error) bool) bool {
	r, rows := g.result, g.rows
	g.rows = g.rows[:0]
	for i := range rows {
		g.records.Keys[i] = binary.BigEndian.AppendUint32(rows[i].key[:0], rows[i].row)
	}
	r.search.rows.GetMany(&g.records, len(rows))
	for i := range rows {
		record, err := g.record(i, rows[i].row)
		if err != nil {
			yield(Hit{}, err)
			return false
		}
		id := string(documentOf(record.id))
		if rows[i].several && !g.isFirst(id, rows[i].at) {
			continue
		}
		hit, err := r.hit(&rows[i], id, &record)
		if !yield(hit, err) || err != nil {
			return false
		}
	}
	return true
}

func (g *hitGroup) record(i int, row uint32) (record, error) {
	if stored := g.records.Values[i]; stored != nil {
		return decodeRecord(stored)
	}
	return g.result.search.record(row)
}

// isFirst records a row of a document with several rows, and reports whether it is yielded as that
// document's hit.
func (g *hitGroup) isFirst(id string, at int) bool {
	if g.seen == nil {
		g.seen = map[string]bool{}
	}
	again := g.seen[id]
	g.seen[id] = true
	if again && at >= g.start {
		g.result.repeated++
	}
	return !again && at >= g.start
}

// hit builds the Hit for a row.
func (r *Result) hit(found *foundRow, id string, of *record) (Hit, error) {
	hit, err := Hit{Row: uint64(found.row), ID: id, Score: found.score}, found.err
	if r.distance != nil && err == nil {
		hit.Distance, err = r.distance.distance(of)
	}
	return hit, err
}
