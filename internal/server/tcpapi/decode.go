package tcpapi

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// header is what a client begins with. Names match in any case, and members that are not here are ignored.
type header struct {
	DatabaseName     string
	Operation        string
	OperationVersion int
}

// workerOptions follow the header that was accepted.
type workerOptions struct {
	SubscriptionName    string
	WorkerID            string
	Strategy            string
	MaxDocsPerBatch     int
	CloseWhenNoDocsLeft bool
}

// workerMessage is all that comes later. An acknowledgement also has a change vector, which says nothing new: only one batch is out at a time.
type workerMessage struct{ Type string }

// decoder reads JSON objects that follow each other, with or without white space between them.
type decoder struct {
	in   *bufio.Reader
	text []byte // of the last object
}

func newDecoder(r io.Reader) *decoder { return &decoder{in: bufio.NewReader(r)} }

// decode reads the next object into v. Errors: *protocolError, io.EOF between objects, and those of the connection.
func (d *decoder) decode(v any) error {
	if err := d.readObject(); err != nil {
		return err
	}
	err := json.Unmarshal(d.text, v)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return &protocolError{fmt.Sprintf("%s must be of type %s", wrong.Field, wrong.Type)}
	}
	if wrong, ok := errors.AsType[*json.SyntaxError](err); ok {
		return &protocolError{fmt.Sprintf("invalid JSON at byte %d: %v", wrong.Offset, wrong)}
	}
	return err
}

// readObject finds the end of an object, and waits for no byte beyond it. It leaves the syntax to decode.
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

// protocolError reports a message that no client should send.
type protocolError struct{ why string }

func (e *protocolError) Kind() fault.Kind { return fault.Invalid }

func (e *protocolError) Error() string { return "invalid message from the worker: " + e.why }
