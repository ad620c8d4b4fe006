package rabbitmq

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// consumer reads each of its queues on a channel of its own.
type consumer struct {
	*address
	o consume.Options

	session    *session
	arrived    chan arrival
	stop       chan struct{}
	forwarders sync.WaitGroup

	newest    map[string]amqp.Delivery // by queue: the last that was returned and is not acknowledged
	backlog   int64
	countedAt time.Time
}

// arrival is a message of a queue, or why there are no more.
type arrival struct {
	queue    string
	delivery amqp.Delivery
	err      error
}

// NewConsumer is the consume.Driver for RabbitMQ.
func NewConsumer(o consume.Options) (consume.Consumer, error) {
	a, err := readAddress(o.Connection.RabbitMQ, o.Node)
	if err != nil {
		return nil, err
	}
	for _, queue := range o.Queues {
		if err := checkName("queue", queue); err != nil {
			return nil, err
		}
	}
	return &consumer{address: a, o: o}, nil
}

// Open implements consume.Consumer.
func (c *consumer) Open(ctx context.Context, _ map[string]consume.Offsets) (err error) {
	if c.session, err = c.connect(ctx, c.o.Name); err != nil {
		return err
	}
	c.arrived, c.stop, c.newest, c.countedAt = make(chan arrival), make(chan struct{}), map[string]amqp.Delivery{}, time.Time{}
	for _, queue := range c.o.Queues {
		switch err := c.session.within(ctx, requestTimeout, func() error { return c.subscribe(queue) }); {
		case isCode(err, amqp.NotFound):
			return fmt.Errorf("queue %q does not exist in the virtual host %q: declare it in RabbitMQ", queue, c.Vhost)
		case isCode(err, amqp.AccessRefused):
			return fmt.Errorf("the account may not read queue %q: give it the read permission (%w)", queue, err)
		case err != nil:
			return fmt.Errorf("read queue %q: %w", queue, err)
		}
	}
	return nil
}

func (c *consumer) subscribe(queue string) error {
	ch, err := c.session.conn.Channel()
	if err != nil {
		return err
	}
	closed := ch.NotifyClose(make(chan *amqp.Error, 1))
	if err := ch.Qos(prefetchMax, 0, false); err != nil {
		return err
	}
	deliveries, err := ch.Consume(queue, "", false, false, false, false, nil)
	if err != nil {
		return err
	}
	c.forwarders.Go(func() {
		for a := (arrival{queue: queue}); a.err == nil; {
			var open bool
			if a.delivery, open = <-deliveries; !open {
				a.err = fmt.Errorf("queue %q was deleted, or its node has failed", queue)
				if ch.IsClosed() {
					a.err = fmt.Errorf("the connection to RabbitMQ has ended: %w", reasonOf(closed, amqp.ErrClosed))
				}
			}
			select {
			case c.arrived <- a:
			case <-c.stop: // what remains is dropped, until the library ends the deliveries
			}
		}
	})
	return nil
}

// Receive implements consume.Consumer.
func (c *consumer) Receive(ctx context.Context) (b consume.Batch, err error) {
	patience := time.NewTimer(countEvery)
	defer patience.Stop()
	for waits := true; waits && len(b.Messages) < consume.BatchMax; {
		select {
		case a := <-c.arrived:
			if a.err != nil {
				return consume.Batch{}, a.err
			}
			if len(b.Messages) == 0 {
				patience.Reset(gatherTime)
			}
			b.Messages, c.newest[a.queue] = append(b.Messages, messageOf(a.queue, &a.delivery)), a.delivery
		case <-patience.C:
			waits = false
		case <-ctx.Done():
			return consume.Batch{}, ctx.Err()
		}
	}
	if time.Since(c.countedAt) >= countEvery {
		err = c.session.within(ctx, requestTimeout, func() error { return c.session.aside(c.count) })
	}
	b.Backlog = c.backlog
	return b, err
}

func (c *consumer) count(ch *amqp.Channel) error {
	c.backlog, c.countedAt = 0, time.Now()
	for _, name := range c.o.Queues {
		queue, err := ch.QueueDeclarePassive(name, true, false, false, false, nil)
		if err != nil {
			return fmt.Errorf("count the messages of queue %q: %w", name, err)
		}
		c.backlog += int64(queue.Messages)
	}
	return nil
}

func messageOf(queue string, d *amqp.Delivery) consume.Message {
	m := consume.Message{Queue: queue, ID: d.MessageId, Key: d.RoutingKey, Headers: textsOf(d.Headers), Time: d.Timestamp, Body: d.Body}
	for name, value := range map[string]string{"content-type": d.ContentType, "correlation-id": d.CorrelationId, "type": d.Type} {
		if value != "" {
			m.Headers[name] = cmp.Or(m.Headers[name], value)
		}
	}
	for _, prefix := range []string{olderPrefix, headerPrefix} {
		if id := m.Headers[prefix+"id"]; id != "" {
			m.ID, m.Source = id, m.Headers[prefix+"source"]
		}
	}
	m.IdentifyStructured(d.ContentType)
	return m
}

// textsOf returns headers as texts: numbers, lists and tables as JSON.
func textsOf(headers amqp.Table) map[string]string {
	texts := make(map[string]string, len(headers))
	for name, value := range headers {
		switch value := value.(type) {
		case string:
			texts[name] = value
		case []byte:
			texts[name] = string(value)
		case time.Time:
			texts[name] = value.UTC().Format(time.RFC3339)
		default:
			text, err := json.Marshal(value)
			if texts[name] = string(text); err != nil { // not a number
				texts[name] = fmt.Sprint(value)
			}
		}
	}
	return texts
}

// Acknowledge implements consume.Consumer.
func (c *consumer) Acknowledge(ctx context.Context) error {
	defer clear(c.newest)
	return c.session.within(ctx, requestTimeout, func() error {
		for queue, d := range c.newest {
			if err := d.Ack(true); err != nil { // and all before it on its channel
				return fmt.Errorf("acknowledge the messages of queue %q: %w", queue, err)
			}
		}
		return nil
	})
}

// Close implements consume.Consumer.
func (c *consumer) Close() {
	if c.session != nil {
		close(c.stop)
		c.session.close()
		c.forwarders.Wait()
		c.session = nil
	}
}
