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
type leaderState struct {
	raft.Status
	since   time.Time
	changed chan struct{} // closed when the status changes
}

// Leadership describes the current leader, as this node sees it.
type Leadership struct {
	Leader string // tag of the leader; empty if this node knows of none
	Term   uint64
	Role   raft.Role // this node's role
	// Since is when any of the other fields last changed on this node.
	Since time.Time
	// Former is the tag of the previous leader, or empty if there was none. It equals Leader if
	// that node was elected again, or if contact with it was lost and has returned.
	Former string
	Reason raft.Reason // why the previous leader lost leadership
}

// Leadership returns this node's view of the leader.
func (c *Cluster) Leadership() Leadership {
	current := c.leadership.Load()
	return Leadership{
		Leader: c.nodeTag(current.Leader), Term: current.Term, Role: current.Role, Since: current.since,
		Former: c.nodeTag(current.Former), Reason: current.Reason,
	}
}

// nodeTag returns the tag of the node with the given Raft ID, or "" if there is none.
func (c *Cluster) nodeTag(raftID uint64) string {
	node, _ := c.State().NodeByID(raftID)
	return node.Tag
}

// LeaderChange records an election, or the loss of a leader, as this node observed it.
type LeaderChange struct {
	Seq    uint64 // position among the leader changes and votes, starting at 1
	At     time.Time
	Term   uint64
	Leader string      // tag of the new leader; empty if this node knows of none
	Former string      // as in Leadership
	Reason raft.Reason // why the previous leader lost leadership
}

// reasonTexts has a format string for each reason. The argument of each format names the previous
// leader.
var reasonTexts = map[raft.Reason]string{
	raft.Reconnected:        "contact with %s is back, without an election",
	raft.LeaderSilent:       "%s stopped responding",
	raft.LeadershipTransfer: "%s handed over",
	raft.ElectionRequested:  "an operator requested an election while %s was the leader",
	raft.DiskStalled:        "%s handed over because its disk does not respond",
	raft.DiskFull:           "%s stepped down because its disk is full",
	raft.LoopStalled:        "%s stalled, because its disk does not respond or it was paused",
	raft.NoMajority:         "%s stepped down because it cannot reach a majority",
	raft.NewerTerm:          "%s was replaced while it was out of contact",
}

// String returns a sentence for the event log.
func (c LeaderChange) String() string {
	text := "The cluster has no leader"
	if c.Leader != "" {
		text = fmt.Sprintf("Node %s is the leader in term %d", c.Leader, c.Term)
	}
	format, ok := reasonTexts[c.Reason]
	switch {
	case !ok:
		return text
	case c.Former == "":
		return text + ": " + fmt.Sprintf(format, "the former leader")
	}
	return text + ": " + fmt.Sprintf(format, "node "+c.Former)
}

// LeaderChanges returns the leader changes whose Seq is greater than lastSeq, oldest first. The
// node keeps the last 64 changes since it started. A single-node cluster records none.
func (c *Cluster) LeaderChanges(lastSeq uint64) []LeaderChange {
	t := &c.elections
	t.mu.Lock()
	defer t.mu.Unlock()
	first, _ := slices.BinarySearchFunc(t.changes, lastSeq+1, func(c LeaderChange, seq uint64) int { return cmp.Compare(c.Seq, seq) })
	return slices.Clone(t.changes[first:])
}

// electionTracker records leader changes, and watches this node's Raft loop for stalls. A leader
// whose loop is blocked on the disk cannot learn that it has been replaced, so a timer makes the
// node stop reporting itself as the leader.
type electionTracker struct {
	mu         sync.Mutex // guards the fields below, and serializes stores to Cluster.leadership
	changes    []LeaderChange
	votes      []Vote
	seq        uint64
	raftStatus raft.Status // the last status that the Raft loop reported
	stallTimer *time.Timer // fires when a leader's loop is blocked; nil until this node first leads
	// ticks left, after a stall, until raftStatus is published again; 0 if there was no recent
	// stall
	stalledTicksLeft int
}

// onLeadershipChange publishes a new Raft status. The Raft loop calls it.
func (c *Cluster) onLeadershipChange(status raft.Status) {
	t := &c.elections
	t.mu.Lock()
	defer t.mu.Unlock()
	if reported := c.leadership.Load(); reported.Leader == 0 && reported.Reason == raft.LoopStalled &&
		(status.Reason == raft.NewerTerm || status.Reason == raft.NoMajority) {
		// This node has already reported that it stalled. The Raft loop sees only the consequence,
		// a newer term or a lost majority, so keep the stall as the reason.
		status.Reason = raft.LoopStalled
	}
	t.raftStatus, t.stalledTicksLeft = status, 0
	c.publishLeadershipLocked(status)
	c.resetStallTimerLocked()
}

// tickAndCheckDisk is called by the Raft loop on each tick. It resets the stall timer, because the
// tick shows that the loop is running. If the loop had stalled, and this node is still the leader
// stallRecoveryTicks later, tickAndCheckDisk publishes its leadership again.
//
// The result concerns the disk and not the loop: tickAndCheckDisk returns what Options.DiskStalled
// reports.
func (c *Cluster) tickAndCheckDisk() (diskStalled bool) {
	t := &c.elections
	t.mu.Lock()
	if t.stalledTicksLeft > 0 {
		if t.stalledTicksLeft--; t.stalledTicksLeft == 0 {
			restored := t.raftStatus
			restored.Former, restored.Reason = restored.Leader, raft.Reconnected
			c.publishLeadershipLocked(restored)
		}
	}
	c.resetStallTimerLocked()
	t.mu.Unlock()
	return c.options.DiskStalled != nil && c.options.DiskStalled()
}

// resetStallTimerLocked restarts the stall timer if this node is the leader. electionTracker.mu
// must be held.
func (c *Cluster) resetStallTimerLocked() {
	switch t := &c.elections; {
	case c.options.StallTimeout == 0 || t.raftStatus.Role != raft.Leader:
	case t.stallTimer == nil:
		t.stallTimer = time.AfterFunc(c.options.StallTimeout, c.onStall)
	default:
		t.stallTimer.Reset(c.options.StallTimeout)
	}
}

// onStall runs when the stall timer fires, which means that the Raft loop is blocked. If this node
// is the leader and not the only voter, onStall publishes it as a follower that knows of no leader.
func (c *Cluster) onStall() {
	t := &c.elections
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.raftStatus.Role != raft.Leader || c.State().VoterCount() < 2 {
		return
	}
	t.stalledTicksLeft = stallRecoveryTicks
	c.publishLeadershipLocked(raft.Status{Term: t.raftStatus.Term, Role: raft.Follower, Former: t.raftStatus.Leader, Reason: raft.LoopStalled})
}

func (t *electionTracker) stopStallTimer() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stallTimer != nil {
		t.stallTimer.Stop()
	}
}

// publishLeadershipLocked publishes status. In a cluster of several nodes, it also records a
// LeaderChange if the leader or its term has changed. electionTracker.mu must be held.
func (c *Cluster) publishLeadershipLocked(status raft.Status) {
	if c.leadership.Load().Status == status {
		return
	}
	at := c.now()
	previous := c.leadership.Swap(&leaderState{Status: status, since: at, changed: make(chan struct{})})
	close(previous.changed)
	if status.Leader == previous.Leader && (status.Leader == 0 || status.Term == previous.Term) || len(c.State().Nodes) < 2 {
		return
	}
	leader := c.nodeTag(status.Leader)
	if status.Leader != 0 && leader == "" {
		return // this node is still joining, and does not know the other nodes yet
	}
	t := &c.elections
	t.seq++
	change := LeaderChange{
		Seq: t.seq, At: at.UTC(), Term: status.Term, Leader: leader, Former: c.nodeTag(status.Former), Reason: status.Reason,
	}
	t.changes = append(t.changes[max(0, len(t.changes)+1-leaderChangesMax):], change)
}
