package client

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"sync/atomic"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
	"github.com/rookerydb/rookery/client/internal/requestbody"
)

// A BulkInsert streams documents and their attachments, counters and time series to the server in
// one long request. It is much faster than saving through sessions. Existing documents with the
// same IDs are overwritten.
//
// A bulk insert is not atomic. The server commits the data in many transactions, and committed data
// is kept if the insert fails later.
//
// Writes block while the server is busy. The first error ends the insert, and all later calls,
// including Close, return it again. That error may refer to data that was written much earlier; its
// message says how much was stored.
//
// A BulkInsert must not be used by more than one goroutine at a time.
type BulkInsert struct {
	store        *Store
	out          *bufio.Writer
	pipe         *io.PipeWriter
	commandCount int // number of commands written
	err          error

	contextErr func() error  // the Err method of the caller's context
	done       chan struct{} // closed when the request has finished
	requestErr error         // result of the request; valid once done is closed
}

// BulkInsert starts a bulk insert. The caller must finish it with [BulkInsert.Close]; canceling ctx
// aborts it. Several bulk inserts may run concurrently.
func (s *Store) BulkInsert(ctx context.Context) *BulkInsert {
	in, pipe := io.Pipe()
	b := &BulkInsert{store: s, out: bufio.NewWriterSize(pipe, insertBufferBytes), pipe: pipe, done: make(chan struct{})}
	b.contextErr = ctx.Err
	send := func(storeCtx context.Context) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(storeCtx, cancel)()
		// Even after cancellation, net/http waits for its read of the request body to return. That
		// read blocks until the caller writes, so close the pipe to unblock it.
		defer context.AfterFunc(ctx, func() { _ = in.Close() })()
		_, err := s.do(ctx, &call{method: http.MethodPost, path: "/bulk_insert", effect: nonIdempotent, upload: insertUpload(in)})
		switch {
		case storeCtx.Err() != nil:
			err = ErrClosed
		case err != nil && ctx.Err() != nil: // the transport may have seen the closed pipe before the cancellation
			err = ctx.Err()
		}
		b.requestErr = err
		close(b.done)
		_ = in.Close() // unblocks a pending write
	}
	if !s.goroutines.Start(send) {
		b.requestErr = ErrClosed
		close(b.done)
		_ = in.Close()
	}
	return b
}

// insertUpload returns the request body that streams the commands. The body cannot be replayed, so
// the request can move to another node only until the first read.
func insertUpload(in *io.PipeReader) *upload {
	var started atomic.Bool
	abort := func() {
		if started.Load() {
			_ = in.Close() // never fails
		}
	}
	return &upload{contentType: "application/json", abort: abort, open: func() (io.Reader, error) {
		if started.Load() {
			return nil, &UsageError{"a bulk insert that has started", "start a new one: the data that was sent cannot be replayed"}
		}
		return readerFunc(func(p []byte) (int, error) {
			started.Store(true)
			return in.Read(p)
		}), nil
	}}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// Store writes doc, which must be a pointer, under the given ID.
//
// If id is empty, the ID is chosen as in [Session.Store] and assigned to the ID field of doc. An ID
// that ends in "/" is completed by the server, and the final ID is not reported back. An ID that
// ends in "|" makes the bulk insert fail.
func (b *BulkInsert) Store(ctx context.Context, doc any, id string) error {
	if b.err != nil {
		return b.err
	}
	if err := checkPointer(doc); err != nil {
		return err
	}
	conventions := b.store.config.Conventions
	if field, ok, err := conventions.findIDField(doc); err != nil {
		return err
	} else if id == "" && ok {
		id = field.String()
	}
	collection := conventions.Collection(reflect.TypeOf(doc).Elem())
	if id == "" {
		if collection == "" {
			return &UsageError{"a document without a collection or an ID", "pass an ID"}
		}
		var err error
		if id, err = b.store.nextID(ctx, collection); err != nil {
			return err
		}
	}
	text, err := conventions.encodeDocument(doc, collection)
	if err != nil {
		return &DecodeError{id, err}
	}
	if err := conventions.setID(doc, id); err != nil {
		return err
	}
	out := jsonedit.AppendString([]byte(`{"Id":`), id)
	out = append(append(out, `,"Type":"PUT","Document":`...), text...)
	return b.write(append(out, '}'))
}

// encodeDocument encodes doc as JSON and adds @metadata with the collection. An existing @metadata
// property is kept unchanged.
func (c Conventions) encodeDocument(doc any, collection string) ([]byte, error) {
	text, err := c.marshal(doc)
	if err != nil || collection == "" {
		return text, err
	}
	members, err := jsonedit.ParseObject(text)
	if err != nil || members.Find(metaKey) >= 0 {
		return text, err
	}
	return append(members, jsonedit.Member{
		Name: metaKey, Value: mustJSON(map[string]string{metaCollection: collection}),
	}).Append(text[:0]), nil
}

// Increment adds delta to the named counter of the given document.
func (b *BulkInsert) Increment(id, name string, delta int64) error {
	return b.writeJSON(countersCommand{"Counters", id, counterOperations{id, []counterOperation{{"Increment", name, delta}}}})
}

// AppendEntries appends entries to the named time series of the given document. Each entry is sent
// as an array: Unix time in milliseconds, number of values, the values, and the tag if any.
func (b *BulkInsert) AppendEntries(id, name string, entries ...Entry) error {
	type series struct {
		Name    string
		Appends [][]any
	}
	cmd := struct {
		ID         string `json:"Id"`
		Type       string
		TimeSeries series
	}{id, "TimeSeriesBulkInsert", series{Name: name}}
	for _, e := range entries {
		row := []any{e.At.UnixMilli(), len(e.Values)}
		for _, v := range e.Values {
			row = append(row, seriesValue(v))
		}
		if e.Tag != "" {
			row = append(row, e.Tag)
		}
		cmd.TimeSeries.Appends = append(cmd.TimeSeries.Appends, row)
	}
	return b.writeJSON(cmd)
}

// PutAttachment adds an attachment to a document that already exists or was written earlier in this
// bulk insert. It reads exactly details.Size bytes from r, so that field must be set.
func (b *BulkInsert) PutAttachment(id string, details AttachmentDetails, r io.Reader) error {
	err := b.writeJSON(struct {
		ID                      string `json:"Id"`
		Type, Name, ContentType string
		ContentLength           int64
	}{id, "AttachmentPUT", details.Name, details.ContentType, details.Size})
	if err != nil {
		return err
	}
	content := requestbody.Borrow(r, nil)
	if n, err := io.CopyN(b.out, content, details.Size); err != nil {
		if readErr := content.Release(); readErr != nil {
			err = &ContentError{readErr}
		} else if errors.Is(err, io.EOF) {
			err = &ContentError{fmt.Errorf("%d bytes instead of %d", n, details.Size)}
		}
		return b.fail(err)
	}
	return nil
}

// Flush sends any buffered data to the server, which stores it shortly afterwards. A caller that
// writes continuously does not need to call Flush.
func (b *BulkInsert) Flush() error {
	if b.err != nil {
		return b.err
	}
	if err := b.out.Flush(); err != nil {
		return b.fail(err)
	}
	return nil
}

// Close finishes the bulk insert and waits until the server has stored all data. Only a nil result
// from Close guarantees that nothing is missing. Close may be called more than once.
func (b *BulkInsert) Close() error {
	if b.err != nil {
		if errors.Is(b.err, errInsertClosed) {
			return nil
		}
		return b.err
	}
	if b.contextErr() != nil { // The request may not have noticed yet, and must not complete.
		<-b.done
		b.err = cmp.Or(b.requestErr, b.contextErr())
		return b.err
	}
	end := "]"
	if b.commandCount == 0 {
		end = "[]"
	}
	_, _ = b.out.WriteString(end) // Flush reports the error
	if err := b.Flush(); err != nil {
		return err
	}
	_ = b.pipe.Close() // never fails
	<-b.done
	b.err = errInsertClosed
	if b.requestErr != nil {
		b.err = b.requestErr
	}
	return b.requestErr
}

// errInsertClosed is returned by writes after Close.
var errInsertClosed = &UsageError{"a bulk insert that was closed", "start a new one"}

func (b *BulkInsert) writeJSON(command any) error {
	text, err := json.Marshal(command)
	if err != nil {
		return &UsageError{"a bulk insert", err.Error()}
	}
	return b.write(text)
}

// write appends one command to the JSON array of the request body.
func (b *BulkInsert) write(text []byte) error {
	if b.err != nil {
		return b.err
	}
	separator := byte(',')
	if b.commandCount == 0 {
		separator = '['
	}
	b.commandCount++
	_ = b.out.WriteByte(separator) // errors are sticky; Write reports them
	if _, err := b.out.Write(text); err != nil {
		return b.fail(err)
	}
	return nil
}

// fail ends the bulk insert after a write failed with err: it aborts the request if that is still
// running, and waits for it. It returns the request's error, which explains the failed write, or
// err if the request succeeded or err is a *ContentError.
func (b *BulkInsert) fail(err error) error {
	if !errors.Is(err, io.ErrClosedPipe) {
		_ = b.pipe.CloseWithError(err) // never fails
	}
	<-b.done
	b.err = err
	if b.requestErr != nil && !is[*ContentError](err) {
		b.err = b.requestErr
	}
	return b.err
}
