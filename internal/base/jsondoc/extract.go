package jsondoc

import "slices"

// This file extracts a value from a document as a document of its own, without parsing it again.
// The value's text is already canonical, and its tables only need their offsets adjusted.

// Doc returns v as a newly allocated document, identical to the result of Parse(v.Raw()). It
// returns nil for the zero Value.
func (v Value) Doc() Doc {
	p := parsers.Get().(*Parser)
	defer parsers.Put(p)
	return p.AppendValue(nil, v)
}

// AppendValue appends v to dst as a document, producing the same bytes as Append(dst, v.Raw()). It
// appends nothing for the zero Value. dst must not overlap v's document.
func (p *Parser) AppendValue(dst []byte, v Value) []byte {
	if v.end == 0 {
		return dst
	}
	text := v.Raw()
	width := minOffsetWidth(len(text))
	for !p.buildIndex(v, width) {
		width++
	}
	dst = slices.Grow(dst, headerFixedBytes+width+len(text)+len(p.index))
	dst = appendUint(append(dst, formatMagic, byte(width-widthMin)), uint32(len(text)), width)
	dst = append(append(dst, text...), p.index...)
	p.release()
	return dst
}

// buildIndex builds in p.index the index of a document whose root is v. It returns false if the
// index is too large for width.
func (p *Parser) buildIndex(v Value, width int) bool {
	p.reset(nil, nil, width)
	if v.table != 0 {
		p.copyTable(v, v.start-uint32(v.doc().textOff()), 0)
	}
	return len(p.index) < int(slotFlag(width)) || width == widthMax
}

// copyTable appends the tables of v's descendants and then v's own table to p.index, with their
// offsets converted from the old text to the new one. origin is the offset in the old text at which
// the new text begins. start is the offset of v's entry in the new text.
//
// It reuses the parser's code for writing a table. It pushes v's entries onto the stack p.slots as
// a scan would, copies their fingerprints or their sorted order from the old table, and calls
// appendTable.
//
// An entry begins at its head: the name in an object, and the value in an array, for which Entry
// returns the zero Value as the name.
func (p *Parser) copyTable(v Value, origin, start uint32) {
	t, d, w := v.layout(), v.doc(), v.doc().width()
	base := p.top
	p.reserveSlots(t.n)
	p.top += t.n
	for i := range t.n {
		slot := d.loadUint(t.slots+i*w, w)
		if slot&slotFlag(w) == 0 {
			p.slots[base+i] = slot - origin
			continue
		}
		entryHead, child := v.Entry(i)
		if entryHead.end == 0 {
			entryHead = child
		}
		p.copyTable(child, origin, entryHead.start-uint32(d.textOff())-origin)
		p.slots[base+i] = tableMark | uint32(len(p.index))
	}
	object := d[v.start] == '{'
	large := object && t.n > linearFieldsMax
	if object && !large {
		copy(p.fingerprints[base:], d[t.names:t.names+t.n])
	}
	nameOrder := p.appendTable(base, t.n, object, large, start)
	if large {
		p.copyNameOrder(nameOrder, d, t)
	}
	p.top = base
}

// copyNameOrder writes to dst the sorted order of the fields in t, the table of a large object.
func (p *Parser) copyNameOrder(dst []byte, d Doc, t tableLayout) {
	w := d.width()
	for i := range t.n {
		putUint(dst[i*p.width:], d.loadUint(t.names+i*w, w), p.width)
	}
}
