package raft

import (
	"encoding/binary"
	"errors"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// Reason says why the last leader has stopped leading, as far as this node knows.
type Reason string

// The reasons.
const (
	FirstContact Reason = "FirstContact" // this node has known no leader since it started
	Reconnected  Reason = "Reconnected"  // it has not: this node was out of contact, and there was no election
	LeaderSilent Reason = "LeaderSilent" // it was not heard for an election timeout
	HandOver     Reason = "HandOver"     // it asked another node to take over, as before it stops
	Requested    Reason = "Requested"    // an operator started an election on this node
	DiskHangs    Reason = "DiskHangs"    // it handed over because its disk does not respond
	DiskFull     Reason = "DiskFull"     // it had no room for its log
	Stalled      Reason = "Stalled"      // it is this node, whose loop has stood still for longer than the others wait
	NoMajority   Reason = "NoMajority"   // it is this node, which has not heard of a majority
	NewerTerm    Reason = "NewerTerm"    // it is this node, and the others have gone on without it
)

// announced are the reasons that a leader tells the others, by their number in a message.
var announced = [...]Reason{HandOver, DiskHangs, DiskFull}

// cause is what this node has seen lately that explains the next change of the leader. It is for people: nothing is decided by it.
type cause struct {
	reason Reason
	ticks  int // for which it still counts while the leader stays
}

// expect notes why the leader is about to change.
func (l *Log) expect(reason Reason) { l.cause = cause{reason, causeTicks} }

// ageCause forgets a reason that has led to nothing.
func (l *Log) ageCause() {
	if l.cause.ticks = max(0, l.cause.ticks-1); l.cause.ticks == 0 {
		l.cause.reason = ""
	}
}

// announce tells the other members why this node is about to stop leading. Nodes of older builds drop the message.
func (l *Log) announce(reason Reason) {
	l.expect(reason)
	for code, r := range announced {
		if r != reason {
			continue
		}
		message := append(binary.BigEndian.AppendUint64([]byte{leaderLeaves}, l.told.Term), byte(code))
		for _, m := range l.Members() {
			l.transport.Send(m.RaftID, message, true) // without it they report a silent leader
		}
	}
}

func (l *Log) receiveAnnouncement(message []byte) error {
	if len(message) != leaderLeavesBytes || int(message[leaderLeavesBytes-1]) >= len(announced) {
		return errors.New("it names no reason for a leader to leave")
	}
	if binary.BigEndian.Uint64(message[1:]) == l.node.BasicStatus().GetTerm() {
		l.expect(announced[message[leaderLeavesBytes-1]])
	}
	return nil
}

// noteTransfer recognizes a handover that was not announced.
func (l *Log) noteTransfer(m *raftpb.Message) {
	forced := m.GetType() == raftpb.MsgVote && len(m.GetContext()) > 0 // only the vote of a handover has a context
	if l.cause.reason == "" && (forced || m.GetType() == raftpb.MsgTimeoutNow) {
		l.expect(HandOver)
	}
}

// explain fills in why now differs from what was told last.
func (l *Log) explain(now *Status) {
	before := l.told
	now.Former, now.Reason = before.Former, before.Reason
	if before.Leader == raft.None || now.Leader == before.Leader && now.Term == before.Term {
		if now.Reason == "" {
			now.Reason = FirstContact
		} else if before.Leader == raft.None && now.Leader != raft.None && now.Term == l.formerTerm {
			now.Reason = Reconnected
		}
		return // the same election goes on, or none
	}
	now.Former, l.formerTerm = before.Leader, before.Term
	switch {
	case l.cause.reason != "":
		now.Reason = l.cause.reason
	case before.Role != Leader:
		now.Reason = LeaderSilent
	case now.Term == before.Term:
		now.Reason = NoMajority
	default:
		now.Reason = NewerTerm
	}
	l.cause = cause{}
}
