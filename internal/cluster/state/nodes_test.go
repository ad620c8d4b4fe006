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
	fx := fixture{t: t, state: singleNodeState(t)}
	for i := 1; i < n; i++ {
		tag := string(rune('A' + i))
		fx.mustApply(state.AddNode{URL: "http://" + tag, Address: tag, Instance: tag, RaftID: uint64(100 + i)})
		fx.mustApply(state.ChangeRole{Tag: tag, Role: state.Member})
	}
	return fx
}

// A node that is removed while it is deleting a replica never confirms the deletion. The name still
// becomes free once the other nodes have deleted their replicas.
func TestRemoveNode_CompletesItsDeletions(t *testing.T) {
	fx := newFixtureWithVoters(t, 2)
	fx.create("Shop", `{"Topology":{"Members":["A","B"]}}`)
	fx.mustApply(state.DeleteDatabases{Names: []string{"Shop"}, FromNodes: []string{"B"}})
	fx.mustApply(state.RemoveNode{Tag: "B"})
	fx.mustApply(state.DeleteDatabases{Names: []string{"Shop"}})
	fx.mustApply(state.ConfirmDeletion{Name: "Shop", DatabaseID: id1, Tag: "A"})
	if got := fx.databaseNames(); got != "" {
		t.Errorf("databases %q were never removed", got)
	}
}

// Node A survives. The database "Here" has a replica on A. The databases "There" and "Gone" were
// only on lost nodes, and "Gone" was being deleted anyway, so its outcome has no reason. A
// recovered state is stored in format version 3, and the tags of the lost nodes B and C are not
// reused.
func TestRecover_LeavesOneNode(t *testing.T) {
	fx := newFixtureWithVoters(t, 3)
	fx.create("Here", `{"Topology":{"Members":["B","A","C"]}}`)
	fx.create("There", `{"Topology":{"Members":["B"]}}`)
	fx.create("Gone", `{"Topology":{"Members":["C"]}}`)
	fx.mustApply(state.DeleteDatabases{Names: []string{"Gone"}})
	next, outcomes, err := fx.state.Recover(state.Entry{Index: 50, Term: 7, At: noon}, "A", "first")
	if err != nil {
		t.Fatal(err)
	}
	want := []state.Outcome{{Name: "There", Done: true, Reason: "had no replica on another node"}, {Name: "Gone", Done: true}}
	if diff := cmp.Diff(want, outcomes); diff != "" {
		t.Error(diff)
	}
	fx.state = next
	if d := fx.database("Here"); fx.databaseNames() != "Here" || len(d.Topology.Nodes()) != 1 || d.Topology.ReplicationFactor != 1 || len(next.Nodes) != 1 {
		t.Errorf("databases %s, topology %+v, nodes %+v; want only Here, with one replica on the only node", fx.databaseNames(), d.Topology, next.Nodes)
	}
	text := state.AppendState(nil, next)
	decoded, err := state.DecodeState(text)
	if err != nil || !bytes.Equal(state.AppendState(nil, decoded), text) || !bytes.Contains(text, []byte(`{"Version":3,`)) {
		t.Errorf("%s is not format version 3, or changed in a round trip (error: %v)", text, err)
	}
	if r := fx.mustApply(state.AddNode{URL: "http://b", Address: "b", Instance: "B", RaftID: 200}); r.Outcomes[0].Name != "D" {
		t.Errorf("tag of a joining node = %s, want the unused tag D", r.Outcomes[0].Name)
	}
}

func TestCompareRecoveries(t *testing.T) {
	check := func(a, b []string, want state.RecoveryOrder) {
		t.Helper()
		if got := state.CompareRecoveries(a, b); got != want {
			t.Errorf("CompareRecoveries(%v, %v) = %v, want %v", a, b, got, want)
		}
	}
	check(nil, nil, state.RecoveriesEqual)
	check([]string{"1"}, []string{"1"}, state.RecoveriesEqual)
	check(nil, []string{"1"}, state.RecoveriesBehind)
	check([]string{"1"}, []string{"1", "2"}, state.RecoveriesBehind)
	check([]string{"1", "2"}, []string{"1"}, state.RecoveriesAhead)
	check([]string{"1"}, []string{"2"}, state.RecoveriesDiverged)
	check([]string{"1", "2"}, []string{"1", "3", "4"}, state.RecoveriesDiverged)
}
