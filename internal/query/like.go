package query

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// moreLikeThisQuery matches rows that share terms with a base document. Choosing the terms requires
// index statistics, so Result.rewrite replaces it with a primitive query at search time. It embeds
// inverted.All only so that it can be part of a query tree until then.
type moreLike struct {
	inverted.All
	base   inverted.Query // finds the base document; nil if the query supplies the document
	given  jsondoc.Value
	fields []string // empty means all fields

	timesMin, rowsMin, rowsMax int
	rowsPercentMax             int
	lengthMin, lengthMax       int // in characters
	wordsMax                   int
	boost                      float64 // 0 gives all terms the same weight
	stopWords                  string  // ID of a document with stop words; empty for none
	pos                        rql.Pos
}

func (t *translator) moreLikeThis(c *rql.MoreLikeThis) inverted.Query {
	var o options
	if c.Options != nil {
		o = t.options(c.Options)
	}
	m := moreLike{
		timesMin: o.whole("MinimumTermFrequency", 2), rowsMin: o.whole("MinimumDocumentFrequency", 5),
		rowsMax: o.whole("MaximumDocumentFrequency", math.MaxInt), rowsPercentMax: o.whole("MaximumDocumentFrequencyPercentage", 100),
		lengthMin: o.whole("MinimumWordLength", 0), lengthMax: cmp.Or(o.whole("MaximumWordLength", 0), math.MaxInt),
		wordsMax: o.whole("MaximumQueryTerms", 25), stopWords: o.text("StopWordsDocumentId", ""), pos: c.Pos,
	}
	if o.is("Boost") {
		m.boost = o.number("BoostFactor", 1)
	}
	for _, field := range o.texts("Fields") {
		if t.need != nil {
			field = t.want(index.NeedField{Kind: index.Search, Path: field})
		}
		m.fields = append(m.fields, field)
	}
	if t.need != nil && len(m.fields) == 0 {
		t.wrong(c.Pos, "moreLikeThis does not know which fields to compare", `name them in the options, {"Fields": ["Title", "Body"]}, or query an index`)
	}
	if c.Document == nil {
		m.base = t.condition(c.Term)
		return m
	}
	m.given = t.value(c.Document)
	if m.given.Kind() == jsondoc.String { // clients send the document as a JSON string
		doc, err := jsondoc.Parse([]byte(m.given.Str()))
		if err != nil {
			t.wrong(c.Document.Pos, "the document cannot be read: "+err.Error(), "")
		}
		m.given = doc.Root()
	}
	return m
}

// rewrite replaces the parts of q that depend on the contents of the index with primitive queries,
// like Lucene's Query.rewrite.
func (r *Result) settled(q inverted.Query) (_ inverted.Query, err error) {
	switch q := q.(type) {
	case moreLike:
		return r.wordsLike(&q)
	case phrase:
		return r.settledPhrase(&q)
	case inverted.And:
		q.Terms, err = r.allSettled(q.Terms)
		return q, err
	case inverted.Or:
		q.Terms, err = r.allSettled(q.Terms)
		return q, err
	case inverted.Not:
		q.Term, err = r.settled(q.Term)
		return q, err
	case inverted.Boost:
		q.Term, err = r.settled(q.Term)
		return q, err
	}
	return q, nil
}

func (r *Result) allSettled(terms []inverted.Query) ([]inverted.Query, error) {
	terms = slices.Clone(terms)
	for i := range terms {
		var err error
		if terms[i], err = r.settled(terms[i]); err != nil {
			return nil, err
		}
	}
	return terms, nil
}

// weightedTerm is a term of the base document with its TF-IDF weight. The weight is high if the
// term is frequent in that document and rare in others (Spärck Jones, 1972).
type tellingWord struct {
	field, text string
	full        bool // the field is a full-text field
	weight      float64
}

// rewriteMoreLikeThis returns a query for the terms of the base document that have the highest
// weights.
func (r *Result) wordsLike(m *moreLike) (inverted.Query, error) {
	rows := r.db.Index.Rows
	id, err := r.baseOf(m)
	if err != nil || m.base != nil && id == "" {
		return inverted.None{}, err
	}
	stop, err := r.stopWords(m)
	if err != nil {
		return nil, err
	}
	fields := m.fields
	if len(fields) == 0 {
		all, err := rows.Fields()
		if err != nil {
			return nil, err
		}
		for _, f := range all {
			fields = append(fields, f.Name)
		}
	}
	var telling []tellingWord
	for _, field := range fields {
		words, err := wordsOf(rows, m, id, field)
		if err != nil {
			return nil, err
		}
		f, err := rows.Field(field)
		if err != nil {
			return nil, err
		}
		for _, w := range words {
			if m.tells(&w, rows.Rows()) && !stop[w.Text] {
				telling = append(telling, tellingWord{field, w.Text, f.Options.Indexing == entry.Search, float64(w.Times) * math.Log(1+float64(rows.Rows())/float64(w.Rows))})
			}
		}
	}
	slices.SortStableFunc(telling, func(a, b tellingWord) int { return cmp.Compare(b.weight, a.weight) })
	telling = telling[:min(len(telling), m.wordsMax)]
	if len(telling) == 0 {
		return inverted.None{}, nil
	}
	any := inverted.Or{Terms: make([]inverted.Query, len(telling))}
	for i, w := range telling {
		if w.full {
			any.Terms[i] = inverted.Search{Field: w.field, Text: w.text}
		} else {
			any.Terms[i] = inverted.Equal{Field: w.field, Value: textOf(w.text)}
		}
		if m.boost > 0 {
			any.Terms[i] = inverted.Boost{Term: any.Terms[i], Factor: m.boost * w.weight / telling[0].weight}
		}
	}
	if id == "" {
		return any, nil
	}
	return inverted.And{Terms: []inverted.Query{any, inverted.Not{Term: inverted.IDs{IDs: []string{id}}}}}, nil
}

// accepts reports whether a term satisfies the frequency and length limits of m. rowCount is the
// number of rows in the index.
func (m *moreLike) tells(w *inverted.Word, all int) bool {
	length := utf8.RuneCountInString(w.Text)
	return w.Times >= m.timesMin && w.Rows >= max(m.rowsMin, 1) && w.Rows <= m.rowsMax && w.Rows*100 <= all*m.rowsPercentMax &&
		length >= m.lengthMin && length <= m.lengthMax
}

// baseDocumentID returns the ID of the base document. It returns "" if the query supplies the
// document, or if no document matches.
func (r *Result) baseOf(m *moreLike) (string, error) {
	if m.base == nil {
		return "", nil
	}
	found, err := r.db.Index.Rows.Search(r.ctx, inverted.Request{Query: m.base})
	if err != nil {
		return "", err
	}
	for hit, err := range found.Hits() {
		return hit.ID, err
	}
	return "", nil
}

// baseTerms returns the terms of one field of the base document. They come from the index, or from
// the document that the query supplies, whose field names are matched case-insensitively.
func wordsOf(rows *inverted.Reader, m *moreLike, id, field string) ([]inverted.Word, error) {
	if m.base != nil {
		return rows.WordsOf(id, field)
	}
	name := strings.TrimSuffix(strings.TrimPrefix(field, "search("), ")")
	found := textAt(m.given, name)
	if found == "" { // an index often exposes a nested field as a top-level field
		found = textBelow(m.given, name)
	}
	return rows.WordsIn(field, found)
}

// nestedTextAt returns the text at path in the objects nested in v, at any depth.
func textBelow(v jsondoc.Value, path string) string {
	if v.Kind() != jsondoc.Object && v.Kind() != jsondoc.Array {
		return ""
	}
	var lines []string
	for i := range v.Len() {
		item := v.At(i)
		if item.Kind() == jsondoc.Object {
			lines = append(lines, textAt(item, path))
		}
		lines = append(lines, textBelow(item, path))
	}
	return strings.Trim(strings.Join(lines, "\n"), "\n")
}

// textAt returns the values at path in v as an index sees them, one per line. Field names are
// matched case-insensitively.
func textAt(v jsondoc.Value, path string) string {
	switch {
	case v.Kind() == jsondoc.Array:
		var lines []string
		for item := range v.Items() {
			lines = append(lines, textAt(item, path))
		}
		return strings.Join(lines, "\n")
	case path == "" && v.Kind() == jsondoc.String:
		return v.Str()
	case v.IsNull():
		return ""
	case path == "":
		return string(v.Raw())
	}
	name, rest := jsondoc.CutPath(path)
	next, _ := options{v}.member(name)
	return textAt(next, rest)
}

// stopWords loads the stop words document of m, which has the form {"StopWords": ["a", "the"]}.
func (r *Result) stopWords(m *moreLike) (map[string]bool, error) {
	if m.stopWords == "" {
		return nil, nil
	}
	doc, ok, err := r.store.Get(r.tx, m.stopWords)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, &InvalidError{
			Pos: m.pos, What: fmt.Sprintf("the stop words document %q does not exist", m.stopWords),
			Instead: `create it, {"StopWords": ["a", "the"]}, or remove StopWordsDocumentId`,
		}
	}
	words := map[string]bool{}
	for _, w := range (options{doc.Data.Root()}).texts("StopWords") {
		words[fold(w)] = true
	}
	return words, nil
}
