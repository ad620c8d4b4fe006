package queuesink

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// reader consumes the queues of one script.
type reader struct {
	*sink
	program *program
	name    string // identifies the script in the status and in errors

	recentFailed       [failuresWindow]bool // ring buffer: whether each of the latest messages failed
	messageCount       int                  // messages recorded in recentFailed so far, including overwritten ones
	recentFailureCount int                  // number of true entries in recentFailed
	// stalledEtag is the etag for which the wait for all replicas last timed out. awaitReplication
	// does not wait for all replicas again until they have reached this etag, so that one slow
	// replica does not delay every batch.
	stalledEtag int64
}

// read connects to the broker, and stores batches until an error occurs. It calls onProgress after
// each batch, except for a batch left over from a failed consumer (consume.Batch.Draining), which
// does not show that the broker works.
func (r *reader) read(ctx context.Context, onProgress func(backlog int64)) error {
	for {
		if err := r.readConnection(ctx, onProgress); err != nil {
			return err
		}
	}
}

// readConnection does the work of read on one connection. It returns nil if the connection is
// throttled and no longer needs to be.
func (r *reader) readConnection(ctx context.Context, onProgress func(backlog int64)) error {
	consumer, err := r.NewConsumer(r.program.Queues)
	if err != nil {
		return err
	}
	defer consumer.Close()
	throttled, err := r.open(ctx, consumer)
	if err != nil {
		return err
	}
	throttle, batchMax := newThrottleState(), consume.BatchMax
	if throttled {
		batchMax = 1 // so that even a short connection stores a message, however many queues there are
	}
	for {
		b, err := consumer.Receive(ctx)
		if err != nil {
			return err
		}
		// A broker sends redelivered messages first. A batch without any, even an empty one,
		// therefore shows that all of them are stored, and that the count of deliveries can start
		// over.
		caughtUp := !b.Redelivered && (!throttled || throttle.isQuiet())
		if throttled && throttle.confirmsAcknowledgment(b) {
			// The message that the earlier throttled connections held is gone, so they no longer
			// count.
			r.saveDeliveries(ctx, deliveriesUnthrottled+1)
		}
		for messages := range slices.Chunk(b.Messages, batchMax) {
			if err := r.processBatch(ctx, consumer, messages); err != nil {
				return err
			}
		}
		if throttled {
			throttle.recordAcknowledged(b)
		}
		if caughtUp {
			r.saveDeliveries(ctx, 0)
		} else if throttled && b.Draining { // no next message will confirm the acknowledgment
			r.saveDeliveries(ctx, deliveriesUnthrottled+1)
		}
		if !b.Draining {
			onProgress(b.Backlog)
			if throttled && caughtUp {
				return nil
			}
		}
	}
}

// open connects the consumer, and reports whether it has throttled it.
func (r *reader) open(ctx context.Context, consumer consume.Consumer) (throttled bool, err error) {
	if redeliverer, ok := consumer.(consume.Redeliverer); ok {
		if throttled = r.status.deliveries(r.program.Name) >= deliveriesUnthrottled; throttled {
			redeliverer.Throttle()
		}
		return throttled, r.openWithDeliveryLimit(ctx, redeliverer)
	}
	stored, err := r.storedOffsets()
	if err != nil {
		return false, err
	}
	return false, consumer.Open(ctx, stored)
}

// openWithDeliveryLimit connects to a broker that may drop a message after delivering it too often.
// Each connection that finds messages waiting delivers them once more, so it is counted in
// Status.Deliveries, and the task pauses at deliveriesMax. For the same reason, the reader does not
// connect while this node cannot write or cannot confirm that it owns the task.
func (r *reader) openWithDeliveryLimit(ctx context.Context, consumer consume.Redeliverer) error {
	if err := r.DB.CheckWritable(); err != nil {
		return err
	}
	if err := r.Task.Confirm(ctx); err != nil {
		return err
	}
	deliveries := r.status.deliveries(r.program.Name)
	if deliveries >= deliveriesMax {
		r.status.setDeliveries(r.program.Name, deliveriesMax-1) // so that resuming allows one more connection
		return pauseError{fmt.Errorf("%d connections in a row ended before their messages were acknowledged, "+
			"and the broker may drop a message that is delivered too often: "+
			"find the cause in the logs of the node and the broker, then resume the task", deliveries)}
	}
	if err := consumer.Open(ctx, nil); err != nil || !consumer.HadBacklog() {
		return err
	}
	r.saveDeliveries(ctx, deliveries+1)
	return nil
}

// saveDeliveries changes the script's count of deliveries, and saves it in the cluster so that it
// survives a crash.
func (r *reader) saveDeliveries(ctx context.Context, n int) {
	if r.status.deliveries(r.program.Name) == n {
		return
	}
	r.status.setDeliveries(r.program.Name, n)
	// Ignore the error: failing here would return the messages to the broker, and the task retries
	// the save by itself.
	_ = r.Task.Save(ctx)
}

// storedOffsets returns where to start reading each of the script's topics. A topic continues from
// its stored offsets, unless they predate the sink's last Restart; it then starts at the restart's
// starting point. A topic without stored offsets also starts there if sink.startedWithoutCommits is
// set. Otherwise it has no entry, and starts as configured in the connection string.
func (r *reader) storedOffsets() (map[string]consume.Offsets, error) {
	stored := map[string]consume.Offsets{}
	return stored, r.DB.View(func(tx *storage.ReadTx) error {
		for _, queue := range r.program.Queues {
			switch o, err := r.checkpoints.offsets(tx, r.DB.Store(), queue); {
			case err != nil:
				return err
			case o.Log == "" && !r.startedWithoutCommits:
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
// node. It returns a pauseError if a message is too large, or if too many recent messages have
// failed.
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
	if redeliverer, ok := consumer.(consume.Redeliverer); ok && outcome.processedCount > 0 {
		// If the pass ended between two transactions, only a part of the batch is stored.
		acknowledgeStored := func(ctx context.Context) error { return redeliverer.AcknowledgeFirst(ctx, outcome.processedCount) }
		err = cmp.Or(err, r.acknowledge(ctx, etag, acknowledgeStored))
	} else if err == nil {
		err = r.acknowledge(ctx, etag, consumer.Acknowledge)
	}
	if err != nil {
		return err
	}
	for _, failed := range outcome.failed {
		slot := &r.recentFailed[r.messageCount%failuresWindow]
		if *slot {
			r.recentFailureCount--
		}
		if *slot, r.messageCount = failed, r.messageCount+1; failed {
			r.recentFailureCount++
		}
	}
	if r.recentFailureCount > failuresMax {
		return pauseError{
			fmt.Errorf("%d of the last %d messages have failed: look at the dead letters, correct the script, then resume the task",
				r.recentFailureCount, min(r.messageCount, failuresWindow)),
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
		items = items[result.processedCount:]
		total.processedCount += result.processedCount
		total.failed = append(total.failed, result.failed...)
		etag = max(etag, lastEtag)
		return err
	})
	return total, etag, err
}

// acknowledge waits for replication and then calls send, which acknowledges the stored messages. It
// continues for ackGracePeriod after ctx is canceled, so that pausing, changing or moving a sink
// does not cause them to be redelivered.
func (r *reader) acknowledge(ctx context.Context, etag int64, send func(context.Context) error) error {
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
	return send(graceCtx)
}

// awaitReplication blocks until another replica has the writes up to etag, or no other replica is
// live. This wait has no timeout: the broker does not deliver an acknowledged message again, so the
// message would be lost with this node. Once one replica has the writes, awaitReplication waits up
// to replicationWaitAllMax for the remaining ones, unless they are still behind r.stalledEtag.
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
