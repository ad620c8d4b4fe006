package query

import (
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// planUnnestedSeries plans the query of an unnest clause. Its local times carry their offset, so that date
// functions and comparisons read them as the right instants. In a column they end in Z, as clients expect.
func (pl *planner) planUnnestedSeries(t *rql.TimeSeries) *seriesPlan {
	s := pl.planSeries(t, nil)
	offset := time.Duration(s.utcOffset) * time.Millisecond
	switch {
	case offset%time.Minute != 0, offset.Abs() > utcOffsetMax:
		pl.reject(s.pos, "the offset is not that of a time zone", "write hours and minutes, from '-14:00' to '14:00'")
	case offset != 0:
		s.zoneSuffix = time.Time{}.In(time.FixedZone("", int(offset.Seconds()))).Format("-07:00")
	}
	return s
}

// checkSeriesField rejects a field that the results of s do not have.
func (pl *planner) checkSeriesField(s *seriesPlan, f *binding.Field) {
	names := []string{"Timestamp", "Tag", "Values", "IsRollup"}
	if !s.raw {
		names = []string{"From", "To", "Key", "Count"}
		for _, m := range s.query.Measures {
			names = append(names, measureNames[m.Kind])
		}
	}
	if len(f.Written) > 0 && !slices.Contains(names, f.Written[0].Name) {
		pl.reject(s.pos, "the results of this time series have no field "+quote(f.Written[0].Name),
			"use "+strings.Join(names, ", "))
	}
}

// unnestSeries emits the rows for each entry or interval of a time series query.
func (j *joiner) unnestSeries(i int) error {
	const copies = 3 // the text, and the parsed text with its tables
	text, err := j.r.projector.appendSeries(bufpool.Get(outputChunkBytes), j.r.plan.loads[i].series, nil)
	if err != nil {
		return err
	}
	defer bufpool.Put(text)
	reservation := memory.FromContext(j.r.ctx).NewReservation()
	defer reservation.Release()
	if err := reservation.Grow(j.r.ctx, copies*int64(len(text))); err != nil {
		return err
	}
	doc, err := jsondoc.Parse(text)
	if err != nil {
		return err
	}
	results, _ := doc.Root().Field("Results")
	return j.unnest(i, results)
}
