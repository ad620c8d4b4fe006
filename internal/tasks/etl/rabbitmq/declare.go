package rabbitmq

import (
	"context"
	"fmt"
	"slices"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/rookerydb/rookery/internal/tasks/etl/cloudevent"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// route is what a message needs at the broker: an exchange, or for the default exchange a queue.
type route struct{ exchange, queue string }

func routeOf(e *cloudevent.Event) route {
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

// find asks whether r is there, which needs no right.
func (s *session) find(r route) error {
	return s.aside(func(ch *amqp.Channel) (err error) {
		if r.exchange != "" {
			return ch.ExchangeDeclarePassive(r.exchange, amqp.ExchangeFanout, true, false, false, false, nil)
		}
		_, err = ch.QueueDeclarePassive(r.queue, true, false, false, false, nil)
		return err
	})
}

// declare makes a durable queue, or a durable fanout exchange with a queue of the same name. What exists stays as its owner has made it.
func (s *session) declare(r route) error {
	if err := s.find(r); !isCode(err, amqp.NotFound) {
		return err
	}
	if r.exchange != "" {
		if err := s.declare(route{queue: r.exchange}); err != nil {
			return err
		}
	}
	return s.aside(func(ch *amqp.Channel) (err error) {
		if r.exchange == "" {
			_, err = ch.QueueDeclare(r.queue, true, false, false, false, nil)
			return err
		}
		const noWait = true // the binding leaves with it, so that a failure hardly comes between them
		if err := ch.ExchangeDeclare(r.exchange, amqp.ExchangeFanout, true, false, false, noWait, nil); err != nil {
			return err
		}
		return ch.QueueBind(r.exchange, "", r.exchange, false, nil)
	})
}

// declareAll sees to the routes of events before the first is sent. The task waits for one that its definition names; one whose name comes from a document is that document's fault.
func (d *destination) declareAll(ctx context.Context, events rendered) error {
	if len(d.declared) > declaredMax {
		clear(d.declared)
	}
	prepare, refused := d.session.declare, cloudevent.Refusals{}
	if d.o.Definition.SkipAutomaticQueueDeclaration {
		prepare = d.session.find
	}
	for i := range events {
		r := routeOf(&events[i])
		err, known := d.declared[r]
		if !known {
			err = d.session.within(ctx, requestTimeout, func() error { return prepare(r) })
			d.declared[r] = err
		}
		if err == nil {
			continue
		}
		isNamed := r.exchange != "" && (slices.Contains(d.o.Targets, r.exchange) || slices.Contains(d.o.Transform.Collections, r.exchange))
		switch {
		case isCode(err, amqp.NotFound):
			err = fmt.Errorf("%s does not exist: declare it, or turn off SkipAutomaticQueueDeclaration", r)
		case isCode(err, amqp.AccessRefused):
			err = fmt.Errorf("%s does not exist, and the account may not declare it: %w", r, err)
		default:
			return fmt.Errorf("declare %s: %w", r, err)
		}
		if isNamed {
			return err
		}
		refused[events[i].Change] = err
	}
	return refused.Err(false)
}

// Check implements load.Destination.
func (d *destination) Check(ctx context.Context) load.Report {
	s, err := d.connect(ctx, d.o.Source)
	if err != nil {
		return load.Report{Error: err.Error()}
	}
	defer s.close()
	report := load.Report{Reachable: true, Server: fmt.Sprint(s.conn.Properties["product"], " ", s.conn.Properties["version"]), Guarantee: load.AtLeastOnce}
	for _, exchange := range d.o.Targets {
		var missing string
		err := s.within(ctx, requestTimeout, func() (err error) {
			missing, err = d.missingFor(s, exchange)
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

// missingFor tries the rights on an exchange without leaving a trace.
func (d *destination) missingFor(s *session, exchange string) (string, error) {
	var err error
	if exchange != "" {
		err = s.find(route{exchange: exchange})
	}
	exists := !isCode(err, amqp.NotFound)
	switch {
	case exists && err != nil:
		return "", err
	case !exists && d.o.Definition.SkipAutomaticQueueDeclaration:
		return fmt.Sprintf("Exchange %q does not exist: declare it, or turn off SkipAutomaticQueueDeclaration.", exchange), nil
	}
	err = s.aside(func(ch *amqp.Channel) error { // the broker checks the right at once, and routes at a commit that never comes
		closed := ch.NotifyClose(make(chan *amqp.Error, 1))
		if err := ch.Tx(); err != nil {
			return err
		}
		if err := ch.Publish(exchange, "", false, false, amqp.Publishing{}); err != nil {
			return err
		}
		if err := ch.TxRollback(); err != nil {
			return reasonOf(closed, err)
		}
		return nil
	})
	switch {
	case isCode(err, amqp.AccessRefused):
		return fmt.Sprintf("The account may not publish to exchange %q: give it the write permission with rabbitmqctl set_permissions.", exchange), nil
	case isCode(err, amqp.NotFound): // the task declares it
		return "", nil
	}
	return "", err
}
