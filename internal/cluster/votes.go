package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/raft"
)

// Vote records a candidacy or a vote of this node.
type Vote struct {
	Seq       uint64 // from the same sequence as LeaderChange.Seq
	At        time.Time
	Action    raft.VoteAction
	Term      uint64
	Node      string // tag of this node
	Candidate string // tag; empty if this node does not know the candidate yet
}

// String returns a sentence for the event log.
func (v Vote) String() string {
	candidate := cmp.Or(v.Candidate, "(unknown)")
	switch v.Action {
	case raft.PreVoteRequested:
		return fmt.Sprintf("Node %s requests pre-votes for term %d", v.Node, v.Term)
	case raft.VoteRequested:
		return fmt.Sprintf("Node %s is a candidate in term %d", v.Node, v.Term)
	case raft.VoteGranted:
		return fmt.Sprintf("Node %s votes for node %s in term %d", v.Node, candidate, v.Term)
	default:
		return fmt.Sprintf("Node %s denies node %s its vote in term %d", v.Node, candidate, v.Term)
	}
}

// Votes returns the votes whose Seq is greater than lastSeq, oldest first. The node keeps the last
// 64 since it started. A single-node cluster records none.
func (c *Cluster) Votes(lastSeq uint64) []Vote {
	t := &c.elections
	t.mu.Lock()
	defer t.mu.Unlock()
	first, _ := slices.BinarySearchFunc(t.votes, lastSeq+1, func(v Vote, seq uint64) int { return cmp.Compare(v.Seq, seq) })
	return slices.Clone(t.votes[first:])
}

// onVote records a step in an election. The Raft loop calls it.
func (c *Cluster) onVote(v raft.Vote) {
	vote := Vote{At: c.now().UTC(), Action: v.Action, Term: v.Term, Node: c.Tag(), Candidate: c.nodeTag(v.Candidate)}
	t := &c.elections
	t.mu.Lock()
	defer t.mu.Unlock()
	t.seq++
	vote.Seq = t.seq
	t.votes = append(t.votes[max(0, len(t.votes)+1-leaderChangesMax):], vote)
}
