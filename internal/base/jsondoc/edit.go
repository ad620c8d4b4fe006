package jsondoc

import (
	"slices"
	"strconv"
)

// Set returns a copy of d in which the value at path is value, which is JSON text. It does not
// modify d.
//
// Each element of path is a field name or, in an array, a decimal index. An index equal to the
// length of the array appends an element. A missing field is added after the existing fields, and
// missing intermediate objects are created. An empty path replaces the root.
//
// Set returns a *SyntaxError if value is invalid or the result would be too deep or too large. It
// returns a *PathError if the path goes through a scalar or past the end of an array, or if a new
// name is not valid UTF-8.
func Set(d Doc, path []string, value []byte) (Doc, error) {
	canonical, err := Parse(value) // parse value separately, so that error positions refer to it
	if err != nil {
		return nil, err
	}
	loc, err := locate(d, path)
	if err != nil {
		return nil, err
	}
	s := splice{start: loc.start, end: loc.end}
	if loc.missingCount == 0 {
		s.text = canonical.Text()
		if !loc.hasTable && canonical.Root().table == 0 {
			if out, ok := s.applyWithoutParsing(d); ok {
				return out, nil
			}
		}
		return s.apply(d)
	}
	for i := len(path) - loc.missingCount; i < len(path); i++ {
		if !isValidWTF8(path[i]) {
			return nil, &PathError{Path: path, At: i, Msg: "the name is not UTF-8"}
		}
	}
	missingNames := loc.missingCount
	if loc.parent.Kind() == Array {
		missingNames-- // the first missing path element is an array index
	}
	if loc.parent.Len() > 0 {
		s.text = append(s.text, ',')
	}
	s.text = appendNested(s.text, path[len(path)-missingNames:], canonical.Text(), loc.parent.Kind() == Object)
	return s.apply(d)
}

// Remove returns a copy of d without the field or element at path, which is interpreted as in Set.
// It does not modify d. If there is no such value, Remove returns d itself. It returns a *PathError
// if path is empty.
func Remove(d Doc, path []string) (Doc, error) {
	if len(path) == 0 {
		return nil, &PathError{Path: path, Msg: "the root cannot be removed"}
	}
	loc, err := locate(d, path)
	if err != nil || loc.missingCount > 0 {
		return d, nil //nolint:nilerr // a path that leads nowhere has no value to remove
	}
	s := splice{start: loc.entryStart, end: loc.end}
	text := d.Text()
	switch {
	case text[s.end] == ',':
		s.end++
	case text[s.start-1] == ',':
		s.start--
	}
	return s.apply(d)
}

// A location describes where a path leads in the text of a document.
type location struct {
	parent       Value // the array or object that contains the value, or will contain it
	entryStart   int   // offset of the entry: of its name in an object, else of its value
	start, end   int   // range of the value; if it is missing, both are at parent's closing bracket
	missingCount int   // number of elements at the end of the path that do not exist
	hasTable     bool  // the value has a table
}

// locate follows path from d's root.
func locate(d Doc, path []string) (location, error) {
	v := d.Root()
	loc := location{}
	loc.start, loc.end = v.Span()
	loc.hasTable = v.table > 0
	for i := range path {
		n, err := entryIndex(v, path, i)
		if err != nil {
			return location{}, err
		}
		loc.parent = v
		if n == v.Len() {
			_, end := v.Span()
			loc.entryStart, loc.start, loc.end = end-1, end-1, end-1
			loc.missingCount = len(path) - i
			return loc, nil
		}
		var name Value
		name, v = v.Entry(n)
		loc.start, loc.end = v.Span()
		loc.entryStart, loc.hasTable = loc.start, v.table > 0
		if loc.parent.Kind() == Object {
			loc.entryStart, _ = name.Span()
		}
	}
	return loc, nil
}

// entryIndex returns the index of the entry of v that path[i] names, or v.Len() if the entry would
// have to be added.
func entryIndex(v Value, path []string, i int) (int, error) {
	switch v.Kind() {
	case Object:
		return v.fieldIndex(path[i]), nil
	case Array:
		n, err := strconv.Atoi(path[i])
		if err != nil || n < 0 || n > v.Len() {
			msg := "invalid array index: the array has length " + strconv.Itoa(v.Len())
			return 0, &PathError{Path: path, At: i, Msg: msg}
		}
		return n, nil
	default:
		return 0, &PathError{Path: path, At: i, Msg: "the parent is a " + v.Kind().String() + ", not an object or array"}
	}
}

// fieldIndex returns the index of the named field, or v.Len() if there is none.
func (v Value) fieldIndex(name string) int {
	if v.table == 0 {
		return 0
	}
	t := v.layout()
	if f, ok := v.find(t, name); ok {
		return f.i
	}
	return t.n
}

// appendNested appends value, nested in one single-field object for each of names: the names a and
// b give {"a":{"b":value}}. The caller sets omitOuterBraces if the first field is being added to an
// existing object.
func appendNested(dst []byte, names []string, value []byte, omitOuterBraces bool) []byte {
	for i, name := range names {
		if i > 0 || !omitOuterBraces {
			dst = append(dst, '{')
		}
		dst = append(AppendString(dst, name), ':')
	}
	dst = append(dst, value...)
	closing := len(names)
	if omitOuterBraces {
		closing--
	}
	for range closing {
		dst = append(dst, '}')
	}
	return dst
}

// A splice replaces the range from start to end of a document's text with text.
type splice struct {
	start, end int
	text       []byte
}

// apply applies the splice to d and parses the resulting text.
func (s splice) apply(d Doc) (Doc, error) {
	old := d.Text()
	return Parse(slices.Concat(old[:s.start], s.text, old[s.end:]))
}

// applyWithoutParsing is a fast path for apply. It requires that neither the old nor the new value
// has a table, so that the index keeps its structure and only the offsets after the value shift. It
// returns false if d is nil, or if the new text needs a different offset width or is too large.
func (s splice) applyWithoutParsing(d Doc) (Doc, bool) {
	if len(d) == 0 {
		return nil, false
	}
	delta := len(s.text) - (s.end - s.start)
	textBytes := d.textBytes() + delta
	if minOffsetWidth(textBytes) != minOffsetWidth(d.textBytes()) || textBytes > TextBytesMax {
		return nil, false
	}
	base := d.textOff()
	out := slices.Concat(d[:base+s.start], Doc(s.text), d[base+s.end:])
	if delta != 0 {
		putUint(out[headerFixedBytes:], uint32(textBytes), d.width())
		out.shiftOffsets(d.Root(), base+s.start, delta)
	}
	return out, true
}

// shiftOffsets updates the index of d after a splice that changed the length of the text by delta,
// which may be negative. It adds delta to the stored start of each entry within v, at any depth,
// that starts after spliceStart. spliceStart is an offset in the whole document, not in its text.
//
// v belongs to the old document, from which the offsets are read. d is the spliced copy, to which
// they are written, and in which each table is delta bytes later.
func (d Doc) shiftOffsets(v Value, spliceStart, delta int) {
	if v.table == 0 || int(v.end) <= spliceStart {
		return
	}
	width, t := v.doc.width(), v.layout()
	base := headerFixedBytes + width
	for i := range t.n {
		off := t.slots + i*width
		start, table := v.readSlot(t.slots, i)
		if table > 0 {
			_, child := v.Entry(i)
			d.shiftOffsets(child, spliceStart, delta)
			_, off = v.doc.tableCount(table)
			off -= width // an entry with a table has its start in that table, before the count
		}
		if start > spliceStart {
			putUint(d[off+delta:], uint32(start-base+delta), width)
		}
	}
}
