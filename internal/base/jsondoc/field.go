package jsondoc

import (
	"encoding/binary"
	"math/bits"
	"strings"
)

// tableLayout gives the offsets of the parts of a table in a document; see format.go.
type tableLayout struct {
	n     int // number of entries
	names int // offset of the fingerprints or the sorted field positions; for an array, end of the slots
	slots int // offset of the slots
}

// layout returns the layout of v's table. v must have a table.
func (v Value) layout() (t tableLayout) {
	width := v.doc().width()
	t.n, t.names = v.doc().tableCount(int(v.table))
	t.names -= width // skip the table's "start" field, which precedes the count
	if v.data[v.start] == '{' {
		if t.n <= linearFieldsMax {
			t.names -= t.n
		} else {
			t.names -= t.n * width
		}
	}
	t.slots = t.names - t.n*width
	return t
}

// tableCount returns the number of entries in the table that ends at the offset tableEnd, and the
// offset of its count field.
func (d Doc) tableCount(tableEnd int) (n, off int) {
	n = int(d[tableEnd-1])
	if n == longCountMarker {
		return int(le32(d[tableEnd-longCountBytes:])), tableEnd - longCountBytes
	}
	return n, tableEnd - 1
}

// loadUint reads an integer of width bytes at off, which must be in the index. Unlike getUint, it
// needs no branch: it loads the four bytes that end where the integer ends, and shifts out the
// extra leading bytes. The load stays within d, because the text or other offsets precede the
// integer.
func (d Doc) loadUint(off, width int) uint32 {
	return le32(d[off+width-4:]) >> ((32 - 8*width) & 31)
}

// decodeSlot decodes s, a slot of the table that ends at the offset tableEnd. It returns two
// offsets in d: start, where the entry begins, and table, where the table of the entry's value
// ends. table is 0 if the value has none.
func (d Doc) decodeSlot(s uint32, tableEnd, width int) (start, table int) {
	flag := slotFlag(width)
	if s&flag == 0 {
		return int(s) + headerFixedBytes + width, 0
	}
	table = tableEnd - int(s&^flag)
	_, off := d.tableCount(table)
	return int(d.loadUint(off-width, width)) + headerFixedBytes + width, table
}

// readSlot reads the slot of entry i of v, and decodes it as Doc.decodeSlot does. slots is the
// offset at which the slots of v's table begin.
func (v Value) readSlot(slots, i int) (start, table int) {
	width := v.doc().width()
	return v.doc().decodeSlot(v.doc().loadUint(slots+i*width, width), int(v.table), width)
}

// entryEnd returns the offset just past entry i of v.
func (v Value) entryEnd(t tableLayout, i int) uint32 {
	if i+1 == t.n {
		return v.end - 1 // exclude the closing bracket
	}
	next, _ := v.readSlot(t.slots, i+1)
	return uint32(next) - 1 // exclude the comma
}

// Entry returns the name and the value of the entry with index i in an array or object. The name is
// a String for an object, and null for an array. Entry panics if i is out of range.
func (v Value) Entry(i int) (name, value Value) {
	if uint(i) >= uint(v.Len()) {
		panic("BUG: jsondoc: entry out of range")
	}
	t := v.layout()
	start, childTable := v.readSlot(t.slots, i)
	value = Value{data: v.data, start: uint32(start), end: v.entryEnd(t, i), table: uint32(childTable)}
	if v.data[v.start] == '{' {
		name = Value{data: v.data, start: uint32(start), end: uint32(stringEnd(v.doc(), start))}
		value.start = name.end + 1 // skip the colon
	}
	return name, value
}

// Field returns the value of the named field. ok is false if there is no such field or v is not an
// object. Field does not allocate unless name needs escaping.
func (v Value) Field(name string) (value Value, ok bool) {
	if v.table == 0 || v.data[v.start] != '{' {
		return Value{}, false
	}
	d := v.doc()
	// Most documents are below 32 KiB, and most objects small. Constant sizes make those faster.
	if n := int(d[v.table-1]); n <= linearFieldsMax && d.width() == widthMin && !needsEscape(name) {
		return v.smallField(n, name)
	}
	t := v.layout()
	f, ok := v.find(t, name)
	if !ok {
		return Value{}, false
	}
	return Value{data: v.data, start: uint32(f.value), end: v.entryEnd(t, f.i), table: uint32(f.table)}, true
}

// smallField is Field for an object with n fingerprints, offsets of widthMin bytes, and a canonical name.
func (v Value) smallField(n int, name string) (Value, bool) {
	d, fp := v.doc(), fingerprintString(name)
	t := tableLayout{n: n, names: int(v.table) - 1 - widthMin - n}
	t.slots = t.names - n*widthMin
	for k := 0; k < n; k += 8 {
		for m := d.matchFingerprints(t, k, fp); m != 0; m &= m - 1 {
			i := k + bits.TrailingZeros64(m)/8
			start, table := d.readSmallSlot(t.slots+i*widthMin, int(v.table))
			if !d.hasName(start, name) {
				continue
			}
			next := int(v.end)
			if i+1 < n {
				next, _ = d.readSmallSlot(t.slots+(i+1)*widthMin, int(v.table))
			}
			return Value{data: v.data, start: uint32(start + len(name) + 3), end: uint32(next - 1), table: uint32(table)}, true
		}
	}
	return Value{}, false
}

// readSmallSlot is like decodeSlot for the slot of widthMin bytes at off.
func (d Doc) readSmallSlot(off, tableEnd int) (start, table int) {
	const flag = 1 << (8*widthMin - 1)
	if start = int(binary.LittleEndian.Uint16(d[off:])); start >= flag {
		table = tableEnd + flag - start
		if off = table - 1 - widthMin; d[table-1] == longCountMarker {
			off -= longCountBytes - 1
		}
		start = int(binary.LittleEndian.Uint16(d[off:]))
	}
	return start + (headerFixedBytes + widthMin), table
}

// fieldMatch is the result of a field lookup: the index of the field, the offset of its value, and
// the end of the value's table, or 0 if it has none.
type fieldMatch struct{ i, value, table int }

// find looks up the named field in v, which must be an object whose table has the layout t. name is
// unescaped, so find first converts it to the canonical form in which names are stored. In a small
// object, it then compares the fingerprints eight at a time, and reads a stored name only if its
// fingerprint matches.
func (v Value) find(t tableLayout, name string) (fieldMatch, bool) {
	if needsEscape(name) {
		var buf [128]byte
		name = string(appendEscaped(buf[:0], name))
	}
	if t.n > linearFieldsMax {
		return v.binarySearch(t, name)
	}
	fp := fingerprintString(name)
	for k := 0; k < t.n; k += 8 {
		for m := v.doc().matchFingerprints(t, k, fp); m != 0; m &= m - 1 {
			i := k + bits.TrailingZeros64(m)/8
			start, childTable := v.readSlot(t.slots, i)
			if v.doc().hasName(start, name) {
				return fieldMatch{i, start + len(name) + 3, childTable}, true // skip two quotes and the colon
			}
		}
	}
	return fieldMatch{}, false
}

// matchFingerprints compares fp with the fingerprints of up to eight entries, starting at index k.
// It returns a mask as matchBytes does.
func (d Doc) matchFingerprints(t tableLayout, k int, fp byte) uint64 {
	remaining := t.n - k
	if remaining >= 8 {
		return matchBytes(le64(d[t.names+k:]), fp)
	}
	// Loading eight bytes at k could run past the end of the document, so load the eight bytes that
	// end with the last fingerprint.
	x := le64(d[t.names+t.n-8:]) >> (8 * (8 - remaining) & 63)
	return matchBytes(x, fp) & (1<<(8*remaining&63) - 1)
}

// hasName reports whether the entry at start has the given name, which must be in canonical form.
func (d Doc) hasName(start int, name string) bool {
	end := start + 1 + len(name)
	return end < len(d) && d[end] == '"' && string(d[start+1:end]) == name
}

// binarySearch looks up name, which must be in canonical form, in an object with more than
// linearFieldsMax fields. The table of such an object lists the field positions in the order of
// their names.
func (v Value) binarySearch(t tableLayout, name string) (fieldMatch, bool) {
	width := v.doc().width()
	low, high := 0, t.n
	for low < high {
		mid := int(uint(low+high) / 2)
		i := int(v.doc().loadUint(t.names+mid*width, width))
		start, childTable := v.readSlot(t.slots, i)
		switch c := v.doc().compareName(start, name); {
		case c == 0:
			return fieldMatch{i, start + len(name) + 3, childTable}, true
		case c < 0:
			low = mid + 1
		default:
			high = mid
		}
	}
	return fieldMatch{}, false
}

// compareName compares the name of the entry at start with name, as if both included their closing
// quotes.
func (d Doc) compareName(start int, name string) int {
	stored := d[start+1:]
	if len(stored) > len(name) {
		stored = stored[:len(name)]
	}
	// If the entry's name is shorter than name, stored also includes its closing quote and the text
	// after it. That text never affects the result: name contains no unescaped quote, so the two
	// differ at the closing quote at the latest.
	if c := strings.Compare(borrowString(stored), name); c != 0 {
		return c
	}
	return int(d[start+1+len(name)]) - '"'
}
