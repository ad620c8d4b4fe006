package rql

// Condition is a node of a where or filter clause: one of the types in this file, or a
// *ScriptCondition. Parentheses have no node; the shape of the tree expresses the grouping. The
// conditions that are nested in another one are called its terms. Only the terms of a Search are
// words instead.
type Condition interface {
	Position() Pos
	condition()
}

// Or is true if any of its terms is true. It has at least two.
type Or struct {
	Pos
	Terms []Condition
}

// And is true if all of its terms are true. It has at least two.
type And struct {
	Pos
	Terms []Condition
}

// Not is true if Term is false.
type Not struct {
	Pos
	Term Condition
}

// Constant is true or false.
type Constant struct {
	Pos
	Value bool
}

// CompareOp is a comparison operator.
type CompareOp uint8

// The comparison operators. == parses as Equal, and <> as NotEqual.
const (
	Equal CompareOp = iota
	NotEqual
	Less
	LessOrEqual
	Greater
	GreaterOrEqual
)

var compareSigns = [...]string{"=", "!=", "<", "<=", ">", ">="}

// String returns the operator as it is written.
func (op CompareOp) String() string { return compareSigns[op] }

// Compare is Left Op Right.
type Compare struct {
	Pos
	Left  Value
	Op    CompareOp
	Right Value
}

// Between matches values from Low to High, inclusive.
type Between struct {
	Pos
	Operand   Value
	Low, High Value
}

// In is "Operand in (List)", which matches if Operand has any of the listed values. If All is true,
// it is "Operand all in (List)", which matches if Operand has each of them. A parameter in List
// whose value is an array is expanded to its items.
type In struct {
	Pos
	Operand Value
	All     bool
	List    []Value
}

// MatchFunc is a function that tests a field against a string.
type MatchFunc uint8

// The functions of Match.
const (
	StartsWith MatchFunc = iota
	EndsWith
	Lucene
	Regex
	Like // written as an operator
)

var matchNames = [...]string{"startsWith", "endsWith", "lucene", "regex", "like"}

// String returns the function's name in RQL.
func (f MatchFunc) String() string { return matchNames[f] }

// Match is startsWith(field, text), endsWith, lucene or regex, or "field like text".
type Match struct {
	Pos
	Func  MatchFunc
	Field Value
	Text  Value
}

// SearchOperator joins the terms of a search.
type SearchOperator uint8

// The operators of Search. SearchDefault means that the query names no operator, and acts like
// SearchOr.
const (
	SearchDefault SearchOperator = iota
	SearchOr
	SearchAnd
)

var searchOperators = [...]string{"", "or", "and"}

// String returns the keyword of the operator, or "" for SearchDefault.
func (o SearchOperator) String() string { return searchOperators[o] }

// Search is search(field, terms, operator), a full-text search. Terms holds the words to search
// for.
type Search struct {
	Pos
	Field    *Path
	Terms    Value
	Operator SearchOperator
}

// Exists is exists(field).
type Exists struct {
	Pos
	Field *Path
}

// IsNull is "Operand is null", which also matches if Operand is missing.
type IsNull struct {
	Pos
	Operand Value
}

// AnyItem is "any(Array as Alias where Where)". It matches if one item satisfies the whole condition.
type AnyItem struct {
	Pos
	Array *Path
	Alias string
	Where Condition
}

// Exact is exact(condition), which makes all comparisons inside it case-sensitive.
type Exact struct {
	Pos
	Term Condition
}

// Boost is boost(condition, factor), which multiplies the score of the condition's matches by
// Factor.
type Boost struct {
	Pos
	Term   Condition
	Factor Value
}

// When is when(test, condition). Term applies only if Test, a condition on parameters, is true.
// Otherwise the When drops out of the operator around it.
type When struct {
	Pos
	Test, Term Condition
}

// Fuzzy is fuzzy(field = value, similarity), which matches strings that are similar to the value.
// Factor is the minimum similarity, where 1 means equal.
type Fuzzy struct {
	Pos
	Term   *Compare
	Factor Value
}

// Proximity is proximity(search(field, terms), distance). It matches if one string contains all the
// terms, with at most Distance other words between them.
type Proximity struct {
	Pos
	Term     *Search
	Distance Value
}

// Intersect is intersect(condition, condition, …). It matches a document if each condition matches
// at least one of the document's index entries. Unlike for And, these may be different entries.
type Intersect struct {
	Pos
	Terms []Condition
}

// MoreLikeThis is moreLikeThis(condition or $document, options). It matches documents that are
// similar to an example, which the condition Term selects or the parameter Document holds. Exactly
// one of the two is set. Options may be nil.
type MoreLikeThis struct {
	Pos
	Term     Condition
	Document *Param
	Options  Value
}

// SpatialFunc is the relation that Spatial tests.
type SpatialFunc uint8

// The spatial relations.
const (
	Within SpatialFunc = iota
	Contains
	Intersects
	Disjoint
)

var spatialNames = [...]string{"spatial.within", "spatial.contains", "spatial.intersects", "spatial.disjoint"}

// String returns the function's name in RQL.
func (f SpatialFunc) String() string { return spatialNames[f] }

// Spatial is spatial.within(field, shape, error) or another spatial relation.
//
// Field is a *Path, or a *Call of spatial.point or spatial.wkt whose arguments are paths; the tree
// is the same whether or not the call was quoted. Shape is a *Call of spatial.circle, spatial.wkt
// or spatial.point whose arguments are values. Error is not a Go error but the optional third
// argument, the tolerated distance error; it may be nil.
type Spatial struct {
	Pos
	Func  SpatialFunc
	Field Value
	Shape *Call
	Error Value
}

// CallCondition is a call of a declared function, used as a condition.
type CallCondition struct {
	Pos
	Call *Call
}

func (*Or) condition()            {}
func (*And) condition()           {}
func (*Not) condition()           {}
func (*Constant) condition()      {}
func (*Compare) condition()       {}
func (*Between) condition()       {}
func (*In) condition()            {}
func (*Match) condition()         {}
func (*Search) condition()        {}
func (*Exists) condition()        {}
func (*Exact) condition()         {}
func (*Boost) condition()         {}
func (*When) condition()          {}
func (*Fuzzy) condition()         {}
func (*Proximity) condition()     {}
func (*Intersect) condition()     {}
func (*MoreLikeThis) condition()  {}
func (*Spatial) condition()       {}
func (*CallCondition) condition() {}
func (*IsNull) condition()        {}
func (*AnyItem) condition()       {}
