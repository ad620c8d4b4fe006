package client

import (
	"encoding/json"
	"runtime"
	"sync"
	"time"

	"github.com/rookerydb/rookery/client/internal/batchstream"
	"github.com/rookerydb/rookery/client/internal/wiretime"
)

// An Item is one document of a [Batch]. It remains valid after the handler returns.
type Item[T any] struct {
	ID, ChangeVector string
	// Doc is the document, or its projection. It is nil if Err is set. It is also nil if Deleted is
	// true, unless the item is a RevisionPair.
	Doc *T
	// Deleted reports that the document was deleted or has left the collection. Such items are
	// delivered only if Subscription.Deletes is set, or if the subscription is to revisions.
	Deleted bool
	// Err is a *ScriptError if the subscription's query failed on the document, or a *DecodeError
	// if the document could not be decoded into T. An item with an error is acknowledged like any
	// other unless the handler calls Fail.
	Err error
	// Try is the number of this delivery attempt, starting at 1.
	Try int
	// JSON is the item as the server sent it, including its @metadata.
	JSON json.RawMessage

	trackable bool // the item is a stored document, not a projection or a revision
	failure   *failure
}

// failure is the entry for a failed item in an acknowledgement.
type failure struct {
	ID         string `json:"Id"`
	Error      string
	RetryAfter wiretime.Span `json:",omitempty"`
}

// Fail marks the item as failed; the rest of its batch is still acknowledged. The server delivers
// the item again after the subscription's retry delay, or makes it a dead letter if no retries are
// left.
func (i *Item[T]) Fail(reason error) { i.RetryAfter(0, reason) }

// RetryAfter is like [Item.Fail] but specifies the delay before the next delivery.
func (i *Item[T]) RetryAfter(delay time.Duration, reason error) {
	text := "the worker failed the document"
	if reason != nil {
		text = reason.Error()
	}
	i.failure = &failure{i.ID, text[:min(len(text), failureBytesMax)], wiretime.Span(max(delay, 0))}
}

// Metadata decodes and returns the item's metadata.
func (i *Item[T]) Metadata() (Metadata, error) {
	d, err := parseDocument(i.JSON)
	return d.metadata, err
}

// RevisionPair is the item type to use for a subscription to revisions, such as
//
//	from Users (Revisions = true)
//
// Previous is nil for the first revision of a document, and Current is nil for a deletion.
type RevisionPair[T any] struct{ Previous, Current *T }

func (p *RevisionPair[T]) setIDs(c Conventions, id string) error {
	for _, doc := range []*T{p.Previous, p.Current} {
		if doc == nil {
			continue
		}
		if err := c.setID(doc, id); err != nil {
			return err
		}
	}
	return nil
}

// decodeItems decodes the items of a batch. Decoding is the slowest step of a worker, and it delays
// the acknowledgement for which the server waits, so a large batch is decoded on all CPUs.
func decodeItems[T any](s *Store, raw []batchstream.Item) []*Item[T] {
	items, pointers := make([]Item[T], len(raw)), make([]*Item[T], len(raw))
	parts := max(1, min(runtime.GOMAXPROCS(0), len(raw)/itemsPerDecoderMin))
	decodePart := func(part int) {
		var scratch []byte
		for i := len(raw) * part / parts; i < len(raw)*(part+1)/parts; i++ {
			scratch = items[i].decode(s, &raw[i], scratch[:0])
			pointers[i] = &items[i]
		}
	}
	var wg sync.WaitGroup
	for part := 1; part < parts; part++ {
		wg.Go(func() { decodePart(part) })
	}
	decodePart(0)
	wg.Wait()
	return pointers
}

// decode fills i from raw. It returns the scratch buffer for reuse with the next item.
func (i *Item[T]) decode(s *Store, raw *batchstream.Item, scratch []byte) []byte {
	*i = Item[T]{ID: raw.ID, ChangeVector: raw.ChangeVector, Deleted: raw.Deleted, Try: max(raw.Try, 1), JSON: raw.JSON}
	if raw.Exception != "" {
		i.Err = &ScriptError{&ServerError{Message: raw.Exception}}
		return scratch
	}
	if raw.Deleted && !raw.IsRevisionPair {
		return scratch
	}
	doc := new(T)
	if text, ok := any(doc).(*json.RawMessage); ok {
		*text = raw.AppendContent(make([]byte, 0, raw.ContentBytes()))
	} else {
		scratch = raw.AppendContent(scratch)
		i.Err = unmarshalWithID(s.config.Conventions, scratch, doc, raw.ID)
	}
	if i.Err == nil {
		i.Doc, i.trackable = doc, !raw.IsProjection && !raw.IsRevisionPair
	}
	return scratch
}

func unmarshalWithID(c Conventions, text []byte, doc any, id string) error {
	if err := c.unmarshal(text, doc, id); err != nil {
		return err
	}
	if pair, ok := doc.(interface {
		setIDs(Conventions, string) error
	}); ok {
		return pair.setIDs(c, id)
	}
	return nil
}
