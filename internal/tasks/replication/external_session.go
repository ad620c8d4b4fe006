package replication

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// exchange is a session with a database outside the group. One goroutine reads the connection, and
// dispatches each message to the exporter or the importer.
type exchange struct {
	agreement
	set          *Set
	session      Session
	conn         *transport.Conn
	peer         *peer
	importMemory *sessionMemory
	// rollbacks is peer.Rollbacks at the start of the session. If that count grows later, the
	// progress of this session is obsolete and is not recorded.
	rollbacks int
	// forked is closed when the local replica forks, which repairs it after a rollback (see
	// fork.go). The session must then end, because its hello claims writes that the replica has
	// lost, and the other side would not send them.
	forked <-chan struct{}

	acks            chan externalAck // to the exporter; capacity acksMax
	requests        chan message     // batches and offers for the importer; capacity inFlightMax
	chunks          chan message     // to the importer, while it waits for blobs
	pendingContents atomic.Int64     // blobs that were requested and are not complete yet
}

type message struct {
	kind byte
	body []byte
	head *backpressure.Spool // for a batch, the bytes before body
}

// externalAck is the only message that an importer sends. Answered, Stored and Safe are cumulative,
// so each acknowledgement supersedes the earlier ones.
type externalAck struct {
	Answered int   // number of batches and offers processed in this session
	Stored   int64 // the sender's etag up to which the receiver has stored all changes durably
	Safe     int64 // like Stored, but also on a second replica if there is one
	IsEmpty  bool  `json:",omitempty"` // in the first message only: the receiver has no documents
	// Furthest is set only in the first message. It is the highest Stored that the receiver has
	// reached for the sending replica, through any task; see epochGuard.verifyExternal.
	Furthest int64    `json:",omitempty"`
	Wants    []string `json:",omitempty"` // hashes of the blobs that the receiver requests
	// in response to an offer, one byte per document: 1 if the receiver has it
	Has  []byte `json:",omitempty"`
	Mark string `json:",omitempty"` // the receiver's high-water mark
	// GroupMark holds the last known etag of each replica in the receiver's group; see
	// importer.reportGroupMark. It is always sent alone.
	GroupMark string `json:",omitempty"`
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
		set: s, session: session, conn: transport.Wrap(conn, externalIdleTimeout), forked: s.epochs.nextFork(),
		acks: make(chan externalAck, acksMax), requests: make(chan message, inFlightMax), chunks: make(chan message),
	}
	// An error from Close is ignored, because the session's own error says why it ended.
	closeConn := func() { _ = x.conn.Close() }
	if !s.external.tryRegisterSession() {
		closeConn()
		return s.ctx.Err()
	}
	defer s.external.running.Done()
	defer closeConn()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	defer context.AfterFunc(ctx, closeConn)()
	if err = x.handshake(); err == nil {
		x.peer, err = s.external.startSession(x)
	}
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	if session.OnEstablished != nil {
		session.OnEstablished()
	}
	err = x.run(ctx)
	s.external.endSession(x, cmp.Or(err, ctx.Err()), ctx.Err() != nil)
	return cmp.Or(ctx.Err(), err)
}

// handshake exchanges hello messages. Each side reaches the same result independently.
func (x *exchange) handshake() error {
	// Heartbeats reset the connection's idle timeout, so a separate timer limits the wait for the
	// hello.
	timer := time.AfterFunc(externalIdleTimeout, func() { _ = x.conn.Close() })
	defer timer.Stop()
	local, err := x.set.newHello(&x.session)
	if err != nil {
		return err
	}
	sent := make(chan error, 1)
	go func() { sent <- x.sendJSON(openKind, local) }()
	kind, text, err := x.conn.ReceiveLimited(controlBytesMax)
	if err != nil {
		_ = x.conn.Close() // unblocks sendJSON
	}
	if err := cmp.Or(err, <-sent); err != nil {
		return err
	}
	if kind != openKind {
		text = nil
	}
	x.agreement, err = negotiate(&local, &x.session, text)
	return err
}

func (x *exchange) sendJSON(kind byte, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return x.conn.Send(kind, text)
}

// run runs the session's goroutines, waits for all of them, and returns the first error. If that is
// a refusal by this side, run sends it to the other side before it closes the connection.
func (x *exchange) run(ctx context.Context) error {
	ctx, fail := context.WithCancelCause(ctx)
	x.importMemory = x.set.newSessionMemory("incoming external replication")
	defer x.importMemory.close()
	var wg sync.WaitGroup
	readDone := make(chan struct{})
	wg.Go(func() {
		defer close(readDone)
		fail(x.readLoop(ctx))
		for { // Keep reading: closing with unread data could discard our refusal before the other side gets it.
			if _, _, err := x.conn.ReceiveTo(io.Discard, transport.MessageBytesMax); err != nil || !isLocalRefusal(context.Cause(ctx)) {
				return
			}
		}
	})
	if x.outFlow != nil {
		wg.Go(func() { fail(newExporter(x).run(ctx)) })
	}
	if x.inFlow != nil {
		wg.Go(func() { fail(newImporter(x).run(ctx)) })
	}
	select {
	case <-ctx.Done():
	case <-x.forked:
		fail(errForked)
	}
	err := context.Cause(ctx)
	if isLocalRefusal(err) {
		timer := time.AfterFunc(refusalLinger, func() { _ = x.conn.Close() })
		_ = x.conn.Send(refuseKind, []byte(err.Error())) // best effort
		<-readDone
		timer.Stop()
	}
	_ = x.conn.Close()
	wg.Wait()
	for len(x.requests) > 0 {
		(<-x.requests).head.Reset()
	}
	return err
}

// isLocalRefusal reports whether err is a refusal by this side. Only those errors are sent to the
// other side, because others could reveal internal details.
func isLocalRefusal(err error) bool {
	r, ok := errors.AsType[*RefusedError](err)
	return ok && !r.Remote
}

// readLoop reads and dispatches messages. Both directions share the connection, so readLoop must
// never block on the exporter or the importer while that half is itself waiting for the other side.
// The channels acks and requests are therefore large enough for all messages that the protocol
// allows to be outstanding, and chunks are accepted only while the importer is waiting for them.
func (x *exchange) readLoop(ctx context.Context) error {
	limit := controlBytesMax
	if x.inFlow != nil {
		limit = transport.MessageBytesMax
	}
	head := x.importMemory.newSpool()
	defer func() { head.Reset() }()
	for ctx.Err() == nil {
		kind, body, err := x.receive(head, limit)
		switch {
		case err != nil:
			return err
		case kind == refuseKind:
			return &RefusedError{Reason: sanitize(string(body)), Remote: true}
		case kind == ackKind && x.outFlow != nil:
			var a externalAck
			if json.Unmarshal(body, &a) != nil {
				return refusedf("an acknowledgment cannot be read")
			}
			if a.GroupMark != "" {
				x.recordGroupMark(a.GroupMark)
			} else {
				sendOrDone(ctx, x.acks, a)
			}
		case (kind == batchKind || kind == offerKind) && x.inFlow != nil:
			select {
			case x.requests <- message{kind: kind, body: bytes.Clone(body), head: head}:
				head = x.importMemory.newSpool()
			default:
				return refusedf("more than %d batches were sent without an acknowledgment", inFlightMax)
			}
		case (kind == chunkKind || kind == contentEndKind || kind == contentMissingKind) && x.pendingContents.Load() > 0:
			if kind != chunkKind {
				x.pendingContents.Add(-1)
			}
			sendOrDone(ctx, x.chunks, message{kind: kind, body: bytes.Clone(body)})
		default:
			return refusedf("a message of kind %d was not expected", kind)
		}
	}
	return ctx.Err()
}

// receive returns the next message. The start of a batch remains in head.
func (x *exchange) receive(head *backpressure.Spool, bytesMax int) (kind byte, body []byte, err error) {
	kind, body, err = x.conn.ReceiveTo(head, bytesMax)
	if err != nil || kind == batchKind {
		return kind, body, err
	}
	defer head.Reset()
	if n := head.Size() + int64(len(body)); n > controlBytesMax {
		return 0, nil, refusedf("a message of %d bytes is too long", n)
	}
	body, err = joinMessage(head, body)
	return kind, body, err
}

// sendOrDone sends v on a channel, or gives up when ctx is canceled.
func sendOrDone[T any](ctx context.Context, ch chan<- T, v T) {
	select {
	case ch <- v:
	case <-ctx.Done():
	}
}

// updatePeer calls change with the session's peer, while holding the lock that guards it.
func (x *exchange) updatePeer(change func(*peer)) {
	x.set.external.mu.Lock()
	defer x.set.external.mu.Unlock()
	change(x.peer)
}
