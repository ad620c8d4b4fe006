package script_test

import (
	"context"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/script"
)

func applyInsertions(source string, list []script.Insertion) string {
	var w strings.Builder
	copied := 0
	for _, insertion := range list {
		w.WriteString(source[copied:insertion.Off] + insertion.Text)
		copied = insertion.Off
	}
	return w.String() + source[copied:]
}

func TestOptionalChains_RewriteReadsButNotAssignments(t *testing.T) {
	wantRewritten := func(source, want string) {
		t.Helper()
		if got := applyInsertions(source, script.OptionalChains(source)); got != want {
			t.Errorf("%s\n got %s\nwant %s", source, got, want)
		}
	}
	wantRewritten("o.Address.City", "o?.Address?.City")
	wantRewritten("o.Lines.map(l => l.Price * l.Count).reduce((a, b) => a + b, 0)", "o?.Lines?.map(l => l?.Price * l?.Count)?.reduce((a, b) => a + b, 0)")
	wantRewritten("o['a'][0].b", "o?.['a']?.[0]?.b")
	wantRewritten("a?.b?.[0].c", "a?.b?.[0]?.c")
	// JavaScript does not allow optional chains in assignment targets, including the accesses that
	// lead to them, nor after the keyword `new` or before a tagged template. These stay unchanged.
	wantRewritten("o.a.b = p.c.d", "o.a.b = p?.c?.d")
	wantRewritten("o[p.q].b += 1; r.s == 2", "o[p?.q].b += 1; r?.s == 2")
	wantRewritten("o.n++; ++o.n; o.n + +o.m", "o.n++; ++o.n; o?.n + +o?.m")
	wantRewritten("x = o.a\n++o.b", "x = o?.a\n++o.b")
	wantRewritten("new Date(o.At).getTime() - new a.B().c", "new Date(o?.At).getTime() - new a.B().c")
	wantRewritten("o.tag`x${o.y.z}`", "o.tag`x${o?.y?.z}`")
	wantRewritten("`${o.a.b} ${`${c.d}`}`.length", "`${o?.a?.b} ${`${c?.d}`}`?.length")
	// Brackets that are not member accesses.
	wantRewritten("const [a, b] = o.c; for (const x of [1, 2]) [x.y].push(1)", "const [a, b] = o?.c; for (const x of [1, 2]) [x?.y]?.push(1)")
	wantRewritten("if (o.a) [1].map(f)", "if (o?.a) [1]?.map(f)")
	wantRewritten("return [o.a, { b: o.b }]", "return [o?.a, { b: o?.b }]")
	// Strings, numbers, regular expressions and comments.
	wantRewritten(`'a.b' + "c.d" + 1.5.toFixed(1) + 1..x + .5 + 1e-5.x // e.f`, `'a.b' + "c.d" + 1.5?.toFixed(1) + 1.?.x + .5 + 1e-5.x // e.f`)
	wantRewritten("a.b / c.d / /[/.]x.y/g.exec(s).index /* z.z */", "a?.b / c?.d / /[/.]x.y/g?.exec(s)?.index /* z.z */")
	wantRewritten("{ ...o.a, b: x ? .5 : y.z }", "{ ...o?.a, b: x ? .5 : y?.z }")
	wantRewritten("function f() { return 1 }\n[f.a]", "function f() { return 1 }\n[f?.a]")
	wantRewritten("(o.a).b", "(o?.a)?.b")
}

// Each source accesses only members that exist, and must give the same result whether or not the
// test first applies OptionalChains to it. The sources are compiled as a Function, because Compile
// would apply OptionalChains to a PatchBody itself.
func TestOptionalChains_PreserveResults(t *testing.T) {
	e := newEngine(t, 1)
	in := script.Input{Document: parseDoc(t, orderJSON())}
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
		for i, s := range []string{source, applyInsertions(source, script.OptionalChains(source))} {
			p, err := e.Compile(s, script.Function)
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
		for _, insertion := range script.OptionalChains(source) {
			if insertion.Off <= last || insertion.Off >= len(source) || source[insertion.Off] != '.' && source[insertion.Off] != '[' {
				t.Fatalf("insertion at offset %d of %q, want ascending offsets, each at a dot or a bracket", insertion.Off, source)
			}
			last = insertion.Off
		}
	})
}
