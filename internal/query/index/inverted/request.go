package inverted

import (
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/geo"
)

// SortType specifies what an Order sorts by.
type SortType uint8

// Sort types.
const (
	ByText SortType = iota // by text, including the text of numbers
	ByLong                 // by number, ignoring the fraction
	ByDouble
	ByAlphaNumeric // by text, with runs of digits compared as numbers
	ByScore        // by descending score
	ByRandom       // pseudo-random; the same for the same Seed
	ByDistance     // by distance from Latitude and Longitude
	ByID           // by document ID
	ByKey          // by the key that Key computes from the value
	ByValue        // numbers by value, followed by all other values by text
)

// Nulls specifies where rows without a value are sorted.
type Nulls uint8

// Positions of rows without a value.
const (
	NullsDefault Nulls = iota // first, or last if Descending is set
	NullsFirst
	NullsLast
)

// Order is one criterion for sorting rows. By default, rows without a value come first, and
// Descending reverses the whole order.
//
// Seed applies only to ByRandom, and Key only to ByKey. Latitude, Longitude, Miles and RoundTo
// apply only to ByDistance; distances are in kilometers unless Miles is set.
type Order struct {
	Nulls      Nulls
	By         SortType
	Field      string // unused for ByScore, ByRandom and ByID
	Descending bool
	Seed       string
	Latitude   float64
	Longitude  float64
	Shape      *geo.Shape // if set, its center on the Earth replaces Latitude and Longitude unless the field is Cartesian
	Miles      bool
	RoundTo    float64 // distances are rounded down to a multiple of this before comparing; 0 disables rounding
	Key        SortKeyFunc
}

// SortKeyFunc appends to dst a key that sorts bytewise in the desired order. value is the JSON text
// of a value as the index compares it. An error aborts the search.
type SortKeyFunc func(dst, value []byte) ([]byte, error)

// Request describes a search.
type Request struct {
	Query Query
	// Order lists the sort criteria in order of precedence. If it is empty, the rows are sorted by
	// score if Query gives scores or the index has boosts, and their order is otherwise
	// unspecified.
	Order []Order
	// KeepDuplicates returns a document once for each of its matching rows, rather than only for
	// the first.
	KeepDuplicates bool
	// SkipTotal allows Result.Total to be UnknownTotal, if that makes the search cheaper.
	SkipTotal bool
	// ExpectedHits is the number of hits that the caller will probably take, or 0 if unknown. It
	// speeds up finding that many top hits, but does not limit the result.
	ExpectedHits int
	// TermsMax limits the number of terms that the search scans; each lookup of a term or a row
	// counts as 16. Zero means the constant TermsMax. A search that exceeds the limit fails with a
	// *BudgetError.
	TermsMax int
	// Memory, if not nil, grows by what the Result retains. Sorts and facets use the account of the
	// context, and release their memory themselves.
	Memory *memory.Reservation
}

// Hit is one matching row.
type Hit struct {
	Row uint64 // identifies the row within its snapshot, for Reader.Stored
	ID  string // lowercase document ID
	// Score is 1 if the search computes no scores.
	Score    float64
	Distance float64   // for the first ByDistance order, in its unit; infinite if the row has no location
	Location geo.Point // the point of the row to which Distance was measured
}
