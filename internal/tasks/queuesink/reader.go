package queuesink

import (
	"context"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// reader consumes the queues of one script.
type reader struct {
	*sink
	program *program
	name    string // identifies the script in the status and in errors

	recentFailed [failuresWindow]bool // ring buffer: whether each of the latest messages failed
	count        int                  // total number of messages
	failures     int                  // number of failures in recentFailed
	// etag of the last wait for all replicas that timed out; that wait is skipped until all have it
	stalledEtag int64
}

// read connects to the broker, and stores batches until an error occurs.
func (r *reader) read(ctx context.Context, onProgress func(backlog int64)) error {
	consumer, err := r.Consumer(r.program.Queues)
	if err != nil {
		return err
	}
	defer consumer.Close()
	if err := r.open(ctx, consumer); err != nil {
		return err
	}
	for {
		b, err := consumer.Receive(ctx)
		if err == nil && len(b.Messages) > 0 {
			err = r.processBatch(ctx, consumer, b.Messages)
		}
		if err != nil {
			return err
		}
		// Redelivered messages come first, so new messages or an empty queue show that all
		// redelivered messages are stored.
		if !b.Redelivered {
			r.status.setDeliveries(r.program.Name, 0)
		}
		if !b.Draining {
			onProgress(b.Backlog)
		}
	}
}

// open connects the consumer.
func (r *reader) open(ctx context.Context, consumer consume.Consumer) error {
	if redeliverer, ok := consumer.(consume.Redeliverer); ok {
		return r.openWithDeliveryLimit(ctx, redeliverer)
	}
	stored, err := r.storedOffsets()
	if err != nil {
		return err
	}
	return consumer.Open(ctx, stored)
}

// openWithDeliveryLimit connects to a broker that counts deliveries. It does not connect while this
// node could not store messages, and pauses the task before the broker would drop messages that it
// keeps redelivering.
func (r *reader) openWithDeliveryLimit(ctx context.Context, consumer consume.Redeliverer) error {
	if err := r.DB.CanWrite(); err != nil {
		return err
	}
	if err := r.Task.Confirm(ctx); err != nil {
		return err
	}
	deliveries := r.status.deliveries(r.program.Name)
	if deliveries >= deliveriesMax {
		r.status.setDeliveries(r.program.Name, 0) // so that the task can be resumed
		return pauseError{fmt.Errorf("%d connections in a row ended before their messages were acknowledged, "+
			"and the broker may drop a message that is delivered too often: "+
			"find the cause in the logs of the node and the broker, then resume the task", deliveries)}
	}
	if err := consumer.Open(ctx, nil); err != nil || !consumer.HadBacklog() {
		return err
	}
	r.status.setDeliveries(r.program.Name, deliveries+1)
	// Ignore the error: failing here would return the messages to the broker, and the task retries
	// the save by itself.
	_ = r.Task.Save(ctx)
	return nil
}

func (r *reader) storedOffsets() (map[string]consume.Offsets, error) {
	stored := map[string]consume.Offsets{}
	return stored, r.DB.View(func(tx *storage.ReadTx) error {
		for _, queue := range r.program.Queues {
			switch o, err := r.checkpoints.offsets(tx, r.DB.Store(), queue); {
			case err != nil:
				return err
			case o.Log == "" && !r.isFresh:
			case o.Log != "" && r.restart.accepts(o.Restart):
				stored[queue] = consume.Offsets{Log: o.Log, Next: o.Next}
			default:
				stored[queue] = consume.Offsets{Start: r.restart.start()}
			}
		}
		return nil
	})
}

// processBatch stores messages, and acknowledges them once they would survive the loss of this
// node.
func (r *reader) processBatch(ctx context.Context, consumer consume.Consumer, messages []consume.Message) error {
	items := make([]item, len(messages))
	for i := range messages {
		m := &messages[i]
		if len(m.Body) > MessageBytesMax {
			return pauseError{
				fmt.Errorf("message %s has %d bytes, and the limit is %d: remove it at the broker, then resume the task",
					deadLetterID(m), len(m.Body), MessageBytesMax),
			}
		}
		items[i] = item{message: m, program: r.program}
	}
	outcome, etag, err := r.storeWithRetry(ctx, items)
	if err == nil {
		err = r.acknowledge(ctx, consumer, etag)
	}
	if err != nil {
		return err
	}
	for _, failed := range outcome.failed {
		slot := &r.recentFailed[r.count%failuresWindow]
		if *slot {
			r.failures--
		}
		if *slot, r.count = failed, r.count+1; failed {
			r.failures++
		}
	}
	if r.failures > failuresMax {
		return pauseError{
			fmt.Errorf("%d of the last %d messages have failed: look at the dead letters, correct the script, then resume the task",
				r.failures, min(r.count, failuresWindow)),
		}
	}
	return nil
}

// storeWithRetry stores items, and repeats the write for as long as it fails. The connection stays
// open meanwhile: closing it would count as a failed delivery in RabbitMQ, and would lose the start
// offsets of a Kafka topic that is read from its end.
func (r *reader) storeWithRetry(ctx context.Context, items []item) (total commitResult, etag int64, err error) {
	err = r.runWithRetry(ctx, r.name, func(ctx context.Context, _ func(int64)) error {
		result, lastEtag, err := r.store(ctx, items)
		items = items[result.done:]
		total.failed = append(total.failed, result.failed...)
		etag = lastEtag
		return err
	})
	return total, etag, err
}

// acknowledge waits for replication and acknowledges the batch. It continues for ackGracePeriod
// after ctx is canceled, so that pausing, changing or moving a sink does not cause a stored batch
// to be redelivered.
func (r *reader) acknowledge(ctx context.Context, consumer consume.Consumer, etag int64) error {
	graceCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		select {
		case <-time.After(ackGracePeriod):
			cancel()
		case <-graceCtx.Done():
		}
	})()
	if err := r.awaitReplication(graceCtx, etag); err != nil {
		return err
	}
	return consumer.Acknowledge(graceCtx)
}

// awaitReplication blocks until another replica has the writes up to etag, or no other replica is
// live. It never gives up on a slow replica: unlike a task that reads the database, a sink cannot
// replay a message once it has acknowledged it. The remaining replicas get replicationWaitAllMax.
func (r *reader) awaitReplication(ctx context.Context, etag int64) error {
	var timer <-chan time.Time
	for r.Replicas != nil {
		replicated, live, changed := r.Replicas.Replicated()
		if replicatedToAll := r.Replicas.ReplicatedToAll(); !live || replicated >= etag && (replicatedToAll >= etag || replicatedToAll < r.stalledEtag) {
			break
		}
		if replicated >= etag && timer == nil {
			timer = time.After(replicationWaitAllMax)
		}
		select {
		case <-changed:
		case <-timer:
			r.stalledEtag, timer = etag, nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
