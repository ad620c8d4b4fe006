package jsmap_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/index/entry/entrytest"
	"github.com/rookerydb/rookery/internal/query/jsmap"
	"github.com/rookerydb/rookery/internal/query/script"
)

func TestRewrite_InsertsOptionalChainsAndCommas(t *testing.T) {
	wantRewritten := func(text, want string) {
		t.Helper()
		if got := jsmap.Rewrite(text); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	wantRewritten(`a.b.c[0].d()`, `a?.b?.c?.[0]?.d()`)
	wantRewritten(`load(x.y, 'C').z`, `load(x?.y, 'C')?.z`)
	wantRewritten(`(a || b).c`, `(a || b)?.c`)

	// JavaScript forbids optional chaining in the target of an assignment, in the constructor of a
	// "new" expression and in the tag of a template literal. The operand of a comparison can use
	// it.
	wantRewritten(`a.b.c = d.e`, `a.b.c = d?.e`)
	wantRewritten(`a.b[x.y] /= 2; a.b++; --a.b; a.b == c.d; a.b >= 1`, `a.b[x?.y] /= 2; a.b++; --a.b; a?.b == c?.d; a?.b >= 1`)
	wantRewritten(`new A.B(c.d).e`, `new A.B(c?.d).e`)
	wantRewritten("a.b`x`", "a.b`x`")

	// Dots and brackets that are not member accesses stay unchanged.
	wantRewritten(`Math.max(1.5, ...a.b, this.c) + [1, 2][a.b] + /a.b[c]/.test(a.c)`, `Math?.max(1.5, ...a?.b, this?.c) + [1, 2]?.[a?.b] + /a.b[c]/?.test(a?.c)`)
	wantRewritten(`return [a.b]; 'a.b' // a.b`, `return [a?.b]; 'a.b' // a.b`)
	wantRewritten("`a.b${a.b}c.d${{ e: a.b }.e}` + a.b", "`a.b${a?.b}c.d${{ e: a?.b }?.e}` + a?.b")

	// Commas are inserted between properties on separate lines, and nowhere else.
	wantRewritten("({\n a: b.c\n d: 1\n 'e': f()\n})", "({\n a: b?.c,\n d: 1,\n 'e': f()\n})")
	wantRewritten("x => { a\n b: for (;;) { c\n } }", "x => { a\n b: for (;;) { c\n } }")
	wantRewritten("({ a: b ?\n c\n : d })", "({ a: b ?\n c\n : d })")
	wantRewritten("({\n a: `${b}-${c}`\n d: {}\n e: 1\n})", "({\n a: `${b}-${c}`,\n d: {},\n e: 1\n})")
}

// FuzzRewrite checks that rewriting never breaks a valid text, never shortens it, and preserves its
// lines.
func FuzzRewrite(f *testing.F) {
	names, _ := filepath.Glob("testdata/*.txt")
	for _, name := range names {
		for _, c := range entrytest.Read(f, name) {
			f.Add(c.Definition)
		}
	}
	engine := newEngine(f)
	f.Fuzz(func(t *testing.T, text string) {
		if len(text) > 10_000 {
			return
		}
		rewritten := jsmap.Rewrite(text)
		if strings.Count(rewritten, "\n") != strings.Count(text, "\n") || len(rewritten) < len(text) {
			t.Fatalf("Rewrite(%q) = %q, want the same number of lines and no shorter text", text, rewritten)
		}
		if _, err := engine.Compile(text, script.Factory); err != nil {
			return
		}
		if _, err := engine.Compile(rewritten, script.Factory); err != nil {
			t.Fatalf("Rewrite(%q) = %q, which does not compile: %v", text, rewritten, err)
		}
	})
}
