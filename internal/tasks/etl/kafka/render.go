package kafka

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rookerydb/rookery/internal/tasks/etl/cloudevent"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// headerPrefix stands before the attributes of a CloudEvent, as its binding for Kafka says.
const headerPrefix = "ce_"

// rendered is a batch as events. Load makes their records, as the client changes those while it sends them.
type rendered []cloudevent.Event

// Render implements load.Destination.
func (d *destination) Render(b *load.Batch) (load.Rendered, error) {
	events, err := d.maker.Events(b, func(e *cloudevent.Event) error {
		if n, most := sizeOf(recordOf(e)), d.messageBytes(); n > most {
			return fmt.Errorf("the message for topic %q has %d bytes, and the limit is %d: send less, or raise message.max.bytes in ConnectionOptions and max.message.bytes of the topic", e.Target, n, most)
		}
		return checkTopic(e.Target)
	})
	if err != nil {
		return nil, err
	}
	return rendered(events), nil
}

func recordOf(e *cloudevent.Event) *kgo.Record {
	r := &kgo.Record{Topic: e.Target, Key: []byte(e.PartitionKey)}
	for _, h := range e.Headers(headerPrefix) {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: h.Name, Value: []byte(h.Value)})
	}
	if !e.Delete { // a record without a value is a tombstone, by which a compacted topic forgets the key
		r.Value, r.Headers = e.Body, append(r.Headers, kgo.RecordHeader{Key: "content-type", Value: []byte(cloudevent.ContentType)})
	}
	return r
}

func sizeOf(r *kgo.Record) int {
	n := batchOverheadBytes + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		n += headerOverheadBytes + len(h.Key) + len(h.Value)
	}
	return n
}

// Steps implements load.Rendered. The key of a record is its header ce_partitionkey.
func (events rendered) Steps() []load.Step {
	steps := make([]load.Step, len(events))
	for i := range events {
		r := recordOf(&events[i])
		steps[i] = load.Step{Action: "produce", Target: r.Topic, Text: string(r.Value), Headers: headersOf(r)}
		if r.Value == nil {
			steps[i].Action = "tombstone"
		}
	}
	return steps
}

// headersOf returns the last value of each header.
func headersOf(r *kgo.Record) map[string]string {
	headers := make(map[string]string, len(r.Headers))
	for _, h := range r.Headers {
		headers[h.Key] = string(h.Value)
	}
	return headers
}
