package gossip_test

import (
	"container/heap"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
)

// sim simulates a cluster in virtual time. Its seed determines everything that happens.
type sim struct {
	t             *testing.T
	rand          *rand.Rand
	now           time.Time
	events        eventQueue
	lastEventSeq  int
	nodes         []*node
	lossRate      float64
	delayMax      time.Duration
	peakSentBytes int // the most bytes that any node has sent in one round
}

// node is a simulated node. The payload that it publishes consists of its label, which tests change
// in order to watch it spread, paddingBytes zero bytes, and an 8-byte sequence number.
type node struct {
	id             uint64
	table          *gossip.Table // nil while the node is down
	clockOffset    time.Duration
	label          string
	paddingBytes   int
	partition      int       // nodes in different partitions cannot reach each other
	members        []uint64  // the members as this node knows them
	lastRound      time.Time // when it last started a round
	roundSentBytes int
	starts         int
	published      uint64 // number of payloads published
	// latestSeen holds the highest sequence number seen from each node, for checkOrder. It is nil,
	// which turns that check off, unless a test sets it.
	latestSeen map[uint64]uint64
}

type event struct {
	at  time.Time
	seq int
	run func()
}

// eventQueue is a heap of events, ordered by time and then by sequence number.
type eventQueue []event

func (e eventQueue) Len() int { return len(e) }
func (e eventQueue) Less(i, j int) bool {
	return e[i].at.Before(e[j].at) || e[i].at.Equal(e[j].at) && e[i].seq < e[j].seq
}
func (e eventQueue) Swap(i, j int) { e[i], e[j] = e[j], e[i] }
func (e *eventQueue) Push(x any)   { *e = append(*e, x.(event)) }
func (e *eventQueue) Pop() any {
	last := (*e)[len(*e)-1]
	*e = (*e)[:len(*e)-1]
	return last
}

// round is the interval between two gossip rounds of a node.
const round = time.Second

// newSim starts count nodes, whose payloads have paddingBytes bytes of padding.
func newSim(t *testing.T, seed uint64, count, paddingBytes int) *sim {
	t.Helper()
	s := &sim{t: t, rand: rand.New(rand.NewPCG(seed, 0)), now: time.Unix(1_800_000_000, 0), lossRate: 0.1, delayMax: 300 * time.Millisecond}
	var members []uint64
	for range count {
		members = append(members, s.rand.Uint64())
	}
	for _, id := range members {
		n := &node{id: id, members: members, label: "first", paddingBytes: paddingBytes}
		s.nodes = append(s.nodes, n)
		s.start(n)
	}
	return s
}

func (s *sim) schedule(d time.Duration, run func()) {
	s.lastEventSeq++
	heap.Push(&s.events, event{s.now.Add(d), s.lastEventSeq, run})
}

// start starts a node, which then runs one round per second.
func (s *sim) start(n *node) {
	n.starts++
	n.table = gossip.New(n.id, s.now.Add(n.clockOffset), rand.New(rand.NewPCG(s.rand.Uint64(), 0)))
	s.schedule(time.Duration(s.rand.Int64N(int64(round))), func() { s.runRound(n, n.starts) })
}

// runRound runs one round of n and schedules the next. incarnation is the value of n.starts for
// which the round was scheduled, so the rounds of an earlier start end after a restart.
func (s *sim) runRound(n *node, incarnation int) {
	if n.table == nil || n.starts != incarnation {
		return
	}
	n.roundSentBytes, n.lastRound = 0, s.now
	n.published++
	payload := binary.BigEndian.AppendUint64(append([]byte(n.label), make([]byte, n.paddingBytes)...), n.published)
	for _, m := range n.table.Round(s.now.Add(n.clockOffset), payload, n.members) {
		s.post(n, m.To, m.Data)
	}
	s.schedule(round, func() { s.runRound(n, incarnation) })
}

// post delivers data after a random delay, unless it is lost, and posts the response in the same
// way.
func (s *sim) post(from *node, to uint64, data []byte) {
	from.roundSentBytes += len(data)
	s.peakSentBytes = max(s.peakSentBytes, from.roundSentBytes)
	for _, n := range s.nodes {
		if n.id != to || s.rand.Float64() < s.lossRate {
			continue
		}
		s.schedule(time.Duration(s.rand.Int64N(int64(s.delayMax))), func() {
			if n.table == nil || n.partition != from.partition {
				return
			}
			response, err := n.table.Receive(s.now.Add(n.clockOffset), data)
			if err != nil {
				s.t.Fatal(err)
			}
			n.checkOrder(s.t)
			if response != nil {
				s.post(n, from.id, response)
			}
		})
	}
}

// checkOrder fails the test if an older payload has replaced a newer one.
func (n *node) checkOrder(t *testing.T) {
	t.Helper()
	if n.latestSeen == nil {
		return
	}
	for _, status := range n.table.Statuses() {
		seq := binary.BigEndian.Uint64(status.Payload[len(status.Payload)-8:])
		if seq < n.latestSeen[status.ID] {
			t.Errorf("a node had payload %d of a peer, and now has the older payload %d", n.latestSeen[status.ID], seq)
		}
		n.latestSeen[status.ID] = seq
	}
}

// run advances virtual time by d.
func (s *sim) run(d time.Duration) {
	for end := s.now.Add(d); ; {
		if len(s.events) == 0 || s.events[0].at.After(end) {
			s.now = end
			return
		}
		e := heap.Pop(&s.events).(event)
		s.now = e.at
		e.run()
	}
}

// roundsUntil runs rounds until problem returns "", and returns how many it took. It fails the test
// after limit rounds.
func (s *sim) roundsUntil(limit int, problem func() string) int {
	s.t.Helper()
	for i := range limit {
		if problem() == "" {
			return i
		}
		s.run(round)
	}
	if text := problem(); text != "" {
		s.t.Fatalf("after %d rounds: %s", limit, text)
	}
	return limit
}

// divergence describes a running node that lacks the current label of a node in its partition, or
// that still has the status of a removed node. It returns "" if there is none.
func (s *sim) divergence() string {
	for _, n := range s.nodes {
		if n.table == nil {
			continue
		}
		statuses := map[uint64]string{}
		for _, entry := range n.table.Statuses() {
			statuses[entry.ID] = string(entry.Payload[:len(entry.Payload)-n.paddingBytes-8])
		}
		for i, other := range s.nodes {
			got, known := statuses[other.id]
			delete(statuses, other.id)
			if other.partition == n.partition && got != other.label {
				return fmt.Sprintf("the known label of node %d is %q (status known: %t), want %q", i, got, known, other.label)
			}
		}
		if len(statuses) > 0 {
			return fmt.Sprintf("statuses of removed nodes are still known: %v", statuses)
		}
	}
	return ""
}

// remove removes s.nodes[i] from the cluster. The other nodes learn of the removal at different
// times, as they would from the Raft log.
func (s *sim) remove(i int) {
	removed := s.nodes[i]
	removed.table = nil
	s.nodes = append(s.nodes[:i:i], s.nodes[i+1:]...)
	var members []uint64
	for _, n := range s.nodes {
		members = append(members, n.id)
	}
	for _, n := range s.nodes {
		s.schedule(time.Duration(s.rand.Int64N(int64(5*round))), func() {
			if len(members) < len(n.members) { // a later removal may have been applied already
				n.members = members
			}
		})
	}
}

func runWithSeeds(t *testing.T, scenario func(t *testing.T, seed uint64)) {
	t.Helper()
	seeds := uint64(4)
	if testing.Short() {
		seeds = 1
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { t.Parallel(); scenario(t, seed) })
	}
}

// A status reaches 100 nodes within 12 rounds, although every tenth message is lost. Crashes,
// restarts and partitions delay it only while they last.
func TestTable_HundredNodesConverge(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	runWithSeeds(t, func(t *testing.T, seed uint64) {
		t.Helper()
		const roundsMax = 12
		s := newSim(t, seed, 100, 500)
		s.nodes[0].latestSeen = map[uint64]uint64{}
		t.Log("converged after", s.roundsUntil(roundsMax, s.divergence), "rounds")
		s.nodes[7].label = "changed"
		t.Log("a change reached all nodes after", s.roundsUntil(roundsMax, s.divergence), "rounds")

		// Some nodes crash. One restarts with its clock set back by an hour, and its status still
		// spreads.
		for _, n := range s.nodes[10:20] {
			n.table = nil
		}
		s.run(20 * round)
		skewed := s.nodes[10]
		skewed.clockOffset, skewed.label, s.nodes[11].label = -time.Hour, "back", "back"
		s.start(skewed)
		s.start(s.nodes[11])
		s.roundsUntil(roundsMax, s.divergence)
		s.checkAges()

		// The two halves of a partition keep gossiping, and converge soon after it heals. The nodes
		// that are down publish nothing, so they keep their first label.
		for i, n := range s.nodes {
			n.partition = i % 2
			n.label = fmt.Sprint("side ", n.partition)
			if n.table == nil {
				n.label = "first"
			}
		}
		s.run(roundsMax * round)
		for _, n := range s.nodes {
			n.partition = 0
		}
		t.Log("healed after", s.roundsUntil(roundsMax, s.divergence), "rounds")

		s.remove(30)
		s.remove(12) // a node that is down
		s.run(roundsMax * round)
		s.roundsUntil(1, s.divergence)
		t.Log("at most", s.peakSentBytes, "bytes sent in a round")
		if s.peakSentBytes > gossip.RoundBytesMax {
			t.Errorf("a node sent %d bytes in a round, want at most RoundBytesMax", s.peakSentBytes)
		}
	})
}

// checkAges compares the publication time that each node reports for each status with the
// publisher's last round. The reported time may be up to 4 rounds later, because ages leave out
// network delay. It may be up to 12 rounds earlier, because the latest status may still be
// spreading, but only 2 rounds earlier if the publisher is down.
func (s *sim) checkAges() {
	s.t.Helper()
	for _, n := range s.nodes {
		if n.table == nil {
			continue
		}
		publishedAt := map[uint64]time.Time{}
		for _, status := range n.table.Statuses() {
			publishedAt[status.ID] = status.At.Add(-n.clockOffset)
		}
		for i, other := range s.nodes {
			if off := publishedAt[other.id].Sub(other.lastRound); off > 4*round || off < -12*round || other.table == nil && off < -2*round {
				s.t.Errorf("node %d published %v ago, and its reported time is off by %v; want -12 to +4 rounds, or -2 to +4 if it is down", i, s.now.Sub(other.lastRound), off)
				return
			}
		}
	}
}

// If the statuses are too large to be sent within one round's budget, all of them still spread,
// only more slowly, and no node exceeds the budget. Each payload has almost the maximum size; 20
// bytes are left for its label and sequence number.
func TestTable_SpreadsLargePayloadsWithinBudget(t *testing.T) {
	t.Parallel()
	runWithSeeds(t, func(t *testing.T, seed uint64) {
		t.Helper()
		s := newSim(t, seed, 60, gossip.PayloadBytesMax-20)
		s.run(80 * round)
		var oldest time.Duration
		for _, n := range s.nodes {
			known := n.table.Statuses()
			if len(known) != len(s.nodes) {
				t.Fatalf("a node has %d statuses, want %d", len(known), len(s.nodes))
			}
			for _, status := range known {
				oldest = max(oldest, s.now.Sub(status.At))
			}
		}
		t.Log("the oldest status is", oldest, "old; at most", s.peakSentBytes, "bytes sent in a round")
		if oldest > 40*round {
			t.Errorf("the oldest status is %v old, want at most 40 rounds", oldest)
		}
		if s.peakSentBytes > gossip.RoundBytesMax {
			t.Errorf("a node sent %d bytes in a round, want at most RoundBytesMax", s.peakSentBytes)
		}
	})
}
