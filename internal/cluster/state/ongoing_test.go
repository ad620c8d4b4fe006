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

var warehouseConnection = state.ConnectionName{Type: "Sql", Name: "dw"}

// putConnectionCmd returns the command that puts a connection string into the database "a".
func putConnectionCmd(name state.ConnectionName, definition string) state.PutConnectionString {
	return state.PutConnectionString{Name: "a", DatabaseID: id1, String: state.ConnectionString{ConnectionName: name, Definition: json.RawMessage(definition)}}
}

// putOngoingCmd returns the command that puts t into the database "a".
func putOngoingCmd(t state.OngoingTask) state.PutOngoingTask {
	return state.PutOngoingTask{Name: "a", DatabaseID: id1, Task: t}
}

func newETLTask(name string) state.OngoingTask {
	return state.OngoingTask{Kind: state.SQLEtlKind, Name: name, ConnectionString: warehouseConnection, Definition: json.RawMessage(`{}`)}
}

func newOngoingFixture(t *testing.T, record string) *fixture {
	t.Helper()
	fx := &fixture{t: t, state: singleNodeState(t)}
	fx.mustApply(state.RaiseVersion{To: state.OngoingVersion})
	fx.create("a", record)
	return fx
}

// wantOngoing checks the ongoing tasks and connection strings of a database, after a round trip
// through a snapshot. want lists the names of the tasks, and then the connection strings as
// type:name, separated by "; ".
func (f *fixture) wantOngoing(database, want string) {
	f.t.Helper()
	decoded, err := state.DecodeState(state.AppendState(nil, f.state))
	if err != nil || !bytes.Equal(state.AppendState(nil, decoded), state.AppendState(nil, f.state)) ||
		len(decoded.ServerWideReplications) != len(f.state.ServerWideReplications) {
		f.t.Fatalf("the state does not survive a snapshot: %v", err)
	}
	d, _ := decoded.Database(database)
	var list []string
	for _, t := range d.Ongoing {
		list = append(list, t.Name)
	}
	for _, c := range d.ConnectionStrings {
		list = append(list, c.Type+":"+c.Name)
	}
	if got := strings.Join(list, "; "); got != want || len(d.Tasks) != len(d.Ongoing) {
		f.t.Errorf("database %s has %q and %d Task entries, want %q and one Task entry per ongoing task", database, got, len(d.Tasks), want)
	}
}

// The test follows one ETL task from its creation to its deletion. Besides the rename, it checks
// that the task replaces the entry of the same name in the record's opaque SqlEtls, that a late
// claim under the old name does not recreate the old task, and that a connection string cannot be
// deleted while the task uses it.
func TestOngoing_KeepsKeyAndProgressWhenChanged(t *testing.T) {
	fx := newOngoingFixture(t, `{"SqlEtls":[{"Name":"Old"},{"Name":"other"}]}`)
	wantRejected[*state.ConnectionMissingError](t, fx.apply(putOngoingCmd(newETLTask("old"))), fault.Invalid)
	fx.mustApply(putConnectionCmd(warehouseConnection, `{}`))
	key := fx.applyWithRequestID("r1", putOngoingCmd(newETLTask("old"))).Index
	if retried := fx.applyWithRequestID("r1", putOngoingCmd(newETLTask("old"))); retried.Err != nil || retried.Index != key {
		t.Errorf("retried request = %+v, want the result of the first attempt", retried)
	}
	if got := string(fx.database("a").Field("SqlEtls")); got != `[{"Name":"other"}]` {
		t.Errorf("opaque value in the record = %s, want it without the element that has the name in the command", got)
	}
	hub := state.OngoingTask{Kind: state.HubKind, Name: "OLD", Definition: json.RawMessage(`{}`)}
	wantRejected[*state.OngoingConflictError](t, fx.apply(putOngoingCmd(hub)), fault.Conflict)
	wantRejected[*state.InvalidCommandError](t, fx.apply(putOngoingCmd(newETLTask(state.ServerWideReplicationPrefix+"x"))), fault.Invalid)

	etl := fx.database("a").Ongoing[0]
	term := fx.mustApply(state.ClaimTasks{Name: "a", DatabaseID: id1, Tag: "A", Claims: []state.TaskClaim{{Task: etl.Task(), After: key}}}).Index
	fx.mustApply(state.SaveTasks{
		Name: "a", DatabaseID: id1, Tag: "A", Saves: []state.TaskSave{{Task: etl.Task(), Term: term, Sequence: 1, Progress: []byte("p")}},
	})
	old := etl.Task()
	etl.Name = "new"
	id := fx.mustApply(putOngoingCmd(etl)).Index
	wantRejected[*state.OngoingConflictError](t, fx.apply(putOngoingCmd(etl)), fault.Conflict)
	d := fx.database("a")
	if got, task := d.Ongoing[0], d.Task(etl.Task()); got.Key != key || got.ID != id || string(task.Progress) != "p" || task.Holder != "" {
		t.Errorf("renamed task = %+v with state %+v, want the same key, a new ID, progress p and no holder", got, task)
	}
	if !bytes.Equal(old.AssociatedData(), etl.Task().AssociatedData()) {
		t.Error("the associated data of the sealed progress changed with the task's name")
	}
	fx.mustApply(state.ClaimTasks{Name: "a", DatabaseID: id1, Tag: "A", Claims: []state.TaskClaim{{Task: old}}})
	wantRejected[*state.OngoingMissingError](t, fx.apply(state.ChangeTask{Name: "a", DatabaseID: id1, Task: old, Paused: new(true)}), fault.NotFound)
	fx.mustApply(state.UpdateDatabase{Name: "a", Record: json.RawMessage(`{}`)})
	fx.wantOngoing("a", "new; Sql:dw")

	wantRejected[*state.ConnectionConflictError](t, fx.apply(state.DeleteConnectionString{Name: "a", DatabaseID: id1, String: warehouseConnection}), fault.Conflict)
	fx.mustApply(state.DeleteOngoingTask{Name: "a", DatabaseID: id1, Key: key})
	fx.mustApply(state.DeleteConnectionString{Name: "a", DatabaseID: id1, String: state.ConnectionName{Type: "Sql", Name: "DW"}})
	fx.wantOngoing("a", "")
}

// Putting a replication task or its connection string again, unchanged, keeps OngoingTaskEtag. A
// new definition of the connection string raises it.
func TestOngoing_EtagChangesOnlyWithDefinition(t *testing.T) {
	fx := newOngoingFixture(t, `{}`)
	connection := state.ConnectionName{Type: "Raven", Name: "b"}
	fx.mustApply(putConnectionCmd(connection, `{}`))
	id := fx.mustApply(putOngoingCmd(state.OngoingTask{Kind: state.ReplicationKind, Name: "r", ConnectionString: connection, Definition: json.RawMessage(`{}`)})).Index
	wantEtag := func(etag uint64) {
		t.Helper()
		if d := fx.database("a"); d.OngoingTaskEtag(d.Ongoing[0]) != etag || d.Ongoing[0].ID != id {
			t.Errorf("got etag %d and ID %d, want %d and %d", d.OngoingTaskEtag(d.Ongoing[0]), d.Ongoing[0].ID, etag, id)
		}
	}
	fx.mustApply(putOngoingCmd(fx.database("a").Ongoing[0]))
	fx.mustApply(putConnectionCmd(connection, `{}`))
	wantEtag(id)
	stale := putConnectionCmd(connection, `{"x":2}`)
	stale.String.Etag = fx.database("a").ConnectionStrings[0].Etag
	wantEtag(fx.mustApply(putConnectionCmd(connection, `{"x":1}`)).Index)
	// A put with an Etag has copied secrets from the connection string with that Etag. It is
	// rejected if the connection string has changed since, because those secrets may be for another
	// host.
	wantRejected[*state.ConnectionConflictError](t, fx.apply(stale), fault.Conflict)
}

// The expected history lists the first character of each kept text, newest first.
func TestOngoing_KeepsAShortHistory(t *testing.T) {
	fx := newOngoingFixture(t, `{}`)
	fx.mustApply(putConnectionCmd(warehouseConnection, `{}`))
	etl := newETLTask("e")
	putAndWantHistory := func(want string, definitions ...string) {
		t.Helper()
		for _, text := range definitions {
			etl.Definition = json.RawMessage(fmt.Sprintf(`{"v":%q}`, text))
			fx.mustApply(putOngoingCmd(etl))
			etl = fx.database("a").Ongoing[0]
		}
		got := ""
		for _, p := range etl.Definitions() {
			got += string(p.Definition[6]) // the first character of the text in {"v":"<text>"}
		}
		if got != want {
			t.Errorf("history = %s, want %s", got, want)
		}
	}
	putAndWantHistory("21", "1", "2", "2")         // an unchanged definition is not recorded again
	putAndWantHistory("65432", "3", "4", "5", "6") // at most 5 definitions are kept
	// The earlier definitions may take at most 128 KiB together.
	putAndWantHistory("98", strings.Repeat("7", 100<<10), strings.Repeat("8", 100<<10), "9")
}

// The error for a missing connection string lists the others of its type, or points out that the
// name exists with another type ("q"), or only as an opaque property of the record ("kept").
// DeleteConnectionString removes such an opaque one, too.
func TestConnectionString_MissingErrorSuggestsAlternatives(t *testing.T) {
	fx := newOngoingFixture(t, `{"SqlConnectionStrings":{"kept":{}}}`)
	fx.mustApply(putConnectionCmd(state.ConnectionName{Type: "Sql", Name: "dw-test"}, `{}`))
	fx.mustApply(putConnectionCmd(state.ConnectionName{Type: "Queue", Name: "q"}, `{}`))
	for name, want := range map[string]string{
		"dw": `no connection string "dw" of type Sql; there is "dw-test"`, "q": "has the type Queue", "kept": "only stored there",
	} {
		if err := fx.database("a").MissingConnectionError(state.ConnectionName{Type: "Sql", Name: name}); !strings.Contains(err.Error(), want) {
			t.Errorf("got %q, want %q", err, want)
		}
	}
	fx.mustApply(state.DeleteConnectionString{Name: "a", DatabaseID: id1, String: state.ConnectionName{Type: "Sql", Name: "kept"}})
	if got := string(fx.database("a").Field("SqlConnectionStrings")); got != `{}` {
		t.Errorf("opaque value in the record = %s, want it without the element that has the name in the command", got)
	}
}

func TestServerWideReplication_AppliesToAllButExcluded(t *testing.T) {
	fx := newOngoingFixture(t, `{}`)
	taskAndConnection := func(name string) string {
		return state.ServerWideReplicationPrefix + name + "; Raven:" + state.ServerWideConnectionPrefix + name
	}
	r := state.ServerWideReplication{
		Task: state.OngoingTask{Name: "dr", Definition: json.RawMessage(`{}`)},
		To:   state.ConnectionString{Definition: json.RawMessage(`{}`)}, Paused: true, Excluded: []string{"C"},
	}
	key := fx.mustApply(state.PutServerWideReplication{Replication: r}).Index
	fx.create("b", `{}`)
	fx.create("c", `{}`)
	fx.wantOngoing("a", taskAndConnection("dr"))
	fx.wantOngoing("b", taskAndConnection("dr"))
	fx.wantOngoing("c", "")

	copied := fx.database("a").Ongoing[0]
	own := state.OngoingTask{Kind: state.RavenEtlKind, Name: "mine", ConnectionString: copied.ConnectionString, Definition: json.RawMessage(`{}`)}
	for _, cmd := range []state.Command{
		putOngoingCmd(copied), putOngoingCmd(own), putConnectionCmd(copied.ConnectionString, `{}`),
		state.DeleteOngoingTask{Name: "a", DatabaseID: id1, Key: key},
		state.DeleteConnectionString{Name: "a", DatabaseID: id1, String: copied.ConnectionString},
		state.ChangeTask{Name: "a", DatabaseID: id1, Task: copied.Task(), Paused: new(false)},
	} {
		if err := fx.apply(cmd).Err; fault.Of(err) != fault.Conflict {
			t.Errorf("%s on a server-wide task of one database = %v, want kind Conflict", cmd.Type(), err)
		}
	}

	r = fx.state.ServerWideReplications[0]
	r.Task.Name, r.Excluded = "renamed", []string{"b"}
	fx.mustApply(state.PutServerWideReplication{Replication: r})
	fx.wantOngoing("a", taskAndConnection("renamed"))
	fx.wantOngoing("b", "")
	fx.wantOngoing("c", taskAndConnection("renamed"))
	fx.mustApply(state.DeleteServerWideReplication{Key: key})
	fx.wantOngoing("a", "")
}
