package batchstream

import (
	"bytes"
	"errors"
	"strconv"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
)

// A Batch is a batch that has been scanned but not yet decoded.
type Batch struct {
	ID    string
	Items []Item
	// The documents, counters and time series that the subscription's query includes. Each is a
	// JSON object, or nil if the server sent none.
	Includes, Counters, TimeSeries []byte
}

// A Parser assembles batches from the lines of a stream; see
// docs/reference/subscription-workers.md. It ignores unknown properties. The zero value is ready to
// use.
type Parser struct {
	batch Batch
}

// ErrClosed reports that a line is the last one of its stream. The line gives the reason.
var ErrClosed = errors.New("the server closed the stream")

// ParseLine parses one line, and returns a batch if the line completes one. It ignores blank lines,
// which are heartbeats. For the line that closes the stream, it returns ErrClosed. Any other error
// means that the line is malformed.
func (p *Parser) ParseLine(line []byte) (*Batch, error) {
	if len(bytes.TrimSpace(line)) == 0 {
		return nil, nil
	}
	var item Item
	endsBatch := false
	s := jsonedit.NewScanner(line)
	s.Enter()
	for name, ok := s.Next(); ok; name, ok = s.Next() {
		switch string(name) {
		case "Item":
			item.scan(&s, line)
		case "Try":
			item.Try, _ = strconv.Atoi(string(s.Value()))
		case "Exception":
			item.Exception = s.Text()
		case "Batch":
			p.batch = Batch{ID: s.Text()}
		case "Size":
			size, _ := strconv.Atoi(string(s.Value()))
			p.batch.Items = make([]Item, 0, min(max(size, 0), preallocItemsMax))
		case "Includes":
			p.batch.Includes = s.Value()
		case "CounterIncludes":
			p.batch.Counters = s.Value()
		case "TimeSeriesIncludes":
			p.batch.TimeSeries = s.Value()
		case "EndOfBatch":
			endsBatch = true
			s.Value()
		case "Closed":
			return nil, ErrClosed
		default:
			s.Value()
		}
	}
	return p.finishLine(&item, endsBatch, s.Err())
}

// preallocItemsMax limits the number of items that are allocated up front based on the Size of a
// batch.
const preallocItemsMax = 1 << 14

// finishLine adds item to the current batch if the line had an item, and returns that batch if the
// line ends it. err is the error from scanning the line.
func (p *Parser) finishLine(item *Item, endsBatch bool, err error) (*Batch, error) {
	switch {
	case err != nil:
		return nil, err
	case item.JSON != nil && item.ID == "":
		return nil, errItemWithoutID
	case item.JSON != nil:
		p.batch.Items = append(p.batch.Items, *item)
	}
	if !endsBatch {
		return nil, nil
	}
	batch := p.batch
	p.batch = Batch{}
	if batch.ID == "" || len(batch.Items) == 0 {
		return nil, errors.New("a batch has no ID or no items")
	}
	return &batch, nil
}
