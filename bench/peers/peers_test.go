package main

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/bench/workload"
)

// Every engine meets the assumptions of the workloads: Get finds each committed row, and Scan
// visits it once.
func TestEngines_StoreFindAndScan(t *testing.T) {
	for _, e := range engines {
		t.Run(e.subject, func(t *testing.T) {
			if e.subject == "limit" && testing.Short() {
				t.Skip("writes half a gigabyte")
			}
			engine, err := e.open(t.TempDir())
			if err != nil {
				t.Skipf("the engine is not supported on this system: %v", err)
			}
			var rows []workload.Row
			for i := range 100 {
				rows = append(rows, workload.Row{Key: fmt.Appendf(nil, "key-%03d", i), Value: fmt.Appendf(nil, "value-%d", i)})
			}
			if err := engine.Commit(rows[:60]); err != nil {
				t.Fatal(err)
			}
			if err := engine.Commit(rows[60:]); err != nil {
				t.Fatal(err)
			}
			if err := engine.Settle(); err != nil {
				t.Fatal(err)
			}
			for _, row := range rows {
				got := ""
				if err := engine.Get(row.Key, func(value []byte) { got = string(value) }); err != nil || got != string(row.Value) {
					t.Errorf("Get(%s) = %q, %v, want %q", row.Key, got, err, row.Value)
				}
			}
			var keys []string
			if err := engine.Scan(func(key, _ []byte) { keys = append(keys, string(key)) }); err != nil {
				t.Fatal(err)
			}
			if e.subject != "limit" && !slices.IsSorted(keys) {
				t.Error("scan is out of order")
			}
			slices.Sort(keys)
			if len(slices.Compact(keys)) != len(rows) {
				t.Errorf("scan: got %d different rows, want %d", len(keys), len(rows))
			}
			if err := engine.Close(); err != nil {
				t.Fatal(err)
			}
		})
	}
}

func TestUsableRounds_DropsDisturbedRoundsIfTwoRemain(t *testing.T) {
	round := func(value, backgroundLoad float64) measurement {
		return measurement{
			kind: "engine", backgroundLoad: backgroundLoad, result: workload.Result{Subject: "rookery", Name: workload.Put1, Rounds: []float64{value}},
		}
	}
	check := func(measurements []measurement, want ...float64) {
		t.Helper()
		if got := usableRounds(measurements, "engine", workload.Put1, "rookery"); !slices.Equal(got, want) {
			t.Errorf("usableRounds() = %v, want %v", got, want)
		}
	}
	check([]measurement{round(1, 0), round(2, 0.9), round(3, 0.1)}, 1, 3)
	// One undisturbed round is too few for a median, so all rounds are kept.
	check([]measurement{round(1, 0.5), round(2, 0.9), round(3, 0.1)}, 1, 2, 3)
	check(nil)
}

// A subject gets only the workload names of its kind. The name "put/1" exists in both the kind
// "engine" and the kind "http".
func TestOnlyFlag_FiltersByKind(t *testing.T) {
	check := func(kind, want string, names ...string) {
		t.Helper()
		if got := (subject{kind: kind}).onlyFlag(names); got != want {
			t.Errorf("kind %s: onlyFlag(%v) = %q, want %q", kind, names, got, want)
		}
	}
	check("engine", "")
	check("engine", "put/1,bulk", workload.Put1, workload.HTTPGet1, workload.Bulk)
	check("http", "put/1,get/1", workload.Put1, workload.HTTPGet1, workload.Bulk)
}

func TestEvaluateGoals_ReportsReachedAndMissed(t *testing.T) {
	onEngine := func(subject, name string, value float64) measurement {
		return measurement{kind: "engine", result: workload.Result{Subject: subject, Name: name, Rounds: []float64{value}}}
	}
	onServer := func(name string, value float64) measurement {
		return measurement{kind: "http", result: workload.Result{Subject: "rookery", Name: name, Rounds: []float64{value}}}
	}
	got := evaluateGoals([]measurement{
		onEngine("rookery", workload.Put64, 100), onEngine("limit", workload.Put64, 200), onEngine("bbolt", workload.Put64, 20),
		onEngine("rookery", workload.Memory, 300), onEngine("pebble", workload.Memory, 290),
		onEngine("rookery", workload.OpenAllocs, 0.001), onEngine("rookery", workload.Open1, 120),
		onEngine("pebble", workload.Scan, 5), // Rookery's side was not measured
		onServer(workload.HTTPBulk1, 400), onServer(workload.HTTPBatch100, 300),
	})
	want := []goalResult{
		{Kind: "engine", Name: workload.Put64, Against: "limit", Figure: 0.5, Wanted: ">= 0.55", Verdict: "missed"},
		{Kind: "engine", Name: workload.Put64, Against: "bbolt", Figure: 5, Wanted: ">= 5", Verdict: "reached"},
		{Kind: "engine", Name: workload.Put64, Against: "rocksdb", Wanted: ">= 1.25", Verdict: "not on this machine"},
		{Kind: "engine", Name: workload.Memory, Against: "pebble", Figure: 300.0 / 290, Wanted: "<= 1.1", Verdict: "reached"},
		{Kind: "engine", Name: workload.Open1, Figure: 120, Wanted: "<= 100", Verdict: "missed"},
		{Kind: "engine", Name: workload.OpenAllocs, Figure: 0.001, Wanted: "0", Verdict: "reached"},
		{Kind: "http", Name: workload.HTTPBatch100, Against: "own bulk/1", Figure: 0.75, Wanted: ">= 0.6", Verdict: "reached"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("evaluateGoals() = %+v\nwant %+v", got, want)
	}
}

func TestBackgroundCPUFraction_IsClampedToZeroAndOne(t *testing.T) {
	check := func(busy, own, elapsed time.Duration, low, high float64) {
		t.Helper()
		if got := backgroundCPUFraction(busy, own, elapsed); got < low || got > high {
			t.Errorf("backgroundCPUFraction(%v, %v, %v) = %v, want %v to %v", busy, own, elapsed, got, low, high)
		}
	}
	check(0, time.Second, time.Second, 0, 0) // the system does not report CPU time
	check(time.Second, time.Second, time.Second, 0, 0)
	check(time.Hour, 0, time.Second, 1, 1)
}

// RunText succeeds only if every query has a match, because bleveIndex.Search otherwise returns an
// error.
func TestBleve_FindsIndexedTexts(t *testing.T) {
	_, err := workload.RunText(&workload.Config{Dir: t.TempDir(), Short: true}, "bleve", openBleve)
	if err != nil {
		t.Fatal(err)
	}
}
