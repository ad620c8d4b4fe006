package state_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Valid IDs (16 bytes in base64) for databases, topologies and cluster-wide transactions.
const (
	id1 = "AAAAAAAAAAAAAAAAAAAAAQ"
	id2 = "AAAAAAAAAAAAAAAAAAAAAg"
	id3 = "AAAAAAAAAAAAAAAAAAAAAw"
)

var noon = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)

// singleNodeState returns the State of a new single-node cluster.
func singleNodeState(t testing.TB) *state.State {
	t.Helper()
	initial, err := state.DecodeState([]byte(`{"Version":1,"Index":1,"ClusterID":"c","Nodes":[{"Tag":"A","URL":"http://a"}],"TopologyEtag":1}`))
	if err != nil {
		t.Fatal(err)
	}
	return initial
}

// fixture applies commands in sequence, and checks that none modifies the previous State.
type fixture struct {
	t     testing.TB
	state *state.State
}

func (f *fixture) apply(cmd state.Command) state.Result { return f.applyWithRequestID("", cmd) }

func (f *fixture) applyWithRequestID(requestID string, cmd state.Command) state.Result {
	f.t.Helper()
	var r state.Result
	before := string(state.AppendState(nil, f.state))
	next, r := state.Apply(f.state, state.Entry{
		Index: f.state.Index + 1, Term: 2, Command: cmd, RequestID: requestID, At: noon,
	})
	if got := string(state.AppendState(nil, f.state)); got != before {
		f.t.Fatalf("%#v modified the State that it was applied to:\nbefore: %s\nafter: %s", cmd, before, got)
	}
	f.state = next
	return r
}

func (f *fixture) mustApply(cmd state.Command) state.Result {
	f.t.Helper()
	r := f.apply(cmd)
	if r.Err != nil {
		f.t.Fatalf("%#v: %v", cmd, r.Err)
	}
	return r
}

// create creates a database with the given record, which is JSON or empty. Every database that it
// creates has the ID id1.
func (f *fixture) create(name string, record string) state.Result {
	f.t.Helper()
	return f.mustApply(state.CreateDatabase{
		Name: name, Record: json.RawMessage(record), DatabaseID: id1, TopologyID: id2, ClusterTransactionID: id3,
	})
}

func (f *fixture) database(name string) *state.Database {
	f.t.Helper()
	d, ok := f.state.Database(name)
	if !ok {
		f.t.Fatalf("database %q does not exist", name)
	}
	return d
}

// databaseNames lists the databases, with * after the ones that are being deleted.
func (f *fixture) databaseNames() string {
	var list []string
	for d := range f.state.AllDatabases() {
		name := d.Name
		if d.Deletion != state.NotDeleting {
			name += "*"
		}
		list = append(list, name)
	}
	return strings.Join(list, " ")
}

// wantRejected checks that the command with the result r failed with an error of type E and of the
// given kind.
func wantRejected[E error](t *testing.T, r state.Result, kind fault.Kind) {
	t.Helper()
	if _, ok := errors.AsType[E](r.Err); !ok || fault.Of(r.Err) != kind {
		t.Errorf("got %T %v of kind %v, want %T of kind %v", r.Err, r.Err, fault.Of(r.Err), *new(E), kind)
	}
}

func TestApply_CreateDatabase(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	r := fx.create("Shop", `{"Settings":{"Indexing.Static.SearchEngineType":"Lucene","Gone":null,"N":7},"Revisions":{"Default":null},"DataDirectory":"x"}`)
	if want := (state.Result{Index: 2, Outcomes: []state.Outcome{{Name: "Shop", Done: true}}}); !cmp.Equal(r, want) {
		t.Errorf("result = %+v, want %+v", r, want)
	}
	d := fx.database("sHOP") // names are case-insensitive
	if d.Name != "Shop" || d.ID != id1 || d.Etag != 2 || d.Disabled || d.LockMode != state.Unlock {
		t.Errorf("database = %+v, want Shop with the given ID and etag 2, enabled and unlocked", d)
	}
	if want := map[string]string{"Indexing.Static.SearchEngineType": "Lucene", "N": "7"}; !cmp.Equal(d.Settings, want) {
		t.Errorf("settings = %v, want %v", d.Settings, want)
	}
	want := state.Topology{
		Members: []string{"A"}, ReplicationFactor: 1, TopologyID: id2, ClusterTransactionID: id3,
		Stamp: state.Stamp{Index: 2, Term: 2, At: noon}, NodesModifiedAt: noon,
	}
	if diff := cmp.Diff(want, d.Topology); diff != "" {
		t.Errorf("topology (-want +got):\n%s", diff)
	}
	if got := fx.state.DatabaseTopologyEtag(d); got != 2 {
		t.Errorf("topology etag = %d, want 2", got)
	}
}

func TestApply_CreateDatabaseRejectsInvalidInput(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.create("Shop", "")
	create := func(name, record string, factor int) state.Result {
		return fx.apply(state.CreateDatabase{
			Name: name, Record: json.RawMessage(record), ReplicationFactor: factor, DatabaseID: id1, TopologyID: id2, ClusterTransactionID: id3,
		})
	}
	wantRejected[*state.DatabaseExistsError](t, create("SHOP", "", 1), fault.Conflict)
	wantRejected[*state.InvalidNameError](t, create("a/b", "", 1), fault.Invalid)
	wantRejected[*state.InvalidCommandError](t, create("b", "", 2), fault.Invalid)
	wantRejected[*state.NodeMissingError](t, create("b", `{"Topology":{"Members":["B"]}}`, 0), fault.Invalid)
	wantRejected[*state.InvalidCommandError](t, create("b", `{"Topology":{"Members":["A","A"]}}`, 0), fault.Invalid)
	for _, record := range []string{
		`[]`, `{`, `{"a":1}x`, `{"a":1,"a":2}`, `{"Disabled":1}`, `{"LockMode":"Maybe"}`, `{"Settings":[]}`, `{"Settings":{"a":{}}}`,
		`{"Client":7}`, `{"Topology":{"Members":7}}`, `{"Encrypted":true}`,
	} {
		wantRejected[*state.InvalidCommandError](t, create("b", record, 0), fault.Invalid)
	}
	wantRejected[*state.InvalidCommandError](t, fx.apply(state.CreateDatabase{Name: "b", DatabaseID: "short"}), fault.Invalid)
	if got := fx.databaseNames(); got != "Shop" {
		t.Errorf("databases after the rejected commands = %q, want only Shop", got)
	}
	if fx.state.Index < 10 {
		t.Errorf("log index = %d, want at least 10: rejected commands must advance it", fx.state.Index)
	}
}

// The record of the database "silent" does not mention encryption, so the command alone decides it.
func TestApply_EncryptionIsFixedAtCreation(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	create := func(name, record string, encrypted bool) state.Result {
		return fx.apply(state.CreateDatabase{
			Name: name, Record: json.RawMessage(record), Encrypted: encrypted, DatabaseID: id1, TopologyID: id2, ClusterTransactionID: id3,
		})
	}
	for _, r := range []state.Result{create("secret", `{"Encrypted":true}`, true), create("silent", ``, true), create("plain", `{"Encrypted":false}`, false)} {
		if r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	// The record and the command disagree about encryption.
	wantRejected[*state.InvalidCommandError](t, create("b", `{"Encrypted":true}`, false), fault.Invalid)
	wantRejected[*state.InvalidCommandError](t, create("b", `{"Encrypted":false}`, true), fault.Invalid)
	wantRejected[*state.InvalidCommandError](t, create("b", `{"Encrypted":1}`, false), fault.Invalid)
	update := func(name, record string) state.Result {
		return fx.apply(state.UpdateDatabase{Name: name, Record: json.RawMessage(record)})
	}
	wantRejected[*state.InvalidCommandError](t, update("secret", `{"Encrypted":false}`), fault.Invalid)
	wantRejected[*state.InvalidCommandError](t, update("plain", `{"Encrypted":true}`), fault.Invalid)
	for name, record := range map[string]string{"secret": `{"Encrypted":true}`, "silent": `{}`, "plain": ``} {
		if r := update(name, record); r.Err != nil {
			t.Error(r.Err)
		}
	}
	decoded, err := state.DecodeState(state.AppendState(nil, fx.state))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"secret": true, "silent": true, "plain": false} {
		d, _ := decoded.Database(name)
		if d == nil || d.Encrypted != want || !strings.Contains(string(d.AppendRecord(nil, nil)), fmt.Sprintf(`"Encrypted":%v`, want)) {
			t.Errorf("database %s = %+v, want Encrypted as it was at creation", name, d)
		}
	}
}

func TestWantsEncryption(t *testing.T) {
	for record, want := range map[string]bool{``: false, `{}`: false, `{"Encrypted":null}`: false, `{"Encrypted":false}`: false, `{"Encrypted":true}`: true} {
		if got, err := state.WantsEncryption(json.RawMessage(record)); got != want || err != nil {
			t.Errorf("WantsEncryption(%s) = %v, %v, want true only if Encrypted is true", record, got, err)
		}
	}
	if _, err := state.WantsEncryption(json.RawMessage(`{"Encrypted":"yes"}`)); fault.Of(err) != fault.Invalid {
		t.Errorf("WantsEncryption(non-boolean value) = %v, want kind Invalid", err)
	}
}

func TestApply_UpdateDatabase(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.create("Shop", `{"Client":{"Etag":9,"MaxNumberOfRequestsPerSession":30},"Revisions":{}}`)
	before := *fx.database("Shop")
	update := func(record string, expected uint64) state.Result {
		return fx.apply(state.UpdateDatabase{Name: "shop", Record: json.RawMessage(record), Expected: expected})
	}
	wantRejected[*state.RecordConflictError](t, update(`{}`, before.Etag-1), fault.Conflict)
	wantRejected[*state.RecordConflictError](t, update(`{}`, before.Etag+1), fault.Conflict)
	wantRejected[*state.InvalidCommandError](t, update(`{"Disabled":"x"}`, 0), fault.Invalid)
	wantRejected[*state.DatabaseMissingError](t, fx.apply(state.UpdateDatabase{Name: "none"}), fault.NotFound)

	// Only the Etag property of the client configuration differs from what was first put. That
	// property is ignored, so the configuration keeps its etag.
	r := update(`{"DatabaseName":"Other","Disabled":true,"Client":{"Etag":2,"MaxNumberOfRequestsPerSession":30},"Topology":{"Members":["Z"]}}`, before.Etag)
	if r.Err != nil {
		t.Fatal(r.Err)
	}
	d := fx.database("Shop")
	if d.Name != "Shop" || d.ID != before.ID || d.Etag != r.Index || !d.Disabled || !cmp.Equal(d.Topology, before.Topology) {
		t.Errorf("database after the update = %+v, want it disabled with a new etag and the same name, ID and topology", d)
	}
	if d.Client.Etag != before.Client.Etag {
		t.Errorf("client etag = %d, want %d", d.Client.Etag, before.Client.Etag)
	}
	if strings.Contains(string(d.AppendRecord(nil, nil)), `"Revisions":{}`) {
		t.Error("the update kept Revisions, which the new record lacks")
	}
	// A changed client configuration gets a new etag.
	if r = update(`{"Client":{"MaxNumberOfRequestsPerSession":31}}`, 0); fx.database("Shop").Client.Etag != r.Index {
		t.Errorf("client etag = %d, want %d", fx.database("Shop").Client.Etag, r.Index)
	}
	if update(`{"Client":null}`, 0); fx.database("Shop").Client != nil {
		t.Error("a null client configuration was kept")
	}
}

func TestApply_DeleteDatabases(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.create("a", "")
	fx.create("b", `{"LockMode":"PreventDeletesError"}`)
	fx.create("c", `{"LockMode":"PreventDeletesIgnore"}`)
	del := func(names ...string) state.Result {
		return fx.apply(state.DeleteDatabases{Names: names, HardDelete: true})
	}
	wantRejected[*state.DatabaseMissingError](t, del("a", "none"), fault.NotFound)
	r := del("a", "b")
	wantRejected[*state.LockModeError](t, r, fault.Conflict)
	if want := "cannot be deleted because of the set lock mode"; !strings.Contains(r.Err.Error(), want) {
		t.Errorf("%v lacks %q, which applications look for", r.Err, want)
	}
	wantRejected[*state.NodeMissingError](t, fx.apply(state.DeleteDatabases{Names: []string{"a"}, FromNodes: []string{"B"}}), fault.Invalid)
	wantRejected[*state.InvalidCommandError](t, del(), fault.Invalid)
	if got := fx.databaseNames(); got != "a b c" {
		t.Fatalf("databases after the rejected deletions = %q, want a b c", got)
	}

	r = del("A", "a", "c") // the duplicate name counts once
	if want := []string{"a true", "c false"}; r.Err != nil || !cmp.Equal(formatOutcomes(r), want) {
		t.Errorf("outcomes = %v, %v, want %v", formatOutcomes(r), r.Err, want)
	}
	if got := fx.databaseNames(); got != "a* b c" {
		t.Errorf("databases = %q, want a* b c, where * marks a database that is being deleted", got)
	}
	if _, ok := fx.state.Database("a"); ok {
		t.Error("a database being deleted is still found")
	}
	wantRejected[*state.DatabaseMissingError](t, del("a"), fault.NotFound)
	r = fx.apply(state.CreateDatabase{Name: "A", DatabaseID: id2, TopologyID: id2, ClusterTransactionID: id3})
	wantRejected[*state.DatabaseExistsError](t, r, fault.Conflict)

	confirm := func(id, tag string) {
		fx.mustApply(state.ConfirmDeletion{Name: "a", DatabaseID: id, Tag: tag})
	}
	confirm(id2, "A") // no effect: the ID of another database
	confirm(id1, "B") // no effect: a node without a replica
	if got := fx.databaseNames(); got != "a* b c" {
		t.Errorf("databases = %q after confirmations that do not match, want a* b c", got)
	}
	confirm(id1, "A")
	confirm(id1, "A") // a second confirmation is harmless
	if got := fx.databaseNames(); got != "b c" {
		t.Errorf("databases = %q, want b c", got)
	}
	fx.mustApply(state.ConfirmDeletion{Name: "b", DatabaseID: id1, Tag: "A"}) // database b is not being deleted
	if got := fx.databaseNames(); got != "b c" {
		t.Errorf("databases = %q, want b c", got)
	}
}

// formatOutcomes formats each outcome as its Name and its Done field, such as "a true".
func formatOutcomes(r state.Result) []string {
	var list []string
	for _, o := range r.Outcomes {
		list = append(list, fmt.Sprint(o.Name, " ", o.Done))
	}
	return list
}

func TestApply_SetDisabledReportsUnknownNames(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.create("a", "")
	set := func(disabled bool, names ...string) state.Result {
		return fx.apply(state.SetDisabled{Names: names, Disabled: disabled})
	}
	r := set(true, "A", "none")
	if want := []string{"a true", "none false"}; r.Err != nil || !cmp.Equal(formatOutcomes(r), want) {
		t.Errorf("outcomes = %v, %v, want %v", formatOutcomes(r), r.Err, want)
	}
	etag := fx.database("a").Etag
	if !fx.database("a").Disabled || etag != r.Index {
		t.Errorf("database = %+v, want it disabled with a new etag", fx.database("a"))
	}
	if set(true, "a"); fx.database("a").Etag != etag {
		t.Error("disabling a disabled database changed its record")
	}
	if set(false, "a"); fx.database("a").Disabled {
		t.Error("the database is still disabled after it was enabled")
	}
	wantRejected[*state.InvalidCommandError](t, set(true), fault.Invalid)
}

func TestApply_SetLockModeIsAtomic(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.create("a", "")
	fx.create("b", "")
	set := func(mode state.LockMode, names ...string) state.Result {
		return fx.apply(state.SetLockMode{Names: names, Mode: mode})
	}
	wantRejected[*state.DatabaseMissingError](t, set(state.PreventDeletesError, "a", "none"), fault.NotFound)
	wantRejected[*state.InvalidCommandError](t, set("Maybe", "a"), fault.Invalid)
	if fx.database("a").LockMode != state.Unlock {
		t.Error("a refused command changed the lock mode")
	}
	if r := set(state.PreventDeletesIgnore, "a", "b"); r.Err != nil || fx.database("b").LockMode != state.PreventDeletesIgnore {
		t.Errorf("lock mode = %v, error %v, want PreventDeletesIgnore", fx.database("b").LockMode, r.Err)
	}
}

func TestApply_PutSettingsReplaces(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.create("a", `{"Settings":{"Old":"1"}}`)
	put := func(name, settings string) state.Result {
		return fx.apply(state.PutSettings{Name: name, Settings: json.RawMessage(settings)})
	}
	put("a", `{"New":"2","Unset":null,"B":true}`)
	if want := map[string]string{"New": "2", "B": "true"}; !cmp.Equal(fx.database("a").Settings, want) {
		t.Errorf("settings = %v, want %v", fx.database("a").Settings, want)
	}
	wantRejected[*state.DatabaseMissingError](t, put("none", `{}`), fault.NotFound)
	wantRejected[*state.InvalidCommandError](t, put("a", `[]`), fault.Invalid)
}

// The empty database name selects the server-wide configuration. The Etag of a configuration is the
// log index of the put, whatever Etag the client sent: 3 for the first put and 4 for the second.
func TestApply_PutClientConfiguration(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.create("a", "")
	put := func(name, text string) state.Result {
		return fx.apply(state.PutClientConfiguration{Name: name, Configuration: json.RawMessage(text)})
	}
	wantConfiguration := func(name, want string) {
		t.Helper()
		var d *state.Database
		if name != "" {
			d = fx.database(name)
		}
		got := "none"
		if c := fx.state.ClientConfiguration(d); c != nil {
			got = string(c.JSON)
		}
		if got != want {
			t.Errorf("client configuration of %q = %s, want %s", name, got, want)
		}
	}
	wantConfiguration("a", "none")
	put("", ` { "Disabled" : false , "Etag" : 77 } `)
	wantConfiguration("", `{"Etag":3,"Disabled":false}`)
	// the server-wide configuration applies while the database has none of its own
	wantConfiguration("a", `{"Etag":3,"Disabled":false}`)
	put("A", `{"IdentityPartsSeparator":"<"}`)
	wantConfiguration("a", `{"Etag":4,"Disabled":false,"IdentityPartsSeparator":"<"}`)
	wantConfiguration("", `{"Etag":3,"Disabled":false}`)
	put("a", `null`)
	wantConfiguration("a", `{"Etag":3,"Disabled":false}`)
	wantRejected[*state.DatabaseMissingError](t, put("none", `{}`), fault.NotFound)
	wantRejected[*state.InvalidCommandError](t, put("a", `7`), fault.Invalid)
	wantRejected[*state.InvalidCommandError](t, put("", `[]`), fault.Invalid)
}

// Index names are case-insensitive: putting "i" replaces "I". The record keeps the last 10
// definitions of an index.
func TestApply_PutIndexes(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.create("a", `{}`)
	put := func(cmd state.PutIndexes) state.Result {
		cmd.Name = "a"
		return fx.apply(cmd)
	}
	wantProperty := func(field, text string) {
		t.Helper()
		if got := string(fx.database("a").Field(field)); got != text {
			t.Errorf("%s: got %s, want %s", field, got, text)
		}
	}
	put(state.PutIndexes{Static: json.RawMessage(`{"I":{"v":1},"J":{}}`), Automatic: json.RawMessage(`{"Auto/U/Byn":{}}`)})
	r := put(state.PutIndexes{Static: json.RawMessage(`{"i":{"v":2}}`)})
	wantProperty("Indexes", `{"i":{"v":2},"J":{}}`)
	wantProperty("AutoIndexes", `{"Auto/U/Byn":{}}`)
	put(state.PutIndexes{Static: json.RawMessage(`{"i":{"v":2}}`), Remove: []string{"none"}})
	if etag := fx.database("a").Etag; etag != r.Index {
		t.Errorf("a no-op command changed the record: etag %d, want %d", etag, r.Index)
	}
	put(state.PutIndexes{Remove: []string{"j", "auto/u/byn"}})
	wantProperty("Indexes", `{"i":{"v":2}}`)
	wantProperty("AutoIndexes", `{}`)
	for v := range 20 {
		put(state.PutIndexes{Static: json.RawMessage(fmt.Sprintf(`{"I":{"v":%d}}`, v))})
	}
	var history map[string][]struct{ Definition struct{ V int } }
	if err := json.Unmarshal(fx.database("a").Field("IndexesHistory"), &history); err != nil {
		t.Fatal(err)
	}
	if got := history["I"]; len(history) != 1 || len(got) != 10 || got[0].Definition.V != 19 || got[9].Definition.V != 10 {
		t.Errorf("index history = %+v, want versions 19 down to 10 of index I", history)
	}
	wantRejected[*state.InvalidCommandError](t, put(state.PutIndexes{Static: json.RawMessage(`[]`)}), fault.Invalid)
	wantRejected[*state.DatabaseMissingError](t, fx.apply(state.PutIndexes{Name: "none"}), fault.NotFound)
}

// Names of analyzers and sorters are case-insensitive: a database's "n" hides the server-wide "N".
func TestApply_PutCode(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.create("a", `{}`)
	wantCode := func(kind state.CodeKind, effective, serverWide string) {
		t.Helper()
		if got := string(fx.state.Code(fx.database("a"), kind)); got != effective {
			t.Errorf("%s of the database: got %s, want %s", kind, got, effective)
		}
		if got := string(fx.state.Code(nil, kind)); got != serverWide {
			t.Errorf("server-wide %s: got %s, want %s", kind, got, serverWide)
		}
	}
	fx.mustApply(state.PutCode{Kind: state.Analyzers, Put: json.RawMessage(`{"N":{"v":1},"M":{}}`)})
	fx.mustApply(state.PutCode{Kind: state.Sorters, Put: json.RawMessage(`{"S":{}}`)})
	r := fx.mustApply(state.PutCode{Name: "a", Kind: state.Analyzers, Put: json.RawMessage(`{"n":{"v":2}}`)})
	// the database's own code takes precedence
	wantCode(state.Analyzers, `{"n":{"v":2},"M":{}}`, `{"N":{"v":1},"M":{}}`)
	wantCode(state.Sorters, `{"S":{}}`, `{"S":{}}`)
	before := fx.state.CodeEtag
	fx.mustApply(state.PutCode{Name: "a", Kind: state.Analyzers, Remove: []string{"none"}})
	fx.mustApply(state.PutCode{Kind: state.Analyzers, Put: json.RawMessage(`{"M":{}}`)})
	if etag := fx.database("a").Etag; etag != r.Index || fx.state.CodeEtag != before {
		t.Errorf("no-op commands changed the record and code etags: got %d and %d, want %d and %d", etag, fx.state.CodeEtag, r.Index, before)
	}
	fx.mustApply(state.PutCode{Name: "a", Kind: state.Analyzers, Remove: []string{"N"}})
	fx.mustApply(state.PutCode{Kind: state.Analyzers, Remove: []string{"m"}})
	wantCode(state.Analyzers, `{"N":{"v":1}}`, `{"N":{"v":1}}`)
	wantRejected[*state.InvalidCommandError](t, fx.apply(state.PutCode{Kind: "Indexes"}), fault.Invalid)
	wantRejected[*state.InvalidCommandError](t, fx.apply(state.PutCode{Kind: state.Sorters, Put: json.RawMessage(`[]`)}), fault.Invalid)
	wantRejected[*state.DatabaseMissingError](t, fx.apply(state.PutCode{Name: "none", Kind: state.Sorters}), fault.NotFound)
}

func TestApply_ChecksTheEtagOfPartialUpdatesFromVectorVersion(t *testing.T) {
	f := func(newCommand func(etag uint64) state.Command) {
		t.Helper()
		fx := fixture{t: t, state: singleNodeState(t)}
		stale := fx.create("a", `{}`).Index
		fx.mustApply(newCommand(stale))
		fx.mustApply(newCommand(stale)) // An older build would apply it too.
		fx.mustApply(state.RaiseVersion{To: state.VectorVersion})
		wantRejected[*state.RecordConflictError](t, fx.apply(newCommand(stale)), fault.Conflict)
		fx.mustApply(newCommand(fx.database("a").Etag))
		fx.mustApply(newCommand(0))
	}
	f(func(etag uint64) state.Command {
		return state.PutSettings{Name: "a", Settings: []byte(`{}`), Expected: etag}
	})
	f(func(etag uint64) state.Command {
		return state.PutRecordFields{Name: "a", Fields: []byte(`{}`), Expected: etag}
	})
}

func TestApply_PutRecordFields(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.create("a", `{"Revisions":{"x":1},"Custom":1}`)
	put := func(name, text string) state.Result {
		return fx.apply(state.PutRecordFields{Name: name, Fields: json.RawMessage(text)})
	}
	r := put("a", `{"Expiration":{"Disabled":false},"Revisions":{"x":2},"Custom":null}`)
	record := string(fx.database("a").AppendRecord(nil, nil))
	for _, want := range []string{`"Expiration":{"Disabled":false}`, `"Revisions":{"x":2}`, fmt.Sprintf(`"Etag":%d`, r.Index)} {
		if !strings.Contains(record, want) {
			t.Errorf("record lacks %s: %s", want, record)
		}
	}
	if strings.Contains(record, "Custom") {
		t.Errorf("a removed property is still there: %s", record)
	}
	wantRejected[*state.DatabaseMissingError](t, put("none", `{}`), fault.NotFound)
	for _, text := range []string{``, `[]`, `{"Disabled":true}`, `{"Encrypted":true}`, `{"Topology":{}}`} {
		wantRejected[*state.InvalidCommandError](t, put("a", text), fault.Invalid)
	}
}

func TestApply_SetNodeURL(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.create("a", "")
	d := fx.database("a")
	if r := fx.apply(state.SetNodeURL{Tag: "A", URL: "http://a"}); r.Err != nil || fx.state.TopologyEtag != 1 {
		t.Errorf("setting the same URL: error %v, topology etag %d, want nil and 1", r.Err, fx.state.TopologyEtag)
	}
	r := fx.mustApply(state.SetNodeURL{Tag: "A", URL: "http://b"})
	if n, ok := fx.state.Node("A"); !ok || n.URL != "http://b" || fx.state.TopologyEtag != r.Index {
		t.Errorf("node = %+v, topology etag %d, want the new URL and a new etag", n, fx.state.TopologyEtag)
	}
	if got := fx.state.DatabaseTopologyEtag(d); got != r.Index {
		t.Errorf("etag of the database's topology = %d, want %d: clients must learn the new URL", got, r.Index)
	}
	wantRejected[*state.NodeMissingError](t, fx.apply(state.SetNodeURL{Tag: "B"}), fault.Invalid)
	wantRejected[*state.InvalidCommandError](t, fx.apply(state.SetNodeURL{Tag: "A", URL: strings.Repeat("x", 3000)}), fault.Invalid)
}

func TestApply_DeduplicatesRetriedRequest(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	create := state.CreateDatabase{Name: "a", DatabaseID: id1, TopologyID: id2, ClusterTransactionID: id3}
	first := fx.applyWithRequestID("r1", create)
	retried := fx.applyWithRequestID("r1", create)
	if !cmp.Equal(first, retried) || first.Err != nil {
		t.Errorf("first result %+v, retried result %+v, want equal results without an error", first, retried)
	}
	if fx.state.Index != 3 {
		t.Errorf("log index = %d, want 3: the retry must advance it too", fx.state.Index)
	}
	// A rejected request is not remembered: it had no effect, and may succeed later.
	missing := state.SetLockMode{Names: []string{"b"}, Mode: state.Unlock}
	if r := fx.applyWithRequestID("r2", missing); r.Err == nil {
		t.Fatal("SetLockMode of a missing database succeeded, want an error")
	}
	fx.create("b", "")
	if r := fx.applyWithRequestID("r2", missing); r.Err != nil {
		t.Errorf("retry after the database was created: %v", r.Err)
	}
	// An empty request ID is never deduplicated.
	if r := fx.applyWithRequestID("", create); r.Err == nil {
		t.Error("a command without a request ID was treated as a retry")
	}
}

// A remembered request returns the log index at which it was first applied, which is 2 for request
// 0. A forgotten request is applied again, at a new index.
func TestApply_ForgetsOldRequests(t *testing.T) {
	url := func(i int) state.SetNodeURL { return state.SetNodeURL{Tag: "A", URL: fmt.Sprint(i)} }
	const requestsMax = 1024
	latest := singleNodeState(t)
	apply := func(i int) state.Result {
		next, r := state.Apply(latest, state.Entry{Index: latest.Index + 1, Command: url(i), RequestID: fmt.Sprint("r", i)})
		latest = next
		return r
	}
	for i := range requestsMax {
		apply(i)
	}
	if r := apply(0); r.Index != 2 { // still remembered
		t.Errorf("index of the oldest request = %d, want 2", r.Index)
	}
	apply(requestsMax) // evicts the oldest request
	if r := apply(0); r.Index == 2 {
		t.Error("the oldest request is still remembered beyond the limit")
	}
	// Every call advances the index, so the first attempt is two entries before the latest.
	if r := apply(requestsMax); r.Index != latest.Index-2 {
		t.Errorf("the retry of the newest request returned log index %d, want the index of its first attempt", r.Index)
	}
}

// The record that clients read has every known property, with a default if none was put or if null
// was put. Opaque properties come back exactly as they were put, without HTML escaping, rounding of
// numbers or reordering.
func TestDatabase_RecordHasAllProperties(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	given := `{"Sorters":{"S":{"Name":"S","Code":"a < b && \"c\""}},"UnusedDatabaseIds":["x"],"Big":12345678901234567890.5,"ä":{"z":1,"a":2},"RavenEtls":null}`
	fx.create("Shop", given)
	fx.mustApply(state.PutClientConfiguration{Name: "Shop", Configuration: json.RawMessage(`{"Disabled":true}`)})
	text := fx.database("Shop").AppendRecord(nil, nil)
	var record map[string]json.RawMessage
	if err := json.Unmarshal(text, &record); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
	for name, want := range map[string]string{
		"DatabaseName": `"Shop"`, "Etag": "3", "Disabled": "false", "LockMode": `"Unlock"`, "DeletionInProgress": "{}", "Settings": "{}",
		"Client": `{"Etag":3,"Disabled":true}`, "Sorters": `{"S":{"Name":"S","Code":"a < b && \"c\""}}`, "UnusedDatabaseIds": `["x"]`,
		"Big": "12345678901234567890.5", "ä": `{"z":1,"a":2}`, "RavenEtls": "[]", "Indexes": "{}", "AutoIndexes": "{}", "Analyzers": "{}",
		"PeriodicBackups": "[]", "QueueConnectionStrings": "{}", "TimeSeries": "null", "Encrypted": "false", "DatabaseState": `"Normal"`,
	} {
		if got := string(record[name]); got != want {
			t.Errorf("record has %s: %s, want %s", name, got, want)
		}
	}
	var topology struct {
		Members, Promotables, Rehabs []string
		Stamp                        struct{ LeadersTicks int64 }
		NodesModifiedAt              string
	}
	if err := json.Unmarshal(record["Topology"], &topology); err != nil {
		t.Fatal(err)
	}
	if topology.Promotables == nil || topology.Rehabs == nil || !slices.Equal(topology.Members, []string{"A"}) ||
		topology.NodesModifiedAt != "2030-01-02T12:00:00.0000000Z" || topology.Stamp.LeadersTicks != 640291824000000000 {
		t.Errorf("topology = %s, want member A, non-null lists, and timestamps at noon", record["Topology"])
	}
}

func TestDatabase_RecordShowsDeletion(t *testing.T) {
	fx := fixture{t: t, state: singleNodeState(t)}
	fx.create("a", "")
	fx.mustApply(state.DeleteDatabases{Names: []string{"a"}})
	for d := range fx.state.AllDatabases() {
		if text := string(d.AppendRecord(nil, nil)); !strings.Contains(text, `"DeletionInProgress":{"A":"SoftDelete"}`) {
			t.Errorf("record = %s, want DeletionInProgress with SoftDelete for node A", text)
		}
	}
}

func TestValidateName(t *testing.T) {
	wantValid := func(name string) {
		t.Helper()
		if err := state.ValidateName(name); err != nil {
			t.Error(err)
		}
	}
	wantInvalid := func(name, wantText string) {
		t.Helper()
		err := state.ValidateName(name)
		if err == nil || !strings.Contains(err.Error(), wantText) {
			t.Errorf("ValidateName(%q) = %v, want an error with %q", name, err, wantText)
		}
	}
	wantValid("Shop")
	wantValid("a")
	wantValid("größe-1_2.3")
	wantValid("注文")
	wantValid("a b")
	wantValid(".hidden")
	wantValid("conan")
	wantValid("com10")
	wantValid(strings.Repeat("ä", 128))
	wantInvalid("", "empty")
	wantInvalid(strings.Repeat("a", 129), "longer than 128")
	wantInvalid("a.", "ends with a dot")
	wantInvalid("..", "ends with a dot")
	wantInvalid(" a", "a space")
	wantInvalid("a ", "a space")
	wantInvalid("a\xff", "UTF-8")
	wantInvalid("a\nb", "unprintable")
	wantInvalid("a\x00b", "unprintable")
	wantInvalid("a\u202eb", "unprintable")
	for _, c := range `\/:*?"<>|` {
		wantInvalid("a"+string(c)+"b", "contains")
	}
	for _, name := range []string{"con", "PRN", "Aux", "nul", "COM1", "lpt9", "con.txt", "NUL.tar.gz", "com0"} {
		wantInvalid(name, "device")
	}
}
