package native

import (
	"bytes"
	"sort"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// A patch does not change its document while it runs. It records edits, which later reads consult.

// An edit sets or deletes a property of an object in the document, or appends to one of its arrays.
type edit struct {
	parent   jsondoc.Value
	name     string // for an array, the position
	value    Value
	isDelete bool
}

// An Edit is a change to a document, in the terms of jsondoc.Set and jsondoc.Remove.
type Edit struct {
	Path []string
	Text []byte // nil for a delete
}

func isSameSource(a, b jsondoc.Value) bool { return &a.Raw()[0] == &b.Raw()[0] }

// contains reports whether inner is a part of outer, or outer itself. They may be from different documents.
func contains(outer, inner jsondoc.Value) bool {
	from, to := outer.Span()
	start, _ := inner.Span()
	return from <= start && start < to && &outer.Raw()[start-from] == &inner.Raw()[0]
}

// findEdit returns nil if the property has not been changed.
func (m *Machine) findEdit(object jsondoc.Value, name string) *edit {
	for i := range m.edits {
		if e := &m.edits[i]; e.name == name && isSameSource(e.parent, object) {
			return e
		}
	}
	return nil
}

func (m *Machine) countEdits(parent jsondoc.Value) (n int) {
	for i := range m.edits {
		if isSameSource(m.edits[i].parent, parent) {
			n++
		}
	}
	return n
}

func (m *Machine) addEdit(e edit) {
	if earlier := m.findEdit(e.parent, e.name); earlier != nil {
		require(!earlier.isDelete) // The property would move to the end.
		*earlier = e
		return
	}
	require(len(m.edits) < m.options.EditsMax && contains(m.sources[m.this.source-1], e.parent))
	m.edits = append(m.edits, e)
}

// editProperty records e for an object in the document.
func (m *Machine) editProperty(object Value, e edit) {
	require(object.Kind == Object && object.source != 0 && isPlainKey(e.name))
	e.parent = m.sources[object.source-1]
	m.addEdit(e)
}

// pushAll is Array.prototype.push.
func (m *Machine) pushAll(array Value, items []Value) Value {
	require(array.Kind == Array)
	source, isStored := m.Source(array)
	if !isStored {
		for _, item := range items {
			m.Push(array, item)
		}
		return newNumber(float64(m.Len(array)))
	}
	length := source.Len() + m.countEdits(source)
	for _, item := range items {
		m.addEdit(edit{parent: source, name: strconv.Itoa(length), value: item})
		length++
	}
	return newNumber(float64(length))
}

// AppendEdits appends the changes that the run has made to `this`, in order. They may point into its input.
func (m *Machine) AppendEdits(dst []Edit) []Edit {
	for i := range m.edits {
		e := &m.edits[i]
		old, exists := e.parent.Field(e.name)
		if exists {
			m.requireUnedited(old)
		}
		var text []byte
		if !e.isDelete {
			text = m.editText(e, old)
		}
		if !bytes.Equal(text, old.Raw()) {
			dst = append(dst, Edit{Path: append(m.pathTo(e.parent), e.name), Text: text})
		}
	}
	return dst
}

// requireUnedited abandons the run if it has changed anything in a value that it also copies or replaces.
func (m *Machine) requireUnedited(v jsondoc.Value) {
	for i := range m.edits {
		require(!contains(v, m.edits[i].parent))
	}
}

// editText returns the new value as JSON. As in the engine, a number that keeps its value keeps its text.
func (m *Machine) editText(e *edit, old jsondoc.Value) []byte {
	if source, ok := m.Source(e.value); ok {
		m.requireUnedited(source)
		return source.Raw()
	}
	text := m.appendValue(nil, e.value, 0)
	if e.value.Kind != Number {
		return text
	}
	isOtherSpelling := func(v jsondoc.Value) bool {
		f, ok := v.Float64()
		return ok && f == e.value.number && !bytes.Equal(v.Raw(), text)
	}
	if isOtherSpelling(old) {
		require(max(len(text), len(old.Raw())) <= exactDigitsMax)
		return old.Raw()
	}
	for i := 0; e.parent.Kind() == jsondoc.Array && i < e.parent.Len(); i++ {
		require(!isOtherSpelling(e.parent.At(i)))
	}
	return text
}

// pathTo returns the path from `this` to an object or an array in it.
func (m *Machine) pathTo(target jsondoc.Value) (path []string) {
	start, _ := target.Span()
	for v := m.sources[m.this.source-1]; !isSameSource(v, target); {
		i := sort.Search(v.Len(), func(i int) bool {
			_, end := v.At(i).Span()
			return end > start
		})
		if v.Kind() == jsondoc.Array {
			path = append(path, strconv.Itoa(i))
		} else {
			name, _ := v.Entry(i)
			path = append(path, name.Str())
		}
		v = v.At(i)
	}
	return path
}
