package jsmap

import (
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/javascript"
	"github.com/rookerydb/rookery/internal/query/script/native"
)

// compileNative compiles the function that some tokens of text form. It returns nil if that needs the engine, or if
// other code might redefine a global name that it uses.
func compileNative(sources map[string]string, text string, function []javascript.Token) *native.Program {
	if len(function) == 0 {
		return nil
	}
	last := function[len(function)-1]
	start, end := function[0].Off, last.Off+len(last.Text)
	rewritten := rewrite(text[start:end])
	p := native.CompileFunction(rewritten.Text())
	if p == nil || len(p.Globals()) == 0 {
		return p
	}
	for _, other := range slices.AppendSeq([]string{text[:start] + "0" + text[end:]}, maps.Values(sources)) {
		if slices.ContainsFunc(javascript.Tokens(other), func(t javascript.Token) bool { return slices.Contains(p.Globals(), t.Text) }) {
			return nil
		}
	}
	return p
}

// compileNativeMap is like compileNative, but leaves computing with the dates of timeSeries.map to the engine.
func compileNativeMap(sources map[string]string, text string, function []javascript.Token) *native.Program {
	if p := compileNative(sources, text, function); p != nil && (p.Class() == native.Selection || !strings.Contains(text, "timeSeries")) {
		return p
	}
	return nil
}

// mapNatively is Map without the engine. ok is false if the item needs the engine.
func (m *Map) mapNatively(item entry.Item, mapCtx entry.MapContext) (_ []entry.Entry, ok bool, err error) {
	b := &m.builder
	o := native.Options{StepsMax: m.options.Limits.NativeSteps(), IsLinear: m.native.Class() == native.Selection}
	if o.IsLinear {
		o.Reserve = b
	}
	b.mapCtx, b.reserveErr = mapCtx, nil
	hasEntries := false
	ok = b.machine.Try(o, func() {
		result := b.machine.Call(m.native, native.Value{}, b.machine.Document(item.Value, item.ID))
		if hasEntries = b.buildDirectly(result, o.IsLinear); !hasEntries {
			b.text = b.machine.AppendJSON(b.text[:0], result)
		}
	})
	switch {
	case b.reserveErr != nil:
		return nil, true, b.reserveErr
	case !ok || hasEntries:
		return b.entries, ok, nil
	}
	entries, err := m.parseEntries(b.text, mapCtx)
	return entries, true, err
}

// Reserve reports whether the current item may use more memory.
func (b *entryBuilder) Reserve(bytes int) bool {
	if b.reserveErr == nil {
		b.reserveErr = b.mapCtx.Reserve(bytes)
	}
	return b.reserveErr == nil
}

// buildDirectly builds the entries for a result without printing it, and reports whether that was possible. Only
// a selection may have arrays and objects as values, because it does not look for annotations in them.
func (b *entryBuilder) buildDirectly(result native.Value, isSelection bool) bool {
	b.entries, b.fields, b.doc = b.entries[:0], b.fields[:0], b.doc[:0]
	if result.Kind != native.Array {
		return result.Kind <= native.Null || b.addDirectly(result, isSelection)
	}
	for i := range b.machine.Len(result) {
		if !b.addDirectly(b.machine.At(result, i), isSelection) {
			return false
		}
	}
	return true
}

func (b *entryBuilder) addDirectly(object native.Value, isSelection bool) bool {
	if _, isCopy := b.machine.Source(object); isCopy || object.Kind != native.Object {
		return false
	}
	names, values := b.machine.Properties(object)
	if len(b.entries) > 0 && !b.Reserve(len(names)*entry.FieldBytes+entry.FieldBytes/2) {
		return false
	}
	start := len(b.fields)
	for i, v := range values {
		value, isCopy := b.machine.Source(v)
		switch {
		case names[i] == "_", names[i][0] == '$', v.Kind > native.String && (!isCopy || !isSelection):
			return false
		case v.Kind == native.Undefined:
			continue
		case !isCopy:
			b.text = b.machine.AppendJSON(b.text[:0], v)
			b.doc, value = appendScalar(b.doc, b.text)
		}
		b.fields = append(b.fields, entry.Field{Name: names[i], Value: value})
	}
	b.entries = append(b.entries, entry.Entry{Fields: slices.Clip(b.fields[start:])})
	return true
}

// appendScalar appends a document with the given canonical text, and returns its root.
func appendScalar(dst, text []byte) ([]byte, jsondoc.Value) {
	start := len(dst)
	dst = jsondoc.AppendScalar(dst, text)
	return dst, jsondoc.Doc(dst[start:]).Root()
}
