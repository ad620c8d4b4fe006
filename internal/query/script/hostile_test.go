package script_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	goruntime "runtime"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/query/script"
)

// hostileLimits are the limits for hostile scripts. The time limit applies only to scripts that are
// allowed to time out.
var hostileLimits = script.Limits{Time: time.Second, ResultBytes: 4 << 20}

// generousTimeLimit is the time limit for hostile scripts that must not time out. It is more than
// even a heavily loaded machine needs, so that they always hit the expected limit first.
const generousTimeLimit = time.Minute

// TestRun_IsolatesHostileScripts checks that a hostile script does no harm beyond its own run. It
// runs each script in testdata/hostile. The first line of a script lists the acceptable outcomes
// after "expect: ", in the terms of classifyOutcome; "any" accepts all except a failure of the
// engine. The next run on the same pool must be correct and unaffected.
func TestRun_IsolatesHostileScripts(t *testing.T) {
	tiertest.Medium(t)
	files, err := filepath.Glob("testdata/hostile/*.js")
	if err != nil || len(files) < 60 {
		t.Fatalf("found %d hostile scripts (error %v), want at least 60", len(files), err)
	}
	e := newEngine(t, 1)
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".js")
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			head, source, _ := strings.Cut(string(text), "\n")
			_, want, _ := strings.Cut(head, "expect: ")
			in := script.Input{Document: parseDoc(t, `{"a":1.0,"big":{"b":[{"c":2}]}}`), Limits: hostileLimits}
			if !strings.Contains(want, "time") && !strings.Contains(want, "any") {
				in.Limits.Time = generousTimeLimit
			} else if testing.Short() {
				in.Limits.Time /= 8
			}
			_, err = runPatch(t, e, source, in)
			if got := classifyOutcome(err); !strings.Contains(want, got) && !strings.Contains(want, "any") {
				t.Errorf("ended with %s: %v; want %s", got, err, want)
			}
			if got := classifyOutcome(err); got == "engine" || got == "time" && !strings.Contains(want, "time") && !strings.Contains(want, "any") {
				t.Errorf("ended with %s: %v; want neither an engine failure nor an unexpected timeout", got, err)
			}
			wantCleanRuntime(t, e)
		})
	}
}

// classifyOutcome classifies the result of a run, in the terms used by the first lines of the
// hostile scripts. "parse-limit" means that the source is nested too deeply to compile. It is
// recognized by the compiler's limit of 5000 frames, which differs from the limit of the run.
func classifyOutcome(err error) string {
	limits := map[script.Limit]string{
		script.Steps: "steps", script.Time: "time", script.Memory: "memory", script.StackDepth: "depth",
		script.OutputBytes: "output", script.ResultBytes: "result", script.HostCalls: "calls",
	}
	limit := new(script.LimitError)
	if errors.As(err, &limit) {
		if limit.Limit == script.StackDepth && strings.Contains(limit.Value, "5000") {
			return "parse-limit"
		}
		return limits[limit.Limit]
	}
	switch {
	case err == nil:
		return "ok"
	case errors.As(err, new(*script.ParseError)):
		return "parse"
	case errors.As(err, new(*script.ScriptError)), errors.As(err, new(*script.ResultError)):
		return "throws"
	default:
		return "engine"
	}
}

// wantCleanRuntime checks that earlier scripts have left no trace in e. It runs a script that uses
// many of the built-ins that they could have corrupted, and compares its result with the expected
// one.
func wantCleanRuntime(t *testing.T, e *script.Engine) {
	t.Helper()
	const source = `
		this.a += [3, 1, 2].sort().map((x) => x * 2).reduce((x, y) => x + y, 0);
		this.l.push(JSON.stringify({ x: [1] }), ({}).polluted, typeof polluted, ({}).toString(), "a-b".replace("-", "+"), Math.max(1, 2));
		function* g() { yield* [1, 2] }
		this.g = [...g()]; this.p = [[].polluted, g.polluted, g().polluted, Date.now() > 0, Math.random() < 1];`
	const want = `{"a":13,"l":["{\"x\":[1]}",null,"undefined","[object Object]","a+b",2],"g":[1,2],"p":[null,null,null,true,true]}`
	got, err := runPatch(t, e, source, script.Input{Document: parseDoc(t, `{"a":1,"l":[]}`)})
	if err != nil || string(got.Document) != want {
		t.Errorf("the next run: %v\n got %s\nwant %s", err, got.Document, want)
	}
}

// While one runtime is stopped repeatedly, another keeps running scripts correctly.
func TestRun_ContinuesAlongsideHostileScripts(t *testing.T) {
	tiertest.Medium(t)
	e := newEngine(t, 2)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for _, source := range []string{`for (;;) {}`, `/(a+)+$/.test("a".repeat(40) + "b")`, `let a = []; for (;;) a.push(new Uint8Array(1e5))`} {
			for range 5 {
				_, _ = runPatch(t, e, source, script.Input{Limits: hostileLimits})
			}
		}
	}()
	for runs := 0; ; runs++ {
		select {
		case <-done:
			if runs == 0 {
				t.Error("no script ran concurrently with the hostile ones")
			}
			return
		default:
			wantCleanRuntime(t, e)
		}
	}
}

// The memory that a stopped run held outside the Go heap is freed.
func TestRun_StoppedRunsDoNotLeak(t *testing.T) {
	e := newEngine(t, 1)
	runStoppedScripts := func(n int) {
		for range n {
			_, err := runPatch(t, e, `this.a.push(new Uint8Array(1e5)); for (;;) {}`, script.Input{Document: parseDoc(t, `{"a":[]}`)})
			if classifyOutcome(err) != "steps" {
				t.Fatal(err)
			}
		}
	}
	runStoppedScripts(20)
	before := residentBytes(t)
	n := 300
	if testing.Short() {
		n = 50
	}
	runStoppedScripts(n)
	goruntime.GC()
	if grown := residentBytes(t) - before; grown > 32<<20 {
		t.Errorf("resident memory grew by %d bytes in %d stopped runs, want at most 32 MiB", grown, n)
	}
	wantCleanRuntime(t, e)
}

// residentBytes returns the resident set size of the process. It skips the test on systems other
// than Linux.
func residentBytes(t *testing.T) int {
	t.Helper()
	text, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		t.Skip("no /proc")
	}
	pages := 0
	for _, c := range strings.Fields(string(text))[1] {
		pages = pages*10 + int(c-'0')
	}
	return pages * os.Getpagesize()
}

func TestRun_StopsWhenContextIsCanceled(t *testing.T) {
	e := newEngine(t, 1)
	p, err := e.Compile(`for (;;) {}`, script.PatchBody)
	if err != nil {
		t.Fatal(err)
	}
	cause := errors.New("canceled by the test")
	ctx, cancel := context.WithCancelCause(context.Background())
	cancel(cause)
	// A slot is free, so Run may not notice the cancellation while acquiring it. In that case the
	// running script must be stopped instead.
	_, err = e.Run(ctx, p, script.Input{Limits: script.Limits{Steps: 1 << 40}})
	if !errors.Is(err, cause) {
		t.Errorf("got %v, want %v", err, cause)
	}
}

func TestRun_StopsAtTimeLimit(t *testing.T) {
	e := newEngine(t, 1)
	wantTimeout := func(source string) {
		t.Helper()
		start := time.Now()
		_, err := runPatch(t, e, source, script.Input{Limits: script.Limits{Steps: 1 << 40, Time: 50 * time.Millisecond}})
		if classifyOutcome(err) != "time" {
			t.Errorf("%s: got %v, want a time limit error", source, err)
		}
		t.Logf("%s: %v", source, time.Since(start))
	}
	wantTimeout(`for (;;) {}`)
	wantTimeout(`/(a+)+$/.test("a".repeat(60) + "b")`)
	wantTimeout(`for (;;) "x".repeat(2e5).split("")`) // few steps, but each is slow
	wantCleanRuntime(t, e)
}
