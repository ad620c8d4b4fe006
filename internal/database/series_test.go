package database_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// nextSeriesCommand returns a write to a document or, more often, to its time series: an append,
// increment, delete, copy, or an ApplySeriesPolicies that computes rollups. Timestamps are whole
// minutes (60,000 ms). The prefix "INC:" makes a series incremental. The command may name a
// document or series that does not exist, so the tests ignore that error.
func nextSeriesCommand(t *testing.T, random *rand.Rand) database.Command {
	t.Helper()
	id := fmt.Sprintf("users/%d", random.IntN(3))
	randomInstant := func() timeseries.Instant { return timeseries.Instant(random.IntN(5000)) * 60_000 }
	name := []string{"HR", "INC:Likes"}[random.IntN(2)]
	in := bundle.SeriesChange{ID: id, Name: name}
	switch random.IntN(12) {
	case 0:
		return &database.Delete{ID: id}
	case 1, 2:
		data, err := jsondoc.Parse([]byte(`{"@metadata":{"@collection":"Users"}}`))
		must(t, err)
		return &database.Put{In: docstore.Put{ID: id, Data: data}}
	case 3:
		from := randomInstant()
		in.Deletes = []bundle.SeriesRange{{From: from, To: from + 600*60_000}}
	case 4:
		return &database.CopySeries{
			In: bundle.SeriesCopy{ID: id, Name: "HR", TargetID: "users/1", TargetName: "copy", Range: bundle.SeriesRange{From: randomInstant(), To: randomInstant()}},
		}
	case 5:
		c, err := timeseries.ParseConfiguration([]byte(`{"Collections":{"Users":{"Policies":[{"Name":"P","AggregationTime":{"Value":600,"Unit":"Second"},"RetentionTime":{"Unit":"None"}}]}}}`))
		must(t, err)
		return &database.ApplySeriesPolicies{ID: id, Name: "HR", Policies: c, Now: randomInstant()}
	default:
		for range 1 + random.IntN(60) {
			e := timeseries.Entry{At: randomInstant(), Values: []float64{float64(random.IntN(1000))}}
			if name == "HR" {
				in.Appends = append(in.Appends, e)
			} else {
				in.Increments = append(in.Increments, e)
			}
		}
	}
	return &database.ChangeSeries{In: in}
}

// dumpSeries returns all time series as text, and runs the store's consistency check. label starts
// each failure message.
func dumpSeries(t *testing.T, label string, db *database.DB) string {
	t.Helper()
	var text strings.Builder
	must(t, db.View(func(tx *storage.ReadTx) error {
		for d, err := range db.Store().Since(tx, 0, 0) {
			must(t, err)
			fmt.Fprintf(&text, "%s %s\n", d.ID, d.Extensions.TimeSeries)
			for r, err := range db.Store().SeriesRecords(tx, d.ID) {
				must(t, err)
				view, _, _, err := db.Store().Series(tx, d.ID, r.Name)
				must(t, err)
				fmt.Fprintf(&text, " %s %d:", r.Name, r.Entries)
				for e, err := range view.Range(timeseries.InstantMin, timeseries.InstantMax) {
					must(t, err)
					fmt.Fprintf(&text, " %d%s%v", e.At/60_000, e.Tag, e.Values)
				}
				text.WriteString("\n")
			}
		}
		for problem := range db.Store().Check(tx) {
			t.Errorf("%s: %v", label, problem)
		}
		return nil
	}))
	return text.String()
}

// After a power cut at any operation, all acknowledged commands are present, and possibly the one
// in progress. states[i] is the dump after i commands, and acked[i] is the number of disk
// operations at that time.
func TestSeries_SurvivePowerCut(t *testing.T) {
	t.Parallel()
	tiertest.SkipUnderRace(t)
	disk := memfs.New(memfs.Record())
	random := rand.New(rand.NewPCG(5, 6))
	db, err := database.Open(smallOptions(disk))
	must(t, err)
	states, acked := []string{""}, []int{0}
	for range 80 {
		err := db.Do(t.Context(), nextSeriesCommand(t, random))
		if err != nil && !strings.Contains(err.Error(), "does not exist") {
			t.Fatal(err)
		}
		states, acked = append(states, dumpSeries(t, "before the power cut", db)), append(acked, disk.OpCount())
		if random.IntN(10) == 0 {
			must(t, db.Env().Flush())
			must(t, db.Env().Sync())
		}
	}
	must(t, db.Close())
	const images = 150
	modes := memfs.CrashModes()
	for i := range images {
		op := i * disk.OpCount() / images
		name := fmt.Sprintf("operation %d, %v", op, modes[i%len(modes)])
		db, err := database.Open(smallOptions(disk.CrashAt(op, modes[i%len(modes)], uint64(i))))
		must(t, err)
		firstUnacked, _ := slices.BinarySearch(acked, op+1)
		if got := dumpSeries(t, name, db); got != states[firstUnacked-1] && (firstUnacked == len(states) || got != states[firstUnacked]) {
			t.Fatalf("%s: found an impossible state:\n%s\nacknowledged:\n%s", name, got, states[firstUnacked-1])
		}
		must(t, db.Close())
	}
}

// Both replay and compaction preserve the time series.
func TestSeries_AreReplayedAndCompacted(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	random := rand.New(rand.NewPCG(7, 8))
	db := openSmall(t, disk)
	must(t, db.StartRecording("first.rec"))
	for range 150 {
		cmd := nextSeriesCommand(t, random)
		if _, ok := cmd.(*database.ApplySeriesPolicies); ok {
			continue // it is recorded as recording.Other, which cannot be replayed
		}
		if err := db.Do(t.Context(), cmd); err != nil && !strings.Contains(err.Error(), "does not exist") {
			t.Fatal(err)
		}
	}
	must(t, db.StopRecording())
	want := dumpSeries(t, "original", db)
	must(t, db.Close())

	replayed := openSmall(t, memfs.New())
	_, err := replayed.Replay(t.Context(), strings.NewReader(string(readRecording(t, disk))))
	must(t, err)
	if got := dumpSeries(t, "replayed", replayed); got != want {
		t.Errorf("replayed:\n%s\nwant:\n%s", got, want)
	}
	must(t, replayed.Close())

	_, err = database.Compact(t.Context(), smallOptions(disk), nil)
	must(t, err)
	db = openSmall(t, disk)
	if got := dumpSeries(t, "compacted", db); got != want {
		t.Errorf("compacted:\n%s\nwant:\n%s", got, want)
	}
	must(t, db.Close())
}
