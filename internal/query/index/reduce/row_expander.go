package reduce

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// rowExpander produces the rows of a document for a list of group keys.
//
// It splits the paths of the keys into segments, and binds each segment to one value at a time,
// like the variables of nested loops. A segment that names an array is bound to each item in turn.
// Every combination of bound values is one row.
type rowExpander struct {
	keys         []Key
	segments     []pathSegment // the path segments of all keys, parents first
	keySources   []valueSource
	fieldSources []valueSource // the aggregated fields
	emit         func(encodedKey []byte) error

	boundValues []jsondoc.Value // the document, followed by the current value of each segment
	meta        jsondoc.Value   // the metadata of the document
	rowCount    int
	encodedKey  []byte
	parser      jsondoc.Parser
}

// pathSegment is one segment of the path to a key. Several keys may share it.
type pathSegment struct {
	parent int // index of the parent's value in boundValues
	name   string
}

// valueSource locates values by a path relative to an element of rowExpander.boundValues. For a
// key without WholeArray, the path is empty.
type valueSource struct {
	valueIndex int
	path       string
}

// metadataName is the name of the metadata field. The body of a document has only part of the
// metadata, so paths through this field read the meta argument of run instead.
const metadataName = "@metadata"

// entrySegment names the segment that precedes $Keys and $Values. It is bound to each entry of a
// dictionary in turn, as an object with one field, so that a key and its value stay in one row. The
// name is not valid UTF-8, so no field has it.
const entrySegment = "\xffentry"

func isDictionaryMember(name string) bool { return name == "$Keys" || name == "$Values" }

// newRowExpander returns a rowExpander that calls emit for each row, with the row's group key.
func newRowExpander(keys []Key, fieldPaths []string, emit func(encodedKey []byte) error) *rowExpander {
	e := &rowExpander{keys: keys, emit: emit}
	for _, k := range keys {
		source := e.pathRoot(k.Path)
		for name := ""; source.path != "" && !k.WholeArray; {
			name, source.path = jsondoc.CutPath(source.path)
			if isDictionaryMember(name) {
				source.valueIndex = e.addSegment(source.valueIndex, entrySegment)
			}
			source.valueIndex = e.addSegment(source.valueIndex, name)
		}
		e.keySources = append(e.keySources, source)
	}
	for _, path := range fieldPaths {
		e.fieldSources = append(e.fieldSources, e.followKeySegments(e.pathRoot(path)))
	}
	e.boundValues = make([]jsondoc.Value, len(e.segments)+1)
	return e
}

// addSegment returns the index in boundValues of the named segment under parent, adding the segment
// if necessary.
func (e *rowExpander) addSegment(parent int, name string) int {
	i := slices.Index(e.segments, pathSegment{parent, name})
	if i < 0 {
		i = len(e.segments)
		e.segments = append(e.segments, pathSegment{parent, name})
	}
	return i + 1
}

// pathRoot returns the start of a path: the document or its metadata.
func (e *rowExpander) pathRoot(path string) valueSource {
	if name, rest := jsondoc.CutPath(path); name == metadataName {
		return valueSource{valueIndex: e.addSegment(0, name), path: rest}
	}
	return valueSource{path: path}
}

// followKeySegments advances source along its path for as long as it shares segments with the keys.
// A path through an array that a key expands thus sees only the current item.
func (e *rowExpander) followKeySegments(source valueSource) valueSource {
	for source.path != "" {
		name, rest := jsondoc.CutPath(source.path)
		entry := slices.Index(e.segments, pathSegment{source.valueIndex, entrySegment})
		if entry >= 0 && isDictionaryMember(name) {
			source.valueIndex = entry + 1
		}
		i := slices.Index(e.segments, pathSegment{source.valueIndex, name})
		if i < 0 {
			break
		}
		source.valueIndex, source.path = i+1, rest
	}
	return source
}

// run emits the rows of a document, and returns their number.
func (e *rowExpander) run(doc, meta jsondoc.Value) (rows int, err error) {
	e.boundValues[0], e.meta, e.rowCount = doc, meta, 0
	err = e.expand(0)
	return e.rowCount, err
}

// field locates the values of the ith aggregated field in the row that is being emitted.
func (e *rowExpander) field(i int) (root jsondoc.Value, path string) {
	source := e.fieldSources[i]
	return e.boundValues[source.valueIndex], source.path
}

// expand emits the rows for every combination of values of the segments from i on, with the earlier
// segments bound. A missing value or an empty array counts as one null.
func (e *rowExpander) expand(i int) error {
	if i == len(e.segments) {
		return e.emitRow()
	}
	found, err := e.bindSegment(i)
	if err != nil || found {
		return err
	}
	e.boundValues[i+1] = jsondoc.Value{}
	return e.expand(i + 1)
}

// bindSegment calls bindEach for the values that segment i selects from its parent. The top-level
// segment metadataName takes its value from e.meta, unless that is null.
func (e *rowExpander) bindSegment(i int) (found bool, err error) {
	s := &e.segments[i]
	parent := e.boundValues[s.parent]
	switch {
	case s.parent == 0 && s.name == metadataName && !e.meta.IsNull():
		return e.bindEach(i, e.meta)
	case s.name == entrySegment:
		return e.bindEntries(i, parent)
	}
	if member, ok := parent.Member(s.name); ok {
		return e.bindEach(i, member)
	}
	for v := range parent.KeysOrValues(s.name) {
		valueFound, err := e.bindEach(i, v)
		if err != nil {
			return true, err
		}
		found = found || valueFound
	}
	return found, nil
}

// bindEntries is like bindEach for the entries of a dictionary. An object that has a field named
// $Keys or $Values is bound whole, because a path then means that field.
func (e *rowExpander) bindEntries(i int, dictionary jsondoc.Value) (found bool, err error) {
	_, hasKeys := dictionary.Field("$Keys")
	_, hasValues := dictionary.Field("$Values")
	if dictionary.Kind() != jsondoc.Object || hasKeys || hasValues {
		return e.bindEach(i, dictionary)
	}
	var text, entry []byte
	for n := range dictionary.Len() {
		key, value := dictionary.Entry(n)
		text = appendFieldName(append(text[:0], '{'), key.Str())
		text = append(value.AppendJSON(text), '}')
		if entry, err = e.parser.Append(entry[:0], text); err != nil {
			return true, err
		}
		if found, err = e.bindEach(i, jsondoc.Doc(entry).Root()); err != nil {
			return true, err
		}
	}
	return found, nil
}

// bindEach binds segment i to v, or to each of its items in turn, and expands the remaining
// segments. It reports whether there was any value.
func (e *rowExpander) bindEach(i int, v jsondoc.Value) (found bool, err error) {
	if v.Kind() != jsondoc.Array {
		e.boundValues[i+1] = v
		return true, e.expand(i + 1)
	}
	for item := range v.Items() {
		itemFound, err := e.bindEach(i, item)
		if err != nil {
			return true, err
		}
		found = found || itemFound
	}
	return found, nil
}

// emitRow emits the row for the current values of the segments.
func (e *rowExpander) emitRow() error {
	if e.rowCount == rowsMax {
		return fault.Errorf(fault.TooLarge, "more than %d rows from one document", rowsMax)
	}
	e.rowCount++
	e.encodedKey = e.encodedKey[:0]
	for i, source := range e.keySources {
		if e.keys[i].WholeArray {
			e.encodedKey = appendWholeArrayKey(e.encodedKey, e.boundValues[source.valueIndex], source.path)
		} else {
			e.encodedKey = AppendKey(e.encodedKey, e.boundValues[source.valueIndex])
		}
	}
	return e.emit(e.encodedKey)
}

// appendWholeArrayKey appends all values at path as one array, or null if there are none.
func appendWholeArrayKey(dst []byte, doc jsondoc.Value, path string) []byte {
	n := 0
	doc.Walk(path, func(jsondoc.Value) bool { n++; return true })
	if n == 0 {
		return AppendKey(dst, jsondoc.Value{})
	}
	dst = appendArrayHeader(dst, n)
	doc.Walk(path, func(v jsondoc.Value) bool { dst = AppendKey(dst, v); return true })
	return dst
}
