package replication

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// consumerPrefix, with the tag of the other node, is the name of a link in the change feed.
const consumerPrefix = "replication/"

// link sends the changes of a database to one other member of its group.
type link struct {
	set    *Set
	member Member
	stop   context.CancelFunc
	done   chan struct{}
	leaves bool // the other copy is being deleted: it gets nothing, and tombstones stay for it until it has handed over

	mentoring Mentoring // as last seen; only for the goroutine of run

	mu      sync.Mutex // guards what follows
	state   LinkState
	known   changevector.Vector // what the other side has confirmed last
	drained int64               // see drain
	flow    linkFlow
}

// LinkState says how a link is.
type LinkState struct {
	Member
	Connected bool
	Feeding   bool      // this node is the mentor of the other side, which is being filled
	Standby   bool      // another node is, and this one sends nothing meanwhile
	Since     time.Time // when this node began to send to it
	LastWrite time.Time // when it last got something that was written on this node
	Confirmed int64     // up to this etag the other side needs nothing any more
	Durable   int64     // up to this etag it has all that was written here, durably
	Whole     int64     // up to this etag it has all changes, also those of other copies
	Relayed   int64     // up to this etag it needs no change of other replicas from this one
	Relays    bool      // it gets the changes of other replicas from this one without much delay
	Behind    Behind
	HeldBack  int64 // tombstones that stay for it while it is not connected
	Overdue   bool  // it is away for so long that none stay any more
	Err       error // why it does not go on
}

// run keeps the link until ctx ends.
func (l *link) run(ctx context.Context) {
	defer close(l.done)
	feed := l.follow(ctx)
	if feed == nil {
		return
	}
	defer feed.Close()
	l.note(func(s *LinkState) { s.Confirmed = feed.Position() })
	for l.leaves {
		if l.holdBack(ctx, feed); retry.Sleep(ctx, retryLast) != nil {
			return
		}
	}
	said := ""
	for pause := retryFirst; ; pause = nextRetry(pause) {
		began := l.set.o.Now()
		err := l.send(ctx, feed)
		if ctx.Err() != nil {
			return
		}
		l.set.epochs.noteTried(l.member.Replica)
		l.note(func(s *LinkState) { s.Feeding, s.Standby = false, false })
		if errors.Is(err, errMentorChanged) {
			continue
		}
		if l.set.o.Now().Sub(began) > retryLast {
			pause = retryFirst
		}
		if text := err.Error(); text != said {
			said = text
			l.set.o.Logger.Warn("replication interrupted", "db", l.set.o.DB.Name(), "node", l.member.Tag, "err", err)
		}
		feed.Stand(err.Error())
		l.note(func(s *LinkState) { s.Connected, s.Err = false, err })
		l.set.ringConfirmed()
		l.holdBack(ctx, feed)
		var arrival <-chan struct{}
		if away, ok := errors.AsType[*awayError](err); ok {
			arrival = away.arrival
		}
		if !restUntil(ctx, pause, arrival) {
			return
		}
	}
}

// nextRetry returns the pause that follows the given one while an operation keeps failing.
func nextRetry(pause time.Duration) time.Duration {
	return retry.Backoff{Min: retryFirst, Max: retryLast}.Next(pause)
}

// awayError reports that the other node could not be reached.
type awayError struct {
	error
	arrival <-chan struct{} // closed when it can be, since before the attempt
}

// Unwrap returns what the network said.
func (e *awayError) Unwrap() error { return e.error }

// follow registers the link with the change feed, which takes a write: a full disk puts it off. It returns nil when ctx ends.
func (l *link) follow(ctx context.Context) *database.Consumer {
	said := ""
	for pause := retryFirst; ; pause = nextRetry(pause) {
		feed, err := l.set.o.DB.Follow(ctx, consumerPrefix+l.member.Tag)
		if err == nil {
			return feed
		}
		if text := err.Error(); text != said && ctx.Err() == nil {
			said = text
			l.set.o.Logger.Warn("replication cannot begin yet", "db", l.set.o.DB.Name(), "node", l.member.Tag, "err", err)
		}
		l.note(func(s *LinkState) { s.Connected, s.Err = false, err })
		if retry.Sleep(ctx, pause) != nil {
			return nil
		}
	}
}

// restUntil waits for the pause, or until enough is ready. It reports false if ctx ends first.
func restUntil(ctx context.Context, pause time.Duration, enough <-chan struct{}) bool {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-enough:
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

func (l *link) note(change func(*LinkState)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.state)
}

// session is one connection of a link.
type session struct {
	*link
	conn     *wire
	reader   reader
	feed     *database.Consumer
	durable  int64      // up to this etag the other side needs nothing any more
	taken    time.Time  // when the registry was told
	answered chan ack   // capacity: underwayMax
	failed   chan error // capacity 1
	underway int        // batches without an answer
	theirs   changevector.Vector
	claims   <-chan struct{} // Set.claimed, taken before the last batch was read so that no wakeup is lost
	has      []byte          // the answer to the last offer
	news     <-chan struct{} // closed when there is more to tell of destinations
}

// ack says that a batch is durable on the other side.
type ack struct {
	To    bundle.Position
	Known string
	Hold  bool `json:",omitempty"` // another source is sending its backlog: relay nothing for a while

	Has []byte `json:",omitempty"` // alone, in answer to an offer: 1 for each document that is here
}

// send connects, and sends batches until something fails.
func (l *link) send(ctx context.Context, feed *database.Consumer) error {
	db := l.set.o.DB
	arrival := l.set.o.Arrival(l.member.Tag)
	conn, err := l.set.o.Dial(ctx, l.member.Tag, ChangesService)
	if _, refused := errors.AsType[*transport.RefusedError](err); err != nil && !refused {
		return &awayError{err, arrival}
	} else if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // why is in the error
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	wire, there, outdated, err := l.greet(ctx, conn)
	if wire != nil {
		defer wire.wipe()
	}
	if err != nil {
		return err
	}
	theirs, err := parse(there.Known)
	if err != nil {
		return err
	}
	l.resume(feed, there.readFrom.Own)
	l.confirm(theirs)
	s := &session{
		link: l, conn: wire, feed: feed, theirs: theirs, answered: make(chan ack, underwayMax), failed: make(chan error, 1), taken: l.set.o.Now(),
		reader: reader{db: db, outside: &l.set.outside, now: l.set.o.Now, at: there.readFrom, sent: there.Position, ripe: there.readFrom.Relayed, mark: there.readFrom.Relayed},
	}
	s.reader.early = conn.IsEarlyBuild()
	s.reader.feeding, s.reader.offers = there.Feed, there.Partial
	if outdated {
		s.reader.stale = theirs.Latest(db.Store().Owner()).Etag
	}
	l.note(func(s *LinkState) { s.Feeding, s.Standby = there.Feed, false })
	listening := make(chan struct{})
	go func() {
		defer close(listening)
		s.failed <- s.listen()
	}()
	err = s.run(ctx)
	_ = conn.Close() // ends listen
	<-listening
	return err
}

// listen hands on what the other side answers.
func (s *session) listen() error {
	for {
		kind, body, err := s.conn.Receive()
		switch {
		case err != nil:
			return err
		case kind == refuseKind:
			return errors.New(string(body))
		case kind != ackKind:
			return &bundle.ItemError{Why: "an answer of another kind"}
		}
		var a ack
		if err := json.Unmarshal(body, &a); err != nil {
			return err
		}
		s.answered <- a // there is room: there are no more answers than batches
	}
}

func (s *session) run(ctx context.Context) error {
	for {
		if s.underway == underwayMax {
			if err := s.await(ctx, nil); err != nil {
				return err
			}
			continue
		}
		if err := errors.Join(s.register(ctx), s.followMentoring()); err != nil {
			return err
		}
		if s.reader.feeding {
			if err := s.mentor(ctx); err != nil {
				return err
			}
			continue
		}
		s.news = s.set.outside.nextNews()
		s.claims = s.set.claimed()
		s.reader.applied = s.set.appliedTransactions()
		b, ok, err := s.reader.next(s.theirs)
		if err != nil {
			return err
		}
		if !ok {
			if s.underway == 0 { // what it has passed over the other side has, too
				s.durable = min(s.reader.at.Own, s.reader.at.Relayed)
				s.note(func(st *LinkState) { st.Confirmed, st.Relayed, st.Whole = s.reader.at.Own, s.durable, s.reader.whole })
				s.drain(s.reader.at.Own)
			}
			if err := s.idle(ctx); err != nil {
				return err
			}
			continue
		}
		if err := s.sendBatch(&b); err != nil {
			return err
		}
	}
}

func (s *session) sendBatch(b *batch) error {
	if s.underway++; b.hasOwn {
		s.note(func(st *LinkState) { st.LastWrite = s.set.o.Now() })
	}
	s.set.epochs.noteSent(s.member.Replica, b.To)
	if err := s.conn.Send(batchKind, appendBatch(nil, b)); err != nil {
		return s.reason(err)
	}
	return nil
}

// reason prefers what the other side has said to the error that followed from it.
func (s *session) reason(err error) error {
	select {
	case failed := <-s.failed:
		s.failed <- failed
		return failed
	default:
		return err
	}
}

// idle waits for something to do.
func (s *session) idle(ctx context.Context) error {
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	written := make(chan struct{})
	go func() {
		defer close(written)
		_, _ = s.set.o.DB.Await(waiting, s.reader.at.Own) // also its end is a reason to look
	}()
	defer func() { cancel(); <-written }()
	return s.await(ctx, written)
}

// await waits for an answer, a write, or the time to pass something on.
func (s *session) await(ctx context.Context, written <-chan struct{}) error {
	var due <-chan time.Time
	wait, ok := s.reader.ripensIn()
	if s.durable > s.feed.Position() {
		if until := s.taken.Add(takeEvery).Sub(s.set.o.Now()); !ok || until < wait {
			wait, ok = max(0, until), true
		}
	}
	if ok && written != nil {
		timer := time.NewTimer(wait)
		defer timer.Stop()
		due = timer.C
	}
	select {
	case a := <-s.answered:
		return s.take(a)
	case err := <-s.failed:
		s.failed <- err
		return err
	case <-written:
	case <-due:
	case <-s.news:
		s.news = nil
	case <-s.claims: // there may be more that all know
		s.claims = nil
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// take notes how far the other side is.
func (s *session) take(a ack) error {
	s.underway--
	if a.Has != nil {
		s.has = a.Has
		return nil
	}
	known, err := parse(a.Known)
	if err != nil {
		return err
	}
	s.theirs = known
	s.set.epochs.noteAcknowledged(s.member.Replica, a.To)
	if a.Hold {
		s.reader.heldUntil = s.set.o.Now().Add(relayDelay)
	}
	s.durable = min(a.To.Own, a.To.Relayed)
	s.note(func(st *LinkState) { st.Confirmed, st.Relayed = a.To.Own, s.durable })
	s.confirm(known) // last, because it wakes the loads that wait for Confirmed
	return nil
}

// register tells the registry of the change feed how far the other side is, now and then.
func (s *session) register(ctx context.Context) error {
	if now := s.set.o.Now(); s.durable > s.feed.Position() && now.Sub(s.taken) >= takeEvery {
		s.taken = now
		if err := s.feed.Take(ctx, s.durable); !s.set.handsOver() { // An excluded node refuses the write.
			return err
		}
	}
	return nil
}

// ask sends a question as JSON, and reads the answer.
func ask(conn *wire, kind byte, question any, want byte, answer any) error {
	if err := sendJSON(conn, kind, question); err != nil {
		return err
	}
	got, text, err := conn.Receive()
	return decodeAnswer(got, text, err, want, answer)
}

func sendJSON(conn *wire, kind byte, message any) error {
	text, err := json.Marshal(message)
	if err != nil {
		return err
	}
	return conn.Send(kind, text)
}

// decodeAnswer reads what Receive has returned.
func decodeAnswer(got byte, text []byte, err error, want byte, answer any) error {
	switch {
	case err != nil:
		return err
	case got == refuseKind:
		return errors.New(string(text))
	case got != want:
		return &bundle.ItemError{Why: "an answer of another kind"}
	}
	return json.Unmarshal(text, answer)
}
