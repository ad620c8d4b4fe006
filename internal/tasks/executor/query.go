package executor

import (
	"context"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/running"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/storage"
)

// Question is the text of a query, and what comes with it.
type Question struct {
	Text       string
	Parameters jsondoc.Doc // an object; nil for none
	Page       query.Page
	Fresh      Freshness
}

// Ask returns a question for all rows, from whatever the index has at the moment.
func Ask(text string, parameters jsondoc.Doc) Question {
	return Question{Text: text, Parameters: parameters, Page: query.Page{Size: math.MaxInt}}
}

// Source says what a query reads. Most set nothing but DB, and read what is newest.
type Source struct {
	DB *database.DB
	// View runs its argument on the snapshot of documents that is to be read; nil: on the newest one. A query that opens an index for itself reads the newest one, too, unless
	// Past is set: documents must not be older than the index.
	View func(func(*storage.ReadTx) error) error
	// Past says that View has an older state: an index is read as it was then.
	Past bool
	// Index was opened before the snapshot of View was made, for the same question; nil: the query opens one for itself.
	Index *Opened
}

func (s *Source) view(fn func(*storage.ReadTx) error) error {
	if s.View == nil {
		return s.DB.View(fn)
	}
	return s.View(fn)
}

// Query is a question that is planned, to be run once or more often. It belongs to one goroutine.
type Query struct {
	Question
	Plan   *query.Plan
	Source Source

	// Stream says that rows go out while the query runs, at the pace of who takes them. Unblock lets go of whatever the function that got the View waits for, and is
	// called when the query is killed: see running.Queries.Begin. Nil: it waits for nothing but its context.
	Stream  bool
	Unblock func()

	of *Executor
}

// Query plans how a question is answered. Errors are those of rql.Parse and query.NewPlan.
func (e *Executor) Query(from Source, in Question) (*Query, error) {
	parsed, err := rql.Parse(in.Text)
	if err != nil {
		return nil, err
	}
	plan, err := query.NewPlanWith(parsed, in.Parameters, e.outside(&from))
	if err != nil {
		return nil, rql.Show(err, in.Text)
	}
	return &Query{Question: in, Plan: plan, Source: from, of: e}, nil
}

// outside is what planning looks at beside the question.
func (e *Executor) outside(from *Source) query.Outside {
	return query.Outside{Now: e.now(), Values: e.Values(from.DB), Sorter: e.sorters(from.DB.Name()), Document: func(id string) (text jsondoc.Doc, found bool, err error) {
		err = from.view(func(tx *storage.ReadTx) error {
			doc, ok, err := from.DB.Store().Documents().Get(tx, id)
			text, found = slices.Clone(doc.Data), ok
			return err
		})
		return text, found, err
	}}
}

// View is what a query runs on: snapshots, which end with the call of the function that got them.
type View struct {
	Tx      *storage.ReadTx // of the documents
	Running *running.Query

	ctx context.Context //nolint:containedctx // lives as long as the call that it is given to
	db  query.Database
	of  *Query
}

// Run returns the answer, whose rows are read one after the other. It may be called again.
func (v View) Run() (*query.Result, error) {
	result, err := v.of.run(v.ctx, v.Tx, v.db)
	if err != nil {
		return nil, rql.Show(err, v.of.Text)
	}
	return result, nil
}

// run runs the plan, and adds the hints at collections and fields that no document has.
func (q *Query) run(ctx context.Context, tx *storage.ReadTx, db query.Database) (*query.Result, error) {
	result, err := q.Plan.Run(ctx, tx, db, q.Page)
	if err != nil || q.Plan.Index() != "" {
		return result, err
	}
	from := schema.Source{Collection: q.Plan.Collection()}
	if q.Source.Past {
		from.Past = tx
	}
	hints, err := q.Source.DB.Indexes().Presence().Hints(ctx, from, q.Plan, db.Now)
	result.AddHints(hints)
	return result, err
}

// Warnings returns what the user should know about how the query is answered; usually nothing.
func (v View) Warnings() []string {
	if v.db.Index == nil || !v.db.Index.Temporary {
		return nil
	}
	return []string{"node " + v.of.of.node.Cluster().Tag() + " could not reach a majority of the cluster to create " + v.db.Index.Name +
		": it answered by a scan of its own documents, which it keeps as a temporary index"}
}

// Run calls fn with the answer: its rows are there until fn returns. Errors are those of View, and of View.Run.
func (q *Query) Run(ctx context.Context, fn func(*query.Result) error) error {
	return q.View(ctx, func(v View) error {
		result, err := v.Run()
		if err != nil {
			return err
		}
		return fn(result)
	})
}

// View runs fn on what the query reads, after it has chosen, made and awaited an index where the plan needs one. Until fn has returned, the query is among those
// that run.
//
// Errors are those of fn and of the index, and a *running.KilledError when somebody has ended the query.
func (q *Query) View(ctx context.Context, fn func(View) error) (err error) {
	spec := running.Spec{Database: q.Source.DB.Name(), Text: q.Text, StartedAt: q.of.now(), Stream: q.Stream}
	if q.Parameters != nil {
		spec.Parameters = q.Parameters.Text()
	}
	ctx, runs := q.of.queries.Begin(ctx, spec, q.Unblock)
	defer func() { err = runs.End(err) }()
	return q.view(ctx, func(tx *storage.ReadTx, db query.Database) error {
		name := q.Plan.IndexName()
		if db.Index != nil {
			name = db.Index.Name
		}
		runs.AnsweredBy(name)
		return fn(View{Tx: tx, Running: runs, ctx: ctx, db: db, of: q})
	})
}

// view runs fn on what the plan reads: documents and, where it needs one, an index that is a little older.
func (q *Query) view(ctx context.Context, fn func(*storage.ReadTx, query.Database) error) error {
	from := &q.Source
	db := q.of.queried(from.DB)
	switch {
	case !q.Plan.NeedsIndex():
		return from.view(func(tx *storage.ReadTx) error { return fn(tx, db) })
	case from.Index != nil:
		return from.Index.view(from.view, db, fn)
	case from.Past:
		return from.view(func(tx *storage.ReadTx) error { return q.viewPast(ctx, tx, db, fn) })
	}
	opened := q.open(ctx)
	defer opened.close()
	return opened.view(from.DB.View, db, fn)
}

// viewPast runs fn on an older snapshot, and on the index as it would be if nothing had been written since.
func (q *Query) viewPast(ctx context.Context, tx *storage.ReadTx, db query.Database, fn func(*storage.ReadTx, query.Database) error) error {
	o := &Opened{fresh: true}
	q.readIndex(ctx, o, tx, func(x *index.Index) (*index.Reading, error) { return x.ReadAt(ctx, tx) })
	defer o.close()
	return o.view(func(fn func(*storage.ReadTx) error) error { return fn(tx) }, db, fn)
}

// Explain tells which index answers, empty when it would have to be made, and of each automatic index why it does not, or that it does. It makes none. What answers without a
// choice is the only one in the list.
func (q *Query) Explain(ctx context.Context) (answers string, list []index.Explanation, err error) {
	need := q.Plan.Need()
	switch {
	case need != nil:
	case q.Plan.Index() != "":
		return q.Plan.Index(), []index.Explanation{{Index: q.Plan.Index(), Reason: "the query names it"}}, nil
	default:
		return q.Plan.IndexName(), []index.Explanation{{Index: q.Plan.IndexName(), Reason: "the query needs no index: it reads the documents themselves"}}, nil
	}
	indexes := q.Source.DB.Indexes()
	chosen := indexes.Covering(*need)
	if chosen == nil {
		var lacking absence
		defer lacking.reset()
		if err := lacking.check(ctx, indexes, *need); err != nil {
			return "", nil, err
		}
		if lacking.empty {
			return q.Plan.IndexName(), []index.Explanation{{Index: q.Plan.IndexName(), Reason: "the query needs no index: there are no documents"}}, nil
		}
		if len(need.GroupBy) == 0 {
			need = new(need.Without(lacking.paths))
			chosen = indexes.Covering(*need)
		}
	}
	if chosen != nil {
		answers = chosen.Name()
	}
	return answers, indexes.Explain(*need), nil
}
