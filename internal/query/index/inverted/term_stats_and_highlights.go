package inverted

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/text"
)

// TermStats describes how often a term occurs: in the document or text that was examined, and in
// the whole index.
type TermStats struct {
	Text     string
	TermFreq int // number of occurrences in the examined document or text
	DocFreq  int // number of rows in the index that contain the term
}

// DocumentTerms returns the terms that a document has in a field, sorted by text. For a field that
// is not full-text, these are whole values. It reads only the first tokensMax occurrences.
func (r *Reader) DocumentTerms(id, field string, tokensMax int) ([]TermStats, error) {
	f, err := r.Field(field)
	if f == nil || err != nil || id == "" || len(id) > IDBytesMax {
		return nil, err
	}
	rows, err := r.appendDocumentRows(nil, appendFolded(nil, []byte(id)))
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	freqs := map[string]int{}
	for _, row := range rows {
		record, err := r.record(row)
		if err != nil {
			return nil, err
		}
		data, _, err := record.field(f.number)
		if err != nil {
			return nil, err
		}
		for rest := data.terms; len(rest) > 0 && tokensMax > 0; {
			var term []byte
			if term, rest, err = cutTerm(rest); err != nil {
				return nil, err
			}
			if term[0] == markText || !f.isFullText() && term[0] == markNumber {
				freqs[string(term)]++
				tokensMax--
			}
		}
	}
	return r.termStats(f, freqs)
}

// AnalyzeText returns the terms that a full-text field would produce from s. It returns nil for
// other fields. It reads only the first tokensMax occurrences.
func (r *Reader) AnalyzeText(field, s string, tokensMax int) ([]TermStats, error) {
	f, err := r.Field(field)
	if f == nil || err != nil || !f.isFullText() {
		return nil, err
	}
	freqs := map[string]int{}
	for t := range f.analyzer.Terms([]byte(s)) {
		if tokensMax == 0 {
			break
		}
		tokensMax--
		freqs[string(appendStringTerm(nil, t.Text, true))]++
	}
	return r.termStats(f, freqs)
}

// termStats returns the statistics of terms, sorted by text. freqs maps each encoded term to its
// TermFreq, and termStats looks up its DocFreq.
func (r *Reader) termStats(f *Field, freqs map[string]int) ([]TermStats, error) {
	stats := make([]TermStats, 0, len(freqs))
	for term, n := range freqs {
		key := postingKeyPrefix(f.number, []byte(term))
		iter := r.iterateTerms(key, prefixEnd(key), false)
		rows := 0
		if iter.next() {
			for _, b := range iter.blocks {
				rows += countBlockRows(b.rows)
			}
		}
		if iter.err != nil {
			return nil, iter.err
		}
		s, _ := termText(nil, []byte(term))
		stats = append(stats, TermStats{Text: string(s), TermFreq: n, DocFreq: rows})
	}
	slices.SortFunc(stats, func(a, b TermStats) int { return strings.Compare(a.Text, b.Text) })
	return stats, nil
}

// CountRows returns, for each word, the number of rows whose field has it as a term. It returns nil if the
// field has no terms.
func (r *Reader) CountRows(ctx context.Context, field string, words []string) ([]int, error) {
	f, err := r.Field(field)
	if f == nil || err != nil {
		return nil, err
	}
	counts := make([]int, len(words))
	for i, word := range words {
		terms := map[string]int{string(appendStringTerm(nil, []byte(word), true)): 0}
		if !f.isFullText() {
			if number, err := jsondoc.Parse([]byte(word)); err == nil && number.Root().Kind() == jsondoc.Number {
				terms[string(appendTerm(nil, number.Root(), true))] = 0
			}
		}
		stats, err := r.termStats(f, terms)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		for _, s := range stats {
			counts[i] += s.DocFreq
		}
	}
	return counts, nil
}

// TextRange is a range of byte offsets in a text.
type TextRange struct{ Start, End int }

// MatchOffsets returns, in order, the ranges of s to highlight: the words that q searches for in a
// full-text field. Each word of a phrase matches on its own, wherever it occurs.
func (r *Reader) MatchOffsets(field, s string, q Query) ([]TextRange, error) {
	f, err := r.Field(field)
	if f == nil || err != nil || !f.isFullText() {
		return nil, err
	}
	words := appendSearchWords(nil, f, q)
	var ranges []TextRange
	for t := range f.analyzer.Terms([]byte(s)) {
		if !slices.ContainsFunc(words, func(w text.SearchClause) bool { return matchesWord(t.Text, &w) }) {
			continue
		}
		// Tokens of the same word can overlap. Merge them into one range.
		if last := len(ranges) - 1; last >= 0 && t.Start < ranges[last].End {
			ranges[last].End = max(ranges[last].End, t.End)
			continue
		}
		ranges = append(ranges, TextRange{t.Start, t.End})
	}
	return ranges, nil
}

// appendSearchWords appends the words that q searches for in a field.
func appendSearchWords(words []text.SearchClause, f *Field, q Query) []text.SearchClause {
	switch q := q.(type) {
	case Search:
		if q.Field == f.Name {
			words = append(words, f.analyzer.Search(q.Text)...)
		}
	case Proximity:
		words = appendSearchWords(words, f, q.Search)
	case Boost:
		words = appendSearchWords(words, f, q.Term)
	case And:
		words = appendSubquerySearchWords(words, f, q.Terms)
	case Or:
		words = appendSubquerySearchWords(words, f, q.Terms)
	case Intersect:
		words = appendSubquerySearchWords(words, f, q.Terms)
	}
	return words
}

func appendSubquerySearchWords(words []text.SearchClause, f *Field, subqueries []Query) []text.SearchClause {
	for _, q := range subqueries {
		words = appendSearchWords(words, f, q)
	}
	return words
}

// matchesWord reports whether a term of the text matches a search word.
func matchesWord(term []byte, w *text.SearchClause) bool {
	for i := range w.Terms {
		if w.MatchesTerm(i, term) {
			return true
		}
	}
	return w.Tokenized != nil && matchesWord(term, w.Tokenized)
}
