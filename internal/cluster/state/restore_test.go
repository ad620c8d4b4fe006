package state_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// newRestoreFixture returns a three-node cluster in which node B is restoring the database "db".
func newRestoreFixture(t *testing.T) fixture {
	t.Helper()
	fx := newFixtureWithVoters(t, 3)
	fx.mustApply(state.RaiseVersion{To: state.BackupsVersion})
	fx.mustApply(state.BeginRestore{Name: "db", Tag: "B", DatabaseID: id1, TopologyID: id2, ClusterTransactionID: id3})
	return fx
}

// A restore stays in progress after a client puts a record that calls the database "Normal", and
// after a FinishRestore with another database's ID or with more replicas than there are nodes.
// AbandonRestore deletes the database, although its lock mode prevents deletes.
func TestRestore_StaysInProgressUntilValidFinishOrAbandon(t *testing.T) {
	fx := newRestoreFixture(t)
	fx.mustApply(state.UpdateDatabase{Name: "db", Record: json.RawMessage(`{"DatabaseState":"Normal","LockMode":"PreventDeletesError"}`)})
	wantRejected[*state.RestoringError](t, fx.apply(state.AddReplica{Name: "db"}), fault.Unavailable)
	wantRejected[*state.RestoringError](t, fx.apply(state.ResumeTasks{Name: "db"}), fault.Unavailable)
	wantRejected[*state.DatabaseMissingError](t, fx.apply(state.FinishRestore{Name: "db", DatabaseID: id2}), fault.NotFound)
	wantRejected[*state.ReplicaExistsError](t, fx.apply(state.FinishRestore{Name: "db", DatabaseID: id1, ReplicationFactor: 4}), fault.Conflict)
	var err error
	if fx.state, err = state.DecodeState(state.AppendState(nil, fx.state)); err != nil {
		t.Fatal(err)
	}
	if record := string(fx.database("db").AppendRecord(nil, nil)); strings.Count(record, "DatabaseState") != 1 ||
		!strings.Contains(record, `"RestoreInProgress"`) {
		t.Errorf("record = %s, want a single DatabaseState of RestoreInProgress", record)
	}
	fx.mustApply(state.AbandonRestore{Name: "db", DatabaseID: id2}) // for an earlier database with that name
	if got := fx.databaseNames(); got != "db" {
		t.Fatalf("databases = %q, want db", got)
	}
	fx.mustApply(state.AbandonRestore{Name: "db", DatabaseID: id1})
	wantRejected[*state.DatabaseMissingError](t, fx.apply(state.FinishRestore{Name: "db", DatabaseID: id1}), fault.NotFound)
}

func TestRestore_SoftDeleteOfUnfinishedRestoreBecomesHard(t *testing.T) {
	fx := newRestoreFixture(t)
	fx.mustApply(state.DeleteDatabases{Names: []string{"db"}})
	for d := range fx.state.AllDatabases() {
		if d.Deletion != state.HardDelete {
			t.Errorf("Deletion = %s, want HardDelete", d.Deletion)
		}
	}
}

// The FinishRestore command lists four tasks to pause, and repeating it has no effect. ResumeTasks
// resumes only the expiration task and the subscription "on": the subscription "off" was paused
// already, and the subscription "gone" is deleted in between.
func TestRestore_ResumesOnlyWhatItPaused(t *testing.T) {
	fx := newRestoreFixture(t)
	enabled, disabled, deleted := createSubscriptionCmd("on", ""), createSubscriptionCmd("off", ""), createSubscriptionCmd("gone", "")
	disabled.Paused = true
	fx.mustApply(enabled)
	fx.mustApply(disabled)
	deletedID := fx.mustApply(deleted).Index
	finish := state.FinishRestore{
		Name: "db", DatabaseID: id1, ReplicationFactor: 3, From: state.Origin{Database: "Shop", Timeline: "t", Transaction: 7, Time: noon},
		Pause: []state.TaskName{{Kind: "Expiration", Name: "Expiration"}, enabled.Subscription.Task(), disabled.Subscription.Task(), deleted.Subscription.Task()},
	}
	fx.mustApply(finish)
	fx.mustApply(finish)
	fx.mustApply(state.AbandonRestore{Name: "db", DatabaseID: id1}) // too late to have an effect
	d := fx.database("db")
	if got := d.Topology.Nodes(); !cmp.Equal(got, []string{"B", "A", "C"}) || len(d.Topology.Members) != 1 || d.IsRestoring() || !d.KeepsExpired() {
		t.Errorf("topology %+v, restore %+v; want member B, two new replicas, and a finished restore that keeps expired data", d.Topology, d.Restore)
	}
	for _, name := range finish.Pause {
		if !d.Task(name).Paused {
			t.Errorf("task %v is not paused after the restore", name)
		}
	}
	fx.mustApply(state.DeleteSubscription{Name: "db", DatabaseID: id1, ID: deletedID})
	got := fx.mustApply(state.ResumeTasks{Name: "db"}).Outcomes
	if want := []state.Outcome{{Name: "Expiration", Done: true}, {Name: "on", Done: true}}; !cmp.Equal(got, want) {
		t.Errorf("resumed %v, want %v", got, want)
	}
	if d = fx.database("db"); d.KeepsExpired() || !d.Task(disabled.Subscription.Task()).Paused || d.Restore.From != finish.From {
		t.Errorf("restore %+v, tasks %v; want TasksOff cleared, the origin kept, and the disabled subscription still paused", d.Restore, d.Tasks)
	}
}
