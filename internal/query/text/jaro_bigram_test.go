package text_test

import (
	"math"
	"testing"

	"github.com/rookerydb/rookery/internal/query/text"
)

func TestJaroWinkler_MatchesPaperExamples(t *testing.T) {
	wantSimilarity := func(a, b string, want float64) {
		t.Helper()
		for _, got := range []float32{text.JaroWinkler([]rune(a), []rune(b)), text.JaroWinkler([]rune(b), []rune(a))} {
			if math.Abs(float64(got)-want) > 0.0006 {
				t.Errorf("%s and %s: got %.3f, want %.3f", a, b, got, want)
			}
		}
	}
	// The examples from Winkler's paper.
	wantSimilarity("martha", "marhta", 0.961)
	wantSimilarity("dixon", "dicksonx", 0.813)
	wantSimilarity("dwayne", "duane", 0.840)
	wantSimilarity("", "", 1)
	wantSimilarity("", "a", 0)
	wantSimilarity("abc", "xyz", 0)
	wantSimilarity("é", "é", 1)
}

func TestBigramSimilarity_WeighsEditsOfBigrams(t *testing.T) {
	wantSimilarity := func(a, b string, want float64) {
		t.Helper()
		if got := text.BigramSimilarity([]rune(a), []rune(b)); math.Abs(float64(got)-want) > 1e-6 {
			t.Errorf("%s and %s: got %f, want %f", a, b, got, want)
		}
	}
	wantSimilarity("night", "night", 1)
	wantSimilarity("night", "nacht", 0.6)
	wantSimilarity("aaaa", "aa", 0.5)
	wantSimilarity("", "", 1)
	wantSimilarity("a", "b", 0)
}
