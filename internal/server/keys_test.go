package server_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"runtime"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
	"github.com/rookerydb/rookery/internal/storage"
)

// allowEncryption holds the settings that let a server without TLS create encrypted databases. They
// also tolerate a failure to lock memory, which some test machines do not permit.
var allowEncryption = []string{
	"--Security.UnsecuredEncryption.Allowed=true", "--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true",
}

// plaintextMarker is part of every document that these tests write, so that they can search the
// disk for plaintext.
const plaintextMarker = "clark-kent-is-superman-"

// createEncrypted creates an encrypted database in the way that clients do.
func createEncrypted(t testing.TB, s *server.Server, name string) error {
	t.Helper()
	_, err := s.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: name, Record: json.RawMessage(`{"Encrypted":true}`)})
	return err
}

func mustCreateEncrypted(t testing.TB, s *server.Server, name string) *database.DB {
	t.Helper()
	if err := createEncrypted(t, s, name); err != nil {
		t.Fatal(err)
	}
	return mustDatabase(t, s, name)
}

// writeMarkedDocument stores a document whose ID contains plaintextMarker: the HiLo document
// Raven/Hilo/<plaintextMarker><id>.
func writeMarkedDocument(t *testing.T, db *database.DB, id string) {
	t.Helper()
	putHiLo(t, db, plaintextMarker+id)
}

// wantMarkedDocument fails the test unless the document that writeMarkedDocument stored for id
// exists.
func wantMarkedDocument(t *testing.T, db *database.DB, id string) {
	t.Helper()
	err := db.View(func(tx *storage.ReadTx) error {
		_, ok, err := db.Store().Get(tx, "Raven/Hilo/"+plaintextMarker+id)
		if err == nil && !ok {
			t.Errorf("document %s is missing", id)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// wantNotOnDisk fails the test if any file on the disk contains one of secrets.
func wantNotOnDisk(t testing.TB, disk *memfs.FS, secrets ...[]byte) {
	t.Helper()
	for _, name := range disk.Files() {
		content, err := vfs.ReadFile(disk, name)
		if errors.Is(err, fs.ErrNotExist) {
			continue // a journal file was recycled in the meantime
		}
		if err != nil {
			t.Fatal(err)
		}
		for i, secret := range secrets {
			if bytes.Contains(content, secret) {
				t.Errorf("file %s contains secret %d in plaintext", name, i)
			}
		}
	}
}

// An encrypted database is created, reopened after a restart, disabled, enabled and deleted
// together with its key. Expected statuses in this file are in the notation of formatStatuses: +
// marks a loaded database, and ! one that returns an error.
func TestEncrypted_SupportsFullLifeCycle(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	s := mustOpen(t, testOptions(disk, allowEncryption...))
	db := mustCreateEncrypted(t, s, "Secret")
	writeMarkedDocument(t, db, "a")
	wantNotOnDisk(t, disk, []byte(plaintextMarker))
	mustClose(t, s)
	wantNotOnDisk(t, disk, []byte(plaintextMarker))

	s = mustOpen(t, testOptions(disk)) // an existing encrypted database opens without allowEncryption
	wantMarkedDocument(t, mustDatabase(t, s, "secret"), "a")
	if record, _ := s.Cluster().State().Database("Secret"); !record.Encrypted {
		t.Errorf("record = %+v, want Encrypted", record)
	}
	writeMarkedDocument(t, mustDatabase(t, s, "secret"), "b")
	if got := formatStatuses(s); got != "Secret+" {
		t.Error(got)
	}
	_, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{"Secret"}, Disabled: true})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{"Secret"}}); err != nil {
		t.Fatal(err)
	}
	wantMarkedDocument(t, mustDatabase(t, s, "Secret"), "b")
	_, _, err = s.DeleteDatabases(t.Context(), "", state.DeleteDatabases{Names: []string{"Secret"}, HardDelete: true}, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := disk.Stat("data/Databases/secret/key"); err == nil {
		t.Error("the key outlives its database")
	}
}

func TestEncrypted_RequiresTLSOrExplicitOptIn(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New()))
	err := createEncrypted(t, s, "Secret")
	wantError[*server.EncryptionRefusedError](t, err, fault.Invalid)
	for _, word := range []string{"TLS", "Security.UnsecuredEncryption.Allowed=true", `"Secret"`} {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("%v: does not mention %s", err, word)
		}
	}
	if got := formatStatuses(s); got != "" {
		t.Errorf("databases after the refusal = %q, want none", got)
	}
	wantError[*server.EncryptionRefusedError](t, s.StoreKey(t.Context(), "Secret", new([32]byte)), fault.Invalid)
	wantError[*server.UnsecuredError](t, s.NewKey(t.Context(), new([32]byte)), fault.Invalid)
	mustCreate(t, s, "plain")
}

// A missing master key is reported before the cluster commits anything.
func TestEncrypted_IsNotCreatedWithoutMasterKey(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New(), append(allowEncryption, "--Security.MasterKey.Path=no/such.key")...))
	err := createEncrypted(t, s, "Secret")
	wantError[*server.EncryptionRefusedError](t, err, fault.Invalid)
	wantError[*keyring.SourceError](t, err, fault.Invalid)
	if got := formatStatuses(s); got != "" {
		t.Errorf("databases after the refusal = %q, want none", got)
	}
}

// writeMasterKey writes a master key file, and returns the setting that selects it.
func writeMasterKey(t testing.TB, disk vfs.FS, name string, fill byte) string {
	t.Helper()
	if err := disk.MkdirAll("keys"); err != nil {
		t.Fatal(err)
	}
	if err := vfs.WriteFileDurable(disk, "keys/"+name, bytes.Repeat([]byte{fill}, 32)); err != nil {
		t.Fatal(err)
	}
	return "--Security.MasterKey.Path=keys/" + name
}

// With the wrong master key, the encrypted database fails to load and reports why, while all other
// databases keep working. With the right key it loads again.
func TestEncrypted_WrongMasterKeyDoesNotAffectOtherDatabases(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	right, wrong := writeMasterKey(t, disk, "right", 1), writeMasterKey(t, disk, "wrong", 2)
	s := mustOpen(t, testOptions(disk, append(allowEncryption, right)...))
	writeMarkedDocument(t, mustCreateEncrypted(t, s, "Secret"), "a")
	writeMarkedDocument(t, mustCreate(t, s, "plain"), "a")
	mustClose(t, s)

	s = mustOpen(t, testOptions(disk, append(allowEncryption, wrong)...))
	_, err := s.Database(t.Context(), "Secret")
	wantError[*replica.LoadError](t, err, fault.Unavailable)
	wantError[*keyring.WrongMasterKeyError](t, err, fault.Unavailable)
	wantMarkedDocument(t, mustDatabase(t, s, "plain"), "a")
	// new databases can be created under the current master key
	writeMarkedDocument(t, mustCreateEncrypted(t, s, "other"), "a")
	if got := formatStatuses(s); got != "other+ plain+ Secret!" {
		t.Error(got)
	}
	mustClose(t, s)

	s = mustOpen(t, testOptions(disk, append(allowEncryption, right)...))
	wantMarkedDocument(t, mustDatabase(t, s, "Secret"), "a")
	_, err = s.Database(t.Context(), "other")
	wantError[*keyring.WrongMasterKeyError](t, err, fault.Unavailable)
}

// Database files whose key is missing are not overwritten by a new database.
func TestEncrypted_ReportsMissingKeyFile(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	s := mustOpen(t, testOptions(disk, allowEncryption...))
	writeMarkedDocument(t, mustCreateEncrypted(t, s, "Secret"), "a")
	mustClose(t, s)
	keyFile, err := vfs.ReadFile(disk, "data/Databases/secret/key")
	if err != nil {
		t.Fatal(err)
	}
	if err := disk.Remove("data/Databases/secret/key"); err != nil {
		t.Fatal(err)
	}
	s = mustOpen(t, testOptions(disk, allowEncryption...))
	_, err = s.Database(t.Context(), "Secret")
	wantError[*keyring.KeyMissingError](t, err, fault.Unavailable)
	mustClose(t, s)
	if err := vfs.WriteFileDurable(disk, "data/Databases/secret/key", keyFile); err != nil {
		t.Fatal(err)
	}
	wantMarkedDocument(t, mustDatabase(t, mustOpen(t, testOptions(disk)), "Secret"), "a")
}

// A database accepts neither the key file nor the data files of another database.
func TestEncrypted_SwappedFilesAreRefused(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	s := mustOpen(t, testOptions(disk, allowEncryption...))
	for _, name := range []string{"one", "two", "three"} {
		writeMarkedDocument(t, mustCreateEncrypted(t, s, name), "a")
	}
	mustClose(t, s)
	copyFile := func(from, to string) {
		content, err := vfs.ReadFile(disk, path.Join("data/Databases", from))
		if err == nil {
			err = vfs.WriteFileDurable(disk, path.Join("data/Databases", to), content)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	copyFile("one/key", "two/key")
	for _, name := range []string{"header.one", "header.two", "data"} {
		copyFile("one/"+name, "three/"+name)
	}
	s = mustOpen(t, testOptions(disk))
	wantMarkedDocument(t, mustDatabase(t, s, "one"), "a")
	_, err := s.Database(t.Context(), "two")
	wantError[*keyring.KeyFileError](t, err, fault.Corrupt)
	_, err = s.Database(t.Context(), "three")
	wantError[*storage.KeyError](t, err, fault.Unavailable)
}

func TestStoreKey_SetsKeyOfDatabaseCreatedLater(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	s := mustOpen(t, testOptions(disk, allowEncryption...))
	var key [32]byte
	if err := s.NewKey(t.Context(), &key); err != nil {
		t.Fatal(err)
	}
	original := key
	if err := s.StoreKey(t.Context(), "Secret", &key); err != nil {
		t.Fatal(err)
	}
	wantError[*keyring.KeyExistsError](t, s.StoreKey(t.Context(), "secret", new([32]byte)), fault.Conflict)
	writeMarkedDocument(t, mustCreateEncrypted(t, s, "Secret"), "a")
	wantError[*state.DatabaseExistsError](t, s.StoreKey(t.Context(), "SECRET", new([32]byte)), fault.Conflict)
	wantError[*state.InvalidNameError](t, s.StoreKey(t.Context(), "../x", new([32]byte)), fault.Invalid)
	wantNotOnDisk(t, disk, original[:], []byte(base64.StdEncoding.EncodeToString(original[:])))
	mustClose(t, s)

	o := testOptions(disk)
	ring, lock, err := server.LockKeyring(o.Config, disk, bytes.NewReader(make([]byte, 1000)), o.Now)
	if err != nil {
		t.Fatal(err)
	}
	sealed, err := ring.Load(t.Context(), server.KeyringDatabase(o.Config, "Secret"))
	if err != nil {
		t.Fatal(err)
	}
	if got := *sealed.Open(); got != original {
		t.Errorf("got %x, want %x", got, original)
	}
	sealed.Close()
	ring.Close()
	if err := lock.Close(); err != nil {
		t.Error(err)
	}
}

func TestLockKeyring_RequiresExistingUnusedDataDirectory(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	o := testOptions(disk)
	if _, _, err := server.LockKeyring(o.Config, disk, nil, o.Now); err == nil || !strings.Contains(err.Error(), "not a data directory") {
		t.Errorf("LockKeyring() on a missing directory = %v, want an error that says so", err)
	}
	if len(disk.Files()) > 0 {
		t.Errorf("LockKeyring created the files %q, want none", disk.Files())
	}
	mustOpen(t, o)
	_, _, err := server.LockKeyring(o.Config, disk, nil, o.Now)
	wantError[*server.DataDirInUseError](t, err, fault.Unavailable)
}

// Wherever the power is cut, a database whose creation was acknowledged exists after the restart,
// and no database loses its key. The first cut comes after as many file operations as it takes to
// start and stop a server without creating anything. Each run cuts later, until the creation
// succeeds.
func TestEncrypted_SurvivesPowerCut(t *testing.T) {
	t.Parallel()
	baseline := memfs.New()
	mustClose(t, mustOpen(t, testOptions(baseline, allowEncryption...)))
	step := 1
	if testing.Short() {
		step = 7
	}
	for op := baseline.OpCount(); ; op += step {
		disk := memfs.New(memfs.DieAtOp(op))
		s, err := server.Open(testOptions(disk, allowEncryption...))
		if err != nil {
			t.Fatalf("op %d: %v", op, err)
		}
		err = createEncrypted(t, s, "Secret")
		_ = s.Close() // fails because the disk has lost power
		for _, mode := range memfs.CrashModes() {
			restarted := mustOpen(t, testOptions(disk.AfterCrash(mode, uint64(op)), allowEncryption...))
			_, exists := restarted.Cluster().State().Database("Secret")
			switch {
			case exists:
				writeMarkedDocument(t, mustDatabase(t, restarted, "Secret"), "a")
			case err == nil:
				t.Errorf("op %d, %v: the database was acknowledged, but is missing after the restart", op, mode)
			default:
				writeMarkedDocument(t, mustCreateEncrypted(t, restarted, "Secret"), "a")
			}
			mustClose(t, restarted)
		}
		if err == nil {
			return
		}
	}
}

// The compacted files are encrypted with the same key, and can be opened after a restart.
func TestEncrypted_IsCompactedWithItsKey(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	s := mustOpen(t, testOptions(disk, allowEncryption...))
	writeMarkedDocument(t, mustCreateEncrypted(t, s, "Secret"), "a")
	if _, err := s.Compact(t.Context(), "Secret", func(database.CompactionProgress) {}); err != nil {
		t.Fatal(err)
	}
	wantMarkedDocument(t, mustDatabase(t, s, "Secret"), "a")
	mustClose(t, s)
	wantNotOnDisk(t, disk, []byte(plaintextMarker))
	wantMarkedDocument(t, mustDatabase(t, mustOpen(t, testOptions(disk)), "Secret"), "a")
}

// Decrypted pages are kept in the server's page memory, which is released when the server closes.
func TestEncrypted_ReleasesPageMemory(t *testing.T) {
	s := mustOpen(t, testOptions(memfs.New(), allowEncryption...))
	db := mustCreateEncrypted(t, s, "Secret")
	writeMarkedDocument(t, db, "a")
	wantMarkedDocument(t, db, "a")
	if got := s.PageMemoryStats(); got.Bytes == 0 {
		t.Errorf("%+v: decrypted pages are not in the page memory", got)
	}
	_, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{"Secret"}, Disabled: true})
	if err != nil {
		t.Fatal(err)
	}
	mustClose(t, s)
	if got := s.PageMemoryStats(); got.Bytes != 0 {
		t.Errorf("PageMemoryStats() after Close = %+v, want 0 bytes", got)
	}
}

// A command that reaches a new encrypted database before its key exists waits for the key. The test
// proposes the command in a loop while the database is being created, and repeats this race for 20
// databases.
func TestEncrypted_ValuesWaitForKeyDuringCreation(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New(), allowEncryption...))
	for i := range 20 {
		name := fmt.Sprint("db", i)
		created := make(chan error, 1)
		go func() { created <- createEncrypted(t, s, name) }()
		for {
			_, err := s.ProposeValues(t.Context(), "", values.NextIdentities{Name: name, Takes: []values.IdentityRequest{{Identity: "a|", Count: 1}}})
			if err == nil {
				break
			}
			if _, missing := errors.AsType[*state.DatabaseMissingError](err); !missing {
				t.Fatal(err)
			}
			runtime.Gosched()
		}
		if err := <-created; err != nil {
			t.Fatal(err)
		}
	}
}

// The documents and IDs of cluster-wide transactions, compare-exchange values and identities all
// pass through the Raft log, which must not contain them in plaintext. While the settings name a
// master key file that does not exist, a committed transaction stays pending. It is applied after a
// restart with the original master key.
func TestEncrypted_ClusterStoresNoPlaintext(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	s := mustOpen(t, testOptions(disk, allowEncryption...))
	mustCreateEncrypted(t, s, "db")
	session, err := loadSession(t.Context(), s, plaintextMarker+"a")
	if err == nil {
		_, err = session.save(t.Context(), "", func(string) string { return `{"is":"` + plaintextMarker + `"}` })
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, cmd := range []state.Command{
		values.PutCompareExchange{Name: "db", Key: plaintextMarker, Value: json.RawMessage(`{"Object":"` + plaintextMarker + `"}`)},
		values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: plaintextMarker + "|", Count: 1}}},
	} {
		if _, err := s.ProposeValues(t.Context(), "", cmd); err != nil {
			t.Fatal(err)
		}
	}
	// No request applies this transaction before the restart.
	result, err := s.ProposeValues(t.Context(), "", values.Transaction{
		Name: "db", Documents: []values.DocumentWrite{{ID: plaintextMarker + "b", Document: json.RawMessage(`{"is":"` + plaintextMarker + `"}`)}},
	})
	if err != nil {
		t.Fatal(err)
	}
	mustClose(t, s)
	wantNotOnDisk(t, disk, []byte(plaintextMarker))

	master, err := vfs.ReadFile(disk, "data/master.key")
	if err != nil {
		t.Fatal(err)
	}
	s = mustOpen(t, testOptions(disk, "--Security.MasterKey.Path=elsewhere"))
	_, err = s.ClusterTx().DatabaseAt(t.Context(), "db", result.Index)
	wantError[*replica.LoadError](t, err, fault.Unavailable)
	if _, err := s.ProposeValues(t.Context(), "", values.PutCompareExchange{Name: "db", Key: plaintextMarker, Value: json.RawMessage(`{}`)}); err == nil {
		t.Error("a compare-exchange value was accepted although the database's encryption key cannot be loaded, want an error")
	}
	mustClose(t, s)
	if err := vfs.WriteFileDurable(disk, "elsewhere", master); err != nil {
		t.Fatal(err)
	}
	s = mustOpen(t, testOptions(disk))
	if got := documentBodies(t, mustDatabase(t, s, "db")); got[plaintextMarker+"a"] == "" || got[plaintextMarker+"b"] == "" {
		t.Errorf("documents = %v, want those of both transactions", got)
	}
	mustClose(t, s)
	wantNotOnDisk(t, disk, []byte(plaintextMarker))
}
