package executor_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

func ignoreProgress(executor.Progress) {}

// The script can read compare-exchange values, and the caller receives progress reports.
func TestUpdate_PatchesMatchingDocuments(t *testing.T) {
	n := startNode(t)
	n.putShops()
	put, err := values.NewPutCompareExchange("db1", "growth", 0, []byte(`100`), nil)
	n.must(err)
	_, err = n.Propose(t.Context(), "", put)
	n.must(err)
	u, err := n.Update(t.Context(), n.source(), executor.NewRequest("from Shops where City = 'Ulm' update { this.Size += cmpxchg('growth') }", nil))
	n.must(err)
	dryRun, err := u.DryRun(t.Context(), "")
	n.must(err)
	if dryRun.Total != 2 || dryRun.ID != "shops/1" || len(dryRun.Outcome.Modified) == 0 {
		t.Errorf("DryRun() = %+v, want 2 matches and a modified shops/1", dryRun)
	}
	var ids []string
	u.OnChanged = func(c executor.BulkResult) { ids = append(ids, c.ID+" "+c.Status) }
	var last executor.Progress
	total, err := u.Run(t.Context(), func(p executor.Progress) { last = p })
	n.must(err)
	if total != 2 || last != (executor.Progress{Processed: 2, Total: 2}) || !slices.Equal(ids, []string{"shops/1 Patched", "shops/3 Patched"}) {
		t.Errorf("Run() = %d, last progress %+v, results %v; want shops/1 and shops/3 patched", total, last, ids)
	}
	request := executor.NewRequest("from Shops where Size > 100", nil)
	request.Freshness = executor.Freshness{Wait: true, Timeout: time.Minute}
	if ids := n.queryIDs(request); len(ids) != 2 {
		t.Errorf("query after the update = %v, want 2 results", ids)
	}
}

// The paused index has two of the three shops in Ulm. The delete fails while the index is stale.
// With AllowStale it deletes those two shops, and once the index has caught up, it deletes the
// third.
func TestDelete_WaitsForTheIndex(t *testing.T) {
	n := startNode(t)
	n.putShops()
	request := executor.NewRequest("from Shops where City = 'Ulm'", nil)
	n.queryIDs(request)
	n.db.Indexes().Pause()
	n.put("shops/4", `{"City":"Ulm","@metadata":{"@collection":"Shops"}}`)
	c, err := n.Delete(t.Context(), n.source(), request)
	n.must(err)
	c.StaleTimeout = time.Millisecond
	_, err = c.Run(t.Context(), ignoreProgress)
	if stale, ok := errors.AsType[*executor.StaleError](err); !ok || stale.Index != "Auto/Shops/ByCity" {
		t.Fatalf("Run() with a paused index = %v, want a StaleError", err)
	}
	c.AllowStale = true
	if total, err := c.Run(t.Context(), ignoreProgress); total != 2 || err != nil {
		t.Errorf("Run() with AllowStale = %d, %v; want 2", total, err)
	}
	n.db.Indexes().Resume()
	c.AllowStale, c.StaleTimeout = false, time.Minute
	if total, err := c.Run(t.Context(), ignoreProgress); total != 1 || err != nil {
		t.Errorf("Run() after the index caught up = %d, %v; want 1", total, err)
	}
}

func TestUpdate_SplitsBatchWithLargeOutput(t *testing.T) {
	n := startNode(t)
	n.putShops()
	u, err := n.Update(t.Context(), n.source(), executor.NewRequest("from Shops update { this.Text = 'x'.repeat(3e6) }", nil))
	n.must(err)
	var processed []int64
	_, err = u.Run(t.Context(), func(p executor.Progress) { processed = append(processed, p.Processed) })
	n.must(err)
	if want := []int64{0, 2, 3}; !slices.Equal(processed, want) {
		t.Errorf("progress = %v, want %v: two transactions", processed, want)
	}
}
