package inverted

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index/runs"
	"github.com/rookerydb/rookery/internal/storage"
)

// writeTerms updates the terms tree, in key order. During a bulk build, it writes only the meta
// terms there, and the others to a new run.
func (f *flushState) writeTerms(tx *storage.WriteTx) {
	if f.err != nil {
		return
	}
	for _, mark := range []struct {
		mark    byte
		changes func(*fieldChanges) []postingChange
	}{
		{markPresent, func(c *fieldChanges) []postingChange { return c.present }},
		{markMultiValued, func(c *fieldChanges) []postingChange { return c.multiValued }},
		{markBoosted, func(c *fieldChanges) []postingChange { return c.boosted }},
	} {
		for number := range f.changesByField {
			if changes := mark.changes(&f.changesByField[number]); len(changes) > 0 {
				slices.Sort(changes)
				f.writeBlocks(fieldKey(metaField, metaTerm(mark.mark, uint16(number))), changes)
			}
		}
	}
	for number := range f.changesByField {
		f.writeLengths(uint16(number), &f.changesByField[number])
	}
	var run *runs.Writer
	if f.err == nil && runs.Exists(tx) {
		run, f.err = runs.NewWriter(tx)
	}
	for number := range f.changesByField {
		if c := &f.changesByField[number]; len(c.termChanges) > 0 {
			f.writeFieldPostings(run, fieldKey(uint16(number), nil), c, f.w.byNumber[number].isFullText())
		}
	}
	if f.err == nil && run != nil {
		f.err = run.Flush()
	}
}

// writeFieldPostings updates the posting lists of the terms of one field, whose key prefix is
// prefix. If withCounts is set, it also updates the term frequencies. If run is not nil, the
// changes go there instead of to the terms tree.
func (f *flushState) writeFieldPostings(run *runs.Writer, prefix []byte, c *fieldChanges, withCounts bool) {
	f.sortedTerms = c.terms.sortedNumbers(f.sortedTerms, f.w.arena)
	next := uint32(0)
	// A counting sort groups the changes by term. This loop turns each changeCount into the start
	// of the term's range in groupedChanges, and the next loop advances it to the end of that
	// range.
	for _, n := range f.sortedTerms {
		term := &c.terms.terms[n]
		term.changeCount, next = next, next+term.changeCount
	}
	f.groupedChanges = slices.Grow(f.groupedChanges[:0], len(c.termChanges))[:len(c.termChanges)]
	for _, e := range c.termChanges {
		term := &c.terms.terms[e.term]
		f.groupedChanges[term.changeCount] = e.change
		term.changeCount++
	}
	start := uint32(0)
	for _, n := range f.sortedTerms {
		term := &c.terms.terms[n]
		changes := f.groupedChanges[start:term.changeCount]
		start = term.changeCount
		slices.Sort(changes)
		f.computeNetChanges(changes)
		prefix = append(prefix[:fieldNumberBytes], f.w.at(term.term)...)
		if !withCounts {
			f.netCounts = f.netCounts[:0]
		}
		if run != nil {
			f.addToRun(run, prefix)
		} else {
			f.writeBlocks(prefix, f.netPostings)
			f.writeCounts(prefix, f.netCounts)
		}
		if !f.reservePages(0) {
			return
		}
	}
}

// computeNetChanges reduces the sorted changes of one term to their net effect. When a field of a
// row changes, there is one removal for each old occurrence of the term and one addition for each
// new occurrence, so their numbers are the old and the new frequency.
//
// It sets f.netPostings to the postings to add or remove, and f.netCounts to the frequencies that
// change and are or were greater than one.
func (f *flushState) computeNetChanges(changes []postingChange) {
	f.netPostings, f.netCounts = f.netPostings[:0], f.netCounts[:0]
	for i := 0; i < len(changes); {
		row, oldCount, newCount := changes[i].row(), 0, 0
		for ; i < len(changes) && changes[i].row() == row; i++ {
			if changes[i].isAdd() {
				newCount++
			} else {
				oldCount++
			}
		}
		switch {
		case oldCount == 0:
			f.netPostings = append(f.netPostings, addPosting(row))
		case newCount == 0:
			f.netPostings = append(f.netPostings, removePosting(row))
		}
		if oldCount != newCount && (oldCount > 1 || newCount > 1) {
			f.netCounts = append(f.netCounts, countEntry{row, storedFrequency(newCount)})
		}
	}
}

// storedFrequency returns the count to store for a term frequency. A frequency of 1 is implicit.
func storedFrequency(n int) int {
	if n == 1 {
		return 0
	}
	return n
}

// writeBlocks applies changes to the posting list of the term with the given key prefix.
func (f *flushState) writeBlocks(prefix []byte, changes []postingChange) {
	if len(changes) > 0 {
		f.w.totalCache.loadTable().invalidate(prefix, f.snapshotNo)
	}
	for len(changes) > 0 && f.err == nil {
		block, n := changes[0].block(), 1
		for n < len(changes) && changes[n].block() == block {
			n++
		}
		old := f.loadBlock(prefix, block)
		f.value = appendBlock(f.value[:0], old, changes[:n])
		f.storeBlock(old)
		changes = changes[n:]
	}
}

// writeCounts applies changes to the counts of the term with the given key prefix.
func (f *flushState) writeCounts(prefix []byte, changes []countEntry) {
	for len(changes) > 0 && f.err == nil {
		block, n := changes[0].block(), 1
		for n < len(changes) && changes[n].block() == block {
			n++
		}
		old := f.loadBlock(prefix, block|countsFlag)
		f.value = appendCounts(f.value[:0], old, changes[:n])
		f.storeBlock(old)
		changes = changes[n:]
	}
}

// writeLengths updates the row lengths and the length statistics of a full-text field. A row whose
// text changed has two entries in c.lengths; the removal (length 0) sorts before the new length.
func (f *flushState) writeLengths(number uint16, c *fieldChanges) {
	if len(c.lengths) == 0 || f.err != nil {
		return
	}
	slices.SortFunc(c.lengths, func(a, b countEntry) int { return cmp.Or(cmp.Compare(a.row, b.row), cmp.Compare(a.n, b.n)) })
	f.writeCounts(fieldKey(metaField, metaTerm(markLength, number)), c.lengths)
	old := f.loadBlock(fieldKey(metaField, metaTerm(markTotalLength, number)), countsFlag)
	total, err := decodeLengthStats(old)
	if f.err == nil {
		f.err = err
	}
	total.rows, total.words = total.rows+c.lengthStatsDelta.rows, total.words+c.lengthStatsDelta.words
	f.value = appendLengthStats(f.value[:0], total)
	f.storeBlock(old)
}

// loadBlock returns a stored block of a term, and leaves its key in f.key for storeBlock.
func (f *flushState) loadBlock(prefix []byte, block uint32) (old []byte) {
	if f.err != nil {
		return nil
	}
	f.key = appendBlockNumber(append(f.key[:0], prefix...), block)
	old, _, f.err = f.terms.Get(f.key)
	return old
}

// storeBlock replaces old with f.value, or deletes the block if f.value is empty.
func (f *flushState) storeBlock(old []byte) {
	switch {
	case f.err != nil:
	case len(f.value) > 0 && !bytes.Equal(f.value, old):
		f.err = f.terms.Put(f.key, f.value)
	case len(f.value) == 0 && len(old) > 0:
		_, f.err = f.terms.Delete(f.key)
	}
}

func appendBlockNumber(dst []byte, block uint32) []byte {
	return append(dst, byte(block>>16), byte(block>>8), byte(block))
}
