package client

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"runtime"
	"sync"
	"time"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
)

// An Item is one document of a [Batch]. It remains valid after the handler returns.
type Item[T any] struct {
	ID, ChangeVector string
	// Doc is the document, or its projection. It is nil if Err is set. It is also nil if Deleted is
	// true, unless the item is a RevisionPair.
	Doc *T
	// Deleted reports that the document was deleted or has left the collection. Such items are
	// delivered only if Subscription.Deletes is set.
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
	RetryAfter span `json:",omitempty"`
}

// Fail marks the item as failed; the rest of its batch is still acknowledged. The server delivers
// the item again after the subscription's retry delay, or makes it a dead letter if no retries are
// left.
func (i *Item[T]) Fail(reason error) { i.RetryAfter(0, reason) }

// RetryAfter is like [Item.Fail] but specifies the delay before the next delivery.
func (i *Item[T]) RetryAfter(pause time.Duration, reason error) {
	text := "the worker failed the document"
	if reason != nil {
		text = reason.Error()
	}
	i.failure = &failure{i.ID, text[:min(len(text), failureBytesMax)], span(max(pause, 0))}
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

// A rawItem is an item that has been scanned but not yet decoded.
type rawItem struct {
	text               []byte
	metaBegin, metaEnd int // range of the @metadata property in text, including one adjacent comma

	id, changeVector, exception string
	try                         int
	deleted, projection, pair   bool
}

// scan reads the next object from s, which is scanning line.
func (r *rawItem) scan(s *jsonedit.Scanner, line []byte) {
	s.Enter()
	if s.Err() != nil {
		return
	}
	begin, members, pairMembers := s.Off()-1, 0, 0
	for {
		before := s.Off()
		name, ok := s.Next()
		if !ok {
			break
		}
		switch string(name) {
		case metaKey:
			r.scanMetadata(s)
			r.metaBegin, r.metaEnd = before-begin, s.Off()-begin
			// the first property has its comma after it
			if rest := bytes.TrimLeft(line[s.Off():], " \t\r\n"); before == begin+1 && len(rest) > 0 && rest[0] == ',' {
				r.metaEnd = len(line) - len(rest) + 1 - begin
			}
			continue
		case "Previous", "Current":
			pairMembers++
		}
		members++
		s.Value()
	}
	r.text, r.pair = line[begin:s.Off():s.Off()], members == 2 && pairMembers == 2
}

func (r *rawItem) scanMetadata(s *jsonedit.Scanner) {
	s.Enter()
	for name, ok := s.Next(); ok; name, ok = s.Next() {
		switch string(name) {
		case metaID:
			r.id = s.Text()
		case metaChangeVector:
			r.changeVector = s.Text()
		case metaProjection:
			r.projection = string(s.Value()) == "true"
		case "@deleted":
			r.deleted = string(s.Value()) == "true"
		default:
			s.Value()
		}
	}
}

var errItemWithoutID = errors.New("an item has no @id")

// parseDryRunResult parses one result of /subscriptions/try, which is either an item or the error
// for a document.
func (r *rawItem) parseDryRunResult(text []byte) error {
	s := jsonedit.Scan(text)
	if r.scan(&s, text); s.Err() != nil || r.id != "" {
		return s.Err()
	}
	var failed struct{ ID, Exception string }
	if err := json.Unmarshal(text, &failed); err != nil || failed.ID == "" {
		return cmp.Or(err, errItemWithoutID)
	}
	r.id, r.exception = failed.ID, failed.Exception
	return nil
}

// appendContent appends the item's JSON to dst, without its @metadata.
func (r *rawItem) appendContent(dst []byte) []byte {
	return append(append(dst, r.text[:r.metaBegin]...), r.text[r.metaEnd:]...)
}

// decodeItems decodes the items of a batch. Decoding is the slowest step of a worker, and the
// server waits for it, so a large batch is decoded on all CPUs.
func decodeItems[T any](s *Store, raw []rawItem) []*Item[T] {
	items, pointers := make([]Item[T], len(raw)), make([]*Item[T], len(raw))
	parts := max(1, min(runtime.GOMAXPROCS(0), len(raw)/decodeCountMin))
	decodePart := func(part int) {
		var scratch []byte
		for i := len(raw) * part / parts; i < len(raw)*(part+1)/parts; i++ {
			scratch = items[i].decode(s, &raw[i], scratch[:0])
			pointers[i] = &items[i]
		}
	}
	var others sync.WaitGroup
	for part := 1; part < parts; part++ {
		others.Go(func() { decodePart(part) })
	}
	decodePart(0)
	others.Wait()
	return pointers
}

// decode fills i from r. It returns the scratch buffer for reuse with the next item.
func (i *Item[T]) decode(s *Store, r *rawItem, scratch []byte) []byte {
	*i = Item[T]{ID: r.id, ChangeVector: r.changeVector, Deleted: r.deleted, Try: max(r.try, 1), JSON: r.text}
	if r.exception != "" {
		i.Err = &ScriptError{&ServerError{Message: r.exception}}
		return scratch
	}
	if r.deleted && !r.pair {
		return scratch
	}
	doc := new(T)
	if text, ok := any(doc).(*json.RawMessage); ok {
		*text = r.appendContent(make([]byte, 0, len(r.text)-(r.metaEnd-r.metaBegin)))
	} else {
		scratch = r.appendContent(scratch)
		i.Err = decodeItem(s.config.Conventions, scratch, doc, r.id)
	}
	if i.Err == nil {
		i.Doc, i.trackable = doc, !r.projection && !r.pair
	}
	return scratch
}

func decodeItem(c Conventions, text []byte, doc any, id string) error {
	if err := json.Unmarshal(text, doc); err != nil {
		return &DecodeError{id, err}
	}
	if pair, ok := doc.(interface {
		setIDs(Conventions, string) error
	}); ok {
		return pair.setIDs(c, id)
	}
	return c.setID(doc, id)
}
