package text_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/query/text"
)

func TestIsSimilar(t *testing.T) {
	f := func(a, b string, threshold float64, want bool) {
		t.Helper()
		if got := text.IsSimilar([]byte(a), []byte(b), threshold); got != want || text.IsSimilar([]byte(b), []byte(a), threshold) != want {
			t.Errorf("%q and %q at %v (similarity %v): want %v in both argument orders", a, b, threshold, text.Similarity([]byte(a), []byte(b)), want)
		}
	}
	f("tree", "tree", 1, true)
	f("tree", "three", 0.75, true)
	f("tree", "three", 0.76, false)
	f("tree", "free", 0.75, true)
	f("tree", "tee", 0.6, true) // one edit in three characters
	f("tree", "rtee", 0.5, true)
	f("tree", "rtee", 0.51, false) // a transposition counts as two edits
	f("öffnen", "offnen", 0.83, true)
	f("abcdefghij", "abcdefghix", 0.9, true)
	f("abcdefghij", "abcdefgxyz", 0.7, true)
	f("abcdefghijklmnopqrst", "abcdefghijk123456789", 0.55, true)
	f("", "", 1, true)
	f("", "a", 0.1, false)
	f("a", "b", 0, true)
	f("ab", "abcd", 0.01, false)
}
