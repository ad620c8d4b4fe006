package jsondoc_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// formatPage is the page that documents the format.
const formatPage = "../../../docs/internals/format/jsondoc.md"

// TestFormat_MatchesDocumentation checks the examples in formatPage against the code. Each example
// is a line with JSON in backquotes, followed by a block of hexadecimal bytes in which "|" starts a
// comment.
func TestFormat_MatchesDocumentation(t *testing.T) {
	page, err := os.ReadFile(formatPage)
	if err != nil {
		t.Fatal(err)
	}
	examples := strings.Split(string(page), "\nExample: `")[1:]
	if len(examples) < 3 {
		t.Fatalf("the page has %d examples, want 3 or more", len(examples))
	}
	for _, example := range examples {
		text, rest, _ := strings.Cut(example, "`")
		_, rest, _ = strings.Cut(rest, "```text\n")
		block, _, ok := strings.Cut(rest, "```")
		if !ok {
			t.Fatalf("example %s has no block", text)
		}
		var want []byte
		for line := range strings.Lines(block) {
			digits, _, _ := strings.Cut(line, "|")
			b, err := hex.DecodeString(strings.Join(strings.Fields(digits), ""))
			if err != nil {
				t.Fatalf("example %s, line %q: %v", text, line, err)
			}
			want = append(want, b...)
		}
		if got := mustParse(t, text); !bytes.Equal(got, want) {
			t.Errorf("example %s: (-page +code)\n%s", text, cmp.Diff(hex.Dump(want), hex.Dump(got)))
		}
	}
}

// Fingerprints are stored on disk, so they are part of the format.
func TestFormat_FingerprintsNeverChange(t *testing.T) {
	// The expected values were computed from the definition, independently of this package.
	check := func(name string, want byte) {
		t.Helper()
		doc := mustParse(t, fmt.Sprintf(`{%q:0}`, name))
		const trailerBytes = 2 + 1 // the parts "start" and "count" that follow the fingerprint in the table
		if got := doc[len(doc)-trailerBytes-1]; got != want {
			t.Errorf("fingerprint of %q: got %#02x, want %#02x", name, got, want)
		}
	}
	check("", 0x00)
	check("a", 0x2A)
	check("abc", 0x43)
	check("abcd", 0xF0)
	check("abcdefg", 0xEC)
	check("abcdefgh", 0x3A)
	check("abcdefghi", 0x75)
	check("a much longer name of a property", 0xA8)
}

func TestFormat_UsesSmallestWidth(t *testing.T) {
	wantWidthCode := func(text string, want byte) {
		t.Helper()
		if got := mustParse(t, text)[1]; got != want {
			t.Errorf("%.10s... of %d bytes: got width code %d, want %d", text, len(text), got, want)
		}
	}
	quoted := func(n int) string { return `"` + strings.Repeat("x", n-2) + `"` }
	wantWidthCode(quoted(1<<15-1), 0)
	wantWidthCode(quoted(1<<15), 1)
	wantWidthCode(quoted(1<<23-1), 1)
	wantWidthCode(quoted(1<<23), 2)
	// The size of the index can force a larger width. For an array of n elements, of which the last
	// is an array with one element, the index has 5 bytes for the inner table and 2n+2+5 for the
	// outer one (slots, start and long count). Both texts below are shorter than 1<<15 bytes, but
	// only the first index is.
	wantWidthCode("["+strings.Repeat("1,", 16374)+"[2]]", 0)
	wantWidthCode("["+strings.Repeat("1,", 16379)+"[2]]", 1)
	// White space does not affect the width.
	wantWidthCode(strings.Repeat(" ", 1<<15)+"[1]", 0)
}

func TestFormat_IndexIsSmall(t *testing.T) {
	textBytes, indexBytes := 0, 0
	for _, order := range orders(64) {
		doc, err := jsondoc.Parse(order)
		if err != nil {
			t.Fatal(err)
		}
		textBytes += len(doc.Text())
		indexBytes += len(doc) - len(doc.Text())
	}
	if got := float64(indexBytes) / float64(textBytes); got > 0.18 {
		t.Errorf("index of orders is %.1f %% of their text, want 18 %% or less", 100*got)
	}
}
