package replication_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
)

// A document is recreated in a group that has purged its tombstone. The other group still has the
// tombstone, which the new change vector does not contain.
func TestExchange_AcceptsRecreatedDocument(t *testing.T) {
	wantBody := func(t *testing.T, g *group, want string) {
		t.Helper()
		for _, c := range g.replicas {
			if text := c.dump(t); !strings.Contains(text, want) || strings.Contains(text, " version ") || strings.Contains(text, " revision ") {
				t.Errorf("node %s of group %d should have only %s, and has:\n%s", c.tag, g.base, want, text)
			}
		}
	}
	t.Run("one way, without conflicts", func(t *testing.T) {
		withWorld(t, func(w *world) {
			t, x, y := w.t, w.add(2), w.add(2, keepingConflicts)
			w.replicate(x, y).connect(0, 0)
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
	for name, deleter := range map[string]int{"after a cluster-wide transaction at the source": 0, "after a cluster-wide transaction at the destination": 1} {
		t.Run(name, func(t *testing.T) {
			withWorld(t, func(w *world) {
				t, x, y := w.t, w.add(1), w.add(1)
				w.sink(x, y).connect(0, 0)
				w.groups[deleter].applyClusterTx(0, 7, database.ClusterTxWrite{ID: "docs/1", Data: parsed(t, `{"n":1}`)})
				settle()
				w.groups[deleter].applyClusterTx(0, 8, database.ClusterTxWrite{ID: "docs/1"})
				x.wantTombstones(0)
				x.replicas[0].put(t, "docs/1", `{"n":2}`)
				settle()
				wantBody(t, x, `"n":2`)
				wantBody(t, y, `"n":2`)
			})
		})
	}
	t.Run("a write concurrent with a cluster-wide delete loses", func(t *testing.T) {
		withWorld(t, func(w *world) {
			t, x, y := w.t, w.add(1), w.add(1)
			l := w.sink(x, y).connect(0, 0)
			x.replicas[0].put(t, "docs/1", `{"n":1}`)
			settle()
			l.disconnect()
			y.applyClusterTx(0, 7, database.ClusterTxWrite{ID: "docs/1"})
			advanceTime(time.Second)
			x.replicas[0].put(t, "docs/1", `{"n":2}`)
			l.connect(0, 0)
			settle()
			x.wantIDs()
			y.wantIDs()
		})
	})
}
