package query

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// suggestion requests the terms of a field that are spelled similarly to the given words.
type suggestion struct {
	name       string
	field      string
	pos        rql.Pos
	words      []string
	fuzzy      inverted.FuzzyOptions
	namedIndex bool // the query names its index, whose definition must enable suggestions for the field
}

func (t *translator) translateSuggestion(c *rql.Call, alias string) summary {
	s := &suggestion{pos: c.Pos, name: alias, namedIndex: t.requirements == nil}
	if path, ok := c.Args[0].(*rql.Path); ok {
		s.field, s.name = t.indexedPath(path), cmp.Or(alias, t.writtenName(path))
		if t.requirements != nil {
			t.require(index.RequiredField{Path: s.field, Suggestions: true})
		} else {
			t.queriedFields = append(t.queriedFields, queriedField{Pos: path.Pos, name: s.field, optional: true})
		}
	}
	s.words = filterStrings(t.evalList(c.Args[1:2]))
	var o options
	if len(c.Args) > 2 {
		o = t.evalOptions(c.Args[2])
	}
	s.fuzzy = inverted.FuzzyOptions{
		SimilarityMin: o.number("Accuracy", 0.5), ResultsMax: cmp.Or(o.integer("PageSize", 0), 15),
		MorePopular: strings.EqualFold(o.text("SortMode", "Popularity"), "Popularity"),
	}
	switch unicode15.ToLower(o.text("Distance", "")) {
	case "", "none", "default", "levenshtein":
	case "jarowinkler":
		s.fuzzy.Distance = inverted.JaroWinkler
	case "ngram":
		s.fuzzy.Distance = inverted.NGram
	default:
		t.reject(c.Args[2].Position(), fmt.Sprintf("Distance is %q", o.text("Distance", "")), "it can be Levenshtein, JaroWinkler or NGram")
	}
	return s
}

func (s *suggestion) appendJSON(dst []byte, r *Result, matches *inverted.Result) ([]byte, error) {
	reader := r.db.Index.Reader
	if f, err := reader.Field(s.field); err != nil {
		return dst, err
	} else if s.namedIndex && f != nil && !f.Options.Suggestions {
		return dst, &InvalidError{
			Pos: s.pos, What: fmt.Sprintf("the field %s of index %s has no suggestions", s.field, r.IndexName),
			Hint: "set Suggestions for it in the definition",
		}
	}
	dst = jsondoc.AppendString(append(dst, `{"Name":`...), s.name)
	dst = append(dst, `,"Suggestions":[`...)
	terms, err := s.findTerms(r, matches)
	for i, term := range terms {
		dst = jsondoc.AppendString(appendComma(dst, i), term.Text)
		if dst, err = r.spoolSummary(dst); err != nil {
			return dst, err
		}
	}
	return append(dst, `]}`...), err
}

// findTerms returns one page of distinct suggestions for all words together. They are in the order
// of the words.
func (s *suggestion) findTerms(r *Result, matches *inverted.Result) (all []inverted.Term, _ error) {
	opts := s.fuzzy
	opts.Matches = matches
	opts.LoadDocument = func(id string) (jsondoc.Value, error) {
		doc, ok, err := r.store.Get(r.tx, id)
		if !ok {
			return jsondoc.Value{}, err
		}
		return doc.Data.Root(), err
	}
	seen := map[string]bool{}
	for _, word := range s.words {
		terms, err := r.db.Index.Reader.Suggest(r.ctx, s.field, word, opts)
		if err != nil {
			return nil, err
		}
		for _, term := range terms {
			if !seen[term.Text] {
				if err := r.reserve(2*mapEntryBytes + len(term.Text)); err != nil {
					return nil, err
				}
				seen[term.Text] = true
				all = append(all, term)
			}
		}
	}
	return all[:min(len(all), s.fuzzy.ResultsMax)], nil
}
