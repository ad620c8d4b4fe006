package script_test

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/script"
)

// grammar describes random programs. Each symbol in angle brackets is replaced by one of its
// productions. The symbols are s for a statement, l for an assignment target, v for a variable, n
// for a property name and e for an expression.
var grammar = map[string][]string{
	"s": {
		"<l> = <e>;", "let <v> = <e>;", "delete this.<n>;", "if (<e>) { <s> } else { <s> }", "for (let i = 0; i < 5; i++) { <s> }",
		"while (<e>) { <s> }", "try { <s> } catch (x) { <s> } finally { <s> }", "for (const k in <e>) { <s> }", "<s> <s>",
		"throw <e>;", "output(<e>);", "for (const k of <e>) { <s> }", "function f() { <s> } f();", "label: for (;;) { <s> break label; }",
	},
	"l": {"this.<n>", "this.<n>.<n>", "this.<n>[<e>]", "args.<n>", "globalThis.<n>", "this[<e>]", "Object.prototype.<n>"},
	"v": {"a", "b", "c"},
	"n": {"a", "b", "list", "length", "toString", "constructor", "__proto__", "0", "x y"},
	"e": {
		"this.<n>", "this", "args.<n>", "1", "-1.5", "1e308", "2n ** 64n", "'s'", "null", "undefined", "[<e>, <e>]", "{ a: <e>, [<e>]: 1 }", "(<e>) + (<e>)",
		"(<e>).<n>", "Array(<e>)", "this.list.map((x) => <e>)", "[...<e>]", "String(<e>)", "JSON.stringify(<e>)", "JSON.parse(<e>)", "new Proxy(<e>, {})",
		"(() => <e>)()", "/(a+)+b/.test(<e>)", "'ab'.repeat(<e>)", "Object.keys(<e>)", "Object.freeze(<e>)", "Reflect.ownKeys(<e>)", "new Date(<e>)",
		"function* () { yield <e> }", "async () => { await <e> }", "new Map([[<e>, <e>]])", "this.list.splice(<e>, <e>)", "this.list.sort()", "Symbol(<e>)",
		"{ get a() { return <e> } }", "new Uint8Array(<e>)", "class { static x = <e> }", "Object.setPrototypeOf(<e>, <e>)", "`${<e>}`", "<e> instanceof <e>",
	},
}

// generate expands symbol randomly. depth limits the recursion: when it reaches 0, a statement is
// always an assignment, and an expression is one of the first nine productions, which contain no
// other expression. Property names that cannot follow a dot are replaced by z.
func generate(r *rand.Rand, symbol string, depth int) string {
	productions := grammar[symbol]
	production := productions[r.IntN(len(productions))]
	if depth <= 0 && symbol == "e" {
		production = productions[r.IntN(9)]
	} else if depth <= 0 && symbol == "s" {
		production = "<l> = <e>;"
	}
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(production, "<")
		b.WriteString(before)
		if !found {
			return b.String()
		}
		if len(rest) < 2 || rest[1] != '>' {
			b.WriteByte('<')
			production = rest
			continue
		}
		part := generate(r, rest[:1], depth-1)
		if rest[:1] == "n" && strings.ContainsAny(part, " 0") {
			part = "z"
		}
		b.WriteString(part)
		production = rest[2:]
	}
}

// FuzzRun checks that any program ends within its limits with valid JSON or a typed error, and does
// not affect the next run.
func FuzzRun(f *testing.F) {
	for seed := range uint64(40) {
		f.Add(seed)
	}
	e := newEngine(f, 1)
	f.Fuzz(func(t *testing.T, seed uint64) {
		source := generate(rand.New(rand.NewPCG(seed, 1)), "s", 7)
		doc := parseDoc(t, `{"a":1.0,"b":{"a":{"b":9007199254740993}},"list":[1,2.0,{"a":[]}],"length":3}`)
		got, err := runPatch(t, e, source, script.Input{Document: doc, Args: doc, Limits: script.Limits{
			Steps: 2000, Time: 2 * time.Second, MemoryBytes: 4 << 20, OutputBytes: 4096, ResultBytes: 1 << 20,
		}})
		switch {
		case err == nil:
			if d, err := jsondoc.Parse(got.Document); err != nil || string(d.Text()) != string(got.Document) {
				t.Errorf("seed %d: %s\nproduced %s (error %v), want canonical JSON", seed, source, got.Document, err)
			}
			if len(got.Document) > 1<<20+1024 {
				t.Errorf("seed %d: %s\nproduced %d bytes, want at most the result limit", seed, source, len(got.Document))
			}
		case fault.Of(err) == fault.Internal || errors.As(err, new(*script.EngineError)):
			t.Errorf("seed %d: %s\nended with %v, want no internal error", seed, source, err)
		}
		wantCleanRuntime(t, e)
	})
}
