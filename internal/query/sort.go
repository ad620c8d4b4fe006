package query

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// sortKey is one key by which rows are sorted in memory. It is a field, a column or the score.
type sortKey struct {
	order   inverted.Order
	field   *binding.Field
	column  string
	isScore bool
}

// needsSort reports whether the rows must be sorted in memory.
func (pl *planner) needsSort(order []orderTerm) bool {
	if pl.scans {
		return len(order) > 0 && (order[0].column != "" || !pl.isStoreOrder(orderItems(order)))
	}
	return slices.ContainsFunc(order, func(term orderTerm) bool { return term.column != "" || !pl.isIndexable(term.By) })
}

func (pl *planner) planSort(order []orderTerm) []sortKey {
	keys := make([]sortKey, len(order))
	for i, term := range order {
		k := &keys[i]
		k.order = inverted.Order{By: orderTypes[term.As], Descending: term.Desc, Nulls: inverted.Nulls(term.Nulls)}
		call, isCall := term.By.(*rql.Call)
		switch {
		case term.column != "":
			k.column = term.column
		case isCall && pl.isDeclared(call):
			pl.rejectDeclaredOrder(call)
		case isCall && call.Name == "score":
			k.isScore, k.order.By = true, inverted.ByScore
		case !rql.IsField(term.By):
			pl.reject(term.Pos, call.Name+"() cannot order rows that are also sorted by a column or a loaded document",
				"remove it, or define an index with all of these values")
		default:
			k.field = pl.planSortField(term)
			if k.field != nil && k.field.IsID {
				k.order.By = inverted.ByID
			}
		}
	}
	return keys
}

func (pl *planner) planSortField(term orderTerm) *binding.Field {
	f, err := pl.bindOperand(term.By, binding.Search)
	switch {
	case err != nil:
		pl.fail(err)
	case f.IsID:
		pl.checkIDOrder(term.Pos, term.As)
	case f.IsWholeDocument():
		name := rql.FormatValue(term.By)
		pl.reject(term.Pos, name+" is the whole document", "name one of its fields: "+name+".Name")
	case pl.namesIndex && pl.isIndexable(term.By):
		pl.reject(term.Pos, "the index field "+f.Label+" cannot be sorted together with a column or a loaded document",
			"select it under another name, and order by that name")
	}
	return f
}

// sortedMatch is what a sort keeps of a match in order to read it again.
type sortedMatch struct {
	key      []byte
	id       string      // of a document
	result   jsondoc.Doc // of a group, which stays valid as long as the Result
	score    float64
	indexRow uint64
}

// sortedMatchBytes is the size of a sortedMatch apart from its key and its ID, with room to grow.
const sortedMatchBytes = 128

// matchSorter collects the matches of one result.
type matchSorter struct {
	r        *Result
	encoders []*inverted.SortKeyEncoder
	columns  argumentReader
	key      []byte

	matches []sortedMatch
	bytes   int
	kept    int // only this many matches are needed; math.MaxInt for all
}

// sortMatches reads the matches that pass the residual condition, and sorts them. Ties keep their
// order. If the page is known to end early, it keeps only the matches up to there.
func (r *Result) sortMatches() error {
	s := matchSorter{r: r, kept: math.MaxInt}
	if !r.plan.testsSortedMatches() {
		s.kept = r.expectedHits()
	}
	for _, k := range r.plan.sort {
		s.encoders = append(s.encoders, inverted.NewSortKeyEncoder(k.order))
	}
	residual, err := r.newFilterRun(r.plan.residual)
	if err != nil {
		return err
	}
	var current Row // declared here because the projector retains its address
	r.Total = 0
	for row, err := range r.candidates() {
		if err != nil {
			return err
		}
		current = row
		ok, err := residual.test(&current)
		if ok {
			r.Total++
			err = s.add(&current)
		}
		if err != nil {
			return err
		}
	}
	s.sortAndTruncate()
	r.included = includeSet{} // Scripts have added the includes of rows outside the page.
	r.sorted, r.isSorted = s.matches, true
	return nil
}

// testsSortedMatches reports whether a later step reads all matches in their order.
func (p *Plan) testsSortedMatches() bool {
	return p.filter != nil || p.selection != nil && p.selection.distinct
}

func (s *matchSorter) add(row *Row) error {
	if err := s.encodeKey(row); err != nil {
		return fmt.Errorf("sort %s: %w", row.Document.ID, err)
	}
	s.key = binary.BigEndian.AppendUint64(s.key, uint64(s.r.Total))
	m := sortedMatch{key: bytes.Clone(s.key), id: strings.Clone(row.Document.ID), score: row.Score, indexRow: row.indexRow}
	if !row.IsDocument() {
		m.result = row.Document.Data
	}
	s.matches = append(s.matches, m)
	s.bytes += m.size()
	// Sorting whenever the list has doubled costs O(log kept) for each match, like a heap.
	const batchMin = 1024
	if (len(s.matches)-batchMin)/2 > s.kept {
		s.sortAndTruncate()
	}
	if s.bytes > sortBytesMax {
		return fault.Errorf(fault.TooLarge,
			"sorting more than %d rows without an index exceeds the limit of %d MiB: add a limit, narrow the query, or define an index",
			len(s.matches), sortBytesMax>>20)
	}
	return nil
}

func (m *sortedMatch) size() int { return len(m.key) + len(m.id) + sortedMatchBytes }

func (s *matchSorter) sortAndTruncate() {
	slices.SortFunc(s.matches, func(a, b sortedMatch) int { return bytes.Compare(a.key, b.key) })
	for i := s.kept; i < len(s.matches); i++ {
		s.bytes -= s.matches[i].size()
	}
	s.matches = slices.Delete(s.matches, min(s.kept, len(s.matches)), len(s.matches))
}

// encodeKey sets s.key to the key of a row.
func (s *matchSorter) encodeKey(row *Row) (err error) {
	p := &s.r.projector
	if err := p.moveTo(s.r, row); err != nil {
		return err
	}
	var columns jsondoc.Value
	s.key = s.key[:0]
	for i, encoder := range s.encoders {
		k, id := &s.r.plan.sort[i], ""
		switch {
		case k.column != "":
			if columns.IsNull() {
				if columns, err = s.columns.read(projectedRow{s.r.plan.selection}, p); err != nil {
					return err
				}
			}
			value, _ := columns.Field(k.column)
			value.Flatten(func(v jsondoc.Value) bool { return !encoder.Offer(v) })
		case k.isScore:
		case k.field.IsID:
			id = p.referencedID(&field{binding.Field{Slot: k.field.Slot}})
		default:
			k.field.Any(&p.slots, encoder.Offer)
		}
		s.key = encoder.Append(s.key, id, row.Score)
	}
	return nil
}

// projectedRow is an object with all columns of a selection.
type projectedRow struct{ *selection }

func (r projectedRow) append(dst []byte, p *projector) ([]byte, bool, error) {
	dst, err := p.appendColumns(append(dst, '{'), r.selection)
	return append(bytes.TrimSuffix(dst, []byte{','}), '}'), true, err
}

// sortedMatches yields the rows that sortMatches has kept, without the first skip of them.
func (r *Result) sortedMatches(skip int) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		pins := r.scanPins()
		for _, m := range r.sorted[min(skip, len(r.sorted)):] {
			pins.ReleaseIfFull()
			row, err := r.readSortedMatch(&m)
			if !yield(row, err) || err != nil {
				return
			}
		}
	}
}

// readSortedMatch reads a match again. Its document exists, because the snapshot is the same.
func (r *Result) readSortedMatch(m *sortedMatch) (row Row, err error) {
	load := func(id string) (docstore.Document, bool, error) {
		if m.result != nil {
			return docstore.Document{Data: m.result}, true, nil
		}
		return r.store.Get(r.tx, id)
	}
	if r.plan.lookup != nil {
		_, err = r.readHit(&row, &inverted.Hit{Row: m.indexRow, ID: m.id, Score: m.score}, load)
		return row, err
	}
	if err = r.ctx.Err(); err == nil {
		row.officialClient = r.page.OfficialClient
		row.Document, _, err = load(m.id)
	}
	return row, err
}
