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

var dw = state.ConnectionName{Type: "Sql", Name: "dw"}

func putString(name state.ConnectionName, definition string) state.PutConnectionString {
	return state.PutConnectionString{Name: "a", DatabaseID: id1, String: state.ConnectionString{ConnectionName: name, Definition: json.RawMessage(definition)}}
}

func putOngoing(t state.OngoingTask) state.PutOngoingTask {
	return state.PutOngoingTask{Name: "a", DatabaseID: id1, Task: t}
}

func etlNamed(name string) state.OngoingTask {
	return state.OngoingTask{Kind: state.SQLEtlKind, Name: name, ConnectionString: dw, Definition: json.RawMessage(`{}`)}
}

func newOngoingFixture(t *testing.T, record string) *fixture {
	t.Helper()
	s := &fixture{t: t, state: singleNodeState(t)}
	s.mustApply(state.RaiseVersion{To: state.OngoingVersion})
	s.create("a", record)
	return s
}

// wantOngoing checks the ongoing tasks and connection strings of a database, after a round trip
// through a snapshot.
func (f *fixture) wantOngoing(database, want string) {
	f.t.Helper()
	again, err := state.DecodeState(state.AppendState(nil, f.state))
	if err != nil || !bytes.Equal(state.AppendState(nil, again), state.AppendState(nil, f.state)) ||
		len(again.ServerWideReplications) != len(f.state.ServerWideReplications) {
		f.t.Fatalf("the state does not survive a snapshot: %v", err)
	}
	d, _ := again.Database(database)
	var list []string
	for _, t := range d.Ongoing {
		list = append(list, t.Name)
	}
	for _, c := range d.ConnectionStrings {
		list = append(list, c.Type+":"+c.Name)
	}
	if got := strings.Join(list, "; "); got != want || len(d.Tasks) != len(d.Ongoing) {
		f.t.Errorf("%s has %q and %d tasks, want %q", database, got, len(d.Tasks), want)
	}
}

func TestOngoing_KeepsKeyAndProgressWhenChanged(t *testing.T) {
	s := newOngoingFixture(t, `{"SqlEtls":[{"Name":"Old"},{"Name":"other"}]}`)
	wantRejected[*state.ConnectionMissingError](t, s.apply(putOngoing(etlNamed("old"))), fault.Invalid)
	s.mustApply(putString(dw, `{}`))
	key := s.applyAs("r1", putOngoing(etlNamed("old"))).Index
	if again := s.applyAs("r1", putOngoing(etlNamed("old"))); again.Err != nil || again.Index != key {
		t.Errorf("retried request = %+v, want the result of the first attempt", again)
	}
	if got := string(s.database("a").Field("SqlEtls")); got != `[{"Name":"other"}]` {
		t.Errorf("opaque value in the record = %s, want it without the replaced or deleted element", got)
	}
	hub := state.OngoingTask{Kind: state.HubKind, Name: "OLD", Definition: json.RawMessage(`{}`)}
	wantRejected[*state.OngoingConflictError](t, s.apply(putOngoing(hub)), fault.Conflict)
	wantRejected[*state.InvalidCommandError](t, s.apply(putOngoing(etlNamed(state.ServerWideReplicationPrefix+"x"))), fault.Invalid)

	etl := s.database("a").Ongoing[0]
	term := s.mustApply(state.ClaimTasks{Name: "a", DatabaseID: id1, Tag: "A", Claims: []state.TaskClaim{{Task: etl.Task(), After: key}}}).Index
	s.mustApply(state.SaveTasks{
		Name: "a", DatabaseID: id1, Tag: "A", Saves: []state.TaskSave{{Task: etl.Task(), Term: term, Sequence: 1, Progress: []byte("p")}},
	})
	old := etl.Task()
	etl.Name = "new"
	id := s.mustApply(putOngoing(etl)).Index
	wantRejected[*state.OngoingConflictError](t, s.apply(putOngoing(etl)), fault.Conflict)
	d := s.database("a")
	if got, task := d.Ongoing[0], d.Task(etl.Task()); got.Key != key || got.ID != id || string(task.Progress) != "p" || task.Holder != "" {
		t.Errorf("renamed task = %+v with state %+v, want the same key, a new ID, progress p and no holder", got, task)
	}
	if !bytes.Equal(old.SealedFor(), etl.Task().SealedFor()) {
		t.Error("the associated data of the sealed progress changed with the task's name")
	}
	s.mustApply(state.ClaimTasks{Name: "a", DatabaseID: id1, Tag: "A", Claims: []state.TaskClaim{{Task: old}}})
	wantRejected[*state.OngoingMissingError](t, s.apply(state.ChangeTask{Name: "a", DatabaseID: id1, Task: old, Paused: new(true)}), fault.NotFound)
	s.mustApply(state.UpdateDatabase{Name: "a", Record: json.RawMessage(`{}`)})
	s.wantOngoing("a", "new; Sql:dw")

	wantRejected[*state.ConnectionConflictError](t, s.apply(state.DeleteConnectionString{Name: "a", DatabaseID: id1, String: dw}), fault.Conflict)
	s.mustApply(state.DeleteOngoingTask{Name: "a", DatabaseID: id1, Key: key})
	s.mustApply(state.DeleteConnectionString{Name: "a", DatabaseID: id1, String: state.ConnectionName{Type: "Sql", Name: "DW"}})
	s.wantOngoing("a", "")
}

func TestOngoing_EtagChangesOnlyWithDefinition(t *testing.T) {
	s := newOngoingFixture(t, `{}`)
	to := state.ConnectionName{Type: "Raven", Name: "b"}
	s.mustApply(putString(to, `{}`))
	id := s.mustApply(putOngoing(state.OngoingTask{Kind: state.ReplicationKind, Name: "r", ConnectionString: to, Definition: json.RawMessage(`{}`)})).Index
	want := func(etag uint64) {
		t.Helper()
		if d := s.database("a"); d.OngoingEtag(d.Ongoing[0]) != etag || d.Ongoing[0].ID != id {
			t.Errorf("got etag %d and ID %d, want %d and %d", d.OngoingEtag(d.Ongoing[0]), d.Ongoing[0].ID, etag, id)
		}
	}
	s.mustApply(putOngoing(s.database("a").Ongoing[0]))
	s.mustApply(putString(to, `{}`))
	want(id)
	stale := putString(to, `{"x":2}`)
	stale.String.Etag = s.database("a").ConnectionStrings[0].Etag
	want(s.mustApply(putString(to, `{"x":1}`)).Index)
	// The stale put is rejected, because the secrets that it would inherit may be for another host.
	wantRejected[*state.ConnectionConflictError](t, s.apply(stale), fault.Conflict)
}

func TestOngoing_KeepsAShortHistory(t *testing.T) {
	s := newOngoingFixture(t, `{}`)
	s.mustApply(putString(dw, `{}`))
	etl := etlNamed("e")
	f := func(want string, definitions ...string) {
		t.Helper()
		for _, text := range definitions {
			etl.Definition = json.RawMessage(fmt.Sprintf(`{"v":%q}`, text))
			s.mustApply(putOngoing(etl))
			etl = s.database("a").Ongoing[0]
		}
		got := ""
		for _, p := range etl.Definitions() {
			got += string(p.Definition[6])
		}
		if got != want {
			t.Errorf("history = %s, want %s", got, want)
		}
	}
	f("21", "1", "2", "2")
	f("65432", "3", "4", "5", "6")
	f("98", strings.Repeat("7", 100<<10), strings.Repeat("8", 100<<10), "9")
}

func TestConnectionString_MissingErrorSuggestsAlternatives(t *testing.T) {
	s := newOngoingFixture(t, `{"SqlConnectionStrings":{"kept":{}}}`)
	s.mustApply(putString(state.ConnectionName{Type: "Sql", Name: "dw-test"}, `{}`))
	s.mustApply(putString(state.ConnectionName{Type: "Queue", Name: "q"}, `{}`))
	for name, want := range map[string]string{
		"dw": `no connection string "dw" of type Sql; there is "dw-test"`, "q": "has the type Queue", "kept": "only stored there",
	} {
		if err := s.database("a").MissingConnection(state.ConnectionName{Type: "Sql", Name: name}); !strings.Contains(err.Error(), want) {
			t.Errorf("got %q, want %q", err, want)
		}
	}
	s.mustApply(state.DeleteConnectionString{Name: "a", DatabaseID: id1, String: state.ConnectionName{Type: "Sql", Name: "kept"}})
	if got := string(s.database("a").Field("SqlConnectionStrings")); got != `{}` {
		t.Errorf("opaque value in the record = %s, want it without the replaced or deleted element", got)
	}
}

func TestServerWideReplication_AppliesToAllButExcluded(t *testing.T) {
	s := newOngoingFixture(t, `{}`)
	both := func(name string) string {
		return state.ServerWideReplicationPrefix + name + "; Raven:" + state.ServerWideConnectionPrefix + name
	}
	r := state.ServerWideReplication{
		Task: state.OngoingTask{Name: "dr", Definition: json.RawMessage(`{}`)},
		To:   state.ConnectionString{Definition: json.RawMessage(`{}`)}, Paused: true, Excluded: []string{"C"},
	}
	key := s.mustApply(state.PutServerWideReplication{Replication: r}).Index
	s.create("b", `{}`)
	s.create("c", `{}`)
	s.wantOngoing("a", both("dr"))
	s.wantOngoing("b", both("dr"))
	s.wantOngoing("c", "")

	copied := s.database("a").Ongoing[0]
	own := state.OngoingTask{Kind: state.RavenEtlKind, Name: "mine", ConnectionString: copied.ConnectionString, Definition: json.RawMessage(`{}`)}
	for _, cmd := range []state.Command{
		putOngoing(copied), putOngoing(own), putString(copied.ConnectionString, `{}`),
		state.DeleteOngoingTask{Name: "a", DatabaseID: id1, Key: key},
		state.DeleteConnectionString{Name: "a", DatabaseID: id1, String: copied.ConnectionString},
		state.ChangeTask{Name: "a", DatabaseID: id1, Task: copied.Task(), Paused: new(false)},
	} {
		if err := s.apply(cmd).Err; fault.Of(err) != fault.Conflict {
			t.Errorf("%s on a server-wide task of one database = %v, want kind Conflict", cmd.Type(), err)
		}
	}

	r = s.state.ServerWideReplications[0]
	r.Task.Name, r.Excluded = "renamed", []string{"b"}
	s.mustApply(state.PutServerWideReplication{Replication: r})
	s.wantOngoing("a", both("renamed"))
	s.wantOngoing("b", "")
	s.wantOngoing("c", both("renamed"))
	s.mustApply(state.DeleteServerWideReplication{Key: key})
	s.wantOngoing("a", "")
}
