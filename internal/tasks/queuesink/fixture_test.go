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
	"github.com/rookerydb/rookery/internal/database"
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
	taskKey = 7
	// countingScript adds the property By of each message to the property N of the document
	// "count". Tests give their messages different powers of ten, so that N shows how often each
	// one was applied.
	countingScript = `const c = load('count') ?? { N: 0 }; put('count', { N: c.N + this.By })`
)

// fixture holds a real database, and fakes a task, a broker with the queue "q" and another replica.
// It runs in virtual time. By default the other replica confirms every write at once.
type fixture struct {
	t       *testing.T
	db      *databasetest.DB
	options queuesink.Options
	stop    func()

	mu sync.Mutex // guards the fields below
	// closed and replaced by update
	changed  chan struct{}
	logID    string // consume.Position.Log of the topic; empty if the broker has no offsets
	messages []consume.Message
	// indexes in messages: the next one to deliver, and the first unacknowledged one
	next, acked int
	// number of calls of Open
	opens      int
	deliveries []int // how often each message was delivered; shorter than messages if some never were
	batchMax   int   // limits the batches of the current connection
	queueCount int   // the number of queues that a throttled connection pretends to read
	// returned by Acknowledge
	ackFailure error
	saved      string // the position at the last Save
	// if set, each connection of redeliveringBroker drains one batch, and then fails with this error
	queueErr error
	// returned by Open and Receive
	brokerErr error
	// the other replica is not connected yet, so a new pass waits for it
	replicaConnecting bool
	// losesAcks makes Acknowledge succeed without the broker recording the acknowledgement.
	losesAcks bool
	// the etag that the other replica has confirmed; negative if it is not live
	replicatedEtag int64
	// the task's position, as last passed to Advance
	position string
	// the argument of the last Report
	reportedErr error
	// the argument of Pause; nil if the task was not paused
	pauseReason error
	// if set, runs in Confirm, which the sink calls before each commit
	onConfirm func() error
}

// withFixture calls test in a synctest bubble, with a fixture whose sink runs the script source.
func withFixture(t *testing.T, source string, test func(f *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		engine := script.New(script.Options{})
		defer engine.Close()
		f := &fixture{
			t: t, db: databasetest.OpenWith(t, time.Now(), engine), changed: make(chan struct{}),
			batchMax: consume.BatchMax, queueCount: 1, replicatedEtag: 1 << 60, stop: func() {},
		}
		defer f.db.MustClose()
		f.options = queuesink.Options{
			DB: f.db.DB, Now: time.Now, Key: taskKey, Task: f, Replicas: f, Logger: slog.New(slog.DiscardHandler),
			Definition:  queuesink.Definition{Scripts: []queuesink.Script{{Name: "s", Queues: []string{"q"}, Script: source}}},
			NewConsumer: func([]string) (consume.Consumer, error) { return f, nil },
			Redact:      func(err error) error { return errors.New(strings.ReplaceAll(err.Error(), "hunter2", "***")) },
		}
		defer func() { f.stop() }()
		test(f)
	})
}

// start stops the running pass (a call of queuesink.Run), starts a new one, and waits until the new
// pass is idle.
func (f *fixture) start() {
	f.stop()
	ctx, cancel := context.WithCancel(f.t.Context())
	var pass sync.WaitGroup
	pass.Go(func() { _ = queuesink.Run(ctx, f.options) })
	f.stop = func() { cancel(); pass.Wait() }
	synctest.Wait()
}

// update changes the fixture, and waits until the sink has reacted.
func (f *fixture) update(change func()) {
	f.withLock(func() {
		change()
		close(f.changed)
		f.changed = make(chan struct{})
	})
	synctest.Wait()
}

func (f *fixture) withLock(fn func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	fn()
}

// sleep advances the virtual time and the database's clock by d, and waits until the sink is idle.
func (f *fixture) sleep(d time.Duration) {
	f.db.SetNow(time.Now().Add(d))
	<-time.After(d)
	synctest.Wait()
}

// send enqueues messages, each given as "body" or "id=body".
func (f *fixture) send(texts ...string) {
	f.update(func() {
		for _, text := range texts {
			m := consume.Message{Queue: "q", Body: []byte(text)}
			if id, body, ok := strings.Cut(text, "="); ok {
				m.ID, m.Body = id, []byte(body)
			}
			f.messages = append(f.messages, m)
		}
	})
}

// wantDocument checks the JSON text of a document. An empty want means that it must not exist.
func (f *fixture) wantDocument(id, want string) {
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
	if f.withLock(func() { got = f.acked }); got != want {
		f.t.Fatalf("%d messages are acknowledged, want %d", got, want)
	}
}

func (f *fixture) countDocuments(prefix string) (n int) {
	f.db.MustView(func(tx *storage.ReadTx) error {
		for _, err := range f.db.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: prefix}) {
			if err != nil {
				return err
			}
			n++
		}
		return nil
	})
	return n
}

func (f *fixture) deadLetterList() deadletter.List {
	return deadletter.List{DB: f.db.DB, Task: taskKey}
}

// deadLetters returns the dead letters, keyed by Entry.Input, which is the body of the message.
func (f *fixture) deadLetters() map[string]deadletter.Entry {
	all := map[string]deadletter.Entry{}
	f.db.MustView(func(tx *storage.ReadTx) error {
		for e, err := range f.deadLetterList().All(tx, deadletter.AnyState) {
			if err != nil {
				return err
			}
			all[e.Input] = e
		}
		return nil
	})
	return all
}

func (f *fixture) status() queuesink.Status { return queuesink.ParseStatus(f.Position()) }

func numberedMessages(n int, format string) (texts []string) {
	for i := range n {
		texts = append(texts, fmt.Sprintf(format, i))
	}
	return texts
}

// The methods below implement consume.Consumer.

// Open resumes at the first unacknowledged message if the broker has no offsets, as RabbitMQ does.
// If logID is set, it acts like Kafka: it resumes at the stored offset if that belongs to the
// current topic, and otherwise starts at the beginning, or at the end for consume.Latest.
func (f *fixture) Open(_ context.Context, stored map[string]consume.Offsets) (err error) {
	f.withLock(func() {
		f.opens, f.next, err = f.opens+1, f.acked, f.brokerErr
		if o := stored["q"]; f.logID != "" {
			if f.next = 0; o.Log == f.logID {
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
		f.withLock(func() {
			for changed, err = f.changed, f.brokerErr; f.next < len(f.messages) && len(b.Messages) < f.batchMax; f.next++ {
				m := f.messages[f.next]
				if f.logID != "" {
					m.Place = &consume.Position{Log: f.logID, Offset: int64(f.next)}
				}
				b.Messages = append(b.Messages, m)
				if f.next < len(f.deliveries) {
					b.Redelivered = true
				} else {
					f.deliveries = append(f.deliveries, make([]int, f.next+1-len(f.deliveries))...)
				}
				f.deliveries[f.next]++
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
	f.withLock(func() {
		if err = f.ackFailure; err == nil && !f.losesAcks {
			f.acked = f.next
		}
	})
	return err
}

func (f *fixture) Close() {}

// redeliveringBroker is the fake broker as a consume.Redeliverer.
type redeliveringBroker struct {
	*fixture
	drained bool
}

func (b *redeliveringBroker) Receive(ctx context.Context) (consume.Batch, error) {
	if b.drained {
		return consume.Batch{}, b.queueErr
	}
	batch, err := b.fixture.Receive(ctx)
	b.drained = b.queueErr != nil
	batch.Draining = b.drained
	return batch, err
}

func (b *redeliveringBroker) HadBacklog() (had bool) {
	b.withLock(func() { had = b.acked < len(b.messages) })
	return had
}

func (b *redeliveringBroker) Throttle() { b.withLock(func() { b.batchMax = b.queueCount }) }

func (b *redeliveringBroker) AcknowledgeFirst(_ context.Context, n int) (err error) {
	b.withLock(func() {
		if err = b.ackFailure; err == nil && !b.losesAcks {
			b.acked += n
		}
	})
	return err
}

func (f *fixture) useRedeliveringBroker() {
	f.options.NewConsumer = func([]string) (consume.Consumer, error) {
		f.withLock(func() { f.batchMax = consume.BatchMax })
		return &redeliveringBroker{fixture: f}, nil
	}
}

// The methods below implement queuesink.Replicas.

func (f *fixture) Replicated() (etag int64, live bool, changed <-chan struct{}) {
	f.withLock(func() { etag, changed = f.replicatedEtag, f.changed })
	return etag, etag >= 0, changed
}

func (f *fixture) ReplicatedToAll() int64 {
	etag, _, _ := f.Replicated()
	return etag
}

func (f *fixture) WrittenElsewhere() (written changevector.Vector, complete bool, changed <-chan struct{}) {
	f.withLock(func() { complete, changed = !f.replicaConnecting, f.changed })
	return nil, complete, changed
}

// replicatedReceipt is a command that stores a message's receipt as if it came from the other
// replica. id is the ID of the message, and etag is the etag of the receipt on that replica.
type replicatedReceipt struct {
	id   string
	etag int
}

func (r replicatedReceipt) SizeBytes() int { return 0 }

func (r replicatedReceipt) Traits() database.Traits { return database.Ordinary }

func (r replicatedReceipt) Run(tx *storage.WriteTx, store *bundle.Store) error {
	data, _ := jsondoc.Parse([]byte(`{"@metadata":{"@collection":"@queue-sinks"}}`))
	_, err := store.Documents().Apply(tx, docstore.IncomingVersion{
		ID:           queuesink.ReceiptID(taskKey, &consume.Message{Queue: "q", ID: r.id}),
		ChangeVector: fmt.Sprintf("B:%d-1123456789012345678901", r.etag), At: time.Now(), Data: data,
	}, nil)
	return err
}

// The methods below implement queuesink.Task.

func (f *fixture) Confirm(context.Context) error {
	var onConfirm func() error
	if f.withLock(func() { onConfirm = f.onConfirm }); onConfirm != nil {
		return onConfirm()
	}
	return nil
}

func (f *fixture) Position() (position string) {
	f.withLock(func() { position = f.position })
	return position
}

func (f *fixture) Advance(position string) { f.withLock(func() { f.position = position }) }
func (f *fixture) AddProcessed(int64)      {}
func (f *fixture) Report(err error)        { f.withLock(func() { f.reportedErr = err }) }

func (f *fixture) Save(context.Context) error {
	f.withLock(func() { f.saved = f.position })
	return nil
}

func (f *fixture) Pause(_ context.Context, reason error) error {
	f.withLock(func() { f.pauseReason = reason })
	return reason
}
