package state_test

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Unless the record sets it, dynamic distribution is on only for an unencrypted database with
// several replicas whose nodes the cluster chooses. Each case gives the cluster version, the
// replication factor, whether the database is encrypted, the properties of the record's Topology,
// and the expected result.
func TestCreateDatabase_DynamicDistribution(t *testing.T) {
	check := func(version, factor int, encrypted bool, topology, want string) {
		t.Helper()
		fx := newFixtureWithVoters(t, 3)
		fx.mustApply(state.RaiseVersion{To: version})
		got, r := "refused", fx.apply(state.CreateDatabase{
			Name: "Shop", ReplicationFactor: factor, Encrypted: encrypted, Record: json.RawMessage(`{"Topology":{` + topology + `}}`),
			DatabaseID: id1, TopologyID: id1, ClusterTransactionID: id1,
		})
		if d, ok := fx.state.Database("Shop"); ok {
			got = map[bool]string{true: "on", false: "off"}[d.Topology.Dynamic]
			if err := fx.apply(state.SetDynamicDistribution{Name: "Shop", Enabled: true}).Err; (err != nil) != encrypted {
				t.Errorf("SetDynamicDistribution = %v, want an error only for an encrypted database", err)
			}
		}
		if got != want {
			t.Errorf("dynamic distribution = %s (error: %v), want %s", got, r.Err, want)
		}
	}
	check(2, 2, false, ``, "on")
	check(2, 1, false, ``, "off")
	check(2, 2, false, `"DynamicNodesDistribution":false`, "off")
	check(2, 2, false, `"Members":["A","B"]`, "off")
	check(2, 2, false, `"Members":["A","B"],"DynamicNodesDistribution":true`, "on")
	check(2, 2, true, ``, "off")
	check(2, 2, true, `"DynamicNodesDistribution":true`, "refused")
	// cluster version 1 ignores the property, as older builds do
	check(1, 2, false, `"DynamicNodesDistribution":true`, "off")
}

// C is the only node without a replica, so the command picks it. The test adds and deletes a
// replica on C twice, with a different mentor each time. The second replica must not get the ID of
// the first (see Database.ReplicaID).
func TestAddMentoredReplica_SetsMentorAndNewReplicaID(t *testing.T) {
	fx := newFixtureWithVoters(t, 3)
	fx.mustApply(state.RaiseVersion{To: state.ObserverVersion})
	fx.create("Shop", `{"Topology":{"Members":["A","B"]}}`)
	if _, ok := errors.AsType[*state.InvalidCommandError](fx.apply(state.AddMentoredReplica{Name: "Shop", Mentor: "C"}).Err); !ok {
		t.Error("AddMentoredReplica accepted the new replica as its own mentor")
	}
	var ids []string
	for _, mentor := range []string{"A", "B"} {
		fx.mustApply(state.AddMentoredReplica{Name: "Shop", Mentor: mentor})
		d, _ := fx.state.Database("Shop")
		node, _ := fx.state.Node("C")
		if got := fx.state.Mentor(d, "C"); got != mentor || slices.Contains(ids, d.ReplicaID(node)) {
			t.Errorf("mentor = %s, want %s; replica ID = %s, want none of the earlier IDs %v", got, mentor, d.ReplicaID(node), ids)
		}
		ids = append(ids, d.ReplicaID(node))
		fx.mustApply(state.DeleteDatabases{Names: []string{"Shop"}, FromNodes: []string{"C"}})
		if d, _ = fx.state.Database("Shop"); d.ReplicaID(node) != ids[len(ids)-1] {
			t.Error("the replica's ID changed while it is being deleted")
		}
		fx.mustApply(state.ConfirmDeletion{Name: "Shop", DatabaseID: id1, Tag: "C"})
	}
}

// When the last member leaves the cluster, a rehab is promoted before a promotable, because it has
// more data. A rehab must also confirm the deletion of its database.
func TestRehab_IsPartOfItsGroup(t *testing.T) {
	fx := newFixtureWithVoters(t, 3)
	fx.mustApply(state.RaiseVersion{To: state.ObserverVersion})
	fx.create("Shop", `{"Topology":{"Members":["A","B"]}}`)
	fx.mustApply(state.AddReplica{Name: "Shop", Tag: "C"})
	d, _ := fx.state.Database("Shop")
	fx.mustApply(state.Regroup{
		Term: d.Topology.Stamp.Term, Changes: []state.Change{{Database: "Shop", Stamp: d.Topology.Stamp.Index, Action: state.ActionRehab, Node: "B"}},
	})
	before := fx.state

	fx.mustApply(state.RemoveNode{Tag: "A"})
	if d, _ = fx.state.Database("Shop"); !slices.Equal(d.Topology.Members, []string{"B"}) || len(d.Topology.Demotions) > 0 || d.Topology.ReplicationFactor != 2 {
		t.Errorf("topology = %+v, want member B, no demotions and replication factor 2", d.Topology)
	}

	fx.state = before
	fx.mustApply(state.DeleteDatabases{Names: []string{"Shop"}})
	for _, tag := range []string{"A", "C", "B"} {
		if fx.state.DatabaseCount() == 0 {
			t.Errorf("the database was removed before node %s confirmed the deletion", tag)
		}
		fx.mustApply(state.ConfirmDeletion{Name: "Shop", DatabaseID: id1, Tag: tag})
	}
	if fx.state.DatabaseCount() != 0 {
		t.Errorf("DeletingNodes = %v after all confirmations, want the database removed", fx.state.DeletingNodes("Shop"))
	}
}
