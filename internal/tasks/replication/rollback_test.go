package replication_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// snapshot returns a copy of the files of a running replica, like a snapshot of its disk. The copy
// has only the synced data, as after a power cut.
func (r *testReplica) snapshot() *memfs.FS {
	synctest.Wait()
	return r.fs.AfterCrash(memfs.CrashModes()[0], 1)
}

// rollBack restarts a replica on a copy of the files in snapshot, so that the replica loses every
// write that it made or received since the snapshot was taken. With a snapshot taken just before,
// it loses nothing, and amounts to a restart after a power cut.
//
// These tests call the replica that is rolled back the victim. Its peers are the other replicas of
// its group in the tests of Set, and the replicas of the other group in the tests of Exchange.
func (g *group) rollBack(replica *testReplica, snapshot *memfs.FS) {
	g.stop(replica)
	advanceTime(time.Second)
	replica.fs = snapshot.AfterCrash(memfs.CrashModes()[0], 1)
	g.start(replica)
}

// putOrder writes a document, which these tests call an order, and increments the counter "likes"
// of docs/total in the same transaction. The counter therefore always equals the number of orders,
// unless replication loses or repeats a write.
func (r *testReplica) putOrder(t *testing.T, id string) {
	t.Helper()
	put := &database.Put{In: docstore.Put{ID: id, Data: mustParse(t, `{}`)}}
	r.do(t, &database.Batch{Commands: []database.Command{put, increment("docs/total")}})
}

// wantOrders checks the number of documents whose IDs begin with "orders/", and that the counter
// that putOrder increments agrees with it.
func (r *testReplica) wantOrders(t *testing.T, want int) {
	t.Helper()
	if got := r.countByPrefix(t, "orders"); got != want {
		t.Errorf("node %s has %d orders, want %d", r.tag, got, want)
	}
	must(t, r.db.View(func(tx *storage.ReadTx) error {
		counter, _, err := r.db.Store().Counter(tx, "docs/total", "likes")
		if counter.Total != int64(want) {
			t.Errorf("node %s has counted %d orders, want %d", r.tag, counter.Total, want)
		}
		return err
	}))
}

// Node C is rolled back and loses 20 orders that its peers have. It must get them back, and the
// orders that it writes before it reaches a peer must not collide with them. With missingFolder, C
// restarts without any files. The 22 orders that every case expects are the 20 lost ones, one from
// before the snapshot, and one written at the end.
func TestSet_RecoversFromRollback(t *testing.T) {
	tests := []struct {
		name              string
		missingFolder     bool
		partitionedWrites int // orders written after the rollback, before the replica reaches a peer
	}{
		{name: "no writes before the first contact"},
		{name: "fewer writes than were lost", partitionedWrites: 5},
		{name: "more writes than were lost", partitionedWrites: 30},
		{name: "missing folder", missingFolder: true},
		{name: "missing folder, and writes before the first contact", missingFolder: true, partitionedWrites: 30},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withGroup(t, 3, func(g *group) {
				t, c := g.t, g.replicas[2]
				c.put(t, "docs/total", `{}`)
				c.putOrder(t, "orders/")
				g.wantSame()
				snapshot := c.snapshot()
				if tt.missingFolder {
					snapshot = memfs.New()
				}
				for range 20 {
					c.putOrder(t, "orders/") // The server generates the ID from the etag.
				}
				g.wantSame()
				g.network.Cut("C")
				g.rollBack(c, snapshot)
				for range tt.partitionedWrites {
					c.put(t, "docs/total", `{}`)
					c.putOrder(t, "orders/")
				}
				g.network.Heal("C")
				g.wantSame()
				c.putOrder(t, "orders/")
				g.wantSame()
				for _, replica := range g.replicas {
					replica.wantOrders(t, 22+tt.partitionedWrites)
				}
			})
		})
	}
}

func TestSet_KeepsBothVersionsAfterRollback(t *testing.T) {
	withGroup(t, 2, func(g *group) {
		t, b := g.t, g.replicas[1]
		b.put(t, "docs/1", `{"v":"first"}`)
		snapshot := b.snapshot()
		b.put(t, "docs/1", `{"v":"lost"}`)
		g.wantSame()
		g.network.Cut("B")
		g.rollBack(b, snapshot)
		b.put(t, "docs/1", `{"v":"new"}`)
		g.network.Heal("B")
		content := g.wantSame()
		if _, body := b.document(t, "docs/1"); body != `{"v":"new"}` || !strings.Contains(content, `"lost"`) {
			t.Errorf("want the new version, and the lost one as a revision; got\n%s", content)
		}
	})
}

// The deletes that a replica has lost take effect again, even if the others have purged their
// tombstones.
func TestSet_DeletesAgainAfterRollback(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, c := g.t, g.replicas[2]
		c.put(t, "docs/deleted", `{}`)
		g.wantSame()
		snapshot := c.snapshot()
		c.do(t, &database.Delete{ID: "docs/deleted"})
		advanceTime(time.Minute)
		if n := g.purgeTombstones(); n != 3 {
			t.Fatalf("%d tombstones were removed, want 3", n)
		}
		g.network.Cut("C")
		g.rollBack(c, snapshot)
		c.put(t, "docs/new", `{}`)
		g.network.Heal("C")
		g.wantSame()
		g.wantIDs("docs/new")
	})
}

// C restarts three times while it is connected, and must keep writing under its original ID. Its
// last write has the etag 7, after three writes of its own and three received from A.
func TestSet_ContinuesEpochAfterOrdinaryRestart(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, a, c := g.t, g.replicas[0], g.replicas[2]
		for i := range 3 {
			c.put(t, "docs/1", `{}`)
			g.stop(c)
			// A peer confirms that the replica has lost no writes only after it has closed the
			// replica's previous session. Without that confirmation, the replica would start a new
			// epoch.
			synctest.Wait()
			a.put(t, fmt.Sprint("other/", i), `{}`) // Node A sends this write as soon as C is back.
			g.start(c)
			g.wantSame()
		}
		c.put(t, "docs/1", `{}`)
		if d, _ := c.document(t, "docs/1"); d.ChangeVector != "C:7-"+c.db.ID() {
			t.Errorf("the change vector is %s, want one entry with etag 7 and the replica's ID", d.ChangeVector)
		}
	})
}

// Node B restarts many times while it is partitioned. It loses nothing, but no peer can confirm
// that, so it starts a new epoch each time. A change vector must list at most
// changevector.EpochsMax of these epochs. Dropping the older ones must not make B's writes conflict
// with each other, which would leave revisions, or keep tombstones from being purged. The jump of
// the etag at the start of an epoch must not be reported as lag.
func TestSet_BoundsChangeVectorsOverManyEpochs(t *testing.T) {
	withGroup(t, 2, func(g *group) {
		t, b := g.t, g.replicas[1]
		for i := range 3 * changevector.EpochsMax {
			g.network.Cut("B")
			g.rollBack(b, b.snapshot())
			b.put(t, "docs/1", fmt.Sprintf(`{"n":%d}`, i))
			b.put(t, fmt.Sprint("deleted/", i), `{}`)
			b.do(t, &database.Delete{ID: fmt.Sprint("deleted/", i)})
			must(t, b.set.SampleBacklog())
			if lag := b.set.States()[0].Lag; lag.Items > 100 {
				t.Errorf("lag = %+v, want at most 100 items", lag)
			}
			if i%5 == 0 {
				g.network.Heal("B")
				g.wantSame()
			}
		}
		g.network.Heal("B")
		if content := g.wantSame(); strings.Contains(content, "revision") {
			t.Errorf("writes of one replica were in conflict:\n%s", content)
		}
		if d, _ := b.document(t, "docs/1"); strings.Count(d.ChangeVector, "B:") != changevector.EpochsMax {
			t.Errorf("the change vector is %s, want %d entries", d.ChangeVector, changevector.EpochsMax)
		}
		advanceTime(time.Minute)
		if n := g.purgeTombstones(); n != 2*3*changevector.EpochsMax {
			t.Errorf("%d tombstones were removed, want 3*EpochsMax on each of the two replicas", n)
		}
	})
}

// A replica forks if a peer has writes under etags that the replica has since reused: it ends its
// epoch, and reissues its recent writes with new change vectors (see fork.go). Here B receives C's
// writes of the new epoch through A, so B has etags of C that C never sent to B. These etags were
// not reused, so C must not fork.
func TestSet_DoesNotForkForRelayedWrites(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, b, victim := g.t, g.replicas[1], g.replicas[2]
		victim.put(t, "docs/total", `{}`)
		g.wantSame()
		snapshot := victim.snapshot()
		victim.putOrder(t, "orders/lost")
		g.wantSame()
		g.network.CutLink("C", "B")
		g.network.CutLink("B", "C")
		g.rollBack(victim, snapshot)
		victim.putOrder(t, "orders/new")
		advanceTime(time.Minute)
		b.wantOrders(t, 2)
		before, _ := b.document(t, "orders/new")
		g.network.HealAll()
		advanceTime(time.Minute)
		g.wantSame()
		if after, _ := victim.document(t, "orders/new"); after.ChangeVector != before.ChangeVector {
			t.Errorf("the document was reissued: its change vector is %s, want %s", after.ChangeVector, before.ChangeVector)
		}
	})
}

// While B has not applied the replacement of A's replica, it sends to the new replica under the ID of
// the old one. The position that it gets after the update is no sign of a rollback.
func TestSet_DoesNotForkWhenPeerGetsItsNewID(t *testing.T) {
	withGroup(t, 2, func(g *group) {
		t, b := g.t, g.replicas[1]
		g.network.Cut("B")
		g.rollBack(b, b.snapshot())
		b.set.SetMembers([]replication.Member{{Tag: "A", ReplicaID: replicaID(99)}})
		g.network.Heal("B")
		b.put(t, "docs/1", `{}`)
		g.wantSame()
		before, _ := b.document(t, "docs/1")
		b.set.SetMembers([]replication.Member{{Tag: "A", ReplicaID: replicaID(0)}})
		advanceTime(time.Minute)
		g.wantSame()
		if after, _ := b.document(t, "docs/1"); after.ChangeVector != before.ChangeVector {
			t.Errorf("the document was reissued: its change vector is %s, want %s", after.ChangeVector, before.ChangeVector)
		}
	})
}

// localSequencer makes a database strict. It supports only the commands that need no log.
type localSequencer struct{ database.Sequencer }

func (localSequencer) IsStrict() bool { return true }

func (localSequencer) NewContext() (context.Context, context.CancelFunc) {
	return context.WithCancel(context.Background())
}

// A replica that applies a write set counts all earlier writes of the same epoch as received, so no
// write set may continue the epoch of the reissued writes.
func TestSet_EndsEpochOfForkInStrictDatabase(t *testing.T) {
	withGroup(t, 2, func(g *group) {
		t, a, b := g.t, g.replicas[0], g.replicas[1]
		b.put(t, "docs/first", `{}`)
		g.wantSame()
		g.network.Cut("B")
		advanceTime(time.Minute)
		deliverFromTwin(t, b, a, func(twin *testReplica) { twin.put(t, "docs/lost", `{}`) })
		b.put(t, "docs/new", `{}`)
		before, _ := b.document(t, "docs/new")
		b.db.SetSequencer(localSequencer{})
		g.network.Heal("B")
		g.wantSame()
		after, _ := a.document(t, "docs/new")
		if id := b.db.Store().WriterID(); after.ChangeVector == before.ChangeVector || strings.Contains(after.ChangeVector, id) {
			t.Errorf("%s was reissued as %s, want a new epoch other than that of the next write, %s", before.ChangeVector, after.ChangeVector, id)
		}
	})
}

// The rollback loses more epochs, started in quick succession, than a change vector can list. An
// epoch takes its first etag from the clock, so the test also runs with a clock that was set back
// by an hour. In the end the replicas must have docs/first, one document from each lost epoch and
// the new write, but not docs/deleted.
func TestSet_RecoversFromRollbackPastManyEpochs(t *testing.T) {
	const lostEpochs = changevector.EpochsMax + 3
	for _, skew := range []time.Duration{0, -time.Hour} {
		for _, partitionedWrites := range []int{0, 1} {
			t.Run(fmt.Sprintf("clock %v, %d writes", skew, partitionedWrites), func(t *testing.T) {
				withGroup(t, 2, func(g *group) {
					t, b := g.t, g.replicas[1]
					g.network.Cut("B")
					g.rollBack(b, b.snapshot())
					b.put(t, "docs/first", `{}`)
					b.put(t, "docs/deleted", `{}`)
					snapshot := b.snapshot()
					b.do(t, &database.Delete{ID: "docs/deleted"})
					for i := range lostEpochs {
						g.rollBack(b, b.snapshot())
						b.put(t, fmt.Sprint("docs/", i), `{}`)
					}
					g.network.Heal("B")
					g.wantSame()
					advanceTime(time.Minute)
					g.purgeTombstones()
					g.network.Cut("B")
					b.clockSkew = skew
					g.rollBack(b, snapshot)
					for range partitionedWrites {
						b.put(t, "docs/after", `{}`)
					}
					g.network.Heal("B")
					g.wantSame()
					if got, want := b.countByPrefix(t, "docs"), 1+lostEpochs+partitionedWrites; got != want {
						t.Errorf("there are %d documents, want %d", got, want)
					}
				})
			})
		}
	}
}

// A virtual machine that is reverted together with its memory does not reopen its databases, so the
// replica starts no epoch and reuses etags. It must notice this at its next handshake, and fork
// (see fork.go).
//
// A test cannot revert a running process. Instead, a twin of the replica (a second database on a
// copy of its files) sends the peer the writes that the replica is supposed to have lost, while the
// replica itself is partitioned.
func TestSet_ForksAfterRevertOfRunningProcess(t *testing.T) {
	for _, partitionedWrites := range []int{0, 3, 30} {
		t.Run(fmt.Sprint(partitionedWrites, " writes before the first contact"), func(t *testing.T) {
			withGroup(t, 2, func(g *group) {
				t, a, b := g.t, g.replicas[0], g.replicas[1]
				b.put(t, "docs/total", `{}`)
				b.put(t, "docs/deleted", `{}`)
				b.put(t, "docs/shared", `{"v":"first"}`)
				g.wantSame()
				g.network.Cut("B")
				advanceTime(time.Minute)
				deliverFromTwin(t, b, a, func(twin *testReplica) {
					for i := range 10 {
						twin.put(t, fmt.Sprint("orders/lost-", i), `{}`)
					}
					twin.put(t, "docs/shared", `{"v":"lost"}`)
				})
				advanceTime(time.Second)
				if partitionedWrites > 0 {
					b.put(t, "docs/shared", `{"v":"new"}`)
					b.do(t, &database.Delete{ID: "docs/deleted"})
					b.do(t, increment("docs/total"))
					b.do(t, appendEntry("docs/total", 1))
					must(t, b.attach(t, "docs/total", "photo", "content"))
				}
				for i := range partitionedWrites {
					b.put(t, fmt.Sprint("orders/new-", i), `{}`)
				}
				g.network.Heal("B")
				content := g.wantSame()
				if got := a.countByPrefix(t, "orders"); got != 10+partitionedWrites {
					t.Errorf("there are %d orders, want %d", got, 10+partitionedWrites)
				}
				if partitionedWrites == 0 {
					return
				}
				for _, want := range []string{"counter likes 1", "series Pulse", "photo", `{"v":"lost"}`} {
					if !strings.Contains(content, want) {
						t.Errorf("%s is missing in\n%s", want, content)
					}
				}
				if _, body := a.document(t, "docs/shared"); body != `{"v":"new"}` || a.countByPrefix(t, "docs") != 2 {
					t.Errorf("the new version or the delete is lost:\n%s", content)
				}
			})
		})
	}
}

// deliverFromTwin opens a twin of source, which is a second database on a copy of its files, and
// calls write with it. It then applies the twin's changes to peer as if source had sent them.
func deliverFromTwin(t *testing.T, source, peer *testReplica, write func(twin *testReplica)) {
	t.Helper()
	db, err := database.Open(database.Options{
		Name: "db", Dir: "db", FS: source.snapshot(), NodeTag: source.tag, DatabaseID: source.db.ID(), GroupID: source.db.GroupID(),
		Now: time.Now, Rand: rand.New(rand.NewPCG(1, 1)),
	})
	must(t, err)
	write(&testReplica{db: db})
	batch := &database.ReplicationBatch{Source: db.ID()}
	must(t, peer.db.View(func(tx *storage.ReadTx) (err error) {
		batch.From, err = peer.db.Store().ReplicaPosition(tx, db.ID())
		return err
	}))
	must(t, db.View(func(tx *storage.ReadTx) (err error) {
		for change, err := range db.Store().Feed(tx, batch.From.Own, bundle.ReplicatedKinds) {
			must(t, err)
			item, _, err := db.Store().MakeItem(tx, change)
			must(t, err)
			batch.Items = append(batch.Items, item)
			batch.To = bundle.Position{Own: change.Etag, Relayed: change.Etag}
		}
		batch.Known, err = db.Store().KnownVector(tx)
		return err
	}))
	peer.do(t, batch)
	must(t, db.Close())
}

// Node C is repeatedly rolled back to older snapshots. An order (a document written by putOrder)
// must survive unless the only disk that had it was rolled back.
func TestSet_RandomRollbacks(t *testing.T) {
	tiertest.Medium(t)
	defaultRuns := uint64(100)
	if testing.Short() {
		defaultRuns = 4
	}
	runs, firstSeed := envUint("ROOKERY_REPLICATION_RUNS", defaultRuns), envUint("ROOKERY_REPLICATION_SEED", 1)
	for seed := firstSeed; seed < firstSeed+runs; seed++ {
		t.Run(fmt.Sprint("ROOKERY_REPLICATION_SEED=", seed), func(t *testing.T) {
			withGroup(t, 3, func(g *group) { runRandomRollbacks(g, rand.New(rand.NewPCG(seed, 3))) })
		})
	}
}

// runRandomRollbacks runs 80 random steps: it partitions and reconnects nodes, advances time,
// writes orders, restarts a replica on its current files, takes a snapshot of node C, or rolls C
// back to its last snapshot. Steps that choose a replica choose C three times out of five.
//
// A replica gets its lost writes back only if it reaches a peer before it has written in
// changevector.EpochsMax epochs, so the run heals the network before that can happen.
func runRandomRollbacks(g *group, rng *rand.Rand) {
	t, victim := g.t, g.replicas[2]
	victim.put(t, "docs/total", `{}`)
	g.wantSame()
	snapshot, expectedOrders := victim.snapshot(), map[string]bool{}
	epochCount, epochCountAtSnapshot := 0, 0 // epochs started since all replicas last converged
	healAll := func() {
		for _, replica := range g.replicas {
			g.network.Heal(replica.tag)
		}
		g.wantSame()
		epochCount = 0
	}
	for step := range 80 {
		replica := g.replicas[min(2, rng.IntN(5))]
		switch n := rng.IntN(20); {
		case n < 2:
			g.network.Cut(replica.tag)
		case n < 4:
			g.network.Heal(replica.tag)
		case n < 7:
			advanceTime(time.Duration(rng.IntN(3000)) * time.Millisecond)
		case n < 10 && epochCount == changevector.EpochsMax-1:
			healAll()
		case n == 7:
			snapshot, epochCountAtSnapshot = victim.snapshot(), epochCount
		case n == 8:
			g.rollBack(replica, replica.snapshot())
			epochCount++
		case n == 9:
			g.network.Cut(victim.tag)
			g.rollBack(victim, snapshot)
			epochCount = max(epochCount, epochCountAtSnapshot) + 1
			for id := range expectedOrders {
				if !g.anyReplicaHas(id) {
					delete(expectedOrders, id)
				}
			}
		default:
			id := fmt.Sprint("orders/", step)
			replica.putOrder(t, id)
			expectedOrders[id] = true
		}
	}
	healAll()
	for _, replica := range g.replicas {
		replica.wantOrders(t, len(expectedOrders))
	}
}

func (g *group) anyReplicaHas(id string) bool {
	for _, replica := range g.replicas {
		if _, body := replica.document(g.t, id); body != "" {
			return true
		}
	}
	return false
}

// A hub or a sink, the victim, is rolled back. It loses 10 orders of its own and 10 that it had
// received from the other side, and writes 30 new ones before it connects again. Both sides must
// end up with all 50. With missingFolder, the victim restarts without any files.
func TestExchange_RecoversFromRollback(t *testing.T) {
	tests := []struct {
		name          string
		hubRollsBack  bool
		missingFolder bool
		peerReplicas  int
	}{
		{name: "sink", peerReplicas: 1},
		{name: "sink with a missing folder", missingFolder: true, peerReplicas: 1},
		{name: "sink that reaches another node of the hub", peerReplicas: 2},
		{name: "hub", hubRollsBack: true, peerReplicas: 1},
		{name: "hub with a missing folder", hubRollsBack: true, missingFolder: true, peerReplicas: 1},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withEnv(t, func(env *testEnv) {
				t, victims, peers := env.t, env.addGroup(1), env.addGroup(tt.peerReplicas)
				victim, peer := victims.replicas[0], peers.replicas[0]
				sink, hub := victims, peers
				if tt.hubRollsBack {
					sink, hub = hub, sink
				}
				task := env.addSink(sink, hub, "docs/*", "orders/*").connect(0, 0)
				victim.put(t, "docs/total", `{}`)
				settle()
				snapshot := victim.snapshot()
				if tt.missingFolder {
					snapshot = memfs.New()
				}
				for i := range 10 {
					victim.putOrder(t, fmt.Sprint("orders/lost-", i))
					peer.putOrder(t, fmt.Sprint("orders/peer-", i))
				}
				settle()
				task.disconnect()
				victims.rollBack(victim, snapshot)
				victim.put(t, "docs/total", `{}`)
				for i := range 30 {
					victim.putOrder(t, fmt.Sprint("orders/new-", i))
				}
				task.connect(0, tt.peerReplicas-1)
				settle()
				env.wantSame("orders/", false, victims, peers)
				victim.wantOrders(t, 50)
				peer.wantOrders(t, 50)

				sent, received := task.rows()
				task.connect(0, 0)
				settle()
				// a further session transfers nothing, because the rollback is already repaired
				task.wantRows(sent, received)
			})
		})
	}
}

// Two groups replicate to each other with one task in each direction, and one of them, the victim,
// is rolled back. The other, the peer, has never had a write of its own to send, so it has received
// no acknowledgement from the victim that would reveal the rollback. It must still send the lost
// writes back.
func TestExchange_ReturnsLostWritesOverASecondLink(t *testing.T) {
	for _, newWrites := range []int{0, 30} {
		t.Run(fmt.Sprint("new writes: ", newWrites), func(t *testing.T) {
			withEnv(t, func(env *testEnv) {
				t, victimGroup, peerGroup := env.t, env.addGroup(1), env.addGroup(1)
				victim := victimGroup.replicas[0]
				forward, reverse := env.addReplication(victimGroup, peerGroup).connect(0, 0), env.addReplication(peerGroup, victimGroup).connect(0, 0)
				victim.put(t, "docs/total", `{}`)
				settle()
				snapshot := victim.snapshot()
				for i := range 10 {
					victim.putOrder(t, fmt.Sprint("orders/lost-", i))
				}
				settle()
				env.disconnectAll()
				victimGroup.rollBack(victim, snapshot)
				for i := range newWrites {
					victim.putOrder(t, fmt.Sprint("orders/new-", i))
				}
				forward.connect(0, 0)
				reverse.connect(0, 0)
				settle()
				victim.wantOrders(t, 10+newWrites)
				peerGroup.replicas[0].wantOrders(t, 10+newWrites)

				// The rollback is repaired once, and new writes are not sent back.
				sent, _ := reverse.rows()
				victim.put(t, "docs/later", `{}`)
				settle()
				reverse.connect(0, 0)
				settle()
				reverse.wantRows(sent, 0)
			})
		})
	}
}

// The hub and a sink are both rolled back, and lose the sink's writes. The hub gets them back from
// a second sink only after the first sink has connected, and must then pass them on to the first
// sink.
func TestExchange_ReturnsLostWritesThatArriveLater(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, hub, sink, other := env.t, env.addGroup(1), env.addGroup(1), env.addGroup(1)
		victim := sink.replicas[0]
		first, second := env.addSink(sink, hub).connect(0, 0), env.addSink(other, hub).connect(0, 0)
		victim.put(t, "docs/total", `{}`)
		settle()
		hubSnapshot, sinkSnapshot := hub.replicas[0].snapshot(), victim.snapshot()
		for i := range 10 {
			victim.putOrder(t, fmt.Sprint("orders/lost-", i))
		}
		settle()
		env.disconnectAll()
		hub.rollBack(hub.replicas[0], hubSnapshot)
		sink.rollBack(victim, sinkSnapshot)
		first.connect(0, 0)
		settle()
		second.connect(0, 0)
		settle()
		hub.replicas[0].wantOrders(t, 10)
		victim.wantOrders(t, 10)
	})
}

// The source sends a rolled-back destination the write and the delete that it has lost. If the
// source has already purged the tombstone, it cannot repeat the delete: the destination keeps the
// document, and the task's status reports MissedDeletes.
func TestExchange_ResendsToRolledBackDestination(t *testing.T) {
	for _, isTombstonePurged := range []bool{false, true} {
		t.Run(fmt.Sprint("tombstones removed: ", isTombstonePurged), func(t *testing.T) {
			withEnv(t, func(env *testEnv) {
				t, source, destination := env.t, env.addGroup(1), env.addGroup(1)
				from, to := source.replicas[0], destination.replicas[0]
				task := env.addReplication(source, destination).connect(0, 0)
				from.put(t, "docs/deleted", `{}`)
				settle()
				snapshot := to.snapshot()
				from.put(t, "docs/lost", `{}`)
				from.do(t, &database.Delete{ID: "docs/deleted"})
				settle()
				if isTombstonePurged && source.purgeTombstones() != 1 {
					t.Fatal("the tombstone was not removed")
				}
				task.disconnect()
				destination.rollBack(to, snapshot)
				task.connect(0, 0)
				settle()
				if got := task.status(0).MissedDeletes; got != isTombstonePurged {
					t.Errorf("MissedDeletes = %v, want %v", got, isTombstonePurged)
				}
				if isTombstonePurged {
					destination.wantIDs("docs/deleted", "docs/lost")
				} else {
					destination.wantIDs("docs/lost")
				}
			})
		})
	}
}

func TestExchange_SendsNewlyAllowedPathsAfterRollback(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, source, destination := env.t, env.addGroup(1), env.addGroup(1)
		from, to := source.replicas[0], destination.replicas[0]
		task := env.addReplication(source, destination)
		task.clientSession.Send = newFlow(t, "docs/*")
		snapshot := to.snapshot()
		from.put(t, "orders/1", `{}`)
		from.put(t, "docs/1", `{}`)
		task.connect(0, 0)
		settle()
		task.disconnect()
		destination.rollBack(to, snapshot)
		task.connect(0, 0)
		settle()
		destination.wantIDs("docs/1")

		task.clientSession.Send = newFlow(t, "docs/*", "orders/*")
		task.connect(0, 0)
		settle()
		destination.wantIDs("docs/1", "orders/1")
	})
}

func TestExchange_DeliversWritesOfRolledBackSource(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, source, destination := env.t, env.addGroup(1), env.addGroup(1)
		from := source.replicas[0]
		task := env.addReplication(source, destination).connect(0, 0)
		from.put(t, "docs/total", `{}`)
		snapshot := from.snapshot()
		for range 10 {
			from.putOrder(t, "orders/")
		}
		settle()
		task.disconnect()
		source.rollBack(from, snapshot)
		for range 30 {
			from.putOrder(t, "orders/")
		}
		task.connect(0, 0)
		settle()
		destination.replicas[0].wantOrders(t, 40)
	})
}

// The source is rolled back to files from before its first replication task, and it is not
// configured with that task any more. It has no sign that another database has its writes, so it
// continues its epoch and reuses etags. When it replicates to the same destination again, it must
// detect the reuse and fork (see fork.go), so that both sides end up with the lost and the new
// writes.
func TestExchange_DeliversWritesOnFilesOlderThanFirstTask(t *testing.T) {
	// Each function adds the tasks between the restored database and the other one, and returns
	// them in the order in which they connect.
	topologies := map[string]func(env *testEnv, restored, other *group) []*externalTask{
		"sending first": func(env *testEnv, restored, other *group) []*externalTask {
			return []*externalTask{env.addReplication(restored, other), env.addReplication(other, restored)}
		},
		"receiving first": func(env *testEnv, restored, other *group) []*externalTask {
			return []*externalTask{env.addReplication(other, restored), env.addReplication(restored, other)}
		},
		"hub": func(env *testEnv, restored, other *group) []*externalTask {
			return []*externalTask{env.addSink(other, restored)}
		},
		"sink": func(env *testEnv, restored, other *group) []*externalTask {
			return []*externalTask{env.addSink(restored, other)}
		},
	}
	for name, addTasks := range topologies {
		for _, newWrites := range []int{2, 30} { // fewer and more than were lost
			t.Run(fmt.Sprintf("%s, %d new writes", name, newWrites), func(t *testing.T) {
				withEnv(t, func(env *testEnv) { testFilesOlderThanFirstTask(env, addTasks, newWrites) })
			})
		}
	}
}

func testFilesOlderThanFirstTask(env *testEnv, addTasks func(env *testEnv, restored, other *group) []*externalTask, newWrites int) {
	t, restored, other := env.t, env.addGroup(1), env.addGroup(1)
	replica := restored.replicas[0]
	connect := func() {
		tasks := addTasks(env, restored, other)
		for _, task := range tasks {
			task.connect(0, 0)
			settle()
		}
		// Reconnect only the sessions that a fork has ended, as a server does.
		for _, task := range tasks {
			if !task.isConnected() {
				task.connect(0, 0)
				settle()
			}
		}
	}
	replica.put(t, "docs/1", `{"v":"first"}`)
	must(t, replica.attach(t, "docs/1", "first", "first content"))
	snapshot := replica.snapshot()
	connect()
	for i := range 10 {
		replica.put(t, fmt.Sprint("lost/", i), `{}`)
	}
	must(t, replica.attach(t, "docs/1", "lost", "lost content"))
	replica.put(t, "docs/1", `{"v":"lost"}`)
	settle()
	env.disconnectAll()
	other.replicas[0].put(t, "docs/1", `{"v":"derived from the lost version"}`)
	settle()
	restored.links = nil
	restored.rollBack(replica, snapshot)
	must(t, replica.attach(t, "docs/1", "new", "new content"))
	replica.put(t, "docs/1", `{"v":"new"}`)
	for i := range newWrites {
		replica.put(t, fmt.Sprint("new/", i), `{}`)
	}

	connect()
	for side, r := range map[string]*testReplica{"restored": replica, "other": other.replicas[0]} {
		if lost, added := r.countByPrefix(t, "lost"), r.countByPrefix(t, "new"); lost != 10 || added != newWrites {
			t.Errorf("the %s database has %d lost and %d new documents, want 10 and %d", side, lost, added, newWrites)
		}
		if _, body := r.document(t, "docs/1"); !strings.Contains(body, `"v":"new"`) {
			t.Errorf("docs/1 in the %s database is %s, want the new version", side, body)
		}
		if got, want := r.attachmentNames(t, "docs/1"), []string{"first", "lost", "new"}; !slices.Equal(got, want) {
			t.Errorf("docs/1 in the %s database has the attachments %q, want %q", side, got, want)
		}
	}
}

// The source restarts without any loss, writes, and then gets its first replication task. The
// positions that the destination reports must not be mistaken for a rollback, so all four writes
// stay under the source's original ID.
func TestExchange_ContinuesEpochWhenFirstTaskFollowsRestart(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, source, destination := env.t, env.addGroup(1), env.addGroup(1)
		from := source.replicas[0]
		source.stop(from)
		source.start(from)
		from.put(t, "docs/1", `{}`)
		task := env.addReplication(source, destination)
		for range 3 {
			task.connect(0, 0)
			settle()
			from.put(t, "docs/1", `{}`)
		}
		if d, _ := from.document(t, "docs/1"); d.ChangeVector != "A:4-"+from.db.ID() {
			t.Errorf("the change vector is %s, want one entry with etag 4 and the replica's ID", d.ChangeVector)
		}
	})
}

// A replica that may have lost HiLo ranges issues ranges under one-time tags, so that IDs stay
// unique. It returns to its ordinary node tag once a peer reports that it has sent all its changes.
// Those changes must include a HiLo document that the peer received or merged only a moment ago, so
// the peer relays HiLo documents without the usual delay. Here B relays A's HiLo document to C.
func TestSet_RelaysHiLoDocumentsAtOnce(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, a, c := g.t, g.replicas[0], g.replicas[2]
		a.put(t, "docs/1", `{}`)
		g.wantSame()
		g.network.CutLink("A", "C")
		a.do(t, &database.NextHiLo{In: docstore.HiLoRequest{Tag: "orders"}})
		advanceTime(100 * time.Millisecond)
		if _, body := c.document(t, "Raven/Hilo/orders"); !strings.Contains(body, `"Max":32`) {
			t.Errorf("got %q, want a document with Max 32", body)
		}
	})
}
