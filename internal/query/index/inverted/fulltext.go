package inverted

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/query/text"
)

// searchWords returns the rows that contain any of the words, or all of them if q.AllWords is set.
func (s *search) withWords(f *Field, q *Search) (set, error) {
	if !f.isFullText() {
		return set{}, notFullText(f)
	}
	found := newGather(s.size)
	var rows set
	for i, word := range f.analyzer.Search(q.Text) {
		some, err := s.withWord(f, &word)
		if err != nil {
			return set{}, err
		}
		if !q.Every {
			found.addSet(some)
			continue
		}
		if rows = rows.and(some); i == 0 {
			rows = some
		}
	}
	if q.Every {
		return rows, nil
	}
	return found.set(), nil
}

func notFullText(f *Field) error {
	return &QueryError{Field: f.Name, Why: "it is not indexed for full text: give it the option Indexing: Search"}
}

// searchWord returns the rows that contain a word, a wildcard match or a phrase.
func (s *search) withWord(f *Field, w *text.Word) (set, error) {
	g := newGather(s.size)
	sought := w.Terms[0].Text
	switch {
	case w.Begins || w.Ends:
		err := partOf(f, w).gather(s, g)
		return g.set(), err
	case len(w.Terms) == 1:
		err := s.gatherTerm(g, f.number, appendPlainTerm(nil, sought, true))
		return g.set(), err
	}
	terms := make([][]byte, len(w.Terms))
	for i, t := range w.Terms {
		terms[i] = appendPlainTerm(nil, t.Text, true)
	}
	return s.placed(f, terms, func(places []place) bool { return hasPhrase(places, w.Terms) })
}

// wildcardPattern returns the pattern for a word with * at one or both ends.
func partOf(f *Field, w *text.Word) *pattern {
	sought := w.Terms[0].Text
	switch {
	case !w.Ends:
		return &pattern{field: f, prefix: sought, fits: func(word []byte) bool { return bytes.HasPrefix(word, sought) }}
	case !w.Begins:
		return &pattern{field: f, fits: func(word []byte) bool { return bytes.HasSuffix(word, sought) }}
	}
	return &pattern{field: f, fits: func(word []byte) bool { return bytes.Contains(word, sought) }}
}

// withPositions returns the rows that contain all terms at positions that satisfy accept.
func (s *search) placed(f *Field, terms [][]byte, fits func([]place) bool) (set, error) {
	rows, err := s.withAll(f, terms)
	if err != nil {
		return set{}, err
	}
	wanted := func(term []byte) int {
		return slices.IndexFunc(terms, func(t []byte) bool { return bytes.Equal(t, term) })
	}
	var some []uint32
	var places []place
	for row := range rows.all() {
		r, err := s.look(row)
		if err != nil {
			return set{}, err
		}
		c, _, err := r.cell(f.number)
		if err != nil {
			return set{}, err
		}
		if places, err = placesOf(places[:0], &c, wanted); err != nil {
			return set{}, err
		}
		if fits(places) {
			some = append(some, row)
		}
	}
	return listSet(some), nil
}

// withAllTerms returns the rows that contain all terms.
func (s *search) withAll(f *Field, terms [][]byte) (rows set, err error) {
	for i, term := range terms {
		some, err := s.having(f.number, term)
		if err != nil {
			return set{}, err
		}
		if rows = rows.and(some); i == 0 {
			rows = some
		}
		if rows.count == 0 {
			break
		}
	}
	return rows, nil
}

// hasPhrase reports whether the terms of the phrase occur in one value at the same relative
// positions.
func hasPhrase(places []place, phrase []text.Term) bool {
	has := func(want place) bool { return slices.Contains(places, want) }
	if len(places) > 16 {
		all := make(map[place]bool, len(places))
		for _, p := range places {
			all[p] = true
		}
		has = func(want place) bool { return all[want] }
	}
	// A term that occurs twice in the phrase is identified by its first index.
	first := func(i int) int {
		return slices.IndexFunc(phrase, func(t text.Term) bool { return bytes.Equal(t.Text, phrase[i].Text) })
	}
	for _, start := range places {
		if start.wanted != 0 {
			continue
		}
		fits := true
		for i := range phrase {
			fits = fits && has(place{start.text, start.position + phrase[i].Position, first(i)})
		}
		if fits {
			return true
		}
	}
	return false
}

// searchProximity returns the rows with a value that contains all words, with at most q.Distance
// other words among them.
func (s *search) near(f *Field, q *Near) (set, error) {
	if !f.isFullText() {
		return set{}, notFullText(f)
	}
	var terms [][]byte
	for _, word := range f.analyzer.Search(q.Search.Text) {
		if word.Begins || word.Ends {
			return set{}, &QueryError{Field: f.Name, Why: "nearness is told of whole words: leave out the *"}
		}
		for _, t := range word.Terms {
			term := appendPlainTerm(nil, t.Text, true)
			if !slices.ContainsFunc(terms, func(t []byte) bool { return bytes.Equal(t, term) }) {
				terms = append(terms, term)
			}
		}
	}
	return s.placed(f, terms, func(places []place) bool { return isNear(places, len(terms), q.Distance) })
}

// withinDistance reports whether all of the words occur in one value with at most distance other
// words between the first and the last.
func isNear(places []place, words, distance int) bool {
	inside, different := make([]int, words), 0 // frequency of each word in the window from start to p
	start := 0
	for i, p := range places {
		if places[start].text != p.text {
			clear(inside)
			start, different = i, 0
		}
		if inside[p.wanted]++; inside[p.wanted] == 1 {
			different++
		}
		for different == words {
			if p.position-places[start].position+1-words <= distance {
				return true
			}
			if inside[places[start].wanted]--; inside[places[start].wanted] == 0 {
				different--
			}
			start++
		}
	}
	return false
}
