package api

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/receipt"
)

// Headers of retryable writes; see ADR 0060.
const (
	writeIDHeader  = "Rookery-Write-Id"
	triedHeader    = "Rookery-Tried-Nodes"
	positionHeader = "Rookery-Position"
	afterHeader    = "Rookery-After"
)

// checkWriteID refuses a write ID where it would have no effect: the client would think that a retry is safe.
func (r *request) checkWriteID(rt *route) error {
	if r.header[writeIDHeader] == nil || rt.path == "/databases/{db}/bulk_docs" || rt.method == http.MethodPatch && rt.path == "/databases/{db}/docs" {
		return nil
	}
	return &unsupportedError{what: "the header " + writeIDHeader + " on this route", hint: "send the write as a batch, to bulk_docs"}
}

// readOnce reads the ID of a write; nil if it has none. respond renders the response when the write has run.
func (r *request) readOnce(respond func(*reply)) (*database.Once, error) {
	if r.header[writeIDHeader] == nil {
		return nil, nil
	}
	text := first(r.header[writeIDHeader])
	writer, digits, _ := strings.Cut(text, "/")
	number, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || writer == "" || len(writer) > receipt.WriterBytesMax {
		return nil, &invalidError{what: "header " + writeIDHeader, value: clip(text), want: "a name of up to " + itoa(receipt.WriterBytesMax) + " bytes, a slash and a number"}
	}
	ctx := r.http.Context()
	conn, _ := ctx.Value(connKey{}).(net.Conn)
	return &database.Once{
		ID:    receipt.ID{Writer: writer, Number: number},
		Tried: strings.FieldsFunc(strings.ToUpper(strings.Join(r.header[triedHeader], ",")), func(c rune) bool { return c == ',' || c == ' ' }),
		Respond: func() ([]byte, error) {
			// The write has its time now. If the client still waits, that is earlier than the time of any retry.
			if ctx.Err() != nil || hungUp(conn) {
				return nil, &abandonedError{}
			}
			var kept reply
			respond(&kept)
			return kept.body, nil
		},
	}, nil
}

// respondOnce answers a write with its receipt.
func (r *request) respondOnce(o *database.Once) error {
	if o.Out.Response == nil {
		return &responseLostError{id: o.ID}
	}
	r.set(positionHeader, o.Out.Position)
	r.raw(o.Out.Response)
	return nil
}

// awaitPosition holds a request until this replica has the writes that the client has made on others.
func (r *request) awaitPosition() error {
	text := first(r.header[afterHeader])
	if text == "" {
		return nil
	}
	position, err := changevector.Parse(text)
	if err != nil {
		return &invalidError{what: "header " + afterHeader, value: clip(text), want: "values of " + positionHeader + ", separated by commas"}
	}
	ctx, cancel := context.WithTimeout(r.http.Context(), positionWaitMax)
	defer cancel()
	return r.db.AwaitKnown(ctx, position)
}

// abandonedError reports a write that was rolled back because its client has gone, probably to another node.
type abandonedError struct{}

func (*abandonedError) Kind() fault.Kind { return fault.Unavailable }

func (*abandonedError) Error() string {
	return "the client closed the connection, so the write was not applied"
}

// responseLostError reports the retry of a write whose response was too large for its receipt.
type responseLostError struct{ id receipt.ID }

func (*responseLostError) Kind() fault.Kind { return fault.TooLarge }

func (e *responseLostError) Error() string {
	return fmt.Sprintf("write %s was applied earlier, but its response had more than %d bytes and was not kept: load the documents again", e.id, receipt.ResponseBytesMax)
}
