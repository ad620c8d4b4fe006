package fieldpath_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
)

func mustParse(t *testing.T, text string) jsondoc.Value {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return doc.Root()
}

func TestWalk(t *testing.T) {
	doc := mustParse(t, `{"id":"x/1","a":{"b":"y","c.d":{"e":"z"},"it's":"q"},"none":null,"tags":["t1","t2"],`+
		`"lines":[{"product":"p/1","parts":[{"id":1},{"id":2}]},{"other":0},{"product":"p/2","parts":[]},[{"product":"p/3"}]],"x y":[[1,[2]],3],"'":4,"":5}`)
	check := func(path string, want ...string) {
		t.Helper()
		var got []string
		fieldpath.Parse(path).Walk(doc, func(v jsondoc.Value) bool {
			got = append(got, string(v.Raw()))
			return true
		})
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("Walk(%q): (-want +got)\n%s", path, diff)
		}
	}
	check("id", `"x/1"`)
	check("a.b", `"y"`)
	check("none", `null`)
	check("missing")
	check("id.b")
	check("a.b.c")
	// arrays, with brackets and without
	check("tags", `"t1"`, `"t2"`)
	check("tags[]", `"t1"`, `"t2"`)
	check("lines[].product", `"p/1"`, `"p/2"`, `"p/3"`)
	check("lines.product", `"p/1"`, `"p/2"`, `"p/3"`)
	check("lines[].parts[].id", `1`, `2`)
	check("'x y'[]", `1`, `2`, `3`)
	check("x y", `1`, `2`, `3`)
	check("lines[][].product", `"p/1"`, `"p/2"`, `"p/3"`)
	// names in quotes; a quote that does not enclose a whole name is an ordinary character
	check("a.'c.d'.e", `"z"`)
	check("'a'.'b'", `"y"`)
	check("a.'it''s'", `"q"`)
	check("a.it's", `"q"`)
	check("'", `4`)
	check("''", `5`)
	check("'a'b")
	check("'a")
	// $Keys and $Values select all names and all values of an object
	check("a.'c.d'.$Keys", `"e"`)
	check("a.'c.d'.$Values", `"z"`)
	check("lines.$Values[].id", `1`, `2`)
	check("tags.$Keys")
}

const order = `{"Name":"Käse","None":[],"Tags":["a","bcd"],"Matrix":[[1,2],[3]],"Null":null,"At":"2024-03-08",
	"Lines":[{"P":"x","Parts":[1,2],"Box":{"Q":9}},{"Q":2,"Parts":[]}],
	"Stock":{"a":{"N":1},"b":{"N":2,"Value":7},"c":3},"Stats":{"$Count":"stored"}}`

func TestAppendJSON(t *testing.T) {
	doc := mustParse(t, order)
	check := func(text, want string) {
		t.Helper()
		path := fieldpath.Parse(text)
		got, found := path.AppendJSON(nil, doc)
		if string(got) != want || found != (want != "") {
			t.Errorf("%s = %s, %v, want %s", text, got, found, want)
		}
	}
	check("Tags", `["a","bcd"]`)
	check("Tags[]", `["a","bcd"]`)
	check("Lines.Parts", `[[1,2],[]]`)
	check("Lines.Parts[]", `[1,2]`)
	check("Lines[].Missing", `[]`)
	check("Missing[].P", ``)
	check("At.Month", `3`)

	check("Name.$Count", `4`)
	check("None.$Count", `0`)
	check("Lines.$Count", `2`)
	check("Stock.$Count", `3`)
	check("Tags[].$Count", `[1,3]`)
	check("Matrix[].$Count", `[2,1]`)
	check("Lines.Parts.$Count", `[2,0]`)
	check("Lines[].$Count", `[]`)
	check("Null.$Count", ``)
	check("Stats.$Count", `"stored"`)

	check("Stock[].Key", `["a","b","c"]`)
	check("Stock[].Value", `[{"N":1},7,3]`)
	check("Stock[].N", `[1,2]`)
	check("Stock[].Value.N", `[1]`)
	check("Stock[].a", `{"N":1}`)
	check("Stock.N", ``)
	check("Lines[].Q", `[2]`) // An item of an array is not a dictionary.
	check("Lines[].Key", `[]`)
}

func TestWalkReferences_ExpandsDictionaryAtEnd(t *testing.T) {
	var got []string
	doc := mustParse(t, `{"D":{"a":"x","b":{"c":["y"]}}}`)
	fieldpath.Parse("D[]").WalkReferences(doc, func(v jsondoc.Value) bool {
		got = append(got, v.Str())
		return true
	})
	if want := []string{"x", "y"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWalk_StopsAndDoesNotAllocate(t *testing.T) {
	doc, path := mustParse(t, order), fieldpath.Parse("Lines[].Parts.$Count")
	allocations := testing.AllocsPerRun(10, func() {
		calls := 0
		if path.Walk(doc, func(jsondoc.Value) bool { calls++; return false }) || calls != 1 {
			t.Errorf("Walk made %d calls or returned true", calls)
		}
	})
	if allocations != 0 && !tiertest.Race { // The race build does not inline iterators, so they allocate.
		t.Errorf("Walk allocates %v times", allocations)
	}
}

func TestInteger(t *testing.T) {
	for _, n := range []int{0, 255, 256, 100_000} {
		if got, _ := fieldpath.Integer(n).Int64(); got != int64(n) {
			t.Errorf("Integer(%d) = %d", n, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("Lines[].'a.b'.it's")
	f.Add("[].'a''b'[][]..$Count")
	f.Fuzz(func(t *testing.T, text string) {
		path := fieldpath.Parse(text)
		if again := fieldpath.Parse(path.String()); !slices.Equal(again, path) {
			t.Errorf("%q is printed as %q, which parses as %v, want %v", text, path.String(), again, path)
		}
		doc := mustParse(t, order)
		if selected, found := path.AppendJSON(nil, doc); found {
			mustParse(t, string(selected))
		} else if path.Exists(doc) {
			t.Errorf("%s exists, but selects nothing", text)
		}
	})
}

func TestParseLabel(t *testing.T) {
	for label, want := range map[string]fieldpath.Path{
		"Lines[].Product":   {{Name: "Lines", EachItem: true}, {Name: "Product"}},
		"Lines[10].Product": {{Name: "Lines"}, fieldpath.ItemAt(10), {Name: "Product"}},
		"Matrix[1][2]":      {{Name: "Matrix"}, fieldpath.ItemAt(1), fieldpath.ItemAt(2)},
		"Lines[x]":          {{Name: "Lines[x]"}},
		"Lines[1234567890]": {{Name: "Lines[1234567890]"}},
	} {
		got := fieldpath.ParseLabel(label)
		if !slices.Equal(got, want) || got.Label() != label {
			t.Errorf("ParseLabel(%q) = %#v with the label %q, want %#v", label, got, got.Label(), want)
		}
	}
}
