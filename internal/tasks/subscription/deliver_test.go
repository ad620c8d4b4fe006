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

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

func TestWorker_GetsEachDocumentUntilItIsAcknowledged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		n.put("a", "b", "c")
		n.db.MustPut("other", `{"@metadata":{"@collection":"Users"}}`)
		k := n.orders(options{})
		w := k.connect(workerOptions{MaxDocs: 2}).want("a b").want("").ack()
		if k.saved == "" || k.count != 2 {
			t.Fatalf("after Ack, saved position = %q and count = %d; want a position and 2", k.saved, k.count)
		}
		w.want("c").Close()

		w = k.connect(workerOptions{}).want("c")
		if item := w.batch.Items[0]; !json.Valid(item.Data) || !strings.Contains(string(item.Data), item.ChangeVector) || item.Try != 2 {
			t.Errorf("item = %+v with data %s, want Try 2 and valid JSON that includes the change vector", item, item.Data)
		}
		n.put("c", "d", "a", "d") // while c is in flight
		w.ack().want("c a d").ack().want("")
		if err := w.Ack(t.Context(), w.batch.ID, nil); err != nil {
			t.Errorf("repeated Ack() = %v, want nil", err)
		}
		n.put("e")
		w.want("e")

		k.failOver()
		_ = wantError[*subscription.ClosedError](t, w.Ack(t.Context(), w.batch.ID, nil), "restarting")
		k.connect(workerOptions{}).want("e").ack().want("")
		if s := n.hub.Status("ORDERS"); !s.Running || s.Delivered != 7 || len(s.Workers) != 1 || s.Workers[0].Delivered != 1 {
			t.Errorf("unexpected result %+v", s)
		}
	})
}

func TestWorker_PositionAdvancesOverUnmatchedDocuments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		k := n.create("ann", "from Orders where Customer = 'ann'", options{}).start()
		w := k.connect(workerOptions{})
		n.put("a:bob", "b:bob")
		w.want("")
		advanceTime(time.Second)
		if k.Position() == "" || k.saved != "" {
			t.Errorf("position = %q, saved position = %q; want the position advanced but not saved", k.Position(), k.saved)
		}
		n.put("c:ann")
		w.want("c").Close()
		n.put("c:bob") // c is queued, but no longer matches
		k.connect(workerOptions{}).want("")
	})
}

func TestWorker_IsNotConfirmedWithoutASave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		n.put("a")
		k := n.orders(options{})
		w := k.connect(workerOptions{}).want("a")
		k.locked(func() { k.saveErr = errors.New("disk full") })
		if closed := wantError[*subscription.ClosedError](t, w.Ack(t.Context(), w.batch.ID, nil), "disk full"); !closed.CanReconnect {
			t.Error("CanReconnect is false, want true")
		}
		if err := k.stop(); err == nil || len(n.hub.Status("orders").Errors) != 1 {
			t.Errorf("Run() = %v with status %+v, want an error that is also in the status", err, n.hub.Status("orders"))
		}
	})
}

func TestWorker_GetsNothingFromAnOwnerThatWasReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		n.put("a")
		k := n.orders(options{})
		k.locked(func() { k.fenced = errors.New("fenced") })
		_, err := k.connect(workerOptions{}).Next(t.Context())
		_ = wantError[*subscription.ClosedError](t, err, "fenced")
	})
}

func TestWorker_ClosesWhenNoDocsAreLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		n.put("a", "b")
		k := n.orders(options{})
		other := k.concurrent(1).want("a")
		w := k.connect(workerOptions{Strategy: subscription.Concurrent, CloseWhenNoDocsLeft: true}).want("b").ack().want("")
		other.Close()
		_, err := w.want("a").ack().Next(t.Context())
		if closed := wantError[*subscription.ClosedError](t, err, "no documents"); closed.CanReconnect || !closed.NoDocsLeft {
			t.Errorf("unexpected result %+v", closed)
		}
	})
}

func TestDeletes_AreDeliveredOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		n.put("a", "b")
		with := n.create("with", "from Orders", options{Deletes: true}).start().connect(workerOptions{}).want("a b").ack()
		without := n.orders(options{}).connect(workerOptions{}).want("a b").ack()
		n.db.MustDo(&database.Delete{ID: "a"})
		without.want("")
		if data := with.want("a").batch.Items[0].Data; !strings.Contains(string(data), `"@deleted":true`) {
			t.Errorf("item = %s, want it marked @deleted", data)
		}
		// A delete that waits for a retry is delivered even after its tombstone is purged.
		with.ack("a")
		forget := database.PurgeTombstones{BatchMax: 10}
		forget.Limits.Tombstones = 100
		if n.db.MustDo(&forget); forget.Out.Tombstones != 1 {
			t.Fatalf("unexpected result %+v", forget.Out)
		}
		with.wantAfter(time.Second, "a").ack().want("")
	})
}

func TestDelayed_DocumentComesOnceWhenItIsRefreshed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		n.db.MustPut("later", `{"@metadata":{"@collection":"Orders","@refresh":"2100-01-01T00:00:00Z"}}`)
		n.put("now")
		n.orders(options{}).connect(workerOptions{}).want("later now")
		k := n.create("delayed", "from Orders", options{Delayed: true}).start()
		k.connect(workerOptions{}).want("now").ack().want("")
		k.failOver()
		n.put("later") // as the refresh job would
		k.connect(workerOptions{}).want("later")
	})
}

func TestPoll_KeepsABatchInFlightWithoutAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		n.put("a", "b")
		n.orders(options{})
		poll := func(want string) string {
			t.Helper()
			b, err := n.hub.Poll(t.Context(), "orders", workerOptions{MaxDocs: 1, CloseWhenNoDocsLeft: true})
			if b == nil {
				b = &subscription.Batch{}
			}
			if err != nil || idsOf(b) != want {
				t.Fatalf("Poll() = %q, %v; want %q", idsOf(b), err, want)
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
			t.Errorf("unexpected result %+v", n.hub.Status("orders"))
		}
	})
}

func TestConcurrent_KeepsDocumentsAndKeysWithOneWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		n.put("a:x", "b:y", "c:X", "d:y")
		k := n.orders(options{OrderBy: "Customer"})
		one, two, three := k.concurrent(1), k.concurrent(10), k.concurrent(10)
		one.want("a")
		two.want("b d")
		n.put("a:z")
		three.want("")
		two.ack().Close()
		one.ack()
		three.want("c") // this worker gets only its share of the ordering keys
		one.want("a")

		// Documents that were confirmed while an older batch was in flight are not delivered again.
		n.put("e:w")
		k.concurrent(10).want("e").ack()
		k.failOver()
		k.concurrent(10).want("c a").ack().want("")
	})
}

// The position has space for the documents that were confirmed while an older batch was in flight,
// however many unmatched documents are between them.
func TestConcurrent_ConfirmedAheadSurvivesASparseFilter(t *testing.T) {
	if testing.Short() {
		t.Skip("stores 40,000 documents")
	}
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		k := n.create("ann", "from Orders where Customer = 'ann'", options{}).start()
		n.put("first:ann")
		k.concurrent(1).want("first")
		n.putMany(40_000, numbered)
		n.put("last:ann")
		k.concurrent(1).want("last").ack()
		k.failOver()
		k.concurrent(10).want("first").ack().want("")
	})
}

func TestConcurrent_FourWorkersAreOverThreeTimesAsFastAsOne(t *testing.T) {
	const docs, each = 2000, 5 * time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		n.putMany(docs, func(i int) string { return fmt.Sprintf(`"Few":%d`, i%8) })
		for _, key := range []string{"", "Few"} {
			k := n.create("by "+key, "from Orders", options{OrderBy: key}).start()
			began := time.Now()
			var workers sync.WaitGroup
			for range 4 {
				w := k.connect(workerOptions{Strategy: subscription.Concurrent, CloseWhenNoDocsLeft: true})
				workers.Go(func() {
					for b, err := w.Next(t.Context()); err == nil; b, err = w.Next(t.Context()) {
						<-time.After(each*time.Duration(len(b.Items)) + 2*time.Millisecond)
						if err := w.Ack(t.Context(), b.ID, nil); err != nil {
							t.Error(err)
						}
					}
				})
			}
			workers.Wait()
			speedup := float64(docs*each) / float64(time.Since(began))
			if t.Logf("by %q: %.2f times as fast", key, speedup); speedup < 3.3 || k.count != docs {
				t.Errorf("ordered by %q: handled %d documents with a speedup of %.2f, want 2000 and at least 3.3", key, k.count, speedup)
			}
		}
	})
}

func TestBudget_StalledWorkersDoNotStopOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		budget := subscription.NewBudget(1 << 20)
		n := newNode(t, nil, subscription.Options{Budget: budget})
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
		if n.hub.Close(); budget.UsedBytes() != 0 {
			t.Errorf("%d bytes of the budget were not released", budget.UsedBytes())
		}
	})
}

func TestTry_ReturnsMatchesWithoutAdvancing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := plainNode(t)
		n.put("a:ann", "b:bob", "c:ann")
		f := func(from string, ids []string, limit int, want string) {
			t.Helper()
			trial, err := n.hub.Try(t.Context(), "from Orders where Customer = 'ann'", options{}, from, ids, limit)
			if err != nil {
				t.Fatal(err)
			}
			if got := fmt.Sprintf("%s; %d %t", idsOf(&trial.Batch), trial.Scanned, trial.Complete); got != want {
				t.Errorf("Try() returned IDs, Scanned and Complete %q, want %q", got, want)
			}
		}
		f("", nil, 10, "a c; 3 true")
		f("", nil, 1, "a; 1 false")
		f("LastDocument", nil, 10, "; 0 true")
		f("", []string{"C", "b", "missing"}, 10, "c; 2 true")
	})
}
