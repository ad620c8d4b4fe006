package raft

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// diskStallState tracks a stalled disk. Heartbeats do not touch the disk, so the library would let
// a node with a stalled disk lead forever (docs/adr/0075).
//
// A leader with a stalled disk transfers leadership. A follower with a stalled disk neither accepts
// a transfer nor starts an election. It still votes, and it does campaign in the end if no other
// node is elected, because it may have the longest log, or all disks may be slow.
type diskStallState struct {
	stalled       bool
	leaderless    int // ticks without a leader
	pause         int // ticks until the next transfer attempt
	attempts      int
	lastResponder uint64 // the member that last responded to a heartbeat
	first         int    // position among the other voters of the first attempt's target
}

// tickDiskStall samples the state of the disk, and tries to transfer leadership while this node is
// the leader and its disk is stalled.
func (l *Log) tickDiskStall() {
	s := &l.diskStall
	s.stalled = l.diskStalled != nil && l.diskStalled()
	if s.leaderless++; l.node.BasicStatus().Lead != raft.None {
		s.leaderless = 0
	}
	if !s.stalled || !l.IsLeader() {
		s.pause, s.attempts = 1, 0
		return
	}
	if s.pause--; s.pause > 0 {
		return
	}
	others := slices.DeleteFunc(l.Followers(), func(m Progress) bool { return !m.IsVoter })
	if len(others) == 0 {
		return
	}
	// The target may be down or stalled too, so the attempts cycle through all voters. They start
	// with the voter that responded last.
	if s.attempts == 0 {
		s.first = max(0, slices.IndexFunc(others, func(m Progress) bool { return m.RaftID == s.lastResponder }))
	}
	if s.pause == 0 {
		l.announce(DiskHangs) // one tick early, or the vote request would overtake the announcement
		return
	}
	l.node.TransferLeader(others[(s.first+s.attempts)%len(others)].RaftID)
	// The library accepts no proposals during a transfer. After a round of failed attempts, pause
	// to leave time for work.
	if s.attempts++; s.attempts%len(others) == 0 {
		s.pause = diskStallTicks
	} else {
		s.pause = electionTicks / 2
	}
}

// declinesLeadership reports whether m must be dropped, because it could make this node the leader
// while its disk is stalled.
func (l *Log) declinesLeadership(m *raftpb.Message) bool {
	s := &l.diskStall
	return s.stalled && (m.GetType() == raftpb.MsgTimeoutNow ||
		m.GetType() == raftpb.MsgPreVote && m.GetFrom() == l.id && s.leaderless < diskStallTicks)
}
