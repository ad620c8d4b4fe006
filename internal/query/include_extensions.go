package query

import (
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// counterInclude is a counters(…) item of the include clause.
type counterInclude struct {
	owner *field // nil means the row's document
	names []string
}

// IncludedCounters names the counters of one document that are included in a result.
type IncludedCounters struct {
	ID    string
	Names []string // empty means all counters
}

func (pl *planner) planCounterInclude(x *rql.IncludeCounters) counterInclude {
	return counterInclude{pl.optionalField(x.Source), pl.stringArgs(x.Names)}
}

func (pl *planner) optionalField(p *rql.Path) *field {
	if p == nil {
		return nil
	}
	f := pl.resolveField(p)
	return &f
}

// stringArgs returns the strings among values, including the items of array parameters.
func (pl *planner) stringArgs(values []rql.Value) []string {
	var names []string
	for _, v := range values {
		if p, ok := v.(*rql.Param); ok {
			value, err := pl.params.get(p)
			if err != nil {
				pl.fail(err)
			}
			value.Flatten(func(item jsondoc.Value) bool {
				if item.Kind() == jsondoc.String {
					names = append(names, item.Str())
				}
				return true
			})
		} else if text, ok := v.(*rql.StringLit); ok {
			names = append(names, text.Text)
		}
	}
	return names
}

// addCounters adds names to the included counters of a document. An empty list means all counters.
func (s *includeSet) addCounters(id string, names []string) {
	i, ok := s.counterIndex[id]
	if !ok {
		if !s.reserve(2*len(id) + mapEntryBytes) {
			return
		}
		if s.counterIndex == nil {
			s.counterIndex = map[string]int{}
		}
		s.counterIndex[id] = len(s.counters)
		s.counters = append(s.counters, IncludedCounters{id, names})
		return
	}
	switch c := &s.counters[i]; {
	case len(c.Names) == 0: // all counters are already included
	case len(names) > 0 && len(names) <= len(c.Names) && slices.Equal(c.Names[:len(names)], names):
	case len(names) == 0:
		c.Names = nil
	default:
		for _, name := range names { // many rows may refer to the same document
			if !slices.Contains(c.Names, name) {
				c.Names = append(slices.Clip(c.Names), name)
			}
		}
	}
}

// allSeries is the name that selects all time series of a document.
const allSeries = "@all_timeseries"

// seriesInclude is a timeseries(…) item of the include clause.
type seriesInclude struct {
	owner    *field // nil means the row's document
	name     string
	kind     rql.RangeKind
	from, to timeseries.Instant
	count    int      // for first(n) and last(n): the number of entries, if duration is zero
	duration rql.Span // for first(n, unit) and last(n, unit): the length of the range

	fromFraction, toFraction time.Duration // see IncludedSeries
}

// IncludedSeries is a range of a time series that is included in a result. An open end is
// timeseries.InstantMin or timeseries.InstantMax.
type IncludedSeries struct {
	ID, Name string
	From, To timeseries.Instant
	// FromFraction and ToFraction are the fractions of a millisecond by which the requested bounds
	// exceed From and To. They select no entries, but the response repeats them.
	FromFraction, ToFraction time.Duration
}

func (pl *planner) planSeriesInclude(x *rql.IncludeTimeSeries) seriesInclude {
	in := seriesInclude{owner: pl.optionalField(x.Source), kind: x.Range.Kind, from: timeseries.InstantMin, to: timeseries.InstantMax}
	if p, ok := x.Name.(*rql.Path); ok {
		in.name = p.Text()
	} else {
		in.name = pl.stringOperand(x.Name).text
	}
	switch x.Range.Kind {
	case rql.RangeBetween:
		from, to := pl.evalTime(x.Range.From, in.from.Time()), pl.evalTime(x.Range.To, in.to.Time())
		in.from, in.to = timeseries.InstantOf(from), timeseries.InstantOf(to)
		in.fromFraction, in.toFraction = from.Sub(in.from.Time()), to.Sub(in.to.Time())
	case rql.RangeFirst, rql.RangeLast:
		in.count = pl.evalCount(x.Range.Count, 0)
		if x.Range.Unit != nil {
			in.duration = rql.Span{Count: in.count, Unit: pl.timeUnit(x.Range.Unit)}
		}
		if in.count < 1 {
			pl.reject(x.Range.Count.Position(), "first and last require a count of at least 1", "")
		}
	case rql.RangeAll:
	}
	return in
}

// timeUnit parses the name of a time unit as clients write it, such as 'Month'.
func (pl *planner) timeUnit(v rql.Value) rql.TimeUnit {
	text := unicode15.ToLower(pl.stringOperand(v).text)
	for u := rql.Millisecond; u <= rql.Year; u++ {
		if text == u.String() || text == u.String()+"s" {
			return u
		}
	}
	pl.reject(v.Position(), "unknown unit of time "+rql.FormatValue(v),
		"the units are Millisecond, Second, Minute, Hour, Day, Month, Quarter and Year")
	return 0
}

func (p *projector) collectSeries(list []seriesInclude) error {
	for i := range list {
		in := &list[i]
		var ids []string
		p.forEachDocumentID(in.owner, func(id string) { ids = append(ids, id) })
		for _, id := range ids {
			if err := p.addSeries(id, in); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *projector) addSeries(id string, in *seriesInclude) error {
	if in.name != allSeries {
		return p.addSeriesRange(id, in.name, in)
	}
	for record, err := range p.r.db.Store.SeriesRecords(p.r.tx, id) {
		if err == nil {
			err = p.addSeriesRange(id, record.Name, in)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addSeriesRange includes one range of a series. For first(…) and last(…), it resolves the
// requested count or duration to an end or start time.
func (p *projector) addSeriesRange(id, name string, in *seriesInclude) error {
	part := IncludedSeries{ID: id, Name: name, From: in.from, To: in.to, FromFraction: in.fromFraction, ToFraction: in.toFraction}
	if in.kind == rql.RangeFirst || in.kind == rql.RangeLast {
		view, record, ok, err := p.r.db.Store.Series(p.r.tx, id, name)
		switch {
		case err != nil:
			return err
		case !ok:
		case in.kind == rql.RangeLast && in.duration.Count > 0:
			part.From = addSpan(record.End, in.duration, false)
		case in.kind == rql.RangeLast:
			part.From, _, err = view.StartOfLastN(in.count)
		case in.duration.Count > 0:
			part.To = addSpan(record.Start, in.duration, true)
		default:
			for e, pageErr := range view.Page(part.From, part.To, in.count-1, 1) {
				part.To, err = e.At, pageErr
			}
		}
		if err != nil {
			return err
		}
	}
	if s := &p.r.included; !s.hasSeries[part] && s.reserve(2*includeBytes+len(id)) {
		if s.hasSeries == nil {
			s.hasSeries = map[IncludedSeries]bool{}
		}
		s.hasSeries[part], s.series = true, append(s.series, part)
	}
	return nil
}

// revisionInclude is one argument of revisions(…): a path to change vectors, a change vector, or a
// date.
type revisionInclude struct {
	path         *field
	changeVector string
	beforeDate   string
}

// IncludedRevision is a revision that is included in a result.
type IncludedRevision struct {
	Before   string // the requested date; empty if the revision was requested by change vector
	Revision docstore.Document
}

// planRevisionIncludes plans revisions(…). Clients quote paths, so a string is treated as a path
// unless it is a date or contains a colon, which marks a change vector. Any other string that is
// empty or starts with a digit is rejected as a malformed date.
func (pl *planner) planRevisionIncludes(x *rql.IncludeRevisions) []revisionInclude {
	var list []revisionInclude
	for _, arg := range x.Args {
		if path, ok := arg.(*rql.Path); ok {
			list = append(list, revisionInclude{path: pl.optionalField(path)})
			continue
		}
		for _, text := range pl.stringArgs([]rql.Value{arg}) {
			_, err := timestamp.ParseDate(text)
			switch {
			case err == nil:
				list = append(list, revisionInclude{beforeDate: text})
			case strings.Contains(text, ":"):
				list = append(list, revisionInclude{changeVector: text})
			case text == "" || text[0]-'0' <= 9:
				pl.reject(arg.Position(), quote(text)+" is neither a date nor a change vector, nor a path to one",
					"write a date as '2024-03-01T10:00:00Z'")
			default:
				path := &rql.Path{Pos: arg.Position(), Segments: []rql.Segment{{Name: text, Quoted: true}}}
				list = append(list, revisionInclude{path: pl.optionalField(path)})
			}
		}
	}
	return list
}

func (p *projector) collectRevisions(list []revisionInclude) error {
	for i := range list {
		in := &list[i]
		var vectors []string
		switch {
		case in.beforeDate != "":
			if err := p.addRevisionBefore(in.beforeDate); err != nil {
				return err
			}
		case in.path != nil:
			p.forEachString(in.path, func(text string) { vectors = append(vectors, text) })
		default:
			vectors = append(vectors, in.changeVector)
		}
		for _, vector := range vectors {
			doc, ok, err := p.r.store.Revisions().ByVector(p.r.tx, vector)
			if err != nil {
				return err
			}
			p.addRevision(IncludedRevision{Revision: doc}, ok)
		}
	}
	return nil
}

func (p *projector) addRevisionBefore(date string) error {
	at, err := timestamp.ParseDate(date)
	if err != nil || !p.row.IsDocument() {
		return err
	}
	doc, ok, err := p.r.store.Revisions().Before(p.r.tx, p.row.Document.ID, at)
	p.addRevision(IncludedRevision{date, doc}, ok && err == nil)
	return err
}

func (p *projector) addRevision(in IncludedRevision, exists bool) {
	isSame := func(other IncludedRevision) bool {
		return other.Before == in.Before && other.Revision.ChangeVector == in.Revision.ChangeVector
	}
	if exists && !slices.ContainsFunc(p.r.included.revisions, isSame) && p.r.included.reserve(documentBytes+len(in.Revision.Data)) {
		p.r.included.revisions = append(p.r.included.revisions, in)
	}
}
