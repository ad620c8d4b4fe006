package inverted

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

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
	MorePopular   bool    // leave out the terms that are rarer than the word, and break ties by frequency
	// Matches limits the terms and their frequencies to the rows of a search; nil means all rows.
	Matches *Result
	// LoadDocument returns a document, or null if it is missing. If it is set, the terms of a
	// full-text field regain the dotless ı from the first document that has them.
	LoadDocument func(id string) (jsondoc.Value, error)
}

// Suggest returns the terms of a field that are spelled similarly to word, best first, excluding
// word itself. It follows the rules of Lucene's SpellChecker, but scans all terms of the field.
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
	best := topSuggestions{byFrequency: opts.MorePopular, limit: opts.ResultsMax}
	reserved := memory.FromContext(ctx).NewReservation()
	defer reserved.Release()
	reservedCount := 0
	rowsMin := 1
	if opts.MorePopular {
		rows, err := s.rowsWithTerm(f.number, appendStringTerm(nil, target, true))
		if err != nil {
			return nil, err
		}
		if matches != nil {
			rows = rows.and(*matches)
		}
		rowsMin = max(1, rows.count)
	}
	grams := text.NewSpellingGrams(target)
	for texts.next() {
		if !grams.Overlaps(texts.text) || bytes.Equal(texts.text, target) {
			continue
		}
		if similarity := opts.similarity(target, texts.text); similarity >= float32(opts.SimilarityMin) {
			if len(best.candidates) == reservedCount {
				const suggestionBytes = 128
				reservedCount++
				if err := reserved.Grow(ctx, int64(suggestionBytes+len(texts.text))); err != nil {
					return nil, err
				}
			}
			rows := texts.rows(s.rowLimit, matches)
			if rows.count < rowsMin {
				continue
			}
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

// similarity returns the similarity of a and b, or 0 if their lengths show that it is below the minimum.
func (o *FuzzyOptions) similarity(a, b []byte) float32 {
	x, y := []rune(string(a)), []rune(string(b))
	switch {
	case o.Distance == JaroWinkler:
		return text.JaroWinkler(x, y)
	case float64(min(len(x), len(y))+1) < o.SimilarityMin*float64(max(len(x), len(y))):
		return 0
	case o.Distance == NGram:
		return text.BigramSimilarity(x, y)
	}
	return text.LevenshteinSimilarity(x, y)
}

type suggestion struct {
	Term
	similarity float32
	firstRow   uint32
}

// topSuggestions keeps the best suggestions seen so far.
type topSuggestions struct {
	byFrequency bool // the frequency breaks ties
	limit       int
	candidates  []suggestion
}

func (s *topSuggestions) compare(a, b suggestion) int {
	order := cmp.Compare(b.similarity, a.similarity)
	if order == 0 && s.byFrequency {
		order = cmp.Compare(b.Rows, a.Rows)
	}
	return cmp.Or(order, cmp.Compare(a.Text, b.Text))
}

// add adds a candidate. To amortize the cost of sorting, it truncates the list only when the list
// has grown to twice the limit and has more than 64 candidates.
func (s *topSuggestions) add(candidate suggestion) {
	if s.candidates = append(s.candidates, candidate); len(s.candidates) >= min(2*s.limit, math.MaxInt32) && len(s.candidates) > 64 {
		s.truncate()
	}
}

func (s *topSuggestions) truncate() {
	slices.SortFunc(s.candidates, s.compare)
	s.candidates = s.candidates[:min(len(s.candidates), s.limit)]
}
