package raft

import "go.etcd.io/raft/v3/raftpb"

// abstention keeps a node out of elections while its log may lack entries that it has acknowledged. Its
// vote could otherwise elect a leader that lacks them too.
//
// If all voters are running and no leader is elected, the voters that do not abstain are too few. The
// node then starts to vote, which lets a node with its original files win. If there is still no leader,
// it also campaigns.
type abstention struct {
	isActive     bool
	reachesAll   bool
	stalledTicks int // consecutive ticks with reachesAll
}

// SetReachesAll tells a node that abstains (see Options.Abstains) whether it reaches all other voters.
func (l *Log) SetReachesAll(reachesAll bool) { l.abstention.reachesAll = reachesAll }

// EndAbstention lets the node take part in elections, because it has caught up with a leader.
func (l *Log) EndAbstention() { l.abstention = abstention{} }

func (a *abstention) tick(hasLeader bool) {
	if a.stalledTicks++; !a.reachesAll || hasLeader {
		a.stalledTicks = 0
	}
}

func (a *abstention) mayCampaign() bool { return !a.isActive || a.stalledTicks > 2*abstainTicks }

// ignores reports whether the incoming message m must be dropped.
func (a *abstention) ignores(m *raftpb.Message) bool {
	isRequest := m.GetType() == raftpb.MsgPreVote || m.GetType() == raftpb.MsgVote
	return isRequest && a.isActive && a.stalledTicks <= abstainTicks
}
