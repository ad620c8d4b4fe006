package rql

// Query is the syntax tree of a query. Absent clauses are nil or empty.
//
// Where selects the documents, usually through an index. Filter is then checked on each document
// that was found, and FilterLimit limits the number of documents that are checked.
type Query struct {
	Declarations []Declaration
	From         From
	GroupBy      []GroupKey
	Where        Condition
	Having       Condition
	OrderBy      []OrderItem
	Load         []LoadItem
	Filter       Condition
	Select       *Select // mutually exclusive with Update
	Update       *Script
	Include      []Include
	Limit        *Limit
	FilterLimit  Value // a NumberLit, NullLit or Param
}

// Declaration is "declare function" with Function set, or "declare timeseries" with TimeSeries set.
type Declaration struct {
	Pos
	Name       string
	Params     []string // parameter names; a function's parameter includes its default value, if any: "limit = 5"
	Function   *Script
	TimeSeries *TimeSeries
}

// SourceKind is the kind of source that a query reads.
type SourceKind uint8

// The kinds of sources.
const (
	Collection SourceKind = iota // From.Name is the collection
	Index                        // From.Name is the index
	AllDocs                      // all documents; From.Name is empty
)

// From is the from clause.
type From struct {
	Pos  // position of the keyword from
	Kind SourceKind
	Name string
	// position of Name
	NameAt Pos
	Filter Condition // the parenthesized condition after the name, used by subscriptions: (Revisions = true)
	Alias  string    // empty if there is none
}

// GroupKey is one key of the group by clause. If Array is true, the whole array at Path is the key.
type GroupKey struct {
	Pos
	Path     *Path
	Array    bool
	Computed Value // set instead of Path for any other expression
}

// OrderType is the sort type of an ordering, given by "as …".
type OrderType uint8

// The sort types. OrderDefault sorts numbers by value, and before strings. OrderString sorts
// numbers by their text.
const (
	OrderDefault OrderType = iota
	OrderString
	OrderLong
	OrderDouble
	OrderAlphaNumeric
)

// NullsOrder specifies where results without a value are sorted.
type NullsOrder uint8

// The orders for nulls. NullsDefault sorts them first in ascending order and last in descending
// order.
const (
	NullsDefault NullsOrder = iota
	NullsFirst
	NullsLast
)

// OrderItem is one ordering. By is not a literal or a parameter.
type OrderItem struct {
	Pos
	By    Value
	As    OrderType
	Desc  bool
	Nulls NullsOrder
}

// LoadItem is one item of the load clause, which makes the document whose ID is stored at Path
// available under Alias. It is written "path as alias", or "path as alias[]" if Array is true. For
// "$id as alias", Path is nil and ID is the parameter that holds the document ID.
//
// The clauses unnest and join also define one alias each, and are items of the same list.
type LoadItem struct {
	Pos
	Kind  LoadKind
	Path  *Path
	ID    *Param
	Alias string
	Array bool

	Series *TimeSeries // set instead of Path for unnest timeseries(…)

	// These fields are set for a join, which has no Path.
	Collection string
	On         Condition
}

// LoadKind is the clause that a LoadItem comes from.
type LoadKind uint8

// The clauses that define aliases.
const (
	Load LoadKind = iota
	Unnest
	Join
	LeftJoin
)

// String returns the keywords of the clause.
func (k LoadKind) String() string { return [...]string{"load", "unnest", "join", "left join"}[k] }

// FirstJoin returns the first join or unnest clause, or nil if there is none.
func (q *Query) FirstJoin() *LoadItem {
	for i := range q.Load {
		if q.Load[i].Kind != Load {
			return &q.Load[i]
		}
	}
	return nil
}

// Select is the select clause: exactly one of All, Object and Items is set.
type Select struct {
	Pos
	Distinct bool
	All      bool    // true for "select *"
	Object   *Script // a JavaScript object literal
	Items    []SelectItem
}

// SelectItem is one item of the select list. Alias is empty if there is none.
type SelectItem struct {
	Pos
	Value SelectExpr
	Alias string
	// IsDoubleQuoted reports that Value is one name in double quotes and has an alias. That is how the
	// .NET client writes a string constant.
	IsDoubleQuoted bool
}

// SelectExpr is the expression of a SelectItem: any Value, a *Facet or a *TimeSeries.
type SelectExpr interface {
	Position() Pos
	selected()
}

// Facet is facet(…), which has four forms. It groups the results by Field, by Ranges over one
// field, or as specified by a setup document, which is a stored document that defines facets. If
// none of Field, Ranges and Setup is set, it has a single bucket for all results. Options is the
// query parameter that holds the facet's options, or nil.
type Facet struct {
	Pos
	Field        *Path
	Ranges       []Condition
	Setup        Value // the ID of the setup document, as in facet(id('facets/x')): a StringLit or Param
	Aggregations []FacetAggregation
	Options      *Param
}

// FacetAggregation is sum(path), min(path), max(path) or avg(path). Func is one of these names.
type FacetAggregation struct {
	Pos
	Func  string
	Path  *Path
	Alias string
}

// Include is one item of the include clause.
type Include interface {
	Position() Pos
	include()
}

// IncludePath includes the documents whose IDs are stored at Path.
type IncludePath struct {
	Pos
	Path *Path
}

// IncludeCounters includes counters of each result or, if Source is not nil, of the document
// referenced at that path. If Names is empty, it includes all counters.
type IncludeCounters struct {
	Pos
	Source *Path
	Names  []Value // StringLit or Param
}

// IncludeTimeSeries includes a range of a time series of each result or, if Source is not nil, of
// the document referenced at that path.
type IncludeTimeSeries struct {
	Pos
	Source *Path
	Name   Value // StringLit, Param, or the *Path of an unquoted name
	Range  IncludeRange
}

// RangeKind is the form in which a time series range is specified.
type RangeKind uint8

// The kinds of ranges.
const (
	RangeAll     RangeKind = iota // no range was specified
	RangeBetween                  // between From and To
	RangeLast                     // counted back from the end of the series
	RangeFirst                    // counted from the start of the series
)

// IncludeRange is the range of an included time series. For RangeBetween, From and To are set, and
// a NullLit is an open end. For RangeLast and RangeFirst, Count is a number of entries, or a number
// of time units if Unit is set.
type IncludeRange struct {
	Kind     RangeKind
	From, To Value
	Count    Value
	Unit     Value
}

// IncludeCompareExchange includes the compare-exchange value whose key is stored at Path.
type IncludeCompareExchange struct {
	Pos
	Path *Path
}

// IncludeRevisions includes revisions of each result. Each of Args either refers to the change
// vectors of the revisions (a Path or Param), or is a date, which selects the revision that was
// current at that time (a StringLit or Param).
type IncludeRevisions struct {
	Pos
	Args []Value
}

// IncludeHighlight includes fragments of Field around the matches. Options may be nil.
type IncludeHighlight struct {
	Pos
	Field          *Path
	FragmentLength Value
	FragmentCount  Value
	Options        *Param
}

// IncludeExplanations includes explanations of the scores. Options may be nil.
type IncludeExplanations struct {
	Pos
	Options *Param
}

// IncludeTimings includes the duration of each step of the query.
type IncludeTimings struct{ Pos }

func (*IncludePath) include()            {}
func (*IncludeCounters) include()        {}
func (*IncludeTimeSeries) include()      {}
func (*IncludeCompareExchange) include() {}
func (*IncludeRevisions) include()       {}
func (*IncludeHighlight) include()       {}
func (*IncludeExplanations) include()    {}
func (*IncludeTimings) include()         {}

// Limit combines the limit and offset clauses. Offset and Size are each a non-negative NumberLit, a
// NullLit or a Param, or nil if not specified.
type Limit struct {
	Pos
	Offset, Size Value
}
