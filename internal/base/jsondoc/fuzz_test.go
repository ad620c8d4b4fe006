package jsondoc_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// seeds returns valid and invalid JSON texts for the fuzz tests.
// TestAppendValue_MatchesParseAtEveryOffsetWidth relies on the third text from the end being the
// large object.
func seeds() []string {
	large := new(strings.Builder)
	for i := range 140 {
		fmt.Fprintf(large, `,"field %d":%d`, i, i)
	}
	return []string{
		``, ` `, `1`, `-0.5e+10`, `1e999`, `01`, `""`, `"a\u0062\/\ud83d\ude00\ud800"`, "\"\xff\"", `[]`, `[1,[2,{"a":[]}],null,true,false]`,
		`{"a":1,"b":{"c":"d"},"e":[{},{"f":0}]}`, `{"a":1,"a":2}`, `{ "a" : [ 1 , 2 ] , "b" : "c" }`, "\uFEFF{}", `[1,]`, `{'a':1}`, `[1`, `nul`,
		`{` + large.String()[1:] + `}`, `{"a":"` + strings.Repeat("long ", 30) + `","b":1}`, strings.Repeat("[", 130),
	}
}

// FuzzParse checks that encoding/json accepts every text that Parse accepts, with the same result.
// encoding/json must also reject every text that Parse rejects, except where Parse is deliberately
// stricter.
func FuzzParse(f *testing.F) {
	for _, seed := range seeds() {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		original := bytes.Clone(text)
		doc, err := jsondoc.Parse(text)
		if !bytes.Equal(original, text) {
			t.Fatal("Parse modified its input")
		}
		if err == nil {
			if !json.Valid(text) {
				t.Fatalf("accepted %q, which encoding/json rejects", text)
			}
			wantDocument(t, doc, text)
			return
		}
		var syntax *jsondoc.SyntaxError
		if !errors.As(err, &syntax) || syntax.Off < 0 || syntax.Off > len(text) {
			t.Fatalf("got error %v, want a *SyntaxError with an offset inside the input", err)
		}
		if json.Valid(text) && !isStricterRule(text, syntax.Msg) {
			t.Fatalf("rejected %q, which encoding/json accepts: %v", text, err)
		}
	})
}

// isStricterRule reports whether msg names a rule that Parse enforces and encoding/json does not,
// and text really breaks that rule.
func isStricterRule(text []byte, msg string) bool {
	switch {
	case strings.Contains(msg, "UTF-8"):
		return !utf8.Valid(text)
	case strings.Contains(msg, "twice"):
		tree, err := decode(text)
		return err == nil && tree.hasDuplicateName()
	case strings.Contains(msg, "deep"):
		return bytes.Count(text, []byte("["))+bytes.Count(text, []byte("{")) > jsondoc.DepthMax
	case strings.Contains(msg, "too large for a float64"):
		var v any
		return json.Unmarshal(text, &v) != nil
	}
	return false
}

// FuzzCheck checks that Check never panics, and that every value of an accepted document can be
// read.
func FuzzCheck(f *testing.F) {
	for _, seed := range seeds() {
		if doc, err := jsondoc.Parse([]byte(seed)); err == nil {
			f.Add([]byte(doc))
		}
	}
	// The header claims five bytes of text, but only one follows.
	f.Add([]byte{0xD1, 0, 5, 0, '1'})
	f.Fuzz(func(t *testing.T, b []byte) {
		doc, err := jsondoc.Check(b)
		if err != nil {
			if _, ok := errors.AsType[*jsondoc.CorruptError](err); !ok {
				t.Fatalf("got error %v, want a *CorruptError", err)
			}
			return
		}
		wantDocument(t, doc, doc.Text())
	})
}

// FuzzSet checks that Set and Remove produce valid documents, and that removing the value that was
// set makes the document shorter. The elements of path are separated by zero bytes, because a fuzz
// argument cannot be a slice of strings.
func FuzzSet(f *testing.F) {
	f.Add([]byte(`{"a":[1,{"b":2}],"c":{}}`), "a\x001\x00b", []byte(`"new"`))
	f.Add([]byte(`{"a":1}`), "x\x00y\x00z", []byte(`[]`))
	f.Add([]byte(`[]`), "0", []byte(`1`))
	f.Fuzz(func(t *testing.T, text []byte, path string, value []byte) {
		doc, err := jsondoc.Parse(text)
		if err != nil {
			return
		}
		parts := strings.Split(path, "\x00")
		set, err := jsondoc.Set(doc, parts, value)
		if err != nil {
			return
		}
		wantDocument(t, set, set.Text())
		removed, err := jsondoc.Remove(set, parts)
		if err != nil {
			t.Fatal(err)
		}
		wantDocument(t, removed, removed.Text())
		if len(removed.Text()) >= len(set.Text()) {
			t.Fatalf("Remove(%s, %q) = %s, want a shorter document", set.Text(), parts, removed.Text())
		}
	})
}
