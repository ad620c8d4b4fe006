package inverted

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/text"
)

// searchWords returns the rows that contain any of the words in q.Text, or all of them if
// q.AllWords is set.
func (s *searcher) searchWords(f *Field, q *Search) (rowSet, error) {
	if !f.isFullText() {
		return s.evalQuery(wholeValueSearch(q))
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

// wholeValueSearch returns the equivalent of q for a field whose terms are whole values. A value matches
// a word or a wildcard pattern of the search, or all of its text.
func wholeValueSearch(q *Search) Query {
	equal := func(s string) Query {
		doc, err := jsondoc.Parse(jsondoc.AppendString(nil, s))
		if err != nil {
			return None{}
		}
		return Equal{Field: q.Field, Value: doc.Root()}
	}
	keyword, _ := text.Find("Keyword")
	var clauses []Query
	for _, w := range keyword.Search(q.Text) {
		word := string(w.Terms[0].Text)
		switch {
		case w.Prefix && w.Suffix:
			clauses = append(clauses, Match{Field: q.Field, Pattern: Infix, Text: word})
		case w.Prefix:
			clauses = append(clauses, Match{Field: q.Field, Pattern: Prefix, Text: word})
		case w.Suffix:
			clauses = append(clauses, Match{Field: q.Field, Pattern: Suffix, Text: word})
		default:
			clauses = append(clauses, equal(word))
		}
	}
	if len(clauses) < 2 {
		return Or{Terms: clauses}
	}
	if q.AllWords {
		clauses = []Query{And{Terms: clauses}}
	}
	return Or{Terms: append(clauses, equal(q.Text))}
}

// searchWord returns the rows that contain w, which is a single word, a wildcard pattern or a
// phrase.
func (s *searcher) searchWord(f *Field, w *text.SearchClause) (rowSet, error) {
	if len(w.Terms) > 1 {
		return s.searchPhrase(f, w, phraseRules{})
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

// phraseRules says how far apart the terms of a phrase may be. The zero value requires the exact phrase.
type phraseRules struct {
	slop        int
	joinsValues bool // the phrase may continue in the next value of an array
	ignoresGaps bool // dropped words have no position
}

// searchPhrase returns the rows that contain the phrase.
func (s *searcher) searchPhrase(f *Field, phrase *text.SearchClause, rules phraseRules) (rowSet, error) {
	rows, err := s.rowsWithAllTerms(f, phrase)
	if err != nil {
		return rowSet{}, err
	}
	matcher := text.NewPhraseMatcher(phrase, rules.slop)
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
		found, err := data.hasPhrase(matcher, rules)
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
		return rowSet{}, &QueryError{Field: f.Name, Reason: "it is not indexed for full-text search: set its Indexing option to Search"}
	}
	for _, word := range f.analyzer.Search(q.Search.Text) {
		if word.Prefix || word.Suffix {
			return rowSet{}, &QueryError{Field: f.Name, Reason: "proximity search requires whole words: remove the *"}
		}
	}
	phrase := f.analyzer.Phrase(q.Search.Text)
	rules := phraseRules{slop: q.Distance, joinsValues: q.AsLucene, ignoresGaps: q.AsLucene && f.analyzer == text.Default()}
	if rules.ignoresGaps {
		for i := range phrase.Terms {
			phrase.Terms[i].Position = i
		}
	}
	return s.searchPhrase(f, &phrase, rules)
}
