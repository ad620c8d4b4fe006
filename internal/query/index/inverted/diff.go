package inverted

import (
	"bytes"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/query/embedding"
)

// fieldChanges holds the posting changes of one field in a batch.
type fieldChanges struct {
	terms       dictionary
	termChanges []termChange
	// present, multiValued and boosted hold the changes to the posting lists of the field's meta
	// terms markPresent, markMultiValued and markBoosted.
	present, multiValued []postingChange
	boosted              []postingChange

	lengths          []countEntry // new field lengths, for full-text fields
	lengthStatsDelta lengthStats  // the change to the field's length statistics

	vectors map[uint32][]embedding.Vector // the new vectors of each changed row
}

func (c *fieldChanges) reset() {
	c.terms.reset()
	*c = fieldChanges{
		terms: c.terms, termChanges: c.termChanges[:0], present: c.present[:0], multiValued: c.multiValued[:0],
		boosted: c.boosted[:0], lengths: c.lengths[:0],
	}
}

// bytes estimates the memory of the changes to terms.
func (c *fieldChanges) bytes() int {
	return len(c.termChanges)*termChangeBytes + len(c.terms.terms)*distinctTermBytes
}

// hasChanges reports whether the field has any changes.
func (c *fieldChanges) hasChanges() bool {
	return len(c.termChanges)+len(c.present)+len(c.boosted)+len(c.multiValued) > 0
}

// addLengthChange notes that a row gains or loses a field with the given number of words.
func (c *fieldChanges) addLengthChange(change postingChange, words int) {
	if change.isAdd() {
		c.lengths = append(c.lengths, countEntry{change.row(), words})
		c.lengthStatsDelta.rows, c.lengthStatsDelta.words = c.lengthStatsDelta.rows+1, c.lengthStatsDelta.words+int64(words)
		return
	}
	c.lengths = append(c.lengths, countEntry{change.row(), 0})
	c.lengthStatsDelta.rows, c.lengthStatsDelta.words = c.lengthStatsDelta.rows-1, c.lengthStatsDelta.words-int64(words)
}

// termChange adds a row to the posting list of a term, or removes it.
type termChange struct {
	term   uint32 // the term's number in the dictionary
	change postingChange
}

// diffRows computes the posting changes between the stored records and the buffered ones.
func (f *flushState) diffRows() {
	for i := range f.changesByField {
		if f.changesByField[i].hasChanges() { // an index may have thousands of fields, most of them unchanged
			f.changesByField[i].reset()
		}
	}
	if missing := len(f.w.byNumber) - len(f.changesByField); missing > 0 {
		f.changesByField = append(f.changesByField, make([]fieldChanges, missing)...)
	}
	for i := range f.docs {
		if f.err != nil {
			return
		}
		f.diffDocument(&f.docs[i])
	}
}

// diffDocument collects the changes between the old and the new rows of a document, which it pairs
// by position. It sets f.unchanged for each new record that equals the stored one. If the number of
// rows changes, it also updates the meta term that lists the rows of documents with several rows.
func (f *flushState) diffDocument(doc *replacement) {
	rows := f.rowNumbers[doc.firstRecord : doc.firstRecord+doc.recordCount]
	if (len(doc.oldRows) > 1 || len(rows) > 1) && len(doc.oldRows) != len(rows) {
		multiValued := &f.changesByField[metaField].multiValued
		if len(doc.oldRows) > 1 {
			*multiValued = appendChanges(*multiValued, doc.oldRows, removePosting)
		}
		if len(rows) > 1 {
			*multiValued = appendChanges(*multiValued, rows, addPosting)
		}
	}
	for i := range max(len(rows), len(doc.oldRows)) {
		var old, updated []byte
		if i < len(doc.oldRows) {
			old = f.storedRecord(doc.oldRows[i])
		}
		if i < len(rows) {
			record := int(doc.firstRecord) + i
			updated = f.w.at(f.w.records[record])
			if f.unchanged[record] = bytes.Equal(old, updated); f.unchanged[record] {
				continue
			}
			f.diffRecords(rows[i], old, updated, f.w.records[record].off)
			continue
		}
		f.diffRecords(doc.oldRows[i], old, nil, 0)
	}
}

func appendChanges(dst []postingChange, rows []uint32, newChange func(uint32) postingChange) []postingChange {
	for _, row := range rows {
		dst = append(dst, newChange(row))
	}
	return dst
}

// storedRecord returns the stored record of a row that must exist. The result points into a page.
func (f *flushState) storedRecord(row uint32) []byte {
	if f.err != nil {
		return nil
	}
	f.key = binary.BigEndian.AppendUint32(f.key[:0], row)
	record, ok, err := f.rows.Get(f.key)
	if f.err = err; !ok && err == nil {
		f.err = &FormatError{What: "row", Reason: "a document refers to a missing row"}
	}
	return record
}

// diffRecords collects the changes between the old and the updated record of one row. The old
// record is nil for a new row, and the updated one for a deleted row. off is the offset of the
// updated record in the arena.
func (f *flushState) diffRecords(row uint32, old, updated []byte, off uint32) {
	if !f.reserveChanges(rowChangeBytes) {
		return
	}
	var before, after record
	if old == nil {
		f.changesByField[metaField].present = append(f.changesByField[metaField].present, addPosting(row))
	} else if before, f.err = decodeRecord(old); f.err != nil {
		return
	}
	if updated == nil {
		f.changesByField[metaField].present = append(f.changesByField[metaField].present, removePosting(row))
	} else if after, f.err = decodeRecord(updated); f.err != nil {
		return
	}
	f.addBoostChanges(removePosting(row), &before)
	f.addBoostChanges(addPosting(row), &after)
	f.diffFields(row, &before, &after, off+uint32(len(updated)-len(after.fields)))
	f.diffCompounds(row, &before, &after)
	f.updateColumns(row, &after)
}

// addBoostChanges notes that a row gains or loses the boosts in r. Most rows have none.
func (f *flushState) addBoostChanges(change postingChange, r *record) {
	boosted := r.boost != 0
	for rest := r.fields; len(rest) > 0 && f.err == nil; {
		var data fieldData
		if data, rest, f.err = cutField(rest); data.boost != 0 {
			boosted = true
			f.changesByField[data.field].boosted = append(f.changesByField[data.field].boosted, change)
		}
	}
	if boosted {
		f.changesByField[metaField].boosted = append(f.changesByField[metaField].boosted, change)
	}
}

// diffFields collects the changes to each field of a row. off is the offset of newRecord.fields in
// the arena.
func (f *flushState) diffFields(row uint32, oldRecord, newRecord *record, off uint32) {
	for rest := newRecord.fields; len(rest) > 0 && f.err == nil; {
		data, after, err := cutField(rest)
		if f.err = err; err != nil {
			return
		}
		end := off + uint32(len(rest)-len(after))
		old, _, err := oldRecord.field(data.field)
		if f.err = err; err != nil {
			return
		}
		if !bytes.Equal(old.terms, data.terms) {
			f.removeTerms(row, &old)
			f.addTerms(row, &data, end-uint32(len(data.terms)))
		}
		rest, off = after, end
	}
	for rest := oldRecord.fields; len(rest) > 0 && f.err == nil; {
		data, after, err := cutField(rest)
		if f.err = err; err != nil {
			return
		}
		if _, kept, err := newRecord.field(data.field); !kept {
			f.err = err
			f.removeTerms(row, &data)
		}
		rest = after
	}
}

// addTerms notes that a row gains the terms of data, which are in the arena at off.
func (f *flushState) addTerms(row uint32, data *fieldData, off uint32) {
	f.addTermChanges(addPosting(row), data, off)
}

// removeTerms notes that a row loses the terms of data. The terms point into a page, so they
// are copied to the arena.
func (f *flushState) removeTerms(row uint32, data *fieldData) {
	if len(data.terms) == 0 {
		return
	}
	if len(f.w.arena)+len(data.terms) > arenaBytesMax {
		f.err = &RowError{ID: "", Reason: "the batch replaces too much at once", TooLarge: true}
		return
	}
	f.addTermChanges(removePosting(row), data, 0)
}

// addTermChanges notes the given change, which adds or removes a row, for each term of data and for
// the field's meta terms. off is the offset of added terms in the arena.
func (f *flushState) addTermChanges(change postingChange, data *fieldData, off uint32) {
	const reserveInterval = 128
	changed := &f.changesByField[data.field]
	count := 0
	reservedBytes := changed.bytes() + len(f.w.arena)
	for rest := data.terms; len(rest) > 0; count++ {
		term, after, err := cutTerm(rest)
		if !f.check(err) {
			return
		}
		rest = after
		termSpan := span{off, uint32(len(term))}
		off += termSpan.bytes
		if count%reserveInterval == reserveInterval-1 {
			usedBytes := changed.bytes() + len(f.w.arena)
			f.reserveChanges(usedBytes - reservedBytes)
			reservedBytes = usedBytes
		}
		if only := f.w.changedTerms; only != nil && !only.contains(positionOf(data.field, term)) {
			continue
		}
		if term[0] == markVector {
			changed.addVectorChange(change, term, &f.w.vectors)
		}
		if !hasPostings(term) {
			continue
		}
		if isLongTerm(term) || !change.isAdd() {
			start := len(f.w.arena)
			if start+len(term) > cap(f.w.arena) && !f.reserveArenaGrowth() {
				return
			}
			f.w.arena = appendKeyTerm(f.w.arena, term)
			termSpan = f.w.spanFrom(start)
		}
		changed.termChanges = append(changed.termChanges, termChange{changed.terms.intern(f.w.arena, termSpan), change})
	}
	f.changeBytes += int64(changed.bytes() + len(f.w.arena) - reservedBytes) // reserved with the next row
	if count > 0 {
		changed.present = append(changed.present, change)
	}
	if count > 1 {
		changed.multiValued = append(changed.multiValued, change)
	}
	if count > 0 && f.w.byNumber[data.field].isFullText() {
		changed.addLengthChange(change, count)
	}
}

// hasPostings reports whether a term of a record is also in the terms tree. A shape is found through
// its grid cells, and vectors have their own trees.
func hasPostings(term []byte) bool { return term[0] != markShape && term[0] != markVector }

// termHead returns the first eight bytes of a term as an integer with the same sort order.
func termHead(term []byte) uint64 {
	if len(term) >= 8 {
		return binary.BigEndian.Uint64(term)
	}
	var head [8]byte
	copy(head[:], term)
	return binary.BigEndian.Uint64(head[:])
}
