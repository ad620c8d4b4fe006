package clusterdata_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fixture is a database named "shop" in a cluster, with the captures taken of it.
type fixture struct {
	clusterdata.Source
	t        testing.TB
	mark     *clusterdata.Mark
	captures [][]byte
}

func newFixture(t testing.TB) *fixture {
	t.Helper()
	return &fixture{t: t, Cluster: backuptest.Cluster(t, "shop"), Database: "shop"}
}

func (f *fixture) propose(commands ...state.Command) {
	f.t.Helper()
	for _, cmd := range commands {
		backuptest.Propose(f.t, f.Cluster, cmd)
	}
}

// capture takes the next capture, appends it to f.captures, and returns its text. The capture is a
// delta unless f.mark is nil.
func (f *fixture) capture() string {
	f.t.Helper()
	var file bytes.Buffer
	mark, err := clusterdata.Capture(f.Source, f.mark, 0, &file)
	must(f.t, err)
	f.mark, f.captures = mark, append(f.captures, file.Bytes())
	return file.String()
}

func (f *fixture) changed() bool {
	f.t.Helper()
	changed, err := clusterdata.Changed(f.Source, f.mark)
	must(f.t, err)
	return changed
}

func findRecord(t testing.TB, c *cluster.Cluster, name string) *state.Database {
	t.Helper()
	d, err := c.State().Find(name)
	must(t, err)
	return d
}

func readCaptures(files ...[]byte) (*clusterdata.Data, error) {
	var readers []io.Reader
	for _, file := range files {
		readers = append(readers, bytes.NewReader(file))
	}
	return clusterdata.Read(readers...)
}

// restore applies all captures to a database named "copy" in a new cluster.
func (f *fixture) restore(options clusterdata.ApplyOptions) (*cluster.Cluster, []string) {
	f.t.Helper()
	data, err := readCaptures(f.captures...)
	must(f.t, err)
	c := backuptest.Cluster(f.t)
	backuptest.Propose(f.t, c, state.CreateDatabase{Name: "copy"})
	if options.Cluster = clusterdata.ForDatabase(c, "copy"); options.DB == nil {
		options.DB = openCopy(f.t)
	}
	notes, err := data.Apply(f.t.Context(), options)
	must(f.t, err)
	return c, notes
}

func openCopy(t testing.TB) *database.DB {
	t.Helper()
	return backuptest.Open(t, memfs.New(memfs.WithoutCrashTracking()), "copy")
}

func TestCapture_DeltasEqualFullCapture(t *testing.T) {
	f, r := newFixture(t), rand.New(rand.NewPCG(1, 2))
	for round := range 12 {
		backuptest.ChangeCluster(t, f.Cluster, "shop", r, 6)
		f.propose(state.PutRecordFields{Name: "shop", Fields: json.RawMessage([]string{`{"Expiration":{"Disabled":false}}`, `{"Expiration":null}`}[round%2])})
		if !f.changed() {
			t.Fatal("Changed() = false after changes, want true")
		}
		if f.capture(); f.changed() {
			t.Fatal("Changed() = true right after a capture, want false")
		}
		full := &fixture{t: t, Source: f.Source}
		full.capture()
		got, err := readCaptures(f.captures...)
		must(t, err)
		if want, err := readCaptures(full.captures...); err != nil || got.Digest() != want.Digest() {
			t.Fatalf("round %d: the digest of the deltas differs from a full capture's (error: %v)", round, err)
		}
	}
	c, _ := f.restore(clusterdata.ApplyOptions{})
	backuptest.Equal(t, backuptest.ClusterDigest(t, c, "copy"), backuptest.ClusterDigest(t, f.Cluster, "shop"))
}

// Of 1500 values, the test deletes one and overwrites another, spelling its key in a different
// case. 1500 is also more than a restore writes with one command (valuesCountMax).
func TestCapture_DeltaHasOnlyWhatChanged(t *testing.T) {
	f := newFixture(t)
	bigTransaction := values.Transaction{Name: "shop"}
	for i := range 1500 {
		bigTransaction.Exchanges = append(bigTransaction.Exchanges, values.ExchangeWrite{Key: fmt.Sprint("keys/", i), Value: json.RawMessage(`{"Object":1}`)})
	}
	index := backuptest.Propose(t, f.Cluster, bigTransaction).Index
	f.capture()
	f.propose(values.DeleteCompareExchange{Name: "shop", Key: "keys/1", Index: index}, values.PutCompareExchange{
		Name: "shop", Key: "KEYS/2", Index: index, Value: json.RawMessage(`{"Object":2}`),
	})
	if delta := f.capture(); strings.Count(delta, "\n") != 4 {
		t.Errorf("want a delta with a head, a value, a removal and an end, got:\n%.1000s", delta)
	}
	if f.propose(values.SeedIdentity{Name: "shop", Identity: "users|", Value: 5}); !f.changed() {
		t.Error("Changed() = false after seeding an identity, want true")
	}
	f.capture()
	c, _ := f.restore(clusterdata.ApplyOptions{})
	backuptest.Equal(t, backuptest.ClusterDigest(t, c, "copy"), backuptest.ClusterDigest(t, f.Cluster, "shop"))
}

// This test fails when a field is added to the cluster's data for a database, until the field is
// listed as included in backups or excluded from them.
func TestRecord_EachFieldIsIncludedOrExcludedExplicitly(t *testing.T) {
	var properties map[string]any
	must(t, json.Unmarshal((&state.Database{Restore: &state.Restore{}}).AppendRecord(nil, nil), &properties))
	for property := range properties {
		lists := []bool{
			slices.Contains(clusterdata.IncludedFields, property), slices.Contains(clusterdata.SecretFields, property), clusterdata.ExcludedFields[property] != "",
		}
		if len(slices.DeleteFunc(lists, func(in bool) bool { return !in })) != 1 {
			t.Errorf("%s of the record must be in exactly one list of record.go", property)
		}
	}
	checkFields := func(structType reflect.Type, included, excluded string) {
		t.Helper()
		for field := range structType.Fields() {
			if !slices.Contains(strings.Fields(included+" "+excluded), field.Name) {
				t.Errorf("%s.%s is neither captured nor explicitly excluded", structType, field.Name)
			}
		}
	}
	checkFields(reflect.TypeFor[state.Database](), "LockMode Settings Client Tasks Subscriptions Backups Ongoing UniqueConstraints opaqueProperties",
		"ConnectionStrings Name ID Etag Disabled Deletion Encrypted Topology SubscriptionsEtag BackupsEtag Restore StrictSince UniqueEtag")
	checkFields(reflect.TypeFor[state.Task](), "TaskName Paused Progress", "Mentor Pinned Home Term Holder Sequence")
	checkFields(reflect.TypeFor[state.OngoingTask](), "Key Kind Name ConnectionString Definition", "ID Etag CreatedAt ServerWide Secrets History")
	checkFields(reflect.TypeFor[state.Backup](), "Name Definition", "ID Etag CreatedAt ServerWide ByOperator Secrets")
}

// The secret "hunter1" may appear in encrypted backups, and "hunter2" in none. "aHVudGVy" is
// "hunter" in base64, and "Novel" is a property that this version does not know.
//
// The restore of the unencrypted capture gives four notes: one each for the omitted
// SqlConnectionStrings and Novel, the server-wide sorter, and the backup task. The restore of the
// encrypted capture, with SkipIndexes, must have Novel but no indexes.
func TestApply_RestoresTheRecordWithoutCredentials(t *testing.T) {
	f := newFixture(t)
	id := findRecord(t, f.Cluster, "shop").ID
	f.propose(
		state.PutRecordFields{
			Name: "shop", Fields: json.RawMessage(`{"Refresh":{"Note":"<&>"},"SqlConnectionStrings":{"a":"hunter1"},"Novel":"hunter1","PeriodicBackups":["hunter2"]}`),
		},
		state.PutSettings{Name: "shop", Settings: json.RawMessage(`{"Indexing.Disable":"true","DataDir":"/shop"}`)},
		state.PutClientConfiguration{Name: "shop", Configuration: json.RawMessage(`{"MaxNumberOfRequestsPerSession":7}`)},
		state.PutCode{Kind: state.Sorters, Put: json.RawMessage(`{"ByName":{"Name":"ByName","Code":"x"}}`)},
		state.ChangeTask{Name: "shop", DatabaseID: id, Task: state.TaskName{Kind: "Refresh", Name: "Refresh"}, Paused: new(true)},
		state.PutBackup{
			Name: "shop", DatabaseID: id, Backup: state.Backup{Name: "nightly", Definition: json.RawMessage(`{"Key":"***"}`), Secrets: []byte("hunter2")},
		},
		state.SetLockMode{Names: []string{"shop"}, Mode: state.PreventDeletesError},
	)
	if file := f.capture(); strings.Contains(file, "hunter") || strings.Contains(file, "aHVudGVy") {
		t.Errorf("an unencrypted backup contains credentials:\n%s", file)
	}
	c, notes := f.restore(clusterdata.ApplyOptions{})
	got, want := findRecord(t, c, "copy"), findRecord(t, f.Cluster, "shop")
	for _, property := range []string{"Refresh", "Revisions", "DocumentsCompression", "Indexes"} {
		if !bytes.Equal(got.Field(property), want.Field(property)) {
			t.Errorf("%s is %s, want %s", property, got.Field(property), want.Field(property))
		}
	}
	nightly, _ := got.Backup("nightly")
	if got.LockMode != want.LockMode || len(got.Settings) != 1 || got.Client == nil || got.Field("Sorters") == nil || len(notes) != 4 ||
		!got.Task(nightly.Task()).Paused || nightly.Secrets != nil || !got.Task(state.TaskName{Kind: "Refresh", Name: "Refresh"}).Paused {
		t.Errorf("restored record = %s, backup task = %+v, notes = %q; want the original's configuration, paused tasks, no secrets and 4 notes", got.AppendRecord(nil, nil), nightly, notes)
	}
	f.Encrypted = true
	if file := f.capture(); strings.Count(file, "hunter1") != 2 || strings.Contains(file, "hunter2") {
		t.Errorf("want an encrypted capture with connection strings but without the credentials of backup tasks, got:\n%s", file)
	}
	if c, _ = f.restore(clusterdata.ApplyOptions{SkipIndexes: true}); findRecord(t, c, "copy").Field("Novel") == nil ||
		findRecord(t, c, "copy").Field("Indexes") != nil {
		t.Errorf("restored data = %s, want what the last capture has, without the data that the restore skips", findRecord(t, c, "copy").AppendRecord(nil, nil))
	}
}

// The document must end up as the last transaction wrote it, and the restore must create no
// compare-exchange values besides guards. There are 12 transactions so that their indexes have
// different numbers of digits, and text order differs from numeric order.
func TestApply_WritesPendingTransactions(t *testing.T) {
	f, db := newFixture(t), openCopy(t)
	for i := range 12 {
		f.propose(values.Transaction{
			Name: "shop", Documents: []values.DocumentWrite{{ID: "users/1", Document: fmt.Appendf(nil, `{"N":%d}`, i), AnyGuard: true}},
		})
	}
	f.capture()
	c, _ := f.restore(clusterdata.ApplyOptions{DB: db})
	if got := backuptest.Digest(t, db)["document users/1"]; !strings.Contains(got, `:11}`) || len(backuptest.ClusterDigest(t, c, "copy")) > 0 {
		t.Errorf("restored data = %s, want what the last capture has, without the data that the restore skips", got)
	}
}

// Dead letters are stored by subscription ID, and a restore assigns new IDs. In this test, the new
// IDs of some subscriptions are the old IDs of others, so a careless renumbering would mix them up.
// The dead letter of task 999 belongs to no subscription, and must be deleted.
func TestApply_KeepsPositionsAndDeadLetters(t *testing.T) {
	newKeys := func(id string) func() *crypt.ExternalKeys {
		return func() *crypt.ExternalKeys { return crypt.NewExternalKeys(&[crypt.KeyBytes]byte{1}, id) }
	}
	f, db := newFixture(t), openCopy(t)
	f.Keys = newKeys("shop")
	names := strings.Fields("f e d c b a")
	for _, name := range names {
		def := state.Subscription{Name: name, Query: "from Users"}
		progress := f.Keys().AppendValue(nil, []byte(`{"Position":"at `+name+`"}`), new([crypt.ExternalNonceBytes]byte), def.Task().AssociatedData())
		cmd := state.CreateSubscription{Name: "shop", DatabaseID: findRecord(t, f.Cluster, "shop").ID, Subscription: def, Progress: progress, Paused: name == "c"}
		must(t, db.Do(t.Context(), &deadletter.Record{
			Task: backuptest.Propose(t, f.Cluster, cmd).Index, Put: []deadletter.Entry{{ID: "users/1", Error: name, Dead: true}},
		}))
	}
	must(t, db.Do(t.Context(), &deadletter.Record{Task: 999, Put: []deadletter.Entry{{ID: "users/1", Dead: true}}}))
	f.capture()
	c, _ := f.restore(clusterdata.ApplyOptions{DB: db, Keys: newKeys("copy"), Random: rand.NewChaCha8([32]byte{})})
	record := findRecord(t, c, "copy")
	for _, name := range names {
		def, _ := record.Subscription(name)
		task := record.Task(def.Task())
		if text, _ := newKeys("copy")().OpenValue(nil, task.Progress, task.AssociatedData()); string(text) != `{"Position":"at `+name+`"}` ||
			task.Paused != (name == "c") {
			t.Errorf("subscription %s: progress = %s, paused = %t; want the original values", name, text, task.Paused)
		}
		must(t, db.View(func(tx *storage.ReadTx) error {
			e, _, err := deadletter.List{DB: db, Task: def.ID}.Get(tx, deadletter.Key{ID: "users/1"})
			if e.Error != name {
				t.Errorf("subscription %s: dead letter = %+v, want its own", name, e)
			}
			return err
		}))
	}
	if got := backuptest.Digest(t, db); len(got) != len(names) {
		t.Errorf("remaining documents = %v, want one dead letter per subscription", got)
	}
}

func TestApply_RestoresOngoingTasksWithoutConnectionStrings(t *testing.T) {
	f, db := newFixture(t), openCopy(t)
	f.Encrypted = true
	id, connection := findRecord(t, f.Cluster, "shop").ID, state.ConnectionName{Type: "Sql", Name: "dw"}
	f.propose(state.PutConnectionString{
		Name: "shop", DatabaseID: id, String: state.ConnectionString{ConnectionName: connection, Definition: json.RawMessage(`{"Host":"hunter"}`)},
	})
	def := state.OngoingTask{Kind: state.SQLEtlKind, Name: "etl", ConnectionString: connection, Definition: json.RawMessage(`{"a":1}`), Secrets: []byte("hunter")}
	key := backuptest.Propose(t, f.Cluster, state.PutOngoingTask{
		Name: "shop", DatabaseID: id, Task: def, Paused: new(true), Progress: []byte(`{"Position":"p"}`),
	}).Index
	must(t, db.Do(t.Context(), &deadletter.Record{Task: key, Put: []deadletter.Entry{{ID: "users/1", Error: "bad", Dead: true}}}))
	if file := f.capture(); strings.Contains(file, "hunter") || strings.Contains(file, "aHVudGVy") {
		t.Errorf("the backup contains credentials:\n%s", file)
	}
	c, notes := f.restore(clusterdata.ApplyOptions{DB: db})
	record := findRecord(t, c, "copy")
	got, _ := record.OngoingTaskByName("etl")
	if task := record.Task(got.Task()); string(got.Definition) != `{"a":1}` || got.ConnectionString != connection || !task.Paused ||
		string(task.Progress) != `{"Position":"p"}` ||
		!strings.Contains(fmt.Sprint(notes), `needs the connection string "dw"`) {
		t.Errorf("restored definition = %+v, task = %+v, notes = %q; want the paused original and a note about its connection string", got, task, notes)
	}
	must(t, db.View(func(tx *storage.ReadTx) error {
		e, _, err := deadletter.List{DB: db, Task: got.Key}.Get(tx, deadletter.Key{ID: "users/1"})
		if e.Error != "bad" {
			t.Errorf("dead letter of the restored task = %+v, want the original one", e)
		}
		return err
	}))
}

func TestRead_DetectsDamage(t *testing.T) {
	f := newFixture(t)
	for range 3 {
		backuptest.ChangeCluster(t, f.Cluster, "shop", rand.New(rand.NewPCG(1, 2)), 3)
		f.capture()
	}
	full := f.captures[0]
	want, err := readCaptures(full)
	must(t, err)
	for _, files := range [][][]byte{
		{f.captures[1]},             // a delta without its full capture
		{full, f.captures[2]},       // a missing delta
		{full[:len(full)-2]},        // truncated
		{nil},                       // empty
		{slices.Concat(full, full)}, // bytes after the end
	} {
		if _, err := readCaptures(files...); !errors.As(err, new(*clusterdata.DamagedError)) {
			t.Errorf("Read() = %v, want a DamagedError", err)
		}
	}
	for i := range full {
		if testing.Short() && i%16 != 0 {
			continue
		}
		changed := bytes.Clone(full)
		changed[i] ^= 1
		if got, err := readCaptures(changed); err == nil && got.Digest() != want.Digest() {
			t.Fatalf("a change of byte %d was not detected", i)
		}
	}
	if _, err := readCaptures(bytes.Replace(full, []byte(`"Version":1`), []byte(`"Version":2`), 1)); !errors.As(err, new(*clusterdata.NewerFormatError)) {
		t.Errorf("Read() = %v, want a NewerFormatError for version 2", err)
	}
}

func FuzzRead(f *testing.F) {
	shop := newFixture(f)
	f.Add([]byte(shop.capture()), []byte(shop.capture()))
	f.Fuzz(func(_ *testing.T, full, delta []byte) {
		if data, err := readCaptures(full, delta); err == nil {
			data.Digest()
		}
	})
}
