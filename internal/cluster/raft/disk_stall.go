package raft

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// diskStallState tracks a stalled disk. Heartbeats do not touch the disk, so the library would let
// a node with a stalled disk lead forever (docs/internals/adr/0075).
//
// A leader with a stalled disk transfers leadership. A follower with a stalled disk neither accepts
// a transfer nor starts an election. It still votes, and it does campaign in the end if no other
// node is elected, because it may have the longest log, or all disks may be slow.
type diskStallState struct {
	stalled         bool
	leaderlessTicks int // ticks without a leader
	pauseTicks      int // ticks until the next transfer attempt
	// attempts counts the transfers that this leader has tried during the current stall.
	attempts      int
	lastResponder uint64 // the member that last responded to a heartbeat
	firstTarget   int    // position among the other voters of the first attempt's target
}

// tickDiskStall samples the state of the disk, and tries to transfer leadership while this node is
// the leader and its disk is stalled. Each attempt takes two ticks: the reason is announced when
// pauseTicks reaches 0, and the transfer starts on the next tick.
func (l *Log) tickDiskStall() {
	stall := &l.diskStall
	stall.stalled = l.diskStalled != nil && l.diskStalled()
	if stall.leaderlessTicks++; l.node.BasicStatus().Lead != raft.None {
		stall.leaderlessTicks = 0
	}
	if !stall.stalled || !l.IsLeader() {
		stall.pauseTicks, stall.attempts = 1, 0
		return
	}
	if stall.pauseTicks--; stall.pauseTicks > 0 {
		return
	}
	voters := slices.DeleteFunc(l.Followers(), func(m Progress) bool { return !m.IsVoter })
	if len(voters) == 0 {
		return
	}
	// The target may be down or stalled too, so the attempts cycle through all voters. They start
	// with the voter that responded last.
	if stall.attempts == 0 {
		stall.firstTarget = max(0, slices.IndexFunc(voters, func(m Progress) bool { return m.RaftID == stall.lastResponder }))
	}
	if stall.pauseTicks == 0 {
		// Announce the reason one tick before the transfer. Otherwise the target's vote request
		// could reach the other followers before the announcement.
		l.announceStepDown(DiskStalled)
		return
	}
	l.node.TransferLeader(voters[(stall.firstTarget+stall.attempts)%len(voters)].RaftID)
	// The library accepts no proposals during a transfer. Once a transfer to each voter has been
	// tried in vain, pause for longer, so that the leader can process proposals.
	if stall.attempts++; stall.attempts%len(voters) == 0 {
		stall.pauseTicks = diskStallTicks
	} else {
		stall.pauseTicks = electionTicks / 2
	}
}

// declinesLeadership reports whether m must be dropped, because it could make this node the leader
// while its disk is stalled. An incoming MsgTimeoutNow, which completes a transfer, is dropped
// throughout the stall. This node's own outgoing MsgPreVote is dropped only until the cluster has
// had no leader for diskStallTicks.
func (l *Log) declinesLeadership(m *raftpb.Message) bool {
	stall := &l.diskStall
	return stall.stalled && (m.GetType() == raftpb.MsgTimeoutNow ||
		m.GetType() == raftpb.MsgPreVote && m.GetFrom() == l.id && stall.leaderlessTicks < diskStallTicks)
}
