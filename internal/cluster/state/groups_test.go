package state_test

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// A name stays taken while any node has yet to delete its replica, and the error names that node.
func TestDeletingNodes_ListsUnconfirmedNodes(t *testing.T) {
	fx := newFixtureWithVoters(t, 3)
	fx.create("Shop", `{"Topology":{"Members":["A","B","C"]}}`)
	wantDeleting := func(want ...string) {
		t.Helper()
		if diff := cmp.Diff(fx.state.DeletingNodes("shop"), want); diff != "" {
			t.Errorf("DeletingNodes (-got +want):\n%s", diff)
		}
	}
	wantDeleting()
	fx.mustApply(state.DeleteDatabases{Names: []string{"Shop"}, FromNodes: []string{"B"}})
	wantDeleting("B")
	fx.mustApply(state.DeleteDatabases{Names: []string{"Shop"}})
	wantDeleting("B", "A", "C")
	fx.mustApply(state.ConfirmDeletion{Name: "Shop", DatabaseID: id1, Tag: "A"})
	fx.mustApply(state.ConfirmDeletion{Name: "Shop", DatabaseID: id1, Tag: "B"})
	wantDeleting("C")
	r := fx.apply(state.CreateDatabase{Name: "Shop", DatabaseID: id2, TopologyID: id2, ClusterTransactionID: id2})
	exists, ok := errors.AsType[*state.DatabaseExistsError](r.Err)
	if !ok || !cmp.Equal(exists.Deleting, []string{"C"}) {
		t.Errorf("got %v, want a DatabaseExistsError that names node C", r.Err)
	}
}

// Callers may modify the slice that Topology.Nodes returns.
func TestNodes_ReturnsCopy(t *testing.T) {
	fx := newFixtureWithVoters(t, 2)
	fx.create("Shop", `{"Topology":{"Members":["A","B"]}}`)
	d, _ := fx.state.Database("Shop")
	d.Topology.Nodes()[0] = "X"
	if d.Topology.Members[0] != "A" {
		t.Errorf("Members = %v after the result of Nodes was modified, want [A B]", d.Topology.Members)
	}
}
