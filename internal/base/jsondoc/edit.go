package jsondoc

import (
	"strconv"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/memory"
)

// Set returns a copy of d in which the value at path is value, which is JSON text. It does not
// modify d. The caller owns the copy, and may pass it to bufpool.Put.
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
	if len(path) == 0 {
		return canonical, nil
	}
	s := splice{start: loc.start, end: loc.end}
	if loc.missingCount == 0 {
		s.text = canonical.Text()
		if !loc.hasTable && canonical.Root().table == 0 && s.delta() == 0 { // the index stays the same
			out := Doc(bufpool.Concat(d))
			copy(out.Text()[s.start:], s.text)
			return out, nil
		}
		edit := entryEdit{splice: s, value: canonical, entryStart: loc.entryStart}
		return edit.apply(d, path)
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
	entryStart := s.start + len(s.text)
	s.text = appendNested(s.text, path[len(path)-missingNames:], canonical.Text(), loc.parent.Kind() == Object)
	name := path[len(path)-1]
	if loc.missingCount > 1 || needsEscape(name) {
		return s.apply(d)
	}
	edit := entryEdit{splice: s, value: canonical, entryStart: entryStart, fingerprint: fingerprintString(name)}
	return edit.apply(d, path)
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
	edit := entryEdit{splice: s}
	return edit.apply(d, path)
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
	text := memory.Append(make([]byte, 0, len(old)+s.delta()), old[:s.start])
	return Parse(memory.Append(memory.Append(text, s.text), old[s.end:]))
}

// delta returns the number of bytes by which the text grows, which may be negative.
func (s splice) delta() int { return len(s.text) - (s.end - s.start) }
