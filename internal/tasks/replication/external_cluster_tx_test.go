package replication_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

func mustParse(t *testing.T, text string) jsondoc.Doc {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	must(t, err)
	return doc
}

// applyClusterTx applies a cluster-wide transaction with the given Raft index on one replica. All
// transactions of a group use the same ID in change vectors, replicaID(g.idBase + 200).
func (g *group) applyClusterTx(replicaIndex int, raftIndex int64, writes ...database.ClusterTxWrite) {
	g.t.Helper()
	g.replicas[replicaIndex].do(g.t, &database.ApplyClusterTx{Tx: docstore.ClusterTx{Index: raftIndex, ID: replicaID(g.idBase + 200), At: time.Now()}, Writes: writes})
}

// A partitioned node receives a later version of a document from outside the group, before it
// applies the cluster-wide transaction that wrote the earlier version.
func TestExchange_LateClusterTxDoesNotOverwriteSuccessor(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(2), env.addGroup(1)
		x.network.Cut("B")
		write := database.ClusterTxWrite{ID: "docs/1", Data: mustParse(t, `{"n":1}`)}
		x.applyClusterTx(0, 7, write)
		env.addReplication(x, y).connect(0, 0)
		settle()
		y.replicas[0].put(t, "docs/1", `{"n":2}`)
		env.addReplication(y, x).connect(0, 1)
		settle()
		x.applyClusterTx(1, 7, write)
		x.network.Heal("B")
		settle()
		if lines := env.wantSame("", true, x, y); !strings.Contains(lines[0], `"n":2`) {
			t.Errorf("content = %s, want the later version with n = 2", lines)
		}
	})
}
