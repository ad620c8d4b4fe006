package state_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

func newBackup(name string) state.Backup {
	return state.Backup{Name: name, Definition: json.RawMessage(`{"FullBackupFrequency":"@daily"}`)}
}

func (f *fixture) putBackup(database string, b state.Backup) state.Result {
	return f.apply(state.PutBackup{Name: database, DatabaseID: id1, Backup: b})
}

// formatBackups lists the backup schedules of a database as name@owner, after a round trip through
// a snapshot. owner is the tag of the node that owns the schedule's task, and is empty if no node
// does.
func (f *fixture) formatBackups(database string) string {
	f.t.Helper()
	decoded, err := state.DecodeState(state.AppendState(nil, f.state))
	if err != nil || !bytes.Equal(state.AppendState(nil, decoded), state.AppendState(nil, f.state)) {
		f.t.Fatalf("the state does not survive a snapshot: %v", err)
	}
	d, _ := decoded.Database(database)
	var list []string
	for _, b := range d.Backups {
		list = append(list, b.Name+"@"+decoded.TaskOwner(d, d.Task(b.Task())).Tag)
	}
	if len(d.Tasks) != len(list) {
		f.t.Errorf("%d tasks for %d schedules, want one task per schedule", len(d.Tasks), len(list))
	}
	return strings.Join(list, "; ")
}

func (f *fixture) wantBackups(database, want string) {
	f.t.Helper()
	if got := f.formatBackups(database); got != want {
		f.t.Errorf("backups of %s are %q, want %q", database, got, want)
	}
}

// The test follows one schedule from its creation to its deletion. Besides the rename, it checks
// that the schedule replaces the entry of the same name in the record's opaque PeriodicBackups,
// that a put with an outdated etag is rejected, and that a late claim under the old name does not
// recreate the old task.
func TestBackup_KeepsItsProgressWhenRenamed(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.mustApply(state.RaiseVersion{To: state.BackupsVersion})
	fx.create("a", `{"PeriodicBackups":[{"Name":"Old"},{"Name":"other"}]}`)
	fx.wantBackups("a", "")
	id := fx.putBackup("a", newBackup("old")).Index
	if got := string(fx.database("a").Field(state.BackupsProperty)); got != `[{"Name":"other"}]` {
		t.Errorf("opaque backups in the record = %s, want only the one named other", got)
	}
	wantRejected[*state.BackupConflictError](t, fx.putBackup("a", newBackup("OLD")), fault.Conflict)
	wantRejected[*state.InvalidCommandError](t, fx.putBackup("a", newBackup(state.ServerWidePrefix+"x")), fault.Invalid)
	b := fx.database("a").Backups[0]
	term := fx.mustApply(state.ClaimTasks{Name: "a", DatabaseID: id1, Tag: "A", Claims: []state.TaskClaim{{Task: b.Task(), After: id}}}).Index
	fx.mustApply(state.SaveTasks{
		Name: "a", DatabaseID: id1, Tag: "A", Saves: []state.TaskSave{{Task: b.Task(), Term: term, Sequence: 1, Progress: []byte("p")}},
	})
	if fx.putBackup("a", b); fx.database("a").Backups[0].Etag != id {
		t.Error("a put that changes nothing has changed the etag")
	}
	old := b.Task()
	b.Name = "new"
	fx.putBackup("a", b)
	wantRejected[*state.BackupConflictError](t, fx.putBackup("a", b), fault.Conflict)
	if task := fx.database("a").Task(b.Task()); string(task.Progress) != "p" || task.Holder != "" {
		t.Errorf("renamed task = %+v, want progress p and no holder", task)
	}
	fx.mustApply(state.ClaimTasks{Name: "a", DatabaseID: id1, Tag: "A", Claims: []state.TaskClaim{{Task: old}}})
	fx.mustApply(state.UpdateDatabase{Name: "a", Record: json.RawMessage(`{}`)})
	fx.wantBackups("a", "new@A")
	fx.mustApply(state.DeleteBackup{Name: "a", DatabaseID: id1, ID: id})
	fx.wantBackups("a", "")
	wantRejected[*state.BackupMissingError](t, fx.putBackup("a", b), fault.NotFound)
}

func TestServerWideBackup_AppliesToAllButExcluded(t *testing.T) {
	const copied = state.ServerWidePrefix + "all@A"
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.mustApply(state.RaiseVersion{To: state.BackupsVersion})
	fx.create("a", "")
	fx.create("b", "")
	fx.putBackup("a", newBackup("all"))
	id := fx.mustApply(state.PutServerWideBackup{Backup: state.ServerWideBackup{Backup: newBackup("all"), Excluded: []string{"B", "d"}}}).Index
	fx.create("c", "")
	fx.create("D", "")
	for name, want := range map[string]string{"a": "all@A; " + copied, "b": "", "c": copied, "d": ""} {
		fx.wantBackups(name, want)
	}
	b := fx.database("c").Backups[0]
	for _, cmd := range []state.Command{
		state.PutBackup{Name: "c", DatabaseID: id1, Backup: b},
		state.DeleteBackup{Name: "c", DatabaseID: id1, ID: id},
		state.ChangeTask{Name: "c", DatabaseID: id1, Task: b.Task(), Paused: new(true)},
	} {
		wantRejected[*state.BackupConflictError](t, fx.apply(cmd), fault.Conflict)
	}
	serverWide := fx.state.ServerWideBackups[0]
	serverWide.Excluded, serverWide.Paused = []string{"a"}, true
	fx.mustApply(state.PutServerWideBackup{Backup: serverWide})
	for name, want := range map[string]string{"a": "all@A", "b": copied, "c": copied} {
		fx.wantBackups(name, want)
	}
	if !fx.database("c").Task(b.Task()).Paused {
		t.Error("the database's copy of the server-wide backup is not paused")
	}
	fx.mustApply(state.DeleteServerWideBackup{ID: id})
	fx.wantBackups("c", "")
}

// Four schedules, named 0 to 3, spread over three members. When B is away, its schedules move to C.
// When B returns, only schedule 2 moves back, because it prefers B. Once it is pinned to B, it has
// no owner while B is away.
//
// The initial snapshot has format version 7 and cluster version 4 (state.BackupsVersion).
func TestBackup_GoesToTheLeastLoadedMemberAndStays(t *testing.T) {
	threeNodes, err := state.DecodeState([]byte(`{"Version":7,"ClusterVersion":4,"Index":1,"ClusterID":"c","Nodes":[{"Tag":"A"},{"Tag":"B"},{"Tag":"C"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	fx := fixture{t: t, state: threeNodes}
	fx.create("a", `{"Topology":{"Members":["A","B","C"]}}`)
	for i := range 4 {
		fx.putBackup("a", newBackup(fmt.Sprint(i)))
	}
	fx.wantBackups("a", "0@A; 1@B; 2@C; 3@A")
	fx.mustApply(state.ChangeTask{Name: "a", DatabaseID: id1, Task: newBackup("2").Task(), Assign: &state.Assignment{Mentor: "B"}})
	fx.wantBackups("a", "0@A; 1@B; 2@B; 3@A")
	fx.mustApply(state.SetAway{Tag: "B", Away: true})
	fx.wantBackups("a", "0@A; 1@C; 2@C; 3@A")
	fx.mustApply(state.SetAway{Tag: "B"})
	fx.wantBackups("a", "0@A; 1@C; 2@B; 3@A")
	fx.mustApply(state.ChangeTask{Name: "a", DatabaseID: id1, Task: newBackup("2").Task(), Assign: &state.Assignment{Mentor: "B", Pinned: true}})
	fx.mustApply(state.SetAway{Tag: "B", Away: true})
	fx.wantBackups("a", "0@A; 1@C; 2@; 3@A")
}
