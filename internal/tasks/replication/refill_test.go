package replication_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// Node C runs without its files for a while, as with an unmounted volume, and then gets them back.
// They hold a write that node A lacks, although A's position in C's feed is far beyond it.
func TestSet_SendsUnreplicatedWritesOfReturnedFiles(t *testing.T) {
	tests := []struct {
		name     string
		writer   int
		restarts bool // C writes and restarts before it reaches A, so its files do not look old
	}{
		{name: "own write", writer: 2},
		{name: "own write, and a restart", writer: 2, restarts: true},
		{name: "relayed write", writer: 1},
		{name: "relayed write, and a restart", writer: 1, restarts: true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withGroup(t, 3, func(g *group) {
				t, c := g.t, g.replicas[2]
				c.put(t, "docs/first", `{}`)
				g.wantSame()
				g.network.Cut("A")
				g.replicas[tt.writer].put(t, "orders/1", `{}`)
				advanceTime(time.Minute)
				files := c.snapshot()

				g.network.Cut("B")
				g.rollBack(c, memfs.New())
				g.network.Heal("A")
				c.put(t, "orders/2", `{}`)
				advanceTime(time.Minute)

				g.network.Cut("C")
				g.rollBack(c, files)
				if tt.restarts {
					c.put(t, "docs/later", `{}`)
					g.rollBack(c, c.snapshot())
				}
				g.network.Heal("C")
				advanceTime(time.Minute)
				g.network.Heal("B")
				g.wantSame()
				if got := g.replicas[0].countByPrefix(t, "orders"); got != 2 {
					t.Errorf("node A has %d orders, want 2", got)
				}
			})
		})
	}
}

// While node B runs without its files, A stores only the first of its batches. A's position then
// refers to that epoch, but A's known vector does not show it.
func TestSet_SendsWritesOfReturnedFilesAfterInterruptedSession(t *testing.T) {
	withGroup(t, 2, func(g *group) {
		t, a, b := g.t, g.replicas[0], g.replicas[1]
		b.put(t, "docs/first", `{}`)
		g.wantSame()
		g.network.Cut("B")
		b.put(t, "orders/1", `{}`)
		files := b.snapshot()

		g.rollBack(b, memfs.New())
		for i := range 2 {
			b.putBatch(t, fmt.Sprint("large/", i), 3, 1<<20)
		}
		g.network.LimitLink("B", "A", 4<<20)
		g.network.Heal("B")
		for a.countByPrefix(t, "large") == 0 {
			advanceTime(50 * time.Millisecond)
		}
		g.network.Cut("B")

		g.rollBack(b, files)
		b.put(t, "docs/later", `{}`)
		g.rollBack(b, b.snapshot())
		g.network.Heal("B")
		advanceTime(time.Minute)
		if orders, large := a.countByPrefix(t, "orders"), a.countByPrefix(t, "large"); orders != 1 || large != 3 {
			t.Errorf("node A has %d orders and %d large documents, want 1 and 3", orders, large)
		}
	})
}

// Node B is promoted just after it has received a write from A, which cannot reach C.
func TestSet_ReportsIntactOnlyAfterRelayingEverything(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, a, b, c := g.t, g.replicas[0], g.replicas[1], g.replicas[2]
		var isPromoted, isRefilled atomic.Bool
		b.refillState = func() replication.RefillState {
			if isPromoted.Load() {
				return replication.Intact
			}
			return replication.NotPromoted
		}
		c.onSourceState = func(replication.RefillState) error {
			isRefilled.Store(true)
			if c.countByPrefix(t, "orders") != 1 {
				t.Error("the refill has ended before the order arrived")
			}
			return nil
		}
		g.network.CutLink("A", "C")
		g.rollBack(b, b.snapshot())
		g.rollBack(c, c.snapshot())
		advanceTime(time.Minute)

		a.put(t, "orders/1", `{}`)
		advanceTime(10 * time.Millisecond)
		isPromoted.Store(true)
		b.put(t, "docs/1", `{}`)
		advanceTime(time.Minute)
		if !isRefilled.Load() {
			t.Error("the refill has not ended")
		}
	})
}
