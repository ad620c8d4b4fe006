package replication

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
)

// Quorum describes which replicas form a majority together with this one, and whether writes wait
// for it. The zero value is the quorum of a single replica.
type Quorum struct {
	Tags       []string // the other nodes whose replicas count
	AcksNeeded int      // how many of them must have a write

	WaitForMajority bool          // the write concern is Majority
	Timeout         time.Duration // how long a write waits if WaitForMajority is set
}

func (q *Quorum) includes(tag string) bool { return slices.Contains(q.Tags, tag) }

// SetQuorum replaces the quorum. The change also applies to writes that are already waiting.
func (s *Set) SetQuorum(q Quorum) {
	s.quorum.Store(&q)
	s.notifyConfirmed()
}

// RequiresMajority reports whether the write concern is Majority.
func (s *Set) RequiresMajority() bool { return s.quorum.Load().WaitForMajority }

// AwaitMajority returns nil when a majority of the replicas has the writes durably. Every error is
// an *UnconfirmedError, also if ctx ends or the database closes: the writes are committed here, so
// the error must not make a client send them to another node.
func (s *Set) AwaitMajority(ctx context.Context, writes database.Writes) error {
	q := s.quorum.Load()
	ctx, cancel := context.WithTimeout(ctx, q.Timeout)
	defer cancel()
	start := s.opts.Now()
	confirmed := 0
	positions, err := s.requiredPositions(ctx, writes)
	if err == nil {
		err = s.awaitConfirmation(ctx, func() bool {
			q = s.quorum.Load()
			confirmed = len(q.Tags)
			for _, at := range positions {
				confirmed = min(confirmed, s.countConfirmedLocked(at, q.includes))
			}
			return confirmed >= q.AcksNeeded
		})
	}
	if err != nil {
		return &UnconfirmedError{ConfirmedReplicas: confirmed + 1, Majority: q.AcksNeeded + 1, Waited: s.opts.Now().Sub(start)}
	}
	return nil
}

// requiredPositions returns the change vector entries that a majority must have before the writes
// are acknowledged. The first is for the writes themselves.
//
// A command that changed nothing may have found its work done by a write of another replica, which
// may itself still lack a majority. Such a command therefore also waits for everything that this
// replica has received from the current replicas. In a group of up to three, that adds no delay,
// because this replica and the author of the write are already a majority.
//
// If the command was a retry that was answered from a receipt, requiredPositions first waits until
// this replica has the earlier attempts (writes.Replayed), and includes them in the result.
func (s *Set) requiredPositions(ctx context.Context, writes database.Writes) ([]changevector.Entry, error) {
	db := s.opts.DB
	tag, id := db.Store().LastWriter()
	positions := []changevector.Entry{{Tag: tag, Etag: writes.Etag, DatabaseID: id}}
	if !writes.HasNoOp || s.quorum.Load().AcksNeeded == 0 {
		return positions, nil
	}
	if err := db.AwaitKnown(ctx, writes.Replayed); err != nil {
		return nil, err
	}
	var known changevector.Vector
	err := db.View(func(tx *storage.ReadTx) (err error) {
		known, err = db.Store().KnownVector(tx)
		return err
	})
	others := s.replicaIDs()[1:]
	for _, at := range known {
		isAuthor := func(id string) bool { return changevector.SameReplica(id, at.DatabaseID) }
		if slices.ContainsFunc(others, isAuthor) {
			positions = append(positions, at)
		}
	}
	return append(positions, writes.Replayed...), err
}

// isNeededForWrites reports whether writes depend on the catch-up of the replica on a node: either
// the up-to-date replicas are not a majority without it, or a write has waited too long for
// replicas.
func (s *Set) isNeededForWrites(tag string) bool {
	q := s.quorum.Load()
	if !q.includes(tag) {
		return false
	}
	now := s.opts.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	for since := range s.waitStartTimes {
		if now.Sub(*since) >= pacedWaitMax {
			return true
		}
	}
	return len(s.upToDateLinksLocked(q)) < q.AcksNeeded
}

// upToDateLinksLocked returns the links to the replicas of the quorum that receive new writes at
// once, because they are active and are not being fed. The links are in the order of q.Tags.
func (s *Set) upToDateLinksLocked(q *Quorum) (links []*link) {
	for _, tag := range q.Tags {
		l := s.links[tag]
		if l == nil {
			continue
		}
		l.mu.Lock()
		if l.isActiveLocked() && !l.state.Feeding {
			links = append(links, l)
		}
		l.mu.Unlock()
	}
	return links
}

// isActiveLocked reports whether the link is sending changes and gets acknowledgements.
func (l *link) isActiveLocked() bool {
	return l.state.Connected && !l.state.Standby && !l.isLeaving && !l.throttle.stalled
}

// UnconfirmedError reports a write that this replica has committed and that no majority has
// confirmed. The write survives unless the replicas that have it are lost.
type UnconfirmedError struct {
	ConfirmedReplicas, Majority int // numbers of replicas, including this one
	Waited                      time.Duration
}

// Kind returns fault.Timeout, which clients do not retry on another node.
func (e *UnconfirmedError) Kind() fault.Kind { return fault.Timeout }

func (e *UnconfirmedError) Error() string {
	// Client programs match the text "could not verify that".
	return fmt.Sprintf("the outcome of the write is unknown: could not verify that a majority of the replicas has it "+
		"(%d of the required %d after %v). It is stored on this node and replicates when the others can be reached, "+
		"but is lost if this node is lost first: check the data before you repeat the write",
		e.ConfirmedReplicas, e.Majority, e.Waited.Round(time.Millisecond))
}
