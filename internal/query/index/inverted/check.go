package inverted

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/query/index/runs"
	"github.com/rookerydb/rookery/internal/storage"
)

// Check verifies the whole index and yields every inconsistency, such as a row that is missing from
// the posting list of one of its terms, a posting for a row without that term, or a document with
// the wrong rows. It continues after each error.
//
// The structure of the trees themselves is checked by package storage.
func Check(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		c := checker{yield: yield, fieldsByNumber: map[uint16]*Field{metaField: {}}, lengths: map[uint16]lengthStats{}}
		r, err := NewReader(tx)
		if err != nil {
			c.report(err)
			return
		}
		c.Reader = r
		c.isBulkBuild = runs.Exists(tx)
		c.report(checkRuns(tx))
		c.checkFields()
		c.checkRows()
		c.checkTerms()
		c.checkIDs()
		c.checkVectors()
		c.checkFree(tx)
	}
}

// CheckCompounds is like Check, but verifies the complete compounds.
func CheckCompounds(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		r, _ := NewReader(tx) // Check reports the error
		c := checker{Reader: r, yield: yield}
		compounds, err := loadCompounds(tx)
		c.report(err)
		for _, compound := range compounds {
			if compound.isComplete() {
				c.report(c.checkCompound(compound.id))
			}
		}
	}
}

// checker holds the state of one Check.
type checker struct {
	*Reader
	yield   func(error) bool
	stopped bool
	// During a bulk build, only the meta terms can be compared with the rows.
	isBulkBuild bool

	fieldsByNumber map[uint16]*Field
	// Expected totals, computed from the records.
	postings    int                    // pairs of a row and one of its terms
	counts      int                    // stored term frequencies and field lengths
	lengths     map[uint16]lengthStats // by full-text field
	vectorTerms int
}

func (c *checker) report(err error) {
	if err != nil && !c.stopped {
		c.stopped = !c.yield(err)
	}
}

func (c *checker) reportf(what, format string, args ...any) {
	c.report(&FormatError{What: what, Reason: fmt.Sprintf(format, args...)})
}

func (c *checker) checkFields() {
	fields, err := readFields(c.fields)
	c.report(err)
	for _, f := range fields {
		if c.fieldsByNumber[f.number] != nil {
			c.reportf("field "+f.Name, "its number is invalid or already in use")
		}
		c.fieldsByNumber[f.number] = f
	}
}

// checkRows verifies that each row is listed under its document and in the posting list of each of
// its terms. The ids tree lists four bytes per row. If a document has more than one row, each of
// them must also be in the posting list of markMultiValued for metaField.
func (c *checker) checkRows() {
	cursor := c.rows.Cursor()
	for ok := cursor.First(); ok && !c.stopped; ok = cursor.Next() {
		if len(cursor.Key()) != 4 {
			c.reportf("row", "its number has %d bytes", len(cursor.Key()))
			continue
		}
		row := binary.BigEndian.Uint32(cursor.Key())
		r, err := decodeRecord(cursor.Value())
		if err != nil {
			c.report(err)
			continue
		}
		rows, _, err := c.ids.Get(r.id)
		c.report(err)
		if !bytes.Contains(rows, cursor.Key()) {
			c.reportf("row", "%d is missing from the row list of its document %q", row, r.id)
		}
		c.expectPosting(row, metaField, metaTerm(markPresent, metaField))
		if len(rows) > 4 {
			c.expectPosting(row, metaField, metaTerm(markMultiValued, metaField))
		}
		c.checkRecord(row, &r)
	}
	c.report(cursor.Err())
}

// checkRecord verifies the postings of each field of a row, and the meta terms for its boosts.
func (c *checker) checkRecord(row uint32, r *record) {
	boosted := r.boost != 0
	for rest := r.fields; len(rest) > 0; {
		data, after, err := cutField(rest)
		if err != nil {
			c.report(err)
			return
		}
		f := c.fieldsByNumber[data.field]
		if f == nil {
			c.reportf("row", "%d has a value in unknown field %d", row, data.field)
			return
		}
		if data.boost != 0 {
			boosted = true
			c.expectPosting(row, metaField, metaTerm(markBoosted, data.field))
		}
		c.checkFieldData(row, f, &data)
		rest = after
	}
	if boosted {
		c.expectPosting(row, metaField, metaTerm(markBoosted, metaField))
	}
}

// checkFieldData verifies the postings of the terms and meta terms of one field of a row. For a
// full-text field, it also verifies the stored length and term frequencies.
func (c *checker) checkFieldData(row uint32, f *Field, data *fieldData) {
	frequencies, termCount := map[string]int{}, 0
	for terms := data.terms; len(terms) > 0; termCount++ {
		term, after, err := cutTerm(terms)
		if err != nil {
			c.report(err)
			return
		}
		if frequencies[string(term)]++; frequencies[string(term)] == 1 && hasPostings(term) {
			c.expectPosting(row, data.field, term)
		}
		if term[0] == markVector {
			c.vectorTerms++
		}
		terms = after
	}
	if termCount > 0 {
		c.expectPosting(row, metaField, metaTerm(markPresent, data.field))
	}
	if termCount > 1 {
		c.expectPosting(row, metaField, metaTerm(markMultiValued, data.field))
	}
	if !f.isFullText() || termCount == 0 {
		return
	}
	total := c.lengths[f.number]
	c.lengths[f.number] = lengthStats{total.rows + 1, total.words + int64(termCount)}
	c.expectCount(row, metaField, metaTerm(markLength, f.number), termCount)
	for term, n := range frequencies {
		if n > 1 {
			c.expectCount(row, f.number, []byte(term), n)
		}
	}
}

// expectCount verifies the count that is stored for a row under a term.
func (c *checker) expectCount(row uint32, field uint16, term []byte, n int) {
	if c.isBulkBuild && field != metaField {
		return
	}
	c.counts++
	block := countEntry{row: row}.block()
	stored, _, err := c.terms.Get(appendBlockNumber(postingKeyPrefix(field, term), block|countsFlag))
	c.report(err)
	for found := range decodeCounts(block, stored) {
		if found.row == row && found.n == min(n, countMax) {
			return
		}
	}
	c.reportf("row", "%d is missing its count %d in field %d for term %q", row, n, field, term)
}

// expectPosting verifies that a row is in the posting list of a term.
func (c *checker) expectPosting(row uint32, field uint16, term []byte) {
	if c.isBulkBuild && field != metaField {
		return
	}
	c.postings++
	stored, _, err := c.terms.Get(appendBlockNumber(postingKeyPrefix(field, term), row>>blockBits))
	c.report(err)
	var rows bitmap
	rows.add(stored)
	if offset := row & (blockRows - 1); rows[offset/64]&(1<<(offset%64)) == 0 {
		c.reportf("row", "%d is missing from the postings of field %d, term %q", row, field, term)
	}
}

// checkTerms verifies the encoding of each posting block and the length statistics of each field,
// and counts the postings and the stored counts. checkRows has found every expected posting and
// count, so an extra one shows up as a wrong total.
func (c *checker) checkTerms() {
	postings, counts := 0, 0
	cursor := c.terms.Cursor()
	for ok := cursor.First(); ok && !c.stopped; ok = cursor.Next() {
		key, value := cursor.Key(), cursor.Value()
		switch {
		case len(key) <= fieldNumberBytes+blockNumberBytes:
			c.reportf("term", "invalid key %q", key)
		case key[fieldNumberBytes] == markTotalLength:
			field := binary.BigEndian.Uint16(key[fieldNumberBytes+1:])
			total, err := decodeLengthStats(value)
			c.report(err)
			if total != c.lengths[field] {
				c.reportf("field", "%d has totals %+v, but its rows add up to %+v", field, total, c.lengths[field])
			}
			delete(c.lengths, field)
		case blockNumber(key[len(key)-blockNumberBytes:]) >= countsFlag:
			counts += len(value) / countBytes
		default:
			if reason := checkBlock(value); reason != "" {
				c.reportf("term", "%q: %s", key, reason)
			}
			postings += countBlockRows(value)
		}
	}
	c.report(cursor.Err())
	if !c.stopped && !c.isBulkBuild && (postings != c.postings || counts != c.counts || len(c.lengths) > 0) {
		c.reportf("terms", "found %d postings, expected %d from the rows; found %d counts, expected %d", postings,
			c.postings, counts, c.counts)
	}
}

// checkIDs verifies that the ids tree lists as many rows as the rows tree holds.
func (c *checker) checkIDs() {
	rows := 0
	cursor := c.ids.Cursor()
	for ok := cursor.First(); ok && !c.stopped; ok = cursor.Next() {
		rows += len(cursor.Value()) / 4
	}
	c.report(cursor.Err())
	if rows != c.RowCount() && !c.stopped {
		c.reportf("documents", "they list %d rows, but the index has %d", rows, c.RowCount())
	}
}

// checkFree verifies that no row number in the free tree is in use.
func (c *checker) checkFree(tx storage.Tx) {
	free, _ := tx.FixedTree(freeName)
	cursor := free.Cursor()
	var key [4]byte
	for ok := cursor.First(); ok && !c.stopped; ok = cursor.Next() {
		binary.BigEndian.PutUint32(key[:], uint32(cursor.Key()))
		if _, inUse, err := c.rows.Get(key[:]); inUse || err != nil {
			c.report(err)
			c.reportf("free row", "%d is in use", cursor.Key())
		}
	}
	c.report(cursor.Err())
}

// checkCompound verifies that a complete compound has exactly the keys of the rows.
func (c *checker) checkCompound(id compoundID) error {
	keys, want := id.open(c.tx), 0
	cursor := c.rows.Cursor()
	for ok := cursor.First(); ok && len(cursor.Key()) == rowNumberBytes; ok = cursor.Next() {
		row := binary.BigEndian.Uint32(cursor.Key())
		r, _ := decodeRecord(cursor.Value()) // checkRows reports a malformed record
		changes, _ := id.appendKeys(nil, row, &r)
		want += len(changes)
		for _, change := range changes {
			if found, err := keys.Has(change.Key); !found {
				c.reportf("row", "%d is missing from %s", row, id.treeName())
				return err
			}
		}
	}
	got, err := keys.Count(nil, prefixEnd(nil))
	if got != want {
		c.reportf(id.treeName(), "found %d keys, expected %d from the rows", got, want)
	}
	return cmp.Or(cursor.Err(), err, keys.Check())
}
