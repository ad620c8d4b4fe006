package script

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// grammar has the alternatives for the placeholders of a random program: statements, any expressions, numbers,
// texts, arrays and operators. The first three of each list have no further placeholders.
var grammar = map[byte][]string{
	'S': {
		"n++;", "r.k = n;", "a.push(x);", "n += #N;", "x = #E\n", "r[#T] = #E;", "r.k *= #N;", "a.push(#E);", "#S #S",
		"if (#E) { #S } else #S", "if (#E) return #E;", "{ let x = #E; #S }", "{ #S const n = 2; }", "var v = #E;", "var v;",
		"for (const x of #A) { if (#E) continue; #S }", "for (let i = 0; i < 3; i++) { #S if (#E) break\n }",
		"while (n < 3) { --x; n++ }", "{ const g = y => y + #N; x = g(g(#N)); }", "if (#E) return\n#N;", "x = n\n++n;",
		"#A.forEach(function (x) { #S });", "x = #E\n(n);", "x = #E\n[0];", "o.N = 1;",
	},
	'E': {
		"x", "o.Missing", "o.Null", "#N", "#N", "#T", "#T", "#A", "#E #O #E", "(#E #O #E)", "#N #O #N", "#T #O #T", "!#E", "(#E ?? #E)",
		"(#E ? #E : #E)", "(#E)?.Q", "(#E)?.Q.R", "o.Object", "o[#T]", "#A[#N]", "({ x, y: #E, 'z z': #E })", "f(#E)", "f()", "v",
		"#A.some(x => #E)", "#A.every((x, i) => i < #N)", "#A.find(x => #E)", "#A.includes(#E)", "#T.startsWith(#T)",
		"#T.endsWith(#T)", "#T.includes(#T)", "Array.isArray(#E)", "true", "undefined", "null", "r", "o", "args.P", "(n = #N)",
		"#A.reduce((s, x) => s + x)", "arguments[1].P", "o.Long", "({ b: 1, '2': x })",
	},
	'N': {
		"o.N", "n", "o.Fraction", "0", "2", "0.5", "1e21", "1e-7", "2147483647", "(-#N)", "(+#E)", "#N + #N", "#N * #N", "#N / #N",
		"#N % #N", "(#N - #N)", "Math.round(#N)", "Math.floor(#N)", "Math.ceil(#N)", "Math.trunc(#N)", "Math.abs(#N)", "Math.sqrt(#N)",
		"Math.min(#N, #E)", "Math.max(#N, #N)", "#A.length", "#T.length", "#A.indexOf(#E)", "#T.indexOf(#T)", "o.Sum", "n--",
		"o.Lines.reduce((s, x) => s + x.Q * #N, 0)",
	},
	'T': {
		"o.Text", "'N'", "''", "' '", "'2'", "o.Accents", "o.Escapes", "o.Surrogate", "'valueOf'", "'length'", "(#T + #E)", "`a${#E}b${#N}`",
		"#T.toLowerCase()", "#T.toUpperCase()", "#T.trim()", "#T.substring(#N)", "#T.slice(#N, #N)", "#T.substring(#N, #N)",
		"#A.join(#T)", "(typeof #E)", "id(o)",
	},
	'A': {"o.Lines", "o.Mixed", "a", "[]", "[#E, #E]", "#A.map(x => #E)", "#A.map(f)", "#A.filter((x, i, all) => #E)", "#T.split(#T)"},
	'O': {"+", "===", "<", "-", "==", "!=", "!==", "<=", ">", ">=", "&&", "||"},
}

func expand(rng *rand.Rand, text string, depth int) string {
	before, after, found := strings.Cut(text, "#")
	if !found {
		return text
	}
	choices := grammar[after[0]]
	if depth <= 0 && after[0] != 'O' {
		choices = choices[:3]
	}
	return before + expand(rng, choices[rng.IntN(len(choices))], depth-1) + expand(rng, after[1:], depth)
}

func randomProgram(seed uint64) string {
	const program = `const o = this, a = [], r = {}; let n = 0, x = 1.5; #S return [#E, n, x, a, r];
		var v; function f(x) { return #E }`
	return expand(rand.New(rand.NewPCG(seed, 0)), program, 1+int(seed%4))
}

// compareWithEngine fails if a native run of source differs from the engine's. It reports whether there was one.
func compareWithEngine(t *testing.T, e *Engine, source string) bool {
	t.Helper()
	p, err := e.Compile(source, Function)
	if err != nil {
		return false
	}
	doc, _ := jsondoc.Parse([]byte(`{"N":3,"Fraction":-2.50,"Sum":0.30000000000000004,"Long":9007199254740993,"Null":null,
		"Text":" Ab N ","Accents":"\u00c9\ud83d\ude00","Escapes":"a\n\"","Surrogate":"\ud83d","Object":{"Q":{"R":1.0}},
		"Lines":[{"Q":2},{"Q":0.10}],"Mixed":[1.0,"N",null,true,-0]}`))
	args, _ := jsondoc.Parse([]byte(`{"P":"p"}`))
	in := Input{Document: doc, ID: "d/1", Args: args, ExtraArgs: []Value{{Doc: args}}, UndefinedAsNull: len(source)%2 == 0, NestedIDs: true}
	got, ok := p.runNative(t.Context(), &in)
	if !ok {
		return false
	}
	interpreted := *p
	interpreted.native = nil
	in.Limits = Limits{Steps: 1 << 24, Time: time.Hour}
	want, err := e.Run(t.Context(), &interpreted, in)
	if err != nil || !bytes.Equal(got.Returned, want.Returned) || want.ReturnedID != "" {
		t.Errorf("%s\ngot %s, want %s, %v", source, got.Returned, want.Returned, err)
	}
	return true
}

func TestNative_MatchesEngine(t *testing.T) {
	t.Parallel()
	e := New(Options{})
	defer e.Close()
	programs, compared := uint64(100_000), uint64(0)
	if testing.Short() {
		programs = 1000
	}
	for seed := uint64(0); seed < programs && !t.Failed(); seed++ {
		if compareWithEngine(t, e, randomProgram(seed)) {
			compared++
		}
	}
	if t.Logf("%d of %d programs ran natively", compared, programs); compared < programs/3 {
		t.Fail()
	}
}

func FuzzNative(f *testing.F) {
	for seed := range uint64(20) {
		f.Add(randomProgram(seed))
	}
	e := New(Options{})
	defer e.Close()
	f.Fuzz(func(t *testing.T, source string) { compareWithEngine(t, e, source) })
}
