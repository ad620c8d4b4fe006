package query

import (
	"math"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Page holds the options that a request gives outside the query text: how many rows to skip, the
// maximum number to return, and where to read fields from. A Size of zero returns no rows;
// math.MaxInt returns all of them.
type Page struct {
	Start, Size        int
	FieldSource        FieldSource
	ReturnIndexEntries bool // return the index entry of each match instead of its document
	KeepDuplicates     bool // return every matching index entry of a document, not only the first
	ForceDocuments     bool // return documents even from an index on counters or time series
	RecordsSteps       bool // see Result.Steps
	// SkipTotal allows Result.Total to count only the matches up to the last row that was read.
	SkipTotal bool
	// OfficialClient selects the form of rows that the official clients need: only the results of a
	// select clause are marked as projections, floating-point metadata has a decimal point, and
	// stored decimals are strings.
	OfficialClient bool
	// SeriesAsArray selects the form in which the .NET client streams a row that has only a time series:
	// the metadata first, and then an array of the entries.
	SeriesAsArray bool
	// PlainDecimals keeps stored decimals as numbers, also for an official client.
	PlainDecimals bool
}

// limitClause is the plan of the limit clause. Clients that write a limit clause also send the same
// page in the request, so the offset must not be applied twice. The smaller of the two sizes
// applies.
type limitClause struct {
	present bool // the query has a limit clause, so the request's Page.Start is ignored
	offset  int
	size    int // math.MaxInt if not specified
}

// apply returns the requested page with the limit clause applied.
func (l limitClause) apply(requested Page) Page {
	start := requested.Start
	if l.present {
		start = l.offset
	}
	requested.Start, requested.Size = start, min(l.size, requested.Size)
	return requested
}

func (pl *planner) planLimit(l *rql.Limit) limitClause {
	clause := limitClause{size: math.MaxInt}
	if l == nil {
		return clause
	}
	clause.present = true
	clause.offset = pl.evalCount(l.Offset, 0)
	clause.size = pl.evalCount(l.Size, math.MaxInt)
	return clause
}

// evalCount returns v as a non-negative integer, or fallback if v is null or absent.
func (pl *planner) evalCount(v rql.Value, fallback int) int {
	switch v := v.(type) {
	case *rql.NumberLit:
		n, _ := v.Int64() // validated by the parser
		return int(n)
	case *rql.Param:
		value, err := pl.params.get(v)
		if err != nil {
			pl.fail(err)
			return fallback
		}
		if value.Kind() == jsondoc.Null {
			return fallback
		}
		n, ok := value.Int64()
		if value.Kind() == jsondoc.String { // Web applications pass on the parameters of their URLs.
			digits, err := strconv.ParseUint(value.Str(), 10, 63)
			n, ok = int64(digits), err == nil
		}
		if !ok || n < 0 {
			pl.fail(&ParameterError{Pos: v.Pos, Name: v.Name, Reason: "is not a non-negative integer, as limit and offset require"})
		}
		return int(min(n, math.MaxInt))
	}
	return fallback
}
