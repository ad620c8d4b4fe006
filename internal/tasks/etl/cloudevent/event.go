package cloudevent

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// The default event types, which a script can override. Consumers written for RavenDB filter by
// PutType.
const (
	PutType    = "ravendb.etl.put"
	DeleteType = "ravendb.etl.delete"
)

// ContentType is the content type of all bodies.
const ContentType = "application/json"

// Event is one message. Target is its Kafka topic or RabbitMQ exchange; RoutingKey applies only to
// RabbitMQ.
type Event struct {
	Change      int // index of the change in the batch
	Target      string
	RoutingKey  string
	Body        []byte
	Delete      bool   // a delete event, whose Body only identifies the document
	Traceparent string // see load.Change
	load.Attributes
}

// Builder builds the events of one transform.
type Builder struct {
	source string
	// idSuffix distinguishes this transform's event IDs from those of the task's other transforms,
	// which derive theirs from the same change vectors. It is empty for the first transform.
	idSuffix     string
	deleteQueues []etldef.Queue // this transform's target queues that have SendDeletes set
	noScript     bool           // there is no script, so a document goes to the queue named after its collection
}

// NewBuilder returns the Builder for a destination. The error is of kind fault.Invalid.
func NewBuilder(o load.Options) (*Builder, error) {
	builder := &Builder{source: o.Source, noScript: strings.TrimSpace(o.Transform.Script) == ""}
	if all := o.Definition.Transforms; len(all) > 0 && all[0].Name != o.Transform.Name {
		builder.idSuffix = "/" + url.PathEscape(o.Transform.Name)
	}
	for i, q := range o.Definition.Queues {
		if q.SendDeletes && q.DeleteProcessedDocuments {
			return nil, Invalidf("Queues[%d]: use either SendDeletes or DeleteProcessedDocuments: with both, a delete would follow each message",
				i)
		}
		if target := slices.IndexFunc(o.Targets, func(name string) bool { return strings.EqualFold(name, q.Name) }); target >= 0 {
			// use the script's spelling: brokers are case-sensitive, but definitions are not
			q.Name = o.Targets[target]
		} else if !o.AnyTarget {
			continue
		}
		if q.SendDeletes {
			builder.deleteQueues = append(builder.deleteQueues, q)
		}
	}
	return builder, nil
}

// Events returns the events of a batch in order. It is deterministic. check returns the reason why
// the broker would reject an event, or nil. If check rejects an event, or its attributes are too
// large, Events returns a *load.RefusedError that lists the refused changes.
func (b *Builder) Events(batch *load.Batch, check func(*Event) error) ([]Event, error) {
	events, refused := make([]Event, 0, len(batch.Changes)), Refusals{}
	for i := range batch.Changes {
		c, first := &batch.Changes[i], len(events)
		for _, row := range c.Rows {
			events = append(events, Event{
				Target: row.Target, RoutingKey: row.RoutingKey, Body: row.Body.Text(), Attributes: row.Attributes,
			})
		}
		if c.Deleted {
			events = b.appendDeletes(events, c)
		}
		for n := range events[first:] {
			e := &events[first+n]
			e.Change = i
			e.Traceparent = c.Traceparent
			b.fillDefaults(e, c, n)
			if e.Traceparent != "" && check(e) != nil {
				e.Traceparent = "" // the header must not make a message too large
			}
			if err := cmp.Or(e.checkSize(), check(e)); err != nil {
				refused[i] = err
			}
		}
	}
	return events, refused.Err(false)
}

// appendDeletes appends a delete event for each queue that may have received the document: all of
// b.deleteQueues, or without a script only the one named after the document's collection.
func (b *Builder) appendDeletes(events []Event, c *load.Change) []Event {
	for _, q := range b.deleteQueues {
		if b.noScript {
			if !strings.EqualFold(q.Name, c.Collection) {
				continue
			}
			q.Name = c.Collection
		}
		body := jsondoc.AppendString([]byte(`{"Id":`), c.ID)
		body = append(jsondoc.AppendString(append(body, `,"Collection":`...), c.Collection), '}')
		events = append(events, Event{
			Target: q.Name, RoutingKey: q.DeleteRoutingKey, Body: body, Delete: true, Type: DeleteType,
		})
	}
	return events
}

// fillDefaults fills in the attributes that the script has not set, for the nth event of a change,
// counting from 0. The default ID is derived from the change vector, so a repeated batch has the
// same IDs.
func (b *Builder) fillDefaults(e *Event, c *load.Change, nth int) {
	id := c.ChangeVector + b.idSuffix
	if nth > 0 {
		id += "#" + strconv.Itoa(nth)
	}
	e.ID, e.Type, e.Source, e.PartitionKey = cmp.Or(e.ID, id), cmp.Or(e.Type, PutType), cmp.Or(e.Source, b.source), cmp.Or(e.PartitionKey, c.ID)
	if e.Time.IsZero() {
		e.Time = c.LastModified
	}
}

func (e *Event) checkSize() error {
	if n := len(e.ID) + len(e.Type) + len(e.Source) + len(e.PartitionKey) + len(e.DataSchema) + len(e.Subject); n > attributesBytesMax {
		return fmt.Errorf("the attributes of the message have %d bytes, and the limit is %d: move long values into its body",
			n, attributesBytesMax)
	}
	return nil
}

// Header is an attribute in its wire form.
type Header struct{ Name, Value string }

// Headers returns the non-empty attributes of e, with prefix added to each name. The header
// traceparent has no prefix, because tracing libraries expect it under its own name.
func (e *Event) Headers(prefix string) []Header {
	timestamp := ""
	if !e.Time.IsZero() {
		timestamp = e.Time.UTC().Format(time.RFC3339Nano)
	}
	headers := make([]Header, 0, 8)
	for _, h := range [...]Header{
		{"specversion", "1.0"},
		{"id", e.ID},
		{"source", e.Source},
		{"type", e.Type},
		{"time", timestamp},
		{"partitionkey", e.PartitionKey},
		{"dataschema", e.DataSchema},
		{"subject", e.Subject},
	} {
		if h.Value != "" {
			headers = append(headers, Header{prefix + h.Name, h.Value})
		}
	}
	if e.Traceparent != "" {
		headers = append(headers, Header{"traceparent", e.Traceparent})
	}
	return headers
}
