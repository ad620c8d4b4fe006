package jsmap

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/javascript"
	"github.com/rookerydb/rookery/internal/query/script"
)

// Reduce is a compiled groupBy(…).aggregate(…), which combines the rows with one key into a single
// row. It implements reduce.Function, and is not safe for concurrent use.
type Reduce struct {
	engine        *script.Engine
	options       Options
	shape         resultShape
	native        *nativeReduce // fast path that handles most rows without the engine; may be nil
	text          []byte
	keyProgram    *program
	reduceProgram *program
	parser        jsondoc.Parser
}

// CompileReduce compiles a reduce. sources is as for Compile. maps are the maps whose rows it will
// reduce. The results must have the same fields as those rows, because they are reduced again. That
// is checked as far as the fields appear literally in the texts.
//
// The text is compiled to two programs: one returns the key of a row, and the other reduces rows.
// Both take their functions from $groups, where groupBy(…).aggregate(…) of library.js records them.
func CompileReduce(engine *script.Engine, sources map[string]string, text string, maps []entry.Map, o Options) (*Reduce, error) {
	tokens := javascript.Tokens(text)
	aggregateIndex := slices.IndexFunc(tokens, func(t javascript.Token) bool { return t.Kind == javascript.Name && t.Text == "aggregate" })
	if aggregateIndex < 0 || !slices.ContainsFunc(tokens[:aggregateIndex], func(t javascript.Token) bool { return t.Text == "groupBy" }) {
		return nil, newCompileError(text, 0, "a reduce needs groupBy and aggregate",
			"write groupBy(x => x.Key).aggregate(g => ({ Key: g.key, … }))")
	}
	r := &Reduce{engine: engine, options: o, shape: inferResultShape(tokens[aggregateIndex+1:])}
	for _, m := range maps {
		if m, ok := m.(*Map); ok {
			if err := r.shape.checkSameFields(text, tokens[aggregateIndex].Off, m.shape); err != nil {
				return nil, err
			}
		}
	}
	var err error
	if r.keyProgram, err = compile(engine, sources, text,
		keyPrelude+"const $f = $groups[0].key; return function () { return $key($f(this)); };"); err != nil {
		return nil, err
	}
	epilogue := keyPrelude +
		"const $g = $groups[0]; return function (args, ...values) { return $g.reduce({ key: $key($g.key(values[0])), values }); };"
	if r.reduceProgram, err = compile(engine, sources, text, epilogue); err != nil {
		return nil, err
	}
	r.native = compileNativeReduce(sources, text, o.Limits)
	return r, nil
}

// Fields returns the result fields that appear literally in the text.
func (r *Reduce) Fields() []string { return r.shape.fields }

// keyPrelude defines $key, which replaces undefined with null in a key. JSON omits undefined
// properties, and AppendKey keeps only the values of an object. Without $key, the keys {A: 1, B:
// undefined} and {A: undefined, B: 1} would therefore both become the single value 1. Also, the key
// of a group that mixes null and undefined would depend on the order of its rows.
const keyPrelude = "const $key = k => { if (k === undefined) return null; if (typeof k === 'object') for (const " +
	"n in k) if (k[n] === undefined) k[n] = null; return k; };"

// AppendKey appends the values that form the key of row: the result of the groupBy function or, if
// that is an object, the value of each of its properties.
func (r *Reduce) AppendKey(dst []jsondoc.Value, row jsondoc.Value) ([]jsondoc.Value, error) {
	if r.native != nil {
		if keys, ok := r.native.appendKey(dst, row); ok {
			return keys, nil
		}
	}
	in := script.Input{Document: asDocument(row), Host: &host{}, Limits: r.options.Limits, Now: fixedNow}
	result, err := r.engine.RunWithRetries(context.Background(), r.keyProgram.Program, in, nil)
	if err != nil {
		return dst, r.keyProgram.mapError(err)
	}
	if result.Returned == nil {
		return append(dst, jsondoc.Value{}), nil
	}
	key, err := jsondoc.Parse(result.Returned)
	if err != nil {
		return dst, &MapError{Msg: err.Error(), cause: err}
	}
	if key.Root().Kind() != jsondoc.Object {
		return append(dst, key.Root()), nil
	}
	return slices.AppendSeq(dst, key.Root().Items()), nil
}

// Reduce reduces rows that have the same key, and appends the result to dst as a document.
func (r *Reduce) Reduce(ctx context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error) {
	if r.native != nil {
		var ok bool
		if r.text, ok = r.native.appendResult(r.text[:0], rows); ok {
			return r.appendDocument(dst, r.text)
		}
	}
	in := script.Input{Host: &host{}, Limits: r.options.Limits, Now: fixedNow, ExtraArgs: make([]script.Value, len(rows))}
	for i, row := range rows {
		in.ExtraArgs[i].Doc = asDocument(row)
	}
	result, err := r.engine.RunWithRetries(ctx, r.reduceProgram.Program, in, nil)
	if err != nil {
		return dst, r.reduceProgram.mapError(err)
	}
	if len(result.Returned) == 0 || result.Returned[0] != '{' {
		return dst, &MapError{Msg: "aggregate must return an object with fields"}
	}
	return r.appendDocument(dst, result.Returned)
}

func (r *Reduce) appendDocument(dst, text []byte) ([]byte, error) {
	out, err := r.parser.Append(dst, text)
	if err != nil {
		return dst, &MapError{Msg: err.Error(), cause: err}
	}
	return out, nil
}
