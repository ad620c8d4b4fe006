package query

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"math"
	"slices"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spool"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/expr"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// sortKey is one key by which rows are sorted in memory. It is a field, an expression, a column or
// the score.
type sortKey struct {
	order   inverted.Order
	field   *binding.Field
	expr    *expr.Expr
	column  string
	isScore bool
}

// needsSort reports whether the rows must be sorted in memory.
func (pl *planner) needsSort(order []orderTerm) bool {
	if pl.scans {
		return len(order) > 0 && (order[0].column != "" || !pl.isStoreOrder(orderItems(order)))
	}
	return slices.ContainsFunc(order, func(term orderTerm) bool {
		return term.isComputed || term.column != "" || !pl.isIndexable(term.By)
	})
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
		case term.isComputed:
			k.expr = pl.compileExpression(term.By, pl.projectingBinder())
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
	case pl.isWholeDocument(f):
		name := rql.FormatValue(term.By)
		pl.reject(term.Pos, name+" is the whole document", "name one of its fields: "+name+".Name")
	case pl.namesIndex && pl.groups == nil && pl.isIndexable(term.By):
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
	slots    []byte // see projector.appendSlots
}

func appendSortedMatch(dst []byte, row *Row, slots []byte) []byte {
	dst = append(binary.AppendUvarint(dst, uint64(len(slots))), slots...)
	dst = binary.BigEndian.AppendUint64(dst, math.Float64bits(row.Score))
	dst = binary.AppendUvarint(dst, row.indexRow)
	if row.IsDocument() {
		return append(append(dst, 0), row.Document.ID...)
	}
	return append(append(dst, 1), row.Document.Data...)
}

func decodeSortedMatch(src []byte) sortedMatch {
	size, n := binary.Uvarint(src)
	slots := src[n:][:size]
	src = src[n+len(slots):]
	indexRow, n := binary.Uvarint(src[8:])
	m := sortedMatch{score: math.Float64frombits(binary.BigEndian.Uint64(src)), indexRow: indexRow, slots: slots}
	if rest := src[8+n:]; rest[0] == 0 {
		m.id = string(rest[1:])
	} else {
		m.result = bytes.Clone(rest[1:])
	}
	return m
}

// matchSorter collects the matches of one worker.
type matchSorter struct {
	r                 *Result
	sorted            *spool.Sorter
	count             int64
	encoders          []*inverted.SortKeyEncoder
	key, value, slots []byte
}

// collectsMatches reports whether sortMatches must find the matches. It also finds those of a large scan
// without an order, because it can use several workers, and the page then needs no second scan.
func (r *Result) collectsMatches() bool {
	p := r.plan
	return p.sort != nil ||
		p.lookup == nil && p.testsRows() && !p.testsSortedMatches() && (p.stages == nil || r.IsPaged()) && r.scansInBlocks()
}

// sortMatches reads the matches that pass the residual condition and, if possible, the filter clause, and
// sorts them. Ties keep their order. If the page is known to end early, it keeps only the matches up to there.
func (r *Result) sortMatches() error {
	clause, limit := r.plan.filter, 0
	if !clause.precedesSort() {
		clause = nil
	}
	if !r.plan.testsSortedMatches() {
		limit = max(r.expectedHits(), 1)
	}
	if r.plan.sort == nil && r.skipsTotal() {
		r.missingRows = new(atomic.Int64)
		r.missingRows.Store(int64(limit))
	}
	var sorters []*matchSorter
	err := r.scanMatches(clause, func(w *Result) (func(*Row) error, error) {
		s := &matchSorter{r: w, sorted: &spool.Sorter{Limit: limit}}
		for i, k := range r.plan.sort {
			s.encoders = append(s.encoders, inverted.NewSortKeyEncoder(k.order))
			if i < len(r.plan.sort)-1 {
				s.encoders[i].MergeMidnights()
			}
		}
		sorters = append(sorters, s)
		return s.add, nil
	})
	r.Total = 0
	for _, s := range sorters {
		r.Total += s.count
		if r.sorted == nil {
			r.sorted = s.sorted
			continue
		}
		if err == nil {
			err = r.mergeSorted(s.sorted)
		}
		s.sorted.Close()
	}
	if r.missingRows != nil { // How far the workers have read is a matter of chance.
		r.Total = min(r.Total, int64(limit))
	}
	r.profile.lap(sinkStep, false)
	r.resetIncludes(memory.FromContext(r.ctx)) // Scripts have added the includes of rows outside the page.
	r.isSorted = true
	return err
}

func (r *Result) mergeSorted(other *spool.Sorter) error {
	for record, err := range other.Sorted(r.ctx) {
		if err == nil {
			err = r.sorted.Add(r.ctx, record.Key, record.Value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// testsSortedMatches reports whether a later step reads all matches in their order.
func (p *Plan) testsSortedMatches() bool {
	return !p.filter.precedesSort() || p.selection != nil && p.selection.distinct
}

// add adds the current row of the projector.
func (s *matchSorter) add(row *Row) error {
	if s.count++; len(s.encoders) == 0 && s.count > int64(s.sorted.Limit) {
		return nil
	}
	p := &s.r.projector
	mark := p.slots.Mark()
	s.encodeKey(row)
	if err := p.slots.Finish(mark); err != nil {
		return fmt.Errorf("sort %s: %w", row.Document.ID, err)
	}
	s.key = binary.BigEndian.AppendUint32(s.key, s.r.block) // orders the ties of different workers
	s.slots = p.appendSlots(s.slots[:0])
	s.value = appendSortedMatch(s.value[:0], row, s.slots)
	if err := s.sorted.Add(s.r.ctx, s.key, s.value); err != nil || s.r.missingRows == nil {
		return err
	}
	if s.r.missingRows.Add(-1); s.count == int64(s.sorted.Limit) {
		return errStopScan
	}
	return nil
}

// encodeKey sets s.key to the key of the current row, and records any error there.
func (s *matchSorter) encodeKey(row *Row) {
	p := &s.r.projector
	var columns jsondoc.Value
	s.key = s.key[:0]
	for i, encoder := range s.encoders {
		k, id := &s.r.plan.sort[i], ""
		switch {
		case k.column != "":
			if columns.IsNull() {
				columns = p.readColumn(projectedRow{s.r.plan.selection})
			}
			value, _ := columns.Field(k.column)
			value.Flatten(func(v jsondoc.Value) bool { return !encoder.Offer(v) })
		case k.expr != nil:
			p.slots.Projected = p.projected
			k.expr.Any(&p.slots, encoder.Offer)
			p.slots.Projected = nil
		case k.isScore:
		case k.field.IsID:
			id = p.referencedID(&field{binding.Field{Slot: k.field.Slot}})
		default:
			k.field.Any(&p.slots, encoder.Offer)
		}
		s.key = encoder.Append(s.key, id, row.Score)
	}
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
			if r.plan.stages != nil && err == nil {
				row.isExpanded = true
				err = r.projector.restoreSlots(r, new(row), m.slots)
			}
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
