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
	q.K = cmp.Or(q.K, defaults.Candidates, embedding.DefaultCandidates)
	q.Effort = defaults.Effort
	if !q.hasMinimum {
		q.MinimumSimilarity = defaults.MinimumSimilarity
	}
	if field == nil {
		return q.Nearest, nil
	}
	vectors, err := r.queryVectors(&q, field)
	for _, v := range vectors {
		if v.Dimensions != field.Dimensions {
			return nil, q.invalid("the vector has %d dimensions, but the field has %d", v.Dimensions, field.Dimensions)
		}
		q.Vectors = append(q.Vectors, v.Convert(field.Destination))
	}
	return q.Nearest, err
}

func (r *Result) queryVectors(q *vectorQuery, field *inverted.VectorField) (vectors []embedding.Vector, err error) {
	if task := cmp.Or(q.task, field.Task); q.isForDoc || task != "" {
		switch texts := onlyStrings(q.value); {
		case texts != nil && q.isForDoc:
			return r.documentVectors(q.Field, texts)
		case texts != nil && q.embeddings != nil:
			return q.embeddings.Embed(r.ctx, task, texts)
		case q.isForDoc || q.isText:
			return nil, q.invalid("expected a string, or an array of strings")
		}
	}
	if q.isText {
		return nil, q.invalid("the field does not come from an embeddings generation task: name one with embedding.text(…, ai.task('…'))")
	}
	if vectors, err = field.Parse(nil, q.value); err != nil {
		return nil, q.invalid("%v", err)
	}
	if len(vectors) == 0 {
		return nil, q.invalid("the value of vector.search() is empty")
	}
	return vectors, nil
}

func (r *Result) documentVectors(field string, ids []string) (all []embedding.Vector, err error) {
	for _, id := range ids {
		vectors, err := r.db.Index.Reader.DocumentVectors(field, id)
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
	v.Walk("", func(item jsondoc.Value) bool {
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
