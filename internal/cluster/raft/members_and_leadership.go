package raft

import (
	"cmp"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// ChangeType is the type of a configuration change, as the Raft library sees it. The entry's data
// describes the change for the state machine.
type ChangeType uint8

// The types of configuration changes.
const (
	AddLearner ChangeType = iota + 1 // add a member that receives the log but does not vote
	AddVoter                         // add a voter, or promote a learner
	Remove
)

// ProposeConfChange appends p to the log as a configuration change for the member with the given
// Raft ID. It fails p with a *NoLeaderError if this node is not the leader, and with a
// *ConfChangePendingError while another change is in progress.
func (l *Log) ProposeConfChange(p *Proposal, change ChangeType, id uint64) {
	defer recoverLibraryPanic(&l.err)
	if p.Claim != nil && !p.Claim() {
		return
	}
	fullErr := l.checkDiskFull()
	status := l.node.BasicStatus()
	switch {
	case fullErr != nil:
		p.OnAccepted(0, fullErr)
	case status.RaftState != raft.StateLeader:
		p.OnAccepted(0, &NoLeaderError{})
	case l.confChangeTerm == status.GetTerm() || l.appliedTerm != status.GetTerm():
		// Either a change of this term is not applied yet, or this leader has applied no entry of
		// its own term, so its log may still hold an earlier leader's change. The library would
		// silently replace the new change with an empty entry.
		p.OnAccepted(0, &ConfChangePendingError{})
	default:
		kind := map[ChangeType]raftpb.ConfChangeType{
			AddLearner: raftpb.ConfChangeAddLearnerNode, AddVoter: raftpb.ConfChangeAddNode, Remove: raftpb.ConfChangeRemoveNode,
		}[change]
		err := l.node.ProposeConfChange(&raftpb.ConfChangeV2{
			Context: p.Data, Changes: []*raftpb.ConfChangeSingle{{Type: &kind, NodeId: &id}},
		})
		if err != nil {
			p.OnAccepted(0, &ConfChangePendingError{})
			return
		}
		l.confChangeTerm = status.GetTerm()
		l.unsavedProposals = append(l.unsavedProposals, unsavedProposal{p, l.confChangeTerm})
	}
}

// TransferLeadership asks the member with the given Raft ID to take over as the leader. The
// transfer may fail silently.
func (l *Log) TransferLeadership(to uint64) {
	defer recoverLibraryPanic(&l.err)
	l.announceStepDown(LeadershipTransfer)
	l.node.TransferLeader(to)
}

// Campaign starts an election, unless this node is the leader or not a voter.
func (l *Log) Campaign() {
	defer recoverLibraryPanic(&l.err)
	if !l.IsLeader() {
		l.expectReason(ElectionRequested)
	}
	_ = l.node.Campaign() // a node that cannot be elected keeps its role
}

// Progress describes a follower as the leader sees it.
type Progress struct {
	RaftID       uint64
	IsVoter      bool
	RecentActive bool   // the follower has responded within the election timeout
	Match        uint64 // the highest index that is known to be in its log
}

// Followers returns the progress of all other members, sorted by Raft ID. It returns nil unless
// this node is the leader.
func (l *Log) Followers() (list []Progress) {
	l.node.WithProgress(func(id uint64, kind raft.ProgressType, p tracker.Progress) {
		if id != l.id && l.IsLeader() {
			list = append(list, Progress{RaftID: id, IsVoter: kind == raft.ProgressTypePeer, RecentActive: p.RecentActive, Match: p.Match})
		}
	})
	slices.SortFunc(list, func(a, b Progress) int { return cmp.Compare(a.RaftID, b.RaftID) })
	return list
}

// IsLeader reports whether this node is the leader.
func (l *Log) IsLeader() bool { return l.node.BasicStatus().RaftState == raft.StateLeader }

// LastIndex returns the index of the last entry in the log, whether or not it is committed.
func (l *Log) LastIndex() uint64 {
	last, _ := l.store.LastIndex() // never fails
	return last
}

// Role is a node's Raft role.
type Role string

// The roles.
const (
	Follower  Role = "Follower"
	Candidate Role = "Candidate"
	Leader    Role = "Leader"
)

// Status describes the leadership, as this node sees it.
type Status struct {
	Leader uint64 // Raft ID of the leader; 0 if this node knows of none
	Term   uint64
	Role   Role   // this node's role
	Former uint64 // the previous leader, which may equal Leader; 0 if there was none
	Reason Reason // why the previous leader lost leadership
}

// status returns the current Status, without Former and Reason.
func (l *Log) status() Status {
	basic := l.node.BasicStatus()
	s := Status{Leader: basic.Lead, Term: basic.GetTerm(), Role: Follower}
	switch basic.RaftState {
	case raft.StateLeader:
		s.Role = Leader
	case raft.StateCandidate, raft.StatePreCandidate:
		s.Role = Candidate
	default:
	}
	return s
}

// reportStatus calls Options.OnStatusChange if the Status has changed.
func (l *Log) reportStatus() {
	current := l.status()
	if l.fillReason(&current); current != l.lastStatus {
		l.lastStatus = current
		if l.onStatusChange != nil {
			l.onStatusChange(current)
		}
	}
}
