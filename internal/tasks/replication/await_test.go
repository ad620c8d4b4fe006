package replication_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
)

// await waits up to timeout until n other replicas have the writes of source, and returns the
// result of Set.Await. It checks that at least as many replicas as Await reported have the document
// id.
func (g *group) await(c *testReplica, id string, n int, timeout time.Duration) (have int, err error) {
	g.t.Helper()
	ctx, cancel := context.WithTimeout(g.t.Context(), timeout)
	defer cancel()
	var last int64
	must(g.t, c.db.View(func(tx *storage.ReadTx) (err error) { last, err = c.db.Store().LastEtag(tx); return err }))
	have, err = c.set.Await(ctx, changevector.Entry{Tag: c.tag, Etag: last, DatabaseID: c.db.ID()}, n, func(string) bool { return true })
	holders := 0
	for _, other := range g.replicas {
		if other == c {
			continue
		}
		must(g.t, other.db.View(func(tx *storage.ReadTx) error {
			_, ok, err := other.db.Store().Get(tx, id)
			if ok {
				holders++
			}
			return err
		}))
	}
	if holders < have {
		g.t.Errorf("%d replicas have %s, but Await reported %d", holders, id, have)
	}
	return have, err
}

func TestSet_Await(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, first := g.t, g.replicas[0]
		for i := range 20 {
			id := fmt.Sprint("docs/", i)
			first.put(t, id, `{}`)
			if have, err := g.await(first, id, 2, time.Second); have < 2 || err != nil {
				t.Errorf("Await(%s, 2) = %d, %v; want 2, nil", id, have, err)
			}
		}
		g.network.Cut("C")
		first.put(t, "cut", `{}`)
		if have, err := g.await(first, "cut", 1, time.Second); have != 1 || err != nil {
			t.Errorf("with C partitioned, Await(1) = %d, %v; want 1, nil", have, err)
		}
		if have, err := g.await(first, "cut", 2, time.Second); have != 1 || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("with C partitioned, Await(2) = %d, %v; want 1 and a timeout", have, err)
		}
		heal := time.AfterFunc(time.Minute, func() { g.network.Heal("C") })
		defer heal.Stop()
		if have, err := g.await(first, "cut", 2, 2*time.Minute); have != 2 || err != nil {
			t.Errorf("after the partition healed, Await(2) = %d, %v; want 2, nil", have, err)
		}
	})
}
