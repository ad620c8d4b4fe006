package query

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/binding"
)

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
