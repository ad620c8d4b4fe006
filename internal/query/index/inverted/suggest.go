package inverted

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/text"
)

// StringDistance is a measure of how similarly two words are spelled.
type StringDistance uint8

// The supported measures.
const (
	Levenshtein StringDistance = iota
	JaroWinkler
	NGram
)

// FuzzyOptions configures Reader.Suggest.
type FuzzyOptions struct {
	Distance      StringDistance
	SimilarityMin float64 // 1 accepts only the same word, and 0 accepts anything
	ResultsMax    int     // maximum number of terms to return; 0 means 15
	ByFrequency   bool    // order by frequency first, rather than by similarity

	// Matches limits the terms and their frequencies to the rows of a search; nil means all rows.
	Matches *Result
	// LoadDocument returns a document, or null if it is missing. If it is set, the terms of a
	// full-text field regain the dotless ı from the first document that has them.
	LoadDocument func(id string) (jsondoc.Value, error)
}

// Suggest returns the terms of a field that are spelled similarly to word, best first, excluding
// word itself. It scans all terms of the field.
func (r *Reader) Suggest(ctx context.Context, field, word string, opts FuzzyOptions) ([]Term, error) {
	s := newSearcher(ctx, r, 0)
	f, err := s.field(field)
	if f == nil || err != nil {
		return nil, err
	}
	target := []byte(f.FoldCase(word))
	texts, err := s.iterateTexts(f, nil, false)
	if err != nil {
		return nil, err
	}
	if opts.ResultsMax <= 0 {
		opts.ResultsMax = 15
	}
	var matches *rowSet
	if opts.Matches != nil && opts.Matches.Total < r.RowCount() {
		rows, err := opts.Matches.matchSet()
		if err != nil {
			return nil, err
		}
		matches = &rows
	}
	best := topSuggestions{order: suggestionOrder(opts.ByFrequency), limit: opts.ResultsMax}
	reserved := memory.FromContext(ctx).NewReservation()
	defer reserved.Release()
	reservedCount := 0
	runes := utf8.RuneCount(target)
	for texts.next() {
		if opts.Distance == Levenshtein && lengthsDifferTooMuch(runes, utf8.RuneCount(texts.text), opts.SimilarityMin) ||
			bytes.Equal(texts.text, target) {
			continue
		}
		if similarity := opts.similarity(target, texts.text); similarity >= opts.SimilarityMin && similarity > 0 {
			if len(best.candidates) == reservedCount {
				const suggestionBytes = 128
				reservedCount++
				if err := reserved.Grow(ctx, int64(suggestionBytes+len(texts.text))); err != nil {
					return nil, err
				}
			}
			rows := texts.rows(s.rowLimit, matches)
			for row := range rows.all() {
				best.add(suggestion{Term{string(texts.text), rows.count}, similarity, row})
				break
			}
		}
	}
	best.truncate()
	terms := make([]Term, len(best.candidates))
	for i, candidate := range best.candidates {
		spelling, err := r.restoreSpelling(f, candidate, &opts)
		if err != nil {
			return nil, err
		}
		terms[i] = Term{f.DisplayText(spelling), candidate.Rows}
	}
	return terms, texts.err()
}

// restoreSpelling returns the text of s with each ı that the analyzer has folded to i. It searches
// the whole document, because the index does not record which properties a field was made from.
func (r *Reader) restoreSpelling(f *Field, s suggestion, opts *FuzzyOptions) (string, error) {
	if opts.LoadDocument == nil || f.foldRune('ı') != 'i' || !strings.Contains(s.Text, "i") {
		return s.Text, nil
	}
	record, err := r.record(s.firstRow)
	if err != nil {
		return "", err
	}
	doc, err := opts.LoadDocument(string(trimItemSuffix(record.id)))
	if err != nil {
		return "", err
	}
	return f.analyzer.RestoreDotlessI(s.Text, appendStrings(nil, doc)), nil
}

// appendStrings appends the string values in v, at any depth.
func appendStrings(dst [][]byte, v jsondoc.Value) [][]byte {
	if v.Kind() == jsondoc.String {
		return append(dst, v.Bytes(nil))
	}
	if v.Kind() == jsondoc.Array || v.Kind() == jsondoc.Object {
		for i := range v.Len() {
			dst = appendStrings(dst, v.At(i))
		}
	}
	return dst
}

// lengthsDifferTooMuch reports whether two strings with the lengths a and b, in characters, cannot
// reach the minimum Levenshtein similarity. The similarity is 1 - distance/min(a, b), and the edit
// distance is at least the difference of the lengths. The 1e-9 allows for rounding errors.
func lengthsDifferTooMuch(a, b int, similarityMin float64) bool {
	return float64(max(a, b)-min(a, b)) > (1-similarityMin)*float64(min(a, b))+1e-9
}

func (o *FuzzyOptions) similarity(a, b []byte) float64 {
	switch o.Distance {
	case JaroWinkler:
		return text.JaroWinkler(a, b)
	case NGram:
		return text.BigramSimilarity(a, b)
	default:
		return text.Similarity(a, b)
	}
}

type suggestion struct {
	Term
	similarity float64
	firstRow   uint32
}

// topSuggestions keeps the best suggestions seen so far.
type topSuggestions struct {
	order      func(a, b suggestion) int
	limit      int
	candidates []suggestion
}

func suggestionOrder(byFrequency bool) func(a, b suggestion) int {
	return func(a, b suggestion) int {
		rows, similarity := cmp.Compare(b.Rows, a.Rows), cmp.Compare(b.similarity, a.similarity)
		if byFrequency {
			return cmp.Or(rows, similarity, cmp.Compare(a.Text, b.Text))
		}
		return cmp.Or(similarity, rows, cmp.Compare(a.Text, b.Text))
	}
}

// add adds a candidate. To amortize the cost of sorting, it truncates the list only when the list
// has grown to twice the limit and has more than 64 candidates.
func (s *topSuggestions) add(candidate suggestion) {
	if s.candidates = append(s.candidates, candidate); len(s.candidates) >= min(2*s.limit, math.MaxInt32) && len(s.candidates) > 64 {
		s.truncate()
	}
}

func (s *topSuggestions) truncate() {
	slices.SortFunc(s.candidates, s.order)
	s.candidates = s.candidates[:min(len(s.candidates), s.limit)]
}
