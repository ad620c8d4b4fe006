package fieldpath

import (
	"bytes"
	"strconv"
	"sync"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Position is a value that the first steps of a path have reached.
type Position struct {
	Value  jsondoc.Value
	Steps  int  // the number of those steps
	IsItem bool // Value is an item of an array that the last of them has selected
}

// Visit calls fn with each value at p in v, in document order, until fn returns false. It reports
// whether fn always returned true. Arrays along the path are expanded at any depth, but an array at
// its end is one value.
func (p Path) Visit(v jsondoc.Value, fn func(jsondoc.Value) bool) bool {
	return p.Resume(Position{Value: v}, fn)
}

// Resume is like Visit for the steps that follow a position.
func (p Path) Resume(at Position, fn func(jsondoc.Value) bool) bool {
	if p.descend(&at); at.Steps == len(p) {
		return fn(at.Value)
	}
	return p.fanOut(at, fn)
}

// descend advances at for as long as each step selects exactly one value.
func (p Path) descend(at *Position) {
	for ; at.Steps < len(p); at.Steps++ {
		name := p[at.Steps].Name
		next, ok := at.Value.Field(name) // the common case
		if !ok && name == Size {
			next, ok = p.size(*at)
		} else if !ok && at.Value.Kind() == jsondoc.String {
			next, ok = at.Value.Member(name)
		} else if !ok && at.Value.Kind() == jsondoc.Array {
			next, ok = p[at.Steps].item(at.Value)
		}
		if !ok {
			return
		}
		at.Value, at.IsItem = next, false
	}
}

// item returns the item of an array that s selects, if s is a position.
func (s Step) item(array jsondoc.Value) (_ jsondoc.Value, ok bool) {
	if position, ok := s.Position(); ok && position < array.Len() {
		return array.At(position), true
	}
	return jsondoc.Value{}, false
}

// Lookup returns the one value at p in v, or null if there is none. It returns false if the path
// passes through an array or a dictionary, and so may have several values.
func (p Path) Lookup(v jsondoc.Value) (_ jsondoc.Value, isSingle bool) {
	for i := range p {
		next, ok := v.Field(p[i].Name)
		if !ok {
			return p.lookupFrom(Position{Value: v, Steps: i})
		}
		v = next
	}
	return v, true
}

func (p Path) lookupFrom(at Position) (_ jsondoc.Value, isSingle bool) {
	if p.descend(&at); at.Steps == len(p) {
		return at.Value, true
	}
	return jsondoc.Value{}, !p.expandsArray(at) && !p.expandsDictionary(at)
}

func (p Path) expandsArray(at Position) bool {
	_, isPosition := p[at.Steps].Position()
	return at.Value.Kind() == jsondoc.Array && !isPosition
}

func (p Path) expandsDictionary(at Position) bool {
	name := p[at.Steps].Name
	return at.Value.Kind() == jsondoc.Object && (name == Keys || name == Values || p.isBracketed(at))
}

// isBracketed reports whether the value at a position is the one that a name with [] has selected.
func (p Path) isBracketed(at Position) bool {
	return !at.IsItem && at.Steps > 0 && p[at.Steps-1].EachItem
}

// size returns the size of the value at a position. An object in an array has none: it is a record,
// and the name is more likely a field that it lacks.
func (p Path) size(at Position) (jsondoc.Value, bool) {
	switch kind := at.Value.Kind(); {
	case kind == jsondoc.String:
		var buf [64]byte
		return Integer(utf8.RuneCount(at.Value.Bytes(buf[:0]))), true
	case p.isBracketed(at):
	case kind == jsondoc.Array, kind == jsondoc.Object && !at.IsItem && at.Steps > 0:
		return Integer(at.Value.Len()), true
	}
	return jsondoc.Value{}, false
}

// fanOut takes a step that selects any number of values, and the steps after it.
func (p Path) fanOut(at Position, fn func(jsondoc.Value) bool) bool {
	name := p[at.Steps].Name
	switch {
	case p.expandsArray(at):
		for item := range at.Value.Items() {
			if !p.Resume(Position{Value: item, Steps: at.Steps, IsItem: true}, fn) {
				return false
			}
		}
	case p.expandsDictionary(at):
		for i := range at.Value.Len() {
			key, value := at.Value.Entry(i)
			if !p.Resume(enterEntry(name, at.Steps, key, value), fn) {
				return false
			}
		}
	}
	return true
}

// enterEntry applies the step with the given name and index to one entry of a dictionary. As in C#,
// an entry has the members Key and Value. Any other name is looked up in the value.
func enterEntry(name string, step int, key, value jsondoc.Value) Position {
	_, isField := value.Field(name)
	switch {
	case name == Keys, name == "Key" && !isField:
		return Position{Value: key, Steps: step + 1}
	case name == Values, name == "Value" && !isField:
		return Position{Value: value, Steps: step + 1}
	}
	return Position{Value: value, Steps: step, IsItem: name == Size}
}

// Walk is like Visit, but also expands the arrays at the end of the path, so fn never receives one.
func (p Path) Walk(v jsondoc.Value, fn func(jsondoc.Value) bool) bool {
	return p.Visit(v, func(found jsondoc.Value) bool { return found.Flatten(fn) })
}

// WalkReferences is like Walk for a path to document IDs. If it ends in [], it also expands
// dictionaries there, because an object cannot be an ID.
func (p Path) WalkReferences(v jsondoc.Value, fn func(jsondoc.Value) bool) bool {
	if len(p) == 0 || !p[len(p)-1].EachItem {
		return p.Walk(v, fn)
	}
	return p.Visit(v, func(found jsondoc.Value) bool { return flattenDictionary(found, fn) })
}

func flattenDictionary(v jsondoc.Value, fn func(jsondoc.Value) bool) bool {
	if v.Kind() != jsondoc.Object {
		return v.Flatten(fn)
	}
	for i := range v.Len() {
		if !flattenDictionary(v.At(i), fn) {
			return false
		}
	}
	return true
}

// Exists reports whether v has a value at p. Null and an empty array at the end of the path count.
func (p Path) Exists(v jsondoc.Value) bool {
	return !p.Visit(v, func(jsondoc.Value) bool { return false })
}

// AppendJSON appends what p selects in v: the value itself if the path passes only through objects,
// and otherwise an array of the values. If there is none, and no array on the path, it appends
// nothing and returns false.
func (p Path) AppendJSON(dst []byte, v jsondoc.Value) (_ []byte, found bool) {
	return p.AppendJSONFrom(dst, Position{Value: v})
}

// AppendJSONFrom is like AppendJSON for the steps that follow a position.
func (p Path) AppendJSONFrom(dst []byte, at Position) (_ []byte, found bool) {
	p.descend(&at)
	if at.Steps == len(p) {
		return at.Value.AppendJSON(dst), true
	}
	start := len(dst)
	dst = append(dst, '[')
	found = p.expandsArray(at)
	p.fanOut(at, func(value jsondoc.Value) bool {
		found = true
		if value.Kind() != jsondoc.Array || !p[len(p)-1].EachItem {
			dst = append(value.AppendJSON(dst), ',')
			return true
		}
		for item := range value.Items() {
			dst = append(item.AppendJSON(dst), ',')
		}
		return true
	})
	if !found {
		return dst[:start], false
	}
	return append(bytes.TrimSuffix(dst, []byte{','}), ']'), true
}

// smallIntegersLimit is the number of sizes that Integer returns without allocating.
const smallIntegersLimit = 256

var smallIntegers = sync.OnceValue(func() jsondoc.Value {
	text := []byte("[0")
	for n := 1; n < smallIntegersLimit; n++ {
		text = strconv.AppendInt(append(text, ','), int64(n), 10)
	}
	return mustParse(append(text, ']'))
})

// Integer returns a size, which must not be negative, as a JSON number.
func Integer(n int) jsondoc.Value {
	if n < smallIntegersLimit {
		return smallIntegers().At(n)
	}
	return mustParse(strconv.AppendInt(nil, int64(n), 10))
}

func mustParse(text []byte) jsondoc.Value {
	doc, err := jsondoc.Parse(text)
	if err != nil {
		panic("BUG: " + string(text) + " is not valid JSON: " + err.Error())
	}
	return doc.Root()
}
