package subscription_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// A document is delivered again if its worker disconnects, if it is written again, or if the task
// fails over before the acknowledgement. At the end, the status must show 7 acknowledged documents
// (a, b, c, c, a, d and e), and one worker, which has handled the last of them.
func TestWorker_GetsEachDocumentUntilItIsAcknowledged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a", "b", "c")
		n.db.MustPut("other", `{"@metadata":{"@collection":"Users"}}`)
		task := n.startOrders(options{})
		w := task.connect(workerOptions{MaxDocs: 2}).wantBatch("a b").wantBatch("").ack()
		if task.saved == "" || task.handled != 2 {
			t.Fatalf("after Ack, saved position = %q and count = %d; want a position and 2", task.saved, task.handled)
		}
		w.wantBatch("c").Close()

		w = task.connect(workerOptions{}).wantBatch("c")
		if item := w.batch.Items[0]; !json.Valid(item.Data) || !strings.Contains(string(item.Data), item.ChangeVector) || item.Try != 2 {
			t.Errorf("item = %+v with data %s, want Try 2 and valid JSON that includes the change vector", item, item.Data)
		}
		n.put("c", "d", "a", "d") // while c is in flight
		w.ack().wantBatch("c a d").ack().wantBatch("")
		if err := w.Ack(t.Context(), w.batch.ID, nil); err != nil {
			t.Errorf("repeated Ack() = %v, want nil", err)
		}
		n.put("e")
		w.wantBatch("e")

		task.failOver()
		_ = wantError[*subscription.ClosedError](t, w.Ack(t.Context(), w.batch.ID, nil), "restarting")
		task.connect(workerOptions{}).wantBatch("e").ack().wantBatch("")
		if s := n.hub.Status("ORDERS"); !s.Running || s.Delivered != 7 || len(s.Workers) != 1 || s.Workers[0].Delivered != 1 {
			t.Errorf("Status() = %+v, want running with 7 delivered and one worker with 1 delivered", s)
		}
	})
}

func TestWorker_PositionAdvancesOverUnmatchedDocuments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		task := n.create("ann", "from Orders where Customer = 'ann'", options{}).start()
		w := task.connect(workerOptions{})
		n.put("a:bob", "b:bob")
		w.wantBatch("")
		advanceTime(time.Second)
		if task.Position() == "" || task.saved != "" {
			t.Errorf("position = %q, saved position = %q; want the position advanced but not saved", task.Position(), task.saved)
		}
		n.put("c:ann")
		w.wantBatch("c").Close()
		n.put("c:bob") // c is queued, but no longer matches
		task.connect(workerOptions{}).wantBatch("")
	})
}

func TestAck_FailsIfPositionCannotBeSaved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a")
		task := n.startOrders(options{})
		w := task.connect(workerOptions{}).wantBatch("a")
		task.withLock(func() { task.saveErr = errors.New("disk full") })
		if closed := wantError[*subscription.ClosedError](t, w.Ack(t.Context(), w.batch.ID, nil), "disk full"); !closed.CanReconnect {
			t.Error("CanReconnect is false, want true")
		}
		if err := task.stop(); err == nil || len(n.hub.Status("orders").Errors) != 1 {
			t.Errorf("Run() = %v with status %+v, want an error that is also in the status", err, n.hub.Status("orders"))
		}
	})
}

func TestWorker_GetsNothingFromAnOwnerThatWasReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a")
		task := n.startOrders(options{})
		task.withLock(func() { task.confirmErr = errors.New("fenced") })
		_, err := task.connect(workerOptions{}).Next(t.Context())
		_ = wantError[*subscription.ClosedError](t, err, "fenced")
	})
}

// A worker with CloseWhenNoDocsLeft is not closed while another worker has a batch in flight,
// because that batch may return to the queue. When it is closed, its error must have NoDocsLeft
// set, and not CanReconnect.
func TestWorker_ClosesWhenNoDocsAreLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a", "b")
		task := n.startOrders(options{})
		other := task.connectConcurrent(1).wantBatch("a")
		w := task.connect(workerOptions{Strategy: subscription.Concurrent, CloseWhenNoDocsLeft: true}).wantBatch("b").ack().wantBatch("")
		other.Close()
		_, err := w.wantBatch("a").ack().Next(t.Context())
		if closed := wantError[*subscription.ClosedError](t, err, "no documents"); closed.CanReconnect || !closed.NoDocsLeft {
			t.Errorf("ClosedError = %+v, want NoDocsLeft true and CanReconnect false", closed)
		}
	})
}

func TestDeletes_AreDeliveredOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a", "b")
		withDeletes := n.create("with", "from Orders", options{Deletes: true}).start().connect(workerOptions{}).wantBatch("a b").ack()
		withoutDeletes := n.startOrders(options{}).connect(workerOptions{}).wantBatch("a b").ack()
		n.db.MustDo(&database.Delete{ID: "a"})
		withoutDeletes.wantBatch("")
		if data := withDeletes.wantBatch("a").batch.Items[0].Data; !strings.Contains(string(data), `"@deleted":true`) {
			t.Errorf("item = %s, want it marked @deleted", data)
		}
		// A delete that waits for a retry is delivered even after its tombstone is purged. The
		// purge must remove exactly that one tombstone.
		withDeletes.ack("a")
		purge := database.PurgeTombstones{BatchMax: 10}
		purge.Limits.Tombstones = 100
		if n.db.MustDo(&purge); purge.Out.Tombstones != 1 {
			t.Fatalf("purge result = %+v, want 1 tombstone", purge.Out)
		}
		withDeletes.wantBatchAfter(time.Second, "a").ack().wantBatch("")
	})
}

func TestDelayed_DeliversDocumentOnceAfterRefresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.db.MustPut("later", `{"@metadata":{"@collection":"Orders","@refresh":"2100-01-01T00:00:00Z"}}`)
		n.put("now")
		n.startOrders(options{}).connect(workerOptions{}).wantBatch("later now")
		task := n.create("delayed", "from Orders", options{Delayed: true}).start()
		task.connect(workerOptions{}).wantBatch("now").ack().wantBatch("")
		task.failOver()
		n.put("later") // as the refresh job would
		task.connect(workerOptions{}).wantBatch("later")
	})
}

// A polled batch stays in flight until it is acknowledged or its visibility timeout, which Extend
// can prolong, expires. Once all batches are acknowledged, the status must list no workers.
func TestPoll_KeepsABatchInFlightWithoutAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a", "b")
		n.startOrders(options{})
		poll := func(want string) string {
			t.Helper()
			b, err := n.hub.Poll(t.Context(), "orders", workerOptions{MaxDocs: 1}, 0)
			if b == nil {
				b = &subscription.Batch{}
			}
			if err != nil || batchIDs(b) != want {
				t.Fatalf("Poll() = %q, %v; want %q", batchIDs(b), err, want)
			}
			return b.ID
		}
		a, b := poll("a"), poll("b")
		poll("")
		_ = wantError[*subscription.InvalidError](t, n.hub.Ack(t.Context(), "orders", b, []failure{{ID: "a"}}), "not in batch")
		if err := errors.Join(n.hub.Extend("orders", b, time.Minute), n.hub.Extend("orders", a, 0)); err != nil {
			t.Fatal(err)
		}
		advanceTime(subscription.PollVisibilityDefault)
		_ = wantError[*subscription.BatchExpiredError](t, n.hub.Ack(t.Context(), "orders", a, nil), a)
		_ = wantError[*subscription.BatchExpiredError](t, n.hub.Extend("orders", a, 0), a)
		if err := errors.Join(n.hub.Ack(t.Context(), "orders", b, nil), n.hub.Ack(t.Context(), "orders", poll("a"), nil)); err != nil {
			t.Fatal(err)
		}
		if poll(""); len(n.hub.Status("orders").Workers) > 0 {
			t.Errorf("Status() after the poll = %+v, want no workers", n.hub.Status("orders"))
		}
	})
}

func TestConcurrent_DeliversEachDocumentAndKeyToOneWorkerAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a:x", "b:y", "c:X", "d:y")
		task := n.startOrders(options{OrderBy: "Customer"})
		one, two, three := task.connectConcurrent(1), task.connectConcurrent(10), task.connectConcurrent(10)
		one.wantBatch("a")
		two.wantBatch("b d")
		n.put("a:z")
		three.wantBatch("")
		two.ack().Close()
		one.ack()
		three.wantBatch("c") // this worker gets only its share of the ordering keys
		one.wantBatch("a")

		// Documents that were confirmed while an older batch was in flight are not delivered again
		// after a failover.
		n.put("e:w")
		task.connectConcurrent(10).wantBatch("e").ack()
		task.failOver()
		task.connectConcurrent(10).wantBatch("c a").ack().wantBatch("")
	})
}

// The position lists individually the documents that were confirmed while an older batch was in
// flight, and its size is limited. Unmatched documents must not use up that space, however many
// there are; see queue.addUnmatched.
func TestConcurrent_KeepsOutOfOrderAcksDespiteManyUnmatchedDocuments(t *testing.T) {
	if testing.Short() {
		t.Skip("stores 40,000 documents")
	}
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		task := n.create("ann", "from Orders where Customer = 'ann'", options{}).start()
		n.put("first:ann")
		task.connectConcurrent(1).wantBatch("first")
		n.putMany(40_000, numberField)
		n.put("last:ann")
		task.connectConcurrent(1).wantBatch("last").ack()
		task.failOver()
		task.connectConcurrent(10).wantBatch("first").ack().wantBatch("")
	})
}

func TestConcurrent_FourWorkersAreOverThreeTimesAsFastAsOne(t *testing.T) {
	const docs, timePerDoc = 2000, 5 * time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.putMany(docs, func(i int) string { return fmt.Sprintf(`"Few":%d`, i%8) })
		for _, key := range []string{"", "Few"} {
			task := n.create("by "+key, "from Orders", options{OrderBy: key}).start()
			start := time.Now()
			var workers sync.WaitGroup
			for range 4 {
				w := task.connect(workerOptions{Strategy: subscription.Concurrent, CloseWhenNoDocsLeft: true})
				workers.Go(func() {
					for b, err := w.Next(t.Context()); err == nil; b, err = w.Next(t.Context()) {
						<-time.After(timePerDoc*time.Duration(len(b.Items)) + 2*time.Millisecond)
						if err := w.Ack(t.Context(), b.ID, nil); err != nil {
							t.Error(err)
						}
					}
				})
			}
			workers.Wait()
			speedup := float64(docs*timePerDoc) / float64(time.Since(start))
			if t.Logf("by %q: %.2f times as fast", key, speedup); speedup < 3.3 || task.handled != docs {
				t.Errorf("ordered by %q: handled %d documents with a speedup of %.2f, want 2000 and at least 3.3", key, task.handled, speedup)
			}
		}
	})
}

// Ten workers each take a batch of 100 KiB documents, and never acknowledge it. A batch is granted
// a quarter of the free budget, so the first one has three documents. The last finds the budget
// used up, and must still get one document.
func TestBudget_StalledWorkersDoNotStopOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 16 << 20})
		n := newNode(t, nil, subscription.Options{Memory: budget})
		n.putMany(12, func(int) string { return fmt.Sprintf(`"Text":%q`, strings.Repeat("x", 100<<10)) })
		var sizes []int
		for i := range 10 {
			w := n.create(fmt.Sprint("s", i), "from Orders", options{}).start().connect(workerOptions{})
			if w.nextWithin(time.Second) == "" {
				t.Fatalf("worker %d received no batch", i)
			}
			sizes = append(sizes, len(w.batch.Items))
		}
		if sizes[0] != 3 || sizes[9] != 1 {
			t.Errorf("batch sizes = %v, want the first to be 3 and the last 1", sizes)
		}
		if n.hub.Close(); budget.Stats().HeldBytes[memory.Delivery] != 0 {
			t.Errorf("%d bytes of the budget were not released", budget.Stats().HeldBytes[memory.Delivery])
		}
	})
}

// Each case gives the starting point, the IDs and the limit to pass to Try, and the expected result
// in the form "IDs; Scanned Complete".
func TestTry_ReturnsMatchesWithoutAdvancing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a:ann", "b:bob", "c:ann")
		check := func(from string, ids []string, limit int, want string) {
			t.Helper()
			dryRun, err := n.hub.Try(t.Context(), "from Orders where Customer = 'ann'", options{}, from, ids, limit)
			if err != nil {
				t.Fatal(err)
			}
			if got := fmt.Sprintf("%s; %d %t", batchIDs(&dryRun.Batch), dryRun.Scanned, dryRun.Complete); got != want {
				t.Errorf("Try() returned IDs, Scanned and Complete %q, want %q", got, want)
			}
		}
		check("", nil, 10, "a c; 3 true")
		check("", nil, 1, "a; 1 false")
		check("LastDocument", nil, 10, "; 0 true")
		check("", []string{"C", "b", "missing"}, 10, "c; 2 true")
	})
}

func TestBudget_LargeDocumentsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 16 << 20})
		n := newNode(t, nil, subscription.Options{Memory: budget})
		n.putMany(1, func(int) string { return fmt.Sprintf(`"Text":%q`, strings.Repeat("x", 2<<20)) })
		first := n.create("first", "from Orders", options{}).start().connect(workerOptions{})
		second := n.create("second", "from Orders", options{}).start().connect(workerOptions{})
		if first.nextWithin(time.Second) == "" || second.nextWithin(time.Minute) != "" {
			t.Fatal("want only the first worker to hold the document")
		}
		if got := budget.Stats().HeldBytes[memory.Job]; got != 0 {
			t.Errorf("%d bytes of work memory wait for a worker", got)
		}
		first.batch.ReleaseData()
		if second.nextWithin(time.Second) == "" {
			t.Error("the second worker got nothing after the first batch was sent")
		}
	})
}
