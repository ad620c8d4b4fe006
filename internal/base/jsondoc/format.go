package jsondoc

import "encoding/binary"

// A document consists of a header, the JSON text, and an index made of tables. All integers are
// little-endian.
//
//	offset      bytes  content
//	0           1      formatMagic: format identifier and version
//	1           1      width code c (0, 1, 2); offsets take w = c+2 bytes; the other bits are zero
//	2           w      text length T in bytes
//	2+w         T      canonical JSON text
//	2+w+T       rest   one table for each non-empty array and object, children before parents;
//	                   the root's table is last and ends the document. A scalar root has none.
//
// A table is read backward from its end, so the root's table is found without a pointer. The table
// of an array or object with n entries (elements or fields) has these parts:
//
//	slots       n*w    one for each element or field, in text order (see below)
//	prints      n      objects with at most linearFieldsMax fields: the fingerprint of each name
//	order       n*w    larger objects: field positions sorted bytewise by name and closing quote
//	start       w      text offset of the entry that holds this array or object
//	count       1      n, if n < longCountMarker
//	            5      otherwise n in four bytes, then longCountMarker
//
// A fingerprint is a one-byte hash of a field's name (see name.go). The positions of an object's
// fields start at 0.
//
// An entry of an object starts at the opening quote of its name, and an entry of an array starts at
// its value. A slot normally holds the text offset at which its entry starts. If the entry's value
// has a table of its own, the slot instead has its highest bit set, and holds the distance from the
// end of the parent's table back to the end of the value's table. The entry's offset is then in the
// "start" part of the value's table.
//
// An entry ends at the comma before the next entry, or at the closing bracket of its parent. The
// kind of a value is determined by its first byte.
const (
	formatMagic = 0xD1 // document, version 1

	// widthMin and widthMax are the bounds of w, the size of an offset in bytes.
	widthMin = 2
	widthMax = 4

	headerFixedBytes = 2 // magic and width code; the text length follows in w bytes

	// longCountMarker, as the last byte of a table, means that the count is in the four bytes
	// before it. Such a count takes longCountBytes in all.
	longCountMarker = 0xFF
	longCountBytes  = 5
)

// slotFlag returns the bit that marks a slot as referring to a table.
func slotFlag(width int) uint32 { return 1 << (8*width - 1) }

// minOffsetWidth returns the smallest width whose slots can hold every offset in a text of n bytes.
func minOffsetWidth(n int) int {
	switch {
	case n < 1<<15:
		return 2
	case n < 1<<23:
		return 3
	}
	return 4
}

// getUint reads an integer of width bytes at d[off:].
func getUint(d []byte, off, width int) int {
	n := int(d[off]) | int(d[off+1])<<8
	if width > 2 {
		n |= int(d[off+2]) << 16
	}
	if width > 3 {
		n |= int(d[off+3]) << 24
	}
	return n
}

// appendUint appends n as an integer of width bytes.
func appendUint(dst []byte, n uint32, width int) []byte {
	switch width {
	case 2:
		return append(dst, byte(n), byte(n>>8))
	case 3:
		return append(dst, byte(n), byte(n>>8), byte(n>>16))
	}
	return append(dst, byte(n), byte(n>>8), byte(n>>16), byte(n>>24))
}

// putUint writes n to the first width bytes of d.
func putUint(d []byte, n uint32, width int) {
	binary.LittleEndian.PutUint16(d, uint16(n))
	if width > 2 {
		d[2] = byte(n >> 16)
	}
	if width > 3 {
		d[3] = byte(n >> 24)
	}
}

func le64(b []byte) uint64 { return binary.LittleEndian.Uint64(b) }
func le32(b []byte) uint32 { return binary.LittleEndian.Uint32(b) }

// ScalarHeaderBytesMax is the most that AppendScalar adds to its text.
const ScalarHeaderBytesMax = headerFixedBytes + widthMax

// AppendScalar appends the Doc of a number, a string, a boolean or null, without parsing it. The caller
// must ensure that text is canonical, as the output of AppendString is.
func AppendScalar(dst, text []byte) []byte {
	width := minOffsetWidth(len(text))
	return append(appendUint(append(dst, formatMagic, byte(width-widthMin)), uint32(len(text)), width), text...)
}
