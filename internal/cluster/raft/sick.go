package raft

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// sickness is what a member remembers while its disk hangs. Heartbeats need no disk, so the library would let it lead forever (docs/adr/0075).
//
// A sick leader hands over, and a sick follower neither takes over nor starts an election. It still votes, and if nobody else gets elected it runs after all:
// it may have the longest log, or all disks may be slow.
type sickness struct {
	now        bool
	leaderless int // ticks without a leader
	pause      int // ticks until the next attempt to hand over
	attempts   int
	heard      uint64 // the member that has answered a heartbeat last
	first      int    // the place of the member that the first attempt was for
}

// tickSickness hands over while this node is sick and leads.
func (l *Log) tickSickness() {
	s := &l.sickness
	s.now = l.sick != nil && l.sick()
	if s.leaderless++; l.node.BasicStatus().Lead != raft.None {
		s.leaderless = 0
	}
	if !s.now || !l.Leads() {
		s.pause, s.attempts = 1, 0
		return
	}
	if s.pause--; s.pause > 0 {
		return
	}
	others := slices.DeleteFunc(l.Members(), func(m Member) bool { return !m.Votes })
	if len(others) == 0 {
		return
	}
	// Who is chosen may be down or sick, too, so each gets its turn. The first is the one that was heard last.
	if s.attempts == 0 {
		s.first = max(0, slices.IndexFunc(others, func(m Member) bool { return m.RaftID == s.heard }))
	}
	if s.pause == 0 {
		l.announce(DiskHangs) // a tick ahead, or the request for votes overtakes it
		return
	}
	l.node.TransferLeader(others[(s.first+s.attempts)%len(others)].RaftID)
	// The library takes no proposals during an attempt, so those that nobody accepts must leave time for work.
	if s.attempts++; s.attempts%len(others) == 0 {
		s.pause = sickTicks
	} else {
		s.pause = electionTicks / 2
	}
}

// declines tells whether m would make this node the leader, and must be dropped.
func (l *Log) declines(m *raftpb.Message) bool {
	s := &l.sickness
	return s.now && (m.GetType() == raftpb.MsgTimeoutNow || m.GetType() == raftpb.MsgPreVote && m.GetFrom() == l.id && s.leaderless < sickTicks)
}
