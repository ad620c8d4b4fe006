package state_test

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// A name stays taken while any node has yet to delete its replica, and the error names that node.
func TestDeletingNodes_ListsUnconfirmedNodes(t *testing.T) {
	s := newFixtureWithVoters(t, 3)
	s.create("Shop", `{"Topology":{"Members":["A","B","C"]}}`)
	f := func(want ...string) {
		t.Helper()
		if diff := cmp.Diff(s.state.DeletingNodes("shop"), want); diff != "" {
			t.Errorf("DeletingNodes (-got +want):\n%s", diff)
		}
	}
	f()
	s.mustApply(state.DeleteDatabases{Names: []string{"Shop"}, FromNodes: []string{"B"}})
	f("B")
	s.mustApply(state.DeleteDatabases{Names: []string{"Shop"}})
	f("B", "A", "C")
	s.mustApply(state.ConfirmDeletion{Name: "Shop", DatabaseID: id1, Tag: "A"})
	s.mustApply(state.ConfirmDeletion{Name: "Shop", DatabaseID: id1, Tag: "B"})
	f("C")
	r := s.apply(state.CreateDatabase{Name: "Shop", DatabaseID: id2, TopologyID: id2, ClusterTransactionID: id2})
	exists, ok := errors.AsType[*state.DatabaseExistsError](r.Err)
	if !ok || !cmp.Equal(exists.Deleting, []string{"C"}) {
		t.Errorf("got %v, want a DatabaseExistsError that names node C", r.Err)
	}
}

// Callers may modify the slice that Nodes returns.
func TestNodes_IsACopy(t *testing.T) {
	s := newFixtureWithVoters(t, 2)
	s.create("Shop", `{"Topology":{"Members":["A","B"]}}`)
	d, _ := s.state.Database("Shop")
	d.Topology.Nodes()[0] = "X"
	if d.Topology.Members[0] != "A" {
		t.Errorf("Members = %v after the result of Nodes was modified, want [A B]", d.Topology.Members)
	}
}
