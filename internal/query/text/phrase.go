package text

import "math"

// PhraseMatcher finds a phrase among the terms of a text. The caller passes the terms to Add in
// order, and then calls Matches. It is not safe for concurrent use.
//
// The slop is defined as in Lucene's PhraseQuery. The shift of a term is its position in the text
// minus its position in the phrase, and the shifts of all terms may differ by at most the slop. One
// word between two terms thus needs a slop of 1, and two swapped terms need 2.
type PhraseMatcher struct {
	phrase    *SearchClause
	slop      int
	terms     []phraseTerm
	byText    map[string]*occurrences // the terms without a wildcard
	wildcards []int                   // indexes of the terms with a wildcard
}

// occurrences holds the positions of a term in the text. Repetitions of a term in the phrase share
// one value.
type occurrences struct {
	positions []int
	used      int // number of leading positions that later repetitions cannot use
}

type phraseTerm struct {
	*occurrences
	cursor int // index of the first position that can still be part of a match
}

// NewPhraseMatcher returns a matcher for the terms and wildcards of phrase.
func NewPhraseMatcher(phrase *SearchClause, slop int) *PhraseMatcher {
	m := &PhraseMatcher{phrase: phrase, slop: slop, byText: map[string]*occurrences{}}
	for i, t := range phrase.Terms {
		list := m.byText[string(t.Text)]
		if part := phrase.Part(i); part.Prefix || part.Suffix {
			list = &occurrences{}
			m.wildcards = append(m.wildcards, i)
		} else if list == nil {
			list = &occurrences{}
			m.byText[string(t.Text)] = list
		}
		m.terms = append(m.terms, phraseTerm{occurrences: list})
	}
	return m
}

// Add adds the next term of the text.
func (m *PhraseMatcher) Add(term []byte, position int) {
	if list := m.byText[string(term)]; list != nil {
		list.add(position)
	}
	for _, i := range m.wildcards {
		if m.phrase.MatchesTerm(i, term) {
			m.terms[i].add(position)
		}
	}
}

// add adds a position once, although several n-grams of a word may have it.
func (o *occurrences) add(position int) {
	if n := len(o.positions); n == 0 || o.positions[n-1] != position {
		o.positions = append(o.positions, position)
	}
}

// Matches reports whether the added terms contain the phrase, and resets m for the next text.
//
// Each round moves every term to its first unused position with a shift of at least shiftMin. No
// match has an earlier position, so if the shifts differ too much, shiftMin can be raised.
func (m *PhraseMatcher) Matches() bool {
	defer m.reset()
	for shiftMin := math.MinInt; len(m.terms) > 0; {
		lowest, highest := math.MaxInt, math.MinInt
		for i := range m.terms {
			m.terms[i].used = 0
		}
		for i := range m.terms {
			shift, ok := m.terms[i].advance(m.phrase.Terms[i].Position, shiftMin)
			if !ok {
				return false
			}
			lowest, highest = min(lowest, shift), max(highest, shift)
		}
		if highest-lowest <= m.slop {
			return true
		}
		shiftMin = highest - m.slop
	}
	return false
}

// advance moves t to its first unused position with a shift of at least shiftMin.
func (t *phraseTerm) advance(phrasePosition, shiftMin int) (shift int, ok bool) {
	for t.cursor = max(t.cursor, t.used); t.cursor < len(t.positions); t.cursor++ {
		if shift = t.positions[t.cursor] - phrasePosition; shift >= shiftMin {
			t.used = t.cursor + 1
			return shift, true
		}
	}
	return 0, false
}

func (m *PhraseMatcher) reset() {
	for i := range m.terms {
		m.terms[i].cursor = 0
		m.terms[i].positions = m.terms[i].positions[:0]
	}
}
