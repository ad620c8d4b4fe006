package inverted

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/query/text"
)

// searchWords returns the rows that contain any of the words in q.Text, or all of them if
// q.AllWords is set.
func (s *searcher) searchWords(f *Field, q *Search) (rowSet, error) {
	if !f.isFullText() {
		return rowSet{}, newNotFullTextError(f)
	}
	found := newRowSetBuilder(s.rowLimit)
	var rows rowSet
	for i, word := range f.analyzer.Search(q.Text) {
		matches, err := s.searchWord(f, &word)
		if err != nil {
			return rowSet{}, err
		}
		if !q.AllWords {
			found.addSet(matches)
			continue
		}
		if rows = rows.and(matches); i == 0 {
			rows = matches
		}
	}
	if q.AllWords {
		return rows, nil
	}
	return found.build(), nil
}

func newNotFullTextError(f *Field) error {
	return &QueryError{Field: f.Name, Reason: "it is not indexed for full-text search: set its Indexing option to Search"}
}

// searchWord returns the rows that contain w, which is a single word, a wildcard pattern or a
// phrase.
func (s *searcher) searchWord(f *Field, w *text.Word) (rowSet, error) {
	builder := newRowSetBuilder(s.rowLimit)
	term := w.Terms[0].Text
	switch {
	case w.Prefix || w.Suffix:
		err := wildcardPattern(f, w).collect(s, builder)
		return builder.build(), err
	case len(w.Terms) == 1:
		err := s.collectTerm(builder, f.number, appendStringTerm(nil, term, true))
		return builder.build(), err
	}
	terms := make([][]byte, len(w.Terms))
	for i, t := range w.Terms {
		terms[i] = appendStringTerm(nil, t.Text, true)
	}
	return s.rowsWithPositions(f, terms, func(positions []termPosition) bool { return hasPhrase(positions, w.Terms) })
}

// wildcardPattern returns the pattern for a word with * at one or both ends.
func wildcardPattern(f *Field, w *text.Word) *pattern {
	fragment := w.Terms[0].Text
	switch {
	case !w.Suffix:
		return &pattern{field: f, prefix: fragment, matchText: func(word []byte) bool { return bytes.HasPrefix(word, fragment) }}
	case !w.Prefix:
		return &pattern{field: f, matchText: func(word []byte) bool { return bytes.HasSuffix(word, fragment) }}
	}
	return &pattern{field: f, matchText: func(word []byte) bool { return bytes.Contains(word, fragment) }}
}

// rowsWithPositions returns the rows that contain all terms at positions that satisfy accept.
func (s *searcher) rowsWithPositions(f *Field, terms [][]byte, accept func([]termPosition) bool) (rowSet, error) {
	rows, err := s.rowsWithAllTerms(f, terms)
	if err != nil {
		return rowSet{}, err
	}
	termIndex := func(term []byte) int {
		return slices.IndexFunc(terms, func(t []byte) bool { return bytes.Equal(t, term) })
	}
	var matching []uint32
	var positions []termPosition
	for row := range rows.all() {
		r, err := s.loadRecord(row)
		if err != nil {
			return rowSet{}, err
		}
		data, _, err := r.field(f.number)
		if err != nil {
			return rowSet{}, err
		}
		if positions, err = appendPositions(positions[:0], &data, termIndex); err != nil {
			return rowSet{}, err
		}
		if accept(positions) {
			matching = append(matching, row)
		}
	}
	return newListSet(matching), nil
}

// rowsWithAllTerms returns the rows that contain all terms.
func (s *searcher) rowsWithAllTerms(f *Field, terms [][]byte) (rows rowSet, err error) {
	for i, term := range terms {
		matches, err := s.rowsWithTerm(f.number, term)
		if err != nil {
			return rowSet{}, err
		}
		if rows = rows.and(matches); i == 0 {
			rows = matches
		}
		if rows.count == 0 {
			break
		}
	}
	return rows, nil
}

// hasPhrase reports whether the terms of the phrase occur in one value at the same relative
// positions. It searches a short list of positions linearly, and builds a set for a longer one.
func hasPhrase(positions []termPosition, phrase []text.Term) bool {
	has := func(want termPosition) bool { return slices.Contains(positions, want) }
	if len(positions) > 16 {
		set := make(map[termPosition]bool, len(positions))
		for _, p := range positions {
			set[p] = true
		}
		has = func(want termPosition) bool { return set[want] }
	}
	// If a term occurs twice in the phrase, termPosition.queryTerm is the index of its first
	// occurrence there.
	firstIndex := func(i int) int {
		return slices.IndexFunc(phrase, func(t text.Term) bool { return bytes.Equal(t.Text, phrase[i].Text) })
	}
	for _, start := range positions {
		if start.queryTerm != 0 {
			continue
		}
		matches := true
		for i := range phrase {
			matches = matches && has(termPosition{start.value, start.position + phrase[i].Position, firstIndex(i)})
		}
		if matches {
			return true
		}
	}
	return false
}

// searchProximity returns the rows with a value that contains all words, with at most q.Distance
// other words among them.
func (s *searcher) searchProximity(f *Field, q *Proximity) (rowSet, error) {
	if !f.isFullText() {
		return rowSet{}, newNotFullTextError(f)
	}
	var terms [][]byte
	for _, word := range f.analyzer.Search(q.Search.Text) {
		if word.Prefix || word.Suffix {
			return rowSet{}, &QueryError{Field: f.Name, Reason: "proximity search requires whole words: remove the *"}
		}
		for _, t := range word.Terms {
			term := appendStringTerm(nil, t.Text, true)
			if !slices.ContainsFunc(terms, func(t []byte) bool { return bytes.Equal(t, term) }) {
				terms = append(terms, term)
			}
		}
	}
	return s.rowsWithPositions(f, terms, func(positions []termPosition) bool { return withinDistance(positions, len(terms), q.Distance) })
}

// withinDistance reports whether all of the query's wordCount distinct words occur in one value,
// with at most distance other words between the first and the last.
func withinDistance(positions []termPosition, wordCount, distance int) bool {
	// how often each word occurs in positions[start:i+1], and how many of the words occur there
	freq, distinct := make([]int, wordCount), 0
	start := 0
	for i, p := range positions {
		if positions[start].value != p.value {
			clear(freq)
			start, distinct = i, 0
		}
		if freq[p.queryTerm]++; freq[p.queryTerm] == 1 {
			distinct++
		}
		for distinct == wordCount {
			if p.position-positions[start].position+1-wordCount <= distance {
				return true
			}
			if freq[positions[start].queryTerm]--; freq[positions[start].queryTerm] == 0 {
				distinct--
			}
			start++
		}
	}
	return false
}
