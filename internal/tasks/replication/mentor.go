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

// A replica that is being filled is fed by one source; the others stand by. The replica gives out that turn itself, as only it knows who reaches it: so a takeover needs
// neither a leader nor a decision. The cluster's choice of a mentor only says who asks first. docs/adr/0073 says why so.

// Mentoring says how another replica is to be fed. The zero value is for a member, to which all send.
type Mentoring struct {
	Mentor     string // tag of the node that should feed it
	LastResort bool   // this node should do so only if no other does: it is draining, or no member itself
	IsNew      bool   // no client reads it yet, so transactions may arrive in parts
}

// patience is how long the node with a tag leaves a vacant turn to others.
func (m Mentoring) patience(tag string) time.Duration {
	switch {
	case m.Mentor == tag || m.Mentor == "":
		return 0
	case m.LastResort:
		return 2 * mentorGrace
	}
	return mentorGrace
}

// errMentorChanged ends a session that has to ask for its turn again.
var errMentorChanged = errors.New("the replica has another mentor now")

// bid is what a source says of the turn, in Open and while it stands by.
type bid struct {
	Filling bool `json:",omitempty"` // it takes the other side for a promotable or a rehab, and waits for its turn
	Take    bool `json:",omitempty"` // it wants the turn if that is vacant
}

// standby is the answer to a source that has to wait.
type standby struct{ Vacant bool }

func (s *Set) mentoringOf(tag string) Mentoring {
	if s.o.Mentoring == nil {
		return Mentoring{}
	}
	return s.o.Mentoring(tag)
}

// bid says what this node wants, after the turn was vacant for some time.
func (l *link) bid(vacantFor time.Duration) bid {
	l.mentoring = l.set.mentoringOf(l.member.Tag)
	return bid{Filling: l.mentoring.Mentor != "", Take: l.mentoring.Mentor != "" && vacantFor >= l.mentoring.patience(l.set.o.Tag)}
}

// awaitAccept reads the answer to Open, and stands by for as long as another source has the turn.
func (l *link) awaitAccept(ctx context.Context, conn *wire, there *accept) error {
	for taken := l.set.o.Now(); ; {
		kind, text, err := conn.Receive()
		if err != nil || kind != standbyKind {
			return decodeAnswer(kind, text, err, acceptKind, there)
		}
		var answer standby
		if err := json.Unmarshal(text, &answer); err != nil {
			return err
		}
		if !answer.Vacant {
			taken = l.set.o.Now()
		}
		l.note(func(s *LinkState) { s.Connected, s.Standby, s.Err = true, true, nil })
		if retry.Sleep(ctx, standbyEvery) != nil {
			return ctx.Err()
		}
		if err := sendJSON(conn, standbyKind, l.bid(l.set.o.Now().Sub(taken))); err != nil {
			return err
		}
	}
}

// followMentoring fails when the other side has begun to need a mentor, or this node should leave the feeding to another.
func (s *session) followMentoring() error {
	before, now, tag := s.mentoring, s.set.mentoringOf(s.member.Tag), s.set.o.Tag
	s.mentoring = now
	if before.Mentor == "" && now.Mentor != "" || s.reader.feeding && now.patience(tag) > before.patience(tag) {
		return errMentorChanged
	}
	return nil
}

// awaitTurn returns when the source may send. r.feeds says whether it is the one that fills this replica.
func (r *receiver) awaitTurn(conn *wire) error {
	for b := r.source.bid; b.Filling; {
		switch verdict := r.set.turn.ask(r, b.Take, r.set.o.Now()); verdict {
		case granted:
			r.feeds = true
			r.set.o.Logger.Info("catching up from a mentor", "db", r.set.o.DB.Name(), "node", r.source.Tag)
			return nil
		case needless:
			return nil
		case vacant, occupied:
			if err := errors.Join(r.set.ctx.Err(), sendJSON(conn, standbyKind, standby{Vacant: verdict == vacant})); err != nil {
				return err
			}
		}
		kind, text, err := conn.Receive()
		if err != nil {
			return err
		}
		if b = (bid{}); kind != standbyKind || json.Unmarshal(text, &b) != nil {
			return &bundle.ItemError{Why: "a message of another kind"}
		}
	}
	return nil
}

// verdict is what a source that asks for the turn is told.
type verdict uint8

const (
	granted  verdict = iota
	needless         // the replica is complete: all may send
	vacant
	occupied
)

// mentorTurn says which source feeds this replica.
type mentorTurn struct {
	mu       sync.Mutex // guards what follows
	holder   *receiver  // nil: it is vacant
	awaited  time.Time  // since when the holder's next message is; zero while this replica works on one
	complete bool       // the holder has sent all
	partial  bool       // a holder has sent changes that no change vector accounts for yet
}

func (t *mentorTurn) ask(r *receiver, take bool, now time.Time) verdict {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.complete {
		return needless
	}
	isSilent := !t.awaited.IsZero() && now.Sub(t.awaited) >= mentorSilence // its disk may hang, while its connection lives
	if t.holder != nil && t.holder.source.Replica != r.source.Replica && !isSilent {
		return occupied
	}
	if !take {
		return vacant
	}
	t.holder, t.awaited = r, time.Time{}
	return granted
}

// change changes the turn, if r holds it.
func (t *mentorTurn) change(r *receiver, how func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.holder == r {
		how()
	}
}

// await notes since when r's next message is awaited; zero: it has come.
func (t *mentorTurn) await(r *receiver, since time.Time) { t.change(r, func() { t.awaited = since }) }

// stored notes a batch of r.
func (t *mentorTurn) stored(r *receiver, complete bool) {
	t.change(r, func() { t.complete, t.partial = complete, !complete })
}

// release ends r's turn. Sources that connect after that have to ask again: the replica may have been cut off.
func (t *mentorTurn) release(r *receiver) {
	t.change(r, func() { t.holder, t.complete = nil, false })
}

func (t *mentorTurn) isPartial() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.partial
}
