package raft

import (
	"encoding/binary"
	"errors"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// Reason explains why the previous leader lost leadership, as far as this node knows.
type Reason string

// The reasons.
const (
	FirstContact Reason = "FirstContact" // this node has known no leader since it started
	// the leader did not change: this node was out of contact, and there was no election
	Reconnected        Reason = "Reconnected"
	LeaderSilent       Reason = "LeaderSilent" // the leader was silent for an election timeout
	LeadershipTransfer Reason = "HandOver"     // the leader transferred leadership, for example before a shutdown
	ElectionRequested  Reason = "Requested"    // an operator started an election on this node
	DiskStalled        Reason = "DiskHangs"    // the leader transferred leadership because its disk is stalled
	DiskFull           Reason = "DiskFull"     // the leader had no disk space for its log
	// LoopStalled means that this node was the leader, and its Raft loop was blocked for longer
	// than the other nodes wait for a heartbeat. A blocked Log cannot report that, so package
	// cluster does.
	LoopStalled Reason = "Stalled"
	NoMajority  Reason = "NoMajority" // this node was the leader, and lost contact with the majority
	NewerTerm   Reason = "NewerTerm"  // this node was the leader, and the others have moved to a newer term
)

// announcedReasons lists the reasons that a leader announces to its followers. A stepDownNotice
// encodes its reason as the position in this list.
var announcedReasons = [...]Reason{LeadershipTransfer, DiskStalled, DiskFull}

// expectedReason is a recent event that would explain the next leader change. It is only for
// diagnostics, and does not affect the protocol.
type expectedReason struct {
	reason Reason
	ticks  int // ticks until it expires, unless the leader changes first
}

// expectReason records why the leader is about to change.
func (l *Log) expectReason(reason Reason) { l.expectedReason = expectedReason{reason, reasonTicks} }

// expireReason drops the expected reason if no leader change has followed it in time.
func (l *Log) expireReason() {
	if l.expectedReason.ticks = max(0, l.expectedReason.ticks-1); l.expectedReason.ticks == 0 {
		l.expectedReason.reason = ""
	}
}

// announceStepDown notifies the followers why this node is about to give up leadership. Older
// builds drop the message.
func (l *Log) announceStepDown(reason Reason) {
	l.expectReason(reason)
	for code, r := range announcedReasons {
		if r != reason {
			continue
		}
		message := append(binary.BigEndian.AppendUint64([]byte{stepDownNotice}, l.lastStatus.Term), byte(code))
		for _, m := range l.Followers() {
			l.transport.Send(m.RaftID, message, true) // if the message is lost, the followers report LeaderSilent
		}
	}
}

// receiveAnnouncement records the reason in a stepDownNotice from announceStepDown, if the notice
// is for the current term.
func (l *Log) receiveAnnouncement(message []byte) error {
	if len(message) != stepDownNoticeBytes || int(message[stepDownNoticeBytes-1]) >= len(announcedReasons) {
		return errors.New("it has no valid reason for the leader to step down")
	}
	if binary.BigEndian.Uint64(message[1:]) == l.node.BasicStatus().GetTerm() {
		l.expectReason(announcedReasons[message[stepDownNoticeBytes-1]])
	}
	return nil
}

// detectTransfer records LeadershipTransfer as the expected reason if m is part of a leadership
// transfer that was not announced.
func (l *Log) detectTransfer(m *raftpb.Message) {
	// The library fills the Context field of a vote request only for a transfer.
	isTransferVote := m.GetType() == raftpb.MsgVote && len(m.GetContext()) > 0
	if l.expectedReason.reason == "" && (isTransferVote || m.GetType() == raftpb.MsgTimeoutNow) {
		l.expectReason(LeadershipTransfer)
	}
}

// fillReason sets current.Former and current.Reason, by comparing current with the last reported
// Status.
//
// Both are set at the moment when a known leader is lost or replaced, and then stay the same
// through the election and the next leader's term. An expected reason takes precedence over one
// that is inferred from the previous role and term. If a leader becomes known again in the former
// leader's term, there was no election, and the reason becomes Reconnected.
func (l *Log) fillReason(current *Status) {
	previous := l.lastStatus
	current.Former, current.Reason = previous.Former, previous.Reason
	if previous.Leader == raft.None || current.Leader == previous.Leader && current.Term == previous.Term {
		if current.Reason == "" {
			current.Reason = FirstContact
		} else if previous.Leader == raft.None && current.Leader != raft.None && current.Term == l.formerTerm {
			current.Reason = Reconnected
		}
		return // no known leader has been lost since the last report
	}
	current.Former, l.formerTerm = previous.Leader, previous.Term
	switch {
	case l.expectedReason.reason != "":
		current.Reason = l.expectedReason.reason
	case previous.Role != Leader:
		current.Reason = LeaderSilent
	case current.Term == previous.Term:
		current.Reason = NoMajority
	default:
		current.Reason = NewerTerm
	}
	l.expectedReason = expectedReason{}
}
