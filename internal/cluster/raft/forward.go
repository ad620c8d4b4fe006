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
type proposalForwarder struct {
	session uint64 // Options.SessionID; sequence numbers of different sessions are unrelated
	leader  uint64 // the leader in term
	term    uint64
	first   uint64   // sequence number of unacked[0]
	unacked [][]byte // encoded messages that the leader has not acknowledged
	bytes   int
	idle    int // ticks since the last send or acknowledgment
}

// forwardedProposals is the leader's record of the proposals that followers have forwarded in one
// term.
type forwardedProposals struct {
	term uint64
	next map[proposer]uint64 // the next expected sequence number
}

// proposer identifies one session of a member. Messages of an earlier session may arrive after
// messages of a later one.
type proposer struct{ from, session uint64 }

// forward sends p to the leader. It reports false if there is no leader, or if too many proposals
// are unacknowledged.
func (l *Log) forward(p *Proposal, status raft.BasicStatus) bool {
	leader, w := status.Lead, &l.forwarder
	if leader == raft.None || leader == l.id {
		return false
	}
	l.trackLeader(status)
	if len(w.unacked) >= ProposalBatchMax || len(w.unacked) > 0 && w.bytes+len(p.Data) > forwardedBytesMax {
		return false
	}
	m := appendForwardMessage(nil, forwardMessage{
		kind: forwardedProposal, from: l.id, session: w.session, term: w.term, seq: w.first + uint64(len(w.unacked)), data: p.Data,
	})
	w.unacked, w.bytes, w.idle = append(w.unacked, m), w.bytes+len(m), 0
	l.transport.Send(w.leader, m, false) // resent until it is acknowledged
	p.OnAccepted(w.term, nil)
	return true
}

// trackLeader updates the forwarder's term and leader. In a new term it drops the unacknowledged
// proposals; their proposers learn the outcome from the log. A term has only one leader, so the
// sequence numbers continue if this member loses contact with the leader for a while.
func (l *Log) trackLeader(status raft.BasicStatus) {
	w := &l.forwarder
	if w.term != status.GetTerm() {
		*w = proposalForwarder{session: w.session, term: status.GetTerm()}
	}
	if status.Lead != raft.None {
		w.leader = status.Lead
	}
}

// resendForwarded resends the unacknowledged proposals every resendTicks.
func (l *Log) resendForwarded() {
	w := &l.forwarder
	if len(w.unacked) == 0 {
		return
	}
	l.trackLeader(l.node.BasicStatus())
	if w.idle++; w.idle < resendTicks || w.leader == raft.None {
		return
	}
	w.idle = 0
	for _, m := range w.unacked {
		if !l.transport.Send(w.leader, m, false) {
			return
		}
	}
}

// receiveForwarded processes a forwarded proposal, or the leader's acknowledgment of forwarded
// proposals.
func (l *Log) receiveForwarded(message []byte) error {
	p, err := decodeForwardMessage(message)
	if err != nil {
		return err
	}
	status := l.node.BasicStatus()
	if status.GetTerm() != p.term {
		return nil // the node with the older term will learn of the newer one
	}
	if p.kind == forwardAck {
		w := &l.forwarder
		if w.term != p.term || w.session != p.session || p.seq < w.first || p.seq > w.first+uint64(len(w.unacked)) {
			return nil
		}
		for ; w.first < p.seq; w.first++ {
			w.bytes -= len(w.unacked[0])
			w.unacked = w.unacked[1:]
		}
		w.idle = 0
		return nil
	}
	if status.RaftState != raft.StateLeader {
		return nil
	}
	if !slices.Contains(l.confState.GetVoters(), p.from) && !slices.Contains(l.confState.GetLearners(), p.from) {
		return errors.New("its sender is not a member")
	}
	next := l.acceptForwarded(p)
	l.transport.Send(p.from,
		appendForwardMessage(nil, forwardMessage{kind: forwardAck, from: l.id, session: p.session, term: p.term, seq: next}),
		false)
	return nil
}

// acceptForwarded appends a forwarded proposal if it has the next expected sequence number. It
// returns the number that is expected now.
func (l *Log) acceptForwarded(p forwardMessage) uint64 {
	t := &l.forwarded
	if t.term != p.term {
		*t = forwardedProposals{term: p.term, next: map[proposer]uint64{}}
	}
	key := proposer{p.from, p.session}
	if p.seq == t.next[key] && l.blocked == nil && l.node.Propose(append([]byte(nil), p.data...)) == nil {
		t.next[key]++
	}
	return t.next[key]
}
