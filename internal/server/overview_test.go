package server_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/monitor"
)

// A node reports a full disk as a problem, and clears the problem when there is space again.
// NodeOverview.Record is the node's latest health report, not a database record.
func TestClusterOverview_ReportsAndClearsFullDisk(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New(memfs.WithoutCrashTracking())
		o := testOptions(disk)
		o.Now = time.Now
		s := mustOpen(t, o)
		db := mustCreate(t, s, "Shop")
		waitUntil := func(description string, cond func(monitor.NodeOverview) bool) {
			t.Helper()
			for deadline := time.Now().Add(time.Minute); ; <-time.After(20 * time.Millisecond) {
				overview := s.Monitor().ClusterOverview()
				if len(overview.Nodes) == 1 && overview.Nodes[0].Responsive && cond(overview.Nodes[0]) {
					return
				}
				if time.Now().After(deadline) {
					t.Fatalf("timed out waiting until %s: %+v", description, overview.Nodes)
				}
			}
		}
		isFull := func(p gossip.Problem) bool { return p.Kind == gossip.DiskFull && p.Database == "Shop" }
		waitUntil("the node has no problems", func(n monitor.NodeOverview) bool { return len(n.Record.Databases) == 1 && len(n.Record.Problems) == 0 })

		putLargeDocument := func() error {
			text := make([]byte, 1<<20)
			for i, r := 0, rand.New(rand.NewPCG(1, 1)); i < len(text); i++ {
				text[i] = byte('a' + r.IntN(26))
			}
			doc, err := jsondoc.Parse([]byte(`{"text":"` + string(text) + `"}`))
			if err != nil {
				t.Fatal(err)
			}
			return db.Do(t.Context(), &database.Put{In: docstore.Put{ID: "a/", Data: doc}})
		}
		disk.SetSizeBytesMax(disk.UsedBytes())
		for range 100 {
			if putLargeDocument() != nil {
				break
			}
		}
		waitUntil("the disk is full", func(n monitor.NodeOverview) bool { return slices.ContainsFunc(n.Record.Problems, isFull) })
		disk.SetSizeBytesMax(1 << 40)
		if err := putLargeDocument(); err != nil {
			t.Fatal(err)
		}
		waitUntil("the disk is no longer full", func(n monitor.NodeOverview) bool { return len(n.Record.Problems) == 0 })
	})
}
