package inverted

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"slices"
)

// dictionary gives numbers to the terms that change in a batch, so that only different ones are sorted: of words and frequent values there are far
// fewer than of rows that have them. Terms lie in the arena of the Writer.
type dictionary struct {
	terms []knownTerm
	slots []uint32 // a hash table: the number of a term and 1, or 0
}

type knownTerm struct {
	head, tail uint64 // the first and the last bytes of the term: all of most, so that these are compared without a look at the arena
	term       span
	hash       uint32
	events     uint32 // of the batch that are about it; then where the next one belongs
}

// termSeed is secret: terms are what users write, and who knew the hash could give all of them one slot. No order depends on it.
var termSeed = maphash.MakeSeed()

const slotsLeast = 64 // a power of two, as all lengths of slots

func (d *dictionary) reset() {
	d.terms, d.slots = d.terms[:0], d.slots[:min(len(d.slots), slotsLeast)]
	clear(d.slots)
}

// number returns the number of a term, a new one if it has none yet, and counts the event.
func (d *dictionary) number(arena []byte, at span) uint32 {
	if 2*len(d.terms) >= len(d.slots) {
		d.grow()
	}
	term := arena[at.off : at.off+at.bytes]
	hash, head, tail := uint32(maphash.Bytes(termSeed, term)), headOf(term), tailOf(term)
	mask := uint32(len(d.slots) - 1)
	i := hash & mask
	for ; d.slots[i] != 0; i = (i + 1) & mask {
		known := &d.terms[d.slots[i]-1]
		if known.head == head && known.tail == tail && known.term.bytes == at.bytes &&
			(at.bytes <= 16 || known.hash == hash && bytes.Equal(term, arena[known.term.off:known.term.off+known.term.bytes])) {
			known.events++
			return d.slots[i] - 1
		}
	}
	d.terms = append(d.terms, knownTerm{head: head, tail: tail, hash: hash, term: at, events: 1})
	d.slots[i] = uint32(len(d.terms))
	return d.slots[i] - 1
}

// tailOf returns the last eight bytes of a term; 0 when it has no more than eight, which headOf has.
func tailOf(term []byte) uint64 {
	if len(term) <= 8 {
		return 0
	}
	return binary.LittleEndian.Uint64(term[len(term)-8:])
}

// grow doubles the table.
func (d *dictionary) grow() {
	size := max(slotsLeast, 2*len(d.slots))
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

// sorted returns the numbers of all terms in the order of the terms.
func (d *dictionary) sorted(numbers []uint32, arena []byte) []uint32 {
	numbers = numbers[:0]
	for n := range d.terms {
		numbers = append(numbers, uint32(n))
	}
	slices.SortFunc(numbers, func(i, k uint32) int {
		a, b := &d.terms[i], &d.terms[k]
		switch {
		case a.head < b.head:
			return -1
		case a.head > b.head:
			return 1
		}
		return bytes.Compare(arena[a.term.off:a.term.off+a.term.bytes], arena[b.term.off:b.term.off+b.term.bytes])
	})
	return numbers
}
