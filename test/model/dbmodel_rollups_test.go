package model_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/tasks/rollup"
)

// This file models the rollup and retention of time series.

// level is the raw series or one of its rollup series, as a policy defines it. frame is the time
// span that one rollup entry aggregates. A retention of 0 is unlimited.
type level struct {
	policy           string // empty for the raw series
	frame, retention timeseries.Instant
}

const hour = 60 * minute

// levels lists, for each collection, the raw series and then its rollups, each of which aggregates
// the level before it. The database processes a level and all later levels in one command, so it
// writes the document once for all of them, as dbModel.rollUp does.
var levels = map[string][]level{
	"Users":  {{retention: 2 * hour}, {policy: "ByHour", frame: hour, retention: 3 * hour}, {policy: "ByShift", frame: 3 * hour}},
	"Orders": {{retention: hour}, {policy: "ByTen", frame: 10 * minute, retention: 3 * hour}},
}

func (l level) seriesName(series string) string {
	if l.policy == "" {
		return series
	}
	return series + "@" + l.policy
}

// seriesPolicies returns the configuration that corresponds to levels.
func seriesPolicies() *timeseries.Configuration {
	toTimeValue := func(i timeseries.Instant) timeseries.TimeValue {
		if i == 0 {
			return timeseries.Unlimited()
		}
		return timeseries.TimeValue{Value: int32(i / 1000), Unit: timeseries.UnitSecond}
	}
	c := &timeseries.Configuration{Collections: map[string]*timeseries.CollectionConfiguration{}}
	for name, list := range levels {
		config := &timeseries.CollectionConfiguration{RawPolicy: timeseries.RawPolicy{Name: timeseries.RawPolicyName, RetentionTime: toTimeValue(list[0].retention)}}
		for _, l := range list[1:] {
			config.Policies = append(config.Policies, timeseries.Policy{Name: l.policy, AggregationTime: toTimeValue(l.frame), RetentionTime: toTimeValue(l.retention)})
		}
		c.Collections[name] = config
	}
	if err := c.Normalize(); err != nil {
		panic(err)
	}
	return c
}

// rollUp draws a command that rolls up one series and enforces its retention.
func (g *generator) rollUp() action {
	id, _ := g.idAndCollection()
	cmd := &database.ApplySeriesPolicies{ID: id, Name: pick(g, "HR", "HRV", "INC:Likes"), Policies: seriesPolicies(), Now: timeseries.InstantOf(g.now)}
	return action{description: fmt.Sprintf("roll up %s of %s at %s", cmd.Name, id, cmd.Now), cmd: cmd, apply: func(m *dbModel) error {
		if m.rollUp(strings.ToLower(id), cmd.Name, cmd.Now); cmd.HasMore {
			return errors.New("ApplySeriesPolicies.More = true, want false")
		}
		return nil
	}}
}

// rollUp applies the policies to one series of the model.
func (m *dbModel) rollUp(key, series string, now timeseries.Instant) {
	d := m.documents[key]
	if d == nil {
		return
	}
	d.beginWrite()
	namesChanged := false // A series was created or removed. Only then is the document itself written.
	set := func(name string, s entries) {
		namesChanged = namesChanged || (len(s) > 0) != (len(d.series[name]) > 0)
		if delete(d.series, name); len(s) > 0 {
			d.series[name] = s
		}
	}
	list := levels[d.collection]
	for i, current := range list {
		name, cutoff := current.seriesName(series), timeseries.InstantMin
		if current.retention > 0 {
			cutoff = now - current.retention
		}
		if i > 0 && current.retention > 0 {
			cutoff -= cutoff % current.frame // a frame is kept if any part of it is within the retention
		}
		if i+1 < len(list) {
			next := list[i+1]
			cutoff = min(cutoff, now-now%next.frame) // the entries of an incomplete frame are kept
			set(next.seriesName(series), expectedRollup(d.series[name], d.series[next.seriesName(series)], next.frame, cutoff, now))
		}
		remaining := maps.Clone(d.series[name])
		maps.DeleteFunc(remaining, func(at timeseries.Instant, _ []float64) bool { return at < cutoff })
		set(name, remaining)
	}
	if namesChanged {
		m.endWrite(key)
	}
}

// expectedRollup returns the expected rollup entries for all complete frames. It aggregates the
// entries in source, but keeps the existing result for a frame that starts before cutoff, whose
// entries may be partly removed. The six values of an entry are first, last, min, max, sum and
// count.
func expectedRollup(source, existing entries, frame, cutoff, now timeseries.Instant) entries {
	rollups := entries{}
	for at, values := range existing {
		if at < cutoff {
			rollups[at] = values
		}
	}
	for _, at := range slices.Sorted(maps.Keys(source)) {
		start := at - at%frame
		if start+frame > now || start < cutoff && existing[start] != nil {
			continue
		}
		v := source[at]
		if len(v) == 1 {
			v = []float64{v[0], v[0], v[0], v[0], v[0], 1}
		}
		if s := rollups[start]; s != nil {
			v = []float64{s[0], v[1], min(s[2], v[2]), max(s[3], v[3]), s[4] + v[4], s[5] + v[5]}
		}
		rollups[start] = v
	}
	return rollups
}

// rollUpAll runs all due time series policies on the model and the database.
func (h *harness) rollUpAll() {
	h.t.Helper()
	now := timeseries.InstantOf(h.gen.now)
	for _, key := range sortedKeys(h.model.documents) {
		series := map[string]bool{}
		for name := range h.model.documents[key].series {
			name, _, _ = strings.Cut(name, "@")
			series[name] = true
		}
		for _, name := range sortedKeys(series) {
			h.model.rollUp(key, name, now)
		}
	}
	_, err := rollup.Apply(context.Background(), h.db, seriesPolicies(), h.gen.now)
	h.must("roll up", err)
}
