package jsonedit_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
)

func TestOverlay_AppliesChangesAndPreservesTheRest(t *testing.T) {
	check := func(original, before, after, want string) {
		t.Helper()
		got, err := jsonedit.Overlay([]byte(original), []byte(before), []byte(after))
		if err != nil || string(got) != want {
			t.Errorf("Overlay(%s, %s, %s) = %s, %v, want %s", original, before, after, got, err, want)
		}
	}
	// Unknown members and the formatting of numbers are preserved.
	check(`{"a":1.0,"x":[1, 2],"b":1e2}`, `{"a":1,"b":100}`, `{"a":1,"b":7}`, `{"a":1.0,"x":[1, 2],"b":7}`)
	// Nested objects are merged, but arrays are replaced.
	check(`{"o":{"a":1,"x":2}}`, `{"o":{"a":1}}`, `{"o":{"a":3}}`, `{"o":{"a":3,"x":2}}`)
	check(`{"l":[{"a":1,"x":2}]}`, `{"l":[{"a":1}]}`, `{"l":[{"a":1},{"a":2}]}`, `{"l":[{"a":1},{"a":2}]}`)
	// Members are removed, are added, or change their type.
	check(`{"a":1,"b":2}`, `{"a":1,"b":2}`, `{"b":2}`, `{"b":2}`)
	check(`{"b":2}`, `{"b":2}`, `{"a":1,"b":2}`, `{"b":2,"a":1}`)
	check(`{"a":{"x":1}}`, `{"a":{}}`, `{"a":null}`, `{"a":null}`)
	check(`{"a":null}`, `{"a":null}`, `{"a":{"b":1}}`, `{"a":{"b":1}}`)
	// The original may have a zero value that the Go type omits.
	check(`{"a":0,"b":1}`, `{"b":1}`, `{"a":5,"b":1}`, `{"a":5,"b":1}`)
	// The original's spelling is kept, unless both spellings are separate members.
	check(`{"name":"Ada"}`, `{"Name":"Ada"}`, `{"Name":"Grace"}`, `{"name":"Grace"}`)
	check(`{"name":1,"Name":2}`, `{"Name":2}`, `{"Name":3}`, `{"name":1,"Name":3}`)
	check(`{"name":1}`, `{"name":1}`, `{"name":1,"Name":2}`, `{"name":1,"Name":2}`)
	check(`{}`, `{}`, `{"name":1,"Name":2}`, `{"name":1,"Name":2}`)
	// HTML characters are not escaped.
	check(`{"<":1}`, `{}`, `{"a":"x"}`, `{"<":1,"a":"x"}`)
}

func TestDifferences_ListsChangedPaths(t *testing.T) {
	check := func(before, after string, want ...string) {
		t.Helper()
		diffs, err := jsonedit.Differences([]byte(before), []byte(after))
		var got []string
		for _, d := range diffs {
			got = append(got, fmt.Sprintf("%s: %s -> %s", d.Path, string(d.Old), string(d.New)))
		}
		if diff := cmp.Diff(got, want); diff != "" || err != nil {
			t.Errorf("Differences(%s, %s): error %v (-got +want):\n%s", before, after, err, diff)
		}
	}
	check(`{"a":1}`, `{"a":1}`)
	check(`{"a":1,"b":2}`, `{"b":2,"a":1}`)
	check(`{"a":1,"b":{"c":[1,2,3]}}`, `{"b":{"c":[1,5]},"d":null}`, "a: 1 -> ", "b.c[1]: 2 -> 5", "b.c[2]: 3 -> ", "d:  -> null")
	check(`{"a":{"b":1}}`, `{"a":[1]}`, `a: {"b":1} -> [1]`)
	check(`1`, `2`, `: 1 -> 2`)
}

func TestParseObject_RejectsNonObjects(t *testing.T) {
	for _, text := range []string{``, `[]`, `{`, `{"a"}`, `{"a":1`, `1`, `{"a":1]`} {
		if _, err := jsonedit.ParseObject([]byte(text)); err == nil {
			t.Errorf("ParseObject(%q) succeeded, want an error", text)
		}
	}
}

// drawObject draws a JSON object from a small set of names, so that two objects often share
// members.
func drawObject(t *rapid.T, depth int, label string) map[string]any {
	o := map[string]any{}
	for _, name := range rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"a", "b", "c", "d"}), 0, 4, rapid.ID[string]).Draw(t, label) {
		switch kind := rapid.IntRange(0, 3).Draw(t, name); {
		case kind == 0 && depth > 0:
			o[name] = drawObject(t, depth-1, label+name)
		case kind == 1:
			o[name] = []any{rapid.IntRange(0, 2).Draw(t, "item")}
		default:
			o[name] = rapid.IntRange(0, 2).Draw(t, "value")
		}
	}
	return o
}

func mustMarshal(t *rapid.T, v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// For any two objects a and b, Overlay(a, a, b) equals b, because the original has no unknown
// members to preserve. Overlay(b, a, a) keeps all values of b, because nothing has changed.
// Differences finds something exactly when a and b differ.
func TestOverlay_InvariantsHoldForGeneratedObjects(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		before, after := mustMarshal(t, drawObject(t, 2, "before")), mustMarshal(t, drawObject(t, 2, "after"))
		check := func(original, before, after, want []byte) {
			got, err := jsonedit.Overlay(original, before, after)
			if err != nil {
				t.Fatal(err)
			}
			var a, b any
			if json.Unmarshal(got, &a) != nil || json.Unmarshal(want, &b) != nil || !cmp.Equal(a, b) {
				t.Fatalf("Overlay(%s, %s, %s) = %s, want %s", original, before, after, got, want)
			}
		}
		check(before, before, after, after)
		check(after, before, before, mustMarshal(t, addMissingMembers(t, after, before)))
		diffs, err := jsonedit.Differences(before, after)
		if err != nil || (len(diffs) == 0) != (string(before) == string(after)) {
			t.Fatalf("Differences(%s, %s) = %d differences, %v, want none if and only if the texts are equal", before, after, len(diffs), err)
		}
	})
}

// addMissingMembers returns original plus the members of extra that original lacks. That is the
// expected result of Overlay when oldDoc and newDoc both equal extra.
func addMissingMembers(t *rapid.T, original, extra []byte) map[string]json.RawMessage {
	var result, extraMembers map[string]json.RawMessage
	if json.Unmarshal(original, &result) != nil || json.Unmarshal(extra, &extraMembers) != nil {
		t.Fatal("inputs are not JSON objects")
	}
	for name, value := range extraMembers {
		if _, ok := result[name]; !ok {
			result[name] = value
		}
	}
	return result
}

// ParseObject accepts every object that encoding/json accepts and round-trips it, and overlaying an
// object on itself gives valid JSON.
func FuzzParseObject(f *testing.F) {
	f.Add([]byte(`{"a":1,"b":{"c":[null,"x"]}}`))
	f.Add([]byte(`{"a":1,"a":2}`))
	f.Add([]byte(`{`))
	f.Fuzz(func(t *testing.T, in []byte) {
		var want map[string]any
		valid := json.Unmarshal(in, &want) == nil && want != nil
		o, err := jsonedit.ParseObject(in)
		if valid && err != nil {
			t.Fatalf("ParseObject(%q) failed on a valid object: %v", in, err)
		}
		if !valid {
			return
		}
		var got map[string]any
		if err := json.Unmarshal(o.Append(nil), &got); err != nil || !cmp.Equal(got, want) {
			t.Fatalf("round trip of %q = %q, %v, want an equal object", in, o.Append(nil), err)
		}
		same, err := jsonedit.Overlay(in, in, in)
		if err != nil || !json.Valid(same) {
			t.Fatalf("Overlay of %q with itself = %q, %v, want valid JSON", in, same, err)
		}
	})
}
