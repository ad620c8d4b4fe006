package query

import (
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Plan is an executable query: its parameters are bound and all of its clauses are validated.
type Plan struct {
	allDocs              bool    // from @all_docs
	collection           string  // as written in the query; case-insensitive
	index                string  // the name in "from index"; otherwise empty
	lookup               *lookup // the index query; nil if the document store finds the rows
	access               accessPath
	order                rowOrder
	limit                limitClause
	includes             *includePlan // nil without an include clause
	loads                []loadItem
	filter               *filter
	selection            *selection             // nil if rows are returned unchanged
	totals               []total                // the aggregates of a query without group by
	series               map[string]*seriesPlan // declared time series that scripts may call
	readsCompareExchange bool                   // the query reads compare-exchange values
	volatile             bool                   // the result depends on the time or on random numbers
	extras               *searchExtras          // highlights, explanations and timings; nil if none are requested
	revisions            bool                   // for a subscription whose rows are pairs of revisions
	params               jsondoc.Doc
	hash                 uint64 // hash of the query and its parameters, for the etag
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
	// Embeddings returns the embeddings tasks of a database; nil means there are none.
	Embeddings func(database string) embedding.Generator
}

// NewPlanWith is like NewPlan for queries that may depend on the data in env.
func NewPlanWith(q *rql.Query, params jsondoc.Doc, env PlanEnv) (*Plan, error) {
	pl := planner{env: env, params: parameters{params}, alias: q.From.Alias, declarations: q.Declarations, scripts: collectScripts(q)}
	pl.rejectUnsupported(q)
	p := &Plan{params: params}
	pl.planFrom(&q.From, p)
	p.loads = pl.planLoad(q.Load)
	if pl.needsIndex(q) {
		p.lookup = pl.planLookup(q)
	} else {
		p.access = pl.planAccessPath(q.Where)
		p.order = pl.planStoreOrder(q.OrderBy)
	}
	p.filter = pl.planFilter(q.Filter, q.FilterLimit)
	switch {
	case hasSummaries(q.Select):
	case pl.selectsTotals(q):
		p.totals, p.selection = pl.planTotals(q)
	default:
		p.selection = pl.planSelect(q.Select)
	}
	p.includes = pl.planIncludes(q.Include)
	p.extras = pl.extras
	p.limit = pl.planLimit(q.Limit)
	p.readsCompareExchange, p.series = pl.readsCompareExchange, pl.series
	p.volatile = pl.volatile || pl.scriptsContain("Date()") || pl.scriptsContain("Date.now") || pl.scriptsContain("Math.random")
	if pl.err != nil {
		return nil, pl.err
	}
	p.hash = queryHash(q, env.Text, params, pl.externalValues)
	return p, nil
}

// planner holds the state shared by all steps of planning. It keeps only the first error.
type planner struct {
	env             PlanEnv
	params          parameters
	alias           string
	loads           []loadItem
	groupTranslator *translator // set for a query with group by
	// declarations holds the functions and time series that the query declares, scripts holds all
	// of its JavaScript, and selectCalls holds the select clause's calls of declared functions.
	declarations         []rql.Declaration
	scripts              []*rql.Script
	selectCalls          []*rql.Call
	series               map[string]*seriesPlan // declared time series that have been planned, by name
	tagConditionCount    int                    // number of conditions on time series tags so far
	readsCompareExchange bool                   // set by any clause that reads compare-exchange values
	extras               *searchExtras
	lookupTranslator     *translator  // set for a query that needs an index
	volatile             bool         // set by any clause whose result differs between runs
	externalValues       []byte       // values from env that were bound into the plan
	readsRelated         bool         // set by any clause that reads more than the row's document
	revisions            bool         // see Plan.revisions
	undeclaredCalls      []rql.Script // undeclared functions called by JavaScript conditions
	err                  error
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

// rejectUnsupported rejects clauses that a query cannot have at all.
func (pl *planner) rejectUnsupported(q *rql.Query) {
	if q.Update != nil {
		pl.reject(q.Update.Pos, "a query cannot change documents", "to run the update clause, send the query with PATCH instead of POST")
	}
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

// needsIndex reports whether the document store cannot evaluate q without an index.
func (pl *planner) needsIndex(q *rql.Query) bool {
	return q.From.Kind == rql.Index || len(q.GroupBy) > 0 || q.Where != nil && !pl.isStoreCondition(q.Where) ||
		!pl.isStoreOrder(q.OrderBy) || hasSummaries(q.Select)
}

// isStoreOrder reports whether the document store can produce the order: either none, or by ID.
func (pl *planner) isStoreOrder(items []rql.OrderItem) bool {
	if len(items) != 1 {
		return len(items) == 0
	}
	by, ok := items[0].By.(*rql.Call)
	return ok && pl.isID(by) && items[0].As <= rql.OrderString
}

// planStoreOrder plans an order by clause that isStoreOrder has accepted.
func (pl *planner) planStoreOrder(items []rql.OrderItem) rowOrder {
	switch {
	case len(items) == 0:
		return orderNatural
	case items[0].Desc:
		return orderIDDesc
	}
	return orderIDAsc
}

func (pl *planner) isAlias(v rql.SelectExpr) bool {
	path, ok := v.(*rql.Path)
	return ok && pl.alias != "" && path.Text() == pl.alias
}

// isID reports whether c is id(), or id(alias) with the alias of the from clause.
func (pl *planner) isID(c *rql.Call) bool {
	return c.Name == "id" && (len(c.Args) == 0 || pl.isAlias(c.Args[0]))
}

// Index returns the name of the index that the query names, or "" if the server chooses.
func (p *Plan) Index() string { return p.index }

// Requirements returns the fields and grouping that an index must provide to serve the query. It
// returns nil if the query names its index or needs none.
func (p *Plan) Requirements() *index.Requirements {
	if p.lookup == nil {
		return nil
	}
	return p.lookup.requirements
}

// NeedsIndex reports whether Run must be given an index.
func (p *Plan) NeedsIndex() bool { return p.lookup != nil }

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
	case p.lookup == nil:
		s.WriteString(p.IndexName() + ": " + p.access.String())
		s.WriteString([...]string{"", ", by id", ", by id descending"}[p.order])
	case p.lookup.requirements != nil:
		s.WriteString("an index for " + formatRequirements(p.lookup.requirements) + ": " + p.lookup.String())
	default:
		s.WriteString("index " + p.index + ": " + p.lookup.String())
	}
	if p.limit.present {
		s.WriteString(", from " + strconv.Itoa(p.limit.offset))
	}
	if p.limit.size < allRows {
		s.WriteString(", at most " + strconv.Itoa(p.limit.size))
	}
	if p.includes != nil {
		for i := range p.includes.documents {
			s.WriteString(", including " + p.includes.documents[i].text())
		}
	}
	return s.String()
}
