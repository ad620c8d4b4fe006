package rabbitmq

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/rookerydb/rookery/internal/tasks/etl/cloudevent"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// headerPrefix precedes the names of CloudEvents attributes, as the AMQP binding specifies. Older
// producers use legacyHeaderPrefix.
const (
	headerPrefix       = "cloudEvents_"
	legacyHeaderPrefix = "cloudEvents:"
)

// renderedBatch is a batch converted to events. Their targets are exchanges. The empty target is
// the default exchange, which routes to the queue that the routing key names.
type renderedBatch []cloudevent.Event

// Render converts b to events, and refuses the changes that exceed the limits of AMQP.
func (d *destination) Render(b *load.Batch) (load.Rendered, error) {
	events, err := d.builder.Events(b, func(e *cloudevent.Event) error {
		if e.Target == "" && e.RoutingKey == "" {
			return cloudevent.Invalidf("the default exchange needs the name of a queue as the routing key: loadTo('', message, 'orders')")
		}
		return cmp.Or(checkNameLength("exchange", e.Target), checkNameLength("routing key", e.RoutingKey), checkSize(e, messageBytesMax))
	})
	if err != nil {
		return nil, err
	}
	return renderedBatch(events), nil
}

func checkSize(e *cloudevent.Event, limit int) error {
	if len(e.Body) > limit {
		return fmt.Errorf("the message has %d bytes, and RabbitMQ allows %d: send less, or raise its max_message_size", len(e.Body), limit)
	}
	return nil
}

// messageID returns the ID of the event, or its hash if the ID is too long for AMQP.
func messageID(e *cloudevent.Event) string {
	if len(e.ID) <= nameBytesMax {
		return e.ID
	}
	sum := sha256.Sum256([]byte(e.ID))
	return hex.EncodeToString(sum[:])
}

func newPublishing(e *cloudevent.Event) amqp.Publishing {
	p := amqp.Publishing{
		Headers: amqp.Table{}, ContentType: cloudevent.ContentType, DeliveryMode: amqp.Persistent, MessageId: messageID(e), Body: e.Body,
	}
	for _, h := range e.Headers(headerPrefix) {
		p.Headers[h.Name] = h.Value
	}
	return p
}

// Steps describes each message for a dry run. The routing key and the message properties are listed
// among the headers.
func (events renderedBatch) Steps() []load.Step {
	steps := make([]load.Step, len(events))
	for i := range events {
		p := newPublishing(&events[i])
		headers := headerStrings(p.Headers)
		headers["routing-key"] = events[i].RoutingKey
		headers["message-id"] = p.MessageId
		headers["content-type"] = p.ContentType
		headers["delivery-mode"] = "persistent"
		steps[i] = load.Step{Action: "publish", Target: events[i].Target, Text: string(p.Body), Headers: headers}
	}
	return steps
}
