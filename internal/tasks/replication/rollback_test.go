package replication_test

import (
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
)

// snapshot returns a copy of the files of a running replica.
func (r *testReplica) snapshot() *memfs.FS {
	synctest.Wait()
	return r.fs.AfterCrash(memfs.CrashModes()[0], 1)
}

// rollBack restarts a replica on a copy of a snapshot.
func (g *group) rollBack(replica *testReplica, snapshot *memfs.FS) {
	g.stop(replica)
	advanceTime(time.Second)
	replica.fs = snapshot.AfterCrash(memfs.CrashModes()[0], 1)
	g.start(replica)
}

// putOrder writes a document and increments the counter of docs/total, in one transaction.
func (r *testReplica) putOrder(t *testing.T, id string) {
	t.Helper()
	put := &database.Put{In: docstore.Put{ID: id, Data: mustParse(t, `{}`)}}
	r.do(t, &database.Batch{Commands: []database.Command{put, increment("docs/total")}})
}

// wantOrders checks the number of orders, and that the counter agrees with it.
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

func TestSet_RecoversFromRollback(t *testing.T) {
	tests := []struct {
		name              string
		missingFolder     bool
		partitionedWrites int // writes before the replica reaches a peer
	}{
		{name: "no writes before the first contact"},
		{name: "fewer writes than were lost", partitionedWrites: 5},
		{name: "more writes than were lost", partitionedWrites: 30},
		{name: "missing folder", missingFolder: true},
		{name: "missing folder and writes", missingFolder: true, partitionedWrites: 30},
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

func TestSet_ContinuesEpochAfterOrdinaryRestart(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, a, c := g.t, g.replicas[0], g.replicas[2]
		for i := range 3 {
			c.put(t, "docs/1", `{}`)
			g.stop(c)
			// a peer confirms nothing until it has closed the replica's previous session
			synctest.Wait()
			a.put(t, fmt.Sprint("other/", i), `{}`) // this write is pending when the replica returns
			g.start(c)
			g.wantSame()
		}
		c.put(t, "docs/1", `{}`)
		if d, _ := c.document(t, "docs/1"); d.ChangeVector != "C:7-"+c.db.ID() {
			t.Errorf("the change vector is %s, want one entry with etag 7 and the replica's ID", d.ChangeVector)
		}
	})
}

func TestSet_BoundsChangeVectorsOverManyEpochs(t *testing.T) {
	withGroup(t, 2, func(g *group) {
		t, b := g.t, g.replicas[1]
		for i := range 3 * changevector.EpochsMax {
			g.network.Cut("B")
			g.rollBack(b, b.snapshot())
			b.put(t, "docs/1", fmt.Sprintf(`{"n":%d}`, i))
			b.put(t, fmt.Sprint("deleted/", i), `{}`)
			b.do(t, &database.Delete{ID: fmt.Sprint("deleted/", i)})
			if states := b.set.States(); b.set.Measure() != nil || states[0].Behind.Items > 100 {
				t.Errorf("lag = %+v, want at most 100 items and no error from Measure", states[0].Behind)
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
			t.Errorf("%d tombstones were removed, want all", n)
		}
	})
}

// A peer that got the writes of the new epoch from a third replica has not seen a second history of
// that epoch, so the replica must not fork.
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

// The replica loses more epochs, started in quick succession, than a change vector can list.
func TestSet_RecoversFromRollbackPastManyEpochs(t *testing.T) {
	const epochs = changevector.EpochsMax + 3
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
					for i := range epochs {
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
					if got, want := b.countByPrefix(t, "docs"), 1+epochs+partitionedWrites; got != want {
						t.Errorf("there are %d documents, want %d", got, want)
					}
				})
			})
		}
	}
}

// A test cannot revert a running process, as restoring a virtual machine's snapshot does. Instead,
// a twin of the replica sends the peer the writes that the replica is supposed to have lost, while
// the replica itself is partitioned.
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

// deliverFromTwin writes to a second database on a snapshot of source, and stores the changes in
// peer as if source had sent them.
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
		for change, err := range db.Store().Feed(tx, batch.From.Own, bundle.Replicated) {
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

func runRandomRollbacks(g *group, rng *rand.Rand) {
	t, victim := g.t, g.replicas[2]
	victim.put(t, "docs/total", `{}`)
	g.wantSame()
	snapshot, orders := victim.snapshot(), map[string]bool{}
	epochs, epochsInSnapshot := 0, 0 // epochs started since all replicas last converged
	healAll := func() {
		for _, replica := range g.replicas {
			g.network.Heal(replica.tag)
		}
		g.wantSame()
		epochs = 0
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
		case n < 10 && epochs == changevector.EpochsMax-1:
			healAll()
		case n == 7:
			snapshot, epochsInSnapshot = victim.snapshot(), epochs
		case n == 8:
			g.rollBack(replica, replica.snapshot())
			epochs++
		case n == 9:
			g.network.Cut(victim.tag)
			g.rollBack(victim, snapshot)
			epochs = max(epochs, epochsInSnapshot) + 1
			for id := range orders {
				if !g.anyReplicaHas(id) {
					delete(orders, id)
				}
			}
		default:
			id := fmt.Sprint("orders/", step)
			replica.putOrder(t, id)
			orders[id] = true
		}
	}
	healAll()
	for _, replica := range g.replicas {
		replica.wantOrders(t, len(orders))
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
				task.wantRows(sent, received) // the rollback is repaired only once
			})
		})
	}
}

// With one task in each direction, the other side may never have sent anything, so it has received
// no acknowledgement from which it could detect the rollback.
func TestExchange_ReturnsLostWritesOverASecondLink(t *testing.T) {
	for _, newWrites := range []int{0, 30} {
		t.Run(fmt.Sprint("new writes: ", newWrites), func(t *testing.T) {
			withEnv(t, func(env *testEnv) {
				t, x, y := env.t, env.addGroup(1), env.addGroup(1)
				victim := x.replicas[0]
				forward, reverse := env.addReplication(x, y).connect(0, 0), env.addReplication(y, x).connect(0, 0)
				victim.put(t, "docs/total", `{}`)
				settle()
				snapshot := victim.snapshot()
				for i := range 10 {
					victim.putOrder(t, fmt.Sprint("orders/lost-", i))
				}
				settle()
				env.disconnectAll()
				x.rollBack(victim, snapshot)
				for i := range newWrites {
					victim.putOrder(t, fmt.Sprint("orders/new-", i))
				}
				forward.connect(0, 0)
				reverse.connect(0, 0)
				settle()
				victim.wantOrders(t, 10+newWrites)
				y.replicas[0].wantOrders(t, 10+newWrites)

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

func TestExchange_ResendsToRolledBackDestination(t *testing.T) {
	for _, purges := range []bool{false, true} {
		t.Run(fmt.Sprint("tombstones removed: ", purges), func(t *testing.T) {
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
				if purges && source.purgeTombstones() != 1 {
					t.Fatal("the tombstone was not removed")
				}
				task.disconnect()
				destination.rollBack(to, snapshot)
				task.connect(0, 0)
				settle()
				if got := task.status(0).MissedDeletes; got != purges {
					t.Errorf("MissedDeletes = %v, want %v", got, purges)
				}
				if purges {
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

// The restored files and the cluster state show no task, so the source continues its epoch.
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

// A replica issues HiLo ranges under its ordinary node tag again once a peer reports that it has
// sent all its changes. Those changes must include a HiLo document that the peer received or merged
// only a moment ago.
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
