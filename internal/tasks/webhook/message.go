package webhook

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// message is the payload of a request. It is the same for every attempt.
type message struct {
	id    string
	body  []byte
	items []subscription.Item
}

// newMessage builds a message from items, which are all or part of batch, and from all of the
// batch's includes (the related documents that the subscription's query asks for).
func (s *sender) newMessage(batch *subscription.Batch, items []subscription.Item) *message {
	// The message ID is derived only from values that a failover does not change, so that the
	// receiver can recognize a repeated message even if another node sends it. It contains no dot,
	// because dots separate the parts of the signed content.
	sum, estimatedBytes := sha256.New(), 256+len(batch.Includes)
	fmt.Fprintf(sum, "%q%d", s.DatabaseID, s.def.ID)
	for i := range items {
		fmt.Fprintf(sum, "%q%q", items[i].ID, items[i].ChangeVector)
		estimatedBytes += len(items[i].Data) + 32
	}
	body := timestamp.Append(append(make([]byte, 0, estimatedBytes), `{"type":"rookery.documents","timestamp":"`...), time.Now())
	body = jsondoc.AppendString(append(body, `","data":{"Subscription":`...), s.def.Name)
	body = jsondoc.AppendString(append(body, `,"Database":`...), s.Database)
	body = append(body, `,"Items":[`...)
	for i := range items {
		if i > 0 {
			body = append(body, ',')
		}
		body = items[i].AppendJSON(body)
	}
	body = append(batch.AppendIncludes(append(body, ']')), `}}`...)
	return &message{id: "msg_" + hex.EncodeToString(sum.Sum(nil)[:16]), body: body, items: items}
}

// describeDocuments describes the documents of m for error messages.
func (m *message) describeDocuments() string {
	if len(m.items) == 1 {
		return fmt.Sprintf("document %q", m.items[0].ID)
	}
	return fmt.Sprintf("%d documents, starting with %q", len(m.items), m.items[0].ID)
}

// failures returns a Failure with err for each document of m.
func (m *message) failures(err error) []subscription.Failure {
	list := make([]subscription.Failure, len(m.items))
	for i := range list {
		list[i] = subscription.Failure{ID: m.items[i].ID, Error: err.Error()}
	}
	return list
}
