package join

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/server/errcode"
)

// Protocol is the ALPN protocol name of the join exchange.
const Protocol = "rookery-join/1"

const (
	// messageBytesMax limits the size of a message, which may come from an unauthenticated peer.
	messageBytesMax = 64 << 10
	// refusalRunesMax limits how much of an unauthenticated peer's refusal message can end up in
	// the log.
	refusalRunesMax = 500
)

// Hello is the first message, sent by the cluster member that the new node has connected to. The
// two then alternate: Request, Admitted, Ready, Joined. Certificates in all messages are
// DER-encoded.
type Hello struct {
	Authorities [][]byte // the cluster's CAs, including retired ones that a token may refer to
	// Now is the member's current time, with which the new node checks its own clock.
	Now time.Time
}

// Request is the joining node's request for admission. The node's public key is taken from its TLS
// certificate.
type Request struct {
	Token string
	// Instance is the GUID that identifies the node's data directory.
	Instance string
	URL      string   // URL of the node's HTTP API
	Address  string   // address at which other nodes connect to the node
	Hosts    []string // hosts to include in the node's certificate
}

// Admitted is the response to an accepted Request. It holds the credentials that the node needs to
// communicate with the other nodes.
type Admitted struct {
	Chain       [][]byte // certificate chain, starting with the node's own certificate
	Authorities [][]byte // CAs that the node must trust
	// ClusterKey is the key that all nodes share, which encrypts the cluster's secret store.
	ClusterKey []byte
}

// Ready confirms that the joining node has stored its credentials.
type Ready struct{}

// Joined is the last message of the exchange. It reports that the node was added to the cluster,
// with the node tag Tag.
type Joined struct{ Tag string }

// envelope is the wire form of a message: either a body or a refusal.
type envelope struct {
	Body    any      `json:",omitempty"`
	Refused *refusal `json:",omitempty"`
}

// refusal is the reason that a peer aborts the exchange. Code is an errcode code, or empty.
type refusal struct{ Code, Message string }

// Send writes a message as JSON with a 4-byte big-endian length prefix.
func Send(w io.Writer, message any) error { return write(w, envelope{Body: message}) }

// Refuse sends the peer the reason why the exchange is being aborted. It ignores write errors.
func Refuse(w io.Writer, cause error) {
	r := &refusal{Message: cause.Error()}
	if e, ok := errors.AsType[*errcode.Error](cause); ok {
		r.Code, r.Message = e.Descriptor.Code, e.What
	}
	_ = write(w, envelope{Refused: r}) // the caller already has the more important error
}

func write(w io.Writer, e envelope) error {
	text, err := json.Marshal(e)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...))
	return err
}

// Receive reads the next message into the value that message points to. If the peer sent a refusal,
// Receive returns it as an error, which is a *errcode.Error if the refusal has a known code.
func Receive(r io.Reader, message any) error {
	var header [4]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return err
	}
	n := binary.BigEndian.Uint32(header[:])
	if n > messageBytesMax {
		return fmt.Errorf("join message of %d bytes is too long", n)
	}
	text := make([]byte, n)
	defer clear(text)
	if _, err := io.ReadFull(r, text); err != nil {
		return err
	}
	e := envelope{Body: message}
	if err := json.Unmarshal(text, &e); err != nil {
		return fmt.Errorf("read join message: %w", err)
	}
	if e.Refused == nil {
		return nil
	}
	if descriptor := errcode.ByCode(e.Refused.Code); descriptor != nil {
		return descriptor.Errorf("%.*s", refusalRunesMax, e.Refused.Message)
	}
	return fmt.Errorf("%.*s", refusalRunesMax, e.Refused.Message)
}
