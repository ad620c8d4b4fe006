package jsondoc

import "github.com/rookerydb/rookery/internal/base/memory"

// close finishes the innermost array or object, whose closing bracket is at offset i. It appends
// its table to the index, and pops its slots.
//
// The slot just below them, p.slots[base-1], belongs to the parent's entry that holds this array or
// object; the root, whose base is 0, has none. close stores that entry's offset in the new table,
// and changes the slot to refer to the table.
func (p *Parser) close(i int) error {
	f := p.frames[p.depth]
	base := int(f.base)
	n := p.top - base
	large := f.object && n > linearFieldsMax
	if large {
		p.compactTo(i) // the names must be at their canonical offsets
		if duplicate := p.sortNames(base); duplicate >= 0 {
			return p.duplicateSlotError(base + duplicate)
		}
	}
	start := uint32(0)
	if base > 0 {
		start = p.slots[base-1]
	}
	nameOrder := p.appendTable(base, n, f.object, large, start)
	if large {
		for i, name := range p.names {
			putUint(nameOrder[i*p.width:], uint32(name.field), p.width)
		}
	}
	if len(p.index) > IndexBytesMax {
		return p.indexTooLarge()
	}
	p.top = base
	p.depth--
	if base > 0 {
		p.slots[base-1] = tableMark | uint32(len(p.index))
	}
	return nil
}

// appendTable appends the table for the n entries that begin at slot base. start is the offset of
// the entry that holds their array or object. If large is set, the object has more than
// linearFieldsMax fields, and the caller must write their sorted order to the result.
func (p *Parser) appendTable(base, n int, object, large bool, start uint32) (nameOrder []byte) {
	w := p.width
	end := len(p.index) + n*w + w + countBytes(n)
	switch {
	case large:
		end += n * w
	case object:
		end += n
	}
	index := memory.Grow(p.index, end-len(p.index))
	flag := slotFlag(w)
	for _, s := range p.slots[base:p.top] {
		if s&tableMark != 0 {
			s = flag | (uint32(end) - s&^tableMark)
		}
		index = appendUint(index, s, w)
	}
	switch {
	case large:
		index = index[:len(index)+n*w]
		nameOrder = index[len(index)-n*w:]
	case object:
		index = append(index, p.fingerprints[base:p.top]...)
	}
	index = appendUint(index, start, w)
	p.index = appendCount(index, n)
	return nameOrder
}

// countBytes returns the encoded size of the entry count n.
func countBytes(n int) int {
	if n < longCountMarker {
		return 1
	}
	return longCountBytes
}

func appendCount(dst []byte, n int) []byte {
	if n < longCountMarker {
		return append(dst, byte(n))
	}
	return append(appendUint(dst, uint32(n), 4), longCountMarker)
}

// entryStart returns the offset of an entry in the canonical text, given its element of p.slots. If
// the element refers to a table, the offset is read from that table.
func (p *Parser) entryStart(slotValue uint32) int {
	if slotValue&tableMark == 0 {
		return int(slotValue)
	}
	end := int(slotValue &^ tableMark)
	if p.index[end-1] == longCountMarker {
		return getUint(p.index, end-longCountBytes-p.width, p.width)
	}
	return getUint(p.index, end-1-p.width, p.width)
}
