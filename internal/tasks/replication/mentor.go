package replication

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// A replica that is catching up is fed by one source, its mentor, while the other sources are on
// standby. The exclusive right to feed the replica is called the turn. The replica grants the turn
// itself, because only it knows which nodes can reach it, so a takeover needs neither a leader nor
// a Raft command. The mentor that the cluster designates is merely the first source allowed to
// request the turn. See docs/internals/adr/0073.

// Mentoring describes how another replica is to be fed. The zero value is for a regular member, to
// which all replicas send.
type Mentoring struct {
	Mentor string // tag of the designated mentor
	// LastResort means that this node should feed the replica only if no other node does, because
	// this node is draining or is not a member.
	LastResort bool
	IsNew      bool // no client reads the replica yet, so transactions may be split across batches
}

// takeoverDelay returns how long the node with the given tag waits before it takes a vacant turn,
// so that better suited nodes can take it first.
func (m Mentoring) takeoverDelay(tag string) time.Duration {
	switch {
	case m.Mentor == tag || m.Mentor == "":
		return 0
	case m.LastResort:
		return 2 * mentorGrace
	}
	return mentorGrace
}

// errMentorChanged ends a session that has to request the turn again.
var errMentorChanged = errors.New("the replica's mentor has changed")

// turnRequest is a source's request for the turn. It is sent in the OpenRequest, and repeated while
// the source is on standby.
type turnRequest struct {
	// Filling means that the source regards the receiver as a replica that has to be fed (a
	// promotable or a rehab), and therefore sends nothing without the turn.
	Filling bool `json:",omitempty"`
	Take    bool `json:",omitempty"` // the source takes the turn if it is vacant
}

// standbyResponse is the response to a source that has to wait. Vacant means that no source holds
// the turn.
type standbyResponse struct{ Vacant bool }

func (s *Set) currentMentoring(tag string) Mentoring {
	if s.opts.Mentoring == nil {
		return Mentoring{}
	}
	return s.opts.Mentoring(tag)
}

// turnRequest returns this node's request, given how long the turn has been vacant.
func (l *link) turnRequest(vacantFor time.Duration) turnRequest {
	l.mentoring = l.set.currentMentoring(l.member.Tag)
	return turnRequest{
		Filling: l.mentoring.Mentor != "", Take: l.mentoring.Mentor != "" && vacantFor >= l.mentoring.takeoverDelay(l.set.opts.Tag),
	}
}

// awaitAccept reads the response to the OpenRequest, staying on standby for as long as another
// source has the turn.
func (l *link) awaitAccept(ctx context.Context, conn *sealedConn, response *openResponse) error {
	for occupiedAt := l.set.opts.Now(); ; {
		kind, text, err := conn.Receive()
		if err != nil || kind != standbyKind {
			return decodeResponse(kind, text, err, acceptKind, response)
		}
		var standby standbyResponse
		if err := json.Unmarshal(text, &standby); err != nil {
			return err
		}
		if !standby.Vacant {
			occupiedAt = l.set.opts.Now()
		}
		l.updateState(func(s *LinkState) { s.Connected, s.Standby, s.Err = true, true, nil })
		if retry.Sleep(ctx, standbyInterval) != nil {
			return ctx.Err()
		}
		if err := sendJSON(conn, standbyKind, l.turnRequest(l.set.opts.Now().Sub(occupiedAt))); err != nil {
			return err
		}
	}
}

// checkMentoring returns errMentorChanged if the receiver has started to need a mentor, or if this
// node is feeding it but has become less suited to that, for example because the cluster has
// designated another mentor.
func (s *session) checkMentoring() error {
	previous, current, tag := s.mentoring, s.set.currentMentoring(s.member.Tag), s.set.opts.Tag
	s.mentoring = current
	if previous.Mentor == "" && current.Mentor != "" || s.reader.feeding && current.takeoverDelay(tag) > previous.takeoverDelay(tag) {
		return errMentorChanged
	}
	return nil
}

// awaitTurn blocks until the source may send. It sets r.isMentor if the source was granted the
// turn.
func (r *receiver) awaitTurn(conn *sealedConn) error {
	for request := r.source.turnRequest; request.Filling; {
		switch result := r.set.mentorTurn.request(r, request.Take, r.set.opts.Now()); result {
		case turnGranted:
			r.isMentor = true
			r.set.opts.Logger.Info("catching up from a mentor", "db", r.set.opts.DB.Name(), "node", r.source.Tag)
			return nil
		case turnNotNeeded:
			return nil
		case turnVacant, turnOccupied:
			if err := errors.Join(r.set.ctx.Err(), sendJSON(conn, standbyKind, standbyResponse{Vacant: result == turnVacant})); err != nil {
				return err
			}
		}
		kind, text, err := conn.Receive()
		if err != nil {
			return err
		}
		if request = (turnRequest{}); kind != standbyKind || json.Unmarshal(text, &request) != nil {
			return bundle.InvalidItem("unexpected message kind")
		}
	}
	return nil
}

// turnResult is the outcome of a request for the turn.
type turnResult uint8

const (
	turnGranted   turnResult = iota
	turnNotNeeded            // the replica has caught up, so all sources may send
	// turnVacant means that the turn is available, but the source did not ask to take it.
	turnVacant
	turnOccupied
)

// mentorTurn tracks which source feeds this replica.
type mentorTurn struct {
	mu           sync.Mutex // guards the fields below
	holder       *receiver  // nil if the turn is vacant
	waitingSince time.Time  // start of the wait for the holder's next message; zero while one is being processed
	complete     bool       // the holder has sent everything
	partial      bool       // a holder has sent changes that the known vector does not cover yet
}

// request handles r's request for the turn. The turn is available if it has no holder, if the
// holder is an earlier session of the same replica, or if the holder has sent nothing for
// mentorIdleTimeout. An available turn is granted only if take is set.
func (t *mentorTurn) request(r *receiver, take bool, now time.Time) turnResult {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.complete {
		return turnNotNeeded
	}
	// the holder's disk may hang while its connection stays alive
	isIdle := !t.waitingSince.IsZero() && now.Sub(t.waitingSince) >= mentorIdleTimeout
	if t.holder != nil && t.holder.source.Replica != r.source.Replica && !isIdle {
		return turnOccupied
	}
	if !take {
		return turnVacant
	}
	t.holder, t.waitingSince = r, time.Time{}
	return turnGranted
}

// updateIfHolder calls fn with t.mu held, if r holds the turn.
func (t *mentorTurn) updateIfHolder(r *receiver, fn func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.holder == r {
		fn()
	}
}

// setWaiting records when the wait for r's next message began. The zero time means that the message
// has arrived.
func (t *mentorTurn) setWaiting(r *receiver, since time.Time) {
	t.updateIfHolder(r, func() { t.waitingSince = since })
}

// recordBatch records that a batch from r was stored. complete is the batch's batchHeader.Complete.
func (t *mentorTurn) recordBatch(r *receiver, complete bool) {
	t.updateIfHolder(r, func() { t.complete, t.partial = complete, !complete })
}

// release ends r's turn. It also clears t.complete, so that a source that connects afterwards no
// longer gets turnNotNeeded: the replica may have been partitioned in the meantime, and may need a
// mentor again.
func (t *mentorTurn) release(r *receiver) {
	t.updateIfHolder(r, func() { t.holder, t.complete = nil, false })
}

func (t *mentorTurn) isPartial() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.partial
}
