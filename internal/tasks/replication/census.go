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
	"github.com/rookerydb/rookery/internal/storage"
)

// Tombstones are retained for an offline replica, but only up to a limit. Beyond it the replica is
// overdue: the others compute the settled vector without it, and purge the tombstones.
//
// When the replica returns, it sees from the settled vector that it may lack deletes which can no
// longer be sent. Before any other replication, a source then sends it a census, which is the list
// of all document IDs. The replica deletes each document that is missing from the list and whose
// version is settled: all other replicas had that version, so it must have been deleted. Its own
// unreplicated writes are not settled, and survive. See docs/internals/adr/0054.

// replicaVectors holds the known and settled vectors of a replica.
type replicaVectors struct{ known, settled changevector.Vector }

func readVectors(tx *storage.ReadTx, store *bundle.Store) (v replicaVectors, err error) {
	if v.known, err = store.KnownVector(tx); err == nil {
		v.settled, err = store.SettledVector(tx)
	}
	return v, err
}

// needsCensus reports whether other replicas may have purged tombstones that this replica has not
// seen. That is the case if peerSettled, another replica's settled vector, covers writes that this
// replica neither has nor already regards as settled. An empty replica never needs a census.
func (v *replicaVectors) needsCensus(peerSettled changevector.Vector) bool {
	return len(v.known) > 0 && !changevector.ContainsLocalWrites(changevector.Merge(v.known, v.settled), peerSettled)
}

// errNeedsCensus ends a session in which this replica would send or accept changes before it has
// had a census.
var errNeedsCensus = errors.New("this replica was away for so long that it has to be compared with the others first")

// errCensusRan ends the sessions of other sources after a census, because their batches in flight
// may contain documents that the census deleted. Those sources reconnect, and the handshake shows
// them whether they have missed the deletes too.
var errCensusRan = errors.New("this replica was compared with another one")

// checkNeedsCensus returns errNeedsCensus if this replica needs a census, given another replica's
// settled vector.
func (s *Set) checkNeedsCensus(peerSettled changevector.Vector) error {
	if len(peerSettled) == 0 {
		return nil
	}
	return s.opts.DB.View(func(tx *storage.ReadTx) error {
		local, err := readVectors(tx, s.opts.DB.Store())
		if err == nil && local.needsCensus(peerSettled) {
			err = errNeedsCensus
		}
		return err
	})
}

// handshake opens an outgoing session. It sends the OpenRequest, waits until the receiver accepts
// it, checks the response for signs that this replica was rolled back, and sends a census if the
// receiver asks for one.
//
// If this replica needs a census itself, handshake returns errNeedsCensus, unless the replica is
// handing over. In that case it succeeds with missedDeletes set. conn may be set even if there is
// an error, and the caller must then still call conn.wipe to erase its encryption keys.
func (l *link) handshake(ctx context.Context, rawConn *transport.Conn) (conn *sealedConn, response openResponse, missedDeletes bool, err error) {
	db := l.set.opts.DB
	var local replicaVectors
	if err := db.View(func(tx *storage.ReadTx) (err error) { local, err = readVectors(tx, db.Store()); return err }); err != nil {
		return nil, response, false, err
	}
	request := OpenRequest{
		Database: db.Name(), GroupID: db.GroupID(), Replica: db.ID(), Tag: l.set.opts.Tag, Nonce: l.set.newNonce(),
		turnRequest: l.turnRequest(0),
	}
	// Announce only the settled writes that this replica has: its census would lack the documents
	// of settled writes that have not arrived here yet.
	request.Settled = changevector.Intersect(local.known, local.settled).String()
	request.Received = local.known.Latest(l.member.Tag, l.member.ReplicaID).Etag
	text, err := json.Marshal(request)
	if err != nil {
		return nil, response, false, err
	}
	if err := rawConn.Send(openKind, text); err != nil {
		return nil, response, false, err
	}
	conn = l.set.newSealedConn(rawConn, clientSide, serverSide, request.Nonce)
	if err := l.awaitAccept(ctx, conn, &response); err != nil {
		return conn, response, false, err
	}
	conn.sessionNonces += response.Nonce
	known, err := parseVector(response.Known)
	if err != nil {
		return conn, response, false, err
	}
	if response.readFrom, err = l.set.epochs.verify(l.member, &response, known); err != nil {
		return conn, response, false, err
	}
	l.set.epochs.recordAttempt(l.member.ReplicaID)
	if err := l.set.epochs.runFork(ctx); err != nil {
		return conn, response, false, err
	}
	if response.Census {
		if err := l.sendCensus(conn); err != nil {
			return conn, response, false, err
		}
	}
	peerSettled, err := parseVector(response.Settled)
	if err != nil {
		return conn, response, false, err
	}
	// A replica that is handing over receives no census, and can send without one. A census would
	// delete only settled versions. The receiver's known vector already covers those, so they are
	// not sent and cannot be resurrected.
	if err = l.set.checkNeedsCensus(peerSettled); errors.Is(err, errNeedsCensus) && l.set.handsOver() {
		return conn, response, true, nil
	}
	return conn, response, false, err
}

// sendCensus sends the IDs of all documents, in parts.
func (l *link) sendCensus(conn *sealedConn) error {
	l.set.opts.Logger.Info("replica was offline for too long: comparing documents", "db", l.set.opts.DB.Name(), "node", l.member.Tag)
	for part := (bundle.Census{}); ; part.After = part.Upto {
		err := l.set.opts.DB.View(func(tx *storage.ReadTx) error {
			ids, more, err := l.set.opts.DB.Store().IDs(tx, part.After, censusIDsMax)
			if part.IDs, part.Upto = ids, ""; more {
				part.Upto = ids[len(ids)-1]
			}
			if err != nil {
				return err
			}
			part.Vectors, err = l.set.opts.DB.Store().ChangeVectors(tx, ids)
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
func (r *receiver) receiveCensus(ctx context.Context, conn *sealedConn, settled changevector.Vector) error {
	defer r.set.censusLock.lock()()
	r.set.censusCount++
	r.censusCount = r.set.censusCount
	deleted := 0
	for {
		kind, text, err := conn.Receive()
		if err != nil {
			return err
		}
		if kind != censusKind {
			return bundle.InvalidItem("unexpected message kind")
		}
		var part censusPart
		if err := json.Unmarshal(text, &part); err != nil {
			return fmt.Errorf("decode the list of documents: %w", err)
		}
		if r.set.opts.BeforeChanges != nil {
			if err := r.set.opts.BeforeChanges(ctx); err != nil {
				return err
			}
		}
		// Probe the counters and time series (see probe.go) before applying the last part. That
		// part completes the census, so if the probes are interrupted, the next session repeats
		// them.
		if part.Upto == "" && part.AnswersProbes {
			if err := r.probeExtensions(ctx, conn, settled); err != nil {
				return err
			}
		}
		n, err := r.set.opts.DB.ApplyCensus(ctx, part.Census, settled)
		if err != nil {
			return err
		}
		deleted += n
		if text, err = json.Marshal(censusReply{Deleted: n}); err != nil {
			return err
		}
		if err := conn.Send(censusReplyKind, text); err != nil {
			return err
		}
		if part.Upto == "" {
			r.set.opts.Logger.Info("compared with the documents of another replica after a long absence",
				"db", r.set.opts.DB.Name(), "node", r.source.Tag, "deleted", deleted)
			return nil
		}
	}
}

// checkRetention counts the tombstones retained for a disconnected replica, and marks the replica
// overdue if there are more than Options.HeldTombstonesMax. The replica is not overdue, however,
// while it has an incoming session here, or while this replica does not reach a majority.
func (l *link) checkRetention(ctx context.Context, consumer *database.Consumer) {
	if l.set.handsOver() {
		return // this replica is about to be deleted, and must not advance the settled vector
	}
	retained, err := consumer.RetainedTombstones()
	if err != nil {
		return // the database is closing
	}
	// receiver.accept takes censusLock too. A session from the overdue replica is therefore either
	// accepted before this check, which then sees it, or afterwards, when the settled vector
	// already excludes that replica.
	defer l.set.censusLock.lock()()
	overdue := (l.isOverTombstoneLimit() || retained > l.set.opts.HeldTombstonesMax) && !l.set.isReceivingFrom(l.member.ReplicaID) && l.set.reachesMajority()
	if overdue && !l.isOverTombstoneLimit() {
		l.set.opts.Logger.Warn("replica is offline for too long: no longer retaining tombstones for it",
			"db", l.set.opts.DB.Name(), "node", l.member.Tag, "tombstones", retained)
	}
	consumer.SetRetentionExceeded(overdue)
	l.updateState(func(s *LinkState) { s.HeldTombstones, s.OverTombstoneLimit = retained, overdue })
	if overdue {
		if err := l.set.refreshSettled(ctx); err != nil && ctx.Err() == nil {
			l.set.opts.Logger.Warn("failed to advance the settled vector: tombstones are retained for now",
				"db", l.set.opts.DB.Name(), "err", err)
		}
	}
}

// addSource registers an incoming session of a replica, which is then no longer overdue. It reports
// whether that replica has another session.
func (s *Set) addSource(replica string) (hasOther bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sources[replica]++
	for _, l := range s.links {
		if l.member.ReplicaID == replica {
			l.updateState(func(st *LinkState) { st.OverTombstoneLimit = false })
		}
	}
	return s.sources[replica] > 1
}

// removeSource undoes addSource.
func (s *Set) removeSource(replica string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sources[replica]--
}

// isReceivingFrom reports whether a replica has an incoming session. Its batches in flight may
// predate deletes, so the tombstones must stay.
func (s *Set) isReceivingFrom(replica string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sources[replica] > 0
}

// reachesMajority reports whether this replica and the replicas connected to it are a majority of
// the group. Of two equal halves, the one with the lowest replica ID wins. Only a majority may
// purge tombstones that others lack: if both sides of a partition did, they could no longer work
// out what was deleted.
func (s *Set) reachesMajority() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	lowestID, hasLowest, reachable := s.opts.DB.ID(), true, 1
	for _, m := range s.members {
		l := s.links[m.Tag]
		connected := l != nil && l.isConnected()
		if connected {
			reachable++
		}
		if m.ReplicaID < lowestID {
			lowestID, hasLowest = m.ReplicaID, connected
		}
	}
	total := len(s.members) + 1
	return 2*reachable > total || 2*reachable == total && hasLowest
}

func (l *link) isConnected() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state.Connected
}

// markConnected resets the link's state for a new session, and resumes retaining tombstones for the
// replica. acknowledged is the initial value of LinkState.AcknowledgedEtag.
func (l *link) markConnected(consumer *database.Consumer, acknowledged int64) {
	consumer.SetStallReason("")
	consumer.SetRetentionExceeded(false)
	l.updateState(func(s *LinkState) {
		s.Connected, s.AcknowledgedEtag, s.Err, s.HeldTombstones, s.OverTombstoneLimit = true, acknowledged, nil, 0, false
		// Forget the earlier confirmations, because the other replica may have been rolled back
		// since.
		s.DurableEtag, l.drainedEtag = 0, 0
	})
}

func (l *link) isOverTombstoneLimit() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state.OverTombstoneLimit
}
