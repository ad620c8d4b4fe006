package jsmap_test

import (
	"flag"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/entry/entrytest"
	"github.com/rookerydb/rookery/internal/query/jsmap"
	"github.com/rookerydb/rookery/internal/query/script"
)

var _ = flag.Bool("update", false, "rewrite the expected results in testdata; review the diff afterwards")

// additionalSources are available to the definitions of all test cases.
var additionalSources = map[string]string{
	"Names":   "function shout(s) {\n  return s.name.toUpperCase() + '!';\n}",
	"Recurse": "function all(x) { return x ? [x.n].concat((x.children || []).flatMap(all)) : []; }\nfunction city(u) { return load(u.city, 'Cities').name }",
}

func newEngine(t testing.TB) *script.Engine {
	t.Helper()
	e := script.New(script.Options{RuntimesMax: 1})
	t.Cleanup(e.Close)
	return e
}

// TestCompile_Scripts runs the cases in testdata/map_*.txt. For each map, the expected result has a
// line with the items that it reads (entry.Source) and its fields, followed by its entries. With
// the flag -update, which package entrytest looks up, the test rewrites the expected results.
func TestCompile_Scripts(t *testing.T) {
	engine := newEngine(t)
	entrytest.Run(t, "testdata/map_*.txt", func(t testing.TB, c entrytest.Case) string {
		t.Helper()
		maps, err := jsmap.Compile(engine, additionalSources, c.Definition, jsmap.Options{})
		if err != nil {
			return "error: " + err.Error()
		}
		var b strings.Builder
		for _, m := range maps {
			fmt.Fprintf(&b, "%v %v", m.Source(), m.Fields())
			if m.Dynamic() {
				b.WriteString(" and others")
			}
			b.WriteString("\n" + entrytest.RunMap(t, m, c))
		}
		return b.String()
	})
}

// TestCompileReduce_Scripts runs the cases in testdata/reduce_*.txt. The expected result has a line
// with the fields of the reduce, followed by its results.
func TestCompileReduce_Scripts(t *testing.T) {
	engine := newEngine(t)
	entrytest.Run(t, "testdata/reduce_*.txt", func(t testing.TB, c entrytest.Case) string {
		t.Helper()
		reducer, err := jsmap.CompileReduce(engine, additionalSources, c.Definition, nil, jsmap.Options{})
		if err != nil {
			return "error: " + err.Error()
		}
		return fmt.Sprintln(reducer.Fields()) + entrytest.RunReduce(t, reducer, c)
	})
}

func compileFirstMap(t testing.TB, text string) entry.Map {
	t.Helper()
	maps, err := jsmap.Compile(newEngine(t), additionalSources, text, jsmap.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return maps[0]
}
