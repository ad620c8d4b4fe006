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

func backupNamed(name string) state.Backup {
	return state.Backup{Name: name, Definition: json.RawMessage(`{"FullBackupFrequency":"@daily"}`)}
}

func (f *fixture) putBackup(database string, b state.Backup) state.Result {
	return f.apply(state.PutBackup{Name: database, DatabaseID: id1, Backup: b})
}

// formatBackups lists the schedules of a database as name@owner, after a round trip through a
// snapshot.
func (f *fixture) backups(database string) string {
	f.t.Helper()
	again, err := state.DecodeState(state.AppendState(nil, f.state))
	if err != nil || !bytes.Equal(state.AppendState(nil, again), state.AppendState(nil, f.state)) {
		f.t.Fatalf("the state does not survive a snapshot: %v", err)
	}
	d, _ := again.Database(database)
	var list []string
	for _, b := range d.Backups {
		list = append(list, b.Name+"@"+again.TaskOwner(d, d.Task(b.Task())).Tag)
	}
	if len(d.Tasks) != len(list) {
		f.t.Errorf("%d tasks for %d schedules", len(d.Tasks), len(list))
	}
	return strings.Join(list, "; ")
}

func (f *fixture) wantBackups(database, want string) {
	f.t.Helper()
	if got := f.backups(database); got != want {
		f.t.Errorf("backups of %s are %q, want %q", database, got, want)
	}
}

func TestBackup_KeepsItsProgressWhenRenamed(t *testing.T) {
	s := fixture{t: t, state: singleNodeState(t)}
	s.mustApply(state.RaiseVersion{To: state.BackupsVersion})
	s.create("a", `{"PeriodicBackups":[{"Name":"Old"},{"Name":"other"}]}`)
	s.wantBackups("a", "")
	id := s.putBackup("a", backupNamed("old")).Index
	if got := string(s.database("a").Field(state.RecordBackups)); got != `[{"Name":"other"}]` {
		t.Errorf("opaque backups in the record = %s, want only the one named other", got)
	}
	wantRejected[*state.BackupConflictError](t, s.putBackup("a", backupNamed("OLD")), fault.Conflict)
	wantRejected[*state.InvalidCommandError](t, s.putBackup("a", backupNamed(state.ServerWidePrefix+"x")), fault.Invalid)
	b := s.database("a").Backups[0]
	term := s.mustApply(state.ClaimTasks{Name: "a", DatabaseID: id1, Tag: "A", Claims: []state.TaskClaim{{Task: b.Task(), After: id}}}).Index
	s.mustApply(state.SaveTasks{
		Name: "a", DatabaseID: id1, Tag: "A", Saves: []state.TaskSave{{Task: b.Task(), Term: term, Sequence: 1, Progress: []byte("p")}},
	})
	if s.putBackup("a", b); s.database("a").Backups[0].Etag != id {
		t.Error("a put that changes nothing has changed the etag")
	}
	old := b.Task()
	b.Name = "new"
	s.putBackup("a", b)
	wantRejected[*state.BackupConflictError](t, s.putBackup("a", b), fault.Conflict)
	if task := s.database("a").Task(b.Task()); string(task.Progress) != "p" || task.Holder != "" {
		t.Errorf("renamed task = %+v, want progress p and no holder", task)
	}
	s.mustApply(state.ClaimTasks{Name: "a", DatabaseID: id1, Tag: "A", Claims: []state.TaskClaim{{Task: old}}})
	s.mustApply(state.UpdateDatabase{Name: "a", Record: json.RawMessage(`{}`)})
	s.wantBackups("a", "new@A")
	s.mustApply(state.DeleteBackup{Name: "a", DatabaseID: id1, ID: id})
	s.wantBackups("a", "")
	wantRejected[*state.BackupMissingError](t, s.putBackup("a", b), fault.NotFound)
}

func TestServerWideBackup_AppliesToAllButExcluded(t *testing.T) {
	const copied = state.ServerWidePrefix + "all@A"
	s := fixture{t: t, state: singleNodeState(t)}
	s.mustApply(state.RaiseVersion{To: state.BackupsVersion})
	s.create("a", "")
	s.create("b", "")
	s.putBackup("a", backupNamed("all"))
	id := s.mustApply(state.PutServerWideBackup{Backup: state.ServerWideBackup{Backup: backupNamed("all"), Excluded: []string{"B", "d"}}}).Index
	s.create("c", "")
	s.create("D", "")
	for name, want := range map[string]string{"a": "all@A; " + copied, "b": "", "c": copied, "d": ""} {
		s.wantBackups(name, want)
	}
	b := s.database("c").Backups[0]
	for _, cmd := range []state.Command{
		state.PutBackup{Name: "c", DatabaseID: id1, Backup: b},
		state.DeleteBackup{Name: "c", DatabaseID: id1, ID: id},
		state.ChangeTask{Name: "c", DatabaseID: id1, Task: b.Task(), Paused: new(true)},
	} {
		wantRejected[*state.BackupConflictError](t, s.apply(cmd), fault.Conflict)
	}
	wide := s.state.ServerWideBackups[0]
	wide.Excluded, wide.Paused = []string{"a"}, true
	s.mustApply(state.PutServerWideBackup{Backup: wide})
	for name, want := range map[string]string{"a": "all@A", "b": copied, "c": copied} {
		s.wantBackups(name, want)
	}
	if !s.database("c").Task(b.Task()).Paused {
		t.Error("the database's copy of the server-wide backup is not paused")
	}
	s.mustApply(state.DeleteServerWideBackup{ID: id})
	s.wantBackups("c", "")
}

func TestBackup_GoesToTheLeastLoadedMemberAndStays(t *testing.T) {
	three, err := state.DecodeState([]byte(`{"Version":7,"ClusterVersion":4,"Index":1,"ClusterID":"c","Nodes":[{"Tag":"A"},{"Tag":"B"},{"Tag":"C"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	s := fixture{t: t, state: three}
	s.create("a", `{"Topology":{"Members":["A","B","C"]}}`)
	for i := range 4 {
		s.putBackup("a", backupNamed(fmt.Sprint(i)))
	}
	s.wantBackups("a", "0@A; 1@B; 2@C; 3@A")
	s.mustApply(state.ChangeTask{Name: "a", DatabaseID: id1, Task: backupNamed("2").Task(), Assign: &state.Assignment{Mentor: "B"}})
	s.wantBackups("a", "0@A; 1@B; 2@B; 3@A")
	s.mustApply(state.SetAway{Tag: "B", Away: true})
	s.wantBackups("a", "0@A; 1@C; 2@C; 3@A")
	s.mustApply(state.SetAway{Tag: "B"})
	s.wantBackups("a", "0@A; 1@C; 2@B; 3@A")
	s.mustApply(state.ChangeTask{Name: "a", DatabaseID: id1, Task: backupNamed("2").Task(), Assign: &state.Assignment{Mentor: "B", Pinned: true}})
	s.mustApply(state.SetAway{Tag: "B", Away: true})
	s.wantBackups("a", "0@A; 1@C; 2@; 3@A")
}
