package docapi

import (
	"math"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// allSeries is the pseudo series name that selects all time series of a document.
const allSeries = "@all_timeseries"

// seriesInclude selects the part of a time series to include with each loaded document: a time
// range, the most recent period, or the most recent entries.
type seriesInclude struct {
	seriesWant
	last  timeseries.TimeValue // length of the most recent period; zero if unused
	count int                  // number of most recent entries; zero if unused
}

// parseSeriesIncludes reads the three forms of time series includes. Each starts with a parameter
// that names the series, followed by its other parameters.
func parseSeriesIncludes(p web.Params) (list []seriesInclude, err error) {
	for i, q := range p {
		var decode func(name string, rest web.Params) (seriesInclude, error)
		switch strings.ToLower(q.Name) {
		case "timeseries":
			decode = decodeRangeInclude
		case "timeseriestime":
			decode = decodeTimeInclude
		case "timeseriescount":
			decode = decodeCountInclude
		default:
			continue
		}
		include, err := decode(q.Value, p[i+1:])
		if err != nil {
			return nil, err
		}
		list = append(list, include)
	}
	return list, nil
}

func decodeRangeInclude(name string, rest web.Params) (seriesInclude, error) {
	want, err := wantedRange(name, rest.Get("from"), rest.Get("to"))
	return seriesInclude{seriesWant: want}, err
}

func decodeTimeInclude(name string, rest web.Params) (seriesInclude, error) {
	n, err := lastOf(rest, "timeType", "timeValue")
	include := seriesInclude{seriesWant: seriesWant{name: name}, last: timeseries.TimeValue{Value: int32(n)}}
	if err == nil {
		err = include.last.Unit.UnmarshalText([]byte(rest.Get("timeUnit")))
	}
	if err == nil && include.last.Unit == timeseries.None {
		include.last = timeseries.Unlimited()
	}
	return include, err
}

func decodeCountInclude(name string, rest web.Params) (seriesInclude, error) {
	n, err := lastOf(rest, "countType", "countValue")
	return seriesInclude{seriesWant: seriesWant{name: name}, count: n}, err
}

// parseLastCount checks that the parameter typeParam is "Last", and returns the positive integer in
// the parameter valueParam.
func lastOf(rest web.Params, typ, value string) (int, error) {
	if t := rest.Get(typ); !strings.EqualFold(t, "Last") {
		return 0, &web.InvalidError{What: "parameter " + typ, Value: t, Want: "Last"}
	}
	n, err := strconv.ParseInt(rest.Get(value), 10, 32)
	if err != nil || n < 1 {
		return 0, &web.InvalidError{What: "parameter " + value, Value: rest.Get(value), Want: "a positive integer"}
	}
	return int(n), nil
}

// writeSeriesIncludes appends the included time series as an object that maps document IDs to
// series names to ranges.
func writeSeriesIncludes(r *web.Request, tx *storage.ReadTx, found []render.LoadedDocument, includes []seriesInclude) error {
	r.Str(`,"TimeSeriesIncludes":{`)
	first := true
	for i := range found {
		if !found[i].Found {
			continue
		}
		if !first {
			r.Str(`,`)
		}
		first = false
		groups, err := seriesOfIncludes(r, tx, found[i].Doc.ID, includes)
		if err != nil {
			return err
		}
		r.Quote(found[i].Doc.ID)
		r.Str(`:`)
		if err := seriesGroups(r, tx, &seriesQuery{id: found[i].Doc.ID, left: math.MaxInt}, groups); err != nil {
			return err
		}
	}
	r.Str(`}`)
	return nil
}

// resolveSeriesIncludes converts includes to time ranges for one document, grouped by series.
func seriesOfIncludes(r *web.Request, tx *storage.ReadTx, id string, includes []seriesInclude) ([][]seriesWant, error) {
	var list []seriesWant
	for _, include := range includes {
		names := []string{include.name}
		if include.name == allSeries {
			names = names[:0]
			for s, err := range r.DB.Store().SeriesOf(tx, id) {
				if err != nil {
					return nil, err
				}
				names = append(names, s.Name)
			}
		}
		for _, name := range names {
			want, err := lastPart(r, tx, id, name, include)
			if err != nil {
				return nil, err
			}
			list = append(list, want)
		}
	}
	return groupByName(list), nil
}

// resolveRange returns the time range that include selects in one series. For the most recent
// period or entries, it looks up where they begin.
func lastPart(r *web.Request, tx *storage.ReadTx, id, name string, include seriesInclude) (seriesWant, error) {
	want := include.seriesWant
	want.name = name
	if include.count == 0 && include.last == (timeseries.TimeValue{}) {
		return want, nil
	}
	want.from, want.to = timeseries.InstantMin, timeseries.InstantMax
	view, record, ok, err := r.DB.Store().Series(tx, id, name)
	if err != nil || !ok {
		return want, err
	}
	if include.count > 0 {
		want.from, _, err = view.SinceLast(include.count)
	} else {
		want.from = include.last.Before(record.End)
	}
	return want, err
}

// groupByName groups ranges by series, in order of first appearance.
func groupByName(list []seriesWant) (groups [][]seriesWant) {
	place := map[string]int{}
	for _, w := range list {
		key := timeseries.Identity(w.name)
		at, there := place[key]
		if !there {
			at = len(groups)
			place[key], groups = at, append(groups, nil)
		}
		groups[at] = append(groups[at], w)
	}
	return groups
}
