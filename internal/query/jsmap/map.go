package jsmap

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/query/script/native"
)

// Options configures how definitions run. The zero value uses the defaults of package script.
type Options struct {
	Limits script.Limits // for each call; the server's setting Indexing.MaxStepsForScript provides Limits.Steps
}

// Map is one map(…) of a definition. It implements entry.Map.
type Map struct {
	engine  *script.Engine
	options Options
	source  entry.Source
	shape   resultShape
	native  *native.Program // fast path that handles most documents without the engine; may be nil
	program *program
	builder entryBuilder
}

var _ entry.Map = (*Map)(nil)

// Compile returns the maps in text, in order. sources holds the additional sources that they can
// call, by name. Each map is a program of its own, which runs the whole text and then picks its
// function from $maps, the list filled by map() in library.js.
//
// An invalid text gives a *CompileError, and a text that is too long gives a *script.LimitError.
func Compile(engine *script.Engine, sources map[string]string, text string, o Options) ([]entry.Map, error) {
	calls, err := findMapCalls(text)
	if err != nil {
		return nil, err
	}
	maps := make([]entry.Map, len(calls))
	for i, c := range calls {
		p, err := compile(engine, sources, text, fmt.Sprintf("const $f = $maps[%d]; return function () { return $f(this); };", i))
		if err != nil {
			return nil, err
		}
		maps[i] = &Map{
			engine: engine, options: o, source: c.source, shape: inferResultShape(c.function),
			native: compileNativeMap(sources, text, c.function), program: p,
		}
	}
	return maps, nil
}

// Source describes which items the map reads.
func (m *Map) Source() entry.Source { return m.source }

// Fields returns the field names that appear literally in the map's text.
func (m *Map) Fields() []string { return m.shape.fields }

// Dynamic reports whether entries can also have fields that Fields does not list.
func (m *Map) Dynamic() bool { return m.shape.dynamic }

// Release frees the last entries. Runtimes belong to the engine.
func (m *Map) Release() { m.builder = entryBuilder{} }

// fixedNow is the current time as definitions see it. It is always the Unix epoch, because an index
// must produce the same entries for a document at any time.
var fixedNow = time.Unix(0, 0)

// Map returns the entries for item. An error that is specific to the item is a *MapError.
func (m *Map) Map(ctx context.Context, item entry.Item, mapCtx entry.MapContext) ([]entry.Entry, error) {
	if m.native != nil {
		if entries, ok, err := m.mapNatively(item, mapCtx); ok {
			return entries, err
		}
	}
	h := host{mapCtx: mapCtx, itemID: item.ID}
	in := script.Input{Document: asDocument(item.Value), ID: item.ID, Host: &h, Limits: m.options.Limits, Now: fixedNow}
	result, err := m.engine.RunWithRetries(ctx, m.program.Program, in, nil)
	switch {
	case h.err != nil:
		return nil, h.err
	case err != nil:
		return nil, m.program.mapError(err)
	}
	return m.parseEntries(result.Returned, mapCtx)
}

// parseEntries returns the entries for the JSON text that a map has returned.
func (m *Map) parseEntries(returned []byte, mapCtx entry.MapContext) ([]entry.Entry, error) {
	fields := bytes.Count(returned, []byte(`":`)) + bytes.Count(returned, []byte("{"))
	if err := mapCtx.Reserve(4*len(returned) + fields*entry.FieldBytes); err != nil {
		return nil, err
	}
	return m.builder.build(returned)
}

// entryBuilder converts the return value of a map to entries. Its memory is reused for the next
// item.
type entryBuilder struct {
	parser  jsondoc.Parser
	doc     []byte
	entries []entry.Entry
	fields  []entry.Field
	names   map[string]string // interned field names, to avoid allocations

	// These fields serve mapNatively.
	machine    native.Machine
	text       []byte
	mapCtx     entry.MapContext
	reserveErr error
}

// internedNamesMax limits entryBuilder.names, because definitions can compute field names.
const internedNamesMax = 1024

// errNotEntries reports that a map returned something other than entries.
var errNotEntries = errors.New("a map must return an object with fields, or an array of such objects")

// build returns the entries for the return value of a map, which is JSON text, or empty if the map
// returned nothing. The entries are valid until b is used again.
func (b *entryBuilder) build(returned []byte) ([]entry.Entry, error) {
	b.entries, b.fields = b.entries[:0], b.fields[:0]
	if len(returned) == 0 {
		return nil, nil
	}
	var err error
	if b.doc, err = b.parser.Append(b.doc[:0], returned); err != nil {
		return nil, &MapError{Msg: err.Error(), cause: err}
	}
	if err := b.add(jsondoc.Doc(b.doc).Root()); err != nil {
		return nil, &MapError{Msg: err.Error(), cause: err}
	}
	return b.entries, nil
}

// add adds the entries in v, which is an object, an array of them, or null.
func (b *entryBuilder) add(v jsondoc.Value) error {
	switch v.Kind() {
	case jsondoc.Null:
		return nil
	case jsondoc.Array:
		for i := range v.Len() {
			if err := b.add(v.At(i)); err != nil {
				return err
			}
		}
		return nil
	case jsondoc.Object:
		return b.addEntry(v)
	default:
		return errNotEntries
	}
}

// addEntry adds an entry with the fields of v.
func (b *entryBuilder) addEntry(v jsondoc.Value) error {
	v, entryAnnots, err := unwrap(v)
	if err != nil {
		return err
	}
	if v.Kind() != jsondoc.Object {
		return errNotEntries
	}
	start := len(b.fields)
	for i := range v.Len() {
		name, value := v.Entry(i)
		if string(name.Raw()) == `"_"` {
			if err := b.addDynamicFields(start, value); err != nil {
				return err
			}
			continue
		}
		value, fieldAnnots, err := unwrap(value)
		if err != nil {
			return err
		}
		f := fieldAnnots.field(b.internName(name), value)
		if fieldAnnots.name != "" {
			f.Name = fieldAnnots.name
		}
		b.addField(start, f)
	}
	b.entries = append(b.entries, entry.Entry{Fields: b.fields[start:len(b.fields):len(b.fields)], Boost: entryAnnots.boost})
	return nil
}

func (b *entryBuilder) internName(v jsondoc.Value) string {
	var buf [64]byte
	raw := v.Bytes(buf[:0])
	if name, ok := b.names[string(raw)]; ok {
		return name
	}
	name := string(raw)
	if b.names == nil {
		b.names = map[string]string{}
	}
	if len(b.names) < internedNamesMax {
		b.names[name] = name
	}
	return name
}
