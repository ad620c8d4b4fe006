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

// baseTime is a full hour, so that frames (the intervals that a policy aggregates) start at it.
var baseTime = time.Date(2024, 5, 6, 7, 0, 0, 0, time.UTC)

// testDB is a test database with a fake clock and one document, users/1. The tests write its time
// series "HR". The rollups of a policy are in a series named after both, such as "HR@ByTen".
type testDB struct {
	*databasetest.DB
	t rapid.TB
}

func openTestDB(t rapid.TB) *testDB {
	t.Helper()
	db := &testDB{databasetest.Open(t, baseTime), t}
	db.MustPut("users/1", `{"@metadata":{"@collection":"Users"}}`)
	return db
}

// changeSeries applies the given appends and deletes to the series "HR".
func (db *testDB) changeSeries(in bundle.SeriesChange) {
	db.t.Helper()
	in.ID, in.Name = "users/1", "HR"
	db.MustDo(&database.ChangeSeries{In: in})
}

func (db *testDB) applyPolicies(config *timeseries.Configuration) {
	db.t.Helper()
	_, err := rollup.Apply(context.Background(), db.DB.DB, config, db.Now())
	must(db.t, err)
}

// readSeries returns all entries of the named series, or nil if it does not exist.
func (db *testDB) readSeries(name string) (list []timeseries.Entry) {
	db.t.Helper()
	db.MustView(func(tx *storage.ReadTx) error {
		view, _, ok, err := db.Store().Series(tx, "users/1", name)
		if err != nil || !ok {
			return err
		}
		for e, err := range view.Range(timeseries.InstantMin, timeseries.InstantMax) {
			must(db.t, err)
			list = append(list, e.Clone())
		}
		return nil
	})
	return list
}

func (db *testDB) wantEntries(name string, want []timeseries.Entry) {
	db.t.Helper()
	if diff := cmp.Diff(want, db.readSeries(name), cmpopts.EquateEmpty()); diff != "" {
		db.t.Fatalf("%s at %s (-want +got):\n%s", name, db.Now(), diff)
	}
}

// parseConfig returns a configuration for the collection Users. rawRetention is the JSON for the
// retention time of raw entries, and policies is a comma-separated list of results of policyJSON.
func parseConfig(t rapid.TB, rawRetention string, policies string) *timeseries.Configuration {
	t.Helper()
	config, err := timeseries.ParseConfiguration(fmt.Appendf(nil,
		`{"Collections":{"Users":{"RawPolicy":{"Name":"rawpolicy","RetentionTime":%s},"Policies":[%s]}}}`, rawRetention, policies))
	must(t, err)
	return config
}

func secondsJSON(n int) string { return fmt.Sprintf(`{"Value":%d,"Unit":"Second"}`, n) }

func policyJSON(name string, frameSeconds, retentionSeconds int) string {
	return fmt.Sprintf(`{"Name":%q,"AggregationTime":%s,"RetentionTime":%s}`, name, secondsJSON(frameSeconds), secondsJSON(retentionSeconds))
}

// foreverJSON is the retention time that keeps entries forever.
const foreverJSON = `{"Value":2147483647,"Unit":"None"}`

func toInstant(at time.Time) timeseries.Instant { return timeseries.InstantOf(at) }

// bruteForce aggregates all entries ever written, frame by frame, into rollup entries with six
// values: first, last, minimum, maximum, sum and count. It includes the frames that end in (from,
// until]. frameLength is in milliseconds, the unit of timeseries.Instant.
func bruteForce(written map[timeseries.Instant]float64, frameLength timeseries.Instant, from, until timeseries.Instant) (want []timeseries.Entry) {
	for _, at := range slices.Sorted(maps.Keys(written)) {
		start, v := at-at%frameLength, written[at]
		if start+frameLength <= from || start+frameLength > until {
			continue
		}
		if n := len(want); n == 0 || want[n-1].At != start {
			want = append(want, timeseries.Entry{At: start, Values: []float64{v, v, v, v, v, 1}})
			continue
		}
		values := want[len(want)-1].Values
		values[1], values[2], values[3], values[4], values[5] = v, min(values[2], v), max(values[3], v), values[4]+v, values[5]+1
	}
	return want
}

// Despite late entries, deletes and retention, the rollups equal the aggregates of all entries that
// were written and not deleted.
func TestApply_EqualsBruteForce(t *testing.T) {
	const rawRetention, byTenRetention, byMinuteRetention = 60, 600, 1200
	rapid.Check(t, func(t *rapid.T) {
		db := openTestDB(t)
		defer db.MustClose()
		config := parseConfig(t, secondsJSON(rawRetention), policyJSON("ByTen", 10, byTenRetention)+","+policyJSON("ByMinute", 60, byMinuteRetention))
		written := map[timeseries.Instant]float64{}
		retentionCutoff := func(retention int) timeseries.Instant {
			return toInstant(db.Now().Add(-time.Duration(retention) * time.Second))
		}
		roundUp := func(at, length timeseries.Instant) timeseries.Instant { return (at + length - 1) / length * length }
		// drawWritable draws a time that is recent enough for its rollups to be recomputed:
		// retention has removed no raw entry from its 10-second frame, and no ByTen entry from its
		// 60-second frame.
		drawWritable := func(t *rapid.T, name string) timeseries.Instant {
			from := max(roundUp(retentionCutoff(rawRetention), 10_000), roundUp(retentionCutoff(byTenRetention), 60_000))
			return from + timeseries.Instant(rapid.IntRange(0, 70).Draw(t, name))*1000
		}
		t.Repeat(map[string]func(*rapid.T){
			"append": func(t *rapid.T) {
				var in bundle.SeriesChange
				for range rapid.IntRange(1, 10).Draw(t, "entries") {
					e := timeseries.Entry{At: drawWritable(t, "at"), Values: []float64{float64(rapid.IntRange(-9, 9).Draw(t, "value"))}}
					in.Appends = append(in.Appends, e)
					written[e.At] = e.Values[0]
				}
				db.changeSeries(in)
			},
			"delete": func(t *rapid.T) {
				from := drawWritable(t, "from")
				to := from + timeseries.Instant(rapid.IntRange(0, 30).Draw(t, "length"))*1000
				db.changeSeries(bundle.SeriesChange{Deletes: []bundle.SeriesRange{{From: from, To: to}}})
				maps.DeleteFunc(written, func(at timeseries.Instant, _ float64) bool { return at >= from && at <= to })
			},
			"wait": func(t *rapid.T) {
				db.SetNow(db.Now().Add(time.Duration(rapid.SampledFrom([]int{1, 7, 10, 61, 300}).Draw(t, "seconds")) * time.Second))
			},
			"": func(*rapid.T) {
				db.applyPolicies(config)
				db.wantEntries("HR@ByTen", bruteForce(written, 10_000, retentionCutoff(byTenRetention), toInstant(db.Now())))
				db.wantEntries("HR@ByMinute", bruteForce(written, 60_000, retentionCutoff(byMinuteRetention), toInstant(db.Now())))
				for _, e := range db.readSeries("HR") {
					if e.At < retentionCutoff(rawRetention) {
						t.Fatalf("the raw entry at %s still exists at %s, past its retention time", e.At, db.Now())
					}
				}
			},
		})
	})
}

// If a policy is replaced by another with the same name, its rollups are recomputed.
func TestApply_RecomputesAfterPolicyChange(t *testing.T) {
	db := openTestDB(t)
	defer db.MustClose()
	written := map[timeseries.Instant]float64{}
	var in bundle.SeriesChange
	for i := range 600 {
		at := toInstant(baseTime) + timeseries.Instant(i)*1000
		in.Appends = append(in.Appends, timeseries.Entry{At: at, Values: []float64{float64(i)}})
		written[at] = float64(i)
	}
	db.changeSeries(in)
	db.SetNow(baseTime.Add(601 * time.Second))
	db.applyPolicies(parseConfig(t, foreverJSON, policyJSON("Some", 10, 1e6)))
	db.wantEntries("HR@Some", bruteForce(written, 10_000, 0, toInstant(db.Now())))
	db.applyPolicies(parseConfig(t, foreverJSON, policyJSON("Some", 60, 1e6)))
	db.wantEntries("HR@Some", bruteForce(written, 60_000, 0, toInstant(db.Now())))
}

// Deleting a whole series also deletes its rollups, except for those of entries that retention had
// already removed.
func TestApply_RemovesRollupsOfDeletedSeries(t *testing.T) {
	db := openTestDB(t)
	defer db.MustClose()
	config := parseConfig(t, secondsJSON(60), policyJSON("ByTen", 10, 1e6))
	entryAt := func(second int) timeseries.Entry {
		return timeseries.Entry{At: timeseries.InstantOf(baseTime.Add(time.Duration(second) * time.Second)), Values: []float64{1}}
	}
	db.changeSeries(bundle.SeriesChange{Appends: []timeseries.Entry{entryAt(0), entryAt(70), entryAt(80)}})
	db.SetNow(baseTime.Add(100 * time.Second))
	db.applyPolicies(config)
	if got := db.readSeries("HR@ByTen"); len(got) != 3 {
		t.Fatalf("rollup entries = %v, want 3", got)
	}
	db.changeSeries(bundle.SeriesChange{Deletes: []bundle.SeriesRange{{From: timeseries.InstantMin, To: timeseries.InstantMax}}})
	db.applyPolicies(config)
	db.wantEntries("HR@ByTen", []timeseries.Entry{{At: entryAt(0).At, Values: []float64{1, 1, 1, 1, 1, 1}}})
	must(t, db.View(func(tx *storage.ReadTx) error {
		for r, err := range db.Store().DueSeries(tx, config, toInstant(db.Now()), nil) {
			t.Errorf("work is still due: %+v, %v", r, err)
		}
		return nil
	}))
}

// An imported series comes with rollups that were computed elsewhere. Changes to the series update
// those rollups, even if they are made before the first call of Apply. The rollup of the frame at
// second 0 stays, because the imported series had no raw entries in that frame.
func TestApply_RemovesRollupsOfSeriesDeletedBeforeFirstPass(t *testing.T) {
	db := openTestDB(t)
	defer db.MustClose()
	entryAt := func(second int, values ...float64) timeseries.Entry {
		return timeseries.Entry{At: timeseries.InstantOf(baseTime.Add(time.Duration(second) * time.Second)), Values: values}
	}
	db.MustDo(&database.RestoreSeries{ID: "users/1", Name: "HR", Entries: []timeseries.Entry{entryAt(70, 1), entryAt(81, 1)}})
	db.MustDo(&database.RestoreSeries{
		ID: "users/1", Name: "HR@ByTen", Entries: []timeseries.Entry{entryAt(0, 1, 1, 1, 1, 1, 1), entryAt(70, 1, 1, 1, 1, 1, 1), entryAt(80, 1, 1, 1, 1, 1, 1)},
	})
	db.SetNow(baseTime.Add(100 * time.Second))
	db.changeSeries(bundle.SeriesChange{Deletes: []bundle.SeriesRange{{From: timeseries.InstantMin, To: timeseries.InstantMax}}})
	db.changeSeries(bundle.SeriesChange{Appends: []timeseries.Entry{entryAt(85, 2)}})
	db.applyPolicies(parseConfig(t, secondsJSON(60), policyJSON("ByTen", 10, 1e6)))
	db.wantEntries("HR@ByTen", []timeseries.Entry{entryAt(0, 1, 1, 1, 1, 1, 1), entryAt(80, 2, 2, 2, 2, 2, 1)})
}

// All frames are rolled up, even if they need several transactions.
func TestApply_RollsUpManyFramesInBatches(t *testing.T) {
	db := openTestDB(t)
	defer db.MustClose()
	var in bundle.SeriesChange
	written := map[timeseries.Instant]float64{}
	for i := range 20_000 {
		e := timeseries.Entry{At: toInstant(baseTime) + timeseries.Instant(i)*500, Values: []float64{float64(i)}}
		in.Appends = append(in.Appends, e)
		written[e.At] = e.Values[0]
	}
	db.changeSeries(in)
	db.SetNow(baseTime.Add(3 * time.Hour))
	before := db.BatchStats().Commands
	db.applyPolicies(parseConfig(t, secondsJSON(1), policyJSON("BySecond", 1, 1e6)))
	db.wantEntries("HR@BySecond", bruteForce(written, 1000, 0, toInstant(db.Now())))
	if got := db.BatchStats().Commands - before; got < 3 {
		t.Errorf("%d commands for 10,000 frames, want at least 3", got)
	}
	if left := db.readSeries("HR"); len(left) != 0 {
		t.Errorf("%d raw entries are left, want 0", len(left))
	}
}

// A series is stored in segments, each of which holds many entries, and a deleted entry stays in
// its segment as a dead entry. Here almost all entries are deleted, which leaves many segments with
// only dead entries before the first entry that expires. Retention must remove all of those
// segments, even if that needs several transactions.
func TestApply_RemovesManyDeadSegments(t *testing.T) {
	db := openTestDB(t)
	defer db.MustClose()
	const entries = 160_000
	random := rand.New(rand.NewPCG(1, 2))
	var in bundle.SeriesChange
	for i := range entries {
		in.Appends = append(in.Appends, timeseries.Entry{At: toInstant(baseTime) + timeseries.Instant(i)*1000, Values: []float64{random.Float64()}})
	}
	db.changeSeries(in)
	db.changeSeries(bundle.SeriesChange{Deletes: []bundle.SeriesRange{{From: timeseries.InstantMin, To: in.Appends[entries-10].At}}})
	db.SetNow(in.Appends[entries-5].At.Time().Add(60 * time.Second))
	db.applyPolicies(parseConfig(t, secondsJSON(60), ""))
	db.wantEntries("HR", in.Appends[entries-5:])
	stats, err := db.Stats()
	must(t, err)
	if stats.Series.Segments != 1 {
		t.Errorf("%d segments are left, want 1", stats.Series.Segments)
	}
}
