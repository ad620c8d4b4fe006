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
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// keepRevisions is an option for testEnv.addGroup that enables revisions.
func keepingRevisions(g *group) {
	g.configure = func(s *docstore.Store) {
		s.SetRevisionPolicies(&docstore.RevisionPolicies{Default: &docstore.RevisionPolicy{}})
	}
}

// keepConflicts is an option for testEnv.addGroup that disables automatic conflict resolution.
func keepingConflicts(g *group) {
	g.configure = func(s *docstore.Store) { s.SetKeptConflicts(&docstore.KeptConflicts{All: true}) }
}

// increment returns a command that adds 1 to the counter "likes" of a document.
func increment(id string) database.Command {
	return &database.ChangeCounters{ID: id, Ops: []counter.Op{{Kind: counter.Increment, Name: "likes", Value: 1}}}
}

// appendEntry returns a command that appends an entry to the time series "Pulse" of a document.
func appendEntry(id string, at int) database.Command {
	return &database.ChangeSeries{
		In: bundle.SeriesChange{ID: id, Name: "Pulse", Appends: []timeseries.Entry{{At: timeseries.Instant(at), Values: []float64{60}}}},
	}
}

// putWithExtensions writes a document with an attachment, a counter and a time series.
func (r *testReplica) putWithExtensions(t *testing.T, id string) {
	t.Helper()
	r.put(t, id, `{"n":1,"@metadata":{"@collection":"Docs"}}`)
	must(t, r.attach(t, id, "photo", strings.Repeat("x", 300_000)))
	r.do(t, increment(id))
	r.do(t, appendEntry(id, 1))
}

func wantLine(t *testing.T, lines []string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !slices.ContainsFunc(lines, func(line string) bool { return strings.Contains(line, part) }) {
			t.Errorf("%q is missing in:\n%s", part, strings.Join(lines, ""))
		}
	}
}

func TestExchange_ReplicatesDocumentsWithExtensions(t *testing.T) {
	withWorld(t, func(w *world) {
		t, x, y := w.t, w.add(1, keepingRevisions), w.add(2)
		a, l := x.replicas[0], w.replicate(x, y)
		a.putWithExtensions(t, "docs/1")
		a.putWithExtensions(t, "docs/2")
		a.put(t, "docs/3", `{}`)
		a.do(t, &database.Delete{ID: "docs/3"})
		a.put(t, "letters/1", `{"@metadata":{"@collection":"@failed-deliveries"}}`)
		a.put(t, "offsets/1", `{"@metadata":{"@collection":"@queue-sinks"}}`)
		l.connect(0, 1)
		settle()
		wantLine(t, w.wantSame("docs/", true, x, y), "photo", "counter likes 1", "series pulse", "DeleteRevision")
		y.wantIDs("docs/1", "docs/2")
		if s := l.status(0); !s.Connected || s.Behind.Items != 0 || s.LastAcknowledged.IsZero() || s.Sent.Contents != 1 ||
			s.Sent.ContentBytes != 300_000 || s.Node != "B" {
			t.Errorf("unexpected peer status %+v", s)
		}
		if d, _ := y.replicas[0].document(t, "docs/1"); !strings.Contains(y.replicas[0].dump(t), "docs/1 revision "+d.ChangeVector) {
			t.Errorf("no revision has the change vector of the document, %s", d.ChangeVector)
		}
		if advanceTime(5 * time.Minute); !l.status(0).Connected {
			t.Errorf("the idle connection was closed: %v", l.status(0).Err)
		}
	})
}

func TestExchange_NeedsNoCommonKey(t *testing.T) {
	withWorld(t, func(w *world) {
		x, y := w.add(1, func(g *group) { g.key = 1 }), w.add(1, func(g *group) { g.key = 2 })
		x.replicas[0].putWithExtensions(w.t, "docs/1")
		y.replicas[0].putWithExtensions(w.t, "docs/2")
		w.sink(x, y).connect(0, 0)
		settle()
		wantLine(w.t, w.wantSame("", true, x, y), "docs/1", "docs/2")
	})
}

// A range that one side has issued is not issued again by the other, and the HiLo document's change
// vector does not grow.
func TestExchange_RaisesHiLo(t *testing.T) {
	withWorld(t, func(w *world) {
		t, hub, sink := w.t, w.add(1), w.add(1)
		hub.replicas[0].put(t, "Raven/Hilo/users", `{"Max":32,"@metadata":{"@collection":"@hilo"}}`)
		sink.replicas[0].put(t, "Raven/Hilo/users", `{"Max":64,"@metadata":{"@collection":"@hilo"}}`)
		w.sink(sink, hub).connect(0, 0)
		settle()
		for _, g := range w.groups {
			if d, body := g.replicas[0].document(t, "Raven/Hilo/users"); !strings.Contains(body, `"Max":64`) || strings.Contains(d.ChangeVector, ",") {
				t.Errorf("group %d has %s with change vector %s, want Max 64 and a single entry", g.base, body, d.ChangeVector)
			}
		}
	})
}

func TestExchange_SendsNoEcho(t *testing.T) {
	const rows = 4 // a document, its counters, its time series, and a tombstone
	write := func(w *world, g *group, id string) {
		g.replicas[0].putWithExtensions(w.t, id)
		g.replicas[0].put(w.t, id+"/gone", `{}`)
		g.replicas[0].do(w.t, &database.Delete{ID: id + "/gone"})
	}
	t.Run("both directions, through different nodes", func(t *testing.T) {
		withWorld(t, func(w *world) {
			x, y := w.add(2), w.add(2)
			there, back := w.replicate(x, y), w.replicate(y, x)
			write(w, x, "docs/1")
			settle()
			there.connect(0, 0)
			back.connect(1, 1)
			settle()
			y.replicas[1].put(w.t, "docs/1", `{"n":2,"@metadata":{"@collection":"Docs"}}`)
			y.replicas[1].do(w.t, increment("docs/1"))
			y.replicas[1].do(w.t, appendEntry("docs/1", 2))
			settle()
			w.wantSame("", true, x, y)
			there.wantRows(rows, 0)
			back.wantRows(3, 0)
		})
	})
	t.Run("ring", func(t *testing.T) {
		withWorld(t, func(w *world) {
			x, y, z := w.add(1), w.add(1), w.add(1)
			write(w, x, "docs/1")
			write(w, y, "docs/2")
			lines := []*externalTask{w.replicate(x, y).connect(0, 0), w.replicate(y, z).connect(0, 0), w.replicate(z, x).connect(0, 0)}
			settle()
			w.wantSame("", true, x, y, z)
			for i, want := range []int64{rows, 2 * rows, rows} {
				lines[i].wantRows(want, 0)
			}
		})
	})
	t.Run("hub", func(t *testing.T) {
		withWorld(t, func(w *world) {
			hub, x, y := w.add(1), w.add(1), w.add(1)
			write(w, x, "docs/1")
			first, second := w.sink(x, hub).connect(0, 0), w.sink(y, hub).connect(0, 0)
			settle()
			w.wantSame("", true, hub, x, y)
			first.wantRows(rows, 0)
			second.wantRows(0, rows)
		})
	})
}

func TestExchange_AppliesTransactionsAtomically(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: writes several batches")
	}
	withWorld(t, func(w *world) {
		t, x, y := w.t, w.add(1), w.add(1)
		l := w.replicate(x, y)
		for _, prefix := range []string{"a", "b", "c"} {
			x.replicas[0].putBatch(t, prefix, 1500, 1)
		}
		l.connect(0, 0)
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
	withWorld(t, func(w *world) {
		t, x, y := w.t, w.add(3), w.add(2)
		l := w.replicate(x, y).connect(0, 0)
		for i := range 6 {
			x.replicas[i%3].put(t, fmt.Sprint("docs/", i), `{}`)
		}
		settle()
		x.network.Cut("A")
		x.replicas[2].put(t, "docs/6", `{}`)
		l.connect(1, 1)
		settle()
		l.wantRows(7, 0)

		// Writes that only a partitioned node has must not count as progress of the others, whose
		// own writes must still be sent.
		l.connect(0, 0)
		for range 20 {
			x.replicas[0].put(t, "docs/7", `{}`)
		}
		x.replicas[1].put(t, "docs/8", `{}`)
		settle()
		l.disconnect()
		x.network.Heal("A")
		settle()
		l.connect(1, 1)
		settle()
		w.wantSame("", true, x, y)
	})
}

// A replica of the destination is lost together with batches that only it has received.
func TestExchange_ResendsUnreplicatedBatches(t *testing.T) {
	withWorld(t, func(w *world) {
		t, x, y := w.t, w.add(1), w.add(3)
		y.network.Cut("A")
		l := w.replicate(x, y).connect(0, 0)
		x.replicas[0].put(t, "docs/1", `{}`)
		settle()
		l.connect(0, 0)
		settle()
		l.wantRows(1, 0)
		l.connect(0, 1)
		settle()
		y.wantIDs("docs/1")
		y.network.Heal("A")
		settle()
		y.wantSameVectors()
	})
}

// A sender without saved progress, as after a takeover, offers a large backlog before sending it,
// and skips the rows that the destination already has.
func TestExchange_OffersBeforeSendingLargeBacklog(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: writes several batches")
	}
	withWorld(t, func(w *world) {
		t, x, y := w.t, w.add(1), w.add(1)
		first := w.replicate(x, y).connect(0, 0)
		x.replicas[0].putBatch(t, "docs", 5000, 1)
		settle()
		first.disconnect()
		x.replicas[0].put(t, "docs/new", `{}`)
		second := w.replicate(x, y).connect(0, 0) // shares no progress with the first task
		settle()
		second.wantRows(1, 0)
	})
}

func TestExchange_RetainsTombstones(t *testing.T) {
	withWorld(t, func(w *world) {
		t, hub, sink := w.t, w.add(2, func(g *group) { g.heldMax = 3 }), w.add(2)
		l := w.sink(sink, hub).connect(0, 0)
		remove := func(from, to int) {
			for i := from; i < to; i++ {
				hub.replicas[1].do(t, &database.Delete{ID: fmt.Sprint("docs/", i)})
			}
		}
		sink.replicas[1].putBatch(t, "docs", 6, 1)
		settle()
		l.disconnect()
		remove(0, 2)
		hub.stop(hub.replicas[1])
		hub.start(hub.replicas[1])
		hub.wantTombstones(2)
		if s := hub.replicas[1].set.Peers("hub")[0]; s.HeldTombstones != 2 || s.Overdue || s.Behind.Items == 0 || s.Connected {
			t.Errorf("unexpected peer status %+v", s)
		}
		l.connect(1, 1)
		hub.wantTombstones(0)
		sink.wantTombstones(0)
		sink.wantIDs("docs/2", "docs/3", "docs/4", "docs/5")

		l.disconnect()
		remove(2, 6)
		hub.wantTombstones(0)
		l.connect(0, 0)
		settle()
		hub.wantIDs() // the sink still has the documents, but knows that they came from the hub or were sent to it
		for _, c := range hub.replicas {
			if s := c.set.Peers("hub")[0]; !s.MissedDeletes || s.Overdue {
				t.Errorf("status on node %s = %+v, want MissedDeletes and not Overdue", c.tag, s)
			}
		}

		l.disconnect()
		hub.replicas[0].put(t, "docs/9", `{}`)
		hub.replicas[0].do(t, &database.Delete{ID: "docs/9"})
		for _, c := range hub.replicas {
			c.set.SetLinks(nil)
		}
		hub.wantTombstones(0)
	})
}

// The other side has obtained a document in a way that does not record its source, such as from a
// backup.
func TestExchange_DoesNotResurrectOwnDeletedDocument(t *testing.T) {
	withWorld(t, func(w *world) {
		t, x := w.t, w.add(1)
		x.replicas[0].put(t, "docs/1", `{}`)
		x.replicas[0].do(t, &database.Delete{ID: "docs/1"})
		x.wantTombstones(0)
		must(t, dial(t, x, replication.Session{Receive: flow(t)}).send(document(t, "docs/1", "FRGN:1-"+replicaID(x.base), `{}`)))
		x.wantIDs()
	})
}

func TestExchange_JoinsDatabasesRestoredFromOneBackup(t *testing.T) {
	withWorld(t, func(w *world) {
		t, original := w.t, w.add(1, keepingRevisions).replicas[0]
		for _, id := range []string{"docs/1", "docs/2", "docs/3"} {
			original.putWithExtensions(t, id)
		}
		last, err := original.db.Await(t.Context(), 0)
		must(t, err)
		restore := func() *group {
			g := w.add(1, keepingRevisions, func(g *group) { g.files = original.fs })
			g.replicas[0].do(t, &database.ReplicationBatch{Source: "backup", Known: changevector.Vector{}.With("A", last, original.db.ID())})
			return g
		}
		x, y := restore(), restore()
		x.replicas[0].do(t, &database.Delete{ID: "docs/1"})
		x.replicas[0].do(t, increment("docs/2"))
		y.replicas[0].do(t, increment("docs/2"))
		y.replicas[0].put(t, "docs/3", `{"n":2,"@metadata":{"@collection":"Docs"}}`)
		l := w.sink(x, y).connect(0, 0)
		settle()
		wantLine(t, w.wantSame("", true, x, y), "counter likes 3", `"n":2`)
		x.wantIDs("docs/2", "docs/3")
		if s := l.status(0); s.Sent.Contents+s.Received.Contents > 0 {
			t.Errorf("status = %+v, want no attachment contents transferred", s)
		}
	})
}

func TestExchange_ResolvesConflictsConsistently(t *testing.T) {
	decide := func(t *testing.T, g *group, index int64, text string) {
		t.Helper()
		doc, err := jsondoc.Parse([]byte(text))
		must(t, err)
		g.replicas[0].do(t, &database.ApplyClusterTx{
			Tx: docstore.ClusterTx{Index: index, ID: replicaID(g.base + 200), At: time.Now()}, Writes: []database.ClusterTxWrite{{ID: "docs/1", Data: doc}},
		})
	}
	t.Run("a cluster-wide transaction wins, whatever the indexes of the other cluster", func(t *testing.T) {
		withWorld(t, func(w *world) {
			t, x, y := w.t, w.add(1), w.add(1)
			l := w.sink(x, y).connect(0, 0)
			decide(t, x, 1000, `{"n":1}`)
			settle()
			l.disconnect()
			decide(t, y, 5, `{"n":2}`)
			advanceTime(time.Second)
			x.replicas[0].put(t, "docs/1", `{"n":3}`)
			l.connect(0, 0)
			settle()
			w.wantSame("", true, x, y)
			if _, body := x.replicas[0].document(t, "docs/1"); !strings.Contains(body, `"n":2`) {
				t.Errorf("docs/1 = %s, want n = 2 from the cluster-wide transaction", body)
			}
		})
	})
	t.Run("the settings of the destination apply", func(t *testing.T) {
		withWorld(t, func(w *world) {
			t, x, y, z := w.t, w.add(1), w.add(1, keepingConflicts), w.add(1)
			y.replicas[0].put(t, "docs/1", `{"n":1}`)
			advanceTime(time.Second)
			x.replicas[0].put(t, "docs/1", `{"n":2}`)
			w.replicate(x, y).connect(0, 0)
			w.replicate(y, z).connect(0, 0)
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
		withWorld(t, func(w *world) {
			t, x, y := w.t, w.add(1), w.add(2, keepingConflicts)
			y.network.Cut("A")
			l := w.replicate(x, y)
			for i := range 2 {
				x.replicas[0].put(t, "docs/1", fmt.Sprintf(`{"n":%d}`, i))
				l.connect(0, i)
				settle()
			}
			y.network.Heal("A")
			settle()
			w.wantSame("", true, x, y)
			y.wantSameVectors()
		})
	})
}

func TestExchange_RefusesInvalidPairings(t *testing.T) {
	withWorld(t, func(w *world) {
		x, y := w.add(2), w.add(1)
		itself, crossed := w.replicate(x, x), w.replicate(x, y)
		crossed.serverSession = replication.Session{Send: flow(w.t)}
		for want, l := range map[string]*externalTask{"the same database": itself.connect(0, 1), "no common direction": crossed.connect(0, 0)} {
			l.running.Wait()
			for _, err := range l.errs {
				wantRefusal(w.t, err, want)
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
