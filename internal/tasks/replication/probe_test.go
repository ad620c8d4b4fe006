package replication_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

func (r *testReplica) increment(t *testing.T, id, name string, by int64) {
	t.Helper()
	ops := []counter.Op{{Kind: counter.Increment, Name: name, Value: by}}
	must(t, r.db.Do(t.Context(), &database.ChangeCounters{ID: id, Ops: ops}))
}

// appendEntries appends one entry per second in the range [first, end), given in seconds. If name
// starts with "INC:", the series is incremental, and the entries are added as increments.
func (r *testReplica) appendEntries(t *testing.T, id, name string, first, end int) {
	t.Helper()
	var entries []timeseries.Entry
	for i := first; i < end; i++ {
		entries = append(entries, timeseries.Entry{At: timeseries.Instant(i * 1000), Values: []float64{1 / float64(i+3)}})
	}
	change := bundle.SeriesChange{ID: id, Name: name, Appends: entries}
	if timeseries.KindOf(name) == timeseries.Incremental {
		change.Appends, change.Increments = nil, entries
	}
	must(t, r.db.Do(t.Context(), &database.ChangeSeries{In: change}))
}

// runOutage partitions node C, calls change, makes the others purge their tombstones, calls
// recreate and reconnects node C. It returns the content on which all replicas agree. It also
// deletes the document "other" during the outage, so that C always misses a delete and needs a
// census.
func (g *group) runOutage(change, recreate func()) string {
	g.t.Helper()
	a := g.replicas[0]
	a.put(g.t, "other", `{}`)
	g.wantSame()
	g.network.Cut("C")
	must(g.t, a.db.Do(g.t.Context(), &database.Delete{ID: "other"}))
	change()
	time.Sleep(time.Minute) //nolint:forbidigo // virtual time
	if g.purgeTombstones() == 0 {
		g.t.Fatal("no tombstones were removed")
	}
	recreate()
	time.Sleep(time.Minute) //nolint:forbidigo // virtual time
	g.network.Heal("C")
	return g.wantSame()
}

// wantDumpContains checks that got, a result of testReplica.dump, contains every string in present
// and none in absent.
func wantDumpContains(t *testing.T, got string, present, absent []string) {
	t.Helper()
	for _, text := range present {
		if !strings.Contains(got, text) {
			t.Errorf("%q is missing from\n%s", text, got)
		}
	}
	for _, text := range absent {
		if strings.Contains(got, text) {
			t.Errorf("%q is still in\n%s", text, got)
		}
	}
}

// While C is offline, a document is deleted and recreated. Extensions with "old" in their names
// belong only to the first document, and extensions named "both" to both documents. Nothing of the
// first document may survive.
func TestCensus_RecreatedDocumentHasNoOldExtensions(t *testing.T) {
	// Node A created the first document. If A also recreates it, the new change vector looks like a
	// successor of the old one. If node B recreates it, the two vectors are concurrent.
	for creator := range 2 {
		t.Run(fmt.Sprint("replica ", creator), func(t *testing.T) {
			withGroup(t, 3, func(g *group) {
				t, a := g.t, g.replicas[0]
				g.setTombstoneLimit(0)
				a.put(t, "carts/1", `{}`)
				must(t, a.attach(t, "carts/1", "old.txt", "text"))
				a.increment(t, "carts/1", "oldCounter", 5)
				a.increment(t, "carts/1", "both", 5)
				a.appendEntries(t, "carts/1", "oldSeries", 0, 3)
				a.appendEntries(t, "carts/1", "both", 0, 3)
				a.appendEntries(t, "carts/1", "INC:both", 0, 3)
				g.wantSame()
				g.replicas[2].increment(t, "carts/1", "both", 100)
				got := g.runOutage(func() {
					must(t, a.db.Do(t.Context(), &database.Delete{ID: "carts/1"}))
				}, func() {
					replica := g.replicas[creator]
					replica.put(t, "carts/1", `{"new":true}`)
					replica.increment(t, "carts/1", "both", 1)
					replica.appendEntries(t, "carts/1", "both", 2, 4)
					replica.appendEntries(t, "carts/1", "INC:both", 2, 4)
				})
				wantDumpContains(t, got, []string{`"new":true`, "counter both 1\n", "series both"}, []string{"old"})
			})
		})
	}
}

// Of 300 counters with the value 1, two are deleted with their documents while C is offline. C's
// own increments during the outage must survive: pages/1 ends at 11, and the recreated pages/99 at 20.
// The other 297 counters must be unchanged.
func TestCensus_KeepsCountersThatWereNotDeleted(t *testing.T) {
	if testing.Short() {
		t.Skip("writes hundreds of documents")
	}
	withGroup(t, 3, func(g *group) {
		t, a, c := g.t, g.replicas[0], g.replicas[2]
		g.setTombstoneLimit(0)
		for i := range 300 { // more than one probe
			id := fmt.Sprint("pages/", i)
			a.put(t, id, `{}`)
			a.increment(t, id, "views", 1)
		}
		got := g.runOutage(func() {
			for _, id := range []string{"pages/0", "pages/99"} { // the first and the last ID in sort order
				must(t, a.db.Do(t.Context(), &database.Delete{ID: id}))
			}
			c.increment(t, "pages/1", "views", 10)
			c.increment(t, "pages/99", "views", 20)
		}, func() {
			a.put(t, "pages/0", `{}`)
			a.put(t, "pages/99", `{}`)
		})
		wantDumpContains(t, got, []string{"counter views 11\n", "counter views 20\n"}, nil)
		if n := strings.Count(got, "counter views 1\n"); n != 297 {
			t.Errorf("got %d unchanged counters, want 297", n)
		}
	})
}
