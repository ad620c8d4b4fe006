package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"sync/atomic"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
)

var errLineTooLong = fmt.Errorf("a line has more than %d bytes", responseBytesMax/2)

// A lineReader splits a stream into lines. It never overwrites a line that it has returned, so
// items can refer to their lines without copying them.
type lineReader struct {
	in    io.Reader
	reads *atomic.Int64

	rest     []byte // data read but not yet returned; new data is read into the spare capacity
	searched int    // length of the prefix of rest known to have no newline
	size     int    // size of the last buffer, unless a long line needed more
	err      error
}

// next returns the next complete line, without its newline.
func (r *lineReader) next() ([]byte, error) {
	for {
		if i := bytes.IndexByte(r.rest[r.searched:], '\n'); i >= 0 {
			end := r.searched + i
			line := r.rest[:end:end]
			r.rest, r.searched = r.rest[end+1:], 0
			return line, nil
		}
		r.searched = len(r.rest)
		switch {
		case r.err != nil:
			return nil, r.err
		case len(r.rest) >= responseBytesMax/2:
			return nil, errLineTooLong
		case len(r.rest) == cap(r.rest):
			r.size = min(max(2*r.size, chunkBytesMin), chunkBytesMax)
			r.rest = append(make([]byte, 0, max(r.size, 2*len(r.rest))), r.rest...)
		}
		var n int
		if n, r.err = r.in.Read(r.rest[len(r.rest):cap(r.rest)]); n > 0 {
			r.rest = r.rest[:len(r.rest)+n]
			r.reads.Add(1)
		}
	}
}

// A rawBatch is a batch that has been scanned but not yet decoded.
type rawBatch struct {
	id                         string
	items                      []rawItem
	includes, counters, series []byte // JSON objects, or nil
}

// A batchParser assembles batches from the lines of a stream; see docs/subscriptions.md. It ignores
// unknown properties.
type batchParser struct {
	url, node string
	batch     rawBatch
}

// parseLine parses one line, and returns a batch if the line completes one. For the line that
// closes the stream, it returns the reason as an error.
func (p *batchParser) parseLine(line []byte) (*rawBatch, error) {
	if len(bytes.TrimSpace(line)) == 0 {
		return nil, nil
	}
	var item rawItem
	ends := false
	s := jsonedit.Scan(line)
	s.Enter()
	for name, ok := s.Next(); ok; name, ok = s.Next() {
		switch string(name) {
		case "Item":
			item.scan(&s, line)
		case "Try":
			item.try, _ = strconv.Atoi(string(s.Value()))
		case "Exception":
			item.exception = s.Text()
		case "Batch":
			p.batch = rawBatch{id: s.Text()}
		case "Size":
			size, _ := strconv.Atoi(string(s.Value()))
			p.batch.items = make([]rawItem, 0, min(max(size, 0), preallocItemsMax))
		case "Includes":
			p.batch.includes = s.Value()
		case "CounterIncludes":
			p.batch.counters = s.Value()
		case "TimeSeriesIncludes":
			p.batch.series = s.Value()
		case "EndOfBatch":
			ends = true
			s.Value()
		case "Closed":
			return nil, p.closeError(line)
		default:
			s.Value()
		}
	}
	return p.finishLine(&item, ends, s.Err())
}

// preallocItemsMax limits the number of items that are allocated up front based on the Size of a
// batch.
const preallocItemsMax = 1 << 14

func (p *batchParser) finishLine(item *rawItem, ends bool, err error) (*rawBatch, error) {
	switch {
	case err != nil:
		return nil, &AnswerError{p.url, err}
	case item.text != nil && item.id == "":
		return nil, &AnswerError{p.url, errItemWithoutID}
	case item.text != nil:
		p.batch.items = append(p.batch.items, *item)
	}
	if !ends {
		return nil, nil
	}
	batch := p.batch
	p.batch = rawBatch{}
	if batch.id == "" || len(batch.items) == 0 {
		return nil, &AnswerError{p.url, errors.New("a batch has no ID or no items")}
	}
	return &batch, nil
}

// closeError returns the error that the last line of a stream describes.
func (p *batchParser) closeError(line []byte) error {
	var last struct {
		Closed, Type, URL        string
		CanReconnect, NoDocsLeft bool
	}
	if err := json.Unmarshal(line, &last); err != nil {
		return &AnswerError{p.url, err}
	}
	e := &ServerError{Status: http.StatusOK, Type: last.Type, Message: last.Closed, URL: p.url, Node: p.node}
	switch typed := errorForClass(e, errorBody{}); {
	case last.NoDocsLeft:
		return errNoDocsLeft
	case last.CanReconnect:
		return &redirectError{e, last.URL}
	case typed != nil:
		return typed
	}
	return &SubscriptionClosedError{e}
}
