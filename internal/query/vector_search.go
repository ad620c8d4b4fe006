package query

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// vectorQuery is a vector search whose vectors and defaults still depend on the index; see
// Result.rewriteVectorSearch.
type vectorQuery struct {
	inverted.Nearest
	hasMinimum bool
	valuePos   rql.Pos
	value      jsondoc.Value // vectors, texts or document IDs
	isForDoc   bool
	isText     bool                // the value is in embedding.text
	task       string              // the task that embedding.text names for the value
	embeddings embedding.Generator // may be nil
}

const textFunction = "embedding.text"

func (t *translator) translateVectorSearch(c *rql.VectorSearch) inverted.Query {
	t.hasVectorSearch = true
	q := vectorQuery{valuePos: c.Value.Position()}
	if t.env.Embeddings != nil {
		q.embeddings = t.env.Embeddings(t.env.Database)
		t.externalValues = binary.BigEndian.AppendUint64(t.externalValues, q.embeddings.Version())
	}
	q.Field = t.vectorField(c.Field)
	q.Exact = t.exact

	value := c.Value
	if call, ok := value.(*rql.Call); ok && strings.HasPrefix(call.Name, "embedding.") {
		value = call.Args[0]
		q.isText = call.Name == textFunction
		q.isForDoc = !q.isText
		if len(call.Args) > 1 {
			q.task = t.namedTask(call.Args[1]).Identifier
		}
	}
	q.value = t.evalValue(value)

	if c.Similarity != nil && !t.evalValue(c.Similarity).IsNull() {
		q.MinimumSimilarity = t.evalNumber(c.Similarity, "a similarity from 0 to 1", 0, 1)
		q.hasMinimum = true
	}
	if c.Candidates != nil && !t.evalValue(c.Candidates).IsNull() {
		n := t.evalNumber(c.Candidates, fmt.Sprint("a number of candidates from 1 to ", embedding.CandidatesMax), 1, embedding.CandidatesMax)
		if q.K = int(n); n != math.Trunc(n) {
			t.reject(c.Candidates.Position(), "the number of candidates must be an integer", "")
		}
	}
	return q
}

// vectorField returns the index field name for the first argument of vector.search.
func (t *translator) vectorField(v rql.Value) string {
	if t.isGrouped() {
		t.reject(v.Position(), "vector.search() cannot be combined with group by", "use a facet to count its results")
	}
	call, ok := v.(*rql.Call)
	if !ok {
		return t.indexField(v.(*rql.Path), index.Vector)
	}
	f := index.RequiredField{Kind: index.Vector, Path: t.argumentPath(call.Args[0])}
	if t.requirements == nil && !t.namesAutoIndex {
		t.reject(call.Pos, "the definition of the index determines the type of its vectors", "write only the field: "+f.Path)
	}
	if call.Name != "embedding.f32" {
		f.Vector.Function = call.Name
	}
	if strings.HasPrefix(call.Name, textFunction) {
		f.Vector.Task = t.taskForPath(call, f.Path)
	}
	if t.requirements != nil {
		return t.require(f)
	}
	t.queriedFields = append(t.queriedFields, queriedField{Pos: call.Pos, name: f.Name()})
	return f.Name()
}

func (t *translator) embeddingsTasks() []embedding.Task {
	if t.env.Embeddings == nil {
		return nil
	}
	return t.env.Embeddings(t.env.Database).Tasks()
}

// namedTask returns the task for a call of ai.task.
func (t *translator) namedTask(call rql.Value) embedding.Task {
	identifier, _ := t.evalText(call.(*rql.Call).Args[0])
	var known []string
	for _, task := range t.embeddingsTasks() {
		if strings.EqualFold(task.Identifier, identifier) {
			return task
		}
		known = append(known, task.Identifier)
	}
	t.reject(call.Position(), fmt.Sprintf("there is no embeddings generation task with the identifier %q", identifier),
		"the database has: "+cmp.Or(strings.Join(known, ", "), "none"))
	return embedding.Task{}
}

// taskForPath returns the identifier of the task that call names, or else of the only task that
// embeds the path.
func (t *translator) taskForPath(call *rql.Call, path string) string {
	subject := path
	if t.requirements != nil {
		subject = t.requirements.Collection + "." + path
	}
	isUnsuitable := func(task embedding.Task) bool {
		return t.requirements != nil && !strings.EqualFold(task.Collection, t.requirements.Collection) ||
			task.Paths != nil && !slices.Contains(task.Paths, path)
	}
	if len(call.Args) > 1 {
		task := t.namedTask(call.Args[1])
		if isUnsuitable(task) {
			t.reject(call.Pos, fmt.Sprintf("the task %q does not embed %s", task.Identifier, subject),
				fmt.Sprintf("it embeds %s of %s", cmp.Or(strings.Join(task.Paths, ", "), "documents"), task.Collection))
		}
		return task.Identifier
	}
	tasks := slices.DeleteFunc(t.embeddingsTasks(), isUnsuitable)
	// The paths of a script are unknown, so a task that lists the path takes precedence.
	if slices.ContainsFunc(tasks, func(task embedding.Task) bool { return task.Paths != nil }) {
		tasks = slices.DeleteFunc(tasks, func(task embedding.Task) bool { return task.Paths == nil })
	}
	switch len(tasks) {
	case 0:
		t.reject(call.Pos, "this server has no built-in embedding model",
			"add an embeddings generation task for "+subject+", and name it with ai.task('…')")
	case 1:
		return tasks[0].Identifier
	default:
		t.reject(call.Pos, "several tasks may embed "+subject,
			fmt.Sprintf("name one: %s(%s, ai.task('%s'))", call.Name, path, tasks[0].Identifier))
	}
	return ""
}

// rewriteVectorSearch converts the value of q to vectors of the field's type, and applies the
// defaults of the index.
func (r *Result) rewriteVectorSearch(q vectorQuery) (inverted.Query, error) {
	field, err := r.db.Index.Reader.VectorField(q.Field)
	if err != nil {
		return nil, err
	}
	defaults := r.db.Index.VectorSearch
	if q.K == 0 {
		q.K = cmp.Or(defaults.Candidates, embedding.DefaultCandidates)
		// With order by, the candidates determine which documents are sorted, so pages must share them.
		if end := r.expectedHits(); r.plan.lookup.order == nil && r.plan.sort == nil && end <= pagedCandidatesMax {
			q.K = max(q.K, end)
		}
	}
	r.candidateCount = max(r.candidateCount, q.K)
	q.Effort = defaults.Effort
	if !q.hasMinimum {
		q.MinimumSimilarity = defaults.MinimumSimilarity
	}
	if field == nil {
		return q.Nearest, nil
	}
	variants, err := r.db.Index.Reader.VectorVariants(q.Field)
	if err != nil {
		return nil, err
	}
	variants = append(variants, &inverted.Field{Name: q.Field, Vector: field})
	vectors, err := r.queryVectors(&q, variants)
	if len(vectors) == 0 || err != nil {
		return q.Nearest, err
	}
	chosen, err := r.chooseVariant(&q, variants, vectors[0].Dimensions)
	if chosen == nil {
		return inverted.None{}, err
	}
	q.Field = chosen.Name
	for _, v := range vectors {
		if v.Dimensions != chosen.Vector.Dimensions {
			return nil, q.dimensionsError(v.Dimensions, chosen)
		}
		q.Vectors = append(q.Vectors, v.Convert(chosen.Vector.Destination))
	}
	return q.Nearest, nil
}

// chooseVariant returns the field that has the vectors of the given length, and adds a hint if there
// are others. It fails if there are only others, and returns nil if there are no vectors at all.
func (r *Result) chooseVariant(q *vectorQuery, variants []*inverted.Field, dimensions int) (chosen *inverted.Field, _ error) {
	if len(variants) == 1 && variants[0].Vector.Dimensions == dimensions {
		return variants[0], nil
	}
	var other *inverted.Field
	otherRows := 0
	for _, f := range variants {
		rows, err := r.db.Index.Reader.Search(r.ctx, inverted.Request{Query: inverted.Exists{Field: f.Name}})
		switch {
		case err != nil:
			return nil, err
		case rows.Total == 0:
		case f.Vector.Dimensions == dimensions:
			chosen = f
		default:
			other, otherRows = f, otherRows+rows.Total
		}
	}
	if other != nil && chosen == nil {
		return nil, q.dimensionsError(dimensions, other)
	}
	if other != nil {
		r.addHints(schema.NewHint(schema.InvalidValues, q.Field, "", fmt.Sprintf(
			"The search has left out %s whose vectors do not have %d dimensions.", countDocuments(otherRows), dimensions)))
	}
	return chosen, nil
}

func (q *vectorQuery) dimensionsError(dimensions int, f *inverted.Field) error {
	return q.invalid("the vector has %d dimensions, but the field has %d", dimensions, f.Vector.Dimensions)
}

// addCandidatesHint adds a hint if the page is short only because a vector search has too few candidates.
func (r *Result) addCandidatesHint() {
	if r.hasAllCandidates && r.IsPaged() && r.Total < int64(r.expectedHits()) {
		r.addHints(schema.NewHint(schema.FewCandidates, "vector.search", "", fmt.Sprintf(
			"vector.search() has taken only the %d nearest documents, which do not fill the page. Pass more candidates as its fourth argument.",
			r.candidateCount)))
	}
}

// queryVectors returns the vectors to search for. The last of the variants is the field itself.
func (r *Result) queryVectors(q *vectorQuery, variants []*inverted.Field) (vectors []embedding.Vector, err error) {
	field := variants[len(variants)-1].Vector
	if task := cmp.Or(q.task, field.Task); q.isForDoc || task != "" {
		switch texts := onlyStrings(q.value); {
		case texts != nil && q.isForDoc:
			return r.documentVectors(q.Field, variants, texts)
		case texts != nil && q.embeddings != nil:
			return q.embeddings.Embed(r.ctx, task, texts)
		case q.isForDoc || q.isText:
			return nil, q.invalid("expected a string, or an array of strings")
		}
	}
	if q.isText {
		return nil, q.invalid("the field does not come from an embeddings generation task: name one with embedding.text(…, ai.task('…'))")
	}
	options := field.Options
	if r.plan.lookup.requirements != nil { // An auto-index takes vectors of any length.
		options.Dimensions = 0
	}
	if vectors, err = options.Parse(nil, q.value); err != nil {
		return nil, q.invalid("%v", err)
	}
	if len(vectors) == 0 {
		return nil, q.invalid("the value of vector.search() is empty")
	}
	return vectors, nil
}

func (r *Result) documentVectors(field string, variants []*inverted.Field, ids []string) (all []embedding.Vector, err error) {
	for _, id := range ids {
		var vectors []embedding.Vector
		for i := 0; i < len(variants) && len(vectors) == 0 && err == nil; i++ {
			vectors, err = r.db.Index.Reader.DocumentVectors(variants[i].Name, id)
		}
		if err != nil {
			return nil, err
		}
		if all = append(all, vectors...); len(all) > embedding.VectorsMax {
			return nil, &inverted.QueryError{Field: field, Reason: fmt.Sprintf("the documents have more than %d vectors", embedding.VectorsMax)}
		}
	}
	return all, nil
}

// onlyStrings returns the strings in v, or nil if it holds anything else.
func onlyStrings(v jsondoc.Value) (texts []string) {
	v.Flatten(func(item jsondoc.Value) bool {
		if texts = append(texts, item.Str()); item.Kind() != jsondoc.String {
			texts = nil
		}
		return texts != nil
	})
	return texts
}

func (q *vectorQuery) invalid(format string, args ...any) error {
	return &InvalidError{Pos: q.valuePos, What: fmt.Sprintf(format, args...)}
}
