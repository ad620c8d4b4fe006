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

// Tombstones are retained for an offline replica, but only up to a limit. Beyond it the replica is
// overdue: the others compute the settled vector without it, and purge the tombstones.
//
// When the replica returns, it sees from the settled vector that it may lack deletes which can no
// longer be sent. Before any other replication, a source then sends it a census, which is the list
// of all document IDs. The replica deletes each document that is missing from the list and whose
// version is settled: all other replicas had that version, so it must have been deleted. Its own
// unreplicated writes are not settled, and survive. See docs/adr/0054.

// replicaVectors holds the known and settled vectors of a replica.
type standing struct{ known, settled changevector.Vector }

func standingOf(tx *storage.ReadTx, store *bundle.Store) (s standing, err error) {
	if s.known, err = store.Known(tx); err == nil {
		s.settled, err = store.Settled(tx)
	}
	return s, err
}

// needsCensus reports whether other replicas may have purged tombstones that this replica has not
// seen. theirs is their settled vector. An empty replica never needs a census.
func (s *standing) isBehind(theirs changevector.Vector) bool {
	return len(s.known) > 0 && !docstore.Contains(changevector.Merge(s.known, s.settled), theirs)
}

// errNeedsCensus ends a session in which this replica would send or accept changes before it has
// had a census.
var errBehind = errors.New("this replica was away for so long that it has to be compared with the others first")

// errCensusRan ends the sessions of other sources after a census, because their batches in flight
// may contain documents that it deleted. They reconnect, and check whether they need a census
// themselves.
var errCounted = errors.New("this replica was compared with another one")

// checkNeedsCensus returns errNeedsCensus if this replica needs a census, given another replica's
// settled vector.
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

// handshake opens an outgoing session, and sends a census if the receiver asks for one. outdated
// reports that this replica has missed deletes, but continues anyway because it is handing over.
func (l *link) greet(ctx context.Context, clear *transport.Conn) (conn *wire, there accept, outdated bool, err error) {
	db := l.set.o.DB
	var here standing
	if err := db.View(func(tx *storage.ReadTx) (err error) { here, err = standingOf(tx, db.Store()); return err }); err != nil {
		return nil, there, false, err
	}
	open := Open{Database: db.Name(), GroupID: db.GroupID(), Replica: db.ID(), Tag: l.set.o.Tag, Nonce: l.set.drawNonce(), bid: l.bid(0)}
	// a census cannot vouch for settled writes that have not arrived here yet
	open.Settled = changevector.Least(here.known, here.settled).String()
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
	// A replica that is handing over receives no census, and needs none. A census deletes only
	// settled versions, which the receiver already knows and which are therefore not sent.
	if err = l.set.checkBehind(theirs); errors.Is(err, errBehind) && l.set.handsOver() {
		return conn, there, true, nil
	}
	return conn, there, false, err
}

// sendCensus sends the IDs of all documents, in parts.
func (l *link) tellCensus(conn *wire) error {
	l.set.o.Logger.Info("replica was offline for too long: comparing documents", "db", l.set.o.DB.Name(), "node", l.member.Tag)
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

// receiveCensus receives the source's document IDs, and deletes the settled documents that are not
// among them.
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
		// The last part completes the census, so an interrupted probe is repeated in the next
		// session.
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

// checkRetention counts the tombstones retained for a disconnected replica, and marks the replica
// overdue if there are too many.
func (l *link) holdBack(ctx context.Context, feed *database.Consumer) {
	if l.set.handsOver() {
		return // a replica that is leaving must not advance the settled vector
	}
	held, err := feed.HeldBack()
	if err != nil {
		return // the database is closing
	}
	defer l.set.census.take()() // a source accepted after this sees the settled vector without the overdue replica
	overdue := (l.isOverdue() || held > l.set.o.HeldTombstonesMax) && !l.set.hears(l.member.Replica) && l.set.hasMost()
	if overdue && !l.isOverdue() {
		l.set.o.Logger.Warn("replica is offline for too long: no longer retaining tombstones for it", "db", l.set.o.DB.Name(), "node", l.member.Tag, "tombstones", held)
	}
	feed.Abandon(overdue)
	l.note(func(s *LinkState) { s.HeldBack, s.Overdue = held, overdue })
	if overdue {
		if err := l.set.settleNow(ctx); err != nil && ctx.Err() == nil {
			l.set.o.Logger.Warn("failed to advance the settled vector: tombstones are retained for now", "db", l.set.o.DB.Name(), "err", err)
		}
	}
}

// addSource registers an incoming session of a replica, which is then no longer overdue. It reports
// whether that replica has another session.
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

// removeSource undoes addSource.
func (s *Set) leave(replica string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sources[replica]--
}

// isReceivingFrom reports whether a replica has an incoming session. Its batches in flight may
// predate deletes, so the tombstones must stay.
func (s *Set) hears(replica string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sources[replica] > 0
}

// reachesMajority reports whether this replica and those connected to it are a majority of the
// group. Of two equal halves, the one with the lowest replica ID wins. Only a majority may purge
// tombstones that others lack: if both sides of a partition did, they could no longer work out what
// was deleted.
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

// markConnected resets the link's state for a new session, and resumes retaining tombstones for the
// replica.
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
