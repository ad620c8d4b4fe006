package raft

import (
	"errors"
	"slices"

	"go.etcd.io/raft/v3"
)

// proposalForwarder tracks the proposals that a follower has forwarded to the leader. It replaces
// the library's forwarding, which loses proposals silently and would append a resent one twice.
//
// A forwarded proposal is appended at most once. Each one carries a term and a sequence number, and
// the leader accepts it only in that term and only if it has the next number. The entry is
// therefore appended in that term or never, and it is safe to resend a message that may have been
// lost.
type passing struct {
	start uint64 // Options.SessionID; sequence numbers of different sessions are unrelated
	to    uint64 // the leader in term
	term  uint64
	first uint64   // sequence number of unacked[0]
	sent  [][]byte // encoded messages that the leader has not acknowledged
	bytes int
	idle  int // ticks since the last send or acknowledgment
}

// forwardedProposals is the leader's record of the proposals that followers have forwarded in one
// term.
type taking struct {
	term uint64
	next map[proposer]uint64 // the next expected sequence number
}

// proposer identifies one session of a member. Messages of an earlier session may arrive after
// messages of a later one.
type proposer struct{ from, start uint64 }

// forward sends p to the leader. It reports false if there is no leader, or if too many proposals
// are unacknowledged.
func (l *Log) pass(p *Proposal, status raft.BasicStatus) bool {
	leader, w := status.Lead, &l.passing
	if leader == raft.None || leader == l.id {
		return false
	}
	l.followLeader(status)
	if len(w.sent) >= ProposalsWaiting || len(w.sent) > 0 && w.bytes+len(p.Data) > passedBytesMax {
		return false
	}
	m := appendPassed(nil, passed{kind: proposalPassed, from: l.id, start: w.start, term: w.term, number: w.first + uint64(len(w.sent)), data: p.Data})
	w.sent, w.bytes, w.idle = append(w.sent, m), w.bytes+len(m), 0
	l.transport.Send(w.to, m, false) // resent until it is acknowledged
	p.Taken(w.term, nil)
	return true
}

// trackLeader updates the forwarder's term and leader. In a new term it drops the unacknowledged
// proposals; their proposers learn the outcome from the log. A term has only one leader, so the
// sequence numbers continue if this member loses contact with it for a while.
func (l *Log) followLeader(status raft.BasicStatus) {
	w := &l.passing
	if w.term != status.GetTerm() {
		*w = passing{start: w.start, term: status.GetTerm()}
	}
	if status.Lead != raft.None {
		w.to = status.Lead
	}
}

// resendForwarded resends the unacknowledged proposals every resendTicks.
func (l *Log) repeatPassed() {
	w := &l.passing
	if len(w.sent) == 0 {
		return
	}
	l.followLeader(l.node.BasicStatus())
	if w.idle++; w.idle < repeatTicks || w.to == raft.None {
		return
	}
	w.idle = 0
	for _, m := range w.sent {
		if !l.transport.Send(w.to, m, false) {
			return
		}
	}
}

// receiveForwarded processes a forwarded proposal, or the leader's acknowledgment of forwarded
// proposals.
func (l *Log) receivePassed(message []byte) error {
	p, err := decodePassed(message)
	if err != nil {
		return err
	}
	status := l.node.BasicStatus()
	if status.GetTerm() != p.term {
		return nil // the node with the older term will learn of the newer one
	}
	if p.kind == proposalsTaken {
		w := &l.passing
		if w.term != p.term || w.start != p.start || p.number < w.first || p.number > w.first+uint64(len(w.sent)) {
			return nil
		}
		for ; w.first < p.number; w.first++ {
			w.bytes -= len(w.sent[0])
			w.sent = w.sent[1:]
		}
		w.idle = 0
		return nil
	}
	if status.RaftState != raft.StateLeader {
		return nil
	}
	if !slices.Contains(l.members.GetVoters(), p.from) && !slices.Contains(l.members.GetLearners(), p.from) {
		return errors.New("its sender is not a member")
	}
	next := l.takePassed(p)
	l.transport.Send(p.from, appendPassed(nil, passed{kind: proposalsTaken, from: l.id, start: p.start, term: p.term, number: next}), false)
	return nil
}

// acceptForwarded appends a forwarded proposal if it has the next expected sequence number. It
// returns the number that is expected now.
func (l *Log) takePassed(p passed) uint64 {
	t := &l.taking
	if t.term != p.term {
		*t = taking{term: p.term, next: map[proposer]uint64{}}
	}
	who := proposer{p.from, p.start}
	if p.number == t.next[who] && l.held == nil && l.node.Propose(append([]byte(nil), p.data...)) == nil {
		t.next[who]++
	}
	return t.next[who]
}
