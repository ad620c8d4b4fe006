package text_test

import (
	"math"
	"testing"

	"github.com/rookerydb/rookery/internal/query/text"
)

func TestJaroWinkler_MatchesPaperExamples(t *testing.T) {
	wantSimilarity := func(a, b string, want float64) {
		t.Helper()
		for _, got := range []float64{text.JaroWinkler([]byte(a), []byte(b)), text.JaroWinkler([]byte(b), []byte(a))} {
			if math.Abs(got-want) > 0.0006 {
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

func TestBigramSimilarity_CountsSharedBigrams(t *testing.T) {
	wantSimilarity := func(a, b string, want float64) {
		t.Helper()
		if got := text.BigramSimilarity([]byte(a), []byte(b)); math.Abs(got-want) > 1e-9 {
			t.Errorf("%s and %s: got %f, want %f", a, b, got, want)
		}
	}
	wantSimilarity("night", "night", 1)
	wantSimilarity("night", "nacht", 0.4) // the shared bigrams are the initial n and ht
	wantSimilarity("aaaa", "aa", 4.0/6)
	wantSimilarity("", "", 1)
	wantSimilarity("a", "b", 0)
}
