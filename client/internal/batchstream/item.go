package batchstream

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
)

// An Item is one document of a batch, with the metadata that a worker needs. The document itself
// has been located in its line, but not yet decoded.
type Item struct {
	JSON             []byte // the item as the server sent it; points into its line
	ID, ChangeVector string
	Exception        string // the error of the subscription's query for this document, if any
	Try              int    // the number of the delivery attempt; 0 if the server sent none
	Deleted          bool
	IsProjection     bool
	IsRevisionPair   bool // the item contains only Previous and Current, two revisions of a document

	// The bytes i.JSON[metaBegin:metaEnd] are the @metadata property and one adjacent comma, if
	// there is one.
	metaBegin, metaEnd int
}

// scan reads the item's JSON object from s, which is scanning line. It sets all fields of i except
// Exception and Try, which are outside that object.
func (i *Item) scan(s *jsonedit.Scanner, line []byte) {
	*i = Item{Exception: i.Exception, Try: i.Try} // The line may have had an earlier item.
	s.Enter()
	if s.Err() != nil {
		return
	}
	begin, properties, pairProperties := s.Offset()-1, 0, 0
	for {
		propertyStart := s.Offset()
		name, ok := s.Next()
		if !ok {
			break
		}
		switch string(name) {
		case "@metadata":
			i.scanMetadata(s)
			i.metaBegin, i.metaEnd = propertyStart-begin, s.Offset()-begin
			// The range starts before the comma that precedes @metadata. The first property has no
			// such comma, so extend the range over the comma that follows it.
			if rest := bytes.TrimLeft(line[s.Offset():], " \t\r\n"); propertyStart == begin+1 && len(rest) > 0 && rest[0] == ',' {
				i.metaEnd = len(line) - len(rest) + 1 - begin
			}
			continue
		case "Previous", "Current":
			pairProperties++
		}
		properties++
		s.Value()
	}
	i.JSON, i.IsRevisionPair = line[begin:s.Offset():s.Offset()], properties == 2 && pairProperties == 2
}

func (i *Item) scanMetadata(s *jsonedit.Scanner) {
	s.Enter()
	for name, ok := s.Next(); ok; name, ok = s.Next() {
		switch string(name) {
		case "@id":
			i.ID = s.Text()
		case "@change-vector":
			i.ChangeVector = s.Text()
		case "@projection":
			i.IsProjection = string(s.Value()) == "true"
		case "@deleted":
			i.Deleted = string(s.Value()) == "true"
		default:
			s.Value()
		}
	}
}

var errItemWithoutID = errors.New("an item has no @id")

// ParseDryRunResult parses one result of a subscription's dry run (/subscriptions/try) into i. The
// result is either an item or, if the query failed for a document, an object with just the
// document's ID and the exception.
func (i *Item) ParseDryRunResult(text []byte) error {
	s := jsonedit.NewScanner(text)
	if i.scan(&s, text); s.Err() != nil || i.ID != "" {
		return s.Err()
	}
	var failed struct{ ID, Exception string }
	if err := json.Unmarshal(text, &failed); err != nil || failed.ID == "" {
		return cmp.Or(err, errItemWithoutID)
	}
	i.ID, i.Exception = failed.ID, failed.Exception
	return nil
}

// AppendContent appends the item's JSON to dst, without its @metadata.
func (i *Item) AppendContent(dst []byte) []byte {
	return append(append(dst, i.JSON[:i.metaBegin]...), i.JSON[i.metaEnd:]...)
}

// ContentBytes returns the number of bytes that AppendContent appends.
func (i *Item) ContentBytes() int { return len(i.JSON) - (i.metaEnd - i.metaBegin) }
