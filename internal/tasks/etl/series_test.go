package etl_test

import (
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/load/loadtest"
)

// The destination refuses the second entry of a time series, so the document gets a dead letter. A
// later write to the document must not simply remove that dead letter, or the entry would be lost.
func TestRun_ResendsFailedSeriesChangeWhenItsDocumentChanges(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.def.EtlType, n.def.Queues, n.def.Transforms[0].Script = connection.Raven, nil, ""
		hasSecondEntry := func(c *load.Change) bool {
			series := c.Series
			for _, row := range c.Rows {
				series = slices.Concat(series, row.Series)
			}
			return slices.ContainsFunc(series, func(s load.Series) bool {
				return slices.ContainsFunc(s.Entries, func(e load.Entry) bool { return e.Values[0] == 2 })
			})
		}
		n.put("orders/1", `"N":1`)
		n.appendEntry(1)
		n.start()
		advanceClock(time.Second)
		n.destination.Configure(func(b *loadtest.Behavior) { b.Refuses = hasSecondEntry })
		n.appendEntry(2)
		if advanceClock(time.Second); len(n.deadLetters()) != 1 {
			n.t.Fatalf("dead letters = %v, want one", n.deadLetters())
		}
		n.destination.Configure(func(b *loadtest.Behavior) { b.Refuses = nil })
		n.put("orders/1", `"N":2`)
		advanceClock(time.Minute)
		if !slices.ContainsFunc(n.destination.Record().Deliveries, func(d loadtest.Delivery) bool { return hasSecondEntry(&d.Change) }) || len(n.deadLetters()) != 0 {
			t.Errorf("dead letters = %v; want none, and the second time series entry delivered", n.deadLetters())
		}
	})
}

func (n *node) appendEntry(value float64) {
	n.db.MustDo(&database.ChangeSeries{
		In: bundle.SeriesChange{ID: "orders/1", Name: "Heat", Appends: []timeseries.Entry{{At: timeseries.Instant(1000 * value), Values: []float64{value}}}},
	})
}
