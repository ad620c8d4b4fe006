package replication_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// keepRevisions is an option for testEnv.addGroup that enables revisions.
func keepRevisions(g *group) {
	g.configure = func(store *docstore.Store) {
		store.Configure(func(cfg *docpolicy.Config) {
			cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
		})
	}
}

// keepConflicts is an option for testEnv.addGroup that disables automatic conflict resolution.
func keepConflicts(g *group) {
	g.configure = func(store *docstore.Store) {
		store.Configure(func(cfg *docpolicy.Config) { cfg.KeptConflicts = &docpolicy.KeptConflicts{All: true} })
	}
}

// increment returns a command that adds 1 to the counter "likes" of a document.
func increment(id string) database.Command {
	return &database.ChangeCounters{ID: id, Ops: []counter.Op{{Kind: counter.Increment, Name: "likes", Value: 1}}}
}

// appendEntry returns a command that appends an entry to the time series "Pulse" of a document.
func appendEntry(id string, atMillis int) database.Command {
	return &database.ChangeSeries{
		In: bundle.SeriesChange{ID: id, Name: "Pulse", Appends: []timeseries.Entry{{At: timeseries.Instant(atMillis), Values: []float64{60}}}},
	}
}

// putWithExtensions writes a document with the attachment "photo", the counter "likes" and the time
// series "Pulse". The attachment has the same 300,000 bytes in every document.
func (r *testReplica) putWithExtensions(t *testing.T, id string) {
	t.Helper()
	r.put(t, id, `{"n":1,"@metadata":{"@collection":"Docs"}}`)
	must(t, r.attach(t, id, "photo", strings.Repeat("x", 300_000)))
	r.do(t, increment(id))
	r.do(t, appendEntry(id, 1))
}

func wantLinesContain(t *testing.T, lines []string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !slices.ContainsFunc(lines, func(line string) bool { return strings.Contains(line, part) }) {
			t.Errorf("%q is missing from:\n%s", part, strings.Join(lines, ""))
		}
	}
}

// The documents letters/1 and offsets/1 are in collections in which the cluster's tasks keep their
// state (see docpolicy.IsBookkeeping), so they must not leave the cluster. The content that both
// attachments share must be transferred once.
func TestExchange_ReplicatesDocumentsWithExtensions(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(1, keepRevisions), env.addGroup(2)
		a, task := x.replicas[0], env.addReplication(x, y)
		a.putWithExtensions(t, "docs/1")
		a.putWithExtensions(t, "docs/2")
		a.put(t, "docs/3", `{}`)
		a.do(t, &database.Delete{ID: "docs/3"})
		a.put(t, "letters/1", `{"@metadata":{"@collection":"@failed-deliveries"}}`)
		a.put(t, "offsets/1", `{"@metadata":{"@collection":"@queue-sinks"}}`)
		task.connect(0, 1)
		settle()
		wantLinesContain(t, env.wantSame("docs/", true, x, y), "photo", "counter likes 1", "series pulse", "DeleteRevision")
		y.wantIDs("docs/1", "docs/2")
		if status := task.status(0); !status.Connected || status.Lag.Items != 0 || status.LastAcknowledged.IsZero() || status.Sent.Contents != 1 ||
			status.Sent.ContentBytes != 300_000 || status.Node != "B" {
			t.Errorf("peer status = %+v, want connected to B, no items behind, an acknowledgement and 1 content of 300000 bytes sent", status)
		}
		if d, _ := y.replicas[0].document(t, "docs/1"); !strings.Contains(y.replicas[0].dump(t), "docs/1 revision "+d.ChangeVector) {
			t.Errorf("no revision has the change vector of the document, %s", d.ChangeVector)
		}
		if advanceTime(5 * time.Minute); !task.status(0).Connected {
			t.Errorf("the idle connection was closed: %v", task.status(0).Err)
		}
	})
}

func TestExchange_ReplicatesBetweenDifferentEncryptionKeys(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		x, y := env.addGroup(1, func(g *group) { g.key = 1 }), env.addGroup(1, func(g *group) { g.key = 2 })
		x.replicas[0].putWithExtensions(env.t, "docs/1")
		y.replicas[0].putWithExtensions(env.t, "docs/2")
		env.addSink(x, y).connect(0, 0)
		settle()
		wantLinesContain(env.t, env.wantSame("", true, x, y), "docs/1", "docs/2")
	})
}

// The HiLo document records the highest ID number issued. Both sides end up with the higher Max, so
// a range that one side has issued is not issued again by the other. The document's change vector
// does not grow.
func TestExchange_MergesHiLoDocumentsByMaximum(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, hub, sink := env.t, env.addGroup(1), env.addGroup(1)
		hub.replicas[0].put(t, "Raven/Hilo/users", `{"Max":32,"@metadata":{"@collection":"@hilo"}}`)
		sink.replicas[0].put(t, "Raven/Hilo/users", `{"Max":64,"@metadata":{"@collection":"@hilo"}}`)
		env.addSink(sink, hub).connect(0, 0)
		settle()
		for _, g := range env.groups {
			if d, body := g.replicas[0].document(t, "Raven/Hilo/users"); !strings.Contains(body, `"Max":64`) || strings.Contains(d.ChangeVector, ",") {
				t.Errorf("group %d has %s with change vector %s, want Max 64 and a single entry", g.idBase, body, d.ChangeVector)
			}
		}
	})
}

// Each subtest counts the rows on each link. In the first, y sends only its own three changes. In
// the ring, the rows of x and of y each travel two links, and stop before the link back to their
// source. Only the link from y to z carries both.
func TestExchange_DoesNotSendChangesBackToTheirSource(t *testing.T) {
	const rows = 4 // a document, its counters, its time series, and a tombstone
	write := func(env *testEnv, g *group, id string) {
		g.replicas[0].putWithExtensions(env.t, id)
		g.replicas[0].put(env.t, id+"/gone", `{}`)
		g.replicas[0].do(env.t, &database.Delete{ID: id + "/gone"})
	}
	t.Run("both directions, through different nodes", func(t *testing.T) {
		withEnv(t, func(env *testEnv) {
			x, y := env.addGroup(2), env.addGroup(2)
			forward, reverse := env.addReplication(x, y), env.addReplication(y, x)
			write(env, x, "docs/1")
			settle()
			forward.connect(0, 0)
			reverse.connect(1, 1)
			settle()
			y.replicas[1].put(env.t, "docs/1", `{"n":2,"@metadata":{"@collection":"Docs"}}`)
			y.replicas[1].do(env.t, increment("docs/1"))
			y.replicas[1].do(env.t, appendEntry("docs/1", 2))
			settle()
			env.wantSame("", true, x, y)
			forward.wantRows(rows, 0)
			reverse.wantRows(3, 0)
		})
	})
	t.Run("ring", func(t *testing.T) {
		withEnv(t, func(env *testEnv) {
			x, y, z := env.addGroup(1), env.addGroup(1), env.addGroup(1)
			write(env, x, "docs/1")
			write(env, y, "docs/2")
			tasks := []*externalTask{env.addReplication(x, y).connect(0, 0), env.addReplication(y, z).connect(0, 0), env.addReplication(z, x).connect(0, 0)}
			settle()
			env.wantSame("", true, x, y, z)
			for i, want := range []int64{rows, 2 * rows, rows} {
				tasks[i].wantRows(want, 0)
			}
		})
	})
	t.Run("hub", func(t *testing.T) {
		withEnv(t, func(env *testEnv) {
			hub, x, y := env.addGroup(1), env.addGroup(1), env.addGroup(1)
			write(env, x, "docs/1")
			first, second := env.addSink(x, hub).connect(0, 0), env.addSink(y, hub).connect(0, 0)
			settle()
			env.wantSame("", true, hub, x, y)
			first.wantRows(rows, 0)
			second.wantRows(0, rows)
		})
	})
}

// The source writes three transactions of 1,500 documents, which do not fit into one batch. Each
// document takes one etag at the destination, so its last etag must always be a multiple of 1,500.
func TestExchange_AppliesTransactionsAtomically(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: writes several batches")
	}
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(1), env.addGroup(1)
		task := env.addReplication(x, y)
		for _, prefix := range []string{"a", "b", "c"} {
			x.replicas[0].putBatch(t, prefix, 1500, 1)
		}
		task.connect(0, 0)
		for last := int64(0); last < 4500; {
			var err error
			last, err = y.replicas[0].db.Await(t.Context(), last)
			if must(t, err); last%1500 != 0 {
				t.Fatalf("%d documents are visible, want whole transactions", last)
			}
		}
	})
}

func TestExchange_ResumesFromAnyNode(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(3), env.addGroup(2)
		task := env.addReplication(x, y).connect(0, 0)
		for i := range 6 {
			x.replicas[i%3].put(t, fmt.Sprint("docs/", i), `{}`)
		}
		settle()
		x.network.Cut("A")
		x.replicas[2].put(t, "docs/6", `{}`)
		task.connect(1, 1)
		settle()
		task.wantRows(7, 0)

		// Node A of x (replicas[0]) is still partitioned, and sends its 20 writes while node B of x
		// (replicas[1]) writes docs/8. The position that A reaches must not count as a position in
		// B's feed, or B would skip docs/8 when it takes over.
		task.connect(0, 0)
		for range 20 {
			x.replicas[0].put(t, "docs/7", `{}`)
		}
		x.replicas[1].put(t, "docs/8", `{}`)
		settle()
		task.disconnect()
		x.network.Heal("A")
		settle()
		task.connect(1, 1)
		settle()
		env.wantSame("", true, x, y)
	})
}

// The replica of the destination that received a batch is partitioned before it can replicate the
// batch. The source does not send the batch to that replica again, but does send it to another one.
func TestExchange_ResendsUnreplicatedBatches(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(1), env.addGroup(3)
		y.network.Cut("A")
		task := env.addReplication(x, y).connect(0, 0)
		x.replicas[0].put(t, "docs/1", `{}`)
		settle()
		task.connect(0, 0)
		settle()
		task.wantRows(1, 0)
		task.connect(0, 1)
		settle()
		y.wantIDs("docs/1")
		y.network.Heal("A")
		settle()
		y.wantSameVectors()
	})
}

// A sender without saved progress, as after a takeover, first asks the destination which documents
// of a large backlog it already has (an offer), and skips those documents.
func TestExchange_SkipsBacklogThatDestinationAlreadyHas(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: writes several batches")
	}
	withEnv(t, func(env *testEnv) {
		t, x, y := env.t, env.addGroup(1), env.addGroup(1)
		first := env.addReplication(x, y).connect(0, 0)
		x.replicas[0].putBatch(t, "docs", 5000, 1)
		settle()
		first.disconnect()
		x.replicas[0].put(t, "docs/new", `{}`)
		second := env.addReplication(x, y).connect(0, 0) // shares no progress with the first task
		settle()
		second.wantRows(1, 0)
	})
}

// The hub retains up to three tombstones for a disconnected sink. The test checks three cases in
// turn: two tombstones are retained, also across a restart; four are too many, so the sink misses
// those deletes; and none are retained once the link is removed.
func TestExchange_RetainsTombstones(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, hub, sink := env.t, env.addGroup(2, func(g *group) { g.heldTombstonesMax = 3 }), env.addGroup(2)
		task := env.addSink(sink, hub).connect(0, 0)
		remove := func(from, to int) {
			for i := from; i < to; i++ {
				hub.replicas[1].do(t, &database.Delete{ID: fmt.Sprint("docs/", i)})
			}
		}
		sink.replicas[1].putBatch(t, "docs", 6, 1)
		settle()
		task.disconnect()
		remove(0, 2)
		hub.stop(hub.replicas[1])
		hub.start(hub.replicas[1])
		hub.wantTombstones(2)
		if status := hub.replicas[1].set.Peers("hub")[0]; status.HeldTombstones != 2 || status.OverTombstoneLimit || status.Lag.Items == 0 || status.Connected {
			t.Errorf("peer status = %+v, want disconnected, behind and not overdue, with 2 held tombstones", status)
		}
		task.connect(1, 1)
		hub.wantTombstones(0)
		sink.wantTombstones(0)
		sink.wantIDs("docs/2", "docs/3", "docs/4", "docs/5")

		task.disconnect()
		remove(2, 6)
		hub.wantTombstones(0)
		task.connect(0, 0)
		settle()
		// The sink has missed the deletes, but does not send the documents back: it knows that the
		// hub has had them.
		hub.wantIDs()
		for _, replica := range hub.replicas {
			if status := replica.set.Peers("hub")[0]; !status.MissedDeletes || status.OverTombstoneLimit {
				t.Errorf("status on node %s = %+v, want MissedDeletes and not Overdue", replica.tag, status)
			}
		}

		task.disconnect()
		hub.replicas[0].put(t, "docs/9", `{}`)
		hub.replicas[0].do(t, &database.Delete{ID: "docs/9"})
		for _, replica := range hub.replicas {
			replica.set.SetLinks(nil)
		}
		hub.wantTombstones(0)
	})
}

// A peer sends back a document that this database has written, deleted and purged. The peer has
// obtained it in a way that does not record its source, such as from a backup. In the peer's change
// vector, the tag FRGN with this replica's ID denotes the original write.
func TestExchange_DoesNotResurrectOwnDeletedDocument(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, x := env.t, env.addGroup(1)
		x.replicas[0].put(t, "docs/1", `{}`)
		x.replicas[0].do(t, &database.Delete{ID: "docs/1"})
		x.wantTombstones(0)
		must(t, dialMockPeer(t, x, replication.Session{Receive: newFlow(t)}).send(newDocumentItem(t, "docs/1", "FRGN:1-"+replicaID(x.idBase), `{}`)))
		x.wantIDs()
	})
}

// Two groups start from copies of the same files. The empty ReplicationBatch adds the original's
// writes to each copy's known vector. The counter must end at 3: the shared increment counts once,
// and each copy adds one.
func TestExchange_ConvergesDatabasesRestoredFromOneBackup(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, original := env.t, env.addGroup(1, keepRevisions).replicas[0]
		for _, id := range []string{"docs/1", "docs/2", "docs/3"} {
			original.putWithExtensions(t, id)
		}
		last, err := original.db.Await(t.Context(), 0)
		must(t, err)
		restore := func() *group {
			g := env.addGroup(1, keepRevisions, func(g *group) { g.initialFiles = original.fs })
			g.replicas[0].do(t, &database.ReplicationBatch{Source: "backup", Known: changevector.Vector{}.With("A", last, original.db.ID())})
			return g
		}
		x, y := restore(), restore()
		x.replicas[0].do(t, &database.Delete{ID: "docs/1"})
		x.replicas[0].do(t, increment("docs/2"))
		y.replicas[0].do(t, increment("docs/2"))
		y.replicas[0].put(t, "docs/3", `{"n":2,"@metadata":{"@collection":"Docs"}}`)
		task := env.addSink(x, y).connect(0, 0)
		settle()
		wantLinesContain(t, env.wantSame("", true, x, y), "counter likes 3", `"n":2`)
		x.wantIDs("docs/2", "docs/3")
		if status := task.status(0); status.Sent.Contents+status.Received.Contents > 0 {
			t.Errorf("status = %+v, want no attachment contents transferred", status)
		}
	})
}

func TestExchange_ResolvesConflictsConsistently(t *testing.T) {
	putClusterWide := func(t *testing.T, g *group, raftIndex int64, text string) {
		t.Helper()
		doc, err := jsondoc.Parse([]byte(text))
		must(t, err)
		g.replicas[0].do(t, &database.ApplyClusterTx{
			Tx: docstore.ClusterTx{Index: raftIndex, ID: replicaID(g.idBase + 200), At: time.Now()}, Writes: []database.ClusterTxWrite{{ID: "docs/1", Data: doc}},
		})
	}
	t.Run("a cluster-wide transaction wins even if its Raft index is lower than the other cluster's", func(t *testing.T) {
		withEnv(t, func(env *testEnv) {
			t, x, y := env.t, env.addGroup(1), env.addGroup(1)
			task := env.addSink(x, y).connect(0, 0)
			putClusterWide(t, x, 1000, `{"n":1}`)
			settle()
			task.disconnect()
			putClusterWide(t, y, 5, `{"n":2}`)
			advanceTime(time.Second)
			x.replicas[0].put(t, "docs/1", `{"n":3}`)
			task.connect(0, 0)
			settle()
			env.wantSame("", true, x, y)
			if _, body := x.replicas[0].document(t, "docs/1"); !strings.Contains(body, `"n":2`) {
				t.Errorf("docs/1 = %s, want n = 2 from the cluster-wide transaction", body)
			}
		})
	})
	t.Run("the settings of the destination apply", func(t *testing.T) {
		withEnv(t, func(env *testEnv) {
			t, x, y, z := env.t, env.addGroup(1), env.addGroup(1, keepConflicts), env.addGroup(1)
			y.replicas[0].put(t, "docs/1", `{"n":1}`)
			advanceTime(time.Second)
			x.replicas[0].put(t, "docs/1", `{"n":2}`)
			env.addReplication(x, y).connect(0, 0)
			env.addReplication(y, z).connect(0, 0)
			settle()
			if text := y.replicas[0].dump(t); strings.Count(text, " version ") != 2 {
				t.Errorf("want two conflicting versions in the database that keeps conflicts, got:\n%s", text)
			}
			if _, body := z.replicas[0].document(t, "docs/1"); !strings.Contains(body, `"n":2`) {
				t.Errorf("docs/1 in the downstream database = %s, want n = 2", body)
			}
		})
	})
	t.Run("two receiving replicas cause no conflict", func(t *testing.T) {
		withEnv(t, func(env *testEnv) {
			t, x, y := env.t, env.addGroup(1), env.addGroup(2, keepConflicts)
			y.network.Cut("A")
			task := env.addReplication(x, y)
			for i := range 2 {
				x.replicas[0].put(t, "docs/1", fmt.Sprintf(`{"n":%d}`, i))
				task.connect(0, i)
				settle()
			}
			y.network.Heal("A")
			settle()
			env.wantSame("", true, x, y)
			y.wantSameVectors()
		})
	})
}

func TestExchange_RefusesInvalidPairings(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		x, y := env.addGroup(2), env.addGroup(1)
		toItself, bothSend := env.addReplication(x, x), env.addReplication(x, y)
		bothSend.serverSession = replication.Session{Send: newFlow(env.t)}
		for want, task := range map[string]*externalTask{"the same database": toItself.connect(0, 1), "no common direction": bothSend.connect(0, 0)} {
			task.running.Wait()
			for _, err := range task.errs {
				wantRefusal(env.t, err, want)
			}
		}
	})
}

func wantRefusal(t *testing.T, err error, want string) {
	t.Helper()
	if _, ok := errors.AsType[*replication.RefusedError](err); !ok || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want a refusal with %q", err, want)
	}
}
