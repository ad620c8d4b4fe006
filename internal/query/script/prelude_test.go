package script_test

import (
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/query/script"
)

// Runs of all databases share the runtimes, so an object that is not frozen could carry data from
// one database to another.
func TestPrelude_FreezesAllSharedObjects(t *testing.T) {
	source, err := os.ReadFile("testdata/unfrozen.js")
	if err != nil {
		t.Fatal(err)
	}
	e := newEngine(t, 1)
	p, err := e.Compile(string(source), script.Function)
	if err != nil {
		t.Fatal(err)
	}
	limits := script.Limits{Steps: 100_000_000, Time: generousTimeLimit}
	result, err := e.Run(t.Context(), p, script.Input{Limits: limits})
	if err != nil || string(result.Returned) != "[]" {
		t.Errorf("objects that are not frozen: %s, error: %v", result.Returned, err)
	}
}

// The strings of a tagged template are a constant of the program, so all of its runs share them.
func TestRun_FreezesStringsOfTaggedTemplates(t *testing.T) {
	const source = "const tag = (s) => [s, s.raw].every(Object.isFrozen) && s.raw.join();" +
		"return [tag`a`, (() => () => tag`b${1}c`)()(), new class { field = tag`d` }().field]"
	result, err := runPatch(t, newEngine(t, 1), source, script.Input{})
	if want := `["a","b,c","d"]`; err != nil || string(result.Returned) != want {
		t.Errorf("got %s, %v; want %s", result.Returned, err, want)
	}
}
