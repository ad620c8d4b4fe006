package script_test

import (
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/query/script"
)

// $name means args.name, unless the script declares a variable of that name.
func TestPatch_DollarNamesReferToArgs(t *testing.T) {
	e := newEngine(t, 1)
	in := script.Input{Document: parseDoc(t, `{"notes":[1]}`), Args: parseDoc(t, `{"note":5,"other":[2]}`)}
	wantPatched := func(source, want string) {
		t.Helper()
		got, err := runPatch(t, e, source, in)
		if err != nil || string(got.Document) != want {
			t.Errorf("%s: got %s, %v, want %s", source, got.Document, err, want)
		}
	}
	wantPatched(`this.notes.push($note, ...$other)`, `{"notes":[1,5,2]}`)
	wantPatched(`this.notes = $note`, `{"notes":5}`)
	wantPatched("if ($note > 4) return;\nthis.notes = 0", `{"notes":[1]}`)
	wantPatched("this.notes = `${$note} $note`", `{"notes":"5 $note"}`)
	wantPatched(`const $note = 7; this.notes = $note + args.note`, `{"notes":12}`)
	wantPatched(`const f = ($missing) => $missing + 1; this.notes = f(1)`, `{"notes":2}`)

	_, err := runPatch(t, e, "this.notes = 1;\nthis.notes = $nots", in)
	thrown := new(script.ScriptError)
	if !errors.As(err, &thrown) || thrown.Line != 2 || thrown.Col != 14 || thrown.Msg != "$nots is not defined: there is no nots among the values" {
		t.Errorf("missing argument: got %v, want a ScriptError about $nots at line 2, column 14", err)
	}
}

// Reading or calling a member of a missing value does nothing. Assigning to one is an error,
// because the write would be lost.
func TestPatch_MembersOfMissingValuesAreUndefined(t *testing.T) {
	e := newEngine(t, 1)
	in := script.Input{Document: parseDoc(t, `{"a":1}`)}
	for _, source := range []string{
		`this.items.push(1)`, `this.items.splice(0, 1);`, `if (this.b.c) this.a = 2`, `this.items.filter(x => x > 1).forEach(x => { this.a = x })`,
	} {
		if got, err := runPatch(t, e, source, in); err != nil || string(got.Document) != `{"a":1}` {
			t.Errorf("%s: got %s, %v; want the document unchanged", source, got.Document, err)
		}
	}
	_, err := runPatch(t, e, `this.a = this.x.y; this.b.c.d = 1`, in)
	thrown := new(script.ScriptError)
	if !errors.As(err, &thrown) || thrown.Col != 26 { // the column in the original source
		t.Errorf("got %v, want a ScriptError at column 26", err)
	}
}
