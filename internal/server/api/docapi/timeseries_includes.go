package docapi

import (
	"math"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// allSeries is the pseudo series name that selects all time series of a document.
const allSeries = "@all_timeseries"

// seriesInclude selects the part of a time series to include with each loaded document: a time
// range, the most recent period, or the most recent entries. The most recent period ends at the
// last entry of the series, not at the current time.
type seriesInclude struct {
	requestedRange
	lastPeriod timeseries.TimeValue // length of the most recent period; zero if unused
	lastCount  int                  // number of most recent entries; zero if unused
}

// parseSeriesIncludes reads the three forms of time series includes. Each starts with a parameter
// that names the series, followed by its other parameters.
func parseSeriesIncludes(params web.Params) (list []seriesInclude, err error) {
	for i, param := range params {
		var decode func(name string, rest web.Params) (seriesInclude, error)
		switch unicode15.ToLower(param.Name) {
		case "timeseries":
			decode = decodeRangeInclude
		case "timeseriestime":
			decode = decodeTimeInclude
		case "timeseriescount":
			decode = decodeCountInclude
		default:
			continue
		}
		include, err := decode(param.Value, params[i+1:])
		if err != nil {
			return nil, err
		}
		list = append(list, include)
	}
	return list, nil
}

func decodeRangeInclude(name string, rest web.Params) (seriesInclude, error) {
	rng, err := parseRange(name, rest.Get("from"), rest.Get("to"))
	return seriesInclude{requestedRange: rng}, err
}

// decodeTimeInclude decodes an include of the most recent period. The unit None selects the whole
// series.
func decodeTimeInclude(name string, rest web.Params) (seriesInclude, error) {
	n, err := parseLastValue(rest, "timeType", "timeValue")
	include := seriesInclude{name: name, lastPeriod: timeseries.TimeValue{Value: int32(n)}}
	if err == nil {
		err = include.lastPeriod.Unit.UnmarshalText([]byte(rest.Get("timeUnit")))
	}
	if err == nil && include.lastPeriod.Unit == timeseries.UnitNone {
		include.lastPeriod = timeseries.Unlimited()
	}
	return include, err
}

func decodeCountInclude(name string, rest web.Params) (seriesInclude, error) {
	n, err := parseLastValue(rest, "countType", "countValue")
	return seriesInclude{name: name, lastCount: n}, err
}

// parseLastValue checks that the parameter typeParam is "Last", and returns the positive integer in
// the parameter valueParam.
func parseLastValue(rest web.Params, typeParam, valueParam string) (int, error) {
	if t := rest.Get(typeParam); !strings.EqualFold(t, "Last") {
		return 0, &web.InvalidError{What: "parameter " + typeParam, Value: t, Want: "Last"}
	}
	n, err := strconv.ParseInt(rest.Get(valueParam), 10, 32)
	if err != nil || n < 1 {
		return 0, &web.InvalidError{What: "parameter " + valueParam, Value: rest.Get(valueParam), Want: "a positive integer"}
	}
	return int(n), nil
}

// writeSeriesIncludes appends the included time series as an object that maps document IDs to
// series names to ranges.
func writeSeriesIncludes(r *web.Request, tx *storage.ReadTx, loaded []render.LoadedDocument, includes []seriesInclude) error {
	r.Str(`,"TimeSeriesIncludes":{`)
	first := true
	for i := range loaded {
		if !loaded[i].Found {
			continue
		}
		if !first {
			r.Str(`,`)
		}
		first = false
		groups, err := resolveSeriesIncludes(r, tx, loaded[i].Doc.ID, includes)
		if err != nil {
			return err
		}
		r.Quote(loaded[i].Doc.ID)
		r.Str(`:`)
		if err := writeSeriesGroups(r, tx, &seriesQuery{id: loaded[i].Doc.ID, remaining: math.MaxInt}, groups); err != nil {
			return err
		}
	}
	r.Str(`}`)
	return nil
}

// resolveSeriesIncludes converts includes to time ranges for one document, grouped by series.
func resolveSeriesIncludes(r *web.Request, tx *storage.ReadTx, id string, includes []seriesInclude) ([][]requestedRange, error) {
	var list []requestedRange
	for _, include := range includes {
		names := []string{include.name}
		if include.name == allSeries {
			names = names[:0]
			for s, err := range r.DB.Store().SeriesRecords(tx, id) {
				if err != nil {
					return nil, err
				}
				names = append(names, s.Name)
			}
		}
		for _, name := range names {
			rng, err := resolveRange(r, tx, id, name, include)
			if err != nil {
				return nil, err
			}
			list = append(list, rng)
		}
	}
	return groupByName(list), nil
}

// resolveRange returns the time range that an include selects in one series. For the most recent
// period or entries, it looks up where they begin.
func resolveRange(r *web.Request, tx *storage.ReadTx, id, name string, include seriesInclude) (requestedRange, error) {
	rng := include.requestedRange
	rng.name = name
	if include.lastCount == 0 && include.lastPeriod == (timeseries.TimeValue{}) {
		return rng, nil
	}
	rng.from, rng.to = timeseries.InstantMin, timeseries.InstantMax
	view, record, ok, err := r.DB.Store().Series(tx, id, name)
	if err != nil || !ok {
		return rng, err
	}
	if include.lastCount > 0 {
		rng.from, _, err = view.StartOfLastN(include.lastCount)
	} else {
		rng.from = include.lastPeriod.Before(record.End)
	}
	return rng, err
}

// groupByName groups ranges by series, in order of first appearance.
func groupByName(list []requestedRange) (groups [][]requestedRange) {
	groupIndex := map[string]int{}
	for _, rng := range list {
		key := timeseries.FoldName(rng.name)
		i, ok := groupIndex[key]
		if !ok {
			i = len(groups)
			groupIndex[key], groups = i, append(groups, nil)
		}
		groups[i] = append(groups[i], rng)
	}
	return groups
}
