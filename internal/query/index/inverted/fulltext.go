package inverted

import (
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
func (s *searcher) searchWord(f *Field, w *text.SearchClause) (rowSet, error) {
	if len(w.Terms) > 1 {
		return s.searchPhrase(f, w, 0)
	}
	if !w.Prefix && !w.Suffix {
		return s.rowsWithTerm(f.number, appendStringTerm(nil, w.Terms[0].Text, true))
	}
	builder := newRowSetBuilder(s.rowLimit)
	if w.Tokenized != nil {
		rows, err := s.searchWord(f, w.Tokenized)
		if err != nil {
			return rowSet{}, err
		}
		builder.addSet(rows)
	}
	p := &pattern{field: f, matchText: func(term []byte) bool { return w.MatchesTerm(0, term) }}
	if !w.Suffix {
		p.prefix = w.Terms[0].Text
	}
	err := p.collect(s, builder)
	return builder.build(), err
}

// searchPhrase returns the rows with a value that contains the phrase with at most the given slop.
func (s *searcher) searchPhrase(f *Field, phrase *text.SearchClause, slop int) (rowSet, error) {
	rows, err := s.rowsWithAllTerms(f, phrase)
	if err != nil {
		return rowSet{}, err
	}
	matcher := text.NewPhraseMatcher(phrase, slop)
	var matching []uint32
	for row := range rows.all() {
		r, err := s.loadRecord(row)
		if err != nil {
			return rowSet{}, err
		}
		data, _, err := r.field(f.number)
		if err != nil {
			return rowSet{}, err
		}
		found, err := data.hasPhrase(matcher)
		if err != nil {
			return rowSet{}, err
		}
		if found {
			matching = append(matching, row)
		}
	}
	return newListSet(matching), nil
}

// rowsWithAllTerms returns the rows that contain all terms of a phrase, at any positions.
func (s *searcher) rowsWithAllTerms(f *Field, phrase *text.SearchClause) (rows rowSet, err error) {
	for i := range phrase.Terms {
		matches, err := s.searchWord(f, new(phrase.Part(i)))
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

// searchProximity returns the rows that match q.
func (s *searcher) searchProximity(f *Field, q *Proximity) (rowSet, error) {
	if !f.isFullText() {
		return rowSet{}, newNotFullTextError(f)
	}
	for _, word := range f.analyzer.Search(q.Search.Text) {
		if word.Prefix || word.Suffix {
			return rowSet{}, &QueryError{Field: f.Name, Reason: "proximity search requires whole words: remove the *"}
		}
	}
	return s.searchPhrase(f, new(f.analyzer.Phrase(q.Search.Text)), q.Distance)
}
