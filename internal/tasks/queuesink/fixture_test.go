package queuesink_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/queuesink"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

const (
	taskKey  = 7
	counting = `const c = load('count') ?? { N: 0 }; put('count', { N: c.N + this.By })`
)

// fixture has a database, and fakes a task, a broker with the queue "q" and another replica. It
// runs in virtual time.
type fixture struct {
	t       *testing.T
	db      *databasetest.DB
	options queuesink.Options
	stop    func()

	mu          sync.Mutex // guards the fields below
	changed     chan struct{}
	log         string // empty if the broker has no offsets
	messages    []consume.Message
	next, acked int
	opens       int
	delivered   int // messages that were delivered at least once
	ackFailure  error
	saved       string // the position at the last Save
	down        error
	connecting  bool
	losesAcks   bool
	replicated  int64
	position    string
	failure     error
	paused      error
	onConfirm   func() error
}

func run(t *testing.T, source string, test func(w *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		engine := script.New(script.Options{})
		defer engine.Close()
		w := &fixture{t: t, db: databasetest.OpenWith(t, time.Now(), engine), changed: make(chan struct{}), replicated: 1 << 60, stop: func() {}}
		defer w.db.MustClose()
		w.options = queuesink.Options{
			DB: w.db.DB, Now: time.Now, Key: taskKey, Task: w, Replicas: w, Logger: slog.New(slog.DiscardHandler),
			Definition: queuesink.Definition{Scripts: []queuesink.Script{{Name: "s", Queues: []string{"q"}, Script: source}}},
			Consumer:   func([]string) (consume.Consumer, error) { return w, nil },
			Redact:     func(err error) error { return errors.New(strings.ReplaceAll(err.Error(), "hunter2", "***")) },
		}
		defer func() { w.stop() }()
		test(w)
	})
}

// start stops the running pass, starts a new one, and waits until that is idle.
func (w *fixture) start() {
	w.stop()
	ctx, cancel := context.WithCancel(w.t.Context())
	var pass sync.WaitGroup
	pass.Go(func() { _ = queuesink.Run(ctx, w.options) })
	w.stop = func() { cancel(); pass.Wait() }
	synctest.Wait()
}

// set changes the fixture, and waits until the sink has reacted.
func (w *fixture) set(change func()) {
	w.locked(func() {
		change()
		close(w.changed)
		w.changed = make(chan struct{})
	})
	synctest.Wait()
}

func (w *fixture) locked(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

func (w *fixture) sleep(d time.Duration) {
	w.db.SetNow(time.Now().Add(d))
	<-time.After(d)
	synctest.Wait()
}

// send enqueues messages, each given as "body" or "id=body".
func (w *fixture) send(texts ...string) {
	w.set(func() {
		for _, text := range texts {
			m := consume.Message{Queue: "q", Body: []byte(text)}
			if id, body, ok := strings.Cut(text, "="); ok {
				m.ID, m.Body = id, []byte(body)
			}
			w.messages = append(w.messages, m)
		}
	})
}

func (w *fixture) want(id, want string) {
	w.t.Helper()
	got := ""
	w.db.MustView(func(tx *storage.ReadTx) error {
		d, ok, err := w.db.Store().Get(tx, id)
		if ok {
			got = string(d.Data.Text())
		}
		return err
	})
	if got != want {
		w.t.Fatalf("%s is %s, want %s", id, got, want)
	}
}

func (w *fixture) wantAcked(want int) {
	w.t.Helper()
	var got int
	if w.locked(func() { got = w.acked }); got != want {
		w.t.Fatalf("%d messages are acknowledged, want %d", got, want)
	}
}

func (w *fixture) count(prefix string) (n int) {
	w.db.MustView(func(tx *storage.ReadTx) error {
		for range w.db.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: prefix}) {
			n++
		}
		return nil
	})
	return n
}

func (w *fixture) list() deadletter.List { return deadletter.List{DB: w.db.DB, Task: taskKey} }

// letters returns the dead letters by their input.
func (w *fixture) letters() map[string]deadletter.Entry {
	all := map[string]deadletter.Entry{}
	w.db.MustView(func(tx *storage.ReadTx) error {
		for e, err := range w.list().All(tx, deadletter.AnyState) {
			if err != nil {
				return err
			}
			all[e.Input] = e
		}
		return nil
	})
	return all
}

func (w *fixture) status() queuesink.Status { return queuesink.StatusOf(w.Position()) }

func repeat(n int, format string) (texts []string) {
	for i := range n {
		texts = append(texts, fmt.Sprintf(format, i))
	}
	return texts
}

// The methods below implement consume.Consumer.

func (w *fixture) Open(_ context.Context, stored map[string]consume.Offsets) (err error) {
	w.locked(func() {
		w.opens, w.next, err = w.opens+1, w.acked, w.down
		if o := stored["q"]; w.log != "" {
			if w.next = 0; o.Log == w.log {
				w.next = int(o.Next[0])
			} else if o.Start == consume.Latest {
				w.next = len(w.messages)
			}
		}
	})
	return err
}

func (w *fixture) Receive(ctx context.Context) (b consume.Batch, err error) {
	for {
		var changed chan struct{}
		w.locked(func() {
			for changed, err = w.changed, w.down; w.next < len(w.messages) && len(b.Messages) < consume.BatchMax; w.next++ {
				m := w.messages[w.next]
				if w.log != "" {
					m.Place = &consume.Position{Log: w.log, Offset: int64(w.next)}
				}
				b.Messages = append(b.Messages, m)
				b.Redelivered = b.Redelivered || w.next < w.delivered
				w.delivered = max(w.delivered, w.next+1)
			}
		})
		if len(b.Messages) > 0 || err != nil {
			return b, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return b, ctx.Err()
		}
	}
}

func (w *fixture) Acknowledge(context.Context) (err error) {
	w.locked(func() {
		if err = w.ackFailure; err == nil && !w.losesAcks {
			w.acked = w.next
		}
	})
	return err
}

func (w *fixture) Close() {}

// countingBroker is the fake broker as a consume.Redeliverer.
type countingBroker struct{ *fixture }

func (b countingBroker) HadBacklog() (had bool) {
	b.locked(func() { had = b.acked < len(b.messages) })
	return had
}

func (w *fixture) countDeliveries() {
	w.options.Consumer = func([]string) (consume.Consumer, error) { return countingBroker{w}, nil }
}

// The methods below implement queuesink.Replicas.

func (w *fixture) Replicated() (etag int64, live bool, changed <-chan struct{}) {
	w.locked(func() { etag, changed = w.replicated, w.changed })
	return etag, etag >= 0, changed
}

func (w *fixture) ReplicatedToAll() int64 {
	etag, _, _ := w.Replicated()
	return etag
}

func (w *fixture) WrittenElsewhere() (written changevector.Vector, complete bool, changed <-chan struct{}) {
	w.locked(func() { complete, changed = !w.connecting, w.changed })
	return nil, complete, changed
}

// replicatedReceipt is a command that stores a message's receipt as if it came from the other
// replica.
type replicatedReceipt struct {
	id   string
	etag int
}

func (r replicatedReceipt) SizeBytes() int { return 0 }

func (r replicatedReceipt) Run(tx *storage.WriteTx, store *bundle.Store) error {
	data, _ := jsondoc.Parse([]byte(`{"@metadata":{"@collection":"@queue-sinks"}}`))
	_, err := store.Documents().Apply(tx, docstore.Incoming{
		ID: queuesink.ReceiptID(taskKey, &consume.Message{Queue: "q", ID: r.id}), ChangeVector: fmt.Sprintf("B:%d-1123456789012345678901", r.etag), At: time.Now(), Data: data,
	}, nil)
	return err
}

// The methods below implement queuesink.Task.

func (w *fixture) Confirm(context.Context) error {
	var do func() error
	if w.locked(func() { do = w.onConfirm }); do != nil {
		return do()
	}
	return nil
}

func (w *fixture) Position() (position string) {
	w.locked(func() { position = w.position })
	return position
}

func (w *fixture) Advance(position string) { w.locked(func() { w.position = position }) }
func (w *fixture) Count(int64)             {}
func (w *fixture) Report(err error)        { w.locked(func() { w.failure = err }) }

func (w *fixture) Save(context.Context) error {
	w.locked(func() { w.saved = w.position })
	return nil
}

func (w *fixture) Pause(_ context.Context, why error) error {
	w.locked(func() { w.paused = why })
	return why
}
