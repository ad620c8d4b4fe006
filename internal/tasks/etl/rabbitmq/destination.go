package rabbitmq

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/rookerydb/rookery/internal/tasks/etl/cloudevent"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// destination publishes persistent messages and waits for the publisher confirms.
type destination struct {
	*address
	options load.Options
	builder *cloudevent.Builder

	session *session // nil before Begin and after a failure
	channel *amqp.Channel
	// returned receives the messages that the broker sends back because they reached no queue. It
	// has capacity unconfirmedMax, because the library must never block on it.
	returned chan amqp.Return
	// closed receives the reason if the broker closes the AMQP channel.
	closed chan *amqp.Error
	// declareResults holds the result of declaring each route, the exchange or queue that a message
	// needs. The error is nil if the route exists.
	declareResults map[route]error
}

// NewDestination is the load.Driver for RabbitMQ.
func NewDestination(o load.Options) (load.Destination, error) {
	a, err := parseAddress(o.Connection.RabbitMQ, o.Node)
	if err != nil {
		return nil, err
	}
	for _, exchange := range o.Targets {
		if err := checkNameLength("exchange", exchange); err != nil {
			return nil, err
		}
	}
	builder, err := cloudevent.NewBuilder(o)
	if err != nil {
		return nil, err
	}
	return &destination{address: a, options: o, builder: builder}, nil
}

// Begin connects and opens a channel in confirm mode. RabbitMQ offers no way to fence a previous
// owner.
func (d *destination) Begin(ctx context.Context, _ uint64) (_ load.Resume, err error) {
	d.Close()
	if d.session, err = d.connect(ctx, d.options.Source); err != nil {
		return load.Resume{}, err
	}
	err = d.session.withTimeout(ctx, requestTimeout, func() (err error) {
		if d.channel, err = d.session.conn.Channel(); err != nil {
			return err
		}
		d.returned, d.closed = d.channel.NotifyReturn(make(chan amqp.Return, unconfirmedMax)), d.channel.NotifyClose(make(chan *amqp.Error, 1))
		return d.channel.Confirm(false)
	})
	if err != nil {
		d.Close()
		return load.Resume{}, fmt.Errorf("open a channel: %w", err)
	}
	d.declareResults = map[route]error{}
	return load.Resume{Guarantee: load.AtLeastOnce}, nil
}

// Load declares the exchanges and queues that the batch needs, publishes its events, and waits for
// the confirms. Changes whose messages reached no queue are refused.
func (d *destination) Load(ctx context.Context, r load.Rendered, checkpoint load.Checkpoint) error {
	events, _ := r.(renderedBatch)
	if len(events) == 0 {
		return nil
	}
	if d.session == nil || d.channel.IsClosed() {
		if _, err := d.Begin(ctx, checkpoint.Term); err != nil {
			return err
		}
	}
	if err := d.declareAll(ctx, events); err != nil {
		d.Close()
		return err
	}
	unroutable := cloudevent.Refusals{}
	for chunk := range slices.Chunk(events, unconfirmedMax) {
		if err := d.session.withTimeout(ctx, confirmTimeout, func() error { return d.publish(chunk) }); err != nil {
			d.Close()
			return d.convertError(err, events)
		}
		d.collectReturned(chunk, unroutable)
	}
	if len(unroutable) > 0 {
		clear(d.declareResults) // a queue may have been deleted, so check all routes again for the next batch
	}
	return unroutable.Err(true)
}

var errRejected = errors.New("a message was rejected by RabbitMQ: a queue is at its length limit, or unavailable")

// publish publishes the events and waits until the broker has confirmed all of them.
func (d *destination) publish(events renderedBatch) (err error) {
	confirms := make([]*amqp.DeferredConfirmation, len(events))
	for i := range events {
		e := &events[i]
		const mandatory = true // makes the broker send back a message that reaches no queue
		if confirms[i], err = d.channel.PublishWithDeferredConfirm(e.Target, e.RoutingKey, mandatory, false, newPublishing(e)); err != nil {
			return closeReason(d.closed, err)
		}
	}
	for _, confirm := range confirms {
		if !confirm.Wait() {
			err = errRejected
		}
	}
	if err != nil && d.channel.IsClosed() {
		return closeReason(d.closed, amqp.ErrClosed)
	}
	return err
}

// collectReturned records as unroutable the events that reached no queue. The broker sends such a
// message back before it confirms it, so when publish has finished, all of them are in d.returned.
// A message is matched to its event by exchange, routing key and ID.
func (d *destination) collectReturned(events renderedBatch, unroutable cloudevent.Refusals) {
	if len(d.returned) == 0 {
		return
	}
	returned := map[[3]string]bool{}
	for len(d.returned) > 0 {
		r := <-d.returned
		returned[[3]string{r.Exchange, r.RoutingKey, r.MessageId}] = true
	}
	for i := range events {
		if e := &events[i]; returned[[3]string{e.Target, e.RoutingKey, messageID(e)}] {
			unroutable[e.Change] = fmt.Errorf("exchange %q has no queue for the routing key %q: bind one, and retry the dead letter",
				e.Target, e.RoutingKey)
		}
	}
}

var sizeLimitPattern = regexp.MustCompile(`message size \d+ is larger than (?:configured )?max size (\d+)`)

// convertError classifies a publishing error: the broker is busy, it refused some of the events, or
// publishing failed for another reason. The broker refuses a message with PRECONDITION_FAILED,
// without saying which one. If the error's text states the broker's size limit, convertError finds
// the events that exceed it; otherwise the task has to bisect the batch.
func (d *destination) convertError(err error, events renderedBatch) error {
	switch {
	case errors.Is(err, errRejected):
		return &load.BusyError{Err: err}
	case errors.Is(err, errNoResponse):
		return &load.BusyError{Err: fmt.Errorf("%w: it blocks publishers while it is low on memory or disk", err)}
	case !hasReplyCode(err, amqp.PreconditionFailed):
		return fmt.Errorf("publish: %w", err)
	}
	refused := cloudevent.Refusals{}
	if match := sizeLimitPattern.FindStringSubmatch(err.Error()); match != nil {
		limit, _ := strconv.Atoi(match[1]) // the pattern matches only digits
		for i := range events {
			if err := checkSize(&events[i], limit); err != nil {
				refused[events[i].Change] = err
			}
		}
	}
	if len(refused) == 0 {
		return &load.RefusedError{Err: err}
	}
	return refused.Err(false)
}

// Close closes the connection, if there is one.
func (d *destination) Close() {
	if d.session != nil {
		d.session.close()
		d.session = nil
	}
}
