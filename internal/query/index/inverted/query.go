package inverted

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/embedding"
)

// FieldID is an implicit field of every row, which holds the ID of its document as a string.
const FieldID = "id()"

// Query is a condition on rows. Fields are named as in the index, and values compare as
// docs/reference/query-semantics.md specifies.
//
// The types in this file are the only queries that a Reader can evaluate. Their struct fields named
// Term and Terms hold the operands of a compound query, not terms of the index.
type Query interface{ query() }

// All matches every row.
type All struct{}

// None matches no row.
type None struct{}

// And matches the rows that match all of Terms. If Terms is empty, it is equivalent to All.
type And struct{ Terms []Query }

// Or matches the rows that match any of Terms. If Terms is empty, it is equivalent to None.
type Or struct{ Terms []Query }

// Not matches the rows that do not match Term.
type Not struct{ Term Query }

// Equal matches the rows that have Value in Field. An array in Value is compared by its JSON text,
// and so does not match an indexed array, whose items are separate values.
type Equal struct {
	Field string
	Value jsondoc.Value
}

// Range matches the rows that have a value within the bounds. A nil or null bound leaves that side
// unbounded. The bounds must both be numbers or both be strings.
type Range struct {
	Field         string
	Low, High     *jsondoc.Value
	LowExclusive  bool // Low itself is excluded
	HighExclusive bool
}

// Exists matches the rows that have any value in Field, including null and an empty array.
type Exists struct{ Field string }

// Pattern is the kind of a Match.
type Pattern uint8

// Kinds of patterns.
const (
	Prefix Pattern = iota
	Suffix
	Infix
	Regex // RE2 syntax, unanchored
)

// Match matches the rows with a value in Field whose text matches the pattern.
type Match struct {
	Field   string
	Pattern Pattern
	Text    string
}

// Search is a full-text query. It matches the rows whose Field contains the words that the field's
// analyzer produces from Text.
type Search struct {
	Field    string
	Text     string
	AllWords bool // require all words rather than any
}

// Proximity is a Search that requires its words as a phrase in one value, with a slop of Distance;
// see text.PhraseMatcher.
type Proximity struct {
	Search   Search
	Distance int
	// AsLucene counts positions as RavenDB's Lucene does: the values of an array follow each other, and
	// a stop word of the default analyzer leaves no gap.
	AsLucene bool
}

// SharedTerm is a term that rows may share with a given document. It matches like Equal, and scores
// by the similarity to that document; see similarity.go.
type SharedTerm struct{ Equal }

// Fuzzy matches the rows with a term in Field that is spelled similarly to Text. A Similarity of 1
// accepts only the same text, and 0 accepts anything.
type Fuzzy struct {
	Field      string
	Text       string
	Similarity float64
}

// Relation is the spatial relation between an indexed shape and the query shape.
type Relation uint8

// Spatial relations.
const (
	Within     Relation = iota // the indexed shape is entirely within the query shape
	Contains                   // the indexed shape contains the entire query shape
	Intersects                 // the shapes have a point in common
	Disjoint                   // none of the row's shapes intersects the query shape
)

// Unit is a unit of distance.
type Unit uint8

// Units of distance. They do not apply to a Cartesian plane.
const (
	UnitDefault Unit = iota // kilometers, unless the field's options specify miles
	Kilometers
	Miles
)

// Spatial matches the rows with a shape in Field that has the given relation to the query shape.
// The query shape is given by the WKT field or, if that is empty, is the circle of Radius around
// Latitude and Longitude.
type Spatial struct {
	Field               string
	Relation            Relation
	WKT                 string
	Latitude, Longitude float64
	Radius              float64
	Unit                Unit // applies to Radius and to circles in WKT
}

// Nearest matches, for each of Vectors, the K documents whose vectors in Field are most similar to
// it. It chooses among the rows that match the enclosing And queries.
type Nearest struct {
	Field             string
	Vectors           []embedding.Vector // with the type and dimensions of the field; see Reader.VectorField
	K                 int
	MinimumSimilarity float64
	Effort            float64 // see vector.Request
	Exact             bool
}

// Intersect matches the rows of the documents that have a matching row for each of Terms.
type Intersect struct{ Terms []Query }

// Boost multiplies the scores of Term by Factor.
type Boost struct {
	Term   Query
	Factor float64
}

// IDs matches the rows of the given documents.
type IDs struct{ IDs []string }

// hasTerm matches the rows that have exactly the given term. Searches use it for parts of a query.
type hasTerm struct {
	field *Field
	term  []byte
}

func (scoredRows) query() {}
func (Nearest) query()    {}
func (hasTerm) query()    {}
func (All) query()        {}
func (None) query()       {}
func (And) query()        {}
func (Or) query()         {}
func (Not) query()        {}
func (Equal) query()      {}
func (Range) query()      {}
func (Exists) query()     {}
func (Match) query()      {}
func (Search) query()     {}
func (Proximity) query()  {}
func (Fuzzy) query()      {}
func (Intersect) query()  {}
func (Boost) query()      {}
func (IDs) query()        {}
func (Spatial) query()    {}
