package inverted

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"slices"
)

// dictionary interns the terms that change in a batch, so that only distinct terms have to be
// sorted. For words and frequent values, there are far fewer distinct terms than postings. The
// bytes of the terms are in the Writer's arena.
type dictionary struct {
	terms []dictionaryEntry
	slots []uint32 // open-addressing hash table: a term's number plus 1, or 0 if empty
}

type dictionaryEntry struct {
	head, tail uint64 // first and last 8 bytes; they cover most terms, which avoids reading the arena
	term       span
	hash       uint32
	// number of changes to the term; writeFieldPostings reuses it as an index into
	// flushState.groupedChanges
	changeCount uint32
}

// termSeed is random because users control the terms: with a known hash, an attacker could make
// them all collide. No ordering depends on the seed.
var termSeed = maphash.MakeSeed()

const slotsMin = 64 // len(slots) is always a power of two

func (d *dictionary) reset() {
	d.terms, d.slots = d.terms[:0], d.slots[:min(len(d.slots), slotsMin)]
	clear(d.slots)
}

// intern returns the number of a term, assigning a new one if necessary, and counts one change to
// it.
func (d *dictionary) intern(arena []byte, termSpan span) uint32 {
	if 2*len(d.terms) >= len(d.slots) {
		d.grow()
	}
	term := arena[termSpan.off : termSpan.off+termSpan.bytes]
	hash, head, tail := uint32(maphash.Bytes(termSeed, term)), termHead(term), termTail(term)
	mask := uint32(len(d.slots) - 1)
	i := hash & mask
	for ; d.slots[i] != 0; i = (i + 1) & mask {
		existing := &d.terms[d.slots[i]-1]
		if existing.head == head && existing.tail == tail && existing.term.bytes == termSpan.bytes &&
			(termSpan.bytes <= 16 || existing.hash == hash && bytes.Equal(term, arena[existing.term.off:existing.term.off+existing.term.bytes])) {
			existing.changeCount++
			return d.slots[i] - 1
		}
	}
	d.terms = append(d.terms, dictionaryEntry{head: head, tail: tail, hash: hash, term: termSpan, changeCount: 1})
	d.slots[i] = uint32(len(d.terms))
	return d.slots[i] - 1
}

// termTail returns the last eight bytes of a term, or 0 if termHead already covers the whole term.
func termTail(term []byte) uint64 {
	if len(term) <= 8 {
		return 0
	}
	return binary.LittleEndian.Uint64(term[len(term)-8:])
}

// grow doubles the hash table.
func (d *dictionary) grow() {
	size := max(slotsMin, 2*len(d.slots))
	d.slots = slices.Grow(d.slots, size-len(d.slots))[:size]
	clear(d.slots)
	mask := uint32(size - 1)
	for n := range d.terms {
		i := d.terms[n].hash & mask
		for d.slots[i] != 0 {
			i = (i + 1) & mask
		}
		d.slots[i] = uint32(n + 1)
	}
}

// sortedNumbers returns the dictionary numbers of all terms, in term order. It reuses the memory of
// buf for the result.
func (d *dictionary) sortedNumbers(buf []uint32, arena []byte) []uint32 {
	buf = buf[:0]
	for n := range d.terms {
		buf = append(buf, uint32(n))
	}
	slices.SortFunc(buf, func(i, k uint32) int {
		a, b := &d.terms[i], &d.terms[k]
		switch {
		case a.head < b.head:
			return -1
		case a.head > b.head:
			return 1
		}
		return bytes.Compare(arena[a.term.off:a.term.off+a.term.bytes], arena[b.term.off:b.term.off+b.term.bytes])
	})
	return buf
}
