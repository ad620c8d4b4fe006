package replication_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
)

// A document is recreated in a group that has purged its tombstone. The other group still has the
// tombstone, which the new change vector does not contain. The new document must replace that
// tombstone without a conflict, which would show in a dump as " version " lines or as a revision.
//
// In the names of the subtests, the source is x, which recreates the document, and the destination
// is y.
func TestExchange_AcceptsRecreatedDocument(t *testing.T) {
	wantBody := func(t *testing.T, g *group, want string) {
		t.Helper()
		for _, replica := range g.replicas {
			if text := replica.dump(t); !strings.Contains(text, want) || strings.Contains(text, " version ") || strings.Contains(text, " revision ") {
				t.Errorf("node %s of group %d: want %s without conflicts or revisions, got:\n%s", replica.tag, g.idBase, want, text)
			}
		}
	}
	t.Run("one way, without conflicts", func(t *testing.T) {
		withEnv(t, func(env *testEnv) {
			t, x, y := env.t, env.addGroup(2), env.addGroup(2, keepConflicts)
			env.addReplication(x, y).connect(0, 0)
			for range 2 {
				x.replicas[1].put(t, "docs/1", `{"n":1}`)
				x.replicas[1].do(t, &database.Delete{ID: "docs/1"})
				x.wantTombstones(0)
				x.replicas[0].put(t, "docs/1", `{"n":2}`)
				x.replicas[0].do(t, &database.Delete{ID: "docs/1"})
				x.wantTombstones(0)
			}
			for _, text := range []string{`{"n":3}`, `{"n":4}`} {
				x.replicas[1].put(t, "docs/1", text)
				settle()
			}
			wantBody(t, y, `"n":4`)
		})
	})
	for name, deletingGroup := range map[string]int{"after a cluster-wide transaction at the source": 0, "after a cluster-wide transaction at the destination": 1} {
		t.Run(name, func(t *testing.T) {
			withEnv(t, func(env *testEnv) {
				t, x, y := env.t, env.addGroup(1), env.addGroup(1)
				env.addSink(x, y).connect(0, 0)
				env.groups[deletingGroup].applyClusterTx(0, 7, database.ClusterTxWrite{ID: "docs/1", Data: mustParse(t, `{"n":1}`)})
				settle()
				env.groups[deletingGroup].applyClusterTx(0, 8, database.ClusterTxWrite{ID: "docs/1"})
				x.wantTombstones(0)
				x.replicas[0].put(t, "docs/1", `{"n":2}`)
				settle()
				wantBody(t, x, `"n":2`)
				wantBody(t, y, `"n":2`)
			})
		})
	}
	t.Run("a write concurrent with a cluster-wide delete loses", func(t *testing.T) {
		withEnv(t, func(env *testEnv) {
			t, x, y := env.t, env.addGroup(1), env.addGroup(1)
			task := env.addSink(x, y).connect(0, 0)
			x.replicas[0].put(t, "docs/1", `{"n":1}`)
			settle()
			task.disconnect()
			y.applyClusterTx(0, 7, database.ClusterTxWrite{ID: "docs/1"})
			advanceTime(time.Second)
			x.replicas[0].put(t, "docs/1", `{"n":2}`)
			task.connect(0, 0)
			settle()
			x.wantIDs()
			y.wantIDs()
		})
	})
}
