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

// Item is one document of a batch. It stays valid after the handler returns.
type Item[T any] struct {
	ID, ChangeVector string
	// Doc is the document or its projection. It is nil if the item has an Err, or is Deleted and no RevisionPair.
	Doc *T
	// Deleted marks a document that was deleted or has left the collection. Only subscriptions with Deletes have such items.
	Deleted bool
	// Err is a *ScriptError if the subscription's query failed on the document, or a *DecodeError if the document does not fit T. The item is acknowledged
	// like any other unless you call Fail.
	Err error
	// Try counts the deliveries, from 1.
	Try int
	// JSON is the item as it came, with its @metadata.
	JSON json.RawMessage

	stored  bool // it is a document as it is stored, which a session can track
	failure *failure
}

// failure is an entry of an acknowledgement.
type failure struct {
	ID         string `json:"Id"`
	Error      string
	RetryAfter span `json:",omitempty"`
}

// Fail marks the item as failed, while the rest of its batch is acknowledged. The server delivers it again after the subscription's retry pause, or makes it
// a dead letter.
func (i *Item[T]) Fail(reason error) { i.RetryAfter(0, reason) }

// RetryAfter is Fail with a pause of its own.
func (i *Item[T]) RetryAfter(pause time.Duration, reason error) {
	text := "the worker failed the document"
	if reason != nil {
		text = reason.Error()
	}
	i.failure = &failure{i.ID, text[:min(len(text), failureBytesMax)], span(max(pause, 0))}
}

// Metadata decodes the item's @metadata.
func (i *Item[T]) Metadata() (Metadata, error) {
	d, err := parseDocument(i.JSON)
	return d.metadata, err
}

// RevisionPair is the T of a subscription to revisions: from Users (Revisions = true). Previous is nil for the first revision, and Current for a delete.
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

// rawItem is an item that is scanned, and not decoded.
type rawItem struct {
	text               []byte
	metaBegin, metaEnd int // the member @metadata in text, with one of its commas

	id, changeVector, exception string
	try                         int
	deleted, projection, pair   bool
}

// scan reads the object that comes next in line.
func (r *rawItem) scan(s *jsonedit.Scanner, line []byte) {
	s.Enter()
	if s.Err() != nil {
		return
	}
	begin, members, ofPair := s.Off()-1, 0, 0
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
			if rest := bytes.TrimLeft(line[s.Off():], " \t\r\n"); before == begin+1 && len(rest) > 0 && rest[0] == ',' { // the first member has its comma behind it
				r.metaEnd = len(line) - len(rest) + 1 - begin
			}
			continue
		case "Previous", "Current":
			ofPair++
		}
		members++
		s.Value()
	}
	r.text, r.pair = line[begin:s.Off():s.Off()], members == 2 && ofPair == 2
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

// parseTried reads a result of /subscriptions/try: an item, or the error of a document.
func (r *rawItem) parseTried(text []byte) error {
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

// appendContent appends the item without its @metadata.
func (r *rawItem) appendContent(dst []byte) []byte {
	return append(append(dst, r.text[:r.metaBegin]...), r.text[r.metaEnd:]...)
}

// decodeItems decodes a batch. Decoding is the slowest step of a worker and the server waits for it, so a large batch uses all processors.
func decodeItems[T any](s *Store, raw []rawItem) []*Item[T] {
	items, pointers := make([]Item[T], len(raw)), make([]*Item[T], len(raw))
	parts := max(1, min(runtime.GOMAXPROCS(0), len(raw)/decodeCountMin))
	decodePart := func(part int) {
		var scratch []byte
		for i := len(raw) * part / parts; i < len(raw)*(part+1)/parts; i++ {
			scratch = items[i].fill(s, &raw[i], scratch[:0])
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

// fill decodes r, and returns scratch for the next item.
func (i *Item[T]) fill(s *Store, r *rawItem, scratch []byte) []byte {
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
		i.Doc, i.stored = doc, !r.projection && !r.pair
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
