package rabbitmq

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// consumer reads each of its queues on a separate AMQP channel. A subscription, in this file, is
// the AMQP consumer on one such channel.
//
// Closing the connection returns all unacknowledged messages to their queues, and a RabbitMQ quorum
// queue drops a message that has been returned too often. So when one queue fails, the consumer
// drains: it cancels its subscriptions, hands the caller the messages that it holds from the other
// queues, and only then reports the error.
type consumer struct {
	*address
	options  consume.Options
	prefetch int // limits the unacknowledged messages of each queue

	session             *session
	channels            []*amqp.Channel // one for each subscription
	activeSubscriptions int             // subscriptions whose end Receive has not seen yet
	failure             error           // non-nil while draining
	// events carries the deliveries of all queues to Receive. One goroutine in forwarders feeds it
	// for each subscription, until stop is closed.
	events     chan queueEvent
	stop       chan struct{}
	forwarders sync.WaitGroup

	// unacked lists the unacknowledged messages in the order in which Receive returned them.
	unacked []deliveryTag
	// firstEvents has a Go channel for each queue that had messages waiting when Open subscribed to
	// it. The channel is closed once the first delivery has arrived, or the subscription has ended.
	firstEvents []<-chan struct{}
	// backlog is the number of messages that were waiting in the queues at countedAt.
	backlog   int64
	countedAt time.Time
}

var _ consume.Redeliverer = (*consumer)(nil)

// consumerTag names a subscription. A tag only has to be unique within its channel.
const consumerTag = "rookery"

// queueEvent is either a message from a queue or the error that ended the subscription.
type queueEvent struct {
	queue    string
	delivery amqp.Delivery
	err      error
	// set with err if the AMQP channel is closed, so that its messages can no longer be
	// acknowledged
	isChannelClosed bool
}

// deliveryTag identifies a delivery in an acknowledgment.
type deliveryTag struct {
	queue   string
	channel amqp.Acknowledger
	tag     uint64
}

// NewConsumer is the consume.Driver for RabbitMQ.
func NewConsumer(o consume.Options) (consume.Consumer, error) {
	a, err := parseAddress(o.Connection.RabbitMQ, o.Node)
	if err != nil {
		return nil, err
	}
	for _, queue := range o.Queues {
		if err := checkNameLength("queue", queue); err != nil {
			return nil, err
		}
	}
	return &consumer{address: a, options: o, prefetch: prefetchMax}, nil
}

// Throttle limits the consumer to one unacknowledged message of each queue.
func (c *consumer) Throttle() { c.prefetch = 1 }

// Open connects, checks that all queues exist, and then subscribes to them. If a subscription fails
// after another has succeeded, Open starts draining and returns nil; Receive reports the failure
// later.
func (c *consumer) Open(ctx context.Context, _ map[string]consume.Offsets) (err error) {
	if c.session, err = c.connect(ctx, c.options.Name); err != nil {
		return err
	}
	c.events, c.stop, c.unacked = make(chan queueEvent), make(chan struct{}), nil
	c.channels, c.activeSubscriptions, c.failure, c.firstEvents = nil, 0, nil, nil
	waiting, err := c.countMessages(ctx)
	if err != nil {
		return err
	}
	for _, queue := range c.options.Queues {
		firstEvent := make(chan struct{})
		if err := c.session.withTimeout(ctx, requestTimeout, func() error { return c.subscribe(queue, firstEvent) }); err != nil {
			if c.activeSubscriptions == 0 {
				return c.queueError(queue, err)
			}
			c.drain(ctx, c.queueError(queue, err))
			break
		}
		if waiting[queue] > 0 {
			c.firstEvents = append(c.firstEvents, firstEvent)
		}
	}
	return nil
}

// HadBacklog reports whether messages were waiting in a queue to which Open subscribed.
func (c *consumer) HadBacklog() bool { return len(c.firstEvents) > 0 }

// queueError converts err to an error that explains why the queue cannot be read.
func (c *consumer) queueError(queue string, err error) error {
	switch {
	case hasReplyCode(err, amqp.NotFound):
		return fmt.Errorf("queue %q does not exist in the virtual host %q: declare it in RabbitMQ", queue, c.Vhost)
	case hasReplyCode(err, amqp.AccessRefused) && strings.Contains(err.Error(), "in exclusive use"):
		return fmt.Errorf("queue %q is in exclusive use by another consumer: stop that consumer, or give the sink its own queue", queue)
	case hasReplyCode(err, amqp.AccessRefused):
		return fmt.Errorf("the account may not read queue %q: give it the read permission (%w)", queue, err)
	case hasReplyCode(err, amqp.PreconditionFailed) && strings.Contains(err.Error(), "rabbit_stream_queue"):
		return fmt.Errorf("queue %q is a stream, which a queue sink cannot read without skipping messages: "+
			"bind a quorum or classic queue to the exchange, and read that", queue)
	}
	return fmt.Errorf("read queue %q: %w", queue, err)
}

// subscribe starts consuming a queue on a new AMQP channel, with explicit acknowledgments, and
// starts the goroutine that forwards its deliveries to c.events. The goroutine closes firstEvent
// before it forwards its first event.
func (c *consumer) subscribe(queue string, firstEvent chan<- struct{}) error {
	ch, err := c.session.conn.Channel()
	if err != nil {
		return err
	}
	closed := ch.NotifyClose(make(chan *amqp.Error, 1))
	if err := ch.Qos(c.prefetch, 0, false); err != nil {
		return err
	}
	// A sink cannot read a stream, but AMQP has no way to query the type of a queue. So pass
	// x-priority, which a stream rejects. Priority 0 is the default, so the argument changes
	// nothing for classic and quorum queues.
	deliveries, err := ch.Consume(queue, consumerTag, false, false, false, false, amqp.Table{"x-priority": int32(0)})
	if err != nil {
		return err
	}
	c.channels = append(c.channels, ch)
	c.activeSubscriptions++
	c.forwarders.Go(func() {
		signalFirstEvent := sync.OnceFunc(func() { close(firstEvent) })
		for event := (queueEvent{queue: queue}); event.err == nil; {
			var open bool
			if event.delivery, open = <-deliveries; !open {
				event.err = fmt.Errorf("queue %q was deleted, or its node has failed", queue)
				if event.isChannelClosed = ch.IsClosed(); event.isChannelClosed {
					event.err = fmt.Errorf("the connection to RabbitMQ has ended: %w", closeReason(closed, amqp.ErrClosed))
				}
			}
			signalFirstEvent()
			select {
			case c.events <- event:
			case <-c.stop: // Discard the remaining deliveries until the library closes their Go channel.
			}
		}
	})
	return nil
}

// drain records the first failure and cancels the subscriptions. Each subscription ends after its
// last delivery.
func (c *consumer) drain(ctx context.Context, failure error) {
	if c.failure != nil {
		return
	}
	c.failure = failure
	c.awaitFirstEvents(ctx)
	// Ignore errors: a cancellation fails only if the channel or the connection closes, which also
	// ends the subscription.
	_ = c.session.withTimeout(ctx, requestTimeout, func() error {
		for _, ch := range c.channels {
			_ = ch.Cancel(consumerTag, false)
		}
		return nil
	})
}

// awaitFirstEvents waits until each queue with a backlog has begun to deliver it. If a subscription
// is canceled earlier, a quorum queue takes back the messages that it has already assigned to it,
// and counts that as a delivery. The wait is limited, because another consumer may have taken the
// backlog.
func (c *consumer) awaitFirstEvents(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, firstDeliveryTimeout)
	defer cancel()
	for _, firstEvent := range c.firstEvents {
		select {
		case <-firstEvent:
		case <-ctx.Done():
		}
	}
}

// Receive waits for the next batch. The batch may be empty, except while the consumer is draining.
func (c *consumer) Receive(ctx context.Context) (consume.Batch, error) {
	for {
		b, err := c.collect(ctx)
		if err != nil || len(b.Messages) > 0 || !b.Draining {
			return b, err
		}
	}
}

// collect waits for one batch. The batch ends batchLinger after its first message, or when it is
// full. It is empty if no message arrives within countInterval. While draining, collect returns
// c.failure once no messages remain, or once the connection has closed, since they could then not
// be acknowledged.
func (c *consumer) collect(ctx context.Context) (b consume.Batch, err error) {
	timer := time.NewTimer(countInterval)
	defer timer.Stop()
	for collecting := true; collecting && c.activeSubscriptions > 0 && len(b.Messages) < consume.BatchMax; {
		select {
		case event := <-c.events:
			if event.err != nil {
				c.endSubscription(ctx, &event, &b)
				continue
			}
			if len(b.Messages) == 0 {
				timer.Reset(batchLinger)
			}
			b.Messages = append(b.Messages, newMessage(event.queue, &event.delivery))
			c.unacked = append(c.unacked, deliveryTag{event.queue, event.delivery.Acknowledger, event.delivery.DeliveryTag})
			b.Redelivered = b.Redelivered || event.delivery.Redelivered
		case <-timer.C:
			collecting = false
		case <-ctx.Done():
			return consume.Batch{}, ctx.Err()
		}
	}
	if c.failure == nil && time.Since(c.countedAt) >= countInterval {
		if _, err := c.countMessages(ctx); err != nil {
			c.drain(ctx, err)
		}
	}
	if c.failure != nil && (c.session.conn.IsClosed() || c.activeSubscriptions == 0 && len(b.Messages) == 0) {
		return consume.Batch{}, c.failure
	}
	b.Backlog, b.Draining = c.backlog, c.failure != nil
	return b, nil
}

// endSubscription handles the last event of a queue while b is being collected. If the queue's
// channel has closed, its messages cannot be acknowledged any more, and are removed from b.
func (c *consumer) endSubscription(ctx context.Context, last *queueEvent, b *consume.Batch) {
	c.activeSubscriptions--
	c.drain(ctx, last.err)
	if last.isChannelClosed {
		b.Messages = slices.DeleteFunc(b.Messages, func(m consume.Message) bool { return m.Queue == last.queue })
		c.unacked = slices.DeleteFunc(c.unacked, func(d deliveryTag) bool { return d.queue == last.queue })
	}
}

// countMessages returns the number of messages waiting in each queue, and updates the backlog. It
// uses passive declarations, which create no queue and consume no messages.
func (c *consumer) countMessages(ctx context.Context) (waiting map[string]int, err error) {
	c.backlog, c.countedAt = 0, time.Now()
	waiting = map[string]int{}
	queryQueues := func(ch *amqp.Channel) error {
		for _, name := range c.options.Queues {
			queue, err := ch.QueueDeclarePassive(name, true, false, false, false, nil)
			if err != nil {
				return c.queueError(name, err)
			}
			waiting[name] = queue.Messages
			c.backlog += int64(queue.Messages)
		}
		return nil
	}
	err = c.session.withTimeout(ctx, requestTimeout, func() error { return c.session.withTempChannel(queryQueues) })
	return waiting, err
}

// newMessage converts a delivery. It copies some AMQP properties to the headers. If the delivery is
// a CloudEvent, the message gets the event's ID, from the headers or from the body. Otherwise it
// gets the AMQP message ID.
func newMessage(queue string, d *amqp.Delivery) consume.Message {
	m := consume.Message{
		Queue: queue, ID: d.MessageId, Key: d.RoutingKey, Headers: headerStrings(d.Headers), Time: d.Timestamp, Body: d.Body,
	}
	for name, value := range map[string]string{"content-type": d.ContentType, "correlation-id": d.CorrelationId, "type": d.Type} {
		if value != "" {
			m.Headers[name] = cmp.Or(m.Headers[name], value)
		}
	}
	for _, prefix := range []string{legacyHeaderPrefix, headerPrefix} {
		if id := m.Headers[prefix+"id"]; id != "" {
			m.ID, m.Source = id, m.Headers[prefix+"source"]
		}
	}
	m.IdentifyStructured(d.ContentType)
	return m
}

// headerStrings converts header values to strings. Numbers, arrays and tables are written as JSON.
func headerStrings(headers amqp.Table) map[string]string {
	result := make(map[string]string, len(headers))
	for name, value := range headers {
		switch value := value.(type) {
		case string:
			result[name] = value
		case []byte:
			result[name] = string(value)
		case time.Time:
			result[name] = value.UTC().Format(time.RFC3339)
		default:
			text, err := json.Marshal(value)
			if result[name] = string(text); err != nil { // for example, NaN
				result[name] = fmt.Sprint(value)
			}
		}
	}
	return result
}

// Acknowledge acknowledges all messages that Receive has returned so far.
func (c *consumer) Acknowledge(ctx context.Context) error {
	return c.AcknowledgeFirst(ctx, len(c.unacked))
}

// AcknowledgeFirst acknowledges the first n of the unacknowledged messages that Receive has
// returned.
func (c *consumer) AcknowledgeFirst(ctx context.Context, n int) error {
	lastByQueue := map[string]deliveryTag{}
	for _, d := range c.unacked[:n] {
		lastByQueue[d.queue] = d
	}
	c.unacked = slices.Delete(c.unacked, 0, n)
	return c.session.withTimeout(ctx, requestTimeout, func() error {
		for queue, d := range lastByQueue {
			if err := d.channel.Ack(d.tag, true); err != nil { // also acknowledges all earlier deliveries on the channel
				return fmt.Errorf("acknowledge the messages of queue %q: %w", queue, err)
			}
		}
		return nil
	})
}

// Close closes the connection and waits for the forwarding goroutines.
func (c *consumer) Close() {
	if c.session != nil {
		close(c.stop)
		c.session.close()
		c.forwarders.Wait()
		c.session = nil
	}
}
