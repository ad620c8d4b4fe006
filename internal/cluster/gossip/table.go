package gossip

import (
	"bytes"
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/mutation"
)

// Table holds one node's copy of the statuses of all nodes. It is not safe for concurrent use.
type Table struct {
	self    uint64
	rand    *rand.Rand
	members []uint64
	known   map[uint64]*entry
	budget  int // bytes that may still be sent before the next round
}

// entry is the latest known status of a node.
type entry struct {
	version
	at      time.Time // when the node published it, by the local clock
	payload []byte
}

// Message is a message for the caller to post.
type Message struct {
	To   uint64 // Raft ID
	Data []byte // must not be modified
}

// NodeStatus is the latest status that a node has published.
type NodeStatus struct {
	ID         uint64
	Generation uint64    // changes with each start of the node
	At         time.Time // when it was published, by the local clock and ignoring network delay
	Payload    []byte    // must not be modified
}

// New returns the table for the node with the Raft ID self. The node's start time becomes its
// generation. The table owns r.
func New(self uint64, started time.Time, r *rand.Rand) *Table {
	t := &Table{self: self, rand: r, known: map[uint64]*entry{}}
	t.known[self] = &entry{version: version{generation: uint64(max(0, started.UnixMilli()))}}
	return t
}

// Self returns the Raft ID of the node that owns the table.
func (t *Table) Self() uint64 { return t.self }

// Round starts a round of gossip, and returns the messages to post. payload is this node's current
// status; it has at most PayloadBytesMax bytes, and must not be modified afterwards. members lists
// the Raft IDs of all nodes of the cluster. The statuses of nodes that are not in members are
// dropped.
func (t *Table) Round(now time.Time, payload []byte, members []uint64) []Message {
	invariant.Assert(len(payload) <= PayloadBytesMax, "gossip payload of %d bytes is too large", len(payload))
	t.members = slices.Clone(members)
	for id := range t.known {
		if id != t.self && !slices.Contains(members, id) && !mutation.Is(mutation.KeepRemoved) {
			delete(t.known, id)
		}
	}
	own := t.known[t.self]
	own.counter++
	own.at, own.payload = now, payload
	t.budget = RoundBytesMax
	others := slices.DeleteFunc(slices.Clone(members), func(id uint64) bool { return id == t.self })
	if len(others) == len(members) {
		return nil // this node is not a member yet, or was removed
	}
	digest := (&message{fullDigest: true, versions: t.digest()}).encode()
	var list []Message
	for i := range min(fanout, len(others)) {
		j := i + t.rand.IntN(len(others)-i)
		others[i], others[j] = others[j], others[i]
		if data := t.spend(digest); data != nil {
			list = append(list, Message{To: others[i], Data: data})
		}
	}
	return list
}

// digest returns the versions of all known statuses. It sorts them by ID, so that the table's
// behavior depends only on its random source and not on map order.
func (t *Table) digest() []digestEntry {
	list := make([]digestEntry, 0, len(t.known))
	for id, e := range t.known {
		list = append(list, digestEntry{id, e.version})
	}
	slices.SortFunc(list, func(a, b digestEntry) int { return cmp.Compare(a.id, b.id) })
	return list
}

// spend charges data to the round's budget and returns it. It returns nil if data does not fit.
func (t *Table) spend(data []byte) []byte {
	if len(data) > t.budget {
		return nil
	}
	t.budget -= len(data)
	return data
}

// Receive processes a message from another node, and returns the response to post to that node, or
// nil if there is none. The error is a *MessageError.
func (t *Table) Receive(now time.Time, data []byte) (response []byte, err error) {
	m, err := decodeMessage(data)
	if err != nil {
		return nil, err
	}
	for _, u := range m.updates {
		t.merge(now, u)
	}
	var reply message
	var newer []delta
	for _, theirs := range m.versions {
		ours := t.known[theirs.id]
		if theirs.id == t.self {
			t.advanceGeneration(theirs.version)
		}
		switch {
		case ours == nil:
			ours = &entry{}
			fallthrough
		case theirs.isNewerThan(ours.version):
			if m.fullDigest && theirs.id != t.self && slices.Contains(t.members, theirs.id) {
				reply.versions = append(reply.versions, digestEntry{theirs.id, ours.version})
			}
		case ours.isNewerThan(theirs.version):
			newer = append(newer, delta{theirs.id, ours, gap(ours.version, theirs.version)})
		}
	}
	if m.fullDigest {
		newer = append(newer, t.missingIn(m.versions)...)
	}
	reply.updates = t.pick(now, newer)
	if len(reply.versions)+len(reply.updates) == 0 {
		return nil, nil
	}
	return t.spend(reply.encode()), nil
}

// merge stores u if it is newer than the known status of its node.
func (t *Table) merge(now time.Time, u update) {
	if u.id == t.self {
		t.advanceGeneration(u.version)
		return
	}
	e := t.known[u.id]
	switch {
	case !slices.Contains(t.members, u.id): // the node was removed, or this node has not applied its addition yet
		return
	case e != nil && !u.isNewerThan(e.version) && !mutation.Is(mutation.TakeOlder):
		return
	}
	age := u.age
	if mutation.Is(mutation.ForgetAge) {
		age = 0
	}
	t.known[u.id] = &entry{version: u.version, at: now.Add(-age), payload: bytes.Clone(u.payload)}
}

// advanceGeneration moves this node to a generation after v, if peers have seen a newer version
// than its own. That happens when its clock was set back between two starts.
func (t *Table) advanceGeneration(v version) {
	if own := t.known[t.self]; v.isNewerThan(own.version) && !mutation.Is(mutation.KeepLife) {
		own.version = version{generation: v.generation + 1}
	}
}

// delta is a status that a peer lacks, with the number of versions that the peer is behind.
type delta struct {
	id uint64
	*entry
	gap uint64
}

// versionGap returns how many versions remote is behind local. A different generation counts as the
// largest possible gap.
func gap(ours, theirs version) uint64 {
	if ours.generation != theirs.generation {
		return math.MaxUint64
	}
	return ours.counter - theirs.counter
}

// missingIn returns the known statuses that are absent from a peer's digest. versions should be
// sorted by ID; if it is not, the only cost is that some statuses are sent needlessly.
func (t *Table) missingIn(versions []digestEntry) (list []delta) {
	for _, ours := range t.digest() {
		if _, ok := slices.BinarySearchFunc(versions, ours.id, func(h digestEntry, id uint64) int { return cmp.Compare(h.id, id) }); !ok {
			list = append(list, delta{ours.id, t.known[ours.id], math.MaxUint64})
		}
	}
	return list
}

// pick returns as many updates as fit in a message, starting with the ones on which the peer is
// furthest behind.
func (t *Table) pick(now time.Time, newer []delta) (list []update) {
	if !mutation.Is(mutation.SendInOrder) {
		slices.SortStableFunc(newer, func(a, b delta) int { return cmp.Compare(b.gap, a.gap) })
	}
	budget := min(messageBytesMax, t.budget/2) // leave half of the budget for digests and for other peers
	for _, b := range newer {
		if budget -= len(b.payload); budget < 0 {
			break
		}
		list = append(list, update{digestEntry: digestEntry{b.id, b.version}, age: now.Sub(b.at), payload: b.payload})
	}
	return list
}

// Statuses returns the latest status of each node, sorted by ID. Nodes that have published none yet
// are omitted.
func (t *Table) Statuses() []NodeStatus {
	list := make([]NodeStatus, 0, len(t.known))
	for _, h := range t.digest() {
		if e := t.known[h.id]; e.payload != nil {
			list = append(list, NodeStatus{ID: h.id, Generation: e.generation, At: e.at, Payload: e.payload})
		}
	}
	return list
}
