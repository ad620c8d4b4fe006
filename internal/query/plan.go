package query

import (
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Plan is a query that can be run: parameters are put in, and everything it asks for can be done.
type Plan struct {
	all        bool    // from @all_docs
	collection string  // as the query writes it; letters' case does not matter
	index      string  // from index; empty for the others
	lookup     *lookup // what an index is asked; nil when the document store answers by itself, as access and order say
	access     access
	order      order
	limits     limits
	includes   *inclusion // nil: nothing
	loads      []loadItem
	filter     *filter
	selection  *selection         // nil: rows stay as they are
	series     map[string]*series // declared time series that scripts may call
	exchange   bool               // compare-exchange values are read
	volatile   bool               // scripts ask for the time or for chance
	told       *told              // what include asks of the search; nil for nothing
	revisions  bool               // of a subscription whose rows are pairs of revisions
	params     jsondoc.Doc
	identity   uint64 // a hash of query and parameters, for the etag
}

// order is the order of the rows.
type order uint8

const (
	orderStored order = iota // as the access yields them
	orderIDUp
	orderIDDown
)

// NewPlan plans q with the values of its parameters: an object, or nil when there are none.
//
// The error is an *InvalidError or a *ParameterError, among others of this package.
func NewPlan(q *rql.Query, params jsondoc.Doc) (*Plan, error) {
	return NewPlanWith(q, params, Outside{})
}

// Outside is what planning looks at besides the query.
type Outside struct {
	Values   Values                                     // for comparisons with cmpxchg(); nil: there are none
	Document func(id string) (jsondoc.Doc, bool, error) // for facets that a document describes; nil: there are none
	Sorter   func(name string) (code string, ok bool)   // for order by custom(…); nil: there are none
	Now      time.Time                                  // for now() and today()
}

// NewPlanWith is NewPlan for queries whose conditions and facets may be stored.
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

// planner holds what planning needs everywhere. The first error sticks.
type planner struct {
	outside Outside
	params  parameters
	alias   string
	loads   []loadItem
	group   *translator // of a query with group by; else nil
	// declarations are the functions and time series of the query, scripts all JavaScript in it, and calls those of its functions in select.
	declarations []rql.Declaration
	scripts      []*rql.Script
	calls        []*rql.Call
	series       map[string]*series // those that are declared, by name, once they are planned
	tagTests     int                // conditions on tags of entries so far
	exchange     bool               // set by what reads compare-exchange values
	told         *told
	lookup       *translator  // of a query that needs an index; else nil
	chance       bool         // set by what comes out otherwise each time
	exchanged    []byte       // values that conditions were given from outside
	related      bool         // set by what reads other things than the row's document
	revisions    bool         // see Plan
	called       []rql.Script // names that JavaScript conditions call, and that the query does not declare
	err          error
}

func (b *planner) fail(err error) {
	if b.err == nil {
		b.err = err
	}
}

// wrong reports what cannot be answered, and what to write instead.
func (b *planner) wrong(at rql.Pos, what, instead string) {
	b.fail(&InvalidError{Pos: at, What: what, Instead: instead})
}

// refuseClauses refuses the clauses of which nothing is supported.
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

// needsIndex reports whether the document store cannot answer the query by itself.
func (b *planner) needsIndex(q *rql.Query) bool {
	return q.From.Kind == rql.Index || len(q.GroupBy) > 0 || q.Where != nil && !b.isDirect(q.Where) || !b.isDirectOrder(q.OrderBy) || hasSummaries(q.Select)
}

// isDirectOrder reports whether the document store has the order: none, or that of ids.
func (b *planner) isDirectOrder(items []rql.OrderItem) bool {
	if len(items) != 1 {
		return len(items) == 0
	}
	by, ok := items[0].By.(*rql.Call)
	return ok && b.isID(by) && items[0].As <= rql.OrderString
}

// planOrder reads what isDirectOrder has let pass.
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

// isID reports whether c is id(), or id(alias) with the alias of from.
func (b *planner) isID(c *rql.Call) bool {
	return c.Name == "id" && (len(c.Args) == 0 || b.isAlias(c.Args[0]))
}

// Index returns the name of the index that the query asks for; empty when it leaves that to the server.
func (p *Plan) Index() string { return p.index }

// Need returns what an index must have to answer; nil when the query names its index, or the document store answers by itself.
func (p *Plan) Need() *index.Need {
	if p.lookup == nil {
		return nil
	}
	return p.lookup.need
}

// NeedsIndex tells whether Run must be given an index.
func (p *Plan) NeedsIndex() bool { return p.lookup != nil }

// IndexName returns what clients are told as the name of the index that answered: "collection/Orders" with the name as the query
// writes it, or "AllDocs".
func (p *Plan) IndexName() string {
	if p.all {
		return "AllDocs"
	}
	return "collection/" + p.collection
}

// HasIncludes says whether the query asks for documents that its rows refer to.
func (r *Result) HasIncludes() bool { return r.plan.includes != nil }

// String describes the plan in one line, for people and tests.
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
