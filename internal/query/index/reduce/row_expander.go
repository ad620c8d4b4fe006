package reduce

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Source locates values by a path from one of the roots of a row, such as a document, its metadata,
// or a document that it refers to.
type Source struct {
	Root int
	Path fieldpath.Path
}

// rowExpander produces the rows of a document for a list of group keys.
//
// It splits the paths of the keys into segments, and binds each segment to one value at a time,
// like the variables of nested loops. A segment that names an array is bound to each item in turn.
// Every combination of bound values is one row.
type rowExpander struct {
	keys         []Key
	rootCount    int
	segments     []pathSegment // the path segments of all keys, parents first
	keySources   []valueSource
	fieldSources []valueSource // the aggregated fields
	emit         func(encodedKey []byte) error

	bound      []boundValue // the roots, followed by the current value of each segment
	rowCount   int
	encodedKey []byte
	parser     jsondoc.Parser
}

type boundValue struct {
	value  jsondoc.Value
	isItem bool // see fieldpath.Position
	exists bool // false for the null that takes the place of a missing value
}

// pathSegment is one segment of the path to a key. Several keys may share it.
type pathSegment struct {
	valueSource // the steps that lead from the parent to the segment

	// members is set instead of the steps for a segment that precedes the members of a dictionary's
	// entries, and lists their names. Such a segment is bound to each entry in turn, as an object with
	// one field, so that a key and its value stay in one row.
	members []string
}

// valueSource locates values by the steps of path that remain after an element of rowExpander.bound.
type valueSource struct {
	parent int
	path   fieldpath.Path
	steps  int // the number of steps that lead to the parent
}

// The roots of a document in an index. Its body has only part of the metadata.
const (
	bodyRoot = iota
	metadataRoot
	documentRoots

	metadataName = "@metadata"
)

// newDocumentExpander returns a rowExpander for paths in documents; see runDocument.
func newDocumentExpander(keys []Key, fieldPaths []string, emit func(encodedKey []byte) error) *rowExpander {
	var keySources, fieldSources []Source
	for _, k := range keys {
		keySources = append(keySources, documentSource(k.Path))
	}
	for _, path := range fieldPaths {
		fieldSources = append(fieldSources, documentSource(path))
	}
	e := &rowExpander{keys: keys, rootCount: documentRoots, emit: emit}
	e.plan(keySources, fieldSources)
	return e
}

func documentSource(text string) Source {
	path := fieldpath.Parse(text)
	if len(path) > 0 && path[0].Name == metadataName {
		return Source{Root: metadataRoot, Path: path[1:]}
	}
	return Source{Root: bodyRoot, Path: path}
}

// plan builds the segments for the keys, and locates the fields relative to them.
func (e *rowExpander) plan(keys, fields []Source) {
	for i, k := range keys {
		source := valueSource{parent: k.Root, path: withBracketsOf(keys, k)}
		if !e.keys[i].WholeArray {
			source = e.follow(source, e.ensureSegment)
		}
		e.keySources = append(e.keySources, source)
	}
	for _, f := range fields {
		source := valueSource{parent: f.Root, path: withBracketsOf(keys, f)}
		e.fieldSources = append(e.fieldSources, e.follow(source, e.findSegment))
	}
	e.bound = make([]boundValue, e.rootCount+len(e.segments))
}

// withBracketsOf returns the path of s with the brackets that the keys have on the steps that they
// share with it, so that it takes the same segments. Before a size, brackets would change the meaning.
func withBracketsOf(keys []Source, s Source) fieldpath.Path {
	path := slices.Clone(s.Path)
	for _, k := range keys {
		for i := range path.CommonSteps(k.Path) {
			if k.Root == s.Root && k.Path[i].EachItem && i+1 < len(path) && path[i+1].Name != fieldpath.Size {
				path[i].EachItem = true
			}
		}
	}
	return path
}

// follow advances source along its path for as long as locate returns an index in e.bound for the
// next segment. A path through an array that a key expands thus sees only the current item.
func (e *rowExpander) follow(source valueSource, locate func(pathSegment) int) valueSource {
	for path := source.path; source.steps < len(path); {
		name := path[source.steps].Name
		if isDictionaryMember(name) || source.steps > 0 && path[source.steps-1].EachItem {
			if i := locate(pathSegment{valueSource{parent: source.parent}, []string{name}}); i >= 0 {
				source.parent = i
			}
		}
		next := pathSegment{valueSource: valueSource{source.parent, path[:source.steps+1], source.steps}}
		// The size of an array is taken before it is expanded.
		if len(next.path) < len(path) && path[len(next.path)].Name == fieldpath.Size &&
			(!path[source.steps].EachItem || e.findSegment(next) < 0) {
			next.path = path[:len(next.path)+1]
		}
		i := locate(next)
		if i < 0 {
			break
		}
		source.parent, source.steps = i, len(next.path)
	}
	return source
}

func isDictionaryMember(name string) bool { return name == fieldpath.Keys || name == fieldpath.Values }

// findSegment returns the index in e.bound of the segment that selects the same values as s, or -1.
func (e *rowExpander) findSegment(s pathSegment) int {
	for i, other := range e.segments {
		if other.parent == s.parent && len(other.path) == len(s.path) && other.path.HasPrefix(s.path) {
			return e.rootCount + i
		}
	}
	return -1
}

// ensureSegment is like findSegment, but adds s if necessary.
func (e *rowExpander) ensureSegment(s pathSegment) int {
	i := e.findSegment(s)
	if i < 0 {
		e.segments = append(e.segments, s)
		return e.rootCount + len(e.segments) - 1
	}
	existing := &e.segments[i-e.rootCount]
	existing.members = append(existing.members, s.members...)
	return i
}

// runDocument emits the rows of a document, and returns their number. If meta is null, the metadata
// in the body takes its place.
func (e *rowExpander) runDocument(doc, meta jsondoc.Value) (rows int, err error) {
	if meta.IsNull() {
		meta, _ = doc.Field(metadataName)
	}
	return e.run([]jsondoc.Value{bodyRoot: doc, metadataRoot: meta})
}

func (e *rowExpander) run(roots []jsondoc.Value) (rows int, err error) {
	for i, root := range roots {
		e.bound[i] = boundValue{value: root, exists: true}
	}
	e.rowCount = 0
	err = e.expand(0)
	return e.rowCount, err
}

// visit calls fn with the values of source in the current row, as fieldpath.Path.Visit does.
func (e *rowExpander) visit(source valueSource, fn func(jsondoc.Value) bool) bool {
	parent := &e.bound[source.parent]
	return !parent.exists ||
		source.path.Resume(fieldpath.Position{Value: parent.value, Steps: source.steps, IsItem: parent.isItem}, fn)
}

// walk calls fn with each value of source in the current row, and flattens arrays.
func (e *rowExpander) walk(source valueSource, fn func(jsondoc.Value)) {
	e.visit(source, func(found jsondoc.Value) bool {
		return found.Flatten(func(v jsondoc.Value) bool { fn(v); return true })
	})
}

// expand emits the rows for every combination of values of the segments from i on, with the earlier
// segments bound. A missing value or an empty array counts as one null.
func (e *rowExpander) expand(i int) error {
	if i == len(e.segments) {
		return e.emitRow()
	}
	rowsBefore := e.rowCount
	if err := e.bindSegment(i); err != nil || e.rowCount > rowsBefore {
		return err
	}
	return e.bind(i, boundValue{})
}

// bindSegment binds segment i to each value that it selects from its parent.
func (e *rowExpander) bindSegment(i int) (err error) {
	s := &e.segments[i]
	if s.members != nil {
		return e.bindEntries(i, e.bound[s.parent])
	}
	e.visit(s.valueSource, func(found jsondoc.Value) bool {
		isArray := found.Kind() == jsondoc.Array
		return found.Flatten(func(v jsondoc.Value) bool {
			err = e.bind(i, boundValue{value: v, isItem: isArray, exists: true})
			return err == nil
		})
	})
	return err
}

// bindEntries binds segment i to each entry of parent if that is a dictionary, and otherwise to
// parent itself. An object that has one of the members as a field is not a dictionary.
func (e *rowExpander) bindEntries(i int, parent boundValue) (err error) {
	members, object := e.segments[i].members, parent.value
	isRecord := parent.isItem && !slices.ContainsFunc(members, isDictionaryMember) ||
		slices.ContainsFunc(members, func(name string) bool { _, ok := object.Field(name); return ok })
	if object.Kind() != jsondoc.Object || isRecord {
		return e.bind(i, parent)
	}
	var text, entry []byte
	for n := 0; n < object.Len() && err == nil; n++ {
		key, value := object.Entry(n)
		text = appendFieldName(append(text[:0], '{'), key.Str())
		text = append(value.AppendJSON(text), '}')
		if entry, err = e.parser.Append(entry[:0], text); err == nil {
			err = e.bind(i, boundValue{value: jsondoc.Doc(entry).Root(), isItem: parent.isItem, exists: true})
		}
	}
	return err
}

// bind binds segment i to v, and expands the remaining segments.
func (e *rowExpander) bind(i int, v boundValue) error {
	e.bound[e.rootCount+i] = v
	return e.expand(i + 1)
}

// emitRow emits the row for the current values of the segments.
func (e *rowExpander) emitRow() error {
	if e.rowCount == rowsMax {
		return fault.Errorf(fault.TooLarge, "more than %d rows from one document", rowsMax)
	}
	e.rowCount++
	e.encodedKey = e.appendKey(e.encodedKey[:0], AppendKey)
	return e.emit(e.encodedKey)
}

// appendKey appends the group key of the current row. A key for a whole array has all values at its
// path, or is null if there are none.
func (e *rowExpander) appendKey(dst []byte, appendValue func([]byte, jsondoc.Value) []byte) []byte {
	for i, source := range e.keySources {
		if !e.keys[i].WholeArray {
			dst = appendValue(dst, e.bound[source.parent].value)
			continue
		}
		n := 0
		if e.walk(source, func(jsondoc.Value) { n++ }); n == 0 {
			dst = appendValue(dst, jsondoc.Value{})
			continue
		}
		dst = appendArrayHeader(dst, n)
		e.walk(source, func(v jsondoc.Value) { dst = appendValue(dst, v) })
	}
	return dst
}
