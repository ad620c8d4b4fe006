package jsondoc_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// node is a simple tree model of a JSON value, against which documents are compared.
type node struct {
	kind   jsondoc.Kind
	scalar string // true, false, a number as written, or the content of a string
	names  []string
	// children are the elements of an array, or the field values of an object (parallel to
	// node.names).
	children []node
}

// decode parses text with encoding/json, which converts unpaired surrogates to U+FFFD.
func decode(text []byte) (node, error) {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	return decodeValue(dec)
}

func decodeValue(dec *json.Decoder) (node, error) {
	token, err := dec.Token()
	if err != nil {
		return node{}, err
	}
	switch x := token.(type) {
	case nil:
		return node{kind: jsondoc.Null}, nil
	case bool:
		return node{kind: jsondoc.Bool, scalar: fmt.Sprint(x)}, nil
	case json.Number:
		return node{kind: jsondoc.Number, scalar: string(x)}, nil
	case string:
		return node{kind: jsondoc.String, scalar: x}, nil
	}
	n := node{kind: jsondoc.Array}
	if token == json.Delim('{') {
		n.kind = jsondoc.Object
	}
	for dec.More() {
		if n.kind == jsondoc.Object {
			name, err := dec.Token()
			if err != nil {
				return node{}, err
			}
			n.names = append(n.names, name.(string))
		}
		child, err := decodeValue(dec)
		if err != nil {
			return node{}, err
		}
		n.children = append(n.children, child)
	}
	_, err = dec.Token()
	return n, err
}

// hasDuplicateName reports whether any object in n has a duplicate name, as decoded by
// encoding/json.
func (n node) hasDuplicateName() bool {
	seen := map[string]bool{}
	for _, name := range n.names {
		if seen[name] {
			return true
		}
		seen[name] = true
	}
	for _, child := range n.children {
		if child.hasDuplicateName() {
			return true
		}
	}
	return false
}

// replaceSurrogates returns s with each surrogate replaced by U+FFFD, as encoding/json would decode
// it. A surrogate appears in s as three bytes of invalid UTF-8.
func replaceSurrogates(s string) string {
	if utf8.ValidString(s) {
		return s
	}
	var b strings.Builder
	for i := 0; i < len(s); {
		r, size := utf8.DecodeRuneInString(s[i:])
		if r == utf8.RuneError && size == 1 {
			size = 3
		}
		b.WriteRune(r)
		i += size
	}
	return b.String()
}

// wantNode fails the test unless v matches want through every accessor.
func wantNode(t rapid.TB, v jsondoc.Value, want node) {
	t.Helper()
	if v.Kind() != want.kind || v.Len() != len(want.children) {
		t.Fatalf("%.100q: got %v with %d entries, want %v with %d", v.Raw(), v.Kind(), v.Len(), want.kind, len(want.children))
	}
	switch want.kind {
	case jsondoc.Bool:
		if b, ok := v.Bool(); !ok || fmt.Sprint(b) != want.scalar {
			t.Fatalf("Bool() = %v, %v, want %s and ok", b, ok, want.scalar)
		}
	case jsondoc.Number:
		wantNumber(t, v, want.scalar)
	case jsondoc.String:
		if got := replaceSurrogates(v.Str()); got != want.scalar {
			t.Fatalf("got string %q, want %q", got, want.scalar)
		}
	case jsondoc.Array, jsondoc.Object:
		wantChildren(t, v, want)
	}
	if start, end := v.Span(); v.Len() > 0 && end-start != len(v.Raw()) {
		t.Fatalf("Span() = %d, %d; want a range as long as %q", start, end, v.Raw())
	}
}

func wantNumber(t rapid.TB, v jsondoc.Value, want string) {
	t.Helper()
	if string(v.Raw()) != want {
		t.Fatalf("got number %q, want %q", v.Raw(), want)
	}
	n := json.Number(want)
	if f, ok := v.Float64(); true {
		if expected, err := n.Float64(); ok != (err == nil) || f != expected {
			t.Fatalf("Float64() of %s = %v, %v; want the same as encoding/json", want, f, ok)
		}
	}
	expected, err := n.Int64()
	if i, ok := v.Int64(); ok != (err == nil) || ok && i != expected {
		t.Fatalf("Int64() of %s = %v, %v; want the same as encoding/json", want, i, ok)
	}
}

func wantChildren(t rapid.TB, v jsondoc.Value, want node) {
	t.Helper()
	i := 0
	for child := range v.Items() {
		wantNode(t, child, want.children[i])
		i++
	}
	i = 0
	for name, child := range v.Fields() {
		if replaceSurrogates(name) != want.names[i] {
			t.Fatalf("name of field %d = %q, want %q", i, name, want.names[i])
		}
		found, ok := v.Field(name)
		if !ok || !bytes.Equal(found.Raw(), child.Raw()) {
			t.Fatalf("Field(%q): got %q, %v, want %q", name, found.Raw(), ok, child.Raw())
		}
		a, b := found.Span()
		if c, d := child.Span(); a != c || b != d {
			t.Fatalf("Field(%q) spans from %d to %d, want %d to %d", name, a, b, c, d)
		}
		i++
	}
	if v.Kind() == jsondoc.Object && i != len(want.children) {
		t.Fatalf("got %d fields, want %d", i, len(want.children))
	}
	for _, name := range []string{"", "no such field", "a\"b", `\`, "\xff"} {
		if _, ok := v.Field(name); ok != hasField(v, name) {
			t.Fatalf("Field(%q): got ok = %v, which disagrees with Fields", name, ok)
		}
	}
}

func hasField(v jsondoc.Value, want string) bool {
	for name := range v.Fields() {
		if name == want {
			return true
		}
	}
	return false
}

// wantDocument fails the test unless doc has the same content as text, according to encoding/json,
// and is exactly the encoding that Parse produces for doc's own canonical text.
func wantDocument(t rapid.TB, doc jsondoc.Doc, text []byte) {
	t.Helper()
	want, err := decode(text)
	if err != nil {
		t.Fatalf("encoding/json rejects %q: %v", text, err)
	}
	wantNode(t, doc.Root(), want)
	fromText, err := decode(doc.Text())
	if err != nil {
		t.Fatalf("encoding/json rejects the canonical text %q: %v", doc.Text(), err)
	}
	wantNode(t, doc.Root(), fromText)
	again, err := jsondoc.Parse(doc.Text())
	if err != nil || !bytes.Equal(again, doc) {
		t.Fatalf("canonical text %q does not parse to the same document (error %v)", doc.Text(), err)
	}
	if _, err := jsondoc.Check(doc); err != nil {
		t.Fatal(err)
	}
}

// drawText draws a JSON text with a random structure, and with random white space and escapes.
func drawText(t *rapid.T) []byte {
	return appendRandomValue(t, nil, rapid.IntRange(0, 4).Draw(t, "depth"))
}

// appendRandomValue appends a value whose arrays and objects nest at most depth levels deep. It
// draws kind from 0 to 9: 0 to 5 select scalars, 6 and 7 an array, and 8 and 9 an object. Several
// values of kind select the same JSON type, to make that type more likely.
func appendRandomValue(t *rapid.T, dst []byte, depth int) []byte {
	dst = appendRandomSpace(t, dst)
	kindMax := 5
	if depth > 0 {
		kindMax = 9
	}
	switch kind := rapid.IntRange(0, kindMax).Draw(t, "kind"); kind {
	case 0:
		dst = append(dst, rapid.SampledFrom([]string{"null", "true", "false"}).Draw(t, "literal")...)
	case 1, 2:
		dst = append(dst, rapid.StringMatching(`-?(0|[1-9][0-9]{0,20})(\.[0-9]{1,20})?([eE][+-]?[0-9]{1,2})?`).Draw(t, "number")...)
	case 3, 4, 5:
		dst = appendRandomlyEscaped(t, dst, drawString(t))
	case 6, 7:
		dst = append(dst, '[')
		for i := range rapid.IntRange(0, 6).Draw(t, "elements") {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = appendRandomValue(t, dst, depth-1)
		}
		dst = append(appendRandomSpace(t, dst), ']')
	default:
		dst = appendRandomObject(t, dst, depth)
	}
	return appendRandomSpace(t, dst)
}

// appendRandomObject appends an object with up to 12 random names. Some objects get 110 to 140 more
// fields, so that their sizes fall on both sides of linearFieldsMax (128). All fields after the
// twelfth have the value 0, to keep the text small.
func appendRandomObject(t *rapid.T, dst []byte, depth int) []byte {
	names := rapid.SliceOfNDistinct(rapid.Custom(drawString), 0, 12, rapid.ID).Draw(t, "names")
	if rapid.IntRange(0, 9).Draw(t, "large") == 0 {
		for i := range rapid.IntRange(110, 140).Draw(t, "more") {
			names = append(names, fmt.Sprintf("more than enough %d", i))
		}
	}
	dst = append(dst, '{')
	for i, name := range names {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendRandomlyEscaped(t, appendRandomSpace(t, dst), name)
		dst = append(appendRandomSpace(t, dst), ':')
		if i < 12 {
			dst = appendRandomValue(t, dst, depth-1)
		} else {
			dst = append(dst, '0')
		}
	}
	return append(appendRandomSpace(t, dst), '}')
}

func appendRandomSpace(t *rapid.T, dst []byte) []byte {
	return append(dst, rapid.SampledFrom([]string{"", "", "", "", " ", "\n\t ", "\r\n"}).Draw(t, "space")...)
}

// drawString draws a string without surrogates, made of plain letters or of characters that are
// hard to handle.
func drawString(t *rapid.T) string {
	return rapid.OneOf(
		rapid.StringMatching(`[a-zA-Z@_-]{0,20}`),
		rapid.StringOfN(rapid.RuneFrom([]rune("ab\"\\/\x00\x1f\n\t\bäé€😀\u2028\u007f\uFFFD")), 0, 12, -1),
		rapid.StringN(0, 20, -1),
	).Draw(t, "string")
}

// appendRandomlyEscaped appends s as a JSON string, randomly choosing which characters to escape.
func appendRandomlyEscaped(t *rapid.T, dst []byte, s string) []byte {
	if rapid.IntRange(0, 2).Draw(t, "spelling") > 0 {
		return jsondoc.AppendString(dst, s)
	}
	dst = append(dst, '"')
	for _, r := range s {
		switch {
		case r < ' ' || r == '"' || r == '\\' || r < 0x10000 && rapid.Bool().Draw(t, "escaped"):
			dst = fmt.Appendf(dst, `\u%04X`, r)
		case r == '/' || r >= 0x10000:
			dst = append(dst, escapeRune(r)...)
		default:
			dst = utf8.AppendRune(dst, r)
		}
	}
	return append(dst, '"')
}

// escapeRune returns the JSON escape of r, which must be a slash or a character above U+FFFF.
func escapeRune(r rune) string {
	if r == '/' {
		return `\/`
	}
	r -= 0x10000
	return fmt.Sprintf(`\u%04x\u%04X`, 0xD800+r>>10, 0xDC00+r&0x3FF)
}

func TestParse_AgreesWithEncodingJSON(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := drawText(t)
		doc, err := jsondoc.Parse(text)
		if err != nil {
			t.Fatalf("Parse(%q): %v", text, err)
		}
		wantDocument(t, doc, text)
	})
}

func TestParse_CompactsLikeEncodingJSON(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		doc, err := jsondoc.Parse(drawText(t))
		if err != nil {
			t.Fatal(err)
		}
		var indented, compact bytes.Buffer
		if err := json.Indent(&indented, doc.Text(), " ", "\t"); err != nil {
			t.Fatal(err)
		}
		if err := json.Compact(&compact, indented.Bytes()); err != nil {
			t.Fatal(err)
		}
		again, err := jsondoc.Parse(indented.Bytes())
		if err != nil || !bytes.Equal(again, doc) || !bytes.Equal(again.Text(), compact.Bytes()) {
			t.Fatalf("indented text parses to %q, want %q (err %v)", again.Text(), doc.Text(), err)
		}
	})
}
