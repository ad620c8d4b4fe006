package jsondoc_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

func TestAppendString(t *testing.T) {
	check := func(s, want string) {
		t.Helper()
		if got := string(jsondoc.AppendString([]byte("x"), s)); got != "x"+want {
			t.Errorf("AppendString(%q): got %s, want %s", s, got[1:], want)
		}
	}
	check("", `""`)
	check("plain/ä€😀", `"plain/ä€😀"`)
	check("\"\\\b\f\n\r\t\x00\x1f\x7f", `"\"\\\b\f\n\r\t\u0000\u001f`+"\x7f\"")
	// surrogates: unpaired, in the wrong order, and as a pair that forms one character
	check("\xED\xA0\x80", `"\ud800"`)
	check("\xED\xBF\xBFx\xED\xA0\xBD", `"\udfffx\ud83d"`)
	check("\xED\xB8\x80\xED\xA0\xBD", `"\ude00\ud83d"`)
	check("\xED\xA0\xBD\xED\xB8\x80", `"😀"`)
	// invalid UTF-8
	check("a\xFFb\xC3", "\"a\uFFFDb\uFFFD\"")
	check("\xED\xA0", "\"\uFFFD\uFFFD\"")
	check("\uFFFD", "\"\uFFFD\"")
}

// The strings are drawn from bytes that need escapes, and from the bytes of surrogates and
// multibyte characters, so they contain valid, truncated and invalid sequences.
func TestAppendString_IsCanonical(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := string(rapid.SliceOfN(rapid.SampledFrom([]byte("a\"\\\x00\n\xED\xA0\xBD\xB8\x80\xC3\xA4\xF0\x9F\x98")), 0, 20).Draw(t, "s"))
		quoted := jsondoc.AppendString(nil, s)
		doc, err := jsondoc.Parse(quoted)
		if err != nil {
			t.Fatalf("AppendString(%q) = %s: %v", s, quoted, err)
		}
		if string(doc.Text()) != string(quoted) {
			t.Fatalf("AppendString(%q) = %s, want the canonical form %s", s, quoted, doc.Text())
		}
	})
}
