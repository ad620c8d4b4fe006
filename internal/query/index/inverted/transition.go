package inverted

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/storage"
)

// A Transition applies buffered documents in several transactions; see ADR 0170. Each step is an
// ordinary Flush of rows that lie between the stored ones and the target. The index is therefore
// valid after each step, and a Transition can be abandoned at any time.
//
// A step replaces some whole rows, or a range of the terms of one large row. Such a row has the new
// terms up to a position, and the old terms after it. Going from "a c e" to "b c d" by two terms,
// it becomes "b c e", and then "b c d". A term of both versions is never missing.
type Transition struct {
	target   *Writer
	at, next transitionCursor // before and after the step that Buffer has prepared
}

// A transitionCursor marks the part of a Transition that is complete.
type transitionCursor struct {
	doc, row int
	term     termPosition // zero unless the row is partly replaced
}

// A termPosition orders the terms of a record. The zero value is before all of them.
type termPosition struct {
	field int
	term  []byte
}

func positionOf(field uint16, term []byte) termPosition {
	if term[0] == markVector { // The old and the new vectors must change places in one step.
		term = term[:1]
	}
	return termPosition{int(field), term[:min(len(term), termBytesMax)]}
}

func (p termPosition) compare(q termPosition) int {
	if p.field != q.field {
		return cmp.Compare(p.field, q.field)
	}
	return bytes.Compare(p.term, q.term)
}

// A positionRange is a range of positions that excludes after, and includes last.
type positionRange struct{ after, last termPosition }

func (r *positionRange) contains(p termPosition) bool {
	return p.compare(r.after) > 0 && p.compare(r.last) <= 0
}

// Split moves the buffered documents to a Transition. Before its first step, the caller must commit
// a Flush of w, which saves the new fields.
func (w *Writer) Split() *Transition { return &Transition{target: w.Detach(nil)} }

// Done reports whether all steps are committed.
func (t *Transition) Done() bool { return t.at.doc == len(t.target.docs) }

// Advance records that the step from the last call of Buffer is committed.
func (t *Transition) Advance() { t.at = t.next }

// Buffer puts the next step, which changes about termsMax terms, into the empty Writer w. The caller
// must flush w in tx.
func (t *Transition) Buffer(tx *storage.WriteTx, w *Writer, termsMax int) error {
	f := &w.flush
	f.begin(w, tx)
	w.vectors = t.target.vectors
	w.isStep = true
	s := transitionStep{Transition: t, w: w, termsMax: termsMax}
	seen := map[string]bool{} // A later put of a document must see the result of an earlier one.
	for t.next = t.at; t.next.doc < len(t.target.docs) && f.err == nil && s.terms < termsMax; {
		doc := t.target.docs[t.next.doc]
		id := string(t.target.at(doc.id))
		if seen[id] || !s.bufferDocument(doc) {
			break
		}
		seen[id] = true
		t.next = transitionCursor{doc: t.next.doc + 1}
	}
	return f.err
}

// A transitionStep holds the state of Transition.Buffer. Its errors are in w.flush.err.
type transitionStep struct {
	*Transition
	w               *Writer
	terms, termsMax int
}

// bufferDocument buffers the next version of a document, and reports whether that is the target.
func (s *transitionStep) bufferDocument(doc pendingDoc) (isComplete bool) {
	f, id := &s.w.flush, s.target.at(doc.id)
	var stored replacement
	f.findRows(&stored, id)
	records := make([][]byte, len(stored.oldRows))
	for i, row := range stored.oldRows {
		records[i] = f.storedRecord(row)
	}
	targets := s.target.records[doc.firstRecord:][:doc.recordCount]
	empty := appendRecordHead(nil, id, 0)

	isComplete = true
	for isComplete && s.next.row < len(targets) {
		old := empty
		if s.next.row < len(records) {
			old = records[s.next.row]
		}
		var updated []byte
		if updated, isComplete = s.changeRow(old, s.target.at(targets[s.next.row])); updated == nil {
			break
		}
		records = slices.Replace(records, s.next.row, min(s.next.row+1, len(records)), updated)
		if isComplete {
			s.next.row++
		}
	}
	for isComplete && len(records) > len(targets) {
		last := len(records) - 1
		var updated []byte
		if updated, isComplete = s.changeRow(records[last], empty); isComplete {
			records = records[:last]
		} else if updated != nil {
			records[last] = updated
		}
	}
	s.bufferRecords(id, records)
	return isComplete
}

func (s *transitionStep) bufferRecords(id []byte, records [][]byte) {
	w := s.w
	size := len(id)
	for _, r := range records {
		size += len(r)
	}
	// The reservation for the target's entries covers copies of up to the same size.
	if !w.flush.check(w.meter.Cover(pacing.Copies, int64(size-len(s.target.arena)))) {
		return
	}
	start := len(w.arena)
	w.arena = append(slices.Grow(w.arena, size+size/8), id...) // Flush appends the removed terms.
	w.docs = append(w.docs, pendingDoc{w.spanFrom(start), uint32(len(w.records)), uint32(len(records))})
	for _, r := range records {
		start := len(w.arena)
		w.arena = append(w.arena, r...)
		w.records = append(w.records, w.spanFrom(start))
	}
}

// changeRow returns the next version of a row's record, and whether that is target. It returns nil
// if the step has no room for the change.
func (s *transitionStep) changeRow(old, target []byte) (updated []byte, isComplete bool) {
	f := &s.w.flush
	if s.terms >= s.termsMax || f.err != nil {
		return nil, false
	}
	before, after := s.decodeFields(old), s.decodeFields(target)
	last, count := s.findLastPosition(before, after)
	isPartial := count > s.termsMax || s.next.term.field != 0
	if s.terms > 0 && s.terms+count > s.termsMax {
		return nil, false
	}
	s.terms += count + 1
	if isPartial { // The range applies to the whole Flush, so the step must change no other row.
		s.terms = s.termsMax
		s.w.changedTerms = &positionRange{after: s.next.term, last: last}
	}
	if count <= s.termsMax {
		s.next.term = termPosition{}
		return target, true
	}
	s.next.term = last
	r, err := decodeRecord(target)
	if !f.check(err) {
		return nil, false
	}
	updated = appendRecordHead(make([]byte, 0, max(len(old), len(target))), r.id, r.boost)
	return s.appendMixedFields(updated, before, after, last), false
}

// decodeFields returns the fields of a record, sorted by number.
func (s *transitionStep) decodeFields(src []byte) (fields []fieldData) {
	r, err := decodeRecord(src)
	for rest := r.fields; len(rest) > 0 && err == nil; {
		var data fieldData
		data, rest, err = cutField(rest)
		fields = append(fields, data)
	}
	s.w.flush.check(err)
	slices.SortFunc(fields, func(a, b fieldData) int { return cmp.Compare(a.field, b.field) })
	return fields
}

// findFieldData returns a field in the result of decodeFields, or the zero value.
func findFieldData(fields []fieldData, number int) fieldData {
	i, ok := slices.BinarySearchFunc(fields, number, func(d fieldData, n int) int { return int(d.field) - n })
	if !ok {
		return fieldData{}
	}
	return fields[i]
}

func (s *transitionStep) visitTerms(data *fieldData, visit func(term []byte, p termPosition)) {
	for rest := data.terms; len(rest) > 0; {
		term, after, err := cutTerm(rest)
		if !s.w.flush.check(err) {
			return
		}
		visit(term, positionOf(data.field, term))
		rest = after
	}
}

// findLastPosition counts the terms of the changed fields that no step has covered yet. It estimates
// from a sample at which position the first termsMax of them end.
func (s *transitionStep) findLastPosition(before, after []fieldData) (last termPosition, count int) {
	stride := s.termsMax/stepSamples | 1
	rank := s.termsMax / stride
	var lowest []termPosition
	sample := func(_ []byte, p termPosition) {
		if p.compare(s.next.term) <= 0 {
			return
		}
		count++
		if count%stride == 0 {
			i, _ := slices.BinarySearchFunc(lowest, p, termPosition.compare)
			lowest = slices.Insert(lowest, i, p)[:min(len(lowest)+1, rank)]
		}
	}
	for _, pair := range [][2][]fieldData{{before, after}, {after, before}} {
		for _, data := range pair[0] {
			if !bytes.Equal(data.terms, findFieldData(pair[1], int(data.field)).terms) {
				s.visitTerms(&data, sample)
			}
		}
	}
	if count <= s.termsMax {
		return termPosition{field: FieldsMax + 1}, count
	}
	last = lowest[rank-1]
	last.term = bytes.Clone(last.term) // It may point into a page.
	return last, count
}

// appendMixedFields appends fields that have the terms of after up to last, and then those of before.
func (s *transitionStep) appendMixedFields(dst []byte, before, after []fieldData, last termPosition) []byte {
	for _, data := range after {
		if int(data.field) < last.field {
			dst = append(dst, data.raw...)
		}
	}
	dst = s.appendMixedField(dst, findFieldData(before, last.field), findFieldData(after, last.field), last)
	for _, data := range before {
		if int(data.field) > last.field {
			dst = append(dst, data.raw...)
		}
	}
	return dst
}

// appendMixedField appends the field that contains last. It has no boost, and each word of a
// full-text field counts as a value of its own.
func (s *transitionStep) appendMixedField(dst []byte, old, target fieldData, last termPosition) []byte {
	visit := func(add func(term []byte)) {
		s.visitTerms(&target, func(term []byte, p termPosition) {
			if p.compare(last) <= 0 {
				add(term)
			}
		})
		s.visitTerms(&old, func(term []byte, p termPosition) {
			if p.compare(last) > 0 {
				add(term)
			}
		})
	}
	var count, size int
	visit(func(term []byte) {
		count++
		size += len(term)
	})
	if count == 0 {
		return dst
	}

	head := uint64(last.field) << fieldFlagBits
	var prefix []byte
	if old.stored != nil {
		head |= flagStored
		prefix = append(binary.AppendUvarint(prefix, uint64(len(old.stored))), old.stored...)
	}
	if old.positions != nil || target.positions != nil {
		head |= flagPositions
		prefix = append(binary.AppendUvarint(prefix, uint64(count)), bytes.Repeat([]byte{1}, count)...)
	}
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, head), uint64(len(prefix)+size))
	dst = append(slices.Grow(dst, len(prefix)+size), prefix...)
	visit(func(term []byte) { dst = append(dst, term...) })
	return dst
}
