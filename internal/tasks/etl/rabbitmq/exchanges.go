package rabbitmq

import (
	"context"
	"fmt"
	"slices"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/rookerydb/rookery/internal/tasks/etl/cloudevent"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// route identifies the object that must exist at the broker for a message. Only one field is set:
// exchange, or queue for a message to the default exchange, which has the empty name and always
// exists.
type route struct{ exchange, queue string }

func eventRoute(e *cloudevent.Event) route {
	if e.Target == "" {
		return route{queue: e.RoutingKey}
	}
	return route{exchange: e.Target}
}

func (r route) String() string {
	if r.exchange == "" {
		return fmt.Sprintf("queue %q", r.queue)
	}
	return fmt.Sprintf("exchange %q", r.exchange)
}

// checkExists returns an error if r does not exist. It requires no permission.
func (s *session) checkExists(r route) error {
	return s.withTempChannel(func(ch *amqp.Channel) (err error) {
		if r.exchange != "" {
			return ch.ExchangeDeclarePassive(r.exchange, amqp.ExchangeFanout, true, false, false, false, nil)
		}
		_, err = ch.QueueDeclarePassive(r.queue, true, false, false, false, nil)
		return err
	})
}

// declare creates r if it is missing: a durable queue, or a durable fanout exchange bound to a
// queue of the same name. Existing queues and exchanges are left unchanged.
func (s *session) declare(r route) error {
	if err := s.checkExists(r); !hasReplyCode(err, amqp.NotFound) {
		return err
	}
	if r.exchange != "" {
		if err := s.declare(route{queue: r.exchange}); err != nil {
			return err
		}
	}
	return s.withTempChannel(func(ch *amqp.Channel) (err error) {
		if r.exchange == "" {
			_, err = ch.QueueDeclare(r.queue, true, false, false, false, nil)
			return err
		}
		// Send the binding without waiting for the declaration, so that a failure between the two
		// is unlikely. Such a failure would leave an exchange without a queue, which declare never
		// repairs.
		const noWait = true
		if err := ch.ExchangeDeclare(r.exchange, amqp.ExchangeFanout, true, false, false, noWait, nil); err != nil {
			return err
		}
		return ch.QueueBind(r.exchange, "", r.exchange, false, nil)
	})
}

// declareAll ensures that the routes of all events exist before the first event is sent. With
// SkipAutomaticQueueDeclaration it only checks them.
//
// A route may be missing and impossible to declare. If it is an exchange that the script names
// literally, or that is named after one of the transform's collections, the whole batch fails, and
// the task waits for the exchange. Any other name may have come from a document, so only that
// document is refused.
func (d *destination) declareAll(ctx context.Context, events renderedBatch) error {
	if len(d.declareResults) > declareResultsMax {
		clear(d.declareResults)
	}
	ensureExists, refused := d.session.declare, cloudevent.Refusals{}
	if d.options.Definition.SkipAutomaticQueueDeclaration {
		ensureExists = d.session.checkExists
	}
	for i := range events {
		r := eventRoute(&events[i])
		err, known := d.declareResults[r]
		if !known {
			err = d.session.withTimeout(ctx, requestTimeout, func() error { return ensureExists(r) })
			d.declareResults[r] = err
		}
		if err == nil {
			continue
		}
		inDefinition := r.exchange != "" &&
			(slices.Contains(d.options.Targets, r.exchange) || slices.Contains(d.options.Transform.Collections, r.exchange))
		switch {
		case hasReplyCode(err, amqp.NotFound):
			err = fmt.Errorf("%s does not exist: declare it, or turn off SkipAutomaticQueueDeclaration", r)
		case hasReplyCode(err, amqp.AccessRefused):
			err = fmt.Errorf("%s does not exist, and the account may not declare it: %w", r, err)
		default:
			return fmt.Errorf("declare %s: %w", r, err)
		}
		if inDefinition {
			return err
		}
		refused[events[i].Change] = err
	}
	return refused.Err(false)
}

// Check connects to the broker and checks that the account can publish to each exchange of the
// transform.
func (d *destination) Check(ctx context.Context) load.Report {
	s, err := d.connect(ctx, d.options.Source)
	if err != nil {
		return load.Report{Error: err.Error()}
	}
	defer s.close()
	report := load.Report{
		Reachable: true, Server: fmt.Sprint(s.conn.Properties["product"], " ", s.conn.Properties["version"]), Guarantee: load.AtLeastOnce,
	}
	for _, exchange := range d.options.Targets {
		var missing string
		err := s.withTimeout(ctx, requestTimeout, func() (err error) {
			missing, err = d.checkExchangeAccess(s, exchange)
			return err
		})
		if err != nil {
			return load.Report{Error: err.Error()}
		}
		if missing != "" {
			report.Missing = append(report.Missing, missing)
		}
	}
	return report
}

// checkExchangeAccess tests the permissions on an exchange without changing anything at the broker.
// It returns a description of what is missing, or "" if nothing is.
func (d *destination) checkExchangeAccess(s *session, exchange string) (string, error) {
	var err error
	if exchange != "" {
		err = s.checkExists(route{exchange: exchange})
	}
	exists := !hasReplyCode(err, amqp.NotFound)
	switch {
	case exists && err != nil:
		return "", err
	case !exists && d.options.Definition.SkipAutomaticQueueDeclaration:
		return fmt.Sprintf("Exchange %q does not exist: declare it, or turn off SkipAutomaticQueueDeclaration.", exchange), nil
	}
	// Publish inside a transaction that is rolled back. The broker checks the permission at once,
	// but would route the message only on commit.
	err = s.withTempChannel(func(ch *amqp.Channel) error {
		closed := ch.NotifyClose(make(chan *amqp.Error, 1))
		if err := ch.Tx(); err != nil {
			return err
		}
		if err := ch.Publish(exchange, "", false, false, amqp.Publishing{}); err != nil {
			return err
		}
		if err := ch.TxRollback(); err != nil {
			return closeReason(closed, err)
		}
		return nil
	})
	switch {
	case hasReplyCode(err, amqp.AccessRefused):
		return fmt.Sprintf("The account may not publish to exchange %q: give it the write permission with rabbitmqctl set_permissions.",
			exchange), nil
	case hasReplyCode(err, amqp.NotFound): // the task will declare it
		return "", nil
	}
	return "", err
}
