package jsmap_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/index/entry/entrytest"
	"github.com/rookerydb/rookery/internal/query/jsmap"
)

// The fast path produces the same entries as the engine for any document, and is not used for maps
// outside its subset.
func TestMap_FastPathMatchesEngine(t *testing.T) {
	engine := newEngine(t)
	for _, text := range []string{
		`map('C', x => ({ a: x.a, b: x.b.c, 'd e': x.b.a.b, k: 7, s: 'text' }))`,
		`map('C', function (x) { return { a: x.a.length, b: x.b, t: true }; })`,
		`map('C', (x) => { return { a: x?.a?.b, whole: x.c } })`,
		`map('C', x => x.a.map(y => ({ a: y.a, b: x.b, c: y.b.c })))`,
		"map('C', x => ({\n  a: x.a\n  b: x.b,\n}))",
		`map('C', x => ({ a: x.a + 1 }))`,
		`map('C', x => ({ a: x.a || 1 }))`,
		`map('C', x => ({ a: x['b'] }))`,
		`map('C', x => x.a.map(y => { return { a: y.a } }))`,
		`map('C', x => x.a.filter(y => ({ a: y.a })))`,
		`map('C', x => ({ _: x.a, b: x.b }))`,
		`map('C', x => ({ a: { $value: x.a, $boost: 2 }, b: [x.b] }))`,
	} {
		fast, slow := compileFirstMap(t, text), compileFirstMap(t, text)
		if !jsmap.DisableFastPath(slow) {
			t.Errorf("%s has no fast path, want one", text)
		}
		rapid.Check(t, func(rt *rapid.T) {
			c := entrytest.Case{Items: [][2]string{{"c/1", drawObject(rt, 3)}}}
			got, want := entrytest.RunMap(t, fast, c), entrytest.RunMap(t, slow, c)
			if got != want {
				rt.Fatalf("%s of %s\ngot  %s\nwant %s", text, c.Items[0][1], got, want)
			}
		})
	}
	for _, text := range []string{
		`map('C', x => ({ a: y.a }))`, `map('C', x => ({ a: x.toString }))`,
		`map('C', x => ({ ...x.a }))`, `map('C', x => ({ a: x.a() }))`, "map('C', function (x) { return\n { a: x.a } })",
		`map('C', x => ({ a: x.a, a: x.b }))`, `const id = x => 1; map('C', x => ({ a: id(x) }))`,
	} {
		maps, err := jsmap.Compile(engine, nil, text, jsmap.Options{})
		if err == nil && jsmap.DisableFastPath(maps[0]) {
			t.Errorf("%s must not use the fast path", text)
		}
	}
}

// drawObject returns an object with a few fields of any kind, named like the fields that the maps
// above read.
func drawObject(rt *rapid.T, depth int) string {
	var fields []string
	for _, name := range []string{"a", "b", "c"} {
		if rapid.Bool().Draw(rt, "has "+name) {
			fields = append(fields, fmt.Sprintf("%q:%s", name, drawValue(rt, depth-1)))
		}
	}
	return "{" + strings.Join(fields, ",") + "}"
}

// drawValue returns a JSON value that is nested at most depth levels deep. The kinds 0 to 4 are
// scalars, 5 and 6 are objects, and 7 and 8 are arrays.
func drawValue(rt *rapid.T, depth int) string {
	kinds := 9
	if depth <= 0 {
		kinds = 5
	}
	switch kind := rapid.IntRange(0, kinds-1).Draw(rt, "kind"); kind {
	case 5, 6:
		return drawObject(rt, depth)
	case 7, 8:
		items := make([]string, rapid.IntRange(0, 3).Draw(rt, "items"))
		for i := range items {
			items[i] = drawValue(rt, depth-1)
		}
		return "[" + strings.Join(items, ",") + "]"
	default:
		return []string{"null", "true", "7", "0.5", `"text"`}[kind]
	}
}
