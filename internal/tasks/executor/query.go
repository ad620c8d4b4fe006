package executor

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/running"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/query/shape"
	"github.com/rookerydb/rookery/internal/storage"
)

// Request is the text of a query with its parameters, paging and staleness options.
type Request struct {
	Text       string
	Parameters jsondoc.Doc // a JSON object, or nil if there are no parameters
	Page       query.Page
	Freshness  Freshness
	// SkipStats keeps the request out of the query statistics, because it is a trial or will be
	// planned again.
	SkipStats bool
	// SkipStatistics means that the client does not need the total. A caller that does not need it
	// either sets Page.SkipTotal.
	SkipStatistics bool
	// AllowHints exempts the request from Options.FailOnHints.
	AllowHints bool
}

// NewRequest returns a request for all results that does not wait for a stale index.
func NewRequest(text string, parameters jsondoc.Doc) Request {
	return Request{Text: text, Parameters: parameters, Page: query.Page{Size: math.MaxInt}}
}

// Source selects the data that a query reads. Most callers set only DB, and read the latest state.
type Source struct {
	DB *database.DB
	// View calls its argument with the document snapshot to read. If View is nil, the query reads
	// the latest snapshot. A query that opens its own index ignores View unless IsHistorical is
	// set, because the documents must not be older than the index.
	View func(func(*storage.ReadTx) error) error
	// IsHistorical indicates that View provides an older state. Indexes are then read as of that
	// state.
	IsHistorical bool
	// Index is an index snapshot that was opened for the same request before the snapshot of View
	// was taken. If Index is nil, the query opens its own.
	Index *IndexSnapshot
	// Reserver reserves memory for the reads of the latest snapshot. If it is nil, the query uses the
	// account of its context.
	Reserver storage.Reserver
}

func (s *Source) view(ctx context.Context, fn func(*storage.ReadTx) error) error {
	if s.View == nil {
		return s.viewLatest(ctx, fn)
	}
	return s.View(fn)
}

func (s *Source) viewLatest(ctx context.Context, fn func(*storage.ReadTx) error) error {
	if s.Reserver == nil {
		return s.DB.ViewContext(ctx, fn)
	}
	return s.DB.View(func(tx *storage.ReadTx) error {
		tx.SetReserver(s.Reserver)
		return fn(tx)
	})
}

// Query is a planned request that can be run any number of times. It is not safe for concurrent
// use.
type Query struct {
	Request
	Plan   *query.Plan
	Source Source

	// Stream indicates that results are sent while the query runs, at the pace of the receiver.
	//
	// Unblock is called when the query is killed, and must interrupt any wait in the callback that
	// received the View; see running.Registry.Begin. It may be nil if the callback waits only on
	// its context.
	Stream  bool
	Unblock func()

	// changesDocuments is set for the query of a BulkOperation. If that must not use stale results,
	// requiresIndex is set too, and the query waits for a new auto-index instead of scanning.
	changesDocuments, requiresIndex bool
	createdIndex                    *index.Index // the auto-index that this query has created, or nil

	executor   *Executor
	parsed     *rql.Query
	planBytes  int64              // the estimated memory of parsed and Plan
	planMemory memory.Reservation // holds planBytes until the first run ends
	receivedAt time.Time          // when parsing began; zero once the first run has counted that time
	execution  shape.Execution    // the measurements of the current run
	result     *query.Result      // the latest result of the current run, or nil
}

// Query parses and plans a request. Planning may have to read the documents, which ctx
// can interrupt. Query returns the errors of rql.Parse and query.NewPlanWith.
func (e *Executor) Query(ctx context.Context, source Source, req Request) (*Query, error) {
	q, err := e.parse(ctx, source, req)
	if err != nil {
		return nil, err
	}
	if q.Plan, err = query.NewPlanWith(q.parsed, req.Parameters, q.planEnv(ctx)); err != nil {
		q.Release()
		q.recordInvalid(err)
		return nil, rql.WithExcerpt(err, req.Text)
	}
	return q, nil
}

// parse returns a Query that has no plan yet.
func (e *Executor) parse(ctx context.Context, source Source, req Request) (q *Query, err error) {
	q = &Query{Request: req, Source: source, executor: e, receivedAt: e.now()}
	if err := q.parseWithMemory(ctx); err != nil {
		q.Release()
		q.recordInvalid(err)
		return nil, err
	}
	return q, nil
}

// parseWithMemory sets q.parsed, and reserves memory for it and for the plan.
func (q *Query) parseWithMemory(ctx context.Context) (err error) {
	q.planMemory = memory.FromContext(ctx).NewReservation()
	const parameterBytesMin = 64
	isSmall := int64(len(q.Text))*int64(max(len(q.Parameters), parameterBytesMin)) <= smallRequestProduct
	if isSmall || len(q.Text) > rql.TextBytesMax {
		q.parsed, err = q.executor.parsed.parse(q.Text)
		return err
	}
	estimate := query.TextBytes(q.Text)
	if err := q.reservePlan(ctx, estimate); err != nil {
		return err
	}
	if q.parsed, err = q.executor.parsed.parse(q.Text); err != nil {
		return err
	}
	return q.reservePlan(ctx, estimate+query.ParameterBytes(q.parsed, q.Text, q.Parameters))
}

// reservePlan reserves an estimate for the plan. Estimates suit the most expensive kind of query, and
// most need under 30% of it. A plan that would leave no room for the run therefore reserves only enough to
// run nearly alone, or that share.
func (q *Query) reservePlan(ctx context.Context, estimate int64) error {
	q.planBytes = max(min(estimate, memory.FromContext(ctx).EstimateMax()), estimate*2/7)
	return q.planMemory.Resize(ctx, q.planBytes)
}

// Release releases the memory of the plan. The end of a run or of the request does so too.
func (q *Query) Release() { q.planMemory.Release() }

// planEnv returns the planner's inputs other than the syntax tree and the parameters.
func (q *Query) planEnv(ctx context.Context) query.PlanEnv {
	e, source := q.executor, &q.Source
	loadDocument := func(id string) (text jsondoc.Doc, found bool, err error) {
		err = source.view(ctx, func(tx *storage.ReadTx) error {
			doc, ok, err := source.DB.Store().Documents().Get(tx, id)
			if err == nil {
				err = q.planMemory.Grow(ctx, setupCopies*int64(len(doc.Data)))
			}
			if err == nil {
				text, found = slices.Clone(doc.Data), ok
			}
			return err
		})
		return text, found, err
	}
	return query.PlanEnv{
		Text: q.Text, Now: q.receivedAt, CompareExchange: e.Values(source.DB),
		FindSorter: e.sorterLookup(source.DB.Name()), LoadDocument: loadDocument,
		Database: source.DB.Name(), Embeddings: e.embeddings, SearchAnalyzer: source.DB.QueryOptions().SearchAnalyzer,
		IsStored: func(path fieldpath.Path) (bool, error) { return q.isStored(ctx, path) },
	}
}

// isStored reports whether the index that the query names has a field for path, or a document of its
// source has a value there.
func (q *Query) isStored(ctx context.Context, path fieldpath.Path) (bool, error) {
	indexes := q.Source.DB.Indexes()
	collections := []string{q.parsed.From.Name}
	if q.parsed.From.Kind == rql.Index {
		idx, err := indexes.IndexForQuery(q.parsed.From.Name)
		if err != nil {
			return false, nil //nolint:nilerr // Running the query reports a missing index; a dry run has its own.
		}
		if hasField, err := idx.HasField(path.Label()); hasField || err != nil {
			return hasField, err
		}
		collections = idx.Collections()
	}
	for _, collection := range collections {
		var isAbsent bool
		prove := func(snapshot *storage.ReadTx) (err error) {
			isAbsent, err = indexes.FieldPresence().IsAbsent(ctx, schema.Source{Collection: collection, Snapshot: snapshot}, path.String())
			return err
		}
		var err error
		if q.Source.IsHistorical {
			err = q.Source.view(ctx, prove)
		} else {
			err = prove(nil)
		}
		if !isAbsent || err != nil {
			return err == nil, err
		}
	}
	return false, nil
}

// View holds the snapshots that a query runs on. It is valid until the callback that received it
// returns.
type View struct {
	Tx *storage.ReadTx // snapshot of the documents
	// Running is the query's entry in the registry of running queries.
	Running *running.Query

	ctx   context.Context //nolint:containedctx // the struct lives for one call
	db    query.Database
	query *Query
}

// Run executes the query and returns a result whose rows are read sequentially. It may be called
// more than once, which closes the earlier result.
func (v View) Run() (*query.Result, error) {
	result, err := v.query.run(v.ctx, v.Tx, v.db)
	if err != nil {
		return nil, rql.WithExcerpt(err, v.query.Text)
	}
	return result, nil
}

// run executes the plan, and adds the hints that depend on the documents.
func (q *Query) run(ctx context.Context, tx *storage.ReadTx, db query.Database) (*query.Result, error) {
	q.result.Close()
	q.result = nil
	if db.Index == nil {
		q.Source.DB.Indexes().BeginScan()
		defer q.Source.DB.Indexes().EndScan()
	}
	result, err := q.Plan.Run(ctx, tx, db, q.Page)
	q.result = result
	if err != nil {
		return nil, err
	}
	source := query.HintSource{Presence: q.Source.DB.Indexes().FieldPresence(), ChangesDocuments: q.changesDocuments}
	if q.Source.IsHistorical {
		source.Snapshot = tx
	}
	if err := result.AddDataHints(ctx, source); err != nil && (!memory.IsRefusal(err) || q.requiresHints()) {
		return nil, err
	}
	return result, q.checkHints(result.Hints)
}

// Warnings returns warnings for the user about how the query was executed. Usually there are none.
func (v View) Warnings() []string {
	if v.db.Index == nil || !v.db.Index.Temporary {
		return nil
	}
	return []string{"node " + v.query.executor.node.Cluster().Tag() +
		" could not reach a majority of the cluster to create " + v.db.Index.Name +
		": it answered by a scan of its own documents, which it keeps as a temporary index"}
}

// Run executes the query and calls fn with the result, which is valid until fn returns. It
// returns the errors of Query.View and View.Run.
func (q *Query) Run(ctx context.Context, fn func(*query.Result) error) error {
	return q.View(ctx, func(v View) error {
		result, err := v.Run()
		if err != nil {
			return err
		}
		return fn(result)
	})
}

// View calls fn with the snapshots that the query reads. If the plan needs an index, View first
// selects one, creating it and waiting for it if necessary. The query is listed as running until fn
// returns.
//
// View returns errors from fn and from the index, or a *running.KilledError if the query was
// killed.
func (q *Query) View(ctx context.Context, fn func(View) error) error {
	kind := shape.Query
	if q.Stream {
		kind = shape.Stream
	}
	return q.observe(ctx, kind, func(ctx context.Context) error { return q.viewRegistered(ctx, fn) })
}

// viewRegistered calls fn while the query is in the registry of running queries.
func (q *Query) viewRegistered(ctx context.Context, fn func(View) error) (err error) {
	spec := running.Spec{
		Database: q.Source.DB.Name(), Text: q.Text, Shape: q.Shape().Text,
		StartedAt: q.execution.StartedAt, Stream: q.Stream,
	}
	if q.Parameters != nil {
		spec.Parameters = q.Parameters.Text()
	}
	ctx, entry := q.executor.queries.Begin(ctx, spec, q.Unblock)
	defer func() { err = entry.End(err) }()
	return q.view(ctx, func(tx *storage.ReadTx, db query.Database) error {
		if db.Index != nil {
			entry.SetIndex(db.Index.Name)
		} else {
			entry.SetIndex(q.Plan.IndexName())
		}
		return fn(View{Tx: tx, Running: entry, ctx: ctx, db: db, query: q})
	})
}

// view calls fn with a snapshot of the documents and, if the plan needs one, a slightly older
// snapshot of an index.
func (q *Query) view(ctx context.Context, fn func(*storage.ReadTx, query.Database) error) error {
	source := &q.Source
	db := q.executor.queryDatabase(source.DB, q.execution.StartedAt)
	db.Archived = source.DB.Indexes().AutoArchived()
	switch {
	case !q.Plan.NeedsIndex():
		return source.view(ctx, func(tx *storage.ReadTx) error { return fn(tx, db) })
	case source.Index != nil:
		q.observeIndex(source.Index)
		q.execution.Duration += source.Index.openTime // spent before this run began
		return source.Index.view(func(fn func(*storage.ReadTx) error) error { return source.view(ctx, fn) }, db, fn)
	case source.IsHistorical:
		return source.view(ctx, func(tx *storage.ReadTx) error { return q.viewHistorical(ctx, tx, db, fn) })
	}
	snapshot := q.openIndex(ctx, q.execution.StartedAt)
	defer snapshot.close()
	q.observeIndex(snapshot)
	return snapshot.view(func(fn func(*storage.ReadTx) error) error { return source.viewLatest(ctx, fn) }, db, fn)
}

// viewHistorical calls fn with the older snapshot tx, and with the index as it would be if nothing
// had been written since tx.
func (q *Query) viewHistorical(ctx context.Context, tx *storage.ReadTx, db query.Database, fn func(*storage.ReadTx, query.Database) error) error {
	snapshot := &IndexSnapshot{fresh: true}
	q.readIndex(ctx, snapshot, tx, func(x *index.Index) (*index.Snapshot, error) { return x.OpenSnapshotAt(ctx, tx) })
	defer snapshot.close()
	snapshot.openTime = q.executor.now().Sub(q.execution.StartedAt)
	q.observeIndex(snapshot)
	return snapshot.view(func(fn func(*storage.ReadTx) error) error { return fn(tx) }, db, fn)
}

// Explain returns the name of the index that would serve the query, or "" if one would have to be
// created. It creates no index. The list explains for each auto-index why it was chosen or
// rejected. If the query names its index or needs no index, the list has a single entry, which says
// so.
func (q *Query) Explain(ctx context.Context) (indexName string, list []index.Explanation, err error) {
	need := q.Plan.Requirements()
	switch {
	case need != nil:
	case q.Plan.Index() != "":
		return q.Plan.Index(), []index.Explanation{{Index: q.Plan.Index(), Reason: "the query names it"}}, nil
	default:
		return q.Plan.IndexName(), []index.Explanation{
			{Index: q.Plan.IndexName(), Reason: "the query needs no index: it reads the documents themselves"},
		}, nil
	}
	indexes := q.Source.DB.Indexes()
	chosen := indexes.FindCovering(*need)
	if chosen == nil {
		var absent absentFields
		defer absent.reset()
		if err := absent.check(ctx, indexes, *need); err != nil {
			return "", nil, err
		}
		if absent.isEmpty {
			return q.Plan.IndexName(), []index.Explanation{
				{Index: q.Plan.IndexName(), Reason: "the query needs no index: there are no documents"},
			}, nil
		}
		if len(need.GroupBy) == 0 {
			need = new(need.WithoutPaths(absent.paths))
			chosen = indexes.FindCovering(*need)
		}
	}
	if chosen != nil {
		indexName = chosen.Name()
	}
	return indexName, indexes.Explain(*need), nil
}
