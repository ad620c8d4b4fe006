package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/raft"
)

// leaderState is the published Raft status, with the channel that signals its next change.
type leadership struct {
	raft.Status
	since time.Time
	next  chan struct{} // closed when the status changes
}

// Leadership describes the current leader, as this node sees it.
type Leadership struct {
	Leader string // tag of the leader; empty if this node knows of none
	Term   uint64
	Role   raft.Role // this node's role
	Since  time.Time
	Former string      // tag of the previous leader, which may equal Leader; empty if there was none
	Reason raft.Reason // why the previous leader lost leadership
}

// Leadership returns this node's view of the leader.
func (c *Cluster) Leadership() Leadership {
	now := c.lead.Load()
	return Leadership{Leader: c.tagOf(now.Leader), Term: now.Term, Role: now.Role, Since: now.since, Former: c.tagOf(now.Former), Reason: now.Reason}
}

// tagOf returns the tag of the node with the given Raft ID, or "" if there is none.
func (c *Cluster) tagOf(raftID uint64) string {
	node, _ := c.State().NodeByID(raftID)
	return node.Tag
}

// LeaderChange records an election, or the loss of a leader, as this node observed it.
type LeaderChange struct {
	Seq    uint64 // sequence number, starting at 1
	At     time.Time
	Term   uint64
	Leader string      // tag of the new leader; empty if this node knows of none
	Former string      // tag of the previous leader, which may equal Leader; empty if there was none
	Reason raft.Reason // why the previous leader lost leadership
}

// reasonTexts has a format for each reason. Its argument names the previous leader.
var reasonTexts = map[raft.Reason]string{
	raft.Reconnected:  "contact with %s is back, without an election",
	raft.LeaderSilent: "%s stopped responding",
	raft.HandOver:     "%s handed over",
	raft.Requested:    "an operator requested an election while %s was the leader",
	raft.DiskHangs:    "%s handed over because its disk does not respond",
	raft.DiskFull:     "%s stepped down because its disk is full",
	raft.Stalled:      "%s stalled, because its disk does not respond or it was paused",
	raft.NoMajority:   "%s stepped down because it cannot reach a majority",
	raft.NewerTerm:    "%s was replaced while it was out of contact",
}

// String returns a sentence for the event log.
func (e LeaderChange) String() string {
	text := "The cluster has no leader"
	if e.Leader != "" {
		text = fmt.Sprintf("Node %s is the leader in term %d", e.Leader, e.Term)
	}
	format, ok := reasonTexts[e.Reason]
	switch {
	case !ok:
		return text
	case e.Former == "":
		return text + ": " + fmt.Sprintf(format, "the former leader")
	}
	return text + ": " + fmt.Sprintf(format, "node "+e.Former)
}

// LeaderChanges returns the leader changes with a Seq greater than after, oldest first. The node
// keeps the last 64 changes since it started. A single-node cluster records none.
func (c *Cluster) LeaderChanges(after uint64) []LeaderChange {
	e := &c.elections
	e.mu.Lock()
	defer e.mu.Unlock()
	first, _ := slices.BinarySearchFunc(e.changes, after+1, func(c LeaderChange, seq uint64) int { return cmp.Compare(c.Seq, seq) })
	return slices.Clone(e.changes[first:])
}

// electionTracker records leader changes, and watches this node's Raft loop for stalls. A leader
// whose loop is blocked on the disk cannot learn that it has been replaced, so a timer makes the
// node stop reporting itself as the leader.
type elections struct {
	mu      sync.Mutex // guards the fields below, and serializes stores to Cluster.leadership
	changes []LeaderChange
	seq     uint64
	own     raft.Status // the last status that the Raft loop reported
	watch   *time.Timer // fires when a leader's loop is blocked; nil until this node first leads
	stalled int         // ticks after a stall until raftStatus is trusted again
}

// leadershipChanged publishes a new Raft status. The Raft loop calls it.
func (c *Cluster) leadershipChanged(now raft.Status) {
	e := &c.elections
	e.mu.Lock()
	defer e.mu.Unlock()
	if shown := c.lead.Load(); shown.Leader == 0 && shown.Reason == raft.Stalled && (now.Reason == raft.NewerTerm || now.Reason == raft.NoMajority) {
		now.Reason = raft.Stalled // the loop sees only the consequence of the stall
	}
	e.own, e.stalled = now, 0
	c.showLeadership(now)
	c.windWatch()
}

// onTick is called by the Raft loop on each tick. It resets the stall timer, republishes the
// leadership if it has survived a stall, and reports whether the disk is stalled.
func (c *Cluster) turn() (sick bool) {
	e := &c.elections
	e.mu.Lock()
	if e.stalled > 0 {
		if e.stalled--; e.stalled == 0 {
			again := e.own
			again.Former, again.Reason = again.Leader, raft.Reconnected
			c.showLeadership(again)
		}
	}
	c.windWatch()
	e.mu.Unlock()
	return c.options.DiskHangs != nil && c.options.DiskHangs()
}

// resetStallTimerLocked restarts the stall timer if this node is the leader. elections.mu must be
// held.
func (c *Cluster) windWatch() {
	switch e := &c.elections; {
	case c.options.StalledAfter == 0 || e.own.Role != raft.Leader:
	case e.watch == nil:
		e.watch = time.AfterFunc(c.options.StalledAfter, c.stall)
	default:
		e.watch.Reset(c.options.StalledAfter)
	}
}

// onStall runs when the stall timer fires. It reports a leader whose loop is blocked as a follower,
// unless it is the only voter.
func (c *Cluster) stall() {
	e := &c.elections
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.own.Role != raft.Leader || c.State().Voters() < 2 {
		return
	}
	e.stalled = stalledTicks
	c.showLeadership(raft.Status{Term: e.own.Term, Role: raft.Follower, Former: e.own.Leader, Reason: raft.Stalled})
}

func (e *elections) stopWatch() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.watch != nil {
		e.watch.Stop()
	}
}

// publishLeadershipLocked publishes status, and records a LeaderChange if the leader or its term
// has changed. elections.mu must be held.
func (c *Cluster) showLeadership(now raft.Status) {
	if c.lead.Load().Status == now {
		return
	}
	at := c.now()
	before := c.lead.Swap(&leadership{Status: now, since: at, next: make(chan struct{})})
	close(before.next)
	if now.Leader == before.Leader && (now.Leader == 0 || now.Term == before.Term) || len(c.State().Nodes) < 2 {
		return
	}
	leader := c.tagOf(now.Leader)
	if now.Leader != 0 && leader == "" {
		return // this node is still joining, and does not know the other nodes yet
	}
	e := &c.elections
	e.seq++
	change := LeaderChange{Seq: e.seq, At: at.UTC(), Term: now.Term, Leader: leader, Former: c.tagOf(now.Former), Reason: now.Reason}
	e.changes = append(e.changes[max(0, len(e.changes)+1-leaderChangesMax):], change)
}
