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
type shop struct {
	clusterdata.Source
	t     testing.TB
	mark  *clusterdata.Mark
	files [][]byte
}

func newShop(t testing.TB) *shop {
	t.Helper()
	return &shop{t: t, Source: clusterdata.Source{Cluster: backuptest.Cluster(t, "shop"), Database: "shop"}}
}

func (s *shop) propose(commands ...state.Command) {
	s.t.Helper()
	for _, cmd := range commands {
		backuptest.Propose(s.t, s.Cluster, cmd)
	}
}

func (s *shop) capture() string {
	s.t.Helper()
	var file bytes.Buffer
	mark, err := clusterdata.Capture(s.Source, s.mark, 0, &file)
	must(s.t, err)
	s.mark, s.files = mark, append(s.files, file.Bytes())
	return file.String()
}

func (s *shop) changed() bool {
	s.t.Helper()
	changed, err := clusterdata.Changed(s.Source, s.mark)
	must(s.t, err)
	return changed
}

func recordOf(t testing.TB, c *cluster.Cluster, name string) *state.Database {
	t.Helper()
	d, err := c.State().Find(name)
	must(t, err)
	return d
}

func read(files ...[]byte) (*clusterdata.Data, error) {
	var readers []io.Reader
	for _, file := range files {
		readers = append(readers, bytes.NewReader(file))
	}
	return clusterdata.Read(readers...)
}

// restore applies all captures to a database named "copy" in a new cluster.
func (s *shop) restore(into clusterdata.ApplyOptions) (*cluster.Cluster, []string) {
	s.t.Helper()
	data, err := read(s.files...)
	must(s.t, err)
	c := backuptest.Cluster(s.t)
	backuptest.Propose(s.t, c, state.CreateDatabase{Name: "copy"})
	if into.Cluster = clusterdata.ForDatabase(c, "copy"); into.DB == nil {
		into.DB = openCopy(s.t)
	}
	notes, err := data.Apply(s.t.Context(), into)
	must(s.t, err)
	return c, notes
}

func openCopy(t testing.TB) *database.DB {
	t.Helper()
	return backuptest.Open(t, memfs.New(memfs.WithoutCrashes()), "copy")
}

func TestCapture_DeltasEqualFullCapture(t *testing.T) {
	s, r := newShop(t), rand.New(rand.NewPCG(1, 2))
	for round := range 12 {
		backuptest.ChangeCluster(t, s.Cluster, "shop", r, 6)
		s.propose(state.PutRecordFields{Name: "shop", Fields: json.RawMessage([]string{`{"Expiration":{"Disabled":false}}`, `{"Expiration":null}`}[round%2])})
		if !s.changed() {
			t.Fatal("Changed() = false after changes, want true")
		}
		if s.capture(); s.changed() {
			t.Fatal("Changed() = true right after a capture, want false")
		}
		full := &shop{t: t, Source: s.Source}
		full.capture()
		got, err := read(s.files...)
		must(t, err)
		if want, err := read(full.files...); err != nil || got.Digest() != want.Digest() {
			t.Fatalf("round %d: the digest of the deltas differs from that of a full capture (error: %v)", round, err)
		}
	}
	c, _ := s.restore(clusterdata.ApplyOptions{})
	backuptest.Equal(t, backuptest.ClusterDigest(t, c, "copy"), backuptest.ClusterDigest(t, s.Cluster, "shop"))
}

func TestCapture_DeltaHasOnlyWhatChanged(t *testing.T) {
	s := newShop(t)
	many := values.Transaction{Name: "shop"}
	for i := range 1500 {
		many.Exchanges = append(many.Exchanges, values.ExchangeWrite{Key: fmt.Sprint("keys/", i), Value: json.RawMessage(`{"Object":1}`)})
	}
	index := backuptest.Propose(t, s.Cluster, many).Index
	s.capture()
	s.propose(values.DeleteCompareExchange{Name: "shop", Key: "keys/1", Index: index}, values.PutCompareExchange{
		Name: "shop", Key: "KEYS/2", Index: index, Value: json.RawMessage(`{"Object":2}`),
	})
	if delta := s.capture(); strings.Count(delta, "\n") != 4 {
		t.Errorf("want a delta with a head, a value, a removal and an end, got:\n%.1000s", delta)
	}
	if s.propose(values.SeedIdentity{Name: "shop", Identity: "users|", Value: 5}); !s.changed() {
		t.Error("Changed() = false after seeding an identity, want true")
	}
	s.capture()
	c, _ := s.restore(clusterdata.ApplyOptions{})
	backuptest.Equal(t, backuptest.ClusterDigest(t, c, "copy"), backuptest.ClusterDigest(t, s.Cluster, "shop"))
}

// This test fails when a field is added to the cluster's data for a database, until the field is
// listed as included in backups or excluded from them.
func TestRecord_EachFieldIsIncludedOrExcludedExplicitly(t *testing.T) {
	var members map[string]any
	must(t, json.Unmarshal((&state.Database{Restore: &state.Restore{}}).AppendRecord(nil, nil), &members))
	for member := range members {
		lists := []bool{
			slices.Contains(clusterdata.IncludedFields, member), slices.Contains(clusterdata.SecretFields, member), clusterdata.ExcludedFields[member] != "",
		}
		if len(slices.DeleteFunc(lists, func(in bool) bool { return !in })) != 1 {
			t.Errorf("%s of the record must be in exactly one list of record.go", member)
		}
	}
	f := func(of reflect.Type, included, excluded string) {
		t.Helper()
		for field := range of.Fields() {
			if !slices.Contains(strings.Fields(included+" "+excluded), field.Name) {
				t.Errorf("%s.%s is neither captured nor explicitly excluded", of, field.Name)
			}
		}
	}
	f(reflect.TypeFor[state.Database](), "LockMode Settings Client Tasks Subscriptions Backups Ongoing opaque",
		"ConnectionStrings Name ID Etag Disabled Deletion Encrypted Topology SubscriptionsEtag BackupsEtag Restore")
	f(reflect.TypeFor[state.Task](), "TaskName Paused Progress", "Mentor Pinned Home Term Holder Sequence")
	f(reflect.TypeFor[state.OngoingTask](), "Key Kind Name ConnectionString Definition", "ID Etag CreatedAt ServerWide Secrets History")
	f(reflect.TypeFor[state.Backup](), "Name Definition", "ID Etag CreatedAt ServerWide ByOperator Secrets")
}

func TestApply_RestoresTheRecordWithoutCredentials(t *testing.T) {
	s := newShop(t)
	id := recordOf(t, s.Cluster, "shop").ID
	s.propose(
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
	if file := s.capture(); strings.Contains(file, "hunter") || strings.Contains(file, "aHVudGVy") {
		t.Errorf("an unencrypted backup has credentials:\n%s", file)
	}
	c, notes := s.restore(clusterdata.ApplyOptions{})
	got, want := recordOf(t, c, "copy"), recordOf(t, s.Cluster, "shop")
	for _, member := range []string{"Refresh", "Revisions", "DocumentsCompression", "Indexes"} {
		if !bytes.Equal(got.Field(member), want.Field(member)) {
			t.Errorf("%s is %s, want %s", member, got.Field(member), want.Field(member))
		}
	}
	nightly, _ := got.Backup("nightly")
	if got.LockMode != want.LockMode || len(got.Settings) != 1 || got.Client == nil || got.Field("Sorters") == nil || len(notes) != 4 ||
		!got.Task(nightly.Task()).Paused || nightly.Secrets != nil || !got.Task(state.TaskName{Kind: "Refresh", Name: "Refresh"}).Paused {
		t.Errorf("restored record = %s, backup task = %+v, notes = %q; want the original's configuration, paused tasks, no secrets and 4 notes", got.AppendRecord(nil, nil), nightly, notes)
	}
	s.Encrypted = true
	if file := s.capture(); strings.Count(file, "hunter1") != 2 || strings.Contains(file, "hunter2") {
		t.Errorf("want an encrypted capture with connection strings but without the credentials of backup tasks, got:\n%s", file)
	}
	if c, _ = s.restore(clusterdata.ApplyOptions{SkipIndexes: true}); recordOf(t, c, "copy").Field("Novel") == nil ||
		recordOf(t, c, "copy").Field("Indexes") != nil {
		t.Errorf("restored data = %s, want the latest data of the capture and nothing that was skipped", recordOf(t, c, "copy").AppendRecord(nil, nil))
	}
}

func TestApply_WritesPendingTransactions(t *testing.T) {
	s, db := newShop(t), openCopy(t)
	for i := range 12 {
		s.propose(values.Transaction{
			Name: "shop", Documents: []values.DocumentWrite{{ID: "users/1", Document: fmt.Appendf(nil, `{"N":%d}`, i), AnyGuard: true}},
		})
	}
	s.capture()
	c, _ := s.restore(clusterdata.ApplyOptions{DB: db})
	if got := backuptest.Digest(t, db)["document users/1"]; !strings.Contains(got, `:11}`) || len(backuptest.ClusterDigest(t, c, "copy")) > 0 {
		t.Errorf("restored data = %s, want the latest data of the capture and nothing that was skipped", got)
	}
}

// In this test, the new IDs of some subscriptions are the old IDs of other subscriptions.
func TestApply_KeepsPositionsAndDeadLetters(t *testing.T) {
	keysOf := func(id string) func() *crypt.ExternalKeys {
		return func() *crypt.ExternalKeys { return crypt.NewExternalKeys(&[crypt.KeyBytes]byte{1}, id) }
	}
	s, db := newShop(t), openCopy(t)
	s.Keys = keysOf("shop")
	names := strings.Fields("f e d c b a")
	for _, name := range names {
		def := state.Subscription{Name: name, Query: "from Users"}
		progress := s.Keys().AppendValue(nil, []byte(`{"Position":"at `+name+`"}`), new([crypt.ExternalNonceBytes]byte), def.Task().SealedFor())
		cmd := state.CreateSubscription{Name: "shop", DatabaseID: recordOf(t, s.Cluster, "shop").ID, Subscription: def, Progress: progress, Paused: name == "c"}
		must(t, db.Do(t.Context(), &deadletter.Record{
			Task: backuptest.Propose(t, s.Cluster, cmd).Index, Put: []deadletter.Entry{{ID: "users/1", Error: name, Dead: true}},
		}))
	}
	must(t, db.Do(t.Context(), &deadletter.Record{Task: 999, Put: []deadletter.Entry{{ID: "users/1", Dead: true}}}))
	s.capture()
	c, _ := s.restore(clusterdata.ApplyOptions{DB: db, Keys: keysOf("copy"), Random: rand.NewChaCha8([32]byte{})})
	d := recordOf(t, c, "copy")
	for _, name := range names {
		def, _ := d.Subscription(name)
		task := d.Task(def.Task())
		if text, _ := keysOf("copy")().OpenValue(nil, task.Progress, task.SealedFor()); string(text) != `{"Position":"at `+name+`"}` ||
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
	s, db := newShop(t), openCopy(t)
	s.Encrypted = true
	id, dw := recordOf(t, s.Cluster, "shop").ID, state.ConnectionName{Type: "Sql", Name: "dw"}
	s.propose(state.PutConnectionString{
		Name: "shop", DatabaseID: id, String: state.ConnectionString{ConnectionName: dw, Definition: json.RawMessage(`{"Host":"hunter"}`)},
	})
	def := state.OngoingTask{Kind: state.SQLEtlKind, Name: "etl", ConnectionString: dw, Definition: json.RawMessage(`{"a":1}`), Secrets: []byte("hunter")}
	key := backuptest.Propose(t, s.Cluster, state.PutOngoingTask{
		Name: "shop", DatabaseID: id, Task: def, Paused: new(true), Progress: []byte(`{"Position":"p"}`),
	}).Index
	must(t, db.Do(t.Context(), &deadletter.Record{Task: key, Put: []deadletter.Entry{{ID: "users/1", Error: "bad", Dead: true}}}))
	if file := s.capture(); strings.Contains(file, "hunter") || strings.Contains(file, "aHVudGVy") {
		t.Errorf("the backup has credentials:\n%s", file)
	}
	c, notes := s.restore(clusterdata.ApplyOptions{DB: db})
	d := recordOf(t, c, "copy")
	got, _ := d.OngoingByName("etl")
	if task := d.Task(got.Task()); string(got.Definition) != `{"a":1}` || got.ConnectionString != dw || !task.Paused ||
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

func TestRead_FindsDamage(t *testing.T) {
	s := newShop(t)
	for range 3 {
		backuptest.ChangeCluster(t, s.Cluster, "shop", rand.New(rand.NewPCG(1, 2)), 3)
		s.capture()
	}
	full := s.files[0]
	want, err := read(full)
	must(t, err)
	for _, files := range [][][]byte{{s.files[1]}, {full, s.files[2]}, {full[:len(full)-2]}, {nil}, {slices.Concat(full, full)}} {
		if _, err := read(files...); !errors.As(err, new(*clusterdata.DamagedError)) {
			t.Errorf("Read() = %v, want a DamagedError for damaged input or a NewerFormatError for version 2", err)
		}
	}
	for i := range full {
		if testing.Short() && i%16 != 0 {
			continue
		}
		changed := bytes.Clone(full)
		changed[i] ^= 1
		if got, err := read(changed); err == nil && got.Digest() != want.Digest() {
			t.Fatalf("a change of byte %d was not detected", i)
		}
	}
	if _, err := read(bytes.Replace(full, []byte(`"Version":1`), []byte(`"Version":2`), 1)); !errors.As(err, new(*clusterdata.NewerFormatError)) {
		t.Errorf("Read() = %v, want a DamagedError for damaged input or a NewerFormatError for version 2", err)
	}
}

func FuzzRead(f *testing.F) {
	s := newShop(f)
	f.Add([]byte(s.capture()), []byte(s.capture()))
	f.Fuzz(func(_ *testing.T, full, delta []byte) {
		if data, err := read(full, delta); err == nil {
			data.Digest()
		}
	})
}
