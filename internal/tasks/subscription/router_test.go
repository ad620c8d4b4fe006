package subscription_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/feed"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

var routerSeeds = flag.Uint64("router-seeds", 3, "how many seeds TestRouter_DeliversLikeSeparateReads runs")

// Subscriptions with random queries are created, lose and regain their workers, fall behind and
// fail over while documents are written. Each must deliver exactly what a plain read of the feed
// with its query finds, in the same order, and its position must pass the other rows.
func TestRouter_DeliversLikeSeparateReads(t *testing.T) {
	seeds := *routerSeeds
	if testing.Short() {
		seeds = 1
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { newRouterModel(t, seed).run() })
		})
	}
}

type routerModel struct {
	*node
	rand        *rand.Rand
	scripts     *script.Engine // nil in short tests
	subscribers []*subscriber
	// subscribersMax is in some runs too low for pacing, and batchWait is then so short that no
	// timer can make up for a missed wake-up.
	subscribersMax int
	batchWait      time.Duration
}

// subscriber is a subscription with the model's view of it.
type subscriber struct {
	*fakeTask
	source feed.Source
	worker *worker // nil if none is connected
	// expected holds the etags of all versions that the query has matched, by change vector. A
	// version that is replaced before it is read need not be delivered.
	expected map[string]int64
	// undelivered holds the change vectors of the current versions among them, by document ID,
	// until they are delivered.
	undelivered   map[string]string
	reference     *feed.Cursor // reads every row after every write
	matcher       *query.Matcher
	deliveredUpTo int64
}

func newRouterModel(t *testing.T, seed uint64) *routerModel {
	t.Helper()
	m := &routerModel{rand: rand.New(rand.NewPCG(seed, 0)), subscribersMax: 8, batchWait: time.Microsecond}
	if seed%3 == 2 {
		m.subscribersMax, m.batchWait = 30, 2*time.Second
	}
	if !testing.Short() {
		m.scripts = script.New(script.Options{RuntimesMax: 2})
		t.Cleanup(m.scripts.Close)
	}
	m.node = newNode(t, m.scripts, subscription.Options{})
	return m
}

func (m *routerModel) pick(choices ...string) string { return choices[m.rand.IntN(len(choices))] }

func (m *routerModel) run() {
	for range 3 {
		m.subscribe()
	}
	for step := range 300 {
		s := m.subscribers[m.rand.IntN(len(m.subscribers))]
		switch action := m.rand.IntN(100); {
		case step == 200:
			m.write(1100, 1100) // more rows than one scan of the router takes
		case action < 40:
			m.write(1+m.rand.IntN(4), 20)
		case action < 75:
			m.drain(s)
		case action < 85 && len(m.subscribers) < m.subscribersMax:
			m.subscribe()
		case action < 90 && s.worker != nil:
			s.worker.Close()
			s.worker = nil
		case action < 94:
			s.failOver()
			s.worker = nil
		default:
			advanceTime(time.Duration(m.rand.IntN(400)) * time.Millisecond)
		}
	}
	// In the last round, most subscriptions are waiting for a batch, and get no document.
	for range 2 {
		m.write(1, 20)
		for _, s := range m.subscribers {
			m.drain(s)
		}
	}
	advanceTime(2 * time.Second)
	for _, s := range m.subscribers {
		if lag, err := feed.MeasureLag(m.db.DB, s.source, s.Position()); err != nil || lag.Documents > 0 {
			m.t.Errorf("%s: got a lag of %d, %v, want none", s.def.Query, lag.Documents, err)
		}
	}
}

func (m *routerModel) randomQuery() string {
	term := func() string {
		n := m.rand.IntN(6)
		terms := []string{
			fmt.Sprintf("o.Company = 'C%d'", n), fmt.Sprintf("o.Company in ('c%d', 'c1')", n), fmt.Sprint("o.Total = ", n),
			fmt.Sprint("o.Total > ", n), fmt.Sprintf("o.Total between %d and %d", n, n+1), fmt.Sprint("o.Total != ", n),
			fmt.Sprint("o.Tags = ", n), "o.Note = null", "startsWith(id(), 'd/1')",
		}
		if m.scripts != nil {
			terms = append(terms, "o.Total % 2 === 0", "o.Note.Text.toUpperCase() === 'X'") // the second may throw
		}
		return m.pick(terms...)
	}
	where := m.pick(term(), term(), term()+" and "+term(), term()+" or "+term(), term()+" and not "+term())
	from := m.pick("from Orders as o", "from orders as o", "from Orders as o", "from @all_docs as o")
	if m.rand.IntN(10) == 0 {
		return from
	}
	return from + " where " + where
}

func (m *routerModel) subscribe() {
	text, deletes := m.randomQuery(), m.rand.IntN(3) == 0
	s := &subscriber{expected: map[string]int64{}, undelivered: map[string]string{}}
	s.fakeTask = m.create(fmt.Sprint("s", len(m.subscribers)), text, options{Deletes: deletes}).start()
	var err error
	if s.matcher, err = query.NewMatcher(text, query.MatcherOptions{}); err != nil {
		m.t.Fatal(err)
	}
	s.source = feed.Source{Collection: s.matcher.Collection(), Deletes: deletes}
	if s.reference, err = feed.Open(m.db.DB, feed.Source{Collection: s.source.Collection, Deletes: true}, "", nil); err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(s.reference.Close)
	m.subscribers = append(m.subscribers, s)
	m.evaluate(s)
}

// write stores or deletes count documents in one transaction, chosen from the given number of IDs.
func (m *routerModel) write(count, ids int) {
	var batch database.Batch
	first := m.rand.IntN(ids)
	for i := range count {
		number := (first + i) % ids
		id, collection := fmt.Sprint("d/", number), "Orders"
		if number%7 == 0 {
			collection = "Others"
		}
		if m.rand.IntN(8) == 0 {
			batch.Commands = append(batch.Commands, &database.Delete{ID: id})
			continue
		}
		data, err := jsondoc.Parse(fmt.Appendf(nil, `{"Company":"c%d","Total":%d,"Tags":[%d,%d],%s"@metadata":{"@collection":%q}}`,
			m.rand.IntN(6), m.rand.IntN(6), m.rand.IntN(9), m.rand.IntN(9), m.pick("", `"Note":{"Text":"x"},`, `"Note":{"Text":1},`), collection))
		if err != nil {
			m.t.Fatal(err)
		}
		batch.Commands = append(batch.Commands, &database.Put{In: docstore.Put{ID: id, Data: data}})
	}
	m.db.MustDo(&batch)
	for _, s := range m.subscribers {
		m.evaluate(s)
	}
}

// evaluate runs the query of s on each new row.
func (m *routerModel) evaluate(s *subscriber) {
	m.db.MustView(func(tx *storage.ReadTx) error {
		scripts, limits := m.db.Scripts()
		matches := s.matcher.Begin(m.t.Context(), tx, query.Database{Store: m.db.Store(), Scripts: scripts, ScriptLimits: limits})
		for row, err := range s.reference.Read(tx) {
			if err != nil {
				return err
			}
			match := query.Match{OK: s.source.Deletes}
			if !row.Deleted {
				if _, match, err = matches.Append(nil, &row.Document); err != nil {
					return err
				}
			}
			delete(s.undelivered, row.ID)
			if match.OK {
				s.expected[row.ChangeVector], s.undelivered[row.ID] = row.Etag, row.ChangeVector
			}
		}
		return nil
	})
}

// drain receives and checks batches until none is left, and leaves the worker waiting for one.
func (m *routerModel) drain(s *subscriber) {
	if s.worker == nil {
		s.worker = s.connect(workerOptions{MaxDocs: []int{2, 50, 4096}[m.rand.IntN(3)]})
	}
	for s.worker.nextWithin(m.batchWait) != "" {
		for _, item := range s.worker.batch.Items {
			etag, ok := s.expected[item.ChangeVector]
			if !ok || etag <= s.deliveredUpTo {
				m.t.Fatalf("%s: got %s %s after etag %d, want a later matching version", s.def.Query, item.ID, item.ChangeVector, s.deliveredUpTo)
			}
			s.deliveredUpTo = etag
			if s.undelivered[item.ID] == item.ChangeVector {
				delete(s.undelivered, item.ID)
			}
		}
		s.worker.ack()
	}
	if len(s.undelivered) > 0 {
		m.t.Fatalf("%s: got no more batches, want %v", s.def.Query, s.undelivered)
	}
}

// startForCustomers starts a subscription for each customer, and returns their workers, which are
// waiting for a batch.
func (n *node) startForCustomers(o options, customers ...string) (tasks []*fakeTask, workers []*worker) {
	for _, customer := range customers {
		task := n.create(customer, "from Orders where Customer = '"+customer+"'", o).start()
		tasks, workers = append(tasks, task), append(workers, task.connect(workerOptions{}).wantBatch(""))
	}
	n.put("first:nobody") // makes the first subscription join the router too
	advanceTime(time.Second)
	return tasks, workers
}

func TestRouter_WakesOnlyMatchingSubscriptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// A dispatcher reads the clock whenever it takes a step.
		var clockReads atomic.Int64
		n := newNode(t, nil, subscription.Options{Now: func() time.Time { clockReads.Add(1); return time.Now() }})
		_, workers := n.startForCustomers(options{}, "ann", "bob", "cy")
		n.put("x:nobody") // the first write after a quiet period advances the positions at once
		synctest.Wait()
		before := clockReads.Load()
		for range 50 {
			n.put("x:nobody")
			synctest.Wait()
		}
		if got := clockReads.Load() - before; got != 0 {
			t.Errorf("the dispatchers read the clock %d times during writes without a match, want 0", got)
		}
		n.put("a:bob")
		workers[1].wantBatch("a")
	})
}

func TestRouter_UnmatchedVersionRemovesRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		tasks, workers := n.startForCustomers(options{Retries: 1}, "ann", "bob")
		n.put("a:ann")
		workers[0].wantBatch("a").ack("a").wantBatch("")
		tasks[0].wantRecords("a Dead 1")
		n.put("a:bob")
		tasks[0].wantRecords()
	})
}

func TestRouter_UnmatchedVersionSupersedesDocumentInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.startForCustomers(options{}, "bob")
		task := n.create("ann", "from Orders where Customer = 'ann'", options{Retries: 1}).start()
		first, second := task.connectConcurrent(1).wantBatch(""), task.connectConcurrent(1)
		n.put("a:ann")
		first.wantBatch("a")
		second.wantBatch("")
		n.put("a:bob")
		advanceTime(time.Second) // the subscription passes the new version
		first.ack("a")
		task.wantRecords()
	})
}

func TestRouter_SubscriptionThatFallsBehindMissesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		_, workers := n.startForCustomers(options{}, "ann", "bob")
		n.put("a:ann")
		w := workers[0].wantBatch("a")
		const orders = 20_000
		n.putMany(orders, func(i int) string { return `"Customer":` + []string{`"ann"`, `"cy"`}[i%2] })
		got := 0
		for w.ack(); w.nextWithin(time.Microsecond) != ""; w.ack() {
			got += len(w.batch.Items)
		}
		if got != orders/2 {
			t.Errorf("got %d documents, want %d", got, orders/2)
		}
		n.put("b:bob", "c:ann")
		w.wantBatch("c")
		workers[1].wantBatch("b")
	})
}

// Writes without a break keep many subscriptions busy. They must get every document in few batches.
func TestPacer_EnlargesBatchesOfManySubscriptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const writes, subscriptions = 400, 20
		n := newNode(t, nil, subscription.Options{Processors: 2})
		var batches atomic.Int64
		var workers sync.WaitGroup
		for i := range subscriptions {
			w := n.create(fmt.Sprint("s", i), "from Orders", options{}).start().connect(workerOptions{})
			workers.Go(func() {
				for docs := 0; docs < writes; batches.Add(1) {
					batch, err := w.Next(t.Context())
					if err == nil {
						docs += len(batch.Items)
						err = w.Ack(t.Context(), batch.ID, nil)
					}
					if err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		for i := range writes {
			n.put(fmt.Sprint("o/", i))
			advanceTime(time.Millisecond)
		}
		workers.Wait()
		if got, want := batches.Load(), int64(subscriptions*writes/5); got > want {
			t.Errorf("got %d batches, want at most %d", got, want)
		}
	})
}
