package server_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/readiness"
)

func TestReadiness_WaitsUntilRecordIsApplied(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		nodes := startThreeNodes(t)
		a, b := nodes[0], nodes[1]
		disk := errorfs.New(b.disk)
		b.disk = disk
		b.restart()
		advanceSeconds(3)
		if _, err := a.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "db", ReplicationFactor: 3}); err != nil {
			t.Fatal(err)
		}
		advanceSeconds(3)
		wantCaughtUp := func(want bool) {
			t.Helper()
			results, err := b.Readiness().Check(t.Context(), nil)
			if err != nil || !slices.Contains(results, readiness.Result{Name: "caught-up", Failed: !want}) {
				t.Errorf("Check = %v, %v; want caught up = %t", results, err, want)
			}
		}

		gate := disk.BlockNext(func(op errorfs.Op) bool { return strings.Contains(op.Name, "Indexes") })
		const index = `{"A":{"Name":"A","Maps":["from o in docs.Orders select new { o.N }"]}}`
		if _, err := a.PutIndexes(t.Context(), "", state.PutIndexes{Name: "db", Static: []byte(index)}); err != nil {
			t.Fatal(err)
		}
		<-gate.Reached
		wantCaughtUp(false)
		gate.Release <- nil
		wantCaughtUp(true)
	})
}
