package tcpapi

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// header is the first message from a client. Property names match case-insensitively, and unknown
// properties are ignored.
type header struct {
	DatabaseName     string
	Operation        string
	OperationVersion int
}

// workerOptions is the client's message after its header has been accepted.
type workerOptions struct {
	SubscriptionName    string
	WorkerID            string
	Strategy            string
	MaxDocsPerBatch     int
	CloseWhenNoDocsLeft bool
}

// workerMessage is any later message from the client. An acknowledgment also has a change vector,
// which is redundant because only one batch is in flight at a time.
type workerMessage struct{ Type string }

// decoder reads consecutive JSON objects, with or without white space between them.
type decoder struct {
	in   *bufio.Reader
	text []byte // text of the last object
}

func newDecoder(r io.Reader) *decoder { return &decoder{in: bufio.NewReader(r)} }

// decode reads the next object into v. The error is a *protocolError, io.EOF if the input ends
// between objects, io.ErrUnexpectedEOF if it ends inside one, or an error from the connection.
func (d *decoder) decode(v any) error {
	if err := d.readObject(); err != nil {
		return err
	}
	err := json.Unmarshal(d.text, v)
	if jsonErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return &protocolError{fmt.Sprintf("%s must be of type %s", jsonErr.Field, jsonErr.Type)}
	}
	if jsonErr, ok := errors.AsType[*json.SyntaxError](err); ok {
		return &protocolError{fmt.Sprintf("invalid JSON at byte %d: %v", jsonErr.Offset, jsonErr)}
	}
	return err
}

// readObject reads up to the end of the next object, without waiting for any byte after it. It only
// matches braces, and leaves validation to decode.
func (d *decoder) readObject() error {
	d.text = d.text[:0]
	depth, quoted, escaped := 0, false, false
	for len(d.text) < messageBytesMax {
		c, err := d.in.ReadByte()
		switch {
		case errors.Is(err, io.EOF) && depth > 0:
			return io.ErrUnexpectedEOF
		case err != nil:
			return err
		case depth == 0 && (c == ' ' || c == '\t' || c == '\r' || c == '\n'):
			continue
		case depth == 0 && c != '{':
			return &protocolError{fmt.Sprintf("expected a JSON object, found %q", c)}
		case escaped:
			escaped = false
		case quoted:
			quoted, escaped = c != '"', c == '\\'
		case c == '"':
			quoted = true
		case c == '{':
			depth++
		case c == '}':
			depth--
		}
		if d.text = append(d.text, c); depth == 0 {
			return nil
		}
	}
	return &protocolError{fmt.Sprintf("it is longer than %d bytes", messageBytesMax)}
}

// protocolError reports a message that violates the protocol.
type protocolError struct{ reason string }

func (e *protocolError) Kind() fault.Kind { return fault.Invalid }

func (e *protocolError) Error() string { return "invalid message from the worker: " + e.reason }
