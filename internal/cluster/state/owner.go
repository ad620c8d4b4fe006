package state

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
)

// Work is a responsibility that one member of a database group has on behalf of the group: running
// a task, or bringing a new replica up to date.
type Work struct {
	Key uint64 // distinguishes it from other work on the database; never changes
	// Mentor is the tag of the node that is preferred for the work, or empty. The name is the
	// clients' term for a preferred node; it does not imply that the work is to bring a replica up
	// to date.
	Mentor string
	Pinned bool // only Mentor may do it, as long as Mentor has a replica
}

// Ownership names the node that is responsible for some work.
type Ownership struct {
	Tag string // empty if no node can do it
	Why string // an explanation for operators, such as "by hash" or "B is away"
}

// Owner returns the member of d that is responsible for w. It is a pure function of the State, so
// all nodes agree without coordination, and work moves only when its owner fails or returns.
//
// The preferred node (w.Mentor) owns the work if it is available. Pinned work stays with the
// preferred node even while that node is draining, and has no owner while the node is otherwise
// unavailable.
//
// In all other cases, w.Key is hashed onto the sorted members and rehabs. If the chosen node is
// unavailable, it is removed from the candidates and the key is hashed again, so that its work
// spreads over all other members instead of falling on its neighbor. A draining node is used only
// if no other member is available.
func (s *State) Owner(d *Database, w Work) Ownership {
	var skipped []string // why other nodes were skipped
	if w.Mentor != "" {
		reason := s.unavailableReason(d, w.Mentor)
		// A pin to a node that no longer has a replica is ignored. Otherwise the work would wait
		// forever for that node.
		pinned := w.Pinned && d.Topology.Has(w.Mentor)
		switch {
		case pinned && (reason == "" || reason == reasonDraining):
			return Ownership{Tag: w.Mentor, Why: "pinned"}
		case reason == "":
			return Ownership{Tag: w.Mentor, Why: "preferred node"}
		case pinned:
			return Ownership{Why: "pinned to " + w.Mentor + ", which " + reason}
		}
		skipped = append(skipped, w.Mentor+" "+reason)
	}
	// A rehab never owns work, but it stays among the candidates. Otherwise the demotion of a
	// member that is away would shorten the list, and keys would hash to other nodes, including the
	// keys of healthy members.
	candidates := slices.Concat(d.Topology.Members, d.Topology.Rehabs)
	slices.Sort(candidates)
	var firstDraining string
	for key := workHash(d.ID, w.Key); len(candidates) > 0; key = splitMix64(key) {
		i := jumpHash(key, len(candidates))
		tag := candidates[i]
		reason := s.unavailableReason(d, tag)
		if reason == "" {
			if len(skipped) == 0 {
				return Ownership{Tag: tag, Why: "by hash"}
			}
			return Ownership{Tag: tag, Why: strings.Join(skipped, ", ")}
		}
		if reason == reasonDraining && firstDraining == "" {
			firstDraining = tag
		}
		if tag != w.Mentor {
			skipped = append(skipped, tag+" "+reason)
		}
		candidates = slices.Delete(candidates, i, i+1)
	}
	if firstDraining != "" {
		return Ownership{Tag: firstDraining, Why: "no other member is available"}
	}
	return Ownership{Why: strings.Join(skipped, ", ")}
}

// Mentor returns the member that brings the promotable or rehab replica on the node with the given
// tag up to date, or "" if no member can.
func (s *State) Mentor(d *Database, tag string) string {
	// mentorKeyBit keeps the Work.Key of a mentor's work distinct from the keys of tasks, which
	// have 53 bits.
	const mentorKeyBit = 1 << 63
	return s.Owner(d, Work{Key: mentorKeyBit | RaftID(tag), Mentor: d.Topology.Mentors[tag]}).Tag
}

const reasonDraining = "is draining"

// unavailableReason returns why the node with the given tag cannot take work on d, or "" if it can.
func (s *State) unavailableReason(d *Database, tag string) string {
	switch n, ok := s.Node(tag); {
	case ok && n.IsAway():
		return "is away"
	case slices.Contains(d.Topology.Rehabs, tag):
		return "is in rehab"
	case !ok || !slices.Contains(d.Topology.Members, tag):
		return "is not a member"
	case n.Draining:
		return reasonDraining
	}
	return ""
}

// workHash returns the hash from which Owner chooses a node. It includes the database ID, so that
// work with the same key in different databases spreads over the nodes.
func workHash(databaseID string, key uint64) uint64 {
	sum := sha256.Sum256(strconv.AppendUint([]byte(databaseID+"/"), key, 10))
	return binary.BigEndian.Uint64(sum[:])
}

// jumpHash is the algorithm from "A Fast, Minimal Memory, Consistent Hash Algorithm" (Lamping,
// Veach, 2014). When n grows by one, a key either stays in its bucket or moves to the new one.
func jumpHash(key uint64, n int) int {
	var bucket, next int64
	for next < int64(n) {
		bucket = next
		key = key*2862933555777941757 + 1
		next = int64(float64(bucket+1) * (float64(1<<31) / float64(key>>33+1)))
	}
	return int(bucket)
}

// splitMix64 is one step of the generator of that name (Steele, Lea, Flood, 2014).
func splitMix64(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
