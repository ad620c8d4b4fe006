package server_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/replica"
)

// testOptions returns the options of a server with the data directory "data" on fs, and with args
// as additional command-line settings. Its clock does not advance; a test that needs time to pass
// replaces Options.Now.
func testOptions(fs vfs.FS, args ...string) server.Options {
	cfg, _, err := config.Parse(append([]string{"--DataDir=data"}, args...), nil, nil)
	if err != nil {
		panic(err)
	}
	return server.Options{
		Config: cfg, FS: fs, Now: func() time.Time { return time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC) },
		Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler), Version: "test", URL: "http://a:1",
	}
}

func mustOpen(t testing.TB, o server.Options) *server.Server {
	t.Helper()
	s, err := server.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { mustClose(t, s) })
	return s
}

func mustClose(t testing.TB, s *server.Server) {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

func mustCreate(t testing.TB, s *server.Server, name string) *database.DB {
	t.Helper()
	if _, err := s.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: name}); err != nil {
		t.Fatal(err)
	}
	return mustDatabase(t, s, name)
}

func mustDatabase(t testing.TB, s *server.Server, name string) *database.DB {
	t.Helper()
	db, err := s.Database(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	return db
}

// wantError fails the test unless err is or wraps an error of type E, and has the given kind.
func wantError[E error](t testing.TB, err error, kind fault.Kind) {
	t.Helper()
	if _, ok := errors.AsType[E](err); !ok || fault.Of(err) != kind {
		t.Errorf("got %T %v of kind %v, want %T of kind %v", err, err, fault.Of(err), *new(E), kind)
	}
}

// formatStatuses lists the databases, each followed by a mark: + for loaded, - for disabled, ! for
// an error, and ? for anything else.
func formatStatuses(s *server.Server) string {
	var list []string
	for _, st := range s.Databases() {
		mark := "?"
		switch {
		case st.Err != nil:
			mark = "!"
		case st.Loaded:
			mark = "+"
		case st.Disabled:
			mark = "-"
		}
		list = append(list, st.Name+mark)
	}
	return strings.Join(list, " ")
}

func TestServer_StartsEmptyAndStops(t *testing.T) {
	defer goleak.VerifyNone(t)
	s, err := server.Open(testOptions(memfs.New()))
	if err != nil {
		t.Fatal(err)
	}
	if s.NodeTag() != "A" || s.Version() != "test" || s.StartedAt().IsZero() || s.PublicURL() != "" || s.Config().DataDir != "data" {
		t.Errorf("tag %q, version %q, started %v, public URL %q; want A, test, a start time and no public URL", s.NodeTag(), s.Version(), s.StartedAt(), s.PublicURL())
	}
	if n, _ := s.Cluster().State().Node("A"); n.URL != "http://a:1" {
		t.Errorf("node A = %+v, want the URL from the options", n)
	}
	_, err = s.Database(t.Context(), "none")
	wantError[*state.DatabaseMissingError](t, err, fault.NotFound)
	mustClose(t, s)
	mustClose(t, s)
	_, err = s.Database(t.Context(), "none")
	wantError[*replica.ServerClosedError](t, err, fault.Unavailable)
	_, err = s.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "a"})
	if fault.Of(err) != fault.Unavailable {
		t.Errorf("CreateDatabase() on a closed server = %v, want fault.Unavailable", err)
	}
}

func TestServer_CreatedDatabaseCanBeUsedAtOnce(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New()))
	for i := range 20 {
		name := fmt.Sprint("Shop", i)
		db := mustCreate(t, s, name)
		record, _ := s.Cluster().State().Database(name)
		if db.ID() != record.ID || db.Failed() != nil {
			t.Errorf("database %s has ID %s, want %s from its record; Failed() = %v", name, db.ID(), record.ID, db.Failed())
		}
		if other := mustDatabase(t, s, strings.ToUpper(name)); other != db {
			t.Error("the name in upper case finds a different database")
		}
	}
	_, err := s.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "SHOP1"})
	wantError[*state.DatabaseExistsError](t, err, fault.Conflict)
	_, err = s.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "../x"})
	wantError[*state.InvalidNameError](t, err, fault.Invalid)
}

func TestServer_RepeatedRequestCreatesOnce(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New()))
	first, err := s.CreateDatabase(t.Context(), "r1", state.CreateDatabase{Name: "a"})
	if err != nil {
		t.Fatal(err)
	}
	repeated, err := s.CreateDatabase(t.Context(), "r1", state.CreateDatabase{Name: "a"})
	if err != nil || !cmp.Equal(first, repeated) {
		t.Errorf("repeated CreateDatabase() = %+v, %v; want %+v", repeated, err, first)
	}
}

func TestServer_RestartReopensDatabases(t *testing.T) {
	t.Parallel()
	fs := memfs.New()
	s := mustOpen(t, testOptions(fs))
	ids := map[string]string{}
	for _, name := range []string{"a", "B", "c d"} {
		ids[name] = mustCreate(t, s, name).ID()
	}
	if _, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{"B"}, Disabled: true}); err != nil {
		t.Fatal(err)
	}
	mustClose(t, s)

	o := testOptions(fs)
	o.URL = "http://a:2" // an ephemeral port differs on each start
	s = mustOpen(t, o)
	for _, name := range []string{"a", "c d"} {
		if got := mustDatabase(t, s, name).ID(); got != ids[name] {
			t.Errorf("id of %s = %s, want %s", name, got, ids[name])
		}
	}
	_, err := s.Database(t.Context(), "b")
	wantError[*replica.DisabledError](t, err, fault.Unavailable)
	if n, _ := s.Cluster().State().Node("A"); n.URL != "http://a:2" {
		t.Errorf("node A = %+v, want the URL from the options", n)
	}
	if got, want := formatStatuses(s), "a+ B- c d+"; got != want {
		t.Errorf("status = %q, want %q", got, want)
	}
}

func TestServer_DisabledDatabaseRejectsCallers(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New()))
	db := mustCreate(t, s, "a")
	setDisabled := func(disabled bool) {
		t.Helper()
		if _, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{"A"}, Disabled: disabled}); err != nil {
			t.Fatal(err)
		}
	}
	setDisabled(true)
	_, err := s.Database(t.Context(), "a")
	wantError[*replica.DisabledError](t, err, fault.Unavailable)
	setDisabled(false)
	next := mustDatabase(t, s, "a")
	if next == db || next.ID() != db.ID() {
		t.Error("want the enabled database to be reopened with the same ID")
	}
	if _, err := db.Stats(); err == nil {
		t.Error("the previous instance is still open")
	}
	for range 10 {
		setDisabled(true)
		setDisabled(false)
	}
	mustDatabase(t, s, "a")
}

func pathExists(t testing.TB, fs vfs.FS, dir string) bool {
	t.Helper()
	_, err := fs.Stat(dir)
	return err == nil
}

func TestServer_DeleteErasesOrLeavesFiles(t *testing.T) {
	t.Parallel()
	fs := memfs.New()
	s := mustOpen(t, testOptions(fs))
	for _, name := range []string{"hard", "soft", "kept"} {
		mustCreate(t, s, name)
	}
	deleteDatabases := func(hard bool, names ...string) (cluster.Result, []string, error) {
		return s.DeleteDatabases(t.Context(), "", state.DeleteDatabases{Names: names, HardDelete: hard}, 0)
	}
	for name, hard := range map[string]bool{"hard": true, "soft": false} {
		if _, pending, err := deleteDatabases(hard, name); err != nil || len(pending) > 0 {
			t.Errorf("DeleteDatabases(%s) = pending %v, %v; want no pending nodes and no error", name, pending, err)
		}
		_, err := s.Database(t.Context(), name)
		wantError[*state.DatabaseMissingError](t, err, fault.NotFound)
	}
	if pathExists(t, fs, "data/Databases/hard") || !pathExists(t, fs, "data/Databases/soft") || !pathExists(t, fs, "data/Databases/kept") {
		t.Error("want the directory of the database 'hard' to be removed, and the directories of 'soft' and 'kept' to exist")
	}
	if got := formatStatuses(s); got != "kept+" {
		t.Errorf("status = %q, want kept+", got)
	}
	if _, _, err := deleteDatabases(true, "none"); err == nil {
		t.Error("deleting a missing database succeeded, want an error")
	}
	// The names are free again.
	hard := mustCreate(t, s, "hard")
	mustCreate(t, s, "soft")
	if _, _, err := deleteDatabases(true, "hard"); err != nil {
		t.Fatal(err)
	}
	if mustCreate(t, s, "hard").ID() == hard.ID() {
		t.Error("a new database has the id of an old one")
	}
}

// A power cut between the commit of a deletion and the removal of the last file leaves no files
// behind after the restart.
func TestServer_FinishesDeletionsAfterPowerCuts(t *testing.T) {
	tiertest.SkipUnderRace(t)
	t.Parallel()
	createAndDelete := func(fs vfs.FS) (created, deleted bool) {
		s, err := server.Open(testOptions(fs))
		if err != nil {
			return false, false
		}
		defer func() { _ = s.Close() }()
		if _, err := s.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "a"}); err != nil {
			return false, false
		}
		_, pending, err := s.DeleteDatabases(t.Context(), "", state.DeleteDatabases{Names: []string{"a"}, HardDelete: true}, 0)
		return true, err == nil && len(pending) == 0
	}
	baseline := memfs.New()
	if created, deleted := createAndDelete(baseline); !created || !deleted {
		t.Fatal("the run without a power cut failed")
	}
	step := 2
	if testing.Short() {
		step = 7
	}
	// Count down, so that the last operations, which remove the files, are always covered.
	for op := baseline.OpCount(); op >= 0; op -= step {
		disk := memfs.New(memfs.DieAtOp(op))
		created, deleted := createAndDelete(disk)
		for _, mode := range memfs.CrashModes() {
			wantIntactOrRemoved(t, fmt.Sprint("op ", op, " ", mode), disk.AfterCrash(mode, uint64(op)), created, deleted)
		}
	}
}

// wantIntactOrRemoved opens a server on the disk that a power cut has left. It checks that the
// database, which the test was creating and deleting, is either intact or completely removed.
// created and deleted report which of the two requests were acknowledged before the cut.
func wantIntactOrRemoved(t *testing.T, label string, disk vfs.FS, created, deleted bool) {
	t.Helper()
	s, err := server.Open(testOptions(disk))
	if err != nil {
		t.Fatalf("%s: %v", label, err)
	}
	defer mustClose(t, s)
	_, err = s.Database(t.Context(), "a")
	_, missing := errors.AsType[*state.DatabaseMissingError](err)
	switch {
	case deleted && !missing:
		t.Errorf("%s: Database() after an acknowledged deletion = %v, want DatabaseMissingError", label, err)
	case err != nil && !missing:
		t.Errorf("%s: creation acknowledged = %v, Database() = %v; want success or DatabaseMissingError", label, created, err)
	case missing:
		waitAllDeleted(t, s)
		if pathExists(t, disk, "data/Databases/a") {
			t.Errorf("%s: files of a deleted database are left", label)
		}
	}
}

// waitAllDeleted waits until the cluster state has no databases left, including any that are being
// deleted.
func waitAllDeleted(t *testing.T, s *server.Server) {
	t.Helper()
	for {
		st, changed := s.Cluster().Changed()
		remaining := 0
		for range st.AllDatabases() {
			remaining++
		}
		if remaining == 0 {
			return
		}
		<-changed
	}
}

func TestServer_CorruptDatabaseDoesNotAffectOthers(t *testing.T) {
	t.Parallel()
	fs := memfs.New(memfs.WithoutCrashTracking())
	s := mustOpen(t, testOptions(fs))
	mustCreate(t, s, "good")
	mustCreate(t, s, "bad")
	mustClose(t, s)
	for _, name := range fs.Files() {
		if strings.Contains(name, "Databases/bad/") {
			fs.Corrupt(name, func(b []byte) []byte {
				for i := range b {
					b[i] ^= 0x5a
				}
				return b
			})
		}
	}
	s = mustOpen(t, testOptions(fs))
	mustDatabase(t, s, "good")
	_, err := s.Database(t.Context(), "bad")
	e, ok := errors.AsType[*replica.LoadError](err)
	if !ok || e.Name != "bad" || e.Cause == nil {
		t.Errorf("err = %v, want *replica.LoadError", err)
	}
	if got, want := formatStatuses(s), "bad! good+"; got != want {
		t.Errorf("status = %q, want %q", got, want)
	}
	// The corrupt database can be deleted and created again.
	if _, _, err := s.DeleteDatabases(t.Context(), "", state.DeleteDatabases{Names: []string{"bad"}, HardDelete: true}, 0); err != nil {
		t.Fatal(err)
	}
	mustCreate(t, s, "bad")
}

func TestServer_SecondServerOnTheSameDirectoryIsRefused(t *testing.T) {
	t.Parallel()
	fs := memfs.New()
	s := mustOpen(t, testOptions(fs))
	_, err := server.Open(testOptions(fs))
	wantError[*server.DataDirInUseError](t, err, fault.Unavailable)
	if err == nil || !strings.Contains(err.Error(), `data directory "data" is in use by another server`) {
		t.Errorf("Open() = %v, want an error that names the directory in use", err)
	}
	mustClose(t, s)
	mustOpen(t, testOptions(fs)) // the first server has released the lock
}

func TestServer_RunInMemoryTouchesNoDisk(t *testing.T) {
	t.Parallel()
	fs := memfs.New()
	s := mustOpen(t, testOptions(fs, "--RunInMemory=true"))
	mustCreate(t, s, "a")
	if files := fs.Files(); len(files) > 0 {
		t.Errorf("files on disk = %v, want none", files)
	}
}

func TestServer_OpensTheDataDirOnARealDisk(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := mustOpen(t, testOptions(vfs.OS(), "--DataDir="+dir))
	id := mustCreate(t, s, "Größe").ID()
	mustClose(t, s)
	s = mustOpen(t, testOptions(vfs.OS(), "--DataDir="+dir))
	if got := mustDatabase(t, s, "größe").ID(); got != id {
		t.Errorf("id = %s, want %s", got, id)
	}
	if !pathExists(t, vfs.OS(), dir+"/Databases/gr%c3%b6%c3%9fe/data") || !pathExists(t, vfs.OS(), dir+"/System/data") {
		t.Error("the data files are not at the paths of the documented layout")
	}
}

func TestCreateDatabase_CanceledContextTimesOutOrSucceeds(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New()))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := s.CreateDatabase(ctx, "", state.CreateDatabase{Name: "a"})
	if err != nil && fault.Of(err) != fault.Timeout {
		t.Errorf("err = %v, want a timeout or success", err)
	}
}

func TestServer_ConcurrentCreateDisableAndDelete(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New(memfs.WithoutCrashTracking())))
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			name := fmt.Sprint("db", i)
			for range 5 {
				if _, err := s.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: name}); err != nil {
					t.Error(err)
					return
				}
				if _, err := s.Database(t.Context(), name); err != nil {
					t.Error(err)
				}
				if _, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{name}, Disabled: true}); err != nil {
					t.Error(err)
				}
				_, pending, err := s.DeleteDatabases(t.Context(), "", state.DeleteDatabases{Names: []string{name}, HardDelete: true}, 0)
				if err != nil || len(pending) > 0 {
					t.Errorf("DeleteDatabases() = pending %v, %v; want no pending nodes and no error", pending, err)
				}
			}
		})
	}
	wg.Wait()
	if got := formatStatuses(s); got != "" {
		t.Errorf("status = %q, want nothing", got)
	}
}

func TestServer_FindingADatabaseAllocatesNothing(t *testing.T) {
	s := mustOpen(t, testOptions(memfs.New()))
	mustCreate(t, s, "Shop")
	ctx := t.Context()
	for _, name := range []string{"Shop", "shop"} {
		// AllocsPerRun also counts the allocations of the server's goroutines, which are still
		// starting the database. With this many runs, they round to zero.
		if n := testing.AllocsPerRun(100_000, func() { _, _ = s.Database(ctx, name) }); n != 0 {
			t.Errorf("Database(%q) allocates %v times, want 0", name, n)
		}
	}
}

func TestDirName_EscapesUnsafeCharacters(t *testing.T) {
	t.Parallel()
	wantDirName := func(name, want string) {
		t.Helper()
		if got := replica.DirName(name); got != want {
			t.Errorf("DirName(%q) = %q, want %q", name, got, want)
		}
	}
	wantDirName("Shop", "shop")
	wantDirName("a-b_c.9", "a-b_c.9")
	wantDirName(".", "%2e")
	wantDirName("..", "%2e.") // cannot refer to the parent directory
	wantDirName("../etc/passwd", "%2e.%2fetc%2fpasswd")
	wantDirName(`a\b:c`, "a%5cb%3ac")
	wantDirName("a%2fb", "a%252fb") // a name that looks escaped is escaped again
	wantDirName("a~b", "a%7eb")     // an unescaped "~" is reserved for names that were shortened
	wantDirName("a b", "a%20b")
	wantDirName("ä", "%c3%a4")
	wantDirName("a\x00b", "a%00b")
	long1, long2 := replica.DirName(strings.Repeat("ä", 127)+"a"), replica.DirName(strings.Repeat("ä", 127)+"b")
	if long1 == long2 || len(long1) > 255 || len(long2) > 255 {
		t.Errorf("long names give %q and %q, want distinct names of at most 255 bytes", long1, long2)
	}
	if strings.ContainsAny(long1, "/\\.") {
		t.Errorf("long name %q contains a separator or a dot", long1)
	}
}

func FuzzDirName(f *testing.F) {
	for _, seed := range []string{"Shop", "..", "a/b", "ä", strings.Repeat("x", 300)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, name string) {
		dir := replica.DirName(name)
		if len(dir) > 255 || strings.ContainsAny(dir, "/\\:\x00") || strings.HasPrefix(dir, ".") || dir != strings.ToLower(dir) {
			t.Fatalf("DirName(%q) = %q, want a safe lower-case name of at most 255 bytes", name, dir)
		}
	})
}

// BenchmarkDatabase measures how long Server.Database takes to find an open database.
func BenchmarkDatabase(b *testing.B) {
	s := mustOpen(b, testOptions(memfs.New(memfs.WithoutCrashTracking())))
	mustCreate(b, s, "Shop")
	ctx := b.Context()
	b.ReportAllocs()
	for b.Loop() {
		if _, err := s.Database(ctx, "Shop"); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkOpen measures a restart on an existing data directory. Open does not wait until the
// databases are open.
func BenchmarkOpen(b *testing.B) {
	for _, databases := range []int{0, 100} {
		b.Run(fmt.Sprint("databases=", databases), func(b *testing.B) {
			dir := b.TempDir()
			s, err := server.Open(testOptions(vfs.OS(), "--DataDir="+dir))
			if err != nil {
				b.Fatal(err)
			}
			for i := range databases {
				mustCreate(b, s, fmt.Sprint("db", i))
			}
			mustClose(b, s)
			for b.Loop() {
				s, err := server.Open(testOptions(vfs.OS(), "--DataDir="+dir))
				if err != nil {
					b.Fatal(err)
				}
				b.StopTimer()
				mustClose(b, s)
				b.StartTimer()
			}
		})
	}
}

// BenchmarkOpen_Empty measures the first start, on an empty directory.
func BenchmarkOpen_Empty(b *testing.B) {
	for b.Loop() {
		s, err := server.Open(testOptions(vfs.OS(), "--DataDir="+b.TempDir()))
		if err != nil {
			b.Fatal(err)
		}
		b.StopTimer()
		mustClose(b, s)
		b.StartTimer()
	}
}

// The error for a damaged journal names the setting with which the database can be opened anyway.
// The test damages the journal by removing its files.
func TestDatabase_SuggestsSettingForDamagedJournal(t *testing.T) {
	t.Parallel()
	const setting = "Storage.Dangerous.IgnoreInvalidJournalErrors"
	fs := memfs.New()
	s := mustOpen(t, testOptions(fs))
	mustCreate(t, s, "bad")
	mustClose(t, s)
	for _, name := range fs.Files() {
		if strings.Contains(name, "Databases/bad/journals/0") {
			if err := fs.Remove(name); err != nil {
				t.Fatal(err)
			}
		}
	}
	s = mustOpen(t, testOptions(fs))
	_, err := s.Database(t.Context(), "bad")
	if _, ok := errors.AsType[*replica.LoadError](err); !ok || !strings.Contains(err.Error(), setting) {
		t.Errorf("%v: want a *replica.LoadError that names %s", err, setting)
	}
	mustClose(t, s)
	mustDatabase(t, mustOpen(t, testOptions(fs, "--"+setting+"=true")), "bad")
}
