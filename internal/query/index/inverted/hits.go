package inverted

import (
	"encoding/binary"
	"iter"
	"sync"

	"github.com/rookerydb/rookery/internal/storage/btree"
)

// Hits yields the rows that match, in order. It ends at its first error. It can be walked over once.
func (r *Result) Hits() iter.Seq2[Hit, error] { return r.HitsFrom(0) }

// HitsFrom is Hits without the first start rows that match. Documents among those do not come again, and are counted as repeated when they would.
// Passing over rows costs little, where documents have one each.
//
// The records of rows are looked up together, but none ahead of Request.Likely.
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
				found.score, found.err = r.scores.of(row) // now, while it is the one that was ranked last: later it would be computed again
			}
			g.rows = append(g.rows, found)
			if (len(g.rows) == len(g.room) || at >= r.likely-1 && r.likely > 0) && !g.yield(yield) {
				return
			}
		}
		g.yield(yield)
	}
}

// hitGroup is rows on their way to being hits.
type hitGroup struct {
	result *Result
	start  int
	seen   map[string]bool // documents with several rows
	rows   []foundRow

	room    [btree.LookupsMax]foundRow
	records btree.Lookups
}

type foundRow struct {
	row     uint32
	key     [4]byte // of its record
	at      int     // its place among all that match
	several bool    // its document has others
	score   float64
	err     error // of the score
}

var hitGroups = sync.Pool{New: func() any { return new(hitGroup) }}

func (g *hitGroup) release() {
	g.result, g.seen = nil, nil
	hitGroups.Put(g)
}

// yield hands on the hits of the rows, and empties the group. It is false when no more are wanted, and after an error.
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

// isFirst notes a row of a document that has several, and says whether it is the hit of that document.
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

// hit tells what is known of a row.
func (r *Result) hit(found *foundRow, id string, of *record) (Hit, error) {
	hit, err := Hit{Row: uint64(found.row), ID: id, Score: found.score}, found.err
	if r.distance != nil && err == nil {
		hit.Distance, err = r.distance.distance(of)
	}
	return hit, err
}
