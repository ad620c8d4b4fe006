package raft

import (
	"cmp"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// Change says what an entry does to the members, for the Raft library. What it means to everybody else is in the entry's data.
type Change uint8

// The changes.
const (
	AddLearner Change = iota + 1 // a member that gets the log, and does not vote
	AddVoter                     // a new member that votes, or a learner from now on
	Remove
)

// ProposeChange puts p into the log, as an entry that changes the part of the member with that Raft id. It answers p with *NoLeaderError where this node does
// not lead, and with *ChangeWaitsError while another change is under way.
func (l *Log) ProposeChange(p *Proposal, change Change, id uint64) {
	defer recoverLibrary(&l.broken)
	if p.Wanted != nil && !p.Wanted() {
		return
	}
	full := l.refusal()
	status := l.node.BasicStatus()
	switch {
	case full != nil:
		p.Taken(0, full)
	case status.RaftState != raft.StateLeader:
		p.Taken(0, &NoLeaderError{})
	case l.changing == status.GetTerm() || l.appliedTerm != status.GetTerm():
		p.Taken(0, &ChangeWaitsError{}) // the library would make it an entry that does nothing
	default:
		kind := map[Change]raftpb.ConfChangeType{AddLearner: raftpb.ConfChangeAddLearnerNode, AddVoter: raftpb.ConfChangeAddNode, Remove: raftpb.ConfChangeRemoveNode}[change]
		err := l.node.ProposeConfChange(&raftpb.ConfChangeV2{
			Context: p.Data, Changes: []*raftpb.ConfChangeSingle{{Type: &kind, NodeId: &id}},
		})
		if err != nil {
			p.Taken(0, &ChangeWaitsError{})
			return
		}
		l.changing = status.GetTerm()
		l.unsaved = append(l.unsaved, proposed{p, l.changing})
	}
}

// TransferLeadership asks the member with that Raft id to take over. It may fail without a word.
func (l *Log) TransferLeadership(to uint64) {
	defer recoverLibrary(&l.broken)
	l.announce(HandOver)
	l.node.TransferLeader(to)
}

// Campaign starts an election, unless this node leads or does not vote.
func (l *Log) Campaign() {
	defer recoverLibrary(&l.broken)
	if !l.Leads() {
		l.expect(Requested)
	}
	_ = l.node.Campaign() // whoever cannot be elected stays what it is
}

// Member says how far another member is, as its leader knows.
type Member struct {
	RaftID  uint64
	Votes   bool
	Active  bool   // heard of within an election timeout
	Matches uint64 // up to this index it has the log
}

// Members returns the others. Only a leader knows them; elsewhere there are none.
func (l *Log) Members() (list []Member) {
	l.node.WithProgress(func(id uint64, kind raft.ProgressType, p tracker.Progress) {
		if id != l.id && l.Leads() {
			list = append(list, Member{RaftID: id, Votes: kind == raft.ProgressTypePeer, Active: p.RecentActive, Matches: p.Match})
		}
	})
	slices.SortFunc(list, func(a, b Member) int { return cmp.Compare(a.RaftID, b.RaftID) })
	return list
}

// Leads reports whether this node leads.
func (l *Log) Leads() bool { return l.node.BasicStatus().RaftState == raft.StateLeader }

// LastIndex returns the last entry of the log, decided or not.
func (l *Log) LastIndex() uint64 {
	last, _ := l.store.LastIndex() // never fails
	return last
}

// Role is what a member does in an election.
type Role string

// The roles.
const (
	Follower  Role = "Follower"
	Candidate Role = "Candidate"
	Leader    Role = "Leader"
)

// Status says who leads.
type Status struct {
	Leader uint64 // Raft id; 0: nobody, as far as this node knows
	Term   uint64
	Role   Role   // of this node
	Former uint64 // the leader before, which may be the same; 0: this node has known none
	Reason Reason // why that one has stopped leading
}

// status returns the Status of now.
func (l *Log) status() Status {
	now := l.node.BasicStatus()
	s := Status{Leader: now.Lead, Term: now.GetTerm(), Role: Follower}
	switch now.RaftState {
	case raft.StateLeader:
		s.Role = Leader
	case raft.StateCandidate, raft.StatePreCandidate:
		s.Role = Candidate
	default:
	}
	return s
}

// tell reports a Status that is new.
func (l *Log) tell() {
	now := l.status()
	if l.explain(&now); now != l.told {
		l.told = now
		if l.changed != nil {
			l.changed(now)
		}
	}
}
