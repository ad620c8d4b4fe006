package script_test

import (
	"context"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/script"
)

func insert(source string, list []script.Insertion) string {
	var w strings.Builder
	at := 0
	for _, x := range list {
		w.WriteString(source[at:x.Off] + x.Text)
		at = x.Off
	}
	return w.String() + source[at:]
}

func TestOptionalChains(t *testing.T) {
	f := func(source, want string) {
		t.Helper()
		if got := insert(source, script.OptionalChains(source)); got != want {
			t.Errorf("%s\n got %s\nwant %s", source, got, want)
		}
	}
	f("o.Address.City", "o?.Address?.City")
	f("o.Lines.map(l => l.Price * l.Count).reduce((a, b) => a + b, 0)", "o?.Lines?.map(l => l?.Price * l?.Count)?.reduce((a, b) => a + b, 0)")
	f("o['a'][0].b", "o?.['a']?.[0]?.b")
	f("a?.b?.[0].c", "a?.b?.[0]?.c")
	// Assignment targets stay unchanged, including the accesses that lead to them, as JavaScript
	// requires.
	f("o.a.b = p.c.d", "o.a.b = p?.c?.d")
	f("o[p.q].b += 1; r.s == 2", "o[p?.q].b += 1; r?.s == 2")
	f("o.n++; ++o.n; o.n + +o.m", "o.n++; ++o.n; o?.n + +o?.m")
	f("x = o.a\n++o.b", "x = o?.a\n++o.b")
	f("new Date(o.At).getTime() - new a.B().c", "new Date(o?.At).getTime() - new a.B().c")
	f("o.tag`x${o.y.z}`", "o.tag`x${o?.y?.z}`")
	f("`${o.a.b} ${`${c.d}`}`.length", "`${o?.a?.b} ${`${c?.d}`}`?.length")
	// Brackets that are not member accesses.
	f("const [a, b] = o.c; for (const x of [1, 2]) [x.y].push(1)", "const [a, b] = o?.c; for (const x of [1, 2]) [x?.y]?.push(1)")
	f("if (o.a) [1].map(f)", "if (o?.a) [1]?.map(f)")
	f("return [o.a, { b: o.b }]", "return [o?.a, { b: o?.b }]")
	// Strings, numbers, regular expressions and comments.
	f(`'a.b' + "c.d" + 1.5.toFixed(1) + 1..x + .5 + 1e-5.x // e.f`, `'a.b' + "c.d" + 1.5?.toFixed(1) + 1.?.x + .5 + 1e-5.x // e.f`)
	f("a.b / c.d / /[/.]x.y/g.exec(s).index /* z.z */", "a?.b / c?.d / /[/.]x.y/g?.exec(s)?.index /* z.z */")
	f("{ ...o.a, b: x ? .5 : y.z }", "{ ...o?.a, b: x ? .5 : y?.z }")
	f("function f() { return 1 }\n[f.a]", "function f() { return 1 }\n[f?.a]")
	f("(o.a).b", "(o?.a)?.b")
}

// If all members exist, the original and the rewritten source give the same result.
func TestOptionalChains_PreserveResults(t *testing.T) {
	e := newEngine(t, 1)
	in := script.Input{Document: parse(t, order())}
	for _, source := range []string{
		"const s = {}; for (const l of this.Lines) { s[l.Product] = (s[l.Product] || 0) + l.Quantity } return s",
		"let i = 0; while (i < this.Lines.length) i++; return [i, this.Lines[i - 1].Product.split('/')[1]]",
		"const { City, Country = 'x' } = this.ShipTo; return `${City.toUpperCase()} ${Country.replace(/[aeiou]/g, '')}`",
		"this.ShipTo.Location.Latitude += 1; delete this.Lines; return this.ShipTo.Location",
		"class A { #n = 1; n() { return this.#n } static of(x) { return new A().n() + x } } return A.of(2)",
		"return Object.entries(this.ShipTo).filter(([k]) => k.length > 4).map(([, v]) => v)",
		"label: for (const a of [1, 2]) { for (const b of [1, 2]) if (b > a) continue label; } return /a.b/.test('acb') ? 1 : 2",
	} {
		var texts [2]string
		for i, s := range []string{source, insert(source, script.OptionalChains(source))} {
			p, err := e.Compile(s, script.PatchBody)
			if err != nil {
				t.Fatalf("%s: %v", s, err)
			}
			result, err := e.Run(context.Background(), p, in)
			if err != nil {
				t.Fatalf("%s: %v", s, err)
			}
			texts[i] = string(result.Returned)
		}
		if texts[0] != texts[1] {
			t.Errorf("%s\n got %s\nwant %s", source, texts[1], texts[0])
		}
	}
}

func FuzzOptionalChains(f *testing.F) {
	f.Add("o.a[`${b.c}`].d = /x/.y")
	f.Add("1..x ?. .5 }{ `${")
	f.Fuzz(func(t *testing.T, source string) {
		last := -1
		for _, x := range script.OptionalChains(source) {
			if x.Off <= last || x.Off >= len(source) || source[x.Off] != '.' && source[x.Off] != '[' {
				t.Fatalf("insertion at offset %d of %q, want ascending offsets, each at a dot or a bracket", x.Off, source)
			}
			last = x.Off
		}
	})
}
