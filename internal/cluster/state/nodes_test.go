package state_test

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// newFixtureWithVoters returns a cluster of n voters, named A, B and so on.
func newFixtureWithVoters(t *testing.T, n int) fixture {
	t.Helper()
	s := fixture{t: t, state: singleNodeState(t)}
	for i := 1; i < n; i++ {
		tag := string(rune('A' + i))
		s.mustApply(state.AddNode{URL: "http://" + tag, Address: tag, Instance: tag, RaftID: uint64(100 + i)})
		s.mustApply(state.ChangeRole{Tag: tag, Role: state.Member})
	}
	return s
}

// A node that is removed while it is deleting a replica never confirms the deletion. The name still
// becomes free once the other nodes have deleted their replicas.
func TestRemoveNode_CompletesItsDeletions(t *testing.T) {
	s := newFixtureWithVoters(t, 2)
	s.create("Shop", `{"Topology":{"Members":["A","B"]}}`)
	s.mustApply(state.DeleteDatabases{Names: []string{"Shop"}, FromNodes: []string{"B"}})
	s.mustApply(state.RemoveNode{Tag: "B"})
	s.mustApply(state.DeleteDatabases{Names: []string{"Shop"}})
	s.mustApply(state.ConfirmDeletion{Name: "Shop", DatabaseID: id1, Tag: "A"})
	if got := s.names(); got != "" {
		t.Errorf("databases %q were never removed", got)
	}
}

func TestRecover_LeavesOneNode(t *testing.T) {
	s := newFixtureWithVoters(t, 3)
	s.create("Here", `{"Topology":{"Members":["B","A","C"]}}`)
	s.create("There", `{"Topology":{"Members":["B"]}}`)
	s.create("Gone", `{"Topology":{"Members":["C"]}}`)
	s.mustApply(state.DeleteDatabases{Names: []string{"Gone"}})
	next, outcomes, err := s.state.Recover(state.Entry{Index: 50, Term: 7, At: noon}, "A", "first")
	if err != nil {
		t.Fatal(err)
	}
	want := []state.Outcome{{Name: "There", Done: true, Reason: "had no copy on another node"}, {Name: "Gone", Done: true}}
	if diff := cmp.Diff(want, outcomes); diff != "" {
		t.Error(diff)
	}
	s.state = next
	if d := s.database("Here"); s.names() != "Here" || len(d.Topology.Nodes()) != 1 || d.Topology.ReplicationFactor != 1 || len(next.Nodes) != 1 {
		t.Errorf("databases %s, topology %+v, nodes %+v; want only Here, with one replica on the only node", s.names(), d.Topology, next.Nodes)
	}
	text := state.AppendState(nil, next)
	again, err := state.DecodeState(text)
	if err != nil || !bytes.Equal(state.AppendState(nil, again), text) || !bytes.Contains(text, []byte(`{"Version":3,`)) {
		t.Errorf("%s is not format version 3, or changed in a round trip (error: %v)", text, err)
	}
	if r := s.mustApply(state.AddNode{URL: "http://b", Address: "b", Instance: "B", RaftID: 200}); r.Outcomes[0].Name != "D" {
		t.Errorf("tag of a joining node = %s, want the unused tag D", r.Outcomes[0].Name)
	}
}

func TestCompareRecoveries(t *testing.T) {
	f := func(a, b []string, want state.RecoveryOrder) {
		t.Helper()
		if got := state.CompareRecoveries(a, b); got != want {
			t.Errorf("CompareRecoveries(%v, %v) = %v, want %v", a, b, got, want)
		}
	}
	f(nil, nil, state.Same)
	f([]string{"1"}, []string{"1"}, state.Same)
	f(nil, []string{"1"}, state.Behind)
	f([]string{"1"}, []string{"1", "2"}, state.Behind)
	f([]string{"1", "2"}, []string{"1"}, state.Ahead)
	f([]string{"1"}, []string{"2"}, state.Diverged)
	f([]string{"1", "2"}, []string{"1", "3", "4"}, state.Diverged)
}
