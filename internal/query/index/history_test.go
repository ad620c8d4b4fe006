package index_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/query/index"
)

// runTwoBatches builds a map-reduce index that has two map results per order and fails for an order
// with N = 0. The first batch maps 10 orders, one of which fails. The second processes the deletion
// of one order.
func runTwoBatches(db *testDatabase) *index.Index {
	db.t.Helper()
	orders := map[string]string{"o/0": `{"N":0}`}
	for i := 1; i < 10; i++ {
		orders[fmt.Sprintf("o/%d", i)] = `{"N":2}`
	}
	db.put("Orders", orders)
	must(db.t, db.indexes.ApplyDefinitions([]byte(`{"A":{"Name":"A","Maps":["from o in docs.Orders from n in new[] { 1, 2 } select new { n, Part = n / o.N }"],
		"Reduce":"from r in results group r by r.n into g select new { n = g.Key, Part = g.Sum(x => x.Part) }"}}`), nil))
	x, err := db.indexes.Index("A")
	must(db.t, err)
	must(db.t, x.Wait(db.t.Context()))
	db.put("Orders", map[string]string{"o/1": ""})
	must(db.t, x.Wait(db.t.Context()))
	x.Pause() // waits for the batch, whose statistics are recorded after its results become visible
	return x
}

// The clock advances each time it is read, so that every step takes some time, and the two batches
// together take too long to be merged into one record.
func TestHistory_RecordsBatchStats(t *testing.T) {
	db := openDatabase(t)
	db.clockStep.Store(int64(20 * time.Millisecond))
	list, lost := runTwoBatches(db).Batches(0, 10, nil)
	wantBatch := func(i int, want string) {
		t.Helper()
		b := list[i]
		got := fmt.Sprintf("%d mapped, %d failed, %d removed, %d entries, %d groups", b.Mapped, b.Failed, b.Removed, b.Entries, b.Groups)
		if got != want || b.Batches != 1 || b.EndReason != index.EndDone {
			t.Errorf("batch %d: got %s in %d batches, ended by %s, want %s in 1 batch, ended by Done", i, got, b.Batches, b.EndReason, want)
		}
		var sum time.Duration
		for step, elapsed := range b.StepDurations {
			if sum += elapsed; elapsed == 0 && index.Step(step) != index.StepRead {
				t.Errorf("batch %d: no time recorded for step %s", i, index.Step(step))
			}
		}
		if sum != b.Ended.Sub(b.Started) {
			t.Errorf("batch %d: the steps add up to %v, want the batch duration %v", i, sum, b.Ended.Sub(b.Started))
		}
	}
	if len(list) != 2 || lost != 0 {
		t.Fatalf("got %d batches and %d lost, want 2 and 0: %+v", len(list), lost, list)
	}
	wantBatch(0, "10 mapped, 1 failed, 0 removed, 18 entries, 2 groups")
	wantBatch(1, "0 mapped, 0 failed, 1 removed, 0 entries, 2 groups")
}

// The clock does not advance, so the two batches are merged into one record, with Batches = 2,
// Mapped = 10 and Removed = 1.
func TestHistory_MergesSmallBatches(t *testing.T) {
	db := openDatabase(t)
	x := runTwoBatches(db)
	list, _ := x.Batches(0, 10, nil)
	if len(list) != 1 || list[0].Batches != 2 || list[0].Mapped != 10 || list[0].Removed != 1 {
		t.Errorf("Batches() = %+v, want one record with 2 batches, 10 mapped and 1 removed", list)
	}
	if more, _ := x.Batches(1, 10, nil); len(more) > 0 {
		t.Errorf("Batches(after 1) = %+v, want no records", more)
	}
}

// In an auto map-reduce index, each order line counts as an entry. Two orders with four lines for
// two products give one record with Mapped = 2, Entries = 4 and Groups = 2.
func TestHistory_CountsAutoMapReduceEntries(t *testing.T) {
	db := openDatabase(t)
	req := index.Requirements{Collection: "Orders", GroupBy: []index.GroupKey{{Path: "Lines[].Product"}, {Path: "@metadata.Shop"}}}
	_, missing := db.indexes.Find(req)
	record, err := json.Marshal(map[string]json.RawMessage{missing.Name: missing.JSON()})
	must(t, err)
	db.put("Orders", map[string]string{"o/1": `{"Lines":[{"Product":"a"},{"Product":"a"},{"Product":"b"}]}`, "o/2": `{"Lines":[{"Product":"b"}]}`})
	must(t, db.indexes.ApplyDefinitions(nil, record))
	x, _ := db.indexes.Find(req)
	must(t, x.Wait(t.Context()))
	x.Pause() // waits for the end of the batch
	list, _ := x.Batches(0, 10, nil)
	if len(list) != 1 || list[0].Mapped != 2 || list[0].Entries != 4 || list[0].Groups != 2 {
		t.Errorf("Batches() = %+v, want one record with 2 mapped, 4 entries and 2 groups", list)
	}
	if st, err := x.Stats(); err != nil || st.MaxEntriesPerDocument != 3 {
		t.Errorf("Stats() = %+v, %v, want MaxEntriesPerDocument 3", st, err)
	}
}

// A batch ends at its time limit even if the maps are slow for every document.
func TestHistory_SlowMapsHitTimeLimit(t *testing.T) {
	db := openDatabase(t)
	orders := map[string]string{}
	for i := range 50 {
		orders[fmt.Sprintf("o/%d", i)] = `{"N":1}`
	}
	db.put("Orders", orders)
	db.clockStep.Store(int64(time.Second)) // each read of the clock advances it by a second
	x := db.define("A", `{"Name":"A","Maps":["from o in docs.Orders select new { o.N }"]}`)
	must(t, x.Wait(t.Context()))
	x.Pause()
	list, _ := x.Batches(0, 100, nil)
	if len(list) < 5 || list[0].EndReason != index.EndTimeLimit {
		t.Errorf("got %d batches, the first with end reason %s; want at least 5, the first with EndTime", len(list), list[0].EndReason)
	}
}
