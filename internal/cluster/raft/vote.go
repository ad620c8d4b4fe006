package raft

import "go.etcd.io/raft/v3/raftpb"

// VoteAction is a step that a node takes in an election.
type VoteAction int

// The steps in an election.
const (
	PreVoteRequested VoteAction = iota + 1 // the node checks whether it could win
	VoteRequested                          // the node is a candidate
	VoteGranted
	VoteRejected
)

// Vote describes a step of this node in an election. It is only for diagnostics.
type Vote struct {
	Action    VoteAction
	Term      uint64
	Candidate uint64 // Raft ID
}

// reportVote calls Options.OnVote if the outgoing message m is a step in an election. A request that
// goes to several nodes, or is repeated for the same term, is reported once.
func (l *Log) reportVote(m *raftpb.Message) {
	vote := Vote{Term: m.GetTerm(), Candidate: l.id}
	switch m.GetType() {
	case raftpb.MsgPreVote:
		vote.Action = PreVoteRequested
	case raftpb.MsgVote:
		vote.Action = VoteRequested
	case raftpb.MsgVoteResp:
		vote.Action, vote.Candidate = VoteGranted, m.GetTo()
		if m.GetReject() {
			vote.Action = VoteRejected
		}
	default:
		return
	}
	if l.onVote != nil && vote != l.lastVote {
		l.lastVote = vote
		l.onVote(vote)
	}
}
