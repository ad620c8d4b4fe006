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
// result of Set.Await. It checks that at least as many replicas as Await reported really have the
// document with the given ID.
func (g *group) await(source *testReplica, documentID string, n int, timeout time.Duration) (confirmed int, err error) {
	g.t.Helper()
	ctx, cancel := context.WithTimeout(g.t.Context(), timeout)
	defer cancel()
	var last int64
	must(g.t, source.db.View(func(tx *storage.ReadTx) (err error) { last, err = source.db.Store().LastEtag(tx); return err }))
	confirmed, err = source.set.Await(ctx, changevector.Entry{Tag: source.tag, Etag: last, DatabaseID: source.db.ID()}, n, func(string) bool { return true })
	withDocument := 0
	for _, other := range g.replicas {
		if other == source {
			continue
		}
		must(g.t, other.db.View(func(tx *storage.ReadTx) error {
			_, ok, err := other.db.Store().Get(tx, documentID)
			if ok {
				withDocument++
			}
			return err
		}))
	}
	if withDocument < confirmed {
		g.t.Errorf("%d replicas have %s, but Await reported %d", withDocument, documentID, confirmed)
	}
	return confirmed, err
}

func TestSet_AwaitReturnsWhenEnoughReplicasHaveWrite(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, source := g.t, g.replicas[0]
		for i := range 20 {
			id := fmt.Sprint("docs/", i)
			source.put(t, id, `{}`)
			if confirmed, err := g.await(source, id, 2, time.Second); confirmed < 2 || err != nil {
				t.Errorf("Await(%s, 2) = %d, %v; want 2, nil", id, confirmed, err)
			}
		}
		g.network.Cut("C")
		source.put(t, "cut", `{}`)
		if confirmed, err := g.await(source, "cut", 1, time.Second); confirmed != 1 || err != nil {
			t.Errorf("with C partitioned, Await(1) = %d, %v; want 1, nil", confirmed, err)
		}
		if confirmed, err := g.await(source, "cut", 2, time.Second); confirmed != 1 || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("with C partitioned, Await(2) = %d, %v; want 1 and a timeout", confirmed, err)
		}
		heal := time.AfterFunc(time.Minute, func() { g.network.Heal("C") })
		defer heal.Stop()
		if confirmed, err := g.await(source, "cut", 2, 2*time.Minute); confirmed != 2 || err != nil {
			t.Errorf("after the partition healed, Await(2) = %d, %v; want 2, nil", confirmed, err)
		}
	})
}
