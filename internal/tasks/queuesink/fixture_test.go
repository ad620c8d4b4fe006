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

// fixture holds a real database, and fakes a task, a broker with the queue "q" and another replica.
// It runs in virtual time.
type fixture struct {
	t       *testing.T
	db      *databasetest.DB
	options queuesink.Options
	stop    func()

	mu          sync.Mutex // guards the fields below
	changed     chan struct{}
	log         string // consume.Position.Log of the topic; empty if the broker has no offsets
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

// withFixture calls test in a synctest bubble, with a fixture whose sink runs the script source.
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

// start stops the running pass, starts a new one, and waits until the new pass is idle.
func (f *fixture) start() {
	f.stop()
	ctx, cancel := context.WithCancel(f.t.Context())
	var pass sync.WaitGroup
	pass.Go(func() { _ = queuesink.Run(ctx, f.options) })
	f.stop = func() { cancel(); pass.Wait() }
	synctest.Wait()
}

// update changes the fixture, and waits until the sink has reacted.
func (f *fixture) set(change func()) {
	f.locked(func() {
		change()
		close(f.changed)
		f.changed = make(chan struct{})
	})
	synctest.Wait()
}

func (f *fixture) locked(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

func (f *fixture) sleep(d time.Duration) {
	f.db.SetNow(time.Now().Add(d))
	<-time.After(d)
	synctest.Wait()
}

// send enqueues messages, each given as "body" or "id=body".
func (f *fixture) send(texts ...string) {
	f.set(func() {
		for _, text := range texts {
			m := consume.Message{Queue: "q", Body: []byte(text)}
			if id, body, ok := strings.Cut(text, "="); ok {
				m.ID, m.Body = id, []byte(body)
			}
			f.messages = append(f.messages, m)
		}
	})
}

func (f *fixture) want(id, want string) {
	f.t.Helper()
	got := ""
	f.db.MustView(func(tx *storage.ReadTx) error {
		d, ok, err := f.db.Store().Get(tx, id)
		if ok {
			got = string(d.Data.Text())
		}
		return err
	})
	if got != want {
		f.t.Fatalf("document %s = %s, want %s", id, got, want)
	}
}

func (f *fixture) wantAcked(want int) {
	f.t.Helper()
	var got int
	if f.locked(func() { got = f.acked }); got != want {
		f.t.Fatalf("%d messages are acknowledged, want %d", got, want)
	}
}

func (f *fixture) count(prefix string) (n int) {
	f.db.MustView(func(tx *storage.ReadTx) error {
		for range f.db.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: prefix}) {
			n++
		}
		return nil
	})
	return n
}

func (f *fixture) list() deadletter.List { return deadletter.List{DB: f.db.DB, Task: taskKey} }

// deadLetters returns the dead letters by their input.
func (f *fixture) letters() map[string]deadletter.Entry {
	all := map[string]deadletter.Entry{}
	f.db.MustView(func(tx *storage.ReadTx) error {
		for e, err := range f.list().All(tx, deadletter.AnyState) {
			if err != nil {
				return err
			}
			all[e.Input] = e
		}
		return nil
	})
	return all
}

func (f *fixture) status() queuesink.Status { return queuesink.StatusOf(f.Position()) }

func repeat(n int, format string) (texts []string) {
	for i := range n {
		texts = append(texts, fmt.Sprintf(format, i))
	}
	return texts
}

// The methods below implement consume.Consumer.

func (f *fixture) Open(_ context.Context, stored map[string]consume.Offsets) (err error) {
	f.locked(func() {
		f.opens, f.next, err = f.opens+1, f.acked, f.down
		if o := stored["q"]; f.log != "" {
			if f.next = 0; o.Log == f.log {
				f.next = int(o.Next[0])
			} else if o.Start == consume.Latest {
				f.next = len(f.messages)
			}
		}
	})
	return err
}

func (f *fixture) Receive(ctx context.Context) (b consume.Batch, err error) {
	for {
		var changed chan struct{}
		f.locked(func() {
			for changed, err = f.changed, f.down; f.next < len(f.messages) && len(b.Messages) < consume.BatchMax; f.next++ {
				m := f.messages[f.next]
				if f.log != "" {
					m.Place = &consume.Position{Log: f.log, Offset: int64(f.next)}
				}
				b.Messages = append(b.Messages, m)
				b.Redelivered = b.Redelivered || f.next < f.delivered
				f.delivered = max(f.delivered, f.next+1)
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

func (f *fixture) Acknowledge(context.Context) (err error) {
	f.locked(func() {
		if err = f.ackFailure; err == nil && !f.losesAcks {
			f.acked = f.next
		}
	})
	return err
}

func (f *fixture) Close() {}

// countingBroker is the fake broker as a consume.Redeliverer.
type countingBroker struct{ *fixture }

func (b countingBroker) HadBacklog() (had bool) {
	b.locked(func() { had = b.acked < len(b.messages) })
	return had
}

func (f *fixture) countDeliveries() {
	f.options.Consumer = func([]string) (consume.Consumer, error) { return countingBroker{f}, nil }
}

// The methods below implement queuesink.Replicas.

func (f *fixture) Replicated() (etag int64, live bool, changed <-chan struct{}) {
	f.locked(func() { etag, changed = f.replicated, f.changed })
	return etag, etag >= 0, changed
}

func (f *fixture) ReplicatedToAll() int64 {
	etag, _, _ := f.Replicated()
	return etag
}

func (f *fixture) WrittenElsewhere() (written changevector.Vector, complete bool, changed <-chan struct{}) {
	f.locked(func() { complete, changed = !f.connecting, f.changed })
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
		ID:           queuesink.ReceiptID(taskKey, &consume.Message{Queue: "q", ID: r.id}),
		ChangeVector: fmt.Sprintf("B:%d-1123456789012345678901", r.etag), At: time.Now(), Data: data,
	}, nil)
	return err
}

// The methods below implement queuesink.Task.

func (f *fixture) Confirm(context.Context) error {
	var do func() error
	if f.locked(func() { do = f.onConfirm }); do != nil {
		return do()
	}
	return nil
}

func (f *fixture) Position() (position string) {
	f.locked(func() { position = f.position })
	return position
}

func (f *fixture) Advance(position string) { f.locked(func() { f.position = position }) }
func (f *fixture) Count(int64)             {}
func (f *fixture) Report(err error)        { f.locked(func() { f.failure = err }) }

func (f *fixture) Save(context.Context) error {
	f.locked(func() { f.saved = f.position })
	return nil
}

func (f *fixture) Pause(_ context.Context, why error) error {
	f.locked(func() { f.paused = why })
	return why
}
