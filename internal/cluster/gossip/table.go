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
	self uint64
	rand *rand.Rand
	// members lists the Raft IDs of the cluster's nodes, as of the last Round.
	members  []uint64
	statuses map[uint64]*entry
	budget   int // bytes that may still be sent before the next round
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
	// ID is the Raft ID of the node.
	ID         uint64
	Generation uint64    // changes with each start of the node
	At         time.Time // when it was published, by the local clock and ignoring network delay
	Payload    []byte    // must not be modified
}

// New returns the table for the node with the Raft ID self. The node's start time becomes its
// generation. The table owns r.
func New(self uint64, started time.Time, r *rand.Rand) *Table {
	t := &Table{self: self, rand: r, statuses: map[uint64]*entry{}}
	t.statuses[self] = &entry{generation: uint64(max(0, started.UnixMilli()))}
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
	for id := range t.statuses {
		if id != t.self && !slices.Contains(members, id) && !mutation.Is(mutation.KeepRemovedNodeStatus) {
			delete(t.statuses, id)
		}
	}
	own := t.statuses[t.self]
	own.counter++
	own.at, own.payload = now, payload
	t.budget = RoundBytesMax
	others := slices.DeleteFunc(slices.Clone(members), func(id uint64) bool { return id == t.self })
	if len(others) == len(members) {
		return nil // this node is not a member yet, or was removed
	}
	digest := (&message{fullDigest: true, versions: t.digest()}).encode()
	var messages []Message
	for i := range min(fanout, len(others)) {
		j := i + t.rand.IntN(len(others)-i)
		others[i], others[j] = others[j], others[i]
		if data := t.chargeBudget(digest); data != nil {
			messages = append(messages, Message{To: others[i], Data: data})
		}
	}
	return messages
}

// digest returns the versions of all known statuses. It sorts them by ID, so that the table's
// behavior depends only on its random source and not on map order.
func (t *Table) digest() []digestEntry {
	list := make([]digestEntry, 0, len(t.statuses))
	for id, e := range t.statuses {
		list = append(list, digestEntry{id, e.version})
	}
	slices.SortFunc(list, func(a, b digestEntry) int { return cmp.Compare(a.id, b.id) })
	return list
}

// chargeBudget charges data to the round's budget and returns it. It returns nil if data does not
// fit.
func (t *Table) chargeBudget(data []byte) []byte {
	if len(data) > t.budget {
		return nil
	}
	t.budget -= len(data)
	return data
}

// Receive processes a message from another node, and returns the response to post to that node, or
// nil if there is none. The error is a *MessageError.
//
// An exchange has up to three messages. The first is a full digest. Its response carries the
// statuses that are newer here. It also requests the statuses that are newer on the peer, by
// listing their outdated local versions. The third message carries the requested statuses. Only a
// full digest leads to requests, so the exchange always ends.
func (t *Table) Receive(now time.Time, data []byte) (response []byte, err error) {
	received, err := decodeMessage(data)
	if err != nil {
		return nil, err
	}
	for _, u := range received.updates {
		t.merge(now, u)
	}
	var reply message
	var newerHere []missingStatus
	for _, remote := range received.versions {
		local := t.statuses[remote.id]
		if remote.id == t.self {
			t.advanceGeneration(remote.version)
		}
		switch {
		case local == nil:
			local = &entry{}
			fallthrough
		case remote.isNewerThan(local.version):
			if received.fullDigest && remote.id != t.self && slices.Contains(t.members, remote.id) {
				reply.versions = append(reply.versions, digestEntry{remote.id, local.version})
			}
		case local.isNewerThan(remote.version):
			newerHere = append(newerHere, missingStatus{remote.id, local, versionGap(local.version, remote.version)})
		}
	}
	if received.fullDigest {
		newerHere = append(newerHere, t.missingFromDigest(received.versions)...)
	}
	reply.updates = t.selectUpdates(now, newerHere)
	if len(reply.versions)+len(reply.updates) == 0 {
		return nil, nil
	}
	return t.chargeBudget(reply.encode()), nil
}

// merge stores u if it is newer than the known status of its node.
func (t *Table) merge(now time.Time, u update) {
	if u.id == t.self {
		t.advanceGeneration(u.version)
		return
	}
	e := t.statuses[u.id]
	switch {
	case !slices.Contains(t.members, u.id): // the node was removed, or this node has not applied its addition yet
		return
	case e != nil && !u.isNewerThan(e.version) && !mutation.Is(mutation.AcceptOlderStatus):
		return
	}
	age := u.age
	if mutation.Is(mutation.IgnoreStatusAge) {
		age = 0
	}
	t.statuses[u.id] = &entry{version: u.version, at: now.Add(-age), payload: bytes.Clone(u.payload)}
}

// advanceGeneration handles v, a peer's version of this node's own status. If v is newer than the
// current version, peers would ignore what this node publishes, so this node switches to the
// generation after v.generation. That happens when the node's clock was set back between two
// starts.
func (t *Table) advanceGeneration(v version) {
	if own := t.statuses[t.self]; v.isNewerThan(own.version) && !mutation.Is(mutation.IgnoreRestartedNode) {
		own.version = version{generation: v.generation + 1}
	}
}

// missingStatus is a status that a peer lacks, with the number of versions that the peer is behind.
type missingStatus struct {
	id uint64
	*entry
	gap uint64
}

// versionGap returns how many versions remote is behind local. A different generation counts as the
// largest possible gap.
func versionGap(local, remote version) uint64 {
	if local.generation != remote.generation {
		return math.MaxUint64
	}
	return local.counter - remote.counter
}

// missingFromDigest returns the known statuses that are absent from a peer's digest. versions
// should be sorted by ID; if it is not, the only cost is that some statuses are sent needlessly.
func (t *Table) missingFromDigest(versions []digestEntry) (list []missingStatus) {
	for _, local := range t.digest() {
		if _, ok := slices.BinarySearchFunc(versions, local.id, func(d digestEntry, id uint64) int { return cmp.Compare(d.id, id) }); !ok {
			list = append(list, missingStatus{local.id, t.statuses[local.id], math.MaxUint64})
		}
	}
	return list
}

// selectUpdates returns as many updates as fit in a message, starting with the ones on which the
// peer is furthest behind.
func (t *Table) selectUpdates(now time.Time, newer []missingStatus) (list []update) {
	if !mutation.Is(mutation.OmitSameStatuses) {
		slices.SortStableFunc(newer, func(a, d missingStatus) int { return cmp.Compare(d.gap, a.gap) })
	}
	budget := min(messageBytesMax, t.budget/2) // leave half of the budget for digests and for other peers
	for _, d := range newer {
		if budget -= len(d.payload); budget < 0 {
			break
		}
		list = append(list, update{digestEntry: digestEntry{d.id, d.version}, age: now.Sub(d.at), payload: d.payload})
	}
	return list
}

// Statuses returns the latest status of each node, sorted by ID. Nodes that have published none yet
// are omitted.
func (t *Table) Statuses() []NodeStatus {
	list := make([]NodeStatus, 0, len(t.statuses))
	for _, d := range t.digest() {
		if e := t.statuses[d.id]; e.payload != nil {
			list = append(list, NodeStatus{ID: d.id, Generation: e.generation, At: e.at, Payload: e.payload})
		}
	}
	return list
}
