package text_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/query/text"
)

// In the cases with 10 and 20 characters, the similarity equals the threshold exactly, so
// floating-point error must not make them fail.
func TestIsSimilar_ComparesEditDistanceWithThreshold(t *testing.T) {
	wantSimilar := func(a, b string, threshold float64, want bool) {
		t.Helper()
		if got := text.IsSimilar([]byte(a), []byte(b), threshold); got != want || text.IsSimilar([]byte(b), []byte(a), threshold) != want {
			t.Errorf("%q and %q at %v (similarity %v): want %v in both argument orders", a, b, threshold, text.Similarity([]byte(a), []byte(b)), want)
		}
	}
	wantSimilar("tree", "tree", 1, true)
	wantSimilar("tree", "three", 0.75, true)
	wantSimilar("tree", "three", 0.76, false)
	wantSimilar("tree", "free", 0.75, true)
	wantSimilar("tree", "tee", 0.6, true) // one edit in three characters
	wantSimilar("tree", "rtee", 0.5, true)
	wantSimilar("tree", "rtee", 0.51, false) // a transposition counts as two edits
	wantSimilar("öffnen", "offnen", 0.83, true)
	wantSimilar("abcdefghij", "abcdefghix", 0.9, true)
	wantSimilar("abcdefghij", "abcdefgxyz", 0.7, true)
	wantSimilar("abcdefghijklmnopqrst", "abcdefghijk123456789", 0.55, true)
	wantSimilar("", "", 1, true)
	wantSimilar("", "a", 0.1, false)
	wantSimilar("a", "b", 0, true)
	wantSimilar("ab", "abcd", 0.01, false)
}
