package raft

import (
	"errors"
	"math"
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
	// Options.SessionID: a session lasts from Open to the end of this Log, and has its own sequence
	// numbers
	session      uint64
	leader       uint64 // Raft ID of the leader of the term below; raft.None until it is known
	term         uint64
	firstSeq     uint64   // sequence number of unacked[0]
	unacked      [][]byte // encoded messages that the leader has not acknowledged
	unackedBytes int
	idleTicks    int  // ticks since the last send or acknowledgment
	isProbing    bool // a probe was sent after all of unacked, and no acknowledgment has arrived since
}

// forwardReceiver is the leader's side of forwarding: its record of the proposals that followers
// have forwarded in one term.
type forwardReceiver struct {
	term uint64
	next map[proposer]uint64 // the next expected sequence number
}

// proposer identifies one session (Options.SessionID) of a member. The leader tracks all sessions
// of a member, because messages of an earlier session may arrive after messages of a later one.
type proposer struct{ from, session uint64 }

// forward sends p to the leader, calls p.OnAccepted with the current term, and returns true. It
// returns false, and does neither, if no other node is known to be the leader or too many proposals
// are unacknowledged.
func (l *Log) forward(p *Proposal, status raft.BasicStatus) bool {
	leader, forwarder := status.Lead, &l.forwarder
	if leader == raft.None || leader == l.id {
		return false
	}
	l.trackLeader(status)
	isFull := len(forwarder.unacked) > 0 && uint64(forwarder.unackedBytes+len(p.Data)) > l.inflightBytesMax
	if isFull || len(forwarder.unacked) >= ProposalBatchMax {
		return false
	}
	m := appendForwardMessage(nil, forwardMessage{
		kind:    forwardedProposal,
		from:    l.id,
		session: forwarder.session,
		term:    forwarder.term,
		seq:     forwarder.firstSeq + uint64(len(forwarder.unacked)),
		data:    p.Data,
	})
	forwarder.unacked, forwarder.unackedBytes, forwarder.idleTicks = append(forwarder.unacked, m), forwarder.unackedBytes+len(m), 0
	forwarder.isProbing = false
	l.transport.Send(forwarder.leader, m, false) // resent until it is acknowledged
	p.OnAccepted(forwarder.term, nil)
	return true
}

// trackLeader updates the forwarder's term and leader. In a new term it drops the unacknowledged
// proposals; their proposers learn the outcome from the log. A term has only one leader, so the
// sequence numbers continue if this member loses contact with the leader for a while.
func (l *Log) trackLeader(status raft.BasicStatus) {
	forwarder := &l.forwarder
	if forwarder.term != status.GetTerm() {
		*forwarder = proposalForwarder{session: forwarder.session, term: status.GetTerm()}
	}
	if status.Lead != raft.None {
		forwarder.leader = status.Lead
	}
}

// resendForwarded resends the unacknowledged proposals every resendTicks. Large ones may still be on their
// way, so it sends a probe after them instead: an empty proposal that the leader acknowledges, but never
// accepts. If that acknowledgment lacks them, they were lost with a connection, or dropped by the leader.
func (l *Log) resendForwarded() {
	forwarder := &l.forwarder
	if len(forwarder.unacked) == 0 {
		return
	}
	l.trackLeader(l.node.BasicStatus())
	if forwarder.idleTicks++; forwarder.idleTicks < resendTicks || forwarder.leader == raft.None {
		return
	}
	forwarder.idleTicks = 0
	if forwarder.unackedBytes <= resendBytesMax {
		l.sendUnacked()
		return
	}
	forwarder.isProbing = true
	probe := forwardMessage{kind: forwardedProposal, from: l.id, session: forwarder.session, term: forwarder.term, seq: math.MaxUint64}
	l.transport.Send(forwarder.leader, appendForwardMessage(nil, probe), false)
}

func (l *Log) sendUnacked() {
	forwarder := &l.forwarder
	for _, m := range forwarder.unacked {
		if !l.transport.Send(forwarder.leader, m, false) {
			return
		}
	}
}

// receiveForwarded processes a forwarded proposal, or the leader's acknowledgment of forwarded
// proposals.
func (l *Log) receiveForwarded(message []byte) error {
	msg, err := decodeForwardMessage(message)
	if err != nil {
		return err
	}
	status := l.node.BasicStatus()
	if status.GetTerm() != msg.term {
		return nil // the node with the older term will learn of the newer one
	}
	if msg.kind == forwardAck {
		forwarder := &l.forwarder
		if forwarder.term != msg.term ||
			forwarder.session != msg.session ||
			msg.seq < forwarder.firstSeq ||
			msg.seq > forwarder.firstSeq+uint64(len(forwarder.unacked)) {
			return nil
		}
		if forwarder.isProbing && msg.seq == forwarder.firstSeq {
			l.sendUnacked()
		}
		forwarder.isProbing = false
		for ; forwarder.firstSeq < msg.seq; forwarder.firstSeq++ {
			forwarder.unackedBytes -= len(forwarder.unacked[0])
			forwarder.unacked = forwarder.unacked[1:]
		}
		forwarder.idleTicks = 0
		return nil
	}
	if status.RaftState != raft.StateLeader {
		return nil
	}
	if !slices.Contains(l.confState.GetVoters(), msg.from) && !slices.Contains(l.confState.GetLearners(), msg.from) {
		return errors.New("its sender is not a member")
	}
	next := l.acceptForwarded(msg)
	l.transport.Send(msg.from,
		appendForwardMessage(nil, forwardMessage{kind: forwardAck, from: l.id, session: msg.session, term: msg.term, seq: next}),
		false)
	return nil
}

// acceptForwarded appends a forwarded proposal if it has the next expected sequence number and the
// leader can take proposals now. Otherwise it drops the proposal, which its sender resends unless
// it was a duplicate. It returns the number that is expected now.
func (l *Log) acceptForwarded(msg forwardMessage) uint64 {
	receiver := &l.forwardReceiver
	if receiver.term != msg.term {
		*receiver = forwardReceiver{term: msg.term, next: map[proposer]uint64{}}
	}
	key := proposer{msg.from, msg.session}
	if msg.seq == receiver.next[key] && l.blockedProposal == nil && l.node.Propose(append([]byte(nil), msg.data...)) == nil {
		receiver.next[key]++
	}
	return receiver.next[key]
}
