package replication_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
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

// proposeClusterTx returns a put with the Base that the first replica would give it.
func (g *group) proposeClusterTx(id, value string) database.ClusterTxWrite {
	g.t.Helper()
	db := g.replicas[0].db
	write := database.ClusterTxWrite{ID: id, Data: mustParse(g.t, `{"v":"`+value+`"}`)}
	must(g.t, db.View(func(tx *storage.ReadTx) error {
		proposal := docstore.ClusterTxProposal{DocumentID: id, ClusterTxID: replicaID(g.idBase + 200), At: time.Now()}
		base, err := db.Store().ClusterTxBase(tx, proposal)
		write.Base = new(base.String())
		return err
	}))
	return write
}

// commitClusterTx applies a write on all replicas, and lets replication settle.
func (g *group) commitClusterTx(raftIndex int64, write database.ClusterTxWrite) {
	g.t.Helper()
	for i := range g.replicas {
		g.applyClusterTx(i, raftIndex, write)
	}
	settle()
}

// wantValue checks the field v of a document on all replicas of all groups.
func (env *testEnv) wantValue(id, value string) {
	env.t.Helper()
	for i, g := range env.groups {
		for _, r := range g.replicas {
			if _, got := r.document(env.t, id); got != `{"v":"`+value+`"}` {
				env.t.Errorf("%s on node %s of group %d = %s, want v = %q", id, r.tag, i, got, value)
			}
		}
	}
}

// All nodes of a cluster are rolled back together with their Raft logs. The last lost transaction
// has the index 12.
func TestExchange_ClusterTxWinsAfterRollbackOfAllNodes(t *testing.T) {
	run := func(env *testEnv, replicas int, reusedIndex int64, isTwoWay bool) {
		x, y := env.addGroup(replicas), env.addGroup(1)
		env.addReplication(x, y).connect(0, 0)
		if isTwoWay {
			env.addReplication(y, x).connect(0, 0)
		}
		x.commitClusterTx(7, x.proposeClusterTx("docs/1", "first"))
		var rollbacks []func()
		for _, r := range x.replicas {
			snapshot := r.snapshot()
			rollbacks = append(rollbacks, func() { x.rollBack(r, snapshot) })
		}
		x.commitClusterTx(11, x.proposeClusterTx("docs/2", "lost"))
		x.commitClusterTx(12, x.proposeClusterTx("docs/1", "lost"))
		env.disconnectAll()
		x.network.Cut("A")
		for _, rollBack := range slices.Backward(rollbacks) {
			rollBack()
		}
		x.network.Heal("A")

		x.commitClusterTx(reusedIndex, x.proposeClusterTx("docs/1", "new"))
		for _, task := range env.tasks {
			task.connect(0, 0)
		}
		settle()
		env.wantValue("docs/1", "new")
		if isTwoWay {
			env.wantValue("docs/2", "lost")
		}
		x.commitClusterTx(reusedIndex+1, x.proposeClusterTx("docs/2", "new"))
		env.wantValue("docs/2", "new")
	}
	for _, replicas := range []int{1, 2} {
		for _, reusedIndex := range []int64{8, 12, 20} {
			for _, isTwoWay := range []bool{false, true} {
				t.Run(fmt.Sprintf("replicas=%d,index=%d,two-way=%v", replicas, reusedIndex, isTwoWay), func(t *testing.T) {
					withEnv(t, func(env *testEnv) { run(env, replicas, reusedIndex, isTwoWay) })
				})
			}
		}
	}
}

// One replica has a transaction of another cluster when it applies a transaction of its own
// cluster. The other replica gets the two in the opposite order.
func TestExchange_ClusterTxsOfTwoClustersConvergeInEitherOrder(t *testing.T) {
	for _, proposerHasSeenIt := range []bool{false, true} {
		t.Run(fmt.Sprint("seen=", proposerHasSeenIt), func(t *testing.T) {
			withEnv(t, func(env *testEnv) {
				x, y := env.addGroup(2), env.addGroup(1)
				x.network.Cut("B")
				inbound := env.addReplication(y, x).connect(0, 0)
				write := x.proposeClusterTx("docs/1", "local")
				settle()
				y.commitClusterTx(1<<32, y.proposeClusterTx("docs/1", "foreign"))
				if proposerHasSeenIt {
					write = x.proposeClusterTx("docs/1", "local")
				}
				x.applyClusterTx(1, 9, write)
				x.applyClusterTx(0, 9, write)
				inbound.disconnect()
				inbound.connect(0, 1)
				settle()
				x.network.Heal("B")
				env.addReplication(x, y).connect(0, 0)
				settle()
				settle()
				env.wantValue("docs/1", "local")
			})
		})
	}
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

// A single server is rolled back together with its Raft log, so its next cluster-wide transactions
// have Raft indexes that the other database has already seen.
func TestExchange_KeepsClusterTxWithReusedRaftIndex(t *testing.T) {
	// below, at and above the Raft index of the last lost transaction, which is 12
	for _, reusedIndex := range []int64{8, 12, 20} {
		t.Run(fmt.Sprint("Raft index ", reusedIndex), func(t *testing.T) {
			withEnv(t, func(env *testEnv) {
				t, x, y := env.t, env.addGroup(1), env.addGroup(1)
				write := func(index int64, id, value string) {
					x.applyClusterTx(0, index, database.ClusterTxWrite{ID: id, Data: mustParse(t, `{"v":"`+value+`"}`)})
					settle()
				}
				tasks := []*externalTask{env.addReplication(x, y).connect(0, 0), env.addReplication(y, x).connect(0, 0)}
				write(7, "docs/1", "first")
				snapshot := x.replicas[0].snapshot()
				write(11, "docs/2", "only in the lost history")
				write(12, "docs/1", "lost")
				env.disconnectAll()
				x.rollBack(x.replicas[0], snapshot)
				write(reusedIndex, "docs/1", "new")
				for _, task := range tasks {
					task.connect(0, 0)
				}
				settle()

				// One version of docs/1 wins, and the other is a revision.
				content := strings.Join(env.wantSame("", true, x, y), "\n")
				for _, want := range []string{`"new"`, `"lost"`, "only in the lost history"} {
					if !strings.Contains(content, want) {
						t.Errorf("%s is missing in\n%s", want, content)
					}
				}
				write(reusedIndex+1, "docs/1", "next")
				for side, g := range map[string]*group{"source": x, "destination": y} {
					if _, body := g.replicas[0].document(t, "docs/1"); body != `{"v":"next"}` {
						t.Errorf("after the next transaction, docs/1 at the %s is %s, want the version that this transaction wrote", side, body)
					}
				}
			})
		})
	}
}
