package text_test

import (
	"hash/crc32"
	"testing"

	"github.com/rookerydb/rookery/internal/query/text"
)

// Indexes are not rebuilt for a new Go release, so its Unicode tables must not change any term. The
// checksums are those of a build with Unicode 15.0.
func TestTerms_DoNotDependOnUnicodeVersion(t *testing.T) {
	for name, want := range map[string]uint32{
		"Standard": 0x884723f8, "Simple": 0x7874d255, "Keyword": 0xba3eef1, "LowerCaseWhitespace": 0xff92dc99,
		"English": 0xfc3e4cc0, "Turkish": 0xbad018e9, "TrCollation": 0x1c827632,
	} {
		a, ok := text.Find(name)
		if !ok {
			a, ok = text.FindLocalized(name)
		}
		if !ok {
			t.Fatalf("there is no analyzer %s", name)
		}
		sum := crc32.NewIEEE()
		for r := rune(0x80); r < 0x34000; r++ {
			for term := range a.Terms([]byte("a" + string(r) + "b")) {
				sum.Write(term.Text)
				sum.Write([]byte{0})
			}
		}
		if got := sum.Sum32(); got != want {
			t.Errorf("the terms of %s have the checksum %#x, want %#x", name, got, want)
		}
	}
}
