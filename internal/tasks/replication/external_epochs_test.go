package replication_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Every restart starts an epoch, so the document's change vector becomes longer than a key of the
// index of revisions.
func TestExchange_SurvivesRollingRestartsOfAllWriters(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(3), env.addGroup(3)
		forth, back := env.addReplication(x, y), env.addReplication(y, x)
		const rounds = changevector.EpochsMax + 2
		for round := range rounds {
			for i := range 3 {
				for _, g := range env.groups {
					g.stop(g.replicas[i])
					advanceTime(time.Second)
					g.start(g.replicas[i])
					g.replicas[i].put(t, "docs/1", fmt.Sprintf(`{"v":"%d-%d"}`, round, g.idBase))
				}
				back.connect(i, i)
				advanceTime(time.Second) // x resolves the conflict
				forth.connect(i, i)
				advanceTime(3 * time.Second)
				env.disconnectAll()
			}
		}
		env.wantValue("docs/1", fmt.Sprint(rounds-1, "-", y.idBase))

		db, longest := x.replicas[0].db, 0
		must(t, db.View(func(tx *storage.ReadTx) error {
			for revision, err := range db.Store().Revisions().List(tx, "docs/1") {
				must(t, err)
				longest = max(longest, len(revision.ChangeVector))
				if _, ok, err := db.Store().Revisions().ByVector(tx, revision.ChangeVector); !ok {
					t.Errorf("the revision with a change vector of %d bytes is not found: %v", len(revision.ChangeVector), err)
				}
			}
			for err := range db.Store().Check(tx) {
				t.Error(err)
			}
			return nil
		}))
		if longest <= table.KeyBytesMax {
			t.Errorf("the longest change vector of a revision has %d bytes, want more than a key can have", longest)
		}
	})
}

// The source has only ever been connected to node A of the destination, and connects to node B
// after both were rolled back.
func TestExchange_DetectsRollbackOfWholeGroupOnAnyNode(t *testing.T) {
	for _, lostOwnWrite := range []bool{false, true} {
		t.Run(fmt.Sprint("own write=", lostOwnWrite), func(t *testing.T) {
			withEnv(t, func(env *testEnv) {
				t, source, destination := env.t, env.addGroup(1), env.addGroup(2)
				task, writer := env.addReplication(source, destination).connect(0, 0), source
				if lostOwnWrite {
					env.addReplication(destination, source).connect(0, 0)
					writer = destination
				}
				source.replicas[0].put(t, "docs/1", `{}`)
				settle()
				snapshots := []*memfs.FS{destination.replicas[0].snapshot(), destination.replicas[1].snapshot()}
				writer.replicas[0].put(t, "docs/2", `{"v":"lost"}`)
				settle()
				env.disconnectAll()
				destination.network.Cut("A")
				for i, r := range destination.replicas {
					destination.rollBack(r, snapshots[i])
				}
				destination.network.Heal("A")
				settle()
				for range 5 {
					destination.replicas[1].put(t, "docs/3", `{}`)
				}
				task.connect(0, 1)
				settle()
				env.wantValue("docs/2", "lost")
			})
		})
	}
}

// The task back to the rolled-back group is new, so it has no high-water marks to compare.
func TestExchange_NewTaskReturnsLostWritesOfAllNodes(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		x, y := env.addGroup(2), env.addGroup(1)
		snapshots := []*memfs.FS{x.replicas[0].snapshot(), x.replicas[1].snapshot()}
		env.addReplication(x, y).connect(0, 0)
		x.replicas[0].put(env.t, "docs/1", `{"v":"lost"}`)
		x.replicas[1].put(env.t, "docs/2", `{"v":"lost"}`)
		x.commitClusterTx(9, x.proposeClusterTx("docs/3", "lost"))
		env.disconnectAll()
		x.network.Cut("A")
		for i, r := range x.replicas {
			x.rollBack(r, snapshots[i])
		}
		x.network.Heal("A")
		x.commitClusterTx(10, x.proposeClusterTx("docs/4", "new"))
		env.addReplication(y, x).connect(0, 0)
		settle()
		for _, id := range []string{"docs/1", "docs/2", "docs/3"} {
			env.wantValue(id, "lost")
		}
	})
}
