package cluster_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// Database IDs for tests: 16 bytes in base64.
const (
	id1 = "AAAAAAAAAAAAAAAAAAAAAQ"
	id2 = "AAAAAAAAAAAAAAAAAAAAAg"
	id3 = "AAAAAAAAAAAAAAAAAAAAAw"
)

// noon is the current time of all tests that use a fixed clock.
var noon = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)

// fullSubscription, and the three similar variables below, are parts of exampleCommands. Their
// fields are nonzero, so that a round trip reveals any lost field.
var fullSubscription = state.Subscription{
	ID: 7, Etag: 8, Name: "s", Query: "from Orders where a < 1",
	Deletes: true, OrderBy: "Key", VisibilityTimeout: time.Second, Retries: 3, RetryAfter: time.Minute, RetryAfterMax: time.Hour, Delayed: true,
	Webhook: &state.Webhook{URL: "https://example.com", SecretName: "new", PreviousSecretName: "old", MaxDocs: 2, Timeout: time.Second},
}

var fullBackup = state.Backup{
	ID: 7, Etag: 8, Name: "b", CreatedAt: noon, ServerWide: true, ByOperator: true, Definition: json.RawMessage(`{"x":"<"}`), Secrets: []byte("s"),
}

var fullConnectionString = state.ConnectionString{
	Type: "Sql", Name: "dw", Etag: 8, ByOperator: true, ServerWide: true,
	Definition: json.RawMessage(`{"x":"<"}`), Secrets: []byte("s"),
}

var fullOngoingTask = state.OngoingTask{
	Key: 7, ID: 8, Etag: 9, Kind: state.SQLEtlKind, Name: "e", CreatedAt: noon, ConnectionString: fullConnectionString.ConnectionName, ServerWide: true,
	Definition: json.RawMessage(`{"x":"<"}`), Secrets: []byte("s"),
	History: []state.PastDefinition{{Etag: 7, At: noon, Name: "d", ConnectionString: "dw", Definition: json.RawMessage(`{}`)}},
}

// exampleCommands has examples of many commands, with most fields set to nonzero values.
// TestProposal_EncodingIsStable refers to one of them by its position in this list.
var exampleCommands = []state.Command{
	state.CreateDatabase{
		Name: "a", Record: json.RawMessage(`{"x":"<"}`), ReplicationFactor: 1, Encrypted: true, DatabaseID: id1, TopologyID: id2, ClusterTransactionID: id3,
	},
	state.UpdateDatabase{Name: "a", Record: json.RawMessage(`{"Disabled":true}`), Expected: 7},
	state.DeleteDatabases{Names: []string{"a"}, HardDelete: true, FromNodes: []string{"A"}},
	state.ConfirmDeletion{Name: "a", DatabaseID: id1, Tag: "A"},
	state.SetDisabled{Names: []string{"a"}, Disabled: true},
	state.SetLockMode{Names: []string{"a"}, Mode: state.PreventDeletesError},
	state.PutSettings{Name: "a", Settings: json.RawMessage(`{"k":"v"}`)},
	state.PutClientConfiguration{Name: "a", Configuration: json.RawMessage(`{"Disabled":true}`)},
	state.PutRecordFields{Name: "a", Fields: json.RawMessage(`{"Studio":{}}`)},
	state.FinishIndexDeployment{Name: "a", Index: "I", Tag: "A", Deployment: 7},
	state.PutIndexes{Name: "a", Static: json.RawMessage(`{"I":{"Name":"I"}}`), Automatic: json.RawMessage(`{"Auto/U/Byn":{}}`), Remove: []string{"J"}},
	state.PutCode{Name: "a", Kind: state.Analyzers, Put: json.RawMessage(`{"N":{"Code":"{}"}}`), Remove: []string{"M"}},
	state.SetNodeURL{Tag: "A", URL: "http://x"},
	state.CreateSubscription{
		Name: "a", DatabaseID: id1, Subscription: fullSubscription, Paused: true, Assign: state.Assignment{Mentor: "A", Pinned: true}, Progress: []byte("p"),
	},
	state.UpdateSubscription{Name: "a", DatabaseID: id1, Subscription: fullSubscription, Paused: new(false), Assign: &state.Assignment{}, Restart: []byte("p")},
	state.DeleteSubscription{Name: "a", DatabaseID: id1, ID: 7},
	state.PutBackup{Name: "a", DatabaseID: id1, Backup: fullBackup, Paused: new(true), Assign: &state.Assignment{Mentor: "A"}},
	state.DeleteBackup{Name: "a", DatabaseID: id1, ID: 7},
	state.PutServerWideBackup{Backup: state.ServerWideBackup{Backup: fullBackup, Paused: true, Assign: state.Assignment{Mentor: "A"}, Excluded: []string{"a"}}},
	state.DeleteServerWideBackup{ID: 7},
	state.PutOngoingTask{
		Name: "a", DatabaseID: id1, Task: fullOngoingTask, Paused: new(true), Assign: &state.Assignment{Mentor: "A"}, Copied: true, Progress: []byte("p"),
	},
	state.DeleteOngoingTask{Name: "a", DatabaseID: id1, Key: 7},
	state.PutConnectionString{Name: "a", DatabaseID: id1, String: fullConnectionString},
	state.DeleteConnectionString{Name: "a", DatabaseID: id1, String: fullConnectionString.ConnectionName},
	state.PutServerWideReplication{Replication: state.ServerWideReplication{
		Task: fullOngoingTask, To: fullConnectionString, Paused: true, Assign: state.Assignment{Mentor: "A"}, Excluded: []string{"a"},
	}},
	state.DeleteServerWideReplication{Key: 7},
	values.PutCompareExchange{Name: "a", Key: "k", Index: 7, Value: json.RawMessage(`{"Object":1.50}`), Expires: noon},
	values.DeleteCompareExchange{Name: "a", Key: "k", Index: 7},
	values.ExpireCompareExchange{Name: "a"},
	values.NextIdentities{Name: "a", Takes: []values.IdentityRequest{{Identity: "users|", Count: 2}}},
	values.SeedIdentity{Name: "a", Identity: "users|", Value: 9, Force: true},
	values.Transaction{
		Name: "a", Unguarded: true,
		Exchanges: []values.ExchangeWrite{{Key: "k", Index: 7, Value: json.RawMessage(`{"Object":1.50}`), Expires: noon}},
		Documents: []values.DocumentWrite{{ID: "users/1", Document: json.RawMessage(`{"n":1.50}`), Guard: 3, AnyGuard: true, SaveBefore: true}},
	},
	values.ConfirmTransactions{Name: "a", DatabaseID: id1, Tag: "A", Index: 9},
}

// From state.SubscriptionsVersion (3) on, the entry of a RaiseVersion has the new cluster version
// as its format version, which makes an older build stop at the entry (see commandVersion). This
// build knows all of these versions, and can decode the entries.
func TestProposal_RaiseVersionStopsOlderBuilds(t *testing.T) {
	t.Parallel()
	for to, want := range map[int]string{
		state.ObserverVersion: `"Version":1,`, state.SubscriptionsVersion: `"Version":3,`,
		state.NewestVersion: fmt.Sprintf(`"Version":%d,`, state.NewestVersion),
	} {
		text, err := cluster.AppendProposal(nil, cluster.Proposal{Command: state.RaiseVersion{To: to}})
		if err == nil {
			_, err = cluster.DecodeProposal(text)
		}
		if err != nil || !bytes.Contains(text, []byte(want)) {
			t.Errorf("encoded RaiseVersion = %s, %v, want a decodable entry that contains %s", text, err, want)
		}
	}
}

func TestProposal_RoundTrip(t *testing.T) {
	t.Parallel()
	for _, cmd := range exampleCommands {
		want := cluster.Proposal{Command: cmd, RequestID: "r", At: noon, Ticket: 1<<64 - 1, SealedFor: id1}
		text, err := cluster.AppendProposal(nil, want)
		if err != nil {
			t.Fatal(err)
		}
		got, err := cluster.DecodeProposal(text)
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", text, d)
		}
	}
}

// The encoding in the log is a stored format, and must not change.
func TestProposal_EncodingIsStable(t *testing.T) {
	t.Parallel()
	text, err := cluster.AppendProposal(nil, cluster.Proposal{Command: exampleCommands[4], RequestID: "r", At: noon, Ticket: 5})
	if err != nil {
		t.Fatal(err)
	}
	want := `{"Type":"SetDisabled","Version":1,"RequestID":"r","At":"2030-01-02T12:00:00Z","Ticket":5,"Command":{"Names":["a"],"Disabled":true}}`
	if string(text) != want {
		t.Errorf("got  %s\nwant %s", text, want)
	}
	text, err = cluster.AppendProposal(nil, cluster.Proposal{Command: values.ExpireCompareExchange{Name: "a"}, At: noon, SealedFor: id1})
	if err != nil {
		t.Fatal(err)
	}
	want = `{"Type":"ExpireCompareExchange","Version":2,"At":"2030-01-02T12:00:00Z","SealedFor":"` + id1 + `","Command":{"Name":"a"}}`
	if string(text) != want {
		t.Errorf("got  %s\nwant %s", text, want)
	}
}

func TestDecodeProposal_RejectsCorruptAndNewerEntries(t *testing.T) {
	t.Parallel()
	wantErrorKind := func(text string, kind fault.Kind) {
		t.Helper()
		if _, err := cluster.DecodeProposal([]byte(text)); err == nil || fault.Of(err) != kind {
			t.Errorf("DecodeProposal(%s) = %v, want kind %v", text, err, kind)
		}
	}
	wantErrorKind(``, fault.Corrupt)
	wantErrorKind(`{"Version":1,"Command":{}}`, fault.Corrupt)
	// An unknown type means that a newer build wrote the entry, so it is not reported as corrupt.
	// The same holds for the format version 8 below, which is one above commandVersion.
	wantErrorKind(`{"Type":"Unheard","Version":1,"Command":{}}`, fault.Unavailable)
	wantErrorKind(`{"Type":"SetDisabled","Version":1,"Command":{"Names":7}}`, fault.Corrupt)
	wantErrorKind(`{"Type":"SetDisabled","Version":1}`, fault.Corrupt)
	wantErrorKind(`{"Type":"SetDisabled","Version":99,"Command":{}}`, fault.Unavailable)
}

// toEntry returns p as the entry that state.Apply receives.
func toEntry(index uint64, p cluster.Proposal) state.Entry {
	return state.Entry{Index: index, Term: 3, Command: p.Command, RequestID: p.RequestID, At: p.At}
}

func drawCommand(t *rapid.T) state.Command {
	name := rapid.SampledFrom([]string{"a", "A", "b", "c", "no/pe"}).Draw(t, "name")
	names := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "B", "c"}), 0, 3).Draw(t, "names")
	record := json.RawMessage(rapid.SampledFrom([]string{
		``, `{}`, `{"Disabled":true,"Settings":{"x":"<>"}}`, `{"LockMode":"PreventDeletesIgnore","Z":1,"Y":[2]}`,
		`{"Client":{"a":1}}`, `[]`, `{"LockMode":"PreventDeletesError"}`,
	}).Draw(t, "record"))
	switch rapid.IntRange(0, 10).Draw(t, "command") {
	case 0, 1:
		return state.CreateDatabase{Name: name, Record: record, DatabaseID: id1, TopologyID: id2, ClusterTransactionID: id3}
	case 2:
		return state.UpdateDatabase{Name: name, Record: record, Expected: rapid.Uint64Range(0, 5).Draw(t, "expected")}
	case 3:
		return state.DeleteDatabases{Names: names, HardDelete: rapid.Bool().Draw(t, "hard")}
	case 4:
		return state.ConfirmDeletion{Name: name, DatabaseID: id1, Tag: "A"}
	case 5:
		return state.SetDisabled{Names: names, Disabled: rapid.Bool().Draw(t, "disabled")}
	case 6:
		return state.SetLockMode{Names: names, Mode: state.Unlock}
	case 7:
		return state.PutSettings{Name: name, Settings: json.RawMessage(`{"k":"v"}`)}
	case 8:
		return state.PutClientConfiguration{Name: rapid.SampledFrom([]string{"", "a"}).Draw(t, "database"), Configuration: json.RawMessage(`{"x":1}`)}
	case 9:
		return state.PutCode{
			Name: rapid.SampledFrom([]string{"", "a"}).Draw(t, "database"), Kind: rapid.SampledFrom([]state.CodeKind{state.Analyzers, state.Sorters}).Draw(t, "kind"),
			Put: json.RawMessage(`{"` + name + `":{}}`), Remove: names,
		}
	default:
		return state.SetNodeURL{Tag: "A", URL: name}
	}
}

// The same commands produce the same State and results, whether or not the State is encoded and
// decoded between commands, and whether or not the commands go through the log encoding.
func TestApply_IsDeterministic(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	rapid.Check(t, func(t *rapid.T) {
		start, err := state.DecodeState([]byte(`{"Version":1,"Index":1,"ClusterID":"c","Nodes":[{"Tag":"A"}]}`))
		if err != nil {
			t.Fatal(err)
		}
		inMemory, decoded := start, start
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			p := cluster.Proposal{
				Command: drawCommand(t), At: noon, RequestID: rapid.SampledFrom([]string{"", "", "r1", "r2"}).Draw(t, "request"),
			}
			text, err := cluster.AppendProposal(nil, p)
			if err != nil {
				t.Fatal(err)
			}
			throughLog, err := cluster.DecodeProposal(text)
			if err != nil {
				t.Fatal(err)
			}
			index := inMemory.Index + 1
			before := state.AppendState(nil, inMemory)
			next, r1 := state.Apply(inMemory, toEntry(index, p))
			if !bytes.Equal(state.AppendState(nil, inMemory), before) {
				t.Fatal("Apply changed the State it was given")
			}
			inMemory = next
			var r2 state.Result
			decoded, r2 = state.Apply(decoded, toEntry(index, throughLog))
			if fmt.Sprint(r1) != fmt.Sprint(r2) {
				t.Fatalf("results differ: %v, %v", r1, r2)
			}
			if inMemory.Index != index {
				t.Fatalf("State.Index = %d, want %d", inMemory.Index, index)
			}
			stored := state.AppendState(nil, decoded)
			if !bytes.Equal(state.AppendState(nil, inMemory), stored) {
				t.Fatalf("states differ:\n%s\n%s", state.AppendState(nil, inMemory), stored)
			}
			if decoded, err = state.DecodeState(stored); err != nil {
				t.Fatal(err)
			}
			if reencoded := state.AppendState(nil, decoded); !bytes.Equal(reencoded, stored) {
				t.Fatalf("State changed in an encoding round trip:\n%s\n%s", stored, reencoded)
			}
			wantSameRecords(t, inMemory, decoded)
		}
	})
}

func wantSameRecords(t *rapid.T, a, b *state.State) {
	t.Helper()
	for d := range a.Databases() {
		other, ok := b.Database(d.Name)
		if !ok {
			t.Fatalf("database %q is missing from the decoded State", d.Name)
		}
		if x, y := d.AppendRecord(nil, nil), other.AppendRecord(nil, nil); !bytes.Equal(x, y) || !json.Valid(x) {
			t.Fatalf("records differ:\n%s\n%s", x, y)
		}
	}
}

func FuzzDecodeProposal(f *testing.F) {
	for _, cmd := range exampleCommands {
		text, err := cluster.AppendProposal(nil, cluster.Proposal{Command: cmd, At: noon})
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	start, err := state.New("c", state.Node{Tag: "A"})
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := cluster.DecodeProposal(data)
		if err != nil {
			if k := fault.Of(err); k != fault.Corrupt && k != fault.Unavailable {
				t.Fatalf("kind of %v is %v, want Corrupt or Unavailable", err, k)
			}
			return
		}
		if _, ok := p.Command.(values.Command); ok {
			return
		}
		next, _ := state.Apply(start, toEntry(2, p)) // must not panic
		if _, err := state.DecodeState(state.AppendState(nil, next)); err != nil {
			t.Fatalf("the State after %s cannot be read: %v", data, err)
		}
	})
}
