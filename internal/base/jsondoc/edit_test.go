package jsondoc_test

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// splitPath splits a path such as "a.b" at its dots. "" is the empty path.
func splitPath(path string) []string {
	if path == "" {
		return nil
	}
	return strings.Split(path, ".")
}

func TestSet(t *testing.T) {
	check := func(text, path, value, want string) {
		t.Helper()
		doc := mustParse(t, text)
		got, err := jsondoc.Set(doc, splitPath(path), []byte(value))
		if err != nil {
			t.Errorf("Set(%s, %q, %s): %v", text, path, value, err)
			return
		}
		if string(got.Text()) != want {
			t.Errorf("Set(%s, %q, %s): got %s, want %s", text, path, value, got.Text(), want)
		}
		if string(doc.Text()) != text {
			t.Errorf("Set(%s, %q, %s) modified its input document", text, path, value)
		}
		wantDocument(t, got, got.Text())
	}
	// Replace an existing value.
	check(`{"a":1,"b":2,"c":3}`, "a", `[ 1 ]`, `{"a":[1],"b":2,"c":3}`)
	check(`{"a":1,"b":[{}],"c":3}`, "b", `"\/"`, `{"a":1,"b":"/","c":3}`)
	check(`{"a":1,"b":{"x":{"y":0}}}`, "b.x.y", `null`, `{"a":1,"b":{"x":{"y":null}}}`)
	check(`[1,[2,3],4]`, "1.1", `5`, `[1,[2,5],4]`)
	check(`[1,[2,3],4]`, "2", `{}`, `[1,[2,3],{}]`)
	check(`{"a":1}`, "", `7`, `7`)
	// Add a missing field, and the intermediate objects.
	check(`{}`, "a", `1`, `{"a":1}`)
	check(`{"a":1}`, "b", `2`, `{"a":1,"b":2}`)
	check(`{"a":{}}`, "a.b.c", `2`, `{"a":{"b":{"c":2}}}`)
	check(`{"a":{"x":0},"z":1}`, "a.b.c.d", `2`, `{"a":{"x":0,"b":{"c":{"d":2}}},"z":1}`)
	check(`{"a":1}`, "\"\n/", `2`, `{"a":1,"\"\n/":2}`)
	check(`{"a":1}`, "\xED\xA0\x80", `2`, `{"a":1,"\ud800":2}`)
	// Append elements.
	check(`[]`, "0", `1`, `[1]`)
	check(`[1]`, "1", `2`, `[1,2]`)
	check(`{"a":[1]}`, "a.1.x.y", `2`, `{"a":[1,{"x":{"y":2}}]}`)
}

func TestSet_RejectsInvalidInput(t *testing.T) {
	wantError := func(text, path, value, want string) {
		t.Helper()
		_, err := jsondoc.Set(mustParse(t, text), splitPath(path), []byte(value))
		if err == nil || err.Error() != want || fault.Of(err) != fault.Invalid {
			t.Errorf("Set(%s, %q, %s): got %v, want %s", text, path, value, err, want)
		}
	}
	wantError(`{"a":1}`, "a", `[1,]`, `line 1, column 4: expected a value, found "]" (remove the comma before it)`)
	wantError(`{"a":1}`, "a.b", `1`, `path ["a" "b"], part 2: the parent is a number, not an object or array`)
	wantError(`{"a":[1]}`, "a.2", `1`, `path ["a" "2"], part 2: invalid array index: the array has length 1`)
	wantError(`{"a":[1]}`, "a.x", `1`, `path ["a" "x"], part 2: invalid array index: the array has length 1`)
	wantError(`{"a":[1]}`, "a.-1", `1`, `path ["a" "-1"], part 2: invalid array index: the array has length 1`)
	wantError(`{"a":{}}`, "a.b.\xFF", `1`, `path ["a" "b" "\xff"], part 3: the name is not UTF-8`)
}

func TestSet_RejectsTooDeepPath(t *testing.T) {
	doc := mustParse(t, `{}`)
	_, err := jsondoc.Set(doc, make([]string, jsondoc.DepthMax+1), []byte(`1`))
	if _, ok := errors.AsType[*jsondoc.SyntaxError](err); !ok {
		t.Errorf("got %v, want a syntax error about depth", err)
	}
}

func TestRemove(t *testing.T) {
	check := func(text, path, want string) {
		t.Helper()
		doc := mustParse(t, text)
		got, err := jsondoc.Remove(doc, splitPath(path))
		if err != nil {
			t.Errorf("Remove(%s, %q): %v", text, path, err)
			return
		}
		if string(got.Text()) != want {
			t.Errorf("Remove(%s, %q): got %s, want %s", text, path, got.Text(), want)
		}
		wantDocument(t, got, got.Text())
	}
	check(`{"a":1}`, "a", `{}`)
	check(`{"a":1,"b":2,"c":3}`, "a", `{"b":2,"c":3}`)
	check(`{"a":1,"b":[2],"c":3}`, "b", `{"a":1,"c":3}`)
	check(`{"a":1,"b":2,"c":{"d":[]}}`, "c", `{"a":1,"b":2}`)
	check(`{"a":{"b":1}}`, "a.b", `{"a":{}}`)
	check(`[1,2,[3]]`, "0", `[2,[3]]`)
	check(`[1,2,[3]]`, "2.0", `[1,2,[]]`)
	check(`[1,2,[3]]`, "2", `[1,2]`)
	// Removing a missing value changes nothing.
	check(`{"a":1}`, "b", `{"a":1}`)
	check(`{"a":1}`, "a.b.c", `{"a":1}`)
	check(`[1]`, "1", `[1]`)
	check(`[1]`, "x", `[1]`)
	if _, err := jsondoc.Remove(mustParse(t, `{}`), nil); fault.Of(err) != fault.Invalid {
		t.Errorf("removing the root: got %v, want an error of kind invalid", err)
	}
}

// TestSet_MatchesReferenceTree applies random calls of Set and Remove to a document and to the
// model, a tree of nodes, and compares the two after each call.
func TestSet_MatchesReferenceTree(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		doc, err := jsondoc.Parse([]byte("{}"))
		if err != nil {
			t.Fatal(err)
		}
		tree := node{kind: jsondoc.Object}
		drawPath := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "\"", "ä"}), 1, 3)
		for i := range rapid.IntRange(1, 20).Draw(t, "steps") {
			path := drawPath.Draw(t, "path")
			if rapid.IntRange(0, 3).Draw(t, "remove") == 0 {
				tree.remove(path)
				doc, err = jsondoc.Remove(doc, path)
			} else if tree.set(path, fmt.Sprint(i)) {
				doc, err = jsondoc.Set(doc, path, fmt.Append(nil, i))
			} else if _, err := jsondoc.Set(doc, path, fmt.Append(nil, i)); err == nil {
				t.Fatalf("Set(%s, %q) succeeded, want an error because the path goes through a scalar", doc.Text(), path)
			}
			if err != nil {
				t.Fatal(err)
			}
			wantNode(t, doc.Root(), tree)
		}
	})
}

// TestSet_MatchesParse replaces a random value of a random document with a small value. Set then
// usually shifts the later offsets instead of parsing again, and wantDocument checks that the
// result is what Parse produces for the same text.
//
// If pad is not 0, the random text is wrapped in an object, after a string of pad bytes and an
// array of small objects, and before one more field. The largest pad makes the text longer than
// 1<<15 bytes, so that it needs offsets of three bytes, and narrower ones once that string is
// replaced.
func TestSet_MatchesParse(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := drawText(t)
		if pad := rapid.SampledFrom([]int{0, 0, 200, 1<<15 - 60}).Draw(t, "pad"); pad > 0 {
			text = fmt.Appendf(nil, `{"pad":%q,"all":[%s1],"it":%s,"end":{"e":[1]}}`, strings.Repeat("x", pad), strings.Repeat(`{"y":1},`, pad%1000), text)
		}
		doc, err := jsondoc.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		var path []string
		for v := doc.Root(); v.Len() > 0 && (len(path) == 0 || rapid.Bool().Draw(t, "deeper")); {
			i := rapid.IntRange(0, v.Len()-1).Draw(t, "entry")
			name, value := v.Entry(i)
			if path = append(path, fmt.Sprint(i)); v.Kind() == jsondoc.Object {
				path[len(path)-1] = name.Str()
			}
			v = value
		}
		value := rapid.SampledFrom([]string{`1`, `""`, `null`, `[]`, `"a longer one"`, `"` + strings.Repeat("z", 70) + `"`, `[1]`}).Draw(t, "value")
		got, err := jsondoc.Set(doc, path, []byte(value))
		if err != nil {
			t.Fatal(err)
		}
		wantDocument(t, got, got.Text())
		if v := valueAt(got.Root(), path); string(v.Raw()) != value {
			t.Fatalf("after Set(%s, %q, %s), the value at the path is %s, want the value that was set", doc.Text(), path, value, v.Raw())
		}
	})
}

// Each edit must produce the bytes that parsing its text produces. The sizes are close to the limits
// at which the layout of a table changes.
func TestEdits_MatchParse(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var fields strings.Builder
		n := rapid.SampledFrom([]int{0, 1, 126, 127, 128, 253, 254}).Draw(t, "entries")
		for i := range n {
			fmt.Fprintf(&fields, `"f%d":[%d],`, i, i)
		}
		pad := strings.Repeat("x", rapid.SampledFrom([]int{0, 1<<15 - 100, 1 << 15}).Draw(t, "pad"))
		doc, err := jsondoc.Parse(fmt.Appendf(nil, `{"a":%s,"pad":%q,"object":{%s"z":{}},"array":[%s[]],"b":%s}`,
			drawText(t), pad, &fields, strings.Repeat(`{"y":1},`, n), drawText(t)))
		if err != nil {
			t.Fatal(err)
		}
		for range 8 {
			path := drawPath(t, doc.Root())
			if rapid.IntRange(0, 2).Draw(t, "operation") == 2 {
				doc, err = jsondoc.Remove(doc, path)
			} else {
				doc, err = jsondoc.Set(doc, path, drawText(t))
			}
			if err == nil {
				_, err = jsondoc.Check(doc)
			}
			if err != nil {
				t.Fatalf("after an edit of %q: %v", path, err)
			}
		}
	})
}

// drawPath returns the path of an existing or new entry at any depth in v, an array or object.
func drawPath(t *rapid.T, v jsondoc.Value) []string {
	i := rapid.IntRange(0, v.Len()).Draw(t, "entry")
	path := []string{strconv.Itoa(i)}
	if i == v.Len() {
		if v.Kind() == jsondoc.Object {
			path[0] = drawString(t)
		}
		return path
	}
	name, child := v.Entry(i)
	if v.Kind() == jsondoc.Object {
		path[0] = name.Str()
	}
	if (child.Kind() == jsondoc.Array || child.Kind() == jsondoc.Object) && rapid.Bool().Draw(t, "deeper") {
		return append(path, drawPath(t, child)...)
	}
	return path
}

func TestSet_RejectsTooDeepValue(t *testing.T) {
	doc, err := jsondoc.Parse([]byte(`{"a":1}`))
	if err != nil {
		t.Fatal(err)
	}
	value := strings.Repeat("[", jsondoc.DepthMax) + strings.Repeat("]", jsondoc.DepthMax)
	if _, err := jsondoc.Set(doc, []string{"a"}, []byte(value)); err == nil {
		t.Error("Set returned a document that is deeper than DepthMax")
	}
}

// valueAt returns the value at path.
func valueAt(v jsondoc.Value, path []string) jsondoc.Value {
	for _, name := range path {
		if v.Kind() == jsondoc.Object {
			v, _ = v.Field(name)
			continue
		}
		i, _ := strconv.Atoi(name)
		v = v.At(i)
	}
	return v
}

// set is the model's version of Set, for objects and numbers only. It returns false if the path
// goes through a number.
func (n *node) set(path []string, number string) bool {
	if len(path) == 0 {
		*n = node{kind: jsondoc.Number, scalar: number}
		return true
	}
	if n.kind != jsondoc.Object {
		return false
	}
	for i, name := range n.names {
		if name == path[0] {
			return n.children[i].set(path[1:], number)
		}
	}
	child := node{kind: jsondoc.Object}
	child.set(path[1:], number)
	n.names, n.children = append(n.names, path[0]), append(n.children, child)
	return true
}

// remove is the model's version of Remove, for objects only. path must not be empty.
func (n *node) remove(path []string) {
	for i, name := range n.names {
		switch {
		case name != path[0]:
		case len(path) > 1:
			n.children[i].remove(path[1:])
		default:
			n.names = append(n.names[:i:i], n.names[i+1:]...)
			n.children = append(n.children[:i:i], n.children[i+1:]...)
			return
		}
	}
}
