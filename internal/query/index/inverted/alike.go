package inverted

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/query/text"
)

// StringDistance is a measure of how similarly two words are spelled.
type Spelling uint8

// The supported measures.
const (
	Levenshtein Spelling = iota
	JaroWinkler
	NGram
)

// FuzzyOptions configures Reader.Suggest.
type Likeness struct {
	Spelling Spelling
	Least    float64 // 1 accepts only the same word, and 0 accepts anything
	Most     int     // maximum number of terms to return; 0 means 15
	Popular  bool    // order by frequency first, rather than by similarity
}

// Suggest returns the terms of a field that are spelled similarly to word, best first, excluding
// word itself. It scans all terms of the field.
func (r *Reader) Alike(ctx context.Context, field, word string, like Likeness) ([]Term, error) {
	s := newSearch(ctx, r, 0)
	f, err := s.field(field)
	if f == nil || err != nil {
		return nil, err
	}
	sought := []byte(word)
	if !f.exact {
		sought = appendFolded(nil, sought)
	}
	texts, err := s.textsFrom(f, nil, false)
	if err != nil {
		return nil, err
	}
	if like.Most <= 0 {
		like.Most = 15
	}
	best := alikes{order: compareAlikes(like.Popular), most: like.Most}
	runes := utf8.RuneCount(sought)
	for texts.next() {
		if like.Spelling == Levenshtein && tooLong(runes, utf8.RuneCount(texts.text), like.Least) || bytes.Equal(texts.text, sought) {
			continue
		}
		if how := like.compare(sought, texts.text); how >= like.Least && how > 0 {
			best.add(alike{Term{string(texts.text), texts.count(s.size)}, how})
		}
	}
	return best.terms(), texts.err()
}

// lengthsDifferTooMuch reports whether strings of a and b characters cannot reach the minimum
// Levenshtein similarity.
func tooLong(a, b int, least float64) bool {
	return float64(max(a, b)-min(a, b)) > (1-least)*float64(min(a, b))+1e-9
}

func (l *Likeness) compare(a, b []byte) float64 {
	switch l.Spelling {
	case JaroWinkler:
		return text.JaroWinkler(a, b)
	case NGram:
		return text.SharedPairs(a, b)
	default:
		return text.Similarity(a, b)
	}
}

type alike struct {
	Term
	how float64
}

// topSuggestions keeps the best suggestions seen so far.
type alikes struct {
	order func(a, b alike) int
	most  int
	all   []alike
}

func compareAlikes(popular bool) func(a, b alike) int {
	return func(a, b alike) int {
		rows, how := cmp.Compare(b.Rows, a.Rows), cmp.Compare(b.how, a.how)
		if popular {
			return cmp.Or(rows, how, cmp.Compare(a.Text, b.Text))
		}
		return cmp.Or(how, rows, cmp.Compare(a.Text, b.Text))
	}
}

func (b *alikes) add(a alike) {
	if b.all = append(b.all, a); len(b.all) >= min(2*b.most, math.MaxInt32) && len(b.all) > 64 {
		b.cut()
	}
}

func (b *alikes) cut() {
	slices.SortFunc(b.all, b.order)
	b.all = b.all[:min(len(b.all), b.most)]
}

func (b *alikes) terms() []Term {
	b.cut()
	terms := make([]Term, len(b.all))
	for i, a := range b.all {
		terms[i] = a.Term
	}
	return terms
}
