package lucene

import (
	"strings"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// Phrase is a text in quotes. It embeds inverted.All only so that it can be part of a query tree
// until it is rewritten.
type Phrase struct {
	inverted.All
	Field, Text string
	Slop        int // see text.PhraseMatcher
}

// Rewrite returns a phrase query for a full-text field, and otherwise compares the whole value.
func (p Phrase) Rewrite(r *inverted.Reader) (inverted.Query, error) {
	f, err := r.Field(p.Field)
	if err != nil || f == nil || f.Options.Indexing != entry.Search {
		return inverted.Equal{Field: p.Field, Value: stringValue(p.Text)}, err
	}
	search := inverted.Search{Field: p.Field, Text: quote(p.Text)}
	if p.Slop == 0 {
		return search, nil
	}
	return inverted.Proximity{Search: search, Distance: p.Slop}, nil
}

// Word is a word without quotes, which may begin or end with a wildcard.
type Word struct {
	inverted.Query // compares the word with single terms
	Field          string
	Text           string // the word in the syntax of inverted.Search
}

// Rewrite returns a full-text search if the field's analyzer splits the word, as it does with
// Chinese and Japanese, and otherwise w.Query.
func (w Word) Rewrite(r *inverted.Reader) (inverted.Query, error) {
	f, err := r.Field(w.Field)
	if err != nil || f == nil || !f.Splits(w.Text) {
		return w.Query, err
	}
	return inverted.Search{Field: w.Field, Text: w.Text}, nil
}

// quote returns text as a phrase in the syntax of inverted.Search, which has no escapes.
func quote(text string) string {
	return `"` + strings.ReplaceAll(strings.ReplaceAll(text, `"`, " "), "*", " ") + `"`
}
