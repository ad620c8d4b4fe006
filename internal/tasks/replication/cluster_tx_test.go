package replication_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// applyClusterTxEverywhere applies a cluster-wide transaction on every replica. A write without
// Data is a delete.
func (g *group) applyClusterTxEverywhere(raftIndex int64, writes ...database.ClusterTxWrite) {
	g.t.Helper()
	for i := range g.replicas {
		g.applyClusterTx(i, raftIndex, writes...)
	}
}

// announceApplied notifies every replica that all have applied the transactions up to raftIndex.
func (g *group) announceApplied(raftIndex int64) {
	for _, replica := range g.replicas {
		replica.set.SetAppliedTransactions(docstore.ClusterTxsUpTo(replicaID(g.idBase+200), raftIndex))
	}
}

// A tombstone can be purged once every transaction in its change vector has been announced as
// applied. The tombstone of docs/2 includes transaction 5, and the tombstone of docs/1 transaction 6.
func TestSet_RemovesTombstonesOfClusterWideWrites(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, g := env.t, env.addGroup(3)
		body := mustParse(t, `{}`)
		create := []database.ClusterTxWrite{{ID: "docs/1", Data: body}, {ID: "docs/2", Data: body}}
		g.applyClusterTxEverywhere(5, create...)
		g.applyClusterTxEverywhere(6, database.ClusterTxWrite{ID: "docs/1"})
		g.replicas[0].do(t, &database.Delete{ID: "docs/2"})
		settle()
		g.wantTombstones(2)

		g.announceApplied(5)
		settle()
		g.wantTombstones(1)

		g.announceApplied(6)
		settle()
		g.wantTombstones(0)
		g.wantIDs()
	})
}

// Replica B applies a cluster-wide delete before the document arrives, so it has no tombstone of
// its own. A must retain its tombstone while B is partitioned, and then send it.
func TestSet_SendsClusterWideDeleteThatHadNoEffectElsewhere(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, g := env.t, env.addGroup(2)
		remove := database.ClusterTxWrite{ID: "docs/1"}
		g.applyClusterTx(1, 5, remove)
		g.replicas[0].put(t, "docs/1", `{}`)
		settle()
		g.network.Cut("B")
		g.applyClusterTx(0, 5, remove)
		g.announceApplied(5)
		settle()
		g.wantTombstonesOn(0, 1)
		g.network.Heal("B")
		settle()
		g.wantIDs()
		g.wantTombstones(0)
	})
}

// wantTombstonesOn purges tombstones on all replicas, and checks how many are left on one of them.
func (g *group) wantTombstonesOn(replicaIndex int, want int64) {
	g.t.Helper()
	if got := g.purgeAndCount()[replicaIndex]; got != want {
		g.t.Errorf("replica %d has %d tombstones, want %d", replicaIndex, got, want)
	}
}

// One replica purges the tombstone of a cluster-wide delete and creates the document again, while
// the other replicas still have the tombstone. The new document must survive.
func TestSet_ClusterWideTombstoneDoesNotDeleteSuccessor(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, g := env.t, env.addGroup(3)
		g.applyClusterTxEverywhere(5, database.ClusterTxWrite{ID: "docs/1", Data: mustParse(t, `{}`)})
		g.applyClusterTxEverywhere(6, database.ClusterTxWrite{ID: "docs/1"})
		g.announceApplied(6)
		g.wantSame() // waits until the links have saved their positions
		removed, err := g.replicas[0].db.CleanTombstones(t.Context(), 1<<62)
		if must(t, err); removed != 1 {
			t.Fatalf("removed %d tombstones, want 1", removed)
		}
		g.replicas[0].put(t, "docs/1", `{"n":2}`)
		settle()
		g.wantIDs("docs/1")
	})
}

// Replica B applies a transaction that its known vector already covers, as happens when a replica
// replays the Raft log from an older state. The document has been deleted and its tombstone purged
// in the meantime, and it must not come back.
func TestSet_KnownTransactionDoesNotReviveDocument(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, g := env.t, env.addGroup(2)
		create := database.ClusterTxWrite{ID: "docs/1", Data: mustParse(t, `{}`)}
		g.applyClusterTx(0, 5, create)
		g.replicas[0].do(t, &database.Delete{ID: "docs/1"})
		g.announceApplied(5)
		settle()
		g.wantTombstones(0)
		g.applyClusterTx(1, 5, create)
		settle()
		g.wantIDs()
	})
}

// The document was restored from another cluster, whose Raft log was longer. Its change vector
// therefore has a higher Raft index (9000) than the new cluster-wide transaction (5). That
// transaction must still win over a concurrent ordinary write, whose body is marked "session".
func TestSet_ClusterWideWriteWinsInARestoredDatabase(t *testing.T) {
	withConfiguredGroup(t, 2, enableOrigins, func(g *group) {
		t := g.t
		for _, replica := range g.replicas {
			replica.do(t, &database.ApplyClusterTx{
				Tx:     docstore.ClusterTx{Index: 9000, ID: replicaID(300), At: time.Now()},
				Writes: []database.ClusterTxWrite{{ID: "docs/1", Data: mustParse(t, `{"by":"original"}`)}},
			})
		}
		settle()
		g.network.Cut("B")
		g.applyClusterTx(0, 5, database.ClusterTxWrite{ID: "docs/1", Data: mustParse(t, `{"by":"transaction"}`)})
		advanceTime(time.Second)
		g.replicas[1].put(t, "docs/1", `{"by":"session"}`)
		g.network.Heal("B")
		settle()
		g.applyClusterTx(1, 5, database.ClusterTxWrite{ID: "docs/1", Data: mustParse(t, `{"by":"transaction"}`)})
		for i, replica := range g.replicas {
			if _, body := replica.document(t, "docs/1"); !strings.Contains(body, "transaction") {
				t.Errorf("replica %d has %s, want the version of the cluster-wide transaction", i, body)
			}
		}
	})
}
