package replication

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Tombstones stay for a copy that is away, but not without a bound. Beyond it, the others agree on what is settled without that copy, and forget. When it comes back, it sees by what is settled that it lacks
// deletes that nobody can tell any more. Then it hears which documents there are, before anything else, and deletes those that all others have known and that are gone. docs/adr/0054 says why so.

// standing is what a copy knows.
type standing struct{ known, settled changevector.Vector }

func standingOf(tx *storage.ReadTx, store *bundle.Store) (s standing, err error) {
	if s.known, err = store.Known(tx); err == nil {
		s.settled, err = store.Settled(tx)
	}
	return s, err
}

// isBehind tells whether others may have forgotten deletes that this copy has not seen. theirs is what is settled among them. A copy without anything has nothing to lose.
func (s *standing) isBehind(theirs changevector.Vector) bool {
	return len(s.known) > 0 && !docstore.Contains(changevector.Merge(s.known, s.settled), theirs)
}

// errBehind ends a session in which this copy would send, or take, what it cannot judge.
var errBehind = errors.New("this replica was away for so long that it has to be compared with the others first")

// errCounted ends the sessions of other sources: what they have on their way may be what was deleted meanwhile. They begin again, and see whether they are behind themselves.
var errCounted = errors.New("this replica was compared with another one")

// checkBehind fails when this copy must hear which documents there are before it goes on.
func (s *Set) checkBehind(theirs changevector.Vector) error {
	if len(theirs) == 0 {
		return nil
	}
	return s.o.DB.View(func(tx *storage.ReadTx) error {
		here, err := standingOf(tx, s.o.DB.Store())
		if err == nil && here.isBehind(theirs) {
			err = errBehind
		}
		return err
	})
}

// greet begins a session, and tells the other side which documents there are, if it asks. outdated says that this copy has missed deletes, and goes on all the same, as it hands over.
func (l *link) greet(ctx context.Context, clear *transport.Conn) (conn *wire, there accept, outdated bool, err error) {
	db := l.set.o.DB
	var here standing
	if err := db.View(func(tx *storage.ReadTx) (err error) { here, err = standingOf(tx, db.Store()); return err }); err != nil {
		return nil, there, false, err
	}
	open := Open{Database: db.Name(), GroupID: db.GroupID(), Replica: db.ID(), Tag: l.set.o.Tag, Nonce: l.set.drawNonce(), bid: l.bid(0)}
	open.Settled = changevector.Least(here.known, here.settled).String() // of what is still on its way here, this copy cannot tell whether it is there
	open.Received = here.known.Latest(l.member.Tag, l.member.Replica).Etag
	text, err := json.Marshal(open)
	if err != nil {
		return nil, there, false, err
	}
	if err := clear.Send(openKind, text); err != nil {
		return nil, there, false, err
	}
	conn = l.set.wrap(clear, asking, answering, open.Nonce)
	if err := l.awaitAccept(ctx, conn, &there); err != nil {
		return conn, there, false, err
	}
	conn.session += there.Nonce
	known, err := parse(there.Known)
	if err != nil {
		return conn, there, false, err
	}
	if there.readFrom, err = l.set.epochs.verify(l.member, &there, known); err != nil {
		return conn, there, false, err
	}
	l.set.epochs.noteTried(l.member.Replica)
	if err := l.set.epochs.runFork(ctx); err != nil {
		return conn, there, false, err
	}
	if there.Census {
		if err := l.tellCensus(conn); err != nil {
			return conn, there, false, err
		}
	}
	theirs, err := parse(there.Settled)
	if err != nil {
		return conn, there, false, err
	}
	// Nobody sends a census to a copy that leaves, and it needs none: a census deletes what is settled, which the other side knows, and so is not sent.
	if err = l.set.checkBehind(theirs); errors.Is(err, errBehind) && l.set.handsOver() {
		return conn, there, true, nil
	}
	return conn, there, false, err
}

// tellCensus sends the ids of all documents, part by part.
func (l *link) tellCensus(conn *wire) error {
	l.set.o.Logger.Info("a replica was away for too long: comparing documents", "db", l.set.o.DB.Name(), "node", l.member.Tag)
	for part := (bundle.Census{}); ; part.After = part.Upto {
		err := l.set.o.DB.View(func(tx *storage.ReadTx) error {
			ids, more, err := l.set.o.DB.Store().IDs(tx, part.After, censusMax)
			if part.IDs, part.Upto = ids, ""; more {
				part.Upto = ids[len(ids)-1]
			}
			if err != nil {
				return err
			}
			part.Vectors, err = l.set.o.DB.Store().VectorsOf(tx, ids)
			return err
		})
		if err != nil {
			return err
		}
		if err := l.sendCensusPart(conn, part); err != nil || part.Upto == "" {
			return err
		}
	}
}

// takeCensus hears which documents the source has, and deletes those that are gone.
func (r *receiver) takeCensus(ctx context.Context, conn *wire, settled changevector.Vector) error {
	defer r.set.census.take()()
	r.set.counts++
	r.counts = r.set.counts
	deleted := 0
	for {
		kind, text, err := conn.Receive()
		if err != nil {
			return err
		}
		if kind != censusKind {
			return &bundle.ItemError{Why: "a message of another kind"}
		}
		var part censusPart
		if err := json.Unmarshal(text, &part); err != nil {
			return fmt.Errorf("which documents there are: %w", err)
		}
		// The last part completes the census, so an interrupted probe is repeated in the next session.
		if part.Upto == "" && part.AnswersProbes {
			if err := r.probeExtensions(ctx, conn, settled); err != nil {
				return err
			}
		}
		cmd := &database.TakeCensus{Part: part.Census, Settled: settled}
		if err := r.set.o.DB.Do(ctx, cmd); err != nil {
			return err
		}
		deleted += cmd.Deleted
		if text, err = json.Marshal(censusReply{Deleted: cmd.Deleted}); err != nil {
			return err
		}
		if err := conn.Send(countedKind, text); err != nil {
			return err
		}
		if cmd.Part.Upto == "" {
			r.set.o.Logger.Info("compared with the documents of another replica after a long absence", "db", r.set.o.DB.Name(), "node", r.source.Tag, "deleted", deleted)
			return nil
		}
	}
}

// holdBack looks how many tombstones stay for the other side, which is away, and gives up on it when they are too many.
func (l *link) holdBack(ctx context.Context, feed *database.Consumer) {
	if l.set.handsOver() {
		return // it is not for a copy that leaves to say what is settled
	}
	held, err := feed.HeldBack()
	if err != nil {
		return // the database is closing
	}
	defer l.set.census.take()() // a source that is accepted after this sees what is settled without it
	overdue := (l.isOverdue() || held > l.set.o.HeldTombstonesMax) && !l.set.hears(l.member.Replica) && l.set.hasMost()
	if overdue && !l.isOverdue() {
		l.set.o.Logger.Warn("a replica is away for too long: deletes are not kept for it any more", "db", l.set.o.DB.Name(), "node", l.member.Tag, "tombstones", held)
	}
	feed.Abandon(overdue)
	l.note(func(s *LinkState) { s.HeldBack, s.Overdue = held, overdue })
	if overdue {
		if err := l.set.settleNow(ctx); err != nil && ctx.Err() == nil {
			l.set.o.Logger.Warn("tombstones stay for now", "db", l.set.o.DB.Name(), "err", err)
		}
	}
}

// enter counts a session of another copy that sends. From then on tombstones stay for it again.
// It reports whether that copy has another session.
func (s *Set) enter(replica string) (hasOther bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sources[replica]++
	for _, l := range s.links {
		if l.member.Replica == replica {
			l.note(func(st *LinkState) { st.Overdue = false })
		}
	}
	return s.sources[replica] > 1
}

// leave ends enter.
func (s *Set) leave(replica string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sources[replica]--
}

// hears tells whether another copy is sending: what it has on its way may not know of deletes yet.
func (s *Set) hears(replica string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sources[replica] > 0
}

// hasMost tells whether this copy and those that it reaches are most of the group; of two halves it is the one with the least id. Only they may forget what others lack: two sides that forget without each other could not
// tell any more what was deleted.
func (s *Set) hasMost() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	least, has, reached := s.o.DB.ID(), true, 1
	for _, m := range s.members {
		l := s.links[m.Tag]
		isThere := l != nil && l.isConnected()
		if isThere {
			reached++
		}
		if m.Replica < least {
			least, has = m.Replica, isThere
		}
	}
	all := len(s.members) + 1
	return 2*reached > all || 2*reached == all && has
}

func (l *link) isConnected() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state.Connected
}

// resume counts on the other side again.
func (l *link) resume(feed *database.Consumer, confirmed int64) {
	feed.Stand("")
	feed.Abandon(false)
	l.note(func(s *LinkState) {
		s.Connected, s.Confirmed, s.Err, s.HeldBack, s.Overdue = true, confirmed, nil, 0, false
		s.Durable, l.drained = 0, 0 // The peer may have been rolled back.
	})
}

func (l *link) isOverdue() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state.Overdue
}
