package timeseries_test

import (
	"math"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"pgregory.net/rapid"
)

// drawReplicaEntries returns the entries of another replica. It uses few times and values, so that
// collisions are common.
func drawReplicaEntries(t *rapid.T, kind timeseries.Kind, label string) []timeseries.Entry {
	value := rapid.SampledFrom([]float64{0, math.Copysign(0, -1), 1, 2, -1, math.NaN(), math.Inf(1)})
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) timeseries.Entry {
		e := timeseries.Entry{At: start + timeseries.Instant(rapid.IntRange(0, 3).Draw(t, "at")), Dead: rapid.IntRange(0, 5).Draw(t, "dead") == 0}
		if kind == timeseries.Incremental {
			e.Tag = rapid.SampledFrom([]string{"TC:INC-A", "TC:DEC-A", "TC:INC-B"}).Draw(t, "node")
			value := rapid.SampledFrom([]float64{0, 1, 2, 5})
			if e.Tag == "TC:DEC-A" {
				value = rapid.SampledFrom([]float64{0, -1, -2})
			}
			if !e.Dead {
				e.Values = rapid.SliceOfN(value, 1, 3).Draw(t, "values")
			}
			return e
		}
		if !e.Dead {
			e.Values = rapid.SliceOfN(value, 1, 3).Draw(t, "values")
			e.Tag = rapid.SampledFrom([]string{"", "a", "b"}).Draw(t, "tag")
		}
		return e
	}), 0, 6).Draw(t, label)
}

// mergeAll returns a new store into which the lists were merged in order.
func mergeAll(t *rapid.T, kind timeseries.Kind, lists ...[]timeseries.Entry) *memoryStore {
	t.Helper()
	store := &memoryStore{}
	s := timeseries.NewSeries(store, kind)
	for _, list := range lists {
		if _, err := s.Merge(list); err != nil {
			t.Fatalf("%v", err)
		}
	}
	wantValid(t, store)
	return store
}

func TestMerge_IsCommutativeAssociativeAndIdempotent(t *testing.T) {
	for _, kind := range []timeseries.Kind{timeseries.Plain, timeseries.Incremental} {
		rapid.Check(t, func(t *rapid.T) {
			a, b, c := drawReplicaEntries(t, kind, "a"), drawReplicaEntries(t, kind, "b"), drawReplicaEntries(t, kind, "c")
			want := mergeAll(t, kind, a, b, c).allEntries(t)
			// Merging is commutative.
			wantEntries(t, mergeAll(t, kind, c, a, b).allEntries(t), want)
			wantEntries(t, mergeAll(t, kind, b, c, a).allEntries(t), want)
			// Merging is associative: another replica's merged state can be merged instead.
			bc := mergeAll(t, kind, b, c)
			wantEntries(t, mergeAll(t, kind, a, bc.allEntries(t)).allEntries(t), want)
			// Merging is idempotent, and a repeated merge writes nothing.
			store := mergeAll(t, kind, a, b, c)
			puts := store.puts
			s := timeseries.NewSeries(store, kind)
			for _, list := range [][]timeseries.Entry{b, a, want} {
				if change, err := s.Merge(list); err != nil || change != (timeseries.Change{}) {
					t.Fatalf("repeated Merge() = %+v, %v, want no change", change, err)
				}
			}
			for _, r := range bc.rows {
				if _, err := s.MergeSegment(r.data); err != nil {
					t.Fatalf("%v", err)
				}
			}
			if store.puts != puts {
				t.Fatalf("repeated merges wrote %d segments, want 0", store.puts-puts)
			}
		})
	}
}

// In each case the second entry wins, in either merge order. All entries are in round 0. NaN sorts
// after +Inf, and the greater tag decides if the values are equal.
func TestMerge_PicksWinner(t *testing.T) {
	live := func(tag string, values ...float64) timeseries.Entry {
		return timeseries.Entry{At: start, Values: values, Tag: tag}
	}
	wantWinner := func(loser, winner timeseries.Entry) {
		t.Helper()
		for _, order := range [][]timeseries.Entry{{loser, winner}, {winner, loser}} {
			store := &memoryStore{}
			s := timeseries.NewSeries(store, timeseries.Plain)
			for _, e := range order {
				_, err := s.Merge([]timeseries.Entry{e})
				must(t, err)
			}
			wantEntries(t, store.allEntries(t), []timeseries.Entry{winner})
		}
	}
	wantWinner(live("", 9), live("", 1, 1))                 // more values
	wantWinner(live("", 1, 9), live("", 2, 0))              // greater first value
	wantWinner(live("", 2, 0), live("", 2, 1))              // then the next value
	wantWinner(live("", math.Copysign(0, -1)), live("", 0)) // 0 is greater than -0
	wantWinner(live("", math.Inf(1)), live("", math.NaN()))
	wantWinner(live("a", 1), live("b", 1))
	wantWinner(live("z", 9, 9), timeseries.Entry{At: start, Dead: true}) // a dead entry beats a live one
}

// One node overwrites an entry repeatedly. Its last write wins on another node, even if the earlier
// versions arrive there after it. That includes a deletion, and a write after a deletion.
func TestMerge_LastWriteWinsEverywhere(t *testing.T) {
	store, remoteStore := &memoryStore{}, &memoryStore{}
	s := timeseries.NewSeries(store, timeseries.Plain)
	remote := timeseries.NewSeries(remoteStore, timeseries.Plain)
	var states [][]timeseries.Entry
	replicateAndCheck := func(want ...timeseries.Entry) {
		t.Helper()
		wantEntries(t, withoutRounds(store.allEntries(t)), want)
		states = append(states, store.allEntries(t))
		for i := range states { // the newest state first, then the older ones
			_, err := remote.Merge(states[len(states)-1-i])
			must(t, err)
		}
		wantEntries(t, withoutRounds(remoteStore.allEntries(t)), want)
	}
	for _, value := range []float64{5, 3, 3, 4, 1} {
		entry := timeseries.Entry{At: start, Values: []float64{value}}
		_, err := s.Append([]timeseries.Entry{entry})
		must(t, err)
		replicateAndCheck(entry)
	}
	if got := store.allEntries(t)[0].Round; got != 2 {
		t.Errorf("got round %d, want 2: two of the five writes were less than the stored value", got)
	}
	_, err := s.Delete(start, start)
	must(t, err)
	replicateAndCheck(timeseries.Entry{At: start, Dead: true})
	_, err = s.Append([]timeseries.Entry{{At: start, Values: []float64{2}}})
	must(t, err)
	replicateAndCheck(timeseries.Entry{At: start, Values: []float64{2}})
}

// An increment after a delete counts on every replica, and the deleted increments do not return.
func TestIncrement_AfterDeleteCountsEverywhere(t *testing.T) {
	store, remoteStore := &memoryStore{}, &memoryStore{}
	s, remote := timeseries.NewSeries(store, timeseries.Incremental), timeseries.NewSeries(remoteStore, timeseries.Incremental)
	add := func(value float64) {
		_, err := s.Increment("A-x", []timeseries.Entry{{At: start, Values: []float64{value}}})
		must(t, err)
	}
	add(5)
	old := store.allEntries(t)
	_, err := remote.Merge(old)
	must(t, err)
	_, err = s.Delete(start, start)
	must(t, err)
	add(2)
	add(1)
	for _, list := range [][]timeseries.Entry{store.allEntries(t), old} {
		_, err = remote.Merge(list)
		must(t, err)
	}
	for sum, err := range remote.Sums(start, start) {
		if must(t, err); !slices.Equal(sum.Values, []float64{3}) {
			t.Errorf("got %v, want 3", sum.Values)
		}
	}
}

// Two nodes write and exchange their segments in both directions. They must read the same sums as a
// model. In the replica names "A-x" and "B-y", the first letter is the node tag, and the last is
// the database ID.
func TestIncrement_AddsUpAcrossNodes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		stores := map[string]*memoryStore{"A-x": {}, "B-y": {}}
		want := map[timeseries.Instant]map[string][]float64{}
		for range rapid.IntRange(1, 20).Draw(t, "writes") {
			node := rapid.SampledFrom([]string{"A-x", "B-y"}).Draw(t, "node")
			at := start + timeseries.Instant(rapid.IntRange(0, 3).Draw(t, "at"))
			var values []float64
			for range rapid.IntRange(1, 3).Draw(t, "n") {
				values = append(values, float64(rapid.IntRange(-5, 5).Draw(t, "value")))
			}
			s := timeseries.NewSeries(stores[node], timeseries.Incremental)
			if _, err := s.Increment(node, []timeseries.Entry{{At: at, Values: values}}); err != nil {
				t.Fatalf("%v", err)
			}
			if want[at] == nil {
				want[at] = map[string][]float64{}
			}
			sum := append(want[at][node[:1]], make([]float64, max(0, len(values)-len(want[at][node[:1]])))...)
			for i, v := range values {
				sum[i] += v
			}
			want[at][node[:1]] = sum // sums are reported by node tag
			if rapid.Bool().Draw(t, "replicate") {
				replicate(t, stores[node], stores["B-y"], stores["A-x"])
			}
		}
		replicate(t, stores["A-x"], stores["B-y"])
		replicate(t, stores["B-y"], stores["A-x"])
		wantEntries(t, stores["B-y"].allEntries(t), stores["A-x"].allEntries(t))
		wantSums(t, timeseries.NewView(stores["A-x"], timeseries.Incremental), want)
	})
}

// replicate merges the segments of one replica into others.
func replicate(t *rapid.T, from *memoryStore, into ...*memoryStore) {
	t.Helper()
	for _, to := range into {
		if from == to {
			continue
		}
		for _, r := range from.rows {
			if _, err := timeseries.NewSeries(to, timeseries.Incremental).MergeSegment(r.data); err != nil {
				t.Fatalf("%v", err)
			}
		}
	}
}

// wantSums checks the results of Sums, Stats and Last against want, which holds the net values by
// time and then by node tag.
func wantSums(t *rapid.T, v timeseries.View, want map[timeseries.Instant]map[string][]float64) {
	t.Helper()
	n := 0
	for s, err := range v.Sums(timeseries.InstantMin, timeseries.InstantMax) {
		if err != nil {
			t.Fatalf("%v", err)
		}
		n++
		if diff := cmp.Diff(want[s.At], s.Nodes); diff != "" {
			t.Fatalf("at %v (-want +got):\n%s", s.At, diff)
		}
		var total []float64
		for _, values := range want[s.At] {
			total = append(total, make([]float64, max(0, len(values)-len(total)))...)
			for i, v := range values {
				total[i] += v
			}
		}
		if !slices.Equal(s.Values, total) || s.Tag != "TC:INC" {
			t.Fatalf("at %v: got the sum %v with the tag %q, want %v with the tag TC:INC", s.At, s.Values, s.Tag, total)
		}
	}
	if st, err := v.Stats(); err != nil || st.Entries != len(want) || n != len(want) {
		t.Fatalf("Sums() yielded %d sums and Stats() = %+v, want %d entries from both (error: %v)", n, st, len(want), err)
	}
	last, ok, err := v.Last()
	if err != nil || !ok || last.At != slices.Max(slices.Collect(func(yield func(timeseries.Instant) bool) {
		for at := range want {
			if !yield(at) {
				return
			}
		}
	})) {
		t.Fatalf("Last() = %v, %v, %v, want the sum with the latest time", last, ok, err)
	}
}

// One time can have more entries than fit into a segment. Node n, counted from 1, adds 3*n to the
// first value, so the first sum is 3*(1+2+...+60).
func TestIncrement_ManyNodesAtOneTime(t *testing.T) {
	store := &memoryStore{}
	s := timeseries.NewSeries(store, timeseries.Incremental)
	for node := range 60 {
		values := make([]float64, timeseries.ValuesMax)
		for i := range values {
			values[i] = float64((node + 1) * (i + 3))
		}
		_, err := s.Increment(string(rune('A'+node)), []timeseries.Entry{{At: start, Values: values}})
		must(t, err)
	}
	wantValid(t, store)
	sums := 0
	for sum, err := range s.Sums(start, start) {
		must(t, err)
		sums++
		if len(sum.Nodes) != 60 || sum.Values[0] != 3*60*61/2 {
			t.Errorf("got %d nodes with the sum %v, want 60 nodes with the sum 5490", len(sum.Nodes), sum.Values[0])
		}
	}
	if sums != 1 || len(store.rows) < 2 {
		t.Errorf("got %d sums in %d segments, want 1 sum in at least 2 segments", sums, len(store.rows))
	}
	if at, ok, err := s.StartOfLastN(2); at != start || !ok || err != nil {
		t.Errorf("StartOfLastN(2) = %v, %v, %v, want start", at, ok, err)
	}
	change, err := s.Delete(start, start)
	must(t, err)
	if st, err := s.Stats(); change.LiveDelta != -60 || st.Entries != 0 || err != nil {
		t.Errorf("Delete() = %+v, then Stats() = %+v, %v; want Live -60 and no entries", change, st, err)
	}
}

// The invalid increments have a value that is not finite, a tag, no values, no replica name, or a
// replica name of 250 bytes, which with its prefix exceeds TagBytesMax.
func TestIncrement_RejectsInvalidIncrements(t *testing.T) {
	s := timeseries.NewSeries(&memoryStore{}, timeseries.Incremental)
	wantRejected := func(node string, e timeseries.Entry) {
		t.Helper()
		if _, err := s.Increment(node, []timeseries.Entry{e}); err == nil {
			t.Errorf("Increment() accepted %+v from node %.10q, want an error", e, node)
		}
	}
	wantRejected("A", timeseries.Entry{At: start, Values: []float64{math.NaN()}})
	wantRejected("A", timeseries.Entry{At: start, Values: []float64{math.Inf(-1)}})
	wantRejected("A", timeseries.Entry{At: start, Values: []float64{1}, Tag: "t"})
	wantRejected("A", timeseries.Entry{At: start})
	wantRejected("", timeseries.Entry{At: start, Values: []float64{1}})
	wantRejected(string(make([]byte, 250)), timeseries.Entry{At: start, Values: []float64{1}})
	plain := timeseries.NewSeries(&memoryStore{}, timeseries.Plain)
	if _, err := plain.Increment("A", []timeseries.Entry{{At: start, Values: []float64{1}}}); err == nil {
		t.Error("a plain series accepted an increment")
	}
}
