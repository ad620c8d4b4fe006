package rql

// TimeSeries is a query over one time series. It is the body of timeseries(…) in select, and of
// declare timeseries.
type TimeSeries struct {
	Pos
	Source *Path // one or two segments: HeartRate, or u.HeartRate with an alias
	Range  TimeRange
	// TagAlias is the name given by "load Tag as …", or empty. That clause treats the tag of each
	// entry as a document ID, and makes the document available under this name.
	TagAlias string
	Where    Condition // may refer to Value, Values[n], Tag, Timestamp and the name in TagAlias
	GroupBy  *TimeGroup
	Select   []TimeAggregate
	// Scale is a factor by which every value is multiplied, or nil.
	Scale *NumberLit
	// Offset is the offset from UTC of the time zone for grouping and for the results, such as
	// '03:00', or nil. It has nothing to do with paging.
	Offset Value
}

// TimeRange is the part of the series that is read: RangeBetween uses From and To, RangeLast and
// RangeFirst use Span.
type TimeRange struct {
	Kind     RangeKind
	From, To Value
	Span     Span
}

// TimeUnit is a unit of time. Months, quarters and years follow the calendar.
type TimeUnit uint8

// The units.
const (
	Millisecond TimeUnit = iota
	Second
	Minute
	Hour
	Day
	Month
	Quarter
	Year
)

var unitNames = [...]string{"millisecond", "second", "minute", "hour", "day", "month", "quarter", "year"}

// String returns the unit in the singular: "hour".
func (u TimeUnit) String() string { return unitNames[u] }

// Span is a duration of Count units, such as 7 days. Count is at least 1.
type Span struct {
	Pos
	Count int
	Unit  TimeUnit
}

// Interpolation is a method of computing values for the buckets of a TimeGroup that have no
// entries.
type Interpolation uint8

// The interpolation methods.
const (
	InterpolationNone Interpolation = iota
	InterpolationLinear
	InterpolationNearest
	InterpolationLast
	InterpolationNext
)

var interpolationNames = [...]string{"", "linear", "nearest", "last", "next"}

// String returns the method's keyword, or "" for InterpolationNone.
func (i Interpolation) String() string { return interpolationNames[i] }

// TimeGroup is the group by clause of a time series query. Entries are grouped into buckets of
// length Span. If By is not nil, each bucket is grouped further by the entries' tags (By is the
// path "tag"), or by a field of the document whose ID is the tag (see TimeSeries.TagAlias).
type TimeGroup struct {
	Pos
	Span          Span
	By            *Path
	Interpolation Interpolation
}

// TimeFunc is an aggregate function over the entries of a bucket.
type TimeFunc uint8

// The aggregates.
const (
	TimeMin TimeFunc = iota
	TimeMax
	TimeSum
	TimeAverage
	TimeFirst
	TimeLast
	TimeCount
	TimeSlope
	TimeStandardDeviation
	TimePercentile
)

var timeFuncNames = [...]string{"min", "max", "sum", "average", "first", "last", "count", "slope", "standardDeviation", "percentile"}

// String returns the function's name in RQL.
func (f TimeFunc) String() string { return timeFuncNames[f] }

// TimeAggregate is one item of a time-series select. Percentile is set for TimePercentile only.
type TimeAggregate struct {
	Pos
	Func       TimeFunc
	Percentile *NumberLit
}
