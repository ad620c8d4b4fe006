package state

import (
	"strings"
	"testing"
	"time"
)

// newGroup returns a cluster and a database with a replica on each node. Each argument is a string
// of one-letter tags: all members, the members that are away, and the members that are draining.
func newGroup(members, away, draining string) (*State, *Database) {
	s, d := &State{}, &Database{ID: "kR0AAAAAAAAAAAAAAAAAAA"}
	for tag := range strings.SplitSeq(members, "") {
		n := Node{Tag: tag, Draining: strings.Contains(draining, tag)}
		if strings.Contains(away, tag) {
			n.AwaySince = time.Unix(1, 0)
		}
		s.Nodes = append(s.Nodes, n)
		// List the members in reverse, because the order of the members must not affect the owner.
		d.Topology.Members = append([]string{tag}, d.Topology.Members...)
	}
	return s, d
}

// Nodes with different builds must agree, so these owners must never change. For each key, the
// expected string has one owner for each of the six groups, which are given as {members, members
// that are away}.
func TestOwner_IsStableAcrossBuilds(t *testing.T) {
	if got := jumpHash(256, 1024); got != 520 {
		t.Errorf("jumpHash(256, 1024) = %d, want 520", got)
	}
	for key, want := range map[uint64]string{33: "BBABCB", 34: "ABAACD", 41: "ABAACA", 57: "BBCBCB", 88: "BBABCB"} {
		var got string
		for _, c := range [][2]string{{"ABC", ""}, {"ABC", "A"}, {"ABC", "B"}, {"ABC", "C"}, {"ABC", "AB"}, {"ABCD", ""}} {
			s, d := newGroup(c[0], c[1], "")
			got += s.Owner(d, Work{Key: key}).Tag
		}
		if got != want {
			t.Errorf("owners of %d are %s, want %s", key, got, want)
		}
	}
}

// B owns about a third of the 10,000 keys, so A and C should each take over about 1,667 of them.
func TestOwner_MovesOnlyWorkOfAwayNode(t *testing.T) {
	allUp, d := newGroup("ABC", "", "")
	withBAway, _ := newGroup("ABC", "B", "")
	demoted := &Database{ID: d.ID, Topology: Topology{Members: []string{"A", "C"}, Rehabs: []string{"B"}}}
	moved := map[string]int{}
	for key := range uint64(10_000) {
		w := Work{Key: key}
		before, after := allUp.Owner(d, w).Tag, withBAway.Owner(d, w).Tag
		if before == "B" {
			moved[after]++
		} else if after != before {
			t.Fatalf("work with key %d should have stayed, but moved from %s to %s", key, before, after)
		}
		if afterDemotion := withBAway.Owner(demoted, w).Tag; afterDemotion != after {
			t.Fatalf("work with key %d should have stayed, but moved from %s to %s when B went to rehab", key, after, afterDemotion)
		}
	}
	if len(moved) != 2 || min(moved["A"], moved["C"]) < 1500 {
		t.Errorf("the work of B went to %v, want about as much to A as to C", moved)
	}
}

// The group has the members A, B and C. Key 33 hashes to B first, then to A, then to C.
func TestOwner_ExplainsChoice(t *testing.T) {
	for _, c := range []struct {
		away, draining string
		work           Work
		want           Ownership
	}{
		{"", "", Work{Key: 33}, Ownership{"B", "by hash"}},
		{"B", "", Work{Key: 33}, Ownership{"A", "B is away"}},
		{"B", "A", Work{Key: 33}, Ownership{"C", "B is away, A is draining"}},
		{"BC", "A", Work{Key: 33}, Ownership{"A", "no other member is available"}},
		{"ABC", "", Work{Key: 33}, Ownership{"", "B is away, A is away, C is away"}},
		{"", "", Work{Key: 33, Mentor: "C"}, Ownership{"C", "preferred node"}},
		{"", "", Work{Key: 33, Mentor: "D"}, Ownership{"B", "D is not a member"}},
		{"", "", Work{Key: 33, Mentor: "C", Pinned: true}, Ownership{"C", "pinned"}},
		{"", "C", Work{Key: 33, Mentor: "C", Pinned: true}, Ownership{"C", "pinned"}},
		{"", "", Work{Key: 33, Mentor: "D", Pinned: true}, Ownership{"B", "D is not a member"}},
		{"C", "", Work{Key: 33, Mentor: "C", Pinned: true}, Ownership{"", "pinned to C, which is away"}},
	} {
		s, d := newGroup("ABC", c.away, c.draining)
		if got := s.Owner(d, c.work); got != c.want {
			t.Errorf("case %+v: Owner = %+v, want the case's want field", c, got)
		}
	}
}
