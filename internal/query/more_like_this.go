package query

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/text"
)

// moreLikeThisQuery matches rows that share terms with a base document. Choosing the terms requires
// index statistics, so Result.rewrite replaces it with a primitive query at search time. It embeds
// inverted.All only so that it can be part of a query tree until then.
type moreLikeThisQuery struct {
	inverted.All
	base     inverted.Query // finds the base document; nil if the query supplies the document
	document jsondoc.Value
	fields   []string // empty means all fields

	termFreqMin, docFreqMin int
	docFreqMax              int
	docFreqPercentMax       int
	lengthMin, lengthMax    int // in characters
	termsMax                int
	tokensMax               int     // tokens to read from each field of the base document
	boost                   float64 // boost of the highest-weighted term; 0 disables boosting
	stopWordsID             string  // ID of a document with stop words; empty for none
	pos                     rql.Pos
}

func (t *translator) translateMoreLikeThis(c *rql.MoreLikeThis) inverted.Query {
	var o options
	if c.Options != nil {
		o = t.evalOptions(c.Options)
	}
	m := moreLikeThisQuery{
		docFreqMax:        o.integer("MaximumDocumentFrequency", math.MaxInt),
		docFreqPercentMax: o.integer("MaximumDocumentFrequencyPercentage", 100),
		lengthMin:         o.integer("MinimumWordLength", 0), lengthMax: cmp.Or(o.integer("MaximumWordLength", 0), math.MaxInt),
		termsMax: o.integer("MaximumQueryTerms", 25), stopWordsID: o.text("StopWordsDocumentId", ""), pos: c.Pos,
		tokensMax: cmp.Or(o.integer("MaximumNumberOfTokensParsed", 0), math.MaxInt),
	}
	// Lucene's own defaults would reject every term of a small collection or a short text.
	sharedDocFreq := 1
	if c.Document == nil {
		sharedDocFreq++ // A term that only the base document has would displace one that can match.
	}
	m.termFreqMin = o.integer("MinimumTermFrequency", 1)
	m.docFreqMin = o.integer("MinimumDocumentFrequency", sharedDocFreq)
	if o.boolean("Boost") {
		m.boost = o.number("BoostFactor", 1)
	}
	for _, field := range o.stringList("Fields") {
		if t.requirements != nil {
			field = t.require(index.RequiredField{Kind: index.Search, Path: field})
		} else {
			t.queriedFields = append(t.queriedFields, queriedField{Pos: c.Pos, name: field, optional: true})
		}
		m.fields = append(m.fields, field)
	}
	if t.requirements != nil && len(m.fields) == 0 {
		t.reject(c.Pos, "moreLikeThis has no fields to compare",
			`name them in the options, {"Fields": ["Title", "Body"]}, or query an index`)
	}
	if c.Document == nil {
		m.base = t.translateCondition(c.Term)
		return m
	}
	m.document = t.evalValue(c.Document)
	if m.document.Kind() == jsondoc.String { // clients send the document as a JSON string
		doc, err := jsondoc.Parse([]byte(m.document.Str()))
		if err != nil {
			t.reject(c.Document.Pos, "the document cannot be read: "+err.Error(), "")
		}
		m.document = doc.Root()
	}
	return m
}

// A luceneQuery is a lucene.Phrase or a lucene.Word.
type luceneQuery interface {
	Rewrite(*inverted.Reader) (inverted.Query, error)
}

// rewrite replaces the parts of q that depend on the contents of the index with primitive queries,
// like Lucene's Query.rewrite.
func (r *Result) rewrite(q inverted.Query) (_ inverted.Query, err error) {
	switch q := q.(type) {
	case moreLikeThisQuery:
		r.scoresSimilarity = true
		return r.rewriteMoreLikeThis(&q)
	case vectorQuery:
		return r.rewriteVectorSearch(q)
	case luceneQuery:
		rewritten, err := q.Rewrite(r.db.Index.Reader)
		if err != nil {
			return nil, err
		}
		return r.rewrite(rewritten)
	case inverted.Intersect:
		q.Terms, err = r.rewriteAll(q.Terms)
		return q, err
	case inverted.And:
		q.Terms, err = r.rewriteAll(q.Terms)
		return q, err
	case inverted.Or:
		q.Terms, err = r.rewriteAll(q.Terms)
		return q, err
	case inverted.Not:
		q.Term, err = r.rewrite(q.Term)
		return q, err
	case inverted.Boost:
		q.Term, err = r.rewrite(q.Term)
		return q, err
	}
	if x := r.db.Index; x.Fields == nil && !strings.HasPrefix(x.Name, "Auto/") { // The index has dynamic fields.
		return x.Reader.ExpandModes(q)
	}
	return q, nil
}

func (r *Result) rewriteAll(operands []inverted.Query) ([]inverted.Query, error) {
	operands = slices.Clone(operands)
	for i := range operands {
		var err error
		if operands[i], err = r.rewrite(operands[i]); err != nil {
			return nil, err
		}
	}
	return operands, nil
}

// weightedTerm is a term of the base document with its TF-IDF weight. The weight is high if the
// term is frequent in that document and rare in others (Spärck Jones, 1972).
type weightedTerm struct {
	inverted.TermStats
	field  string
	weight float64
}

// rewriteMoreLikeThis returns a query for the terms of the base document that have the highest
// weights.
func (r *Result) rewriteMoreLikeThis(m *moreLikeThisQuery) (inverted.Query, error) {
	reader := r.db.Index.Reader
	id, err := r.baseDocumentID(m)
	if err != nil || m.base != nil && id == "" {
		return inverted.None{}, err
	}
	stopWords, err := r.loadStopWords(m)
	if err != nil {
		return nil, err
	}
	fields := m.fields
	if len(fields) == 0 {
		all, err := reader.Fields()
		if err != nil {
			return nil, err
		}
		for _, f := range all {
			fields = append(fields, f.Name)
		}
	}
	terms, err := r.mergeBaseTerms(m, id, fields)
	if err != nil {
		return nil, err
	}
	terms = slices.DeleteFunc(terms, func(t weightedTerm) bool {
		return stopWords[t.Text] || !m.accepts(&t.TermStats, reader.RowCount())
	})
	slices.SortStableFunc(terms, func(a, b weightedTerm) int { return cmp.Compare(b.weight, a.weight) })
	terms = terms[:min(len(terms), m.termsMax)]
	if len(terms) == 0 {
		return inverted.None{}, nil
	}
	anyTerm := inverted.Or{Terms: make([]inverted.Query, len(terms))}
	for i, term := range terms {
		anyTerm.Terms[i] = inverted.SharedTerm{Field: term.field, Value: stringValue(term.Text)}
		if m.boost > 0 {
			anyTerm.Terms[i] = inverted.Boost{Term: anyTerm.Terms[i], Factor: m.boost * term.weight / terms[0].weight}
		}
	}
	if id == "" {
		return anyTerm, nil
	}
	return inverted.And{Terms: []inverted.Query{anyTerm, inverted.Not{Term: inverted.IDs{IDs: []string{id}}}}}, nil
}

// mergeBaseTerms returns the terms of the base document. As in Lucene, the occurrences of a term in all
// fields are added up, and it is searched only in the field where the most rows have it.
func (r *Result) mergeBaseTerms(m *moreLikeThisQuery, id string, fields []string) ([]weightedTerm, error) {
	reader := r.db.Index.Reader
	frequencies := map[string]int{}
	for _, field := range fields {
		words, err := baseTerms(reader, m, id, field)
		if err != nil {
			return nil, err
		}
		for _, word := range words {
			frequencies[word.Text] += word.TermFreq
		}
	}
	words := slices.Sorted(maps.Keys(frequencies))
	terms := make([]weightedTerm, len(words))
	for _, field := range fields {
		counts, err := reader.CountRows(r.ctx, field, words)
		if err != nil {
			return nil, err
		}
		for i, rows := range counts {
			if rows > terms[i].DocFreq {
				stats := inverted.TermStats{Text: words[i], TermFreq: frequencies[words[i]], DocFreq: rows}
				idf := 1 + math.Log(float64(reader.RowCount())/float64(rows+1))
				terms[i] = weightedTerm{stats, field, float64(stats.TermFreq) * idf}
			}
		}
	}
	return terms, nil
}

// accepts reports whether a term satisfies the limits of m. rowCount is the number of rows in the index.
func (m *moreLikeThisQuery) accepts(term *inverted.TermStats, rowCount int) bool {
	length := utf8.RuneCountInString(term.Text)
	return term.TermFreq >= m.termFreqMin && term.DocFreq >= max(1, m.docFreqMin) && term.DocFreq <= m.docFreqMax &&
		term.DocFreq*100 <= rowCount*m.docFreqPercentMax &&
		length >= m.lengthMin && length <= m.lengthMax
}

// baseDocumentID returns the ID of the base document. It returns "" if the query supplies the
// document, or if no document matches.
func (r *Result) baseDocumentID(m *moreLikeThisQuery) (string, error) {
	if m.base == nil {
		return "", nil
	}
	base, err := r.rewrite(m.base)
	if err != nil {
		return "", err
	}
	matches, err := r.db.Index.Reader.Search(r.ctx, inverted.Request{Query: base, Memory: &r.memory})
	if err != nil {
		return "", err
	}
	for hit, err := range matches.Hits() {
		return hit.ID, err
	}
	return "", nil
}

// baseTerms returns the terms of one index field of the base document. They come from the index, or
// from the document that the query supplies, whose field names are matched case-insensitively. In
// the latter case, an auto-index field such as search(Title) is read from the path Title.
func baseTerms(reader *inverted.Reader, m *moreLikeThisQuery, id, field string) ([]inverted.TermStats, error) {
	if m.base != nil {
		return reader.DocumentTerms(id, field, m.tokensMax)
	}
	name := strings.TrimSuffix(strings.TrimPrefix(field, "search("), ")")
	text := pathText(m.document, name)
	if text == "" { // an index often exposes a nested field as a top-level field
		text = nestedPathText(m.document, name)
	}
	return reader.AnalyzeText(field, text, m.tokensMax)
}

// nestedPathText returns the text at path in the objects nested in v, at any depth.
func nestedPathText(v jsondoc.Value, path string) string {
	if v.Kind() != jsondoc.Object && v.Kind() != jsondoc.Array {
		return ""
	}
	var lines []string
	for i := range v.Len() {
		item := v.At(i)
		if item.Kind() == jsondoc.Object {
			lines = append(lines, pathText(item, path))
		}
		lines = append(lines, nestedPathText(item, path))
	}
	return strings.Trim(strings.Join(lines, "\n"), "\n")
}

// pathText returns the values at path in v as an index sees them, one per line. Field names are
// matched case-insensitively.
func pathText(v jsondoc.Value, path string) string {
	switch {
	case v.Kind() == jsondoc.Array:
		var lines []string
		for item := range v.Items() {
			lines = append(lines, pathText(item, path))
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
	next, _ := options{v}.get(name)
	return pathText(next, rest)
}

// loadStopWords loads the stop words document of m, which has the form {"StopWords": ["a", "the"]}.
func (r *Result) loadStopWords(m *moreLikeThisQuery) (map[string]bool, error) {
	if m.stopWordsID == "" {
		return nil, nil
	}
	doc, ok, err := r.store.Get(r.tx, m.stopWordsID)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, &InvalidError{
			Pos: m.pos, What: fmt.Sprintf("the stop words document %q does not exist", m.stopWordsID),
			Hint: `create it, {"StopWords": ["a", "the"]}, or remove StopWordsDocumentId`,
		}
	}
	words := map[string]bool{}
	for _, term := range (options{doc.Data.Root()}).stringList("StopWords") {
		words[scalar.FoldCase(term)] = true
		words[strings.Map(text.Default().FoldRune, term)] = true
	}
	return words, nil
}
