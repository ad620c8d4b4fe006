package rollup_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/rollup"
)

func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// baseTime is a full hour, so that frames start at it.
var baseTime = time.Date(2024, 5, 6, 7, 0, 0, 0, time.UTC)

// testDB is a test database with one document and a fake clock.
type node struct {
	*databasetest.DB
	t rapid.TB
}

func open(t rapid.TB) *node {
	t.Helper()
	n := &node{databasetest.Open(t, baseTime), t}
	n.MustPut("users/1", `{"@metadata":{"@collection":"Users"}}`)
	return n
}

func (n *node) change(in bundle.SeriesChange) {
	n.t.Helper()
	in.ID, in.Name = "users/1", "HR"
	n.MustDo(&database.ChangeSeries{In: in})
}

func (n *node) apply(c *timeseries.Configuration) {
	n.t.Helper()
	_, err := rollup.Apply(context.Background(), n.DB.DB, c, n.Now())
	must(n.t, err)
}

func (n *node) read(name string) (list []timeseries.Entry) {
	n.t.Helper()
	n.MustView(func(tx *storage.ReadTx) error {
		view, _, ok, err := n.Store().Series(tx, "users/1", name)
		if err != nil || !ok {
			return err
		}
		for e, err := range view.Range(timeseries.InstantMin, timeseries.InstantMax) {
			must(n.t, err)
			list = append(list, e.Clone())
		}
		return nil
	})
	return list
}

func (n *node) want(name string, want []timeseries.Entry) {
	n.t.Helper()
	if diff := cmp.Diff(want, n.read(name), cmpopts.EquateEmpty()); diff != "" {
		n.t.Fatalf("%s at %s (-want +got):\n%s", name, n.Now(), diff)
	}
}

func configuration(t rapid.TB, raw string, policies string) *timeseries.Configuration {
	t.Helper()
	c, err := timeseries.ParseConfiguration(fmt.Appendf(nil,
		`{"Collections":{"Users":{"RawPolicy":{"Name":"rawpolicy","RetentionTime":%s},"Policies":[%s]}}}`, raw, policies))
	must(t, err)
	return c
}

func seconds(n int) string { return fmt.Sprintf(`{"Value":%d,"Unit":"Second"}`, n) }

func policy(name string, aggregation, retention int) string {
	return fmt.Sprintf(`{"Name":%q,"AggregationTime":%s,"RetentionTime":%s}`, name, seconds(aggregation), seconds(retention))
}

const forever = `{"Value":2147483647,"Unit":"None"}`

func instantOf(at time.Time) timeseries.Instant { return timeseries.InstantOf(at) }

// bruteForce aggregates all entries ever written, frame by frame, into first, last, minimum,
// maximum, sum and count. It includes the frames that are complete at until and do not end before
// from.
func bruteForce(all map[timeseries.Instant]float64, length timeseries.Instant, from, until timeseries.Instant) (want []timeseries.Entry) {
	for _, at := range slices.Sorted(maps.Keys(all)) {
		start, v := at-at%length, all[at]
		if start+length <= from || start+length > until {
			continue
		}
		if n := len(want); n == 0 || want[n-1].At != start {
			want = append(want, timeseries.Entry{At: start, Values: []float64{v, v, v, v, v, 1}})
			continue
		}
		w := want[len(want)-1].Values
		w[1], w[2], w[3], w[4], w[5] = v, min(w[2], v), max(w[3], v), w[4]+v, w[5]+1
	}
	return want
}

// Despite late entries, deletes and retention, the rollups equal the aggregates of all entries that
// were written and not deleted.
func TestApply_EqualsBruteForce(t *testing.T) {
	const rawKept, tensKept, minutesKept = 60, 600, 1200
	rapid.Check(t, func(t *rapid.T) {
		n := open(t)
		defer n.MustClose()
		c := configuration(t, seconds(rawKept), policy("ByTen", 10, tensKept)+","+policy("ByMinute", 60, minutesKept))
		all := map[timeseries.Instant]float64{}
		old := func(kept int) timeseries.Instant { return instantOf(n.Now().Add(-time.Duration(kept) * time.Second)) }
		up := func(at, length timeseries.Instant) timeseries.Instant { return (at + length - 1) / length * length }
		// drawWritable draws a time whose frames retention has not touched yet.
		writable := func(t *rapid.T, name string) timeseries.Instant {
			from := max(up(old(rawKept), 10_000), up(old(tensKept), 60_000))
			return from + timeseries.Instant(rapid.IntRange(0, 70).Draw(t, name))*1000
		}
		t.Repeat(map[string]func(*rapid.T){
			"append": func(t *rapid.T) {
				var in bundle.SeriesChange
				for range rapid.IntRange(1, 10).Draw(t, "entries") {
					e := timeseries.Entry{At: writable(t, "at"), Values: []float64{float64(rapid.IntRange(-9, 9).Draw(t, "value"))}}
					in.Appends = append(in.Appends, e)
					all[e.At] = e.Values[0]
				}
				n.change(in)
			},
			"delete": func(t *rapid.T) {
				from := writable(t, "from")
				to := from + timeseries.Instant(rapid.IntRange(0, 30).Draw(t, "long"))*1000
				n.change(bundle.SeriesChange{Deletes: []bundle.SeriesRange{{From: from, To: to}}})
				maps.DeleteFunc(all, func(at timeseries.Instant, _ float64) bool { return at >= from && at <= to })
			},
			"wait": func(t *rapid.T) {
				n.SetNow(n.Now().Add(time.Duration(rapid.SampledFrom([]int{1, 7, 10, 61, 300}).Draw(t, "seconds")) * time.Second))
			},
			"": func(*rapid.T) {
				n.apply(c)
				n.want("HR@ByTen", bruteForce(all, 10_000, old(tensKept), instantOf(n.Now())))
				n.want("HR@ByMinute", bruteForce(all, 60_000, old(minutesKept), instantOf(n.Now())))
				for _, e := range n.read("HR") {
					if e.At < old(rawKept) {
						t.Fatalf("the raw entry at %s still exists at %s, past its retention time", e.At, n.Now())
					}
				}
			},
		})
	})
}

// If a policy is replaced by another with the same name, its rollups are recomputed.
func TestApply_RecomputesAfterPolicyChange(t *testing.T) {
	n := open(t)
	defer n.MustClose()
	all := map[timeseries.Instant]float64{}
	var in bundle.SeriesChange
	for i := range 600 {
		at := instantOf(baseTime) + timeseries.Instant(i)*1000
		in.Appends = append(in.Appends, timeseries.Entry{At: at, Values: []float64{float64(i)}})
		all[at] = float64(i)
	}
	n.change(in)
	n.SetNow(baseTime.Add(601 * time.Second))
	n.apply(configuration(t, forever, policy("Some", 10, 1e6)))
	n.want("HR@Some", bruteForce(all, 10_000, 0, instantOf(n.Now())))
	n.apply(configuration(t, forever, policy("Some", 60, 1e6)))
	n.want("HR@Some", bruteForce(all, 60_000, 0, instantOf(n.Now())))
}

// Deleting a whole series also deletes its rollups, except for those of entries that retention had
// already removed.
func TestApply_RemovesRollupsOfDeletedSeries(t *testing.T) {
	n := open(t)
	defer n.MustClose()
	c := configuration(t, seconds(60), policy("ByTen", 10, 1e6))
	at := func(second int) timeseries.Entry {
		return timeseries.Entry{At: timeseries.InstantOf(baseTime.Add(time.Duration(second) * time.Second)), Values: []float64{1}}
	}
	n.change(bundle.SeriesChange{Appends: []timeseries.Entry{at(0), at(70), at(80)}})
	n.SetNow(baseTime.Add(100 * time.Second))
	n.apply(c)
	if got := n.read("HR@ByTen"); len(got) != 3 {
		t.Fatalf("rollup entries = %v, want 3", got)
	}
	n.change(bundle.SeriesChange{Deletes: []bundle.SeriesRange{{From: timeseries.InstantMin, To: timeseries.InstantMax}}})
	n.apply(c)
	n.want("HR@ByTen", []timeseries.Entry{{At: at(0).At, Values: []float64{1, 1, 1, 1, 1, 1}}})
	must(t, n.View(func(tx *storage.ReadTx) error {
		for r, err := range n.Store().DueSeries(tx, c, instantOf(n.Now()), nil) {
			t.Errorf("work is still due: %+v, %v", r, err)
		}
		return nil
	}))
}

// An imported series comes with rollups that were computed elsewhere. Changes to the series update
// those rollups, even if the changes precede the first pass.
func TestApply_RemovesRollupsOfSeriesDeletedBeforeFirstPass(t *testing.T) {
	n := open(t)
	defer n.MustClose()
	at := func(second int, values ...float64) timeseries.Entry {
		return timeseries.Entry{At: timeseries.InstantOf(baseTime.Add(time.Duration(second) * time.Second)), Values: values}
	}
	n.MustDo(&database.RestoreSeries{ID: "users/1", Name: "HR", Entries: []timeseries.Entry{at(70, 1), at(81, 1)}})
	n.MustDo(&database.RestoreSeries{
		ID: "users/1", Name: "HR@ByTen", Entries: []timeseries.Entry{at(0, 1, 1, 1, 1, 1, 1), at(70, 1, 1, 1, 1, 1, 1), at(80, 1, 1, 1, 1, 1, 1)},
	})
	n.SetNow(baseTime.Add(100 * time.Second))
	n.change(bundle.SeriesChange{Deletes: []bundle.SeriesRange{{From: timeseries.InstantMin, To: timeseries.InstantMax}}})
	n.change(bundle.SeriesChange{Appends: []timeseries.Entry{at(85, 2)}})
	n.apply(configuration(t, seconds(60), policy("ByTen", 10, 1e6)))
	n.want("HR@ByTen", []timeseries.Entry{at(0, 1, 1, 1, 1, 1, 1), at(80, 2, 2, 2, 2, 2, 1)})
}

// All frames are rolled up, even if they need several transactions.
func TestApply_RollsUpManyFramesInBatches(t *testing.T) {
	n := open(t)
	defer n.MustClose()
	var in bundle.SeriesChange
	all := map[timeseries.Instant]float64{}
	for i := range 20_000 {
		e := timeseries.Entry{At: instantOf(baseTime) + timeseries.Instant(i)*500, Values: []float64{float64(i)}}
		in.Appends = append(in.Appends, e)
		all[e.At] = e.Values[0]
	}
	n.change(in)
	n.SetNow(baseTime.Add(3 * time.Hour))
	before := n.Batches().Commands
	n.apply(configuration(t, seconds(1), policy("BySecond", 1, 1e6)))
	n.want("HR@BySecond", bruteForce(all, 1000, 0, instantOf(n.Now())))
	if got := n.Batches().Commands - before; got < 3 {
		t.Errorf("%d commands for 10,000 frames, want at least 3", got)
	}
	if left := n.read("HR"); len(left) != 0 {
		t.Errorf("%d raw entries are left, want 0", len(left))
	}
}

// Dead segments before the first expired entry are removed, even if they need several transactions.
func TestApply_RemovesManyDeadSegments(t *testing.T) {
	n := open(t)
	defer n.MustClose()
	const entries = 160_000
	random := rand.New(rand.NewPCG(1, 2))
	var in bundle.SeriesChange
	for i := range entries {
		in.Appends = append(in.Appends, timeseries.Entry{At: instantOf(baseTime) + timeseries.Instant(i)*1000, Values: []float64{random.Float64()}})
	}
	n.change(in)
	n.change(bundle.SeriesChange{Deletes: []bundle.SeriesRange{{From: timeseries.InstantMin, To: in.Appends[entries-10].At}}})
	n.SetNow(in.Appends[entries-5].At.Time().Add(60 * time.Second))
	n.apply(configuration(t, seconds(60), ""))
	n.want("HR", in.Appends[entries-5:])
	stats, err := n.Stats()
	must(t, err)
	if stats.Series.Segments != 1 {
		t.Errorf("%d segments are left, want 1", stats.Series.Segments)
	}
}
