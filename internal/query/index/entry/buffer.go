package entry

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// A Buffer holds copies of entries, which outlive the next call of their Map. The zero value is ready to use.
type Buffer struct {
	entries []Entry
	fields  []Field
	data    []byte
	parser  jsondoc.Parser
}

// Copy returns a copy of entries that is valid until Reset. hasDynamicFields must be set unless all field names
// come from Map.Fields.
func (b *Buffer) Copy(entries []Entry, hasDynamicFields bool) []Entry {
	firstEntry := len(b.entries)
	for _, e := range entries {
		firstField := len(b.fields)
		b.fields = append(b.fields, e.Fields...)
		e.Fields = slices.Clip(b.fields[firstField:])
		for i := range e.Fields {
			b.detach(&e.Fields[i], hasDynamicFields)
		}
		b.entries = append(b.entries, e)
	}
	return slices.Clip(b.entries[firstEntry:])
}

// detach replaces all that f shares with its map or its document.
func (b *Buffer) detach(f *Field, isDynamic bool) {
	f.Value = b.copyValue(f.Value)
	f.ExtraValues = slices.Clone(f.ExtraValues)
	for i, v := range f.ExtraValues {
		f.ExtraValues[i] = b.copyValue(v)
	}
	if isDynamic {
		f.Name = strings.Clone(f.Name)
	}
	if f.Options != nil {
		f.Options = new(*f.Options)
		f.Options.Analyzer = strings.Clone(f.Options.Analyzer)
	}
}

func (b *Buffer) copyValue(v jsondoc.Value) jsondoc.Value {
	start := len(b.data)
	b.data = b.parser.AppendValue(b.data, v)
	return jsondoc.Doc(b.data[start:]).Root()
}

// Bytes returns the approximate memory of the copies.
func (b *Buffer) Bytes() int { return len(b.data) + (len(b.entries)+len(b.fields))*FieldBytes }

// Reset invalidates the copies, and keeps their memory for the next ones.
func (b *Buffer) Reset() { b.entries, b.fields, b.data = b.entries[:0], b.fields[:0], b.data[:0] }

// CopyBytes returns about the memory that a Buffer needs for entries.
func CopyBytes(entries []Entry) (n int) {
	for _, e := range entries {
		n += (1 + len(e.Fields)) * FieldBytes
		for i := range e.Fields {
			n += len(e.Fields[i].Value.Raw())
			for _, v := range e.Fields[i].ExtraValues {
				n += len(v.Raw())
			}
		}
	}
	return n
}
