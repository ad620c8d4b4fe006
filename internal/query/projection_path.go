package query

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docref"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// field is a path in a select, load or include clause: the document that it starts from, and the
// steps from there.
type field struct {
	loadNumber int // 0 for the row's document; n for the documents of the nth load item
	steps      []step
	// literalName is set for a quoted name that could also be a path. Clients quote both whole
	// paths and names that contain dots, so a field with exactly this name takes precedence.
	literalName string
}

// step is one segment of a path.
type step struct {
	name     string
	eachItem bool // followed by []: continue with each item of the array
}

// resolveField resolves p, which starts with the alias of the from clause, an alias of the load
// clause, or a field of the row.
func (pl *planner) resolveField(p *rql.Path) field {
	segments := p.Segments
	if len(segments) == 1 && segments[0].Quoted && strings.ContainsAny(segments[0].Name, ".[") {
		f := pl.stripAlias(pathSteps(segments[0].Name))
		f.literalName = segments[0].Name
		return f
	}
	steps := make([]step, len(segments))
	for i, s := range segments {
		steps[i] = step{s.Name, s.Array}
	}
	if segments[0].Quoted {
		return field{steps: steps}
	}
	return pl.stripAlias(steps)
}

// stripAlias returns the field for steps, removing the first step if it is an alias.
func (pl *planner) stripAlias(steps []step) field {
	if pl.alias != "" && steps[0].name == pl.alias {
		return field{steps: steps[1:]}
	}
	for i, l := range pl.loads {
		if steps[0].name == l.alias {
			return field{loadNumber: i + 1, steps: steps[1:]}
		}
	}
	return field{steps: steps}
}

// pathSteps parses a quoted path such as Lines[].Product.
func pathSteps(path string) []step {
	var steps []step
	for name := range strings.SplitSeq(path, ".") {
		bare := name
		for strings.HasSuffix(bare, "[]") {
			bare = strings.TrimSuffix(bare, "[]")
		}
		steps = append(steps, step{bare, bare != name})
	}
	return steps
}

// text returns the path without its alias. It is the default name of a column.
func (f *field) text() string {
	var w strings.Builder
	for i, s := range f.steps {
		if i > 0 {
			w.WriteByte('.')
		}
		w.WriteString(s.name)
		if s.eachItem {
			w.WriteString("[]")
		}
	}
	return w.String()
}

// isMetadata reports whether the field is a document's metadata or a part of it.
func (f *field) isMetadata() bool { return len(f.steps) > 0 && f.steps[0].name == metadataName }

const metadataName = "@metadata"

// appendField appends the value at steps in v as JSON. If the path passes only through objects,
// that is a single value; if it passes through arrays, it is an array of all values found. If there
// is no value, appendField appends nothing and returns false.
func appendField(dst []byte, v jsondoc.Value, steps []step) ([]byte, bool) {
	for i, s := range steps {
		if v.Kind() == jsondoc.Array {
			return appendItems(dst, v, steps[i:]), true
		}
		next, ok := v.Member(s.name)
		if !ok {
			return appendKeysOrValues(dst, v, s.name, steps[i+1:])
		}
		v = next
		if s.eachItem && v.Kind() == jsondoc.Array {
			return appendItems(dst, v, steps[i+1:]), true
		}
	}
	return v.AppendJSON(dst), true
}

// appendKeysOrValues appends an array of the values at steps in each key (if name is $Keys) or each
// value ($Values) of the object v. For any other name, it appends nothing and returns false.
func appendKeysOrValues(dst []byte, v jsondoc.Value, name string, steps []step) ([]byte, bool) {
	start := len(dst)
	for entry := range v.KeysOrValues(name) {
		if len(dst) == start {
			dst = append(dst, '[')
		}
		dst = appendValuesAtPath(dst, entry, steps)
	}
	switch {
	case len(dst) == start:
		return dst, false
	case dst[len(dst)-1] == ',':
		dst = dst[:len(dst)-1]
	}
	return append(dst, ']'), true
}

// appendItems appends an array of the values at steps in each item of v.
func appendItems(dst []byte, v jsondoc.Value, steps []step) []byte {
	dst = append(dst, '[')
	start := len(dst)
	dst = appendItemValues(dst, v, steps)
	if len(dst) > start {
		dst = dst[:len(dst)-1]
	}
	return append(dst, ']')
}

// appendItemValues appends the values at steps in each item of v, each followed by a comma. It
// flattens arrays along the path.
func appendItemValues(dst []byte, v jsondoc.Value, steps []step) []byte {
	for i := range v.Len() {
		dst = appendValuesAtPath(dst, v.At(i), steps)
	}
	return dst
}

// appendValuesAtPath appends the values at steps in v, each followed by a comma. It flattens arrays
// along the path.
func appendValuesAtPath(dst []byte, v jsondoc.Value, steps []step) []byte {
	for i, s := range steps {
		if v.Kind() == jsondoc.Array {
			return appendItemValues(dst, v, steps[i:])
		}
		next, ok := v.Member(s.name)
		if !ok {
			for entry := range v.KeysOrValues(s.name) {
				dst = appendValuesAtPath(dst, entry, steps[i+1:])
			}
			return dst
		}
		v = next
		if s.eachItem && v.Kind() == jsondoc.Array {
			return appendItemValues(dst, v, steps[i+1:])
		}
	}
	return append(v.AppendJSON(dst), ',')
}

// appendFromValue appends the value of the field in v and reports whether there is one. It tries
// literalName before the path.
func (f *field) appendFromValue(dst []byte, v jsondoc.Value) ([]byte, bool) {
	if f.literalName != "" {
		if found, ok := v.Field(f.literalName); ok {
			return found.AppendJSON(dst), true
		}
	}
	return appendField(dst, v, f.steps)
}

func quote(name string) string { return fmt.Sprintf("%q", name) }

// firstValue returns the first value of the field in the current row, flattening arrays. It returns
// false if there is none.
func (p *projector) firstValue(f *field) (found jsondoc.Value, ok bool) {
	p.forEachValue(f, func(v jsondoc.Value) bool {
		found, ok = v, true
		return false
	})
	return found, ok
}

// forEachValue calls fn with each value of the field, flattening arrays, until fn returns false.
func (p *projector) forEachValue(f *field, fn func(jsondoc.Value) bool) {
	if f.loadNumber == 0 {
		f.forEachValue(p.row.Document.Data.Root(), fn)
		return
	}
	for i := range p.loaded[f.loadNumber-1].docs {
		if !f.forEachValue(p.loaded[f.loadNumber-1].docs[i].Data.Root(), fn) {
			return
		}
	}
}

// forEachValue calls fn with each value of the field in v. It returns false if fn does.
func (f *field) forEachValue(v jsondoc.Value, fn func(jsondoc.Value) bool) bool {
	if f.literalName != "" {
		if found, ok := v.Field(f.literalName); ok {
			return walkPath(found, nil, fn)
		}
	}
	return walkPath(v, f.steps, fn)
}

// walkPath calls fn with each value at steps in v, flattening arrays, and dictionaries after []. It
// stops and returns false as soon as fn returns false.
func walkPath(v jsondoc.Value, steps []step, fn func(jsondoc.Value) bool) bool {
	if v.Kind() == jsondoc.Array {
		for i := range v.Len() {
			if !walkPath(v.At(i), steps, fn) {
				return false
			}
		}
		return true
	}
	if len(steps) == 0 {
		return fn(v)
	}
	if next, ok := v.Member(steps[0].name); ok {
		if !steps[0].eachItem {
			return walkPath(next, steps[1:], fn)
		}
		nextName := ""
		if len(steps) > 1 {
			nextName = steps[1].name
		}
		return docref.WalkDictionary(next, nextName, func(item jsondoc.Value) bool { return walkPath(item, steps[1:], fn) })
	}
	for entry := range v.KeysOrValues(steps[0].name) {
		if !walkPath(entry, steps[1:], fn) {
			return false
		}
	}
	return true
}

// referencedID returns the ID of the document that f denotes. f is an alias or a field that holds
// an ID.
func (p *projector) referencedID(f *field) string {
	if len(f.steps) > 0 {
		v, _ := p.firstValue(f)
		return v.Str()
	}
	if doc := p.document(f.loadNumber); doc != nil {
		return doc.ID
	}
	return ""
}

// relativePath returns p relative to the document, without the alias, in the syntax of
// jsondoc.Value.Walk.
func (pl *planner) relativePath(p *rql.Path) string { return p.WithoutAlias(pl.alias) }
