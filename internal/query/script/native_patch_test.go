package script_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/script"
)

// TestRun_FastPathMatchesEngine runs random simple statements twice: unchanged, and after the
// statement "void 0;", which the fast path does not support and so forces the use of the engine.
//
// The inputs include the cases in which the two could differ: the field "2", because JavaScript
// moves numeric names to the front; the name toString, which no document has but every object
// inherits; and numbers with unusual or very long text.
func TestRun_FastPathMatchesEngine(tt *testing.T) {
	rapid.Check(tt, fastPathMatchesEngine(tt))
}

func FuzzFastPath(f *testing.F) {
	f.Add([]byte(strings.Repeat("a seed for the random choices", 40)))
	f.Fuzz(rapid.MakeFuzz(fastPathMatchesEngine(f)))
}

func fastPathMatchesEngine(tb testing.TB) func(*rapid.T) {
	tb.Helper()
	e := newEngine(tb, 1)
	values := []string{
		"0", "0.0", "1", "1.0", "1.50", "-0", "7e2", "2147483647", "9007199254740993", "0.1", "0.2", "1e-7", "12345678901234567890.5", "1e300",
		"null", "true", "false", `""`, `"x"`, `"é\n"`, `[]`, `[1.0,2]`, `{}`, `{"a":1.0}`, `{"b":{"a":2.0}}`,
	}
	names := []string{"a", "b", "c", "$d", "toString"}
	literals := []string{
		"0", "-1", "1.50", "0.1", "123456789012345678", "1e3", "'x'", `"é"`, `"it's"`, `'\n'`, "'a;b'", "'a,b'", "''", "true", "null", "undefined", "[1]",
	}
	operators := []string{"+", "-", "*", "/"}
	return func(t *rapid.T) {
		parse := func(text string) jsondoc.Doc {
			doc, err := jsondoc.Parse([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			return doc
		}
		run := func(source string, in script.Input) (script.Result, error) {
			program, err := e.Compile(source, script.PatchBody)
			if err != nil {
				return script.Result{}, err
			}
			return e.Run(t.Context(), program, in)
		}
		draw := func(list []string) string { return rapid.SampledFrom(list).Draw(t, "") }
		object := func() string {
			fields := []string{`"2":1.0`, fmt.Sprintf(`"list":[%s,%s]`, draw(values), draw(values))}
			fields = append(fields, fmt.Sprintf(`"lines":[{"a":%s},{"b":1.0,"a":%s}]`, draw(values), draw(values)))
			for _, name := range names[:4] {
				if rapid.IntRange(0, 3).Draw(t, "") > 0 {
					fields = append(fields, fmt.Sprintf("%q:%s", name, draw(values)))
				}
			}
			return "{" + strings.Join(fields[rapid.IntRange(0, 1).Draw(t, ""):], ",") + "}"
		}
		var statements []string
		for range rapid.IntRange(1, 4).Draw(t, "statements") {
			path, arg := draw([]string{"this.", "o."})+draw(names), draw([]string{"args." + draw(names), "args." + draw(names), "$p", "$b", draw(literals)})
			if rapid.Bool().Draw(t, "") {
				path += "." + draw(names)
			}
			other := draw([]string{path, "this.a", "o.b", "this.c.a", "this", "args", "this.list.length", "this.lines[0]", "this.list[1]"})
			statements = append(statements, draw([]string{
				fmt.Sprintf("%s = %s", path, arg), fmt.Sprintf("%s = %s ? %s + %s : %s", path, path, path, arg, arg),
				fmt.Sprintf("%s %s= %s", path, draw(operators), arg), fmt.Sprintf("%s = %s %s %s", path, path, draw(operators), arg),
				fmt.Sprintf("%s = %s", path, other), fmt.Sprintf("if (%s > %s) { %s = %s }", other, arg, path, other),
				fmt.Sprintf("%s = { a: %s, b: [%s] }", path, other, arg), fmt.Sprintf("var v = %s", other), "v.a = " + arg,
				fmt.Sprintf("this.lines.forEach(l => { l.%s = %s })", draw(names), other), "delete this.lines[1].a",
				fmt.Sprintf("for (const l of this.lines) l.a %s= 2", draw(operators)), "this.list.push(" + other + ")",
				"this.lines = this.lines.filter(l => l.a !== " + arg + ")", "this[" + arg + "] = " + other,
				path + "++", path + "--", "delete " + path,
				fmt.Sprintf("%s.push(%s)", path, arg), fmt.Sprintf("this.list.push(%s, %s)", arg, draw(literals)),
			}))
		}
		source := strings.Join(statements, draw([]string{";", "\n", "; ", ";\n"}))
		if rapid.Bool().Draw(t, "in a block") {
			source = draw([]string{"", "o.e = 1", "const o=args.a;"}) + "{" + source + draw([]string{"", ";const o=this"}) + "}"
		}
		source = "const o=this;const $p=args.a;\n" + source
		in := script.Input{Document: parse(object()), Args: parse(object()), Strict: rapid.Bool().Draw(t, "strict")}
		got, err := run(source, in)
		want, wantErr := run("void 0;"+source, in)
		if (err == nil) != (wantErr == nil) || string(got.Document) != string(want.Document) || got.Changed != want.Changed {
			t.Fatalf("%s\non %s\nwith %s:\n got %s, %v, %v\nwant %s, %v, %v", source, in.Document.Text(), in.Args.Text(),
				got.Document, got.Changed, err, want.Document, want.Changed, wantErr)
		}
	}
}

// The most common patches of client libraries and of patches by query must take the fast path. Only
// the fast path sets Result.Parsed, which shows that it was taken.
func TestRun_UsesFastPathForCommonPatches(t *testing.T) {
	e := newEngine(t, 1)
	in := script.Input{Document: parseDoc(t, `{"a":1,"b":{"c":2}}`), Args: parseDoc(t, `{"p":5}`)}
	wantFastPath := func(source, want string) {
		t.Helper()
		got, err := runPatch(t, e, source, in)
		if err != nil || string(got.Document) != want || got.Parsed == nil {
			t.Errorf("%s: got %s, %v, took the fast path: %v; want %s from the fast path", source, got.Document, err, got.Parsed != nil, want)
		}
	}
	wantFastPath("if (this.a < $p) { this.b.c += this.a * $p; this.a = [this.b.c] }", `{"a":[7],"b":{"c":7}}`)
	wantFastPath(" this.a += 1 ", `{"a":2,"b":{"c":2}}`)
	wantFastPath("const o=this;const $p=args.p;\n{ o.a = $p; o.b.c = o.b.c * 1.5; }", `{"a":5,"b":{"c":3}}`)
	wantFastPath(`this.a = 'it'; this.b.d = null`, `{"a":"it","b":{"c":2,"d":null}}`)
	wantFastPath("this.a = this.a ? this.a + args.p : args.p\nthis.b.c--", `{"a":6,"b":{"c":1}}`)
}

// The fast path handles pushes, deletes and large documents, unless the engine's result differs.
func TestRun_FastPathLeavesSpecialCasesToEngine(t *testing.T) {
	e := newEngine(t, 1)
	doc := parseDoc(t, `{"n":0.1,"long":0.300000000000000044,"list":[1.0],"text":"`+strings.Repeat("x", 1<<20)+`"}`)
	f := func(source string, resultBytes int, wantFast bool) {
		t.Helper()
		in := script.Input{Document: doc, Args: parseDoc(t, `{"p":{"q":1.0}}`), Limits: script.Limits{ResultBytes: resultBytes}}
		got, err := runPatch(t, e, source, in)
		want, wantErr := runPatch(t, e, "void 0;"+source, in)
		if (err == nil) != (wantErr == nil) || string(got.Document) != string(want.Document) || (got.Parsed != nil) != wantFast {
			t.Errorf("%s: got %.80s, %v, fast path: %v; want %.80s, %v, %v", source, got.Document, err, got.Parsed != nil, want.Document, wantErr, wantFast)
		}
	}
	f("this.n = args.p; delete this.long; this.list.push(args.p,'a,b')", 0, true)
	f("this.list.push(1)", 0, false)
	f("this.n += 0.2", 0, false)
	f("this.n = args.p", 1<<20, false)
}

func TestRun_FastPathStopsOnLargeDocument(t *testing.T) {
	e := newEngine(t, 1)
	program, err := e.Compile("this.n++", script.PatchBody)
	if err != nil {
		t.Fatal(err)
	}
	in := script.Input{Document: parseDoc(t, `{"n":1,"text":"`+strings.Repeat("x", 2<<20)+`"}`)}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := e.Run(ctx, program, in); !errors.Is(err, context.Canceled) {
		t.Errorf("error = %v after cancellation, want context.Canceled", err)
	}

	in.Limits.Time = time.Nanosecond // what a patch gets once its command has used up its time
	_, err = e.Run(t.Context(), program, in)
	if limit, ok := errors.AsType[*script.LimitError](err); !ok || limit.Limit != script.Time {
		t.Errorf("error = %v, want the time limit", err)
	}
}

func TestProgram_FieldPaths(t *testing.T) {
	e := newEngine(t, 1)
	for source, want := range map[string]string{
		"const o=this;{ if (o.b.c) this.a += o.a }": "[[a] [b c]]",
		"const o=this;o.a = ({o}).o.b":              "[]",
		"let o=this;this.a = o.b":                   "[]",
		"this.a = this['b']":                        "[]",
		"this.a = this?.b":                          "[]",
		"this.a = id(this)":                         "[]",
		"this.a.push(1)":                            "[]",
	} {
		program, err := e.Compile(source, script.PatchBody)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(program.FieldPaths()); got != want {
			t.Errorf("%s: got %s, want %s", source, got, want)
		}
	}
}
