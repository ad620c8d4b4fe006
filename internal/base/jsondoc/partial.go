package jsondoc

import (
	"bytes"
	"errors"
	"io"
)

// A PartialReader finds values in an encoded document that is not in memory as a whole, such as a
// compressed one. It reads only the header, the tables on the path to a value, and the names that
// it has to compare.
//
// Unlike the accessors of Doc, it never panics on an invalid document. It then returns an error or
// a wrong range.
type PartialReader struct {
	src   io.ReaderAt
	size  int
	width int
	root  partialValue
	buf   []byte // the result of the latest read
	err   error  // the first error; later reads return zeros
}

// partialValue is the counterpart of Value: a range of the document, and the end of the value's
// table, or 0 if it has none.
type partialValue struct{ start, end, table int }

var errBadOffset = errors.New("the document is malformed: an offset is out of range")

// NewPartialReader returns a reader for the document of size bytes in src.
func NewPartialReader(src io.ReaderAt, size int) (*PartialReader, error) {
	r := &PartialReader{src: src, size: size}
	r.width = min(Doc(r.read(0, headerFixedBytes)).width(), widthMax)
	r.root.start = headerFixedBytes + r.width
	r.root.end = r.root.start + r.readUint(headerFixedBytes)
	if r.root.end < size {
		r.root.table = size
	}
	r.checkRange(r.root.start, r.root.end)
	return r, r.err
}

// Find returns the range in the encoded document of the value at path, which consists of field
// names. ok is false if a field is missing, or if its parent is not an object.
func (r *PartialReader) Find(path []string) (start, end int, ok bool, err error) {
	v := r.root
	for _, name := range path {
		if v, ok = r.field(v, name); !ok {
			return 0, 0, false, r.err
		}
	}
	r.checkRange(v.start, v.end)
	return v.start, v.end, r.err == nil, r.err
}

// field is the counterpart of Value.Field.
func (r *PartialReader) field(v partialValue, name string) (value partialValue, ok bool) {
	if v.table == 0 || r.read(v.start, 1)[0] != '{' {
		return value, false
	}
	var t tableLayout
	t.n, t.names = r.tableCount(v.table)
	t.names -= r.width + t.n
	if t.n > linearFieldsMax {
		t.names -= t.n * (r.width - 1)
	}
	t.slots = t.names - t.n*r.width

	key := append(appendEscaped(nil, name), '"')
	i, ok := r.fieldIndex(v, t, key)
	if !ok {
		return value, false
	}
	value.start, value.table = r.readSlot(v, t, i)
	value.start += len(`"`) + len(key) + len(":")
	value.end = v.end - len("}")
	if i+1 < t.n {
		next, _ := r.readSlot(v, t, i+1)
		value.end = next - len(",")
	}
	return value, true
}

// fieldIndex returns the position of a field in the object v, whose table has the layout t. key is
// the field's name in canonical form, followed by its closing quote.
func (r *PartialReader) fieldIndex(v partialValue, t tableLayout, key []byte) (i int, ok bool) {
	if t.n <= linearFieldsMax {
		fingerprint := fingerprintString(string(key[:len(key)-1]))
		for i, candidate := range bytes.Clone(r.read(t.names, t.n)) {
			if candidate == fingerprint && r.compareName(v, t, i, key) == 0 {
				return i, true
			}
		}
		return 0, false
	}
	for low, high := 0, t.n; low < high && r.err == nil; {
		mid := low + (high-low)/2
		i := r.readUint(t.names + mid*r.width)
		switch c := r.compareName(v, t, i, key); {
		case c == 0:
			return i, true
		case c < 0:
			low = mid + 1
		default:
			high = mid
		}
	}
	return 0, false
}

// compareName compares the name of field i of v with key, as Doc.compareName does.
func (r *PartialReader) compareName(v partialValue, t tableLayout, i int, key []byte) int {
	start, _ := r.readSlot(v, t, i)
	start += len(`"`)
	return bytes.Compare(r.read(start, max(0, min(len(key), r.size-start))), key)
}

// readSlot is the counterpart of Value.readSlot.
func (r *PartialReader) readSlot(v partialValue, t tableLayout, i int) (start, table int) {
	slot := uint32(r.readUint(t.slots + i*r.width))
	flag := slotFlag(r.width)
	if slot&flag == 0 {
		return r.root.start + int(slot), 0
	}
	table = v.table - int(slot&^flag)
	_, off := r.tableCount(table)
	return r.root.start + r.readUint(off-r.width), table
}

// tableCount is the counterpart of Doc.tableCount.
func (r *PartialReader) tableCount(tableEnd int) (n, off int) {
	start := tableEnd - longCountBytes // The header and the text precede even the first table.
	n, off = Doc(r.read(start, longCountBytes)).tableCount(longCountBytes)
	if r.checkRange(0, n); r.err != nil {
		return 0, 0
	}
	return n, start + off
}

// readUint reads the offset that is stored at off.
func (r *PartialReader) readUint(off int) int { return getUint(r.read(off, r.width), 0, r.width) }

// read returns n bytes from the offset off. They are valid until the next read.
func (r *PartialReader) read(off, n int) []byte {
	r.buf = append(r.buf[:0], make([]byte, n)...)
	if r.checkRange(off, off+n); r.err == nil {
		if count, err := r.src.ReadAt(r.buf, int64(off)); count < n {
			r.err = err
		}
	}
	return r.buf
}

// checkRange sets r.err unless the range is inside the document.
func (r *PartialReader) checkRange(start, end int) {
	if r.err == nil && (start < 0 || end < start || end > r.size) {
		r.err = errBadOffset
	}
}
