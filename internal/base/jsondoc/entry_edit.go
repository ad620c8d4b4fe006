package jsondoc

import (
	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/memory"
)

// An entryEdit replaces, appends or removes one entry of an array or object without parsing the
// document again. Only the tables on the path to the entry are rebuilt. All other tables are
// copied, and their text offsets are shifted if they follow the entry. The result is identical to
// the result of splice.apply.
type entryEdit struct {
	splice
	value       Doc  // the new value, with which splice.text ends; nil removes the entry
	entryStart  int  // offset of the entry in the new text
	fingerprint byte // the fingerprint of the name, if a field is appended

	parser *Parser // collects the new index
	copied int     // offset in the old document up to which tables have been copied or dropped
}

// apply returns a copy of d in which the entry at path is edited. The parent of the entry must
// exist. apply parses the new text in the rare cases that tryApply does not handle.
func (e *entryEdit) apply(d Doc, path []string) (Doc, error) {
	if out, ok := e.tryApply(d, path); ok {
		return out, nil
	}
	return e.splice.apply(d)
}

// tryApply returns false if the result exceeds a limit or may need another offset width, or if the
// names of a large object would have to be sorted.
func (e *entryEdit) tryApply(d Doc, path []string) (Doc, bool) {
	text, width := d.Text(), d.width()
	textBytes := len(text) + e.delta()
	if minOffsetWidth(textBytes) != width || textBytes > TextBytesMax || len(path)+e.value.Root().depth() > DepthMax {
		return nil, false
	}
	if e.resizesLargeObject(d, path) {
		return nil, false
	}
	p := parsers.Get().(*Parser)
	defer parsers.Put(p)
	defer p.release()
	p.reset(nil, nil, width)
	e.parser = p
	e.copied = int(d.Root().end)
	base := d.textOff()
	var out []byte
	if len(d)+len(e.value) > scratchBytesMax { // A large index is built in its final place.
		indexStart := base + textBytes
		out = bufpool.Get(indexStart + e.indexBytes(d))
		scratch := p.index
		defer func() { p.index = scratch }()
		p.index = out[indexStart:indexStart]
	}
	e.rebuild(d.Root(), path, 0)
	if len(p.index) > IndexBytesMax || uint32(len(p.index)) >= slotFlag(width) {
		return nil, false
	}
	if size := base + textBytes + len(p.index); size > cap(out) {
		out = bufpool.Get(size)
	}
	for _, part := range [...][]byte{d[:base+e.start], e.text, text[e.end:], p.index} {
		out = memory.Append(out, part)
	}
	putUint(out[headerFixedBytes:], uint32(textBytes), width)
	return out, true
}

// resizesLargeObject reports whether the edit adds or removes a field of an object with sorted names.
func (e *entryEdit) resizesLargeObject(d Doc, path []string) bool {
	parent, last := d.Root(), len(path)-1
	for i := range last {
		entry, _ := entryIndex(parent, path, i)
		parent = parent.At(entry)
	}
	if parent.Kind() != Object || parent.Len() < linearFieldsMax {
		return false
	}
	entry, _ := entryIndex(parent, path, last)
	return entry == parent.Len() || (e.value == nil && parent.Len() > linearFieldsMax)
}

// indexBytes returns an upper bound of the size of the new index.
func (e *entryEdit) indexBytes(d Doc) int {
	const newEntryBytes = 32
	n := len(d) - d.textOff() - len(d.Text()) + newEntryBytes
	if v := e.value; v != nil {
		n += (len(v) - len(v.Text())) / v.width() * max(d.width(), v.width())
	}
	return n
}

// rebuild appends the new tables of v, an array or object that contains the edited entry at path.
// start is the text offset of v's own entry. It returns the element of Parser.slots for that entry.
func (e *entryEdit) rebuild(v Value, path []string, start uint32) (slot uint32) {
	p, d := e.parser, v.doc()
	var t tableLayout
	if v.table != 0 {
		t = v.layout()
	}
	edited, _ := entryIndex(v, path, 0)
	count := max(t.n, edited+1)
	object := v.Kind() == Object
	large := object && count > linearFieldsMax
	base := p.top
	p.reserveSlots(count)
	for i := range count {
		switch {
		case i < edited:
			slot = e.copyEntry(v, t, i, 0)
		case i > edited:
			slot = e.copyEntry(v, t, i, e.delta())
		case len(path) > 1:
			childStart, _ := v.readSlot(t.slots, i)
			slot = e.rebuild(v.At(i), path[1:], uint32(childStart-d.textOff()))
		default:
			slot = e.appendValue()
		}
		if i == edited && i < t.n {
			e.copied = max(e.copied, int(v.At(i).table))
			if len(path) == 1 && e.value == nil {
				continue
			}
		}
		p.push(slot)
		p.fingerprints[p.top-1] = e.fingerprint
		if object && i < t.n {
			p.fingerprints[p.top-1] = d[t.names+i]
		}
	}
	n := p.top - base
	if n == 0 {
		return start
	}
	nameOrder := p.appendTable(base, n, object, large, start)
	if large {
		p.copyNameOrder(nameOrder, d, t)
	}
	p.top = base
	return tableMark | uint32(len(p.index))
}

// appendValue appends the tables of the new value, and returns its element of Parser.slots.
func (e *entryEdit) appendValue() uint32 {
	root := e.value.Root()
	if root.table == 0 {
		return uint32(e.entryStart)
	}
	// copyTable subtracts its origin from each offset, so a negative origin adds the value's offset.
	valueStart := e.start + len(e.text) - len(root.Raw())
	e.parser.copyTable(root, uint32(-valueStart), uint32(e.entryStart))
	return tableMark | uint32(len(e.parser.index))
}

// copyEntry appends the tables of entry i of v, whose text moves by delta bytes, and returns its
// element of Parser.slots. The tables of one entry are adjacent and refer to each other by
// distance, so they can be copied as a whole.
func (e *entryEdit) copyEntry(v Value, t tableLayout, i, delta int) uint32 {
	p, d := e.parser, v.doc()
	start, table := v.readSlot(t.slots, i)
	if table == 0 {
		return uint32(start - d.textOff() + delta)
	}
	p.index = append(p.index, d[e.copied:table]...)
	e.copied = table
	if delta != 0 {
		d.shiftTables(p.index, table, int(v.entryEnd(t, i)), uint32(delta))
	}
	return tableMark | uint32(len(p.index))
}

// shiftTables adds delta to all text offsets in a copy of the tables of an array or object. In d,
// its table ends at the offset table, and its text at the offset end. dst ends with the copy.
// shiftTables returns the old text offset of the entry that holds the array or object.
func (d Doc) shiftTables(dst []byte, table, end int, delta uint32) uint32 {
	width := d.width()
	flag := slotFlag(width)
	toCopy := len(dst) - table // converts an offset in d to an offset in dst
	n, off := d.tableCount(table)
	off -= width
	start := d.loadUint(off, width)
	putUint(dst[off+toCopy:], start+delta, width)
	if d[end-1] == '}' {
		if n <= linearFieldsMax {
			off -= n
		} else {
			off -= n * width
		}
	}
	// The entries are visited backward, because each ends one byte before the next one starts.
	for range n {
		off -= width
		slot := d.loadUint(off, width)
		if slot&flag == 0 {
			putUint(dst[off+toCopy:], slot+delta, width)
		} else {
			child := table - int(slot&^flag)
			slot = d.shiftTables(dst[:child+toCopy], child, end-1, delta)
		}
		end = headerFixedBytes + width + int(slot)
	}
	return start
}

// depth returns the nesting depth of v, which is 0 for a scalar.
func (v Value) depth() int {
	if kind := v.Kind(); kind != Array && kind != Object {
		return 0
	}
	deepest := 0
	for i := range v.Len() {
		deepest = max(deepest, v.At(i).depth())
	}
	return 1 + deepest
}
