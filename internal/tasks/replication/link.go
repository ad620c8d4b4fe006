package replication

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// consumerPrefix, followed by the other node's tag, names a link's change feed consumer.
const consumerPrefix = "replication/"

// link sends the changes of a database to one other member of its group.
type link struct {
	set    *Set
	member Member
	stop   context.CancelFunc
	done   chan struct{}
	// isLeaving is true if the other replica is being deleted. It is sent nothing, but tombstones
	// are retained until it has handed over its writes.
	isLeaving bool

	mentoring Mentoring // as last seen; owned by the run goroutine

	mu          sync.Mutex // guards the fields below
	state       LinkState
	known       changevector.Vector // the receiver's known vector from its last acknowledgement
	drainedEtag int64               // see markDrained
	throttle    linkThrottle
}

// LinkState is the status of the link to one other replica, the receiver. Its etags refer to the
// local replica.
//
// AcknowledgedEtag and DurableEtag both describe this replica's own writes. AcknowledgedEtag is the
// position in the change feed that the receiver has acknowledged, and advances with every batch.
// DurableEtag comes from the receiver's known vector, which advances only with a batch that reaches
// the end of the feed: a row that is written again moves to that end, so until then an earlier
// write may still be missing. The receiver is said to have confirmed the writes up to DurableEtag.
type LinkState struct {
	Member
	Connected        bool
	Feeding          bool      // this node is the receiver's mentor, and is catching it up
	Standby          bool      // another node is the mentor, so this one sends nothing
	Since            time.Time // when this node started replicating to the receiver
	LastWrite        time.Time // when the receiver was last sent a write made on this node
	AcknowledgedEtag int64     // the receiver needs no more local writes up to this etag
	DurableEtag      int64     // the receiver durably has all local writes up to this etag
	CaughtUpTo       int64     // the receiver has all changes up to this etag, including those of other replicas
	RelayedEtag      int64     // the receiver needs no relayed changes from this node up to this etag
	IsRelaying       bool      // this node relays the changes of other replicas without much delay
	// the changes after AcknowledgedEtag
	Lag                Lag
	HeldTombstones     int64 // tombstones retained for the receiver while it is disconnected
	OverTombstoneLimit bool  // the receiver has been offline for so long that no tombstones are retained for it
	Err                error // why replication is interrupted
}

// run runs sessions, reconnecting with backoff, until ctx is canceled.
func (l *link) run(ctx context.Context) {
	defer close(l.done)
	consumer := l.openConsumer(ctx)
	if consumer == nil {
		return
	}
	defer consumer.Close()
	l.updateState(func(s *LinkState) { s.AcknowledgedEtag = consumer.Position() })
	for l.isLeaving {
		if l.checkRetention(ctx, consumer); retry.Sleep(ctx, backoffMax) != nil {
			return
		}
	}
	lastError := ""
	for backoff := backoffMin; ; backoff = nextBackoff(backoff) {
		start := l.set.opts.Now()
		err := l.runSession(ctx, consumer)
		if ctx.Err() != nil {
			return
		}
		l.set.epochs.recordAttempt(l.member.ReplicaID)
		l.updateState(func(s *LinkState) { s.Feeding, s.Standby = false, false })
		if errors.Is(err, errMentorChanged) {
			continue
		}
		if l.set.opts.Now().Sub(start) > backoffMax {
			backoff = backoffMin
		}
		if text := err.Error(); text != lastError {
			lastError = text
			l.set.opts.Logger.Warn("replication interrupted", "db", l.set.opts.DB.Name(), "node", l.member.Tag, "err", err)
		}
		consumer.SetStallReason(err.Error())
		l.updateState(func(s *LinkState) { s.Connected, s.Err = false, err })
		l.set.notifyConfirmed()
		l.checkRetention(ctx, consumer)
		var reachable <-chan struct{}
		if unreachable, ok := errors.AsType[*unreachableError](err); ok {
			reachable = unreachable.reachable
		}
		if !sleepOrWake(ctx, backoff, reachable) {
			return
		}
	}
}

// nextBackoff returns the pause that follows the given one while an operation keeps failing.
func nextBackoff(pause time.Duration) time.Duration {
	return retry.Backoff{Min: backoffMin, Max: backoffMax}.Next(pause)
}

// unreachableError reports that the other node could not be reached.
type unreachableError struct {
	error
	// closed when the node is reachable; obtained before the attempt, so no event is missed
	reachable <-chan struct{}
}

func (e *unreachableError) Unwrap() error { return e.error }

// openConsumer registers the link as a change feed consumer. That takes a write, so it retries, for
// example while the disk is full. It returns nil if ctx is canceled.
func (l *link) openConsumer(ctx context.Context) *database.Consumer {
	lastError := ""
	for backoff := backoffMin; ; backoff = nextBackoff(backoff) {
		consumer, err := l.set.opts.DB.OpenConsumer(ctx, consumerPrefix+l.member.Tag)
		if err == nil {
			return consumer
		}
		if text := err.Error(); text != lastError && ctx.Err() == nil {
			lastError = text
			l.set.opts.Logger.Warn("failed to start replication", "db", l.set.opts.DB.Name(), "node", l.member.Tag, "err", err)
		}
		l.updateState(func(s *LinkState) { s.Connected, s.Err = false, err })
		if retry.Sleep(ctx, backoff) != nil {
			return nil
		}
	}
}

// sleepOrWake sleeps for the pause, or until wake is ready. It reports false if ctx ends first.
func sleepOrWake(ctx context.Context, pause time.Duration, wake <-chan struct{}) bool {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-wake:
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

func (l *link) updateState(change func(*LinkState)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.state)
}

// session is one connection of a link.
type session struct {
	*link
	conn            *sealedConn
	reader          reader
	memory          *sessionMemory
	spans           sentSpans
	consumer        *database.Consumer
	deliveredEtag   int64      // the receiver needs no more changes up to this etag, neither local nor relayed ones
	ackedConsumerAt time.Time  // when the consumer was last advanced
	acks            chan ack   // capacity inFlightMax
	readErr         chan error // capacity 1
	inFlight        int        // unacknowledged batches and offers
	// peerKnown is the receiver's known vector, from the handshake or its last acknowledgement.
	peerKnown changevector.Vector
	// knownChanged comes from Set.nextKnownChange. It is obtained before a batch is read, so that
	// no wakeup is lost.
	knownChanged     <-chan struct{}
	offerResponse    []byte          // the response to the last offer
	recordsPublished <-chan struct{} // closed when there are new destination records to send

	sentLocalWrites bool // a batch has had writes of this node since the session was last idle
}

// ack reports that the receiver has stored a batch durably. To repeats the batch's end position,
// and Known is the receiver's known vector after the batch.
type ack struct {
	To    bundle.Position
	Known string
	// another source is sending its backlog, so relay nothing for relayDelay; see backlogDetector
	Hold bool `json:",omitempty"`

	// Has is the only field in the response to an offer: 1 for each document that the receiver has.
	Has []byte `json:",omitempty"`
}

// runSession connects, and sends batches until an error occurs.
func (l *link) runSession(ctx context.Context, consumer *database.Consumer) error {
	db := l.set.opts.DB
	reachable := l.set.opts.Reachable(l.member.Tag)
	conn, err := l.set.opts.Dial(ctx, l.member.Tag, ChangesService)
	if _, refused := errors.AsType[*transport.RefusedError](err); err != nil && !refused {
		return &unreachableError{err, reachable}
	} else if err != nil {
		return err
	}
	// An error from Close is ignored, because the session's own error says why it ended.
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	sealed, response, missedDeletes, err := l.handshake(ctx, conn)
	if sealed != nil {
		defer sealed.wipe()
	}
	if err != nil {
		return err
	}
	peerKnown, err := parseVector(response.Known)
	if err != nil {
		return err
	}
	l.markConnected(consumer, response.readFrom.Own)
	l.confirm(peerKnown)
	s := &session{
		link: l, conn: sealed, consumer: consumer, peerKnown: peerKnown, acks: make(chan ack, inFlightMax),
		readErr: make(chan error, 1),
		reader: reader{
			db: db, external: &l.set.external, now: l.set.opts.Now, readPos: response.readFrom, sentPos: response.Position,
			relayUpTo: response.readFrom.Relayed, nextRelayUpTo: response.readFrom.Relayed,
		},
	}
	s.spans = sentSpans{peer: l.member.Tag, peerTraces: response.Traces}
	defer s.spans.abort()
	s.memory = l.set.newSessionMemory("replication to " + l.member.Tag)
	defer s.memory.close()
	s.reader.bodyTx.Reserve = s.memory.reserveBody
	s.reader.refillState = l.set.opts.RefillState
	if s.reader.skipsDamage = l.set.skipsDamage.Load(); s.reader.skipsDamage {
		l.set.hasSkipped.Store(true)
	}
	s.reader.refillsReceiver = response.AwaitsRefill
	s.reader.isOldBuild = conn.IsEarlyBuild()
	s.reader.feeding, s.reader.sendsOffers = response.Feed, response.Partial
	if missedDeletes {
		s.reader.staleUpTo = peerKnown.Latest(db.Store().LastWriter()).Etag
	}
	l.updateState(func(s *LinkState) { s.Feeding, s.Standby = response.Feed, false })
	readDone := make(chan struct{})
	go func() {
		defer close(readDone)
		s.readErr <- s.readLoop()
	}()
	err = s.run(ctx)
	_ = conn.Close() // stops readLoop
	<-readDone
	return err
}

// readLoop forwards the receiver's acknowledgements to s.acks.
func (s *session) readLoop() error {
	for {
		kind, body, err := s.conn.Receive()
		switch {
		case err != nil:
			return err
		case kind == refuseKind:
			return errors.New(string(body))
		case kind != ackKind:
			return bundle.InvalidItem("unexpected response kind")
		}
		var a ack
		if err := json.Unmarshal(body, &a); err != nil {
			return err
		}
		s.acks <- a // never blocks, because there are no more acknowledgements than batches in flight
	}
}

// run sends batches until an error occurs, with at most inFlightMax of them unacknowledged. While
// this node is the receiver's mentor, it leaves the sending to feedStep.
func (s *session) run(ctx context.Context) error {
	for {
		// In a strict database, each acknowledgement shows which changes the log has delivered, so
		// waiting for it keeps the next batch small.
		isStrict := s.set.opts.DB.IsStrict() && !s.reader.feeding
		if s.inFlight == inFlightMax || isStrict && s.inFlight > 0 {
			if err := s.await(ctx, nil); err != nil {
				return err
			}
			continue
		}
		if err := errors.Join(s.advanceConsumer(ctx), s.checkMentoring()); err != nil {
			return err
		}
		if s.reader.feeding {
			if err := s.feedStep(ctx); err != nil {
				return err
			}
			continue
		}
		if isStrict {
			polled, err := s.poll(ctx)
			if err != nil {
				return err
			}
			if polled {
				continue
			}
		}
		s.recordsPublished = s.set.external.nextPublish()
		s.knownChanged = s.set.nextKnownChange()
		s.reader.appliedTxVector = s.set.appliedTransactions()
		b, ok, err := s.nextBatch(ctx)
		if err != nil {
			return err
		}
		if !ok {
			// Nothing is left to send and all batches are acknowledged, so the receiver's progress
			// extends over the changes that the reader has skipped since the last batch.
			if s.inFlight == 0 {
				s.deliveredEtag = min(s.reader.readPos.Own, s.reader.readPos.Relayed)
				s.updateState(func(st *LinkState) {
					st.AcknowledgedEtag, st.RelayedEtag, st.CaughtUpTo = s.reader.readPos.Own, s.deliveredEtag, s.reader.caughtUpTo
				})
				s.markDrained(s.reader.readPos.Own)
			}
			if err := s.idle(ctx); err != nil {
				return err
			}
			if isStrict && !s.sentLocalWrites {
				s.pause(ctx, strictScanDelay)
			}
			s.sentLocalWrites = false
			continue
		}
		if err := s.sendBatch(ctx, &b); err != nil {
			return err
		}
	}
}

// nextBatch is reader.next with the memory for large documents. If it has to wait, it reads the whole
// batch again, because ending the batch early could split a transaction.
func (s *session) nextBatch(ctx context.Context) (b batch, ok bool, err error) {
	for {
		before := s.reader
		b, ok, err = s.reader.next(s.peerKnown)
		if !ok {
			s.memory.work.Release()
		}
		if !errors.Is(err, backpressure.ErrNoRoom) {
			return b, ok, err
		}
		s.reader = before
		if err := s.memory.work.Wait(ctx); err != nil {
			return batch{}, false, err
		}
	}
}

// awaitEarlierBatches waits until only the batch that is being sent is unacknowledged. The receiver
// reads nothing while it stores a batch or waits for memory, which could make a long write time out.
func (s *session) awaitEarlierBatches(ctx context.Context) error {
	for s.inFlight > 1 {
		if err := s.await(ctx, nil); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) sendBatch(ctx context.Context, b *batch) error {
	if s.inFlight++; b.hasLocalWrites {
		s.sentLocalWrites = true
		s.updateState(func(st *LinkState) { st.LastWrite = s.set.opts.Now() })
	}
	s.spans.add(b)
	s.set.epochs.recordSent(s.member.Tag, b.To)
	memory.CollectBefore(int64(len(b.items)))
	message := appendBatch(nil, b)
	b.items = nil
	if cap(s.reader.buffer) >= spooledBytesMin {
		s.reader.buffer = nil
	}
	awaitReceiver := func() error { return s.awaitEarlierBatches(ctx) }
	if err := s.memory.send(s.conn.Conn, s.conn.seal(batchKind, message), awaitReceiver); err != nil {
		return s.preferRemoteError(err)
	}
	return nil
}

// pause waits for d, or until ctx ends.
func (s *session) pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// preferRemoteError returns the error from readLoop if there is one, since a failed send is usually
// its consequence. Otherwise it returns err.
func (s *session) preferRemoteError(err error) error {
	select {
	case readErr := <-s.readErr:
		s.readErr <- readErr
		return readErr
	default:
		return err
	}
}

// idle blocks until there may be something to send.
func (s *session) idle(ctx context.Context) error {
	waitCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	written := make(chan struct{})
	go func() {
		defer close(written)
		_, _ = s.set.opts.DB.Await(waitCtx, s.reader.readPos.Own) // an error also ends the wait
	}()
	defer func() { cancel(); <-written }()
	return s.await(ctx, written)
}

// await waits for an acknowledgement, a connection error, or a change of the destination records or
// change vectors that batch headers carry. If the written channel is not nil, it also returns when
// that channel is closed, and when it is time to relay changes or advance the consumer.
func (s *session) await(ctx context.Context, written <-chan struct{}) error {
	var due <-chan time.Time
	wait, ok := s.reader.timeUntilRelay()
	if s.deliveredEtag > s.consumer.Position() {
		if until := s.ackedConsumerAt.Add(consumerAckInterval).Sub(s.set.opts.Now()); !ok || until < wait {
			wait, ok = max(0, until), true
		}
	}
	if ok && written != nil {
		timer := time.NewTimer(wait)
		defer timer.Stop()
		due = timer.C
	}
	select {
	case a := <-s.acks:
		return s.handleAck(a)
	case err := <-s.readErr:
		s.readErr <- err
		return err
	case <-written:
	case <-due:
	case <-s.recordsPublished:
		s.recordsPublished = nil
	case <-s.knownChanged: // the settled vector may have advanced
		s.knownChanged = nil
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// handleAck records the receiver's progress.
func (s *session) handleAck(a ack) error {
	s.inFlight--
	if a.Has != nil {
		s.offerResponse = a.Has
		return nil
	}
	known, err := parseVector(a.Known)
	if err != nil {
		return err
	}
	s.peerKnown = known
	s.spans.acknowledge(1)
	s.set.epochs.recordAcknowledged(s.member.Tag, a.To)
	if a.Hold {
		s.reader.relayPausedUntil = s.set.opts.Now().Add(relayDelay)
	}
	s.deliveredEtag = min(a.To.Own, a.To.Relayed)
	s.updateState(func(st *LinkState) { st.AcknowledgedEtag, st.RelayedEtag = a.To.Own, s.deliveredEtag })
	// Do this last, because it wakes the bulk loads that wait for LinkState.AcknowledgedEtag to
	// advance.
	s.confirm(known)
	return nil
}

// advanceConsumer saves the receiver's position in the link's change feed consumer, at most once
// per consumerAckInterval. The database retains the tombstones after the saved position. The first
// progress of a session is saved at once, because a flapping link never lasts for the interval.
func (s *session) advanceConsumer(ctx context.Context) error {
	if now := s.set.opts.Now(); s.deliveredEtag > s.consumer.Position() && now.Sub(s.ackedConsumerAt) >= consumerAckInterval {
		s.ackedConsumerAt = now
		// A replica that is handing over ignores the error: a node that is excluded from the
		// cluster rejects this write, but must keep sending.
		if err := s.consumer.Acknowledge(ctx, s.deliveredEtag); !s.set.handsOver() {
			return err
		}
	}
	return nil
}

// roundTrip sends a JSON request, and decodes a response of the kind wantKind.
func roundTrip(conn *sealedConn, kind byte, request any, wantKind byte, response any) error {
	if err := sendJSON(conn, kind, request); err != nil {
		return err
	}
	gotKind, text, err := conn.Receive()
	return decodeResponse(gotKind, text, err, wantKind, response)
}

func sendJSON(conn *sealedConn, kind byte, message any) error {
	text, err := json.Marshal(message)
	if err != nil {
		return err
	}
	return conn.Send(kind, text)
}

// decodeResponse decodes the results of Receive into response. It turns a refusal or a message of a
// kind other than wantKind into an error.
func decodeResponse(gotKind byte, text []byte, err error, wantKind byte, response any) error {
	switch {
	case err != nil:
		return err
	case gotKind == refuseKind:
		return errors.New(string(text))
	case gotKind != wantKind:
		return bundle.InvalidItem("unexpected response kind")
	}
	return json.Unmarshal(text, response)
}
