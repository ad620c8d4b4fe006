package query

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"iter"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/expr"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/storage"
)

// errStopScan ends a scan early without a failure.
var errStopScan = errors.New("stop the scan")

// joiner makes the rows of one source row by nested loops over Plan.loads. It fills the slots of the
// projector in place, so rows are streamed and never copied.
type joiner struct {
	r      *Result
	row    *Row
	levels []joinLevel // parallel to Plan.stages
	emit   func(*Row) error
}

// joinLevel is the state of one loop.
type joinLevel struct {
	before, on *filterRun // either may be nil
	documents  []int32    // the result of joinTable.find
	hasMatch   bool
}

func (r *Result) newJoiner(emit func(*Row) error) (_ *joiner, err error) {
	j := &joiner{r: r, emit: emit, levels: make([]joinLevel, len(r.plan.stages))}
	for i, stage := range r.plan.stages {
		j.levels[i].before, err = r.newFilterRun(stage)
		if join := r.plan.loads[i].join; join != nil && err == nil {
			j.levels[i].on, err = r.newFilterRun(join.rest)
		}
		if err != nil {
			return nil, err
		}
	}
	return j, nil
}

// expand emits each row of source as the current row of the projector.
func (j *joiner) expand(source *Row) error {
	j.r.profile.lap(sourceStep, true)
	j.row, source.isExpanded = source, len(j.levels) > 0
	if err := j.r.projector.moveTo(j.r, source); err != nil {
		return err
	}
	return j.fill(0)
}

// fill emits the rows for all values of the slots from item i on.
func (j *joiner) fill(i int) error {
	p := &j.r.projector
	if !p.slots.Step() {
		return p.slots.Finish(0)
	}
	if i == len(j.levels) {
		return j.emit(j.row)
	}
	if ok, err := j.levels[i].before.testCurrentRow(); !ok {
		return err
	}
	switch j.r.plan.loads[i].kind {
	case rql.Load:
		if err := p.load(i); err != nil {
			return err
		}
		return j.next(i)
	case rql.Unnest:
		if j.r.plan.loads[i].series != nil {
			return j.unnestSeries(i)
		}
		return j.unnest(i, j.r.plan.loads[i].from.Value(&p.slots))
	default:
		return j.join(i)
	}
}

// next continues after the slot of item i has been filled.
func (j *joiner) next(i int) error {
	j.r.profile.lap(&j.r.plan.loads[i], true)
	return j.fill(i + 1)
}

// nextIteration releases what the previous iteration of a loop has used, and undoes its projection.
func (j *joiner) nextIteration(pins *storage.ScanPins) {
	pins.ReleaseIfFull()
	j.r.projector.setSource(j.r, j.row)
}

func (j *joiner) unnest(i int, items jsondoc.Value) error {
	slots, pins := &j.r.projector.slots, j.r.scanPins()
	for item := range expr.Items(items) {
		slots.Loaded[i].Item = item
		if err := j.next(i); err != nil {
			return err
		}
		j.nextIteration(pins)
	}
	slots.Loaded[i].Item = jsondoc.Value{}
	return slots.Finish(slots.Mark())
}

func (j *joiner) join(i int) (err error) {
	item, level, slots := &j.r.plan.loads[i], &j.levels[i], &j.r.projector.slots
	level.hasMatch = false
	mark := slots.Mark()
	if item.join.ids != nil {
		err = j.joinByID(i, item.join.ids.Value(slots))
	} else {
		table, pins := j.r.joinTables[i], j.r.scanPins()
		table.find(&level.documents, slots, item.join.outer)
		for n := 0; n < len(level.documents) && err == nil && slots.Step(); n++ {
			err = j.tryDocument(i, table.ids.Key(int(level.documents[n])))
			j.nextIteration(pins)
		}
	}
	slots.Loaded[i].Documents = slots.Loaded[i].Documents[:0]
	if err := cmp.Or(err, slots.Finish(mark)); err != nil || level.hasMatch || item.kind != rql.LeftJoin {
		return err
	}
	return j.next(i)
}

// joinByID tries each document that ids names once.
func (j *joiner) joinByID(i int, ids jsondoc.Value) (err error) {
	if ids.Kind() != jsondoc.Array {
		return j.tryDocument(i, ids.Bytes(nil))
	}
	reservation := memory.FromContext(j.r.ctx).NewReservation()
	defer reservation.Release()
	seen, pins := map[string]bool{}, j.r.scanPins()
	ids.Flatten(func(id jsondoc.Value) bool {
		if key := fold(id.Str()); !seen[key] {
			seen[key] = true
			err = cmp.Or(reservation.Grow(j.r.ctx, int64(mapEntryBytes+len(key))), j.tryDocument(i, id.Bytes(nil)))
			j.nextIteration(pins)
		}
		return err == nil && j.r.projector.slots.Step()
	})
	return err
}

// tryDocument continues with a document in the slot of join i, if that satisfies the condition.
func (j *joiner) tryDocument(i int, id []byte) error {
	if len(id) == 0 {
		return nil
	}
	plan, slots := j.r.plan.loads[i].join, &j.r.projector.slots
	doc, err := j.r.loadReferenced(id)
	if doc == nil || doc.Collection != plan.collection && fold(doc.Collection) != fold(plan.collection) {
		return err
	}
	slots.Loaded[i].Documents = append(slots.Loaded[i].Documents[:0], *doc)
	if plan.ids != nil && plan.inner != nil && !anyJoinKey(slots, nil, plan.inner, func(inner []byte) bool {
		return anyJoinKey(slots, nil, plan.outer, func(outer []byte) bool { return bytes.Equal(inner, outer) })
	}) {
		return nil
	}
	if ok, err := j.levels[i].on.testCurrentRow(); !ok {
		return err
	}
	j.levels[i].hasMatch = true
	return j.next(i)
}

// joinedRows yields the rows that the joiner makes of the candidates.
func (r *Result) joinedRows() iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		j, err := r.newJoiner(func(row *Row) error {
			if !yield(*row, nil) {
				return errStopScan
			}
			return nil
		})
		if err == nil {
			err = forEachRow(r.candidates(), j.expand)
		}
		if err != nil {
			yield(Row{}, err)
		}
	}
}

// appendSlots appends what restoreSlots needs to fill the slots of the current row again.
func (p *projector) appendSlots(dst []byte) []byte {
	for i := range p.r.plan.stages {
		text := p.slots.Loaded[i].Item.Raw()
		if doc := p.slots.Document(i + 1); doc != nil {
			text = []byte(doc.ID)
		}
		dst = append(binary.AppendUvarint(dst, uint64(len(text))), text...)
	}
	return dst
}

// restoreSlots makes row the current row, with the slots from appendSlots.
func (p *projector) restoreSlots(r *Result, row *Row, src []byte) (err error) {
	p.setSource(r, row)
	for i := 0; i < len(r.plan.loads) && err == nil; i++ {
		size, n := binary.Uvarint(src)
		text, slot := src[n:][:size], &p.slots.Loaded[i]
		src = src[n+len(text):]
		slot.Documents = slot.Documents[:0]
		switch kind := r.plan.loads[i].kind; {
		case kind == rql.Load:
			err = p.load(i)
		case kind == rql.Unnest:
			slot.Item = p.slots.Parse(text)
		case len(text) > 0:
			var doc *docstore.Document
			if doc, err = r.loadReferenced(text); doc != nil {
				slot.Documents = append(slot.Documents, *doc)
			}
		}
	}
	return cmp.Or(err, p.slots.Finish(0))
}
