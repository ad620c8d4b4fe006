package kafka

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rookerydb/rookery/internal/tasks/etl/cloudevent"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// headerPrefix precedes the names of CloudEvent attributes, as the Kafka protocol binding
// specifies.
const headerPrefix = "ce_"

// rendered is a batch as events. Load creates the records, because the client modifies records
// while it sends them.
type rendered []cloudevent.Event

// Render converts a batch to events, and refuses messages that are too large or have an invalid
// topic.
func (d *destination) Render(b *load.Batch) (load.Rendered, error) {
	events, err := d.builder.Events(b, func(e *cloudevent.Event) error {
		if n, limit := recordBytes(newRecord(e)), d.messageBytesMax(); n > limit {
			return fmt.Errorf("the message for topic %q has %d bytes, and the limit is %d: send less, or raise "+
				"message.max.bytes in ConnectionOptions and max.message.bytes of the topic",
				e.Target, n, limit)
		}
		return checkTopic(e.Target)
	})
	if err != nil {
		return nil, err
	}
	return rendered(events), nil
}

func newRecord(e *cloudevent.Event) *kgo.Record {
	r := &kgo.Record{Topic: e.Target, Key: []byte(e.PartitionKey)}
	for _, h := range e.Headers(headerPrefix) {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: h.Name, Value: []byte(h.Value)})
	}
	if !e.Delete { // a delete gets no value, which makes it a tombstone that removes the key from a compacted topic
		r.Value, r.Headers = e.Body, append(r.Headers, kgo.RecordHeader{Key: "content-type", Value: []byte(cloudevent.ContentType)})
	}
	return r
}

func recordBytes(r *kgo.Record) int {
	n := batchOverheadBytes + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		n += headerOverheadBytes + len(h.Key) + len(h.Value)
	}
	return n
}

// Steps describes each record for a dry run. The key of a record is shown as its ce_partitionkey
// header.
func (events rendered) Steps() []load.Step {
	steps := make([]load.Step, len(events))
	for i := range events {
		r := newRecord(&events[i])
		steps[i] = load.Step{Action: "produce", Target: r.Topic, Text: string(r.Value), Headers: headerMap(r)}
		if r.Value == nil {
			steps[i].Action = "tombstone"
		}
	}
	return steps
}

// headerMap returns the last value of each header.
func headerMap(r *kgo.Record) map[string]string {
	headers := make(map[string]string, len(r.Headers))
	for _, h := range r.Headers {
		headers[h.Key] = string(h.Value)
	}
	return headers
}
