package script_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/script"
)

func TestCompile_ReportsErrorPosition(t *testing.T) {
	e := newEngine(t, 1)
	wantParseError := func(source string, line, col int, wantExcerpt string) {
		t.Helper()
		_, err := e.Compile(source, script.PatchBody)
		parseErr := new(script.ParseError)
		if !errors.As(err, &parseErr) {
			t.Errorf("%q: got %v, want a ParseError", source, err)
			return
		}
		if parseErr.Line != line || parseErr.Col != col || !strings.HasSuffix(parseErr.Error(), wantExcerpt) || fault.Of(err) != fault.Invalid {
			t.Errorf("%q: got line %d, column %d\n%s\nwant %d, %d\n%s", source, parseErr.Line, parseErr.Col, parseErr, line, col, wantExcerpt)
		}
	}
	wantParseError("this.x = = 1", 1, 10, "  this.x = = 1\n           ^")
	wantParseError("let a = 1;\nlet é = a b;", 2, 11, "  let é = a b;\n            ^")
	wantParseError("if (this.x) {", 1, 14, "  if (this.x) {\n               ^")
}

func TestRun_ReportsErrorsWithPositionAndOutput(t *testing.T) {
	e := newEngine(t, 1)
	_, err := runPatch(t, e, "function f(x) {\n  x.y.z = 1;\n}\noutput('before', {a: 1});\nf({});", script.Input{})
	scriptErr := new(script.ScriptError)
	if !errors.As(err, &scriptErr) {
		t.Fatalf("got %v, want a ScriptError", err)
	}
	if scriptErr.Name != "TypeError" || scriptErr.Line != 2 || !strings.Contains(scriptErr.Stack, "f (script:2:") || !strings.Contains(scriptErr.Stack, "script:5:") {
		t.Errorf("got %+v, want a TypeError on line 2 with stack frames for lines 2 and 5", scriptErr)
	}
	if diff := cmp.Diff(scriptErr.Output, []string{`before {"a":1}`}); diff != "" {
		t.Error(diff)
	}
	wantError := func(source, want string) {
		t.Helper()
		if _, err := runPatch(t, e, source, script.Input{}); err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %s", source, err, want)
		}
	}
	wantError(`throw 5;`, "script: 5")
	wantError(`throw "closed"`, "script: closed")
	wantError(`this.me = this`, "result of the script: nested too deeply, or circular")
	wantError(`put("a", {})`, "script, line 1, column 4: Error: put() is not available in this kind of script\n  put(\"a\", {})\n     ^")
}

// fakeHost returns fixed results and records the calls that it receives. A script's call of
// counter() fails with errDisk, an error that scripts cannot catch.
type fakeHost struct {
	t     *testing.T
	calls []string
}

var errDisk = errors.New("disk failure")

func (h *fakeHost) Call(_ context.Context, name string, args []script.Value) (script.Value, error) {
	call := name
	for _, a := range args {
		call += " " + string(a.Doc.Text())
	}
	h.calls = append(h.calls, call)
	switch name {
	case "load":
		return script.Value{Doc: parseDoc(h.t, `{"n":9007199254740993,"o":{}}`), ID: "users/2"}, nil
	case "put":
		return script.Value{Doc: parseDoc(h.t, `"users/3"`)}, nil
	case "incrementCounter", "timeseries.append", "getMetadata":
		return script.Value{}, nil
	case "counter":
		return script.Value{}, errDisk
	case "panic":
		panic("host")
	default:
		return script.Value{}, &script.UnavailableFunctionError{Name: name}
	}
}

func TestRun_CallsItsHost(t *testing.T) {
	e := newEngine(t, 1)
	h := &fakeHost{t: t}
	got, err := runPatch(t, e, `
		const other = load('users/2');
		this.r = [id(this), id(other), id({}), id(other.o), put('users/', {v: this.x, w: other}, null)];
		incrementCounter(this, 'likes', 2);
		timeseries(other, 'HR').append('2024', [1.5], 'tag');
		try { cmpxchg('k') } catch (e) { this.e = e.message }
		try { incrementCounter({}, 'a') } catch (e) { this.f = e.message }`,
		script.Input{Document: parseDoc(t, `{"x":1.0}`), ID: "users/1", Host: h})
	if err != nil {
		t.Fatal(err)
	}
	want := `{"x":1.0,"r":["users/1","users/2",null,null,"users/3"],"e":"cmpxchg() is not available in this kind of script","f":"incrementCounter() needs a document or an id"}`
	if string(got.Document) != want {
		t.Errorf("\n got %s\nwant %s", got.Document, want)
	}
	if diff := cmp.Diff(h.calls, []string{
		`load "users/2"`, `put "users/" {"v":1,"w":{"n":9007199254740993,"o":{}}} null`, `incrementCounter "users/1" "likes" 2`,
		`timeseries.append "users/2" "HR" "2024" [1.5] "tag"`, `cmpxchg "k"`,
	}); diff != "" {
		t.Error(diff)
	}
	if len(got.Actions) != 3 || got.Actions[1].Name != "incrementCounter" {
		t.Errorf("Actions = %v, want 3, of which the second is incrementCounter", got.Actions)
	}
}

// A host error that scripts may not handle ends the run, even inside try and catch.
func TestRun_ReturnsFatalErrorsOfItsHost(t *testing.T) {
	e := newEngine(t, 1)
	_, err := runPatch(t, e, `try { counter('a', 'b') } catch (e) {} finally { this.x = 1 }`, script.Input{Host: &fakeHost{t: t}})
	if !errors.Is(err, errDisk) {
		t.Errorf("got %v, want %v", err, errDisk)
	}
	wantCleanRuntime(t, e)
}

func TestRun_IsDeterministic(t *testing.T) {
	e := newEngine(t, 2)
	source := `this.r = [Math.random(), Math.random(), Date.now(), new Date().toISOString(), typeof Date(), new Date(0).getTime(), new Date() instanceof Date]`
	in := script.Input{Seed: 7, Now: time.Unix(1700000000, 0)}
	first, err := runPatch(t, e, source, in)
	if err != nil {
		t.Fatal(err)
	}
	second, err := runPatch(t, e, source, in)
	if err != nil || string(first.Document) != string(second.Document) {
		t.Errorf("error %v, first result %s, second result %s; want equal results", err, first.Document, second.Document)
	}
	if !strings.HasSuffix(string(first.Document), `1700000000000,"2023-11-14T22:13:20.000Z","string",0,true]}`) {
		t.Errorf("got %s, want the dates that Input.Now determines", first.Document)
	}
}

func TestEngine_RejectsCallsAfterClose(t *testing.T) {
	e := newEngine(t, 1)
	p, err := e.Compile(`this.x = 1`, script.PatchBody)
	if err != nil {
		t.Fatal(err)
	}
	e.Close()
	if _, err := e.Run(context.Background(), p, script.Input{}); !errors.Is(err, script.ErrClosed) {
		t.Errorf("Run after Close = %v, want ErrClosed", err)
	}
	if _, err := e.Compile(`this.x = 2`, script.PatchBody); !errors.Is(err, script.ErrClosed) {
		t.Errorf("Compile after Close = %v, want ErrClosed", err)
	}
}

// cancelingHost cancels the run when the script calls it.
type cancelingHost struct{ cancel context.CancelFunc }

func (h cancelingHost) Call(context.Context, string, []script.Value) (script.Value, error) {
	h.cancel()
	return script.Value{}, nil
}

// The loop takes seconds, but too few steps to reach a periodic check of the context.
func TestRun_CancellationInterruptsSlowSteps(t *testing.T) {
	e := newEngine(t, 1)
	p, err := e.Compile(`const s = 'a'.repeat(4e6); output('start'); load('a');
		for (let i = 0; i < 60; i++) s.lastIndexOf('ab');
		output('end')`, script.Function)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	result, err := e.Run(ctx, p, script.Input{Host: cancelingHost{cancel}, Limits: script.Limits{Time: time.Minute}})
	if !errors.Is(err, context.Canceled) || len(result.Output) != 1 {
		t.Errorf("got %v with output %q, want a cancellation after the first line", err, result.Output)
	}
}
