package unicode15_test

import (
	"hash/crc32"
	"testing"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// The checksum is that of package unicode in Go 1.26, which has Unicode 15.0.
func TestRunes_MapAsInUnicode15(t *testing.T) {
	sum := crc32.NewIEEE()
	for r := range rune(0x110000) {
		sum.Write([]byte(string([]rune{unicode15.ToLowerRune(r), unicode15.ToUpperRune(r)})))
	}
	if got, want := sum.Sum32(), uint32(0x9539404f); got != want {
		t.Errorf("the mappings have the checksum %#x, want %#x", got, want)
	}
}

func TestStrings_KeepLettersOfLaterVersions(t *testing.T) {
	for _, c := range []struct{ text, lower, upper string }{
		{"Users/1-a", "users/1-a", "USERS/1-A"},
		{"Ärger/Οδος", "ärger/οδος", "ÄRGER/ΟΔΟΣ"},
		{"A\ua7dc\u019b", "a\ua7dc\u019b", "A\ua7dc\u019b"}, // Unicode 16.0 added the capital of ƛ.
		{"a\xff", "a\ufffd", "A\ufffd"},
	} {
		if lower, upper := unicode15.ToLower(c.text), unicode15.ToUpper(c.text); lower != c.lower || upper != c.upper {
			t.Errorf("%q: got %q and %q, want %q and %q", c.text, lower, upper, c.lower, c.upper)
		}
	}
}
