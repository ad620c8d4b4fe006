package query

import (
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/lint"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Plan is an executable query: its names and parameters are bound and all of its clauses are validated.
type Plan struct {
	allDocs    bool   // from @all_docs
	collection string // as written in the query; case-insensitive
	index      string // the name in "from index"; otherwise empty

	// The rows come from an index, from a grouping or, if both are nil, from the document store.
	lookup   *lookup
	grouping *grouping
	access   accessPath
	order    rowOrder
	// isScan is set if the document store takes the place of an auto-index. It then leaves out the
	// archived documents that the index would not have.
	isScan   bool
	residual *filter // the terms of where that are tested on each row; nil if there are none
	// stages holds the terms of where that are tested before each item of loads; an element may be nil. It
	// is set if a joiner fills the slots.
	stages           []*filter
	isGroupingInput  bool
	scansWithScripts bool // finding or sorting the matches runs scripts
	// projectedFields lists the fields that expressions, keys and aggregates read in the rows of a named index.
	projectedFields []string
	// resultFields lists the fields of a group that the query uses, if it can see whole groups. An
	// auto-index also has the aggregates of other queries.
	resultFields []string
	sort         []sortKey // nil unless the rows are sorted in memory

	limit                limitClause
	includes             *includePlan // nil without an include clause
	loads                []loadItem
	filter               *filter
	selection            *selection             // nil if rows are returned unchanged
	series               map[string]*seriesPlan // declared time series that scripts may call
	readsCompareExchange bool                   // the query reads compare-exchange values
	readsOtherData       bool                   // the result depends on more than the source
	volatile             bool                   // the result depends on the time or on random numbers
	extras               *searchExtras          // highlights, explanations and timings; nil if none are requested
	revisions            bool                   // for a subscription whose rows are pairs of revisions
	params               jsondoc.Doc
	hash                 uint64 // hash of the query and its parameters, for the etag

	// These fields are for hints.
	linter        *lint.Linter
	mentions      Mentions
	documentLoads []loadItem // the load clause for documents; differs from loads if the rows are groups
	lostCondition bool       // all conditions of the query are optional, and have dropped out

	conditionMentions [2]int // the range of the mentions that are from conditions

	// These fields are for scanPlan.
	query       *rql.Query
	env         PlanEnv
	storedPaths map[string]bool
	scanOnce    sync.Once
	scan        *Plan
}

// rowOrder is the order of the rows of a query that uses no index.
type rowOrder uint8

const (
	orderNatural rowOrder = iota // the natural order of the access path
	orderIDAsc
	orderIDDesc
)

// NewPlan plans q. params is a JSON object with the values of the query parameters, or nil.
//
// The error is an *InvalidError, a *ParameterError, or another error type of this package.
func NewPlan(q *rql.Query, params jsondoc.Doc) (*Plan, error) {
	return NewPlanWith(q, params, PlanEnv{})
}

// PlanEnv gives the planner access to data outside the query.
type PlanEnv struct {
	// for comparisons with cmpxchg(); nil means there are no values
	CompareExchange CompareExchangeValues
	LoadDocument    func(id string) (jsondoc.Doc, bool, error) // loads facet setup documents; nil means there are none
	// finds sorters for order by custom(…); nil means there are none
	FindSorter func(name string) (code string, ok bool)
	Now        time.Time // for now() and today()
	Text       string    // the source of the query, if known; saves printing it for the etag
	Database   string    // the name of the database
	// SearchAnalyzer names the language of search() outside of named indexes; see text.FindLanguage.
	SearchAnalyzer string
	// Embeddings returns the embeddings tasks of a database; nil means there are none.
	Embeddings func(database string) embedding.Generator
	// IsStored reports whether a document of the source has a value at a path, or whether the index that
	// the query names has that field. The planner asks only about names with a second meaning, such as
	// Lines.Count. If IsStored is nil, none of them is stored.
	IsStored func(fieldpath.Path) (bool, error)
}

// NewPlanWith is like NewPlan for queries that may depend on the data in env.
func NewPlanWith(q *rql.Query, params jsondoc.Doc, env PlanEnv) (*Plan, error) {
	if q.Update != nil {
		return nil, &InvalidError{
			Pos: q.Update.Pos, What: "a query cannot change documents", Hint: "to run the update clause, send the query with PATCH instead of POST",
		}
	}
	return newPlanner(q, params, env).plan(q)
}

// plan plans written, and ignores its update clause.
func (pl *planner) plan(written *rql.Query) (*Plan, error) {
	q := pl.resolveOptionalConditions(written)
	p := &Plan{params: pl.params.doc, query: written, env: pl.env}
	p.lostCondition = q.Where == nil && q.Filter == nil && (written.Where != nil || written.Filter != nil)
	pl.planFrom(&q.From, p)
	pl.checkJoins(q)
	p.documentLoads = pl.planLoad(q.Load)
	switch {
	case pl.err != nil:
		return nil, pl.err
	case selectsTotals(q):
		pl.checkTotals(q)
		pl.planGroups(p, q)
	case len(q.GroupBy) == 0:
		pl.planDocuments(p, q)
	default:
		pl.planGroups(p, q)
	}
	p.scansWithScripts = pl.hasPrograms || slices.ContainsFunc(p.sort, func(k sortKey) bool { return k.column != "" })
	if !hasSummaries(q.Select) {
		p.selection = pl.planSelect(q.Select)
	}
	p.includes = pl.planIncludes(q.Include, p.selection)
	p.limit = pl.planLimit(q.Limit)
	if pl.err != nil {
		return nil, pl.err
	}
	if pl.groups != nil && (p.selection == nil || pl.readsRelated || p.selection.hasWholeRow()) {
		p.resultFields = pl.groups.resultFields()
	}
	pl.lintLoads(p.documentLoads)
	pl.finish(p)
	return p, nil
}

// planDocuments plans the search of a query without group by.
func (pl *planner) planDocuments(p *Plan, q *rql.Query) {
	p.loads = p.documentLoads
	order := pl.resolveOrder(q)
	pl.planMatches(p, q, q.Where, order)
	p.filter = pl.planFilter(q.Filter, binding.Filter, q.FilterLimit)
	pl.conditionMentions[1] = len(pl.mentions)
	pl.lint(q.Where, binding.Search)
	pl.lint(q.Filter, binding.Filter)
	pl.lintOrder(order)
}

// finish copies what the steps of planning have found out into p.
func (pl *planner) finish(p *Plan) {
	p.extras, p.series = pl.extras, pl.series
	p.readsCompareExchange = pl.readsCompareExchange
	p.readsOtherData = pl.readsRelated || p.includes != nil || len(pl.loads) > 0
	p.volatile = pl.volatile || pl.scriptsContain("Date()") || pl.scriptsContain("Date.now") || pl.scriptsContain("Math.random")
	pl.readsScore = pl.readsScore || pl.scriptsContain("@index-score")
	p.linter, p.storedPaths = pl.linter, pl.storedPaths
	p.mentions = Mentions{collection: p.collection, requirements: p.Requirements(), fields: pl.mentions}
	p.hash = queryHash(p.query, pl.env.Text, p.params, append(pl.externalValues, pl.env.SearchAnalyzer...))
	p.conditionMentions, p.projectedFields = pl.conditionMentions, pl.projectedFields
	if p.isTotals() { // The input runs on its own for Page.ReturnIndexEntries.
		in := p.grouping.input
		in.query, in.linter, in.mentions, in.hash = p.query, p.linter, p.mentions, p.hash
	}
}

// planner holds the state shared by all steps of planning. It keeps only the first error.
type planner struct {
	env            PlanEnv
	params         parameters
	namesIndex     bool // from index …
	isSubscription bool
	scans          bool // the plan must not use an auto-index; see Plan.scanPlan

	scope       binding.Scope
	loads       []loadItem      // parallel to scope.Loads
	groups      *groupScope     // set while the rows are groups
	storedPaths map[string]bool // the answers of env.IsStored
	mentions    []binding.Field // the fields of documents that the query reads
	linter      *lint.Linter
	recent      [2]evaluatedOperand // spares the linter a second evaluation in most queries

	// declarations holds the functions and time series that the query declares, scripts holds all
	// of its JavaScript, and selectCalls holds the select clause's calls of declared functions.
	declarations         []rql.Declaration
	scripts              []*rql.Script
	selectCalls          []*rql.Call
	series               map[string]*seriesPlan // declared time series that have been planned, by name
	tagConditionCount    int                    // number of conditions on time series tags so far
	readsCompareExchange bool                   // set by any clause that reads compare-exchange values
	hasPrograms          bool                   // set by any clause that runs a script, except for pure conditions
	conditionMentions    [2]int
	projectedFields      []string
	readsScore           bool // set by any clause that reads the score of a row
	extras               *searchExtras
	lookupTranslator     *translator  // set for a query that needs an index
	volatile             bool         // set by any clause whose result differs between runs
	externalValues       []byte       // values from env that were bound into the plan
	readsRelated         bool         // set by any clause that reads more than the row's document
	revisions            bool         // see Plan.revisions
	undeclaredCalls      []rql.Script // undeclared functions called by JavaScript conditions
	err                  error
}

func newPlanner(q *rql.Query, params jsondoc.Doc, env PlanEnv) *planner {
	pl := &planner{env: env, params: parameters{params}, declarations: q.Declarations, scripts: collectScripts(q)}
	pl.namesIndex = q.From.Kind == rql.Index
	pl.scope = binding.Scope{Alias: q.From.Alias, IsStored: pl.isStored, BindsSizesLate: pl.namesIndex}
	pl.linter = &lint.Linter{Query: q, TextBytes: len(env.Text)}
	return pl
}

func (pl *planner) fail(err error) {
	if pl.err == nil {
		pl.err = err
	}
}

// reject records an *InvalidError that describes the problem and what to write instead.
func (pl *planner) reject(at rql.Pos, what, instead string) {
	pl.fail(&InvalidError{Pos: at, What: what, Hint: instead})
}

func (pl *planner) planFrom(f *rql.From, p *Plan) {
	if f.Filter != nil {
		pl.reject(f.Filter.Position(), "parentheses after the collection are only for subscriptions",
			"in a query, put conditions after where")
	}
	p.allDocs = f.Kind == rql.AllDocs
	if f.Kind == rql.Index {
		p.index = f.Name
	} else {
		p.collection = f.Name
	}
}

func (pl *planner) isAlias(v rql.SelectExpr) bool {
	path, ok := v.(*rql.Path)
	return ok && pl.scope.Alias != "" && path.Text() == pl.scope.Alias
}

// isID reports whether c is id(), or id(alias) with the alias of the from clause.
func (pl *planner) isID(c *rql.Call) bool {
	return c.Name == "id" && (len(c.Args) == 0 || pl.isAlias(c.Args[0]))
}

// Index returns the name of the index that the query names, or "" if the server chooses.
func (p *Plan) Index() string { return p.index }

// Collection returns the collection as written in the query. It returns "" if the query reads all
// documents or names an index.
func (p *Plan) Collection() string { return p.collection }

// indexLookup returns the query that p or the input of its grouping sends to an index, or nil.
func (p *Plan) indexLookup() *lookup {
	if p.grouping != nil {
		return p.grouping.input.lookup
	}
	return p.lookup
}

// Requirements returns the fields and grouping that an index must provide to serve the query. It
// returns nil if the query names its index or needs none.
func (p *Plan) Requirements() *index.Requirements {
	if l := p.indexLookup(); l != nil {
		return l.requirements
	}
	return nil
}

// NeedsIndex reports whether Run must be given an index, unless CanScan is true.
func (p *Plan) NeedsIndex() bool { return p.indexLookup() != nil }

// IsReport reports whether the query has groups, totals or joins.
func (p *Plan) IsReport() bool {
	return p.grouping != nil || p.stages != nil || len(p.query.GroupBy) > 0
}

// HasIndexEntries reports whether each row is an entry of an index; see Page.ReturnIndexEntries.
func (p *Plan) HasIndexEntries() bool { return p.lookup != nil || p.isTotals() && p.NeedsIndex() }

// IndexName returns the index name that is reported to clients for a query without an index:
// "AllDocs", or "collection/Orders" with the collection as written in the query.
func (p *Plan) IndexName() string {
	if p.allDocs {
		return "AllDocs"
	}
	return "collection/" + p.collection
}

// HasIncludes reports whether the query has an include clause.
func (r *Result) HasIncludes() bool { return r.plan.includes != nil }

// String describes the plan in one line, for debugging and tests.
func (p *Plan) String() string {
	var s strings.Builder
	switch {
	case p.isTotals():
		s.WriteString(p.grouping.input.String())
	case p.grouping != nil:
		s.WriteString(p.grouping.input.String() + ", grouped")
	case p.lookup == nil:
		s.WriteString(p.IndexName() + ": " + p.access.String())
		s.WriteString([...]string{"", ", by id", ", by id descending"}[p.order])
	case p.lookup.requirements != nil:
		s.WriteString("an index for " + formatRequirements(p.lookup.requirements) + ": " + p.lookup.String())
	default:
		s.WriteString("index " + p.index + ": " + p.lookup.String())
	}
	for i := range p.stages {
		if item := &p.loads[i]; item.kind != rql.Load {
			s.WriteString(", " + item.kind.String() + " " + item.alias)
		}
	}
	if p.residual != nil || slices.ContainsFunc(p.stages, func(f *filter) bool { return f != nil }) {
		s.WriteString(", testing each row")
	}
	if p.sort != nil {
		s.WriteString(", sorted in memory")
	}
	if p.limit.present {
		s.WriteString(", from " + strconv.Itoa(p.limit.offset))
	}
	if p.limit.size < allRows {
		s.WriteString(", at most " + strconv.Itoa(p.limit.size))
	}
	if p.includes != nil {
		for i := range p.includes.documents {
			s.WriteString(", including " + p.includes.documents[i].Label)
		}
	}
	return s.String()
}
