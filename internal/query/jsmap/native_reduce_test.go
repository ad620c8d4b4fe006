package jsmap_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry/entrytest"
	"github.com/rookerydb/rookery/internal/query/jsmap"
)

func compileReduce(t testing.TB, text string) *jsmap.Reduce {
	t.Helper()
	reducer, err := jsmap.CompileReduce(newEngine(t), nil, text, nil, jsmap.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return reducer
}

// The fast path produces the same keys and results as the engine, and is not used for reduces
// outside its subset.
func TestReduce_FastPathMatchesEngine(t *testing.T) {
	for _, text := range []string{
		`groupBy(x => x.a).aggregate(g => ({ a: g.key, b: g.values.reduce((a, v) => a + v.b, 0) }))`,
		`groupBy(x => ({ a: x.a, 'c': x.c.a })).aggregate(g => { return { a: g.key.a, c: g.key.c, b: g.values.reduce((sum, x) => sum + x.b, 0.5) }; });`,
		"groupBy(function (x) { return x.a; }).aggregate(function (g) { return {\n a: g.key\n b: g.values.reduce((a, v) => a + v.b, 0) }; })",
		`groupBy(x => x.a).aggregate(g => ({ a: g.key, b: g.values.length }))`,
		`groupBy(x => x.a).aggregate(g => ({ a: g.key, b: g.values.reduce((a, v) => a + v.b * 2, 0) }))`,
		`groupBy(x => x.a).aggregate(g => ({ a: g.key, b: g.values.reduce((a, v) => v.b, 0) }))`,
		`groupBy(x => x.a).aggregate(g => ({ a: g.key, b: g.values.reduce((a, v) => a + v.b, 0) / 2 }))`,
		`groupBy(x => x.a + 1).aggregate(g => ({ a: g.key }))`,
		`groupBy(x => ({ a: x.a })).aggregate(g => ({ a: g.key }))`,
		`groupBy(x => [x.a, x.c]).aggregate(g => ({ a: g.key[0], c: g.key[1] }))`,
	} {
		fast, slow := compileReduce(t, text), compileReduce(t, text)
		if !jsmap.DisableReduceFastPath(slow) {
			t.Errorf("%s has no fast path, want one", text)
		}
		rapid.Check(t, func(rt *rapid.T) {
			c := entrytest.Case{}
			for i := range rapid.IntRange(1, 5).Draw(rt, "rows") {
				row := drawObject(rt, 2)
				if rapid.Bool().Draw(rt, "plain") { // a typical row
					row = fmt.Sprintf(`{"a":%d,"b":%v}`, rapid.IntRange(0, 2).Draw(rt, "a"), float64(rapid.IntRange(-5000, 5000).Draw(rt, "b"))/100)
				}
				c.Items = append(c.Items, [2]string{fmt.Sprint(i), row})
			}
			got, want := entrytest.RunReduce(t, fast, c), entrytest.RunReduce(t, slow, c)
			if got != want {
				rt.Fatalf("%s of %s\ngot  %s\nwant %s", text, c.Items, got, want)
			}
		})
	}
	for _, text := range []string{
		`groupBy(x => new Date(x.a)).aggregate(g => ({ a: g.key }))`,
		`groupBy(x => x.a).aggregate(g => ({ a: g.key })); output(1)`,
	} {
		if jsmap.DisableReduceFastPath(compileReduce(t, text)) {
			t.Errorf("%s must not use the fast path", text)
		}
	}
}

// Each row is passed to the engine as an argument, so the engine must accept many.
func TestReduce_AcceptsManyRows(t *testing.T) {
	reducer := compileReduce(t, `groupBy(x => x.a).aggregate(g => ({ a: g.key, n: g.values.length }))`)
	const n = 5000
	rows := make([]jsondoc.Value, n)
	for i := range rows {
		rows[i] = entrytest.Parse(t, `{"a":1}`).Root()
	}
	got, err := reducer.Reduce(t.Context(), nil, rows)
	if want := fmt.Sprintf(`{"a":1,"n":%d}`, n); err != nil || string(jsondoc.Doc(got).Text()) != want {
		t.Errorf("got %s, %v; want %s", jsondoc.Doc(got).Text(), err, want)
	}
}

// Each case compiles its own maps, and then the same reduce, which has the fields a and n. The
// second argument of wantError is part of the expected error text, or "<nil>" for success.
func TestCompileReduce_RequiresSameFieldsAsMaps(t *testing.T) {
	engine := newEngine(t)
	wantError := func(text, want string) {
		t.Helper()
		maps, err := jsmap.Compile(engine, nil, text, jsmap.Options{})
		if err != nil {
			t.Fatal(err)
		}
		_, err = jsmap.CompileReduce(engine, nil, `groupBy(x => x.a).aggregate(g => ({ a: g.key, n: 1 }))`, maps, jsmap.Options{})
		if got := fmt.Sprint(err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
	wantError(`map('C', x => ({ n: 1, a: x.a }))`, "<nil>")
	wantError(`map('C', x => ({ a: x.a }))`, "the results have 'n'")
	wantError(`map('C', x => ({ n: 1, a: x.a })); map('D', x => { return { n: 1, a: x.a, b: 1 }; })`, "the results lack 'b'")
	// Only running the map could show whether b is a field, so the fields are not compared.
	wantError(`map('C', x => { const all = x.l.map(l => ({ b: l })); return { a: all.length, n: 1 }; })`, "<nil>")
}

// The analysis of a definition (static_analysis.go) runs before the engine has parsed it, so it
// must cope with unclosed brackets. Each truncated text gives an error, not a panic.
func TestCompile_RejectsTruncatedDefinitions(t *testing.T) {
	const mapText = `map('C', x => { return { a: x.a, 'n': [1], ...x.b }; })`
	const reduceText = `groupBy(x => x.a).aggregate(g => ({ a: g.key, 'n': g.values.reduce((a, v) => a + v.n, 0) }))`
	engine := newEngine(t)
	for n := range len(mapText) {
		if _, err := jsmap.Compile(engine, nil, mapText[:n], jsmap.Options{}); err == nil {
			t.Errorf("Compile(%q) succeeded, want an error", mapText[:n])
		}
	}
	for n := strings.Index(reduceText, "(g =>") + 1; n < len(reduceText); n++ {
		if _, err := jsmap.CompileReduce(engine, nil, reduceText[:n], nil, jsmap.Options{}); err == nil {
			t.Errorf("CompileReduce(%q) succeeded, want an error", reduceText[:n])
		}
	}
}
