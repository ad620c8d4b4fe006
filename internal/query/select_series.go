package query

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// seriesPlan is the plan of a query over one time series: the body of timeseries(…) or declare
// timeseries.
type seriesPlan struct {
	pos       rql.Pos
	from      seriesSource
	name      string
	timeRange seriesRange
	where     seriesPredicate
	query     timeseries.Query
	raw       bool // return the raw entries, without aggregation
	// the group by field in the document that the tag names; if nil, query.ByTag groups by the tag
	// itself
	groupBy    fieldpath.Path
	utcOffset  timeseries.Instant // UTC offset added to the reported times
	zoneSuffix string             // replaces the Z of the reported times, unless it is empty
}

// seriesSource identifies the document that owns a series: an alias of the query, or an argument of
// a declared time series.
type seriesSource struct {
	slot     int // of the document; used if argument is -1
	argument int // index of the argument; -1 for none
}

// seriesRange is the part of the series that is read.
type seriesRange struct {
	kind     rql.RangeKind
	from, to seriesBound
	length   rql.Span
}

// seriesBound is one end of a range. It is a constant instant, an argument, a field of the row, or
// a field of the document that an argument names.
type seriesBound struct {
	at       timeseries.Instant
	argument int    // index of the argument; -1 for none
	field    *field // nil for none
}

// planSeries plans t. params holds the parameter names of a declared time series.
func (pl *planner) planSeries(t *rql.TimeSeries, params []string) *seriesPlan {
	pl.readsRelated = true
	s := &seriesPlan{pos: t.Position(), raw: t.GroupBy == nil && len(t.Select) == 0}
	pl.resolveSeriesSource(t.Source, params, s)
	s.timeRange = seriesRange{kind: t.Range.Kind, length: t.Range.Span}
	if t.Range.Kind == rql.RangeBetween {
		s.timeRange.from = pl.planSeriesBound(t.Range.From, params, timeseries.InstantMin)
		s.timeRange.to = pl.planSeriesBound(t.Range.To, params, timeseries.InstantMax)
	}
	s.where = pl.planSeriesWhere(t.Where, t.TagAlias)
	s.query.Scale = 1
	if t.Scale != nil {
		s.query.Scale, _ = t.Scale.Float64()
	}
	if t.Offset != nil {
		s.utcOffset = pl.evalUTCOffset(t.Offset)
	}
	pl.planSeriesGroup(t, s)
	s.query.Measures = seriesMeasures(t)
	return s
}

// resolveSeriesSource sets the name and the owner of the series that p names. A bare name, such as
// HeartRate, belongs to the first argument of a declared time series, if there is one, or else to
// the row. A qualified name, such as u.HeartRate, belongs to the document that u denotes.
func (pl *planner) resolveSeriesSource(p *rql.Path, params []string, s *seriesPlan) {
	s.from.argument = -1
	s.name = p.Segments[len(p.Segments)-1].Name
	if len(p.Segments) == 1 {
		if len(params) > 0 {
			s.from.argument = 0
		}
		return
	}
	owner := p.Segments[0].Name
	for i, name := range params {
		if name == owner {
			s.from.argument = i
			return
		}
	}
	if f, ok := pl.scope.BindAlias(owner); ok {
		s.from.slot = f.Slot
		return
	}
	pl.reject(p.Pos, quote(owner)+" is not a known alias",
		"write from HeartRate, or qualify it with a from or load alias; put names with dots in quotes")
}

func (pl *planner) planSeriesBound(v rql.Value, params []string, fallback timeseries.Instant) seriesBound {
	p, ok := v.(*rql.Path)
	if !ok {
		return seriesBound{at: pl.evalInstant(v, fallback), argument: -1}
	}
	owner := p.Segments[0].Name
	if i := slices.Index(params, owner); i >= 0 {
		bound := seriesBound{argument: i}
		if len(p.Segments) > 1 {
			bound.field = &field{(&binding.Scope{Alias: owner}).Bind(p, binding.Output)}
		}
		return bound
	}
	if _, ok := pl.scope.BindAlias(owner); ok && len(p.Segments) > 1 {
		return seriesBound{argument: -1, field: new(pl.resolveField(p))}
	}
	return seriesBound{at: pl.evalInstant(v, fallback), argument: -1}
}

// evalInstant is like evalTime, but rounds down to the millisecond.
func (pl *planner) evalInstant(v rql.Value, fallback timeseries.Instant) timeseries.Instant {
	return timeseries.InstantOf(pl.evalTime(v, fallback.Time()))
}

// evalTime parses a date literal or parameter. It returns fallback for null.
func (pl *planner) evalTime(v rql.Value, fallback time.Time) time.Time {
	text := ""
	switch v := v.(type) {
	case *rql.NullLit:
		return fallback
	case *rql.StringLit:
		text = v.Text
	case *rql.Param:
		value, err := pl.params.get(v)
		if err != nil {
			pl.fail(err)
			return fallback
		}
		if value.IsNull() {
			return fallback
		}
		text = value.Str()
	}
	at, err := timestamp.ParseDate(text)
	if err != nil {
		pl.reject(v.Position(), rql.FormatValue(v)+" is not a valid date", "write one as '2024-03-01T10:00:00Z'")
		return fallback
	}
	return at
}

// evalUTCOffset parses a UTC offset such as '03:00' or '-05:30:00'.
func (pl *planner) evalUTCOffset(v rql.Value) timeseries.Instant {
	text := pl.stringOperand(v).text
	bare, negative := strings.CutPrefix(strings.TrimPrefix(text, "+"), "-")
	if strings.Count(bare, ":") == 1 {
		bare += ":00"
	}
	shift, ok := timespan.Parse(bare)
	if !ok && strings.Trim(bare, "0:") != "" && pl.err == nil {
		pl.reject(v.Position(), quote(text)+" is not a valid time offset", "write hours and minutes: '03:00'")
	}
	if negative {
		shift = -shift
	}
	return timeseries.Instant(shift / time.Millisecond)
}

func (pl *planner) planSeriesGroup(t *rql.TimeSeries, s *seriesPlan) {
	g := t.GroupBy
	if g == nil {
		return
	}
	s.query.Frame = seriesFrame(g.Span)
	// both enums have the order none, linear, nearest, last, next
	s.query.Fill = timeseries.Fill(g.Interpolation)
	if g.By == nil {
		return
	}
	s.query.ByTag = true
	names := g.By.Segments
	switch {
	case len(names) == 1 && strings.EqualFold(names[0].Name, "tag"):
	case t.TagAlias != "" && len(names) > 1 && names[0].Name == t.TagAlias:
		for _, n := range names[1:] {
			s.groupBy = append(s.groupBy, fieldpath.Step{Name: n.Name, EachItem: n.Array})
		}
	default:
		pl.reject(g.By.Pos, "entries cannot be grouped by "+g.By.Text(),
			"group by the tag, or by a field of its document after load Tag as …")
	}
}

var millisPerUnit = [...]int64{rql.Millisecond: 1, rql.Second: 1000, rql.Minute: 60_000, rql.Hour: 3_600_000, rql.Day: 86_400_000}

var monthsPerUnit = [...]int{rql.Month: 1, rql.Quarter: 3, rql.Year: 12}

func seriesFrame(s rql.Span) timeseries.Frame {
	if s.Unit >= rql.Month {
		return timeseries.Frame{Months: s.Count * monthsPerUnit[s.Unit]}
	}
	return timeseries.Frame{Millis: int64(s.Count) * millisPerUnit[s.Unit]}
}

// addSpan moves an instant by span: to a later time if forward is set, and to an earlier time
// otherwise. The result is limited to the range of a timeseries.Instant.
func addSpan(at timeseries.Instant, span rql.Span, forward bool) timeseries.Instant {
	frame := seriesFrame(span)
	if forward {
		frame.Millis, frame.Months = -frame.Millis, -frame.Months
	}
	if frame.Months != 0 {
		months := max(math.MinInt32, min(math.MaxInt32, frame.Months))
		at = timeseries.TimeValue{Value: int32(months), Unit: timeseries.UnitMonth}.Before(at)
	}
	return max(timeseries.InstantMin, min(timeseries.InstantMax, at-timeseries.Instant(frame.Millis)))
}

// measureKinds maps the aggregate functions of RQL to the measures of package timeseries.
var measureKinds = [...]timeseries.MeasureKind{
	rql.TimeMin: timeseries.Min, rql.TimeMax: timeseries.Max, rql.TimeSum: timeseries.Total, rql.TimeAverage: timeseries.Average,
	rql.TimeFirst: timeseries.First, rql.TimeLast: timeseries.Last, rql.TimeCount: timeseries.Count, rql.TimeSlope: timeseries.Slope,
	rql.TimeStandardDeviation: timeseries.StandardDeviation, rql.TimePercentile: timeseries.Percentile,
}

// seriesMeasures returns the aggregates to compute for each bucket. Without select, these are all
// aggregates that can also be computed from rollups. It omits count(): every bucket has counts.
func seriesMeasures(t *rql.TimeSeries) []timeseries.Measure {
	if len(t.Select) == 0 {
		return []timeseries.Measure{
			{Kind: timeseries.Min},
			{Kind: timeseries.Max},
			{Kind: timeseries.First},
			{Kind: timeseries.Last},
			{Kind: timeseries.Average},
			{Kind: timeseries.Total},
		}
	}
	var list []timeseries.Measure
	for _, a := range t.Select {
		m := timeseries.Measure{Kind: measureKinds[a.Func]}
		if a.Percentile != nil {
			m.Percent, _ = a.Percentile.Float64()
		}
		if a.Func != rql.TimeCount {
			list = append(list, m)
		}
	}
	return list
}

// seriesCall is a column that holds a time series result: timeseries(…), or a call of a declared
// time series with its arguments.
type seriesCall struct {
	series    *seriesPlan
	args      []field
	constants []constant // parallel to args; set for the arguments that are constants
}

func (pl *planner) planSeriesCall(c *rql.Call, d *rql.Declaration) *seriesCall {
	call := &seriesCall{series: pl.planDeclaredSeries(d)}
	if len(c.Args) > len(d.Params) {
		pl.reject(c.Args[len(d.Params)].Position(), d.Name+"() has too many arguments", "")
	}
	for _, arg := range c.Args {
		if path, ok := arg.(*rql.Path); ok {
			call.args, call.constants = append(call.args, pl.resolveField(path)), append(call.constants, nil)
			continue
		}
		call.args, call.constants = append(call.args, field{}), append(call.constants, pl.constant(arg))
	}
	return call
}

// planDeclaredSeries plans a declared time series once.
func (pl *planner) planDeclaredSeries(d *rql.Declaration) *seriesPlan {
	if s, ok := pl.series[d.Name]; ok {
		return s
	}
	if pl.series == nil {
		pl.series = map[string]*seriesPlan{}
	}
	s := pl.planSeries(d.TimeSeries, d.Params)
	pl.series[d.Name] = s
	return s
}

func (c *seriesCall) append(dst []byte, p *projector) ([]byte, bool, error) {
	args := make([]jsondoc.Doc, len(c.args))
	for i := range args {
		text := []byte(c.constants[i])
		if text == nil {
			text = []byte("null")
			if f := &c.args[i]; f.IsWholeDocument() {
				text = jsondoc.AppendString(nil, p.referencedID(f))
			} else if v, ok := p.firstValue(f); ok {
				text = v.Raw()
			}
		}
		var err error
		if args[i], err = jsondoc.Parse(text); err != nil {
			return dst, false, err
		}
	}
	dst, err := p.appendSeries(dst, c.series, args)
	return dst, err == nil, err
}
