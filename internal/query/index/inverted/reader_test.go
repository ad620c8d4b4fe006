package inverted_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// terms computes what Reader.Terms should yield, by scanning all rows. If startAfter is not empty,
// it omits the null term and the terms that do not sort after that text. If it is
// inverted.NullText, it omits only the null term.
func (m model) terms(field, startAfter string) []inverted.Term {
	rows := map[string]int{}
	nulls := 0
	for _, row := range m.rows() {
		seen := map[string]bool{}
		for _, v := range row.values(field) {
			text, ok := comparableText(v, isExact(field))
			if !ok && !seen["null"] {
				nulls++
			}
			if ok && !seen["text "+text] {
				rows[text]++
			}
			seen["text "+text], seen["null"] = seen["text "+text] || ok, seen["null"] || !ok
		}
	}
	var all []inverted.Term
	if nulls > 0 && startAfter == "" {
		all = append(all, inverted.Term{Text: inverted.NullText, Rows: nulls})
	}
	var texts []string
	for text := range rows {
		if startAfter == "" || startAfter == inverted.NullText || text > startAfter {
			texts = append(texts, text)
		}
	}
	slices.Sort(texts)
	for _, text := range texts {
		all = append(all, inverted.Term{Text: text, Rows: rows[text]})
	}
	return all
}

func wantTermsMatchModel(t *rapid.T, idx *testIndex, m model) {
	t.Helper()
	field := rapid.SampledFrom(fieldNames).Draw(t, "field of terms")
	startAfter := ""
	if known := m.terms(field, ""); len(known) > 0 && rapid.Bool().Draw(t, "start after a term") {
		startAfter = rapid.SampledFrom(known).Draw(t, "after").Text + rapid.SampledFrom([]string{"", "", "0", "5", "\x00", "."}).Draw(t, "suffix")
	}
	idx.MustView(t, func(tx storage.Tx) {
		r, err := inverted.NewReader(tx)
		if err != nil {
			t.Fatal(err)
		}
		var got []inverted.Term
		for term, err := range r.Terms(t.Context(), field, startAfter) {
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, term)
		}
		if diff := cmp.Diff(got, m.terms(field, startAfter)); diff != "" {
			t.Fatalf("terms of %s after %q (-got +want):\n%s", field, startAfter, diff)
		}
	})
}

// newSampleIndex returns an index of four documents with the IDs "a" to "d". Each has a short
// sentence in the full-text field "text", and the words of that sentence as an array in the
// ordinary field "a".
func newSampleIndex(t *testing.T) *testIndex {
	t.Helper()
	idx := newIndex(t)
	for id, text := range map[string]string{
		"a": "Red foxes and red hens", "b": "a red fox", "c": "the grey fox", "d": "a heron and a fix",
	} {
		idx.put(t, id, toDoc(t, map[string]any{"text": text, "a": strings.Fields(text)}))
	}
	idx.flush(t)
	return idx
}

func (idx *testIndex) withReader(t *testing.T, fn func(*inverted.Reader)) {
	t.Helper()
	idx.MustView(t, func(tx storage.Tx) {
		r, err := inverted.NewReader(tx)
		if err != nil {
			t.Fatal(err)
		}
		fn(r)
	})
}

// Each expected suggestion is written as the term followed by its number of rows: "fox2" is the
// term fox, which two rows have.
func TestReader_Suggest(t *testing.T) {
	idx := newSampleIndex(t)
	defer idx.close(t)
	wantSuggestions := func(field, word string, opts inverted.FuzzyOptions, want string) {
		t.Helper()
		idx.withReader(t, func(r *inverted.Reader) {
			terms, err := r.Suggest(t.Context(), field, word, opts)
			got := make([]string, len(terms))
			for i, term := range terms {
				got[i] = fmt.Sprint(term.Text, term.Rows)
			}
			if strings.Join(got, " ") != want || err != nil {
				t.Errorf("%s: got %s, %v, want %s", word, got, err, want)
			}
		})
	}
	wantSuggestions("text", "fux", inverted.FuzzyOptions{SimilarityMin: 0.5}, "fix1 fox2")
	wantSuggestions("text", "FOX", inverted.FuzzyOptions{SimilarityMin: 0.5}, "fix1 foxes1") // the word itself is excluded
	wantSuggestions("text", "fix", inverted.FuzzyOptions{SimilarityMin: 0.5, MorePopular: true, ResultsMax: 1}, "fox2")
	wantSuggestions("a", "hero", inverted.FuzzyOptions{SimilarityMin: 0.5}, "heron1 hens1")
	wantSuggestions("text", "foxe", inverted.FuzzyOptions{Distance: inverted.JaroWinkler, SimilarityMin: 0.9}, "foxes1 fox2")
	wantSuggestions("text", "foxe", inverted.FuzzyOptions{Distance: inverted.NGram, SimilarityMin: 0.7}, "foxes1 fox2")
	wantSuggestions("missing", "x", inverted.FuzzyOptions{}, "")
}

// Each expected TermStats lists the term, its occurrences in the document or text, and the number
// of rows in the index that have it.
func TestReader_TermStats(t *testing.T) {
	idx := newSampleIndex(t)
	defer idx.close(t)
	idx.withReader(t, func(r *inverted.Reader) {
		wantStats := func(got []inverted.TermStats, err error) func(want ...inverted.TermStats) {
			return func(want ...inverted.TermStats) {
				t.Helper()
				if diff := cmp.Diff(got, want); diff != "" || err != nil {
					t.Errorf("term statistics: error %v, diff (-got +want):\n%s", err, diff)
				}
			}
		}
		wantStats(r.DocumentTerms("A", "text", 100))(inverted.TermStats{"foxes", 1, 1}, inverted.TermStats{"hens", 1, 1}, inverted.TermStats{"red", 2, 2})
		wantStats(r.AnalyzeText("text", "the fox's fox, a cow", 100))(inverted.TermStats{"cow", 1, 0}, inverted.TermStats{"fox", 2, 2})
		wantStats(r.DocumentTerms("a", "missing", 100))()
		wantStats(r.DocumentTerms("z", "text", 100))()
		wantStats(r.AnalyzeText("a", "fox", 100))()
	})
}

func TestReader_MatchOffsets(t *testing.T) {
	idx := newSampleIndex(t)
	defer idx.close(t)
	wantHighlighted := func(text string, q inverted.Query, want string) {
		t.Helper()
		idx.withReader(t, func(r *inverted.Reader) {
			ranges, err := r.MatchOffsets("text", text, q)
			if err != nil {
				t.Fatal(err)
			}
			for _, mark := range slices.Backward(ranges) {
				text = text[:mark.Start] + "[" + text[mark.Start:mark.End] + "]" + text[mark.End:]
			}
			if text != want {
				t.Errorf("%+v: got %s, want %s", q, text, want)
			}
		})
	}
	search := inverted.Search{Field: "text", Text: "fox re*"}
	wantHighlighted("The Red fox's hen", search, "The [Red] [fox's] hen")
	wantHighlighted("The Red fox", inverted.And{Terms: []inverted.Query{inverted.Boost{Term: search}, inverted.Not{Term: inverted.Search{Field: "text", Text: "the"}}}},
		"The [Red] [fox]")
	wantHighlighted("The Red fox", inverted.Search{Field: "other", Text: "fox"}, "The Red fox")
}

// To find the numbers whose text sorts after a given text, Terms may increment the number formed by
// its leading digits; see decade.padDigits. Here those digits are the largest int64, which cannot
// be incremented.
func TestReader_TermsAfterMaxInt64(t *testing.T) {
	idx := newIndex(t)
	defer idx.close(t)
	idx.put(t, "d", toDoc(t, map[string]any{"a": []any{9223372036854775808.0, "a"}}))
	idx.flush(t)
	idx.withReader(t, func(r *inverted.Reader) {
		n := 0
		for term, err := range r.Terms(t.Context(), "a", "92233720368547758070") {
			if n++; err != nil || n == 1 && term.Text != "9223372036854776000" {
				t.Errorf("Terms yielded %+v, %v; want 9223372036854776000 first, and no error", term, err)
			}
		}
		if n != 2 {
			t.Errorf("%d terms, want 2", n)
		}
	})
}
