package join

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/server/mistake"
)

// Protocol is the ALPN name of the exchange.
const Protocol = "rookery-join/1"

const (
	// messageBytesMax bounds what a stranger may send.
	messageBytesMax = 64 << 10
	// refusalRunesMax bounds what a stranger gets into the log.
	refusalRunesMax = 500
)

// Hello is what a member says first. Certificates are DER.
type Hello struct {
	Authorities [][]byte // also retired ones, which tokens may name
	Now         time.Time
}

// Request asks to be let in. The key of the node is that of its TLS certificate.
type Request struct {
	Token    string
	Instance string
	URL      string   // of its HTTP API
	Address  string   // where other nodes connect to it
	Hosts    []string // for its certificate
}

// Admitted has what a node needs to talk to the others.
type Admitted struct {
	Chain       [][]byte // its own certificate first
	Authorities [][]byte // that it is to trust
	ClusterKey  []byte
}

// Ready says that the node has stored what it got.
type Ready struct{}

// Joined ends the exchange.
type Joined struct{ Tag string }

type envelope struct {
	Body    any      `json:",omitempty"`
	Refused *refusal `json:",omitempty"`
}

type refusal struct{ Code, Message string }

// Send writes a message.
func Send(w io.Writer, message any) error { return write(w, envelope{Body: message}) }

// Refuse tells the other side why the exchange ends, if it still listens.
func Refuse(w io.Writer, why error) {
	r := &refusal{Message: why.Error()}
	if e, ok := errors.AsType[*mistake.Error](why); ok {
		r.Code, r.Message = e.Mistake.Code, e.What
	}
	_ = write(w, envelope{Refused: r}) // the caller has the reason
}

func write(w io.Writer, e envelope) error {
	text, err := json.Marshal(e)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...))
	return err
}

// Receive reads the next message into what message points to. A refusal is returned as the error that it was, as far as that is a mistake.
func Receive(r io.Reader, message any) error {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return err
	}
	n := binary.BigEndian.Uint32(head[:])
	if n > messageBytesMax {
		return fmt.Errorf("a message of %d bytes is too long for joining", n)
	}
	text := make([]byte, n)
	defer clear(text)
	if _, err := io.ReadFull(r, text); err != nil {
		return err
	}
	e := envelope{Body: message}
	if err := json.Unmarshal(text, &e); err != nil {
		return fmt.Errorf("read a message for joining: %w", err)
	}
	if e.Refused == nil {
		return nil
	}
	if m := mistake.ByCode(e.Refused.Code); m != nil {
		return m.Errorf("%.*s", refusalRunesMax, e.Refused.Message)
	}
	return fmt.Errorf("%.*s", refusalRunesMax, e.Refused.Message)
}
