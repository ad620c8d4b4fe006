package script_test

import (
	"context"
	"testing"

	"github.com/rookerydb/rookery/internal/query/script"
)

// echoHost returns the first argument of each call, so load returns the ID.
type echoHost struct{}

func (echoHost) Call(_ context.Context, _ string, args []script.Value) (script.Value, error) {
	return args[0], nil
}

func TestLoadPath_FollowsFieldPaths(t *testing.T) {
	e := newEngine(t, 1)
	doc := parseDoc(t, `{"One":"a","x.y":"b","Lines":[{"P":"c"},{"P":null},{},{"P":["d"]}],"None":[],"Empty":{},`+
		`"ByName":{"k":{"P":"e"},"l":{"P":"f"}},"IDs":{"k":"g"}}`)
	f := func(source, want string) {
		t.Helper()
		got, err := runPatch(t, e, source, script.Input{Document: doc, Host: echoHost{}})
		if err != nil || string(got.Returned) != want {
			t.Errorf("%s: got %s, %v, want %s", source, got.Returned, err, want)
		}
	}
	for path, want := range map[string]string{
		"One": `"a"`, "'x.y'": `"b"`, "Missing.P": `null`, "constructor": `null`, "ByName.k.P": `"e"`,
		"Lines[].P": `["c","d"]`, "Lines.P": `["c","d"]`, "None.P": `[]`, "Empty[].P": `[]`, "Empty.$Keys": `[]`,
		"ByName[].P": `["e","f"]`, "ByName[].Key": `["k","l"]`, "ByName.$Values.P": `["e","f"]`, "IDs[]": `["g"]`,
	} {
		f(`return loadPath(this, "`+path+`")`, want)
	}
	f(`this.Lines[0].P = 'z'; return loadPath(this, 'Lines.P')`, `["z","d"]`)
	f(`return loadPath([{P: 'a'}, null], 'P')`, `["a"]`)
	f(`return [loadPath(null, 'P'), loadPath(undefined, 'P')]`, `[null,null]`)
}
