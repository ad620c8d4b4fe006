package server_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/advisor"
)

func TestAdvisor_IndexIsUnusedOnlyIfAllNodesAgree(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := rollingCluster{t, startThreeNodes(t)}
		c.propose(state.CreateDatabase{Name: "Shop", Record: []byte(`{"Topology":{"Members":["A","B","C"]}}`)})
		c.put("A", `"Priority":"High"`)
		db, err := c.nodes[0].Database(t.Context(), "Shop")
		if err != nil {
			t.Fatal(err)
		}
		service := advisor.New(advisor.Options{Cluster: c.nodes[0].Cluster(), UnusedAfter: time.Second})
		want := func(count int, when string) {
			t.Helper()
			if got := service.List(t.Context(), db); len(got) != count {
				t.Errorf("advice %s = %+v, want %d", when, got, count)
			}
		}
		want(1, "without queries")
		snapshot, err := c.indexes(2).All()[0].OpenSnapshot()
		if err != nil {
			t.Fatal(err)
		}
		snapshot.Close()
		want(0, "after a query on C")
		advanceSeconds(2)
		want(1, "later")
		c.nodes[2].stop()
		want(0, "while C is down")
	})
}
