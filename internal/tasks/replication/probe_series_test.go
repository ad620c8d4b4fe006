package replication_test

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

const sensorID = "sensors/1"

// deleteEntries deletes the entries in the range [first, end), given in seconds, from the named
// time series of the document sensorID.
func (r *testReplica) deleteEntries(t *testing.T, name string, first, end int) {
	t.Helper()
	deleted := bundle.SeriesRange{From: timeseries.Instant(first * 1000), To: timeseries.Instant(end*1000 - 1)}
	r.do(t, &database.ChangeSeries{In: bundle.SeriesChange{ID: sensorID, Name: name, Deletes: []bundle.SeriesRange{deleted}}})
}

// wantEntries checks the number of entries in the named time series of the document sensorID.
func (r *testReplica) wantEntries(t *testing.T, name string, want int) {
	t.Helper()
	must(t, r.db.View(func(tx *storage.ReadTx) error {
		_, record, _, err := r.db.Store().Series(tx, sensorID, name)
		if record.Entries != want {
			t.Errorf("node %s has %d entries in %s, want %d", r.tag, record.Entries, name, want)
		}
		return err
	}))
}

// rollBackAfter calls lostWrites, makes all replicas purge their tombstones and deleted ranges, and
// then rolls node C back to its files from before that call. It calls whilePartitioned before C
// reconnects, and returns the content on which all replicas agree afterwards.
func (g *group) rollBackAfter(lostWrites, whilePartitioned func()) string {
	g.t.Helper()
	c := g.replicas[2]
	g.wantSame()
	snapshot := c.snapshot()
	lostWrites()
	advanceTime(time.Minute)
	g.purgeTombstones()
	must(g.t, g.replicas[0].db.View(func(tx *storage.ReadTx) error {
		if n := g.replicas[0].db.Store().SeriesStats(tx).DeletedRanges; n != 0 {
			g.t.Errorf("%d deleted ranges were not removed", n)
		}
		return nil
	}))
	g.network.Cut("C")
	g.rollBack(c, snapshot)
	whilePartitioned()
	g.network.Heal("C")
	return g.wantSame()
}

// Each case starts with ten entries in an ordinary and in an incremental ("INC:") time series, and
// deletes some of them. C is then rolled back to before the deletes. want is the number of entries
// that must remain in each series.
func TestCensus_DeletesTimeSeriesAgainAfterRollback(t *testing.T) {
	names := []string{"Heat", "INC:Heat"}
	tests := []struct {
		name       string
		lostWrites func(t *testing.T, a *testReplica)
		want       int
	}{
		{"range", func(t *testing.T, a *testReplica) {
			t.Helper()
			for _, name := range names {
				a.deleteEntries(t, name, 2, 5)
			}
		}, 7},
		{"whole series", func(t *testing.T, a *testReplica) {
			t.Helper()
			for _, name := range names {
				a.deleteEntries(t, name, 0, 10)
			}
		}, 0},
		{"recreated series", func(t *testing.T, a *testReplica) {
			t.Helper()
			for _, name := range names {
				a.deleteEntries(t, name, 0, 10)
				a.appendEntries(t, sensorID, name, 4, 6)
			}
		}, 2},
		{"recreated document", func(t *testing.T, a *testReplica) {
			t.Helper()
			a.do(t, &database.Delete{ID: sensorID})
			a.put(t, sensorID, `{}`)
		}, 0},
		{"deleted document", func(t *testing.T, a *testReplica) {
			t.Helper()
			a.do(t, &database.Delete{ID: sensorID})
		}, 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withGroup(t, 3, func(g *group) {
				t, a, c := g.t, g.replicas[0], g.replicas[2]
				a.put(t, sensorID, `{}`)
				for _, name := range names {
					a.appendEntries(t, sensorID, name, 0, 10)
				}
				g.rollBackAfter(func() { tt.lostWrites(t, a) }, func() {})

				// An append sends the whole segment to the other replicas, so it would spread any
				// deleted entries that C still had.
				c.put(t, sensorID, `{}`)
				for _, name := range names {
					c.appendEntries(t, sensorID, name, 20, 21)
				}
				g.wantSame()
				for _, name := range names {
					a.wantEntries(t, name, tt.want+1)
				}
			})
		})
	}
}

// C appends entries after its rollback has undone a delete of ten entries, and the census must keep
// the new entries. In the "Shared" series they are in the same segment as the ten, which then
// survive too. In the "Apart" series they have their own segment, and the ten are deleted again.
func TestCensus_KeepsEntriesWrittenAfterRollback(t *testing.T) {
	const nextYear = 365 * 24 * 3600 // too far away to share a segment with the first entries
	withGroup(t, 3, func(g *group) {
		t, a, c := g.t, g.replicas[0], g.replicas[2]
		a.put(t, sensorID, `{}`)
		names := []string{"Shared", "INC:Shared", "Apart", "INC:Apart"}
		for _, name := range names {
			a.appendEntries(t, sensorID, name, 0, 10)
		}
		g.rollBackAfter(func() {
			for _, name := range names {
				a.deleteEntries(t, name, 0, 10)
			}
		}, func() {
			c.appendEntries(t, sensorID, "Shared", 20, 21)
			c.appendEntries(t, sensorID, "INC:Shared", 9, 11)
			c.appendEntries(t, sensorID, "Apart", nextYear, nextYear+1)
			c.appendEntries(t, sensorID, "INC:Apart", nextYear, nextYear+1)
			c.appendEntries(t, sensorID, "New", 0, 3)
		})
		for name, want := range map[string]int{"Shared": 11, "INC:Shared": 11, "Apart": 1, "INC:Apart": 1, "New": 3} {
			a.wantEntries(t, name, want)
		}
	})
}

func TestCensus_ProbesAllSegments(t *testing.T) {
	const month, months = 30 * 24 * 3600, 150 // Each entry has its own segment, so there are several probes.
	withGroup(t, 3, func(g *group) {
		t, a := g.t, g.replicas[0]
		a.put(t, sensorID, `{}`)
		var entries []timeseries.Entry
		for i := range months {
			entries = append(entries, timeseries.Entry{At: timeseries.Instant(i * month * 1000), Values: []float64{1}})
		}
		for _, name := range []string{"Deleted", "Kept"} {
			a.do(t, &database.ChangeSeries{In: bundle.SeriesChange{ID: sensorID, Name: name, Appends: entries}})
		}
		g.rollBackAfter(func() {
			a.deleteEntries(t, "Deleted", 0, months*month)
			a.appendEntries(t, sensorID, "Deleted", 70*month, 70*month+1)
		}, func() {})
		a.wantEntries(t, "Deleted", 1)
		a.wantEntries(t, "Kept", months)
	})
}

// C is rolled back to before two series lost their raw entries. Each series has a rollup, which is
// named after the series with the suffix "@Minute". A user deleted the entries of "Deleted", so its
// rollup must be gone too. The entries of "Expired" exceeded their retention time, so its rollup
// must stay.
func TestCensus_RepairsRollupsAfterRollback(t *testing.T) {
	policies, err := timeseries.ParseConfiguration([]byte(`{"Collections":{"Sensors":{
		"RawPolicy":{"RetentionTime":{"Value":3600,"Unit":"Second"}},
		"Policies":[{"Name":"Minute","AggregationTime":{"Value":60,"Unit":"Second"},
			"RetentionTime":{"Value":2147483647,"Unit":"None"}}]}}}`))
	must(t, err)
	withGroup(t, 3, func(g *group) {
		t, a, c := g.t, g.replicas[0], g.replicas[2]
		applyPolicies := func(replica *testReplica, second timeseries.Instant) {
			for _, name := range []string{"Deleted", "Expired"} {
				replica.do(t, &database.ApplySeriesPolicies{ID: sensorID, Name: name, Policies: policies, Now: second * 1000})
			}
		}
		a.put(t, sensorID, `{"@metadata":{"@collection":"Sensors"}}`)
		a.appendEntries(t, sensorID, "Deleted", 0, 120)
		a.appendEntries(t, sensorID, "Expired", 0, 120)
		applyPolicies(a, 600)
		a.wantEntries(t, "Deleted@Minute", 2)
		got := g.rollBackAfter(func() {
			a.deleteEntries(t, "Deleted", 0, 120)
			applyPolicies(a, 600)
			applyPolicies(a, 7200)
			advanceTime(time.Minute)
			applyPolicies(g.replicas[1], 7200)
		}, func() {})
		wantDumpContains(t, got, nil, []string{"Deleted"})
		applyPolicies(c, 7200)
		g.wantSame()
		c.wantEntries(t, "Expired", 0)
		c.wantEntries(t, "Expired@Minute", 2)
	})
}
