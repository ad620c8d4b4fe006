package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/raft"
)

// leadership is who leads, with the bell for the next.
type leadership struct {
	raft.Status
	since time.Time
	next  chan struct{} // closed when that has changed
}

// Leadership says who leads.
type Leadership struct {
	Leader string // tag; empty: nobody, as far as this node knows
	Term   uint64
	Role   raft.Role // of this node
	Since  time.Time
	Former string      // tag of the leader before, which may be the same; empty: this node has known none
	Reason raft.Reason // why that one has stopped leading
}

// Leadership returns who leads.
func (c *Cluster) Leadership() Leadership {
	now := c.lead.Load()
	return Leadership{Leader: c.tagOf(now.Leader), Term: now.Term, Role: now.Role, Since: now.since, Former: c.tagOf(now.Former), Reason: now.Reason}
}

// tagOf returns the tag of a node, or nothing.
func (c *Cluster) tagOf(raftID uint64) string {
	node, _ := c.State().NodeByID(raftID)
	return node.Tag
}

// LeaderChange is an election, or the loss of a leader, as this node has seen it.
type LeaderChange struct {
	Seq    uint64 // from 1
	At     time.Time
	Term   uint64
	Leader string      // tag; empty: nobody leads, as far as this node knows
	Former string      // tag of the leader before, which may be the same; empty: this node has known none
	Reason raft.Reason // why that one has stopped leading
}

// reasonTexts say what the former leader did.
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

// String returns a sentence for a log of events.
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

// LeaderChanges returns the changes of the leader that this node has seen since it started, those after the one with that Seq, oldest first. The last 64
// are kept. A node that is alone has none.
func (c *Cluster) LeaderChanges(after uint64) []LeaderChange {
	e := &c.elections
	e.mu.Lock()
	defer e.mu.Unlock()
	first, _ := slices.BinarySearchFunc(e.changes, after+1, func(c LeaderChange, seq uint64) int { return cmp.Compare(c.Seq, seq) })
	return slices.Clone(e.changes[first:])
}

// elections is what this node remembers of leaders, and the watch over its own raft loop. A leader that waits for its disk cannot find out that it was
// replaced, so a timer takes the title from it.
type elections struct {
	mu      sync.Mutex // guards what follows, and stores to Cluster.lead
	changes []LeaderChange
	seq     uint64
	own     raft.Status // what the raft loop has said last
	watch   *time.Timer // fires when the loop of a leader stands still; nil before this node first leads
	stalled int         // ticks until own is believed again
}

// leadershipChanged is called by the raft loop.
func (c *Cluster) leadershipChanged(now raft.Status) {
	e := &c.elections
	e.mu.Lock()
	defer e.mu.Unlock()
	if shown := c.lead.Load(); shown.Leader == 0 && shown.Reason == raft.Stalled && (now.Reason == raft.NewerTerm || now.Reason == raft.NoMajority) {
		now.Reason = raft.Stalled // the loop only sees what has come of it
	}
	e.own, e.stalled = now, 0
	c.showLeadership(now)
	c.windWatch()
}

// turn is called by the raft loop at each tick, and tells it whether the disk hangs.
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

// windWatch gives the loop of a leader new time. elections.mu is held.
func (c *Cluster) windWatch() {
	switch e := &c.elections; {
	case c.options.StalledAfter == 0 || e.own.Role != raft.Leader:
	case e.watch == nil:
		e.watch = time.AfterFunc(c.options.StalledAfter, c.stall)
	default:
		e.watch.Reset(c.options.StalledAfter)
	}
}

// stall takes the title from a leader whose loop stands still.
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

// showLeadership publishes who leads, and notes a change. elections.mu is held.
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
		return // of a node that is just joining, and knows nobody yet
	}
	e := &c.elections
	e.seq++
	change := LeaderChange{Seq: e.seq, At: at.UTC(), Term: now.Term, Leader: leader, Former: c.tagOf(now.Former), Reason: now.Reason}
	e.changes = append(e.changes[max(0, len(e.changes)+1-leaderChangesMax):], change)
}
