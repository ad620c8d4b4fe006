package feed_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

var multiSource = feed.Source{Collections: []string{"items", "Others"}, Deletes: true, Counters: true}

// The source reads Items and Others, but not Third. In the second half, document 2 is deleted.
// Document 0 moves from Items to Others, which the cursor does not report as a delete. Document 1
// moves from Others to Third, which the cursor does report as a delete.
func TestCursor_MergesSeveralCollections(t *testing.T) {
	a := newGroup(t, 1).replicas[0]
	c := a.openCursor(multiSource, "")
	var ids []string
	for i := range 40 { // more than the first chunks that a mergeInput buffers
		id := fmt.Sprint(i)
		if a.put([]string{"Items", "Others", "Items", "Third"}[i%4], id); i%4 != 3 {
			ids = append(ids, id)
		}
	}
	if lag, err := feed.MeasureLag(a.DB, multiSource, ""); err != nil || lag.Documents != 30 {
		t.Errorf("MeasureLag() = %+v, %v; want 30 documents", lag, err)
	}
	c.wantIDs(ids...)
	for _, id := range []string{"0", "1", "2"} {
		a.delete(id)
	}
	a.put("Others", "0", "0")
	a.put("Third", "1")
	c.wantIDs("-2", "0", "-1")
}

func TestCursor_IsNotWokenByOtherCollections(t *testing.T) {
	for _, source := range []feed.Source{multiSource, {NoSystem: true}} {
		synctest.Test(t, func(t *testing.T) {
			a := newGroup(t, 1).replicas[0]
			c, woken := a.openCursor(source, ""), make(chan error, 1)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			go func() { woken <- c.Await(ctx) }()
			a.put("@own", "a")
			if synctest.Wait(); len(woken) > 0 {
				t.Errorf("Await for the source %+v returned after a write to @own, want it to keep waiting", source)
			}
			a.put("Others", "b")
			if synctest.Wait(); len(woken) == 0 {
				t.Errorf("Await for the source %+v still blocks after a write to Others, want it to return", source)
			}
			c.wantIDs("b")
		})
	}
}

func (r *replica) increment(id string) {
	r.mustDo(&database.ChangeCounters{ID: id, Ops: []counter.Op{{Kind: counter.Increment, Name: "n", Value: 1}}})
}

// wantTotals reads and closes all rows, and checks the values of the counter rows.
func (c cursor) wantTotals(want ...int64) {
	c.r.g.t.Helper()
	var got []int64
	for _, row := range c.read(noLimit) {
		if c.Done(row.Etag); row.ExtensionChange != nil {
			got = append(got, row.ExtensionChange.Counters[0].Total)
		}
	}
	if !slices.Equal(got, want) {
		c.r.g.t.Errorf("the cursor on %s yields the counters %v, want %v", c.r.tag, got, want)
	}
}

// A is the first owner. Another replica that resumes from A's position delivers an increment only
// if A had not handled it: C delivers the second increment while its row is open on A, but not
// after the row is done.
func TestCursor_RedeliversCountersAfterOwnerChange(t *testing.T) {
	g := newGroup(t, 3)
	a, b, c := g.replicas[0], g.replicas[1], g.replicas[2]
	a.put("Items", "x")
	a.increment("x")
	g.sync()
	first := a.openCursor(multiSource, "")
	first.wantTotals(1)
	b.openCursor(multiSource, first.position()).wantTotals()

	a.increment("x")
	a.send(c, noLimit, false)
	openRows := first.read(noLimit)
	c.openCursor(multiSource, first.position()).wantTotals(2)
	first.Done(openRows[0].Etag)
	position := first.position()
	c.openCursor(multiSource, position).wantTotals()
	must(t, feed.FollowOnce(t.Context(), c.DB, feed.Task{Name: "t", Source: multiSource, Position: position}))

	// B lacks the second increment, so it delivers the document with the older value. Any replica
	// that has the increment must then deliver it again.
	b.put("Items", "x")
	second := b.openCursor(multiSource, position)
	second.wantTotals()
	for _, r := range []*replica{a, c} {
		r.openCursor(multiSource, second.position()).wantTotals(2)
	}
	a.send(b, noLimit, false)
	second.wantTotals(2)
}

// Nothing is replicated, so the position has to list the handled rows. They are chosen at uneven
// intervals, so that the list does not compress into a run and exceeds the limit.
func TestCursor_RespectsPositionBytes(t *testing.T) {
	a := newGroup(t, 2).replicas[0]
	a.fill(0, 3000, "")
	c := a.openCursor(feed.Source{Collection: "Items", PositionBytes: 600}, "")
	for i, row := range c.read(noLimit) {
		if i*i%7 < 2 {
			c.Done(row.Etag)
		}
	}
	if n := len(c.position()); n > 600 || n < 300 {
		t.Errorf("the position has %d bytes, want 300 to 600", n)
	}
}

// The destination of a task keeps the entries that retention removes from the source.
func TestCursor_SkipsExpiredRanges(t *testing.T) {
	a := newGroup(t, 2).replicas[0]
	a.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.HasOtherReplicas = true
		cfg.ReplicatesRetention = true
	})
	policies, err := timeseries.ParseConfiguration([]byte(
		`{"Collections":{"Items":{"RawPolicy":{"RetentionTime":{"Value":1,"Unit":"Second"}}}}}`))
	must(t, err)
	a.put("Items", "x")
	entries := []timeseries.Entry{{At: 0, Values: []float64{1}}}
	a.mustDo(&database.ChangeSeries{In: bundle.SeriesChange{ID: "x", Name: "s", Appends: entries}})
	a.mustDo(&database.ApplySeriesPolicies{ID: "x", Name: "s", Policies: policies, Now: 5000})
	for _, row := range a.openCursor(feed.Source{Collection: "Items", TimeSeries: true}, "").read(noLimit) {
		if row.ExtensionChange != nil {
			t.Errorf("the cursor yields %+v, want only the document", row.ExtensionChange)
		}
	}
}
