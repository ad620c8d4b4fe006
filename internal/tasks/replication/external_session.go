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

// exchange is one connection to a database outside the group. One goroutine reads it, and hands each message to the half that it is for: exporter or importer.
type exchange struct {
	terms
	set  *Set
	o    Session
	conn *transport.Conn
	peer *peer
	// rollbacks is the peer's count of rollbacks when the session began.
	rollbacks int

	answers chan answer  // for the exporter. Capacity: answersMax
	work    chan message // for the importer. Capacity: underwayMax
	pieces  chan message // likewise, while it waits for contents
	awaited atomic.Int64 // contents that were asked for, and have not ended
}

type message struct {
	kind byte
	body []byte
}

// answer is all that an importer says.
type answer struct {
	Answered int      // batches and offers of this session that it is done with
	Stored   int64    // up to this etag of the sender it has all, durably
	Safe     int64    // and so has a second replica, if there is any
	IsEmpty  bool     `json:",omitempty"` // in the first answer: it has no documents
	Wants    []string `json:",omitempty"` // contents, by their hashes
	Has      []byte   `json:",omitempty"` // to an offer: 1 for each document that it has
	Mark     string   `json:",omitempty"` // its high-water mark
}

// Exchange runs a session with a database outside the group until the connection fails or ctx ends, and closes conn. Both sides call it, whichever has dialed, on any
// member of their groups. The caller has authenticated the other side, and sees to it that the connection of an encrypted database is encrypted.
//
// Progress is kept in the databases: the caller stores nothing, and two sessions at once do no harm. The error is never nil. It is a *RefusedError if one side has
// refused the other or what it has sent.
func (s *Set) Exchange(ctx context.Context, conn net.Conn, session Session) (err error) {
	x := &exchange{
		set: s, o: session, conn: transport.Over(conn, externalSilence),
		answers: make(chan answer, answersMax), work: make(chan message, underwayMax), pieces: make(chan message),
	}
	hangUp := func() { _ = x.conn.Close() } // why is in the error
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

// greet exchanges hellos. Each side comes to the same verdict by itself.
func (x *exchange) greet() error {
	timer := time.AfterFunc(externalSilence, func() { _ = x.conn.Close() }) // signs of life alone are not enough
	defer timer.Stop()
	mine, err := x.set.helloOf(&x.o)
	if err != nil {
		return err
	}
	said := make(chan error, 1)
	go func() { said <- x.say(openKind, mine) }()
	kind, text, err := x.conn.ReceiveUpto(controlBytesMax)
	if err != nil {
		_ = x.conn.Close() // ends say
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

// run returns the first error of any of its goroutines, after they have ended.
func (x *exchange) run(ctx context.Context) error {
	ctx, fail := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	heard := make(chan struct{})
	running.Go(func() {
		defer close(heard)
		fail(x.listen(ctx))
		for { // closing with unread bytes could take a refusal along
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
		_ = x.conn.Send(refuseKind, []byte(err.Error())) // if it is still there
		<-heard
		timer.Stop()
	}
	_ = x.conn.Close()
	running.Wait()
	return err
}

// isOwnRefusal tells whether an error is for the other side to know. Others may tell of what is not its business.
func isOwnRefusal(err error) bool {
	r, ok := errors.AsType[*RefusedError](err)
	return ok && !r.ByOther
}

// listen never waits for a half that waits for the other side: both directions share the connection.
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

// hand gives up when ctx ends.
func hand[T any](ctx context.Context, to chan<- T, what T) {
	select {
	case to <- what:
	case <-ctx.Done():
	}
}

// count changes the figures of the peer.
func (x *exchange) count(change func(*peer)) {
	x.set.outside.mu.Lock()
	defer x.set.outside.mu.Unlock()
	change(x.peer)
}
