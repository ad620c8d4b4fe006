package query

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spool"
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
	id       string      // of a document
	result   jsondoc.Doc // of a group
	score    float64
	indexRow uint64
}

func appendSortedMatch(dst []byte, row *Row) []byte {
	dst = binary.BigEndian.AppendUint64(dst, math.Float64bits(row.Score))
	dst = binary.AppendUvarint(dst, row.indexRow)
	if row.IsDocument() {
		return append(append(dst, 0), row.Document.ID...)
	}
	return append(append(dst, 1), row.Document.Data...)
}

func decodeSortedMatch(src []byte) sortedMatch {
	indexRow, n := binary.Uvarint(src[8:])
	m := sortedMatch{score: math.Float64frombits(binary.BigEndian.Uint64(src)), indexRow: indexRow}
	if rest := src[8+n:]; rest[0] == 0 {
		m.id = string(rest[1:])
	} else {
		m.result = bytes.Clone(rest[1:])
	}
	return m
}

// matchSorter collects the matches of one result.
type matchSorter struct {
	r          *Result
	encoders   []*inverted.SortKeyEncoder
	columns    argumentReader
	key, value []byte
}

// sortMatches reads the matches that pass the residual condition, and sorts them. Ties keep their
// order. If the page is known to end early, it keeps only the matches up to there.
func (r *Result) sortMatches() error {
	s := matchSorter{r: r}
	r.sorted = &spool.Sorter{}
	if !r.plan.testsSortedMatches() {
		r.sorted.Limit = max(r.expectedHits(), 1)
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
	r.resetIncludes(memory.FromContext(r.ctx)) // Scripts have added the includes of rows outside the page.
	r.isSorted = true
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
	s.value = appendSortedMatch(s.value[:0], row)
	return s.r.sorted.Add(s.r.ctx, s.key, s.value)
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
		position := 0
		for record, err := range r.sorted.Sorted(r.ctx) {
			if err != nil {
				yield(Row{}, err)
				return
			}
			if position++; position <= skip {
				continue
			}
			m := decodeSortedMatch(record.Value)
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
