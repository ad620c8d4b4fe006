package script_test

import (
	"context"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/script"
)

// The function of a Factory is created once, and an object that it kept from an earlier document is
// not mistaken for one of the current document.
//
// The function returns four values: the number of its calls so far, o.x of the current document, y
// of the extra argument, and x of the object that it kept from the previous run. That object is
// stale and has no fields, so the last value is always null. Finally, a Factory that throws or
// returns no function is an error.
func TestRun_FactoryKeepsStateButNotStaleObjects(t *testing.T) {
	e := newEngine(t, 1)
	p, err := e.Compile(`let n = 0, last; return function (args, more) { const was = last; last = this.o; return [++n, this.o.x, more.y, was ? was.x : null]; }`,
		script.Factory)
	if err != nil {
		t.Fatal(err)
	}
	wantReturned := func(document, want string) {
		t.Helper()
		result, err := e.Run(context.Background(), p, script.Input{Document: parseDoc(t, document), ExtraArgs: []script.Value{{Doc: parseDoc(t, `{"y":2}`)}}})
		if err != nil || string(result.Returned) != want {
			t.Errorf("%s gave %s, %v; want %s", document, result.Returned, err, want)
		}
	}
	wantReturned(`{"o":{"x":1}}`, `[1,1,2,null]`)
	wantReturned(`{"o":{"x":5}}`, `[2,5,2,null]`)
	wantReturned(`{"o":{"x":6}}`, `[3,6,2,null]`)

	for source, want := range map[string]string{`return 1`: "the script does not return a function", `throw new Error("no")`: "no"} {
		p, err := e.Compile(source, script.Factory)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := e.Run(context.Background(), p, script.Input{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", source, err, want)
		}
	}
}

// Databases often have indexes with the same definition, and must not see each other's state.
func TestCompile_FactoriesWithSameSourceShareNoState(t *testing.T) {
	e := newEngine(t, 1)
	for range 3 {
		p, err := e.Compile(`let calls = 0; return () => ++calls`, script.Factory)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"1", "2"} {
			if result, err := e.Run(t.Context(), p, script.Input{}); err != nil || string(result.Returned) != want {
				t.Errorf("got %s, %v; want %s", result.Returned, err, want)
			}
		}
	}
}
