package replication

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// exchange is a session with a database outside the group. One goroutine reads the connection, and
// dispatches each message to the exporter or the importer.
type exchange struct {
	terms
	set  *Set
	o    Session
	conn *transport.Conn
	peer *peer
	// rollbacks is the peer's rollback count at the start of the session.
	rollbacks int

	answers chan answer  // to the exporter; capacity acksMax
	work    chan message // batches and offers for the importer; capacity inFlightMax
	pieces  chan message // to the importer, while it waits for contents
	awaited atomic.Int64 // contents that were requested and are not complete yet
}

type message struct {
	kind byte
	body []byte
}

// externalAck is the only message that an importer sends. Its values are cumulative.
type answer struct {
	Answered int      // number of batches and offers processed in this session
	Stored   int64    // the sender's etag up to which the receiver has stored all changes durably
	Safe     int64    // like Stored, but also on a second replica if there is one
	IsEmpty  bool     `json:",omitempty"` // in the first message only: the receiver has no documents
	Wants    []string `json:",omitempty"` // hashes of the contents that the receiver requests
	Has      []byte   `json:",omitempty"` // in response to an offer: 1 for each document that the receiver has
	Mark     string   `json:",omitempty"` // the receiver's high-water mark
}

// Exchange runs a session with a database outside the group until the connection fails or ctx is
// canceled, and then closes conn. Both sides call it, regardless of which one dialed, on any member
// of their groups. The caller must have authenticated the other side, and must ensure that the
// connection of an encrypted database is encrypted.
//
// Progress is stored in the databases, so the caller need not store anything, and concurrent
// sessions are harmless. Exchange always returns an error. It is a *RefusedError if one side
// rejected the other side or its data.
func (s *Set) Exchange(ctx context.Context, conn net.Conn, session Session) (err error) {
	x := &exchange{
		set: s, o: session, conn: transport.Over(conn, externalSilence),
		answers: make(chan answer, answersMax), work: make(chan message, underwayMax), pieces: make(chan message),
	}
	hangUp := func() { _ = x.conn.Close() } // the session's error gives the cause
	if !s.outside.begin() {
		hangUp()
		return s.ctx.Err()
	}
	defer s.outside.running.Done()
	defer hangUp()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	defer context.AfterFunc(ctx, hangUp)()
	if err = x.greet(); err == nil {
		x.peer, err = s.outside.enter(x)
	}
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	if session.Established != nil {
		session.Established()
	}
	err = x.run(ctx)
	s.outside.leave(x, cmp.Or(err, ctx.Err()), ctx.Err() != nil)
	return cmp.Or(ctx.Err(), err)
}

// handshake exchanges hello messages. Each side reaches the same result independently.
func (x *exchange) greet() error {
	// heartbeats alone must not keep the handshake alive
	timer := time.AfterFunc(externalSilence, func() { _ = x.conn.Close() })
	defer timer.Stop()
	mine, err := x.set.helloOf(&x.o)
	if err != nil {
		return err
	}
	said := make(chan error, 1)
	go func() { said <- x.say(openKind, mine) }()
	kind, text, err := x.conn.ReceiveUpto(controlBytesMax)
	if err != nil {
		_ = x.conn.Close() // unblocks sendJSON
	}
	if err := cmp.Or(err, <-said); err != nil {
		return err
	}
	if kind != openKind {
		text = nil
	}
	x.terms, err = agree(&mine, &x.o, text)
	return err
}

func (x *exchange) say(kind byte, what any) error {
	text, err := json.Marshal(what)
	if err != nil {
		return err
	}
	return x.conn.Send(kind, text)
}

// run runs the session's goroutines, waits for all of them, and returns the first error.
func (x *exchange) run(ctx context.Context) error {
	ctx, fail := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	heard := make(chan struct{})
	running.Go(func() {
		defer close(heard)
		fail(x.listen(ctx))
		for { // Keep reading: closing with unread data could discard our refusal before the other side gets it.
			if _, _, err := x.conn.ReceiveUpto(transport.MessageBytesMax); err != nil || !isOwnRefusal(context.Cause(ctx)) {
				return
			}
		}
	})
	if x.out != nil {
		running.Go(func() { fail(newExporter(x).run(ctx)) })
	}
	if x.in != nil {
		running.Go(func() { fail(newImporter(x).run(ctx)) })
	}
	<-ctx.Done()
	err := context.Cause(ctx)
	if isOwnRefusal(err) {
		timer := time.AfterFunc(refusalLinger, func() { _ = x.conn.Close() })
		_ = x.conn.Send(refuseKind, []byte(err.Error())) // best effort
		<-heard
		timer.Stop()
	}
	_ = x.conn.Close()
	running.Wait()
	return err
}

// isLocalRefusal reports whether err is a refusal by this side. Only those errors are sent to the
// other side, because others could reveal internal details.
func isOwnRefusal(err error) bool {
	r, ok := errors.AsType[*RefusedError](err)
	return ok && !r.ByOther
}

// readLoop reads and dispatches messages. Both directions share the connection, so it must never
// block on a half that is itself waiting for the other side.
func (x *exchange) listen(ctx context.Context) error {
	limit := controlBytesMax
	if x.in != nil {
		limit = transport.MessageBytesMax
	}
	for ctx.Err() == nil {
		kind, body, err := x.conn.ReceiveUpto(limit)
		switch {
		case err != nil:
			return err
		case kind != batchKind && len(body) > controlBytesMax:
			return refused("a message of %d bytes is too long", len(body))
		case kind == refuseKind:
			return &RefusedError{Why: printable(string(body)), ByOther: true}
		case kind == ackKind && x.out != nil:
			var a answer
			if json.Unmarshal(body, &a) != nil {
				return refused("an answer cannot be read")
			}
			hand(ctx, x.answers, a)
		case (kind == batchKind || kind == offerKind) && x.in != nil:
			select {
			case x.work <- message{kind, bytes.Clone(body)}:
			default:
				return refused("more than %d batches were sent without an answer", underwayMax)
			}
		case (kind == pieceKind || kind == endKind || kind == goneKind) && x.awaited.Load() > 0:
			if kind != pieceKind {
				x.awaited.Add(-1)
			}
			hand(ctx, x.pieces, message{kind, bytes.Clone(body)})
		default:
			return refused("a message of kind %d was not expected", kind)
		}
	}
	return ctx.Err()
}

// sendOrDone sends v on a channel, or gives up when ctx is canceled.
func hand[T any](ctx context.Context, to chan<- T, what T) {
	select {
	case to <- what:
	case <-ctx.Done():
	}
}

// updatePeer calls change with the session's peer, while holding the lock that guards it.
func (x *exchange) count(change func(*peer)) {
	x.set.outside.mu.Lock()
	defer x.set.outside.mu.Unlock()
	change(x.peer)
}
