package query

import (
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Plan is an executable query: its parameters are bound and all of its clauses are validated.
type Plan struct {
	all        bool    // from @all_docs
	collection string  // as written in the query; case-insensitive
	index      string  // the name in "from index"; otherwise empty
	lookup     *lookup // the index query; nil if the document store finds the rows by access and order
	access     access
	order      order
	limits     limits
	includes   *inclusion // nil without an include clause
	loads      []loadItem
	filter     *filter
	selection  *selection         // nil if rows are returned unchanged
	series     map[string]*series // declared time series that scripts may call
	exchange   bool               // the query reads compare-exchange values
	volatile   bool               // the result depends on the time or on random numbers
	told       *told              // highlights, explanations and timings; nil if none are requested
	revisions  bool               // for a subscription whose rows are pairs of revisions
	params     jsondoc.Doc
	identity   uint64 // hash of the query and its parameters, for the etag
}

// rowOrder is the order of the rows of a query that uses no index.
type order uint8

const (
	orderStored order = iota // the natural order of the access path
	orderIDUp
	orderIDDown
)

// NewPlan plans q. params is a JSON object with the values of the query parameters, or nil.
//
// The error is an *InvalidError, a *ParameterError, or another error type of this package.
func NewPlan(q *rql.Query, params jsondoc.Doc) (*Plan, error) {
	return NewPlanWith(q, params, Outside{})
}

// PlanEnv gives the planner access to data outside the query.
type Outside struct {
	// for comparisons with cmpxchg(); nil means there are no values
	Values   Values
	Document func(id string) (jsondoc.Doc, bool, error) // loads facet setup documents; nil means there are none
	// finds sorters for order by custom(…); nil means there are none
	Sorter func(name string) (code string, ok bool)
	Now    time.Time // for now() and today()
}

// NewPlanWith is like NewPlan for queries that may depend on the data in env.
func NewPlanWith(q *rql.Query, params jsondoc.Doc, outside Outside) (*Plan, error) {
	b := planner{outside: outside, params: parameters{params}, alias: q.From.Alias, declarations: q.Declarations, scripts: scriptsOf(q)}
	b.refuseClauses(q)
	p := &Plan{params: params}
	b.planFrom(&q.From, p)
	p.loads = b.planLoad(q.Load)
	if b.needsIndex(q) {
		p.lookup = b.planLookup(q)
	} else {
		p.access = b.planWhere(q.Where)
		p.order = b.planOrder(q.OrderBy)
	}
	p.filter = b.planFilter(q.Filter, q.FilterLimit)
	if !hasSummaries(q.Select) {
		p.selection = b.planSelect(q.Select)
	}
	p.includes = b.planIncludes(q.Include)
	p.told = b.told
	p.limits = b.planLimit(q.Limit)
	p.exchange, p.series = b.exchange, b.series
	p.volatile = b.chance || b.mentions("Date()") || b.mentions("Date.now") || b.mentions("Math.random")
	if b.err != nil {
		return nil, b.err
	}
	p.identity = identity(q, params, b.exchanged)
	return p, nil
}

// planner holds the state shared by all steps of planning. It keeps only the first error.
type planner struct {
	outside Outside
	params  parameters
	alias   string
	loads   []loadItem
	group   *translator // set for a query with group by
	// declarations holds the functions and time series that the query declares, scripts holds all
	// of its JavaScript, and calls holds the calls of declared functions in select.
	declarations []rql.Declaration
	scripts      []*rql.Script
	calls        []*rql.Call
	series       map[string]*series // declared time series that have been planned, by name
	tagTests     int                // number of conditions on time series tags so far
	exchange     bool               // set by any clause that reads compare-exchange values
	told         *told
	lookup       *translator  // set for a query that needs an index
	chance       bool         // set by any clause whose result differs between runs
	exchanged    []byte       // values from env that were bound into the plan
	related      bool         // set by any clause that reads more than the row's document
	revisions    bool         // see Plan.revisions
	called       []rql.Script // functions that JavaScript conditions call and the query does not declare
	err          error
}

func (b *planner) fail(err error) {
	if b.err == nil {
		b.err = err
	}
}

// reject records an *InvalidError that says what is wrong and what to write instead.
func (b *planner) wrong(at rql.Pos, what, instead string) {
	b.fail(&InvalidError{Pos: at, What: what, Instead: instead})
}

// rejectUnsupported rejects clauses that a query cannot have at all.
func (b *planner) refuseClauses(q *rql.Query) {
	if q.Update != nil {
		b.wrong(q.Update.Pos, "a query cannot change documents", "to run the update clause, send the query with PATCH instead of POST")
	}
}

func (b *planner) planFrom(f *rql.From, p *Plan) {
	if f.Filter != nil {
		b.wrong(f.Filter.Position(), "parentheses after the collection are only for subscriptions", "in a query, put conditions after where")
	}
	p.all = f.Kind == rql.AllDocs
	if f.Kind == rql.Index {
		p.index = f.Name
	} else {
		p.collection = f.Name
	}
}

// needsIndex reports whether the document store cannot evaluate q without an index.
func (b *planner) needsIndex(q *rql.Query) bool {
	return q.From.Kind == rql.Index || len(q.GroupBy) > 0 || q.Where != nil && !b.isDirect(q.Where) || !b.isDirectOrder(q.OrderBy) || hasSummaries(q.Select)
}

// isStoreOrder reports whether the document store can produce the order: either none, or by ID.
func (b *planner) isDirectOrder(items []rql.OrderItem) bool {
	if len(items) != 1 {
		return len(items) == 0
	}
	by, ok := items[0].By.(*rql.Call)
	return ok && b.isID(by) && items[0].As <= rql.OrderString
}

// planOrder plans an order by clause that isStoreOrder has accepted.
func (b *planner) planOrder(items []rql.OrderItem) order {
	switch {
	case len(items) == 0:
		return orderStored
	case items[0].Desc:
		return orderIDDown
	}
	return orderIDUp
}

func (b *planner) isAlias(v rql.Selected) bool {
	path, ok := v.(*rql.Path)
	return ok && b.alias != "" && path.Text() == b.alias
}

// isID reports whether c is id(), or id(alias) with the alias of the from clause.
func (b *planner) isID(c *rql.Call) bool {
	return c.Name == "id" && (len(c.Args) == 0 || b.isAlias(c.Args[0]))
}

// Index returns the name of the index that the query names, or "" if the server chooses.
func (p *Plan) Index() string { return p.index }

// Requirements returns what an index must provide to serve the query. It returns nil if the query
// names its index or needs none.
func (p *Plan) Need() *index.Need {
	if p.lookup == nil {
		return nil
	}
	return p.lookup.need
}

// NeedsIndex reports whether Run must be given an index.
func (p *Plan) NeedsIndex() bool { return p.lookup != nil }

// IndexName returns the index name that is reported to clients for a query without an index:
// "AllDocs", or "collection/Orders" with the collection as written in the query.
func (p *Plan) IndexName() string {
	if p.all {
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
	case p.lookup.need != nil:
		s.WriteString("an index for " + needText(p.lookup.need) + ": " + p.lookup.String())
	default:
		s.WriteString("index " + p.index + ": " + p.lookup.String())
	}
	if p.limits.given {
		s.WriteString(", from " + strconv.Itoa(p.limits.offset))
	}
	if p.limits.size < allRows {
		s.WriteString(", at most " + strconv.Itoa(p.limits.size))
	}
	if p.includes != nil {
		for i := range p.includes.documents {
			s.WriteString(", including " + p.includes.documents[i].text())
		}
	}
	return s.String()
}
