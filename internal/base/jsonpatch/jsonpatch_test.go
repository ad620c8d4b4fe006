package jsonpatch_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/jsonpatch"
)

func apply(t *testing.T, doc, patch string) (string, error) {
	t.Helper()
	d, err := jsondoc.Parse([]byte(doc))
	if err != nil {
		t.Fatal(err)
	}
	p, err := jsondoc.Parse([]byte(patch))
	if err != nil {
		t.Fatal(err)
	}
	operations, err := jsonpatch.Parse(p.Root())
	for i := range operations {
		if err == nil {
			d, err = operations[i].Apply(d)
		}
	}
	return string(d.Text()), err
}

// TestApply runs the examples of RFC 6902, appendix A, each marked with its number there. The last
// four checks are not from the RFC. They cover the preservation of digits and property order,
// equality of differently written values, a move onto itself, and the empty path.
func TestApply(t *testing.T) {
	check := func(doc, patch, want string) {
		t.Helper()
		got, err := apply(t, doc, patch)
		if err != nil || got != want {
			t.Errorf("%s\non %s: %v\n got %s\nwant %s", patch, doc, err, got, want)
		}
	}
	// A.1
	check(`{"foo":"bar"}`, `[{"op":"add","path":"/baz","value":"qux"}]`, `{"foo":"bar","baz":"qux"}`)
	// A.2
	check(`{"foo":["bar","baz"]}`, `[{"op":"add","path":"/foo/1","value":"qux"}]`, `{"foo":["bar","qux","baz"]}`)
	// A.3
	check(`{"baz":"qux","foo":"bar"}`, `[{"op":"remove","path":"/baz"}]`, `{"foo":"bar"}`)
	// A.4
	check(`{"foo":["bar","qux","baz"]}`, `[{"op":"remove","path":"/foo/1"}]`, `{"foo":["bar","baz"]}`)
	// A.5
	check(`{"baz":"qux","foo":"bar"}`, `[{"op":"replace","path":"/baz","value":"boo"}]`, `{"baz":"boo","foo":"bar"}`)
	// A.6
	check(`{"foo":{"bar":"baz","waldo":"fred"},"qux":{"corge":"grault"}}`, `[{"op":"move","from":"/foo/waldo","path":"/qux/thud"}]`,
		`{"foo":{"bar":"baz"},"qux":{"corge":"grault","thud":"fred"}}`)
	// A.7
	check(`{"foo":["all","grass","cows","eat"]}`, `[{"op":"move","from":"/foo/1","path":"/foo/3"}]`, `{"foo":["all","cows","eat","grass"]}`)
	// A.8
	check(`{"baz":"qux","foo":["a",2,"c"]}`, `[{"op":"test","path":"/baz","value":"qux"},{"op":"test","path":"/foo/1","value":2.0}]`,
		`{"baz":"qux","foo":["a",2,"c"]}`)
	// A.10
	check(`{"foo":"bar"}`, `[{"op":"add","path":"/child","value":{"grandchild":{}}}]`, `{"foo":"bar","child":{"grandchild":{}}}`)
	// A.11
	check(`{"foo":"bar"}`, `[{"op":"add","path":"/baz","value":"qux","xyz":123}]`, `{"foo":"bar","baz":"qux"}`)
	// A.14
	check(`{"/":9,"~1":10}`, `[{"op":"test","path":"/~01","value":10},{"op":"remove","path":"/~1"}]`, `{"~1":10}`)
	// A.16
	check(`{"foo":["bar"]}`, `[{"op":"add","path":"/foo/-","value":["abc","def"]}]`, `{"foo":["bar",["abc","def"]]}`)

	check(`{"b":9007199254740993,"a":1.50}`, `[{"op":"copy","from":"/b","path":"/a"},{"op":"add","path":"/c","value":2.50}]`,
		`{"b":9007199254740993,"a":9007199254740993,"c":2.50}`)
	check(`{"a":{"x":1,"y":[{}]}}`,
		`[{"op":"test","path":"/a","value":{"y":[{}],"x":1e0}},{"op":"test","path":"","value":{"a":{"x":1,"y":[{}]}}}]`,
		`{"a":{"x":1,"y":[{}]}}`)
	check(`{"a":[]}`, `[{"op":"add","path":"/a/0","value":1},{"op":"add","path":"/a/0","value":0},{"op":"move","from":"/a","path":"/a"}]`, `{"a":[0,1]}`)
	check(`{"a":1}`, `[{"op":"replace","path":"","value":{"b":2}}]`, `{"b":2}`)
}

func TestApply_ReportsFailedTestsAndInvalidPatches(t *testing.T) {
	wantError := func(kind fault.Kind, wantSubstring, patch string) {
		t.Helper()
		got, err := apply(t, `{"foo":"bar","list":[1,2],"big":9007199254740993}`, patch)
		if err == nil || fault.Of(err) != kind || !strings.Contains(err.Error(), wantSubstring) {
			t.Errorf("applying %s = %s, %v; want an error that contains %q and has the fault.Kind passed to wantError", patch, got, err, wantSubstring)
		}
	}
	wantError(fault.Conflict, "operation 1", `[{"op":"add","path":"/x","value":1},{"op":"test","path":"/foo","value":"baz"}]`)
	wantError(fault.Conflict, `test "/big"`, `[{"op":"test","path":"/big","value":9007199254740992}]`)
	wantError(fault.Invalid, `no "baz"`, `[{"op":"add","path":"/baz/bat","value":"qux"}]`)
	wantError(fault.Invalid, "has 2 elements", `[{"op":"add","path":"/list/3","value":1}]`)
	wantError(fault.Invalid, "has 2 elements", `[{"op":"add","path":"/list/01","value":1}]`)
	wantError(fault.Invalid, `no "2"`, `[{"op":"remove","path":"/list/2"}]`)
	wantError(fault.Invalid, `no "-"`, `[{"op":"replace","path":"/list/-","value":1}]`)
	wantError(fault.Invalid, "into itself", `[{"op":"move","from":"/list","path":"/list/0"}]`)
	wantError(fault.Invalid, "cannot be removed", `[{"op":"remove","path":""}]`)
	wantError(fault.Invalid, "parent is a string", `[{"op":"add","path":"/foo/a","value":1}]`)
	wantError(fault.Invalid, "begin with /", `[{"op":"remove","path":"foo"}]`)
	wantError(fault.Invalid, `"value" is missing`, `[{"op":"add","path":"/foo"}]`)
	wantError(fault.Invalid, `"from" is missing`, `[{"op":"copy","path":"/foo"}]`)
	wantError(fault.Invalid, "must be add", `[{"op":"spam","path":"/foo"}]`)
	wantError(fault.Invalid, `"op" is missing`, `[5]`)
	wantError(fault.Invalid, "an array", `{}`)
}

func TestApplyBytes_CoversAllocations(t *testing.T) {
	if testing.Short() {
		t.Skip("edits documents of 10 MB")
	}
	var fields strings.Builder
	for i := range 1_000_000 {
		fmt.Fprintf(&fields, `"%d":0,`, i+1)
	}
	parse := func(text string) jsondoc.Doc {
		d, err := jsondoc.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	operations, err := jsonpatch.Parse(parse(`[{"op":"copy","from":"/a","path":"/b"}, {"op":"move","from":"/a","path":"/b"},
		{"op":"add","path":"/a/-","value":1}, {"op":"add","path":"/a/1","value":[1]}, {"op":"remove","path":"/a/1"}]`).Root())
	if err != nil {
		t.Fatal(err)
	}
	for _, value := range []string{
		"[" + strings.Repeat("0,", 4_500_000) + "0]", "[" + strings.Repeat(`{"":[0]},`, 1_000_000) + "0]", "{" + fields.String() + `"0":0}`,
	} {
		d := parse(`{"a":` + value + `}`)
		for i, o := range operations {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := o.Apply(d)
			runtime.ReadMemStats(&after)
			got, estimate := int64(after.TotalAlloc-before.TotalAlloc), o.ApplyBytes(d)
			if err != nil || got > estimate+estimate/8 { // Pooled buffers are rounded up by as much.
				t.Errorf("operation %d on %.10s allocates %d bytes, estimate %d, error %v", i, value, got, estimate, err)
			}
		}
	}
}
