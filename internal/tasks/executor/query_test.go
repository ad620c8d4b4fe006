package executor_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/query/running"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// A task needs only the executor to run a query: the executor selects the index, creates it through
// the cluster and waits for it.
func TestQuery_CreatesAutoIndex(t *testing.T) {
	n := startNode(t)
	n.putShops()
	request := executor.NewRequest("from Shops where City = $city order by Size as long", n.parse(`{"city":"ulm"}`))
	if ids := n.queryIDs(request); !slices.Equal(ids, []string{"shops/1", "shops/3"}) {
		t.Errorf("query results = %v, want exactly the shops of putShops that satisfy the where clause", ids)
	}
	all := n.db.Indexes().All()
	if len(all) != 1 || all[0].Name() != "Auto/Shops/ByCityAndSize" {
		t.Fatalf("indexes = %v, want only Auto/Shops/ByCityAndSize", all)
	}
	n.put("shops/4", `{"City":"Ulm","Size":1,"@metadata":{"@collection":"Shops"}}`)
	request.Freshness = executor.Freshness{Wait: true, Timeout: time.Minute}
	if ids := n.queryIDs(request); !slices.Equal(ids, []string{"shops/4", "shops/1", "shops/3"}) {
		t.Errorf("non-stale query after a put = %v, want shops 4, 1 and 3", ids)
	}
	if ids := n.queryIDs(executor.NewRequest("from Shops order by id() desc limit 1", nil)); !slices.Equal(ids, []string{"shops/4"}) {
		t.Errorf("query without an index = %v, want shops/4", ids)
	}
}

// A node that is partitioned from the majority still serves queries that need a new index. Once the
// partition heals, the cluster's index replaces the temporary one.
func TestQuery_NeedsNoMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t)
		n.putShops()
		request := executor.NewRequest("from Shops where City = 'Ulm'", nil)
		n.partitioned = true
		if ids := n.queryIDs(request); len(ids) != 2 {
			t.Errorf("query results = %v, want exactly the shops of putShops that satisfy the where clause", ids)
		}
		n.put("shops/4", `{"City":"Ulm","@metadata":{"@collection":"Shops"}}`)
		request.Freshness = executor.Freshness{Wait: true, Timeout: time.Minute}
		if ids := n.queryIDs(request); len(ids) != 3 {
			t.Errorf("query after a put = %v, want 3 results", ids)
		}
		n.partitioned = false
		if ids := n.queryIDs(executor.NewRequest("from Shops where Size = 7", nil)); len(ids) != 1 {
			t.Errorf("query results = %v, want exactly the shops of putShops that satisfy the where clause", ids)
		}
		if all := n.db.Indexes().All(); len(all) != 1 || all[0].Name() != "Auto/Shops/ByCityAndSize" {
			t.Errorf("the indexes are %v, want only Auto/Shops/ByCityAndSize, which replaces the temporary index", all)
		}
		if ids := n.queryIDs(request); len(ids) != 3 {
			t.Errorf("query after the partition healed = %v, want 3 results", ids)
		}
	})
}

// Queries run by tasks are listed among the running queries too, and can be killed. A query leaves
// the list even if its callback panics.
func TestQuery_CanBeKilled(t *testing.T) {
	n := startNode(t)
	n.putShops()
	q, err := n.Query(t.Context(), n.source(), executor.NewRequest("from Shops where City = 'Ulm'", nil))
	n.must(err)
	unblocked := false
	q.Unblock = func() { unblocked = true }
	err = q.View(t.Context(), func(executor.View) error {
		list := n.Running().List("db1")
		if len(list) != 1 || list[0].Index != "Auto/Shops/ByCity" {
			t.Errorf("running queries = %+v, want one on Auto/Shops/ByCity", list)
		}
		n.must(n.Running().Kill("db1", "", list[0].ID))
		return context.Canceled
	})
	if _, killed := errors.AsType[*running.KilledError](err); !killed || !unblocked {
		t.Errorf("View() = %v, unblocked = %v; want a KilledError and a call of Unblock", err, unblocked)
	}
	func() {
		defer func() { _ = recover() }()
		_ = q.View(t.Context(), func(executor.View) error { panic("bug in the caller") })
	}()
	if left := n.Running().List(""); len(left) != 0 {
		t.Errorf("running queries after a kill and a panic = %+v, want none", left)
	}
}

// Queries that read the same document snapshot share the indexes that were opened before it was
// taken.
func TestIndexSnapshotSet_SharesNewestSnapshotOfEachIndex(t *testing.T) {
	n := startNode(t)
	n.putShops()
	var snapshots executor.IndexSnapshotSet
	defer snapshots.Close()
	var queries []*executor.Query
	for i, text := range []string{"from Shops where Size > 10", "from Shops", "from Shops where Size < 10"} {
		request := executor.NewRequest(text, nil)
		request.Freshness = executor.Freshness{Wait: true, Timeout: time.Minute}
		q, err := n.Query(t.Context(), n.source(), request)
		n.must(err)
		q.Source.Index = snapshots.Open(t.Context(), q)
		queries = append(queries, q)
		n.put(fmt.Sprint("shops/9", i), `{"Size":20,"@metadata":{"@collection":"Shops"}}`)
	}
	if queries[1].Source.Index != nil {
		t.Error("Open() returned an index snapshot for a query that needs no index, want nil")
	}
	// The first query finds 4 shops, not 2: it sees the newer index snapshot that the last query
	// opened, which has two of the three added shops. The second query reads the documents, and
	// finds all 6.
	for i, want := range []int64{4, 6, 1} {
		n.must(queries[i].View(t.Context(), func(v executor.View) error {
			result, err := v.Run()
			if err == nil && result.Total != want {
				t.Errorf("query %d finds %d, want %d", i, result.Total, want)
			}
			return err
		}))
	}
}
