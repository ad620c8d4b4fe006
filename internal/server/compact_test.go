package server_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// putHiLo stores one document, the HiLo document Raven/Hilo/<idPrefix>, by allocating a range of
// IDs with that prefix.
func putHiLo(t *testing.T, db *database.DB, idPrefix string) {
	t.Helper()
	cmd := &database.NextHiLo{}
	cmd.In.Tag = idPrefix
	if err := db.Do(t.Context(), cmd); err != nil {
		t.Fatal(err)
	}
}

func countDocuments(t *testing.T, s *server.Server, name string) int64 {
	t.Helper()
	stats, err := mustDatabase(t, s, name).Stats()
	if err != nil {
		t.Fatal(err)
	}
	return stats.Documents.Documents
}

// pausedCompaction is a compaction that blocks at its first progress report until finish is called.
type pausedCompaction struct {
	paused, resume chan struct{}
	once           sync.Once
	err            error
	result         storage.CompactionResult
	ended          chan struct{}
}

// startCompaction starts to compact the named database, and returns when the compaction has paused
// or ended.
func startCompaction(ctx context.Context, s *server.Server, name string) *pausedCompaction {
	c := &pausedCompaction{paused: make(chan struct{}), resume: make(chan struct{}), ended: make(chan struct{})}
	go func() {
		defer close(c.ended)
		c.result, c.err = s.Compact(ctx, name, func(database.CompactionProgress) {
			c.once.Do(func() { close(c.paused); <-c.resume })
		})
	}()
	select {
	case <-c.paused:
	case <-c.ended:
	}
	return c
}

// finish resumes the compaction, waits for it, and returns its error.
func (c *pausedCompaction) finish() error {
	close(c.resume)
	<-c.ended
	return c.err
}

// The expected statuses in this file are in the notation of formatStatuses: + marks a loaded
// database, - a disabled one, and ! one that returns an error, as it does during a compaction.
func TestCompact_ClosesAndReopensOnlyItsDatabase(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New()))
	db, other := mustCreate(t, s, "Shop"), mustCreate(t, s, "Other")
	for i := range 100 {
		putHiLo(t, db, fmt.Sprint("users", i))
	}
	c := startCompaction(t.Context(), s, "SHOP")
	_, err := s.Database(t.Context(), "Shop")
	wantError[*replica.CompactingError](t, err, fault.Unavailable)
	_, err = s.Compact(t.Context(), "Shop", nil)
	wantError[*replica.CompactingError](t, err, fault.Unavailable)
	putHiLo(t, other, "users")
	mustCreate(t, s, "New")
	if got, want := formatStatuses(s), "New+ Other+ Shop!"; got != want {
		t.Errorf("status during the compaction = %s, want %s", got, want)
	}
	if err := c.finish(); err != nil {
		t.Fatal(err)
	}
	if c.result.BytesAfter == 0 || c.result.BytesAfter >= c.result.BytesBefore {
		t.Errorf("Compact() = %+v, want smaller but non-empty files", c.result)
	}
	if n := countDocuments(t, s, "Shop"); n != 100 {
		t.Errorf("got %d documents after the compaction, want all that were written", n)
	}
	putHiLo(t, mustDatabase(t, s, "Shop"), "users")
	if got, want := formatStatuses(s), "New+ Other+ Shop+"; got != want {
		t.Errorf("status after the compaction = %s, want %s", got, want)
	}
}

func TestCompact_ReopensDatabaseAfterCancel(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New()))
	putHiLo(t, mustCreate(t, s, "Shop"), "users")
	ctx, cancel := context.WithCancel(t.Context())
	c := startCompaction(ctx, s, "Shop")
	cancel()
	if err := c.finish(); !errors.Is(err, context.Canceled) {
		t.Errorf("Compact() = %v, want context.Canceled", err)
	}
	if n := countDocuments(t, s, "Shop"); n != 1 {
		t.Errorf("got %d documents after the compaction, want all that were written", n)
	}
}

// Deleting or disabling the database, or closing the server, cancels a compaction instead of
// waiting for it.
func TestCompact_IsCanceledByDeleteDisableOrClose(t *testing.T) {
	t.Parallel()
	checkCanceledBy := func(name string, interrupt func(s *server.Server) error, wantStatus string) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			s := mustOpen(t, testOptions(memfs.New()))
			mustCreate(t, s, "Shop")
			c := startCompaction(t.Context(), s, "Shop")
			interrupted := make(chan error, 1)
			go func() { interrupted <- interrupt(s) }()
			synctest.Wait() // until the interruption waits for the paused compaction
			if err := c.finish(); !errors.Is(err, context.Canceled) {
				t.Errorf("%s: Compact() = %v, want context.Canceled", name, err)
			}
			if err := <-interrupted; err != nil {
				t.Errorf("%s: %v", name, err)
			}
			synctest.Wait()
			if got := formatStatuses(s); got != wantStatus {
				t.Errorf("%s: statuses of the databases = %q, want %q", name, got, wantStatus)
			}
		})
	}
	checkCanceledBy("deleted", func(s *server.Server) error {
		_, _, err := s.DeleteDatabases(context.Background(), "", state.DeleteDatabases{Names: []string{"Shop"}, HardDelete: true}, 0)
		return err
	}, "")
	checkCanceledBy("disabled", func(s *server.Server) error {
		_, err := s.SetDisabled(context.Background(), "", state.SetDisabled{Names: []string{"Shop"}, Disabled: true})
		return err
	}, "Shop-")
	checkCanceledBy("closed", func(s *server.Server) error { return s.Close() }, "")
}

// A disabled database can be compacted, and stays disabled.
func TestCompact_LeavesDisabledDatabaseDisabled(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New()))
	putHiLo(t, mustCreate(t, s, "Shop"), "users")
	if _, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{"Shop"}, Disabled: true}); err != nil {
		t.Fatal(err)
	}
	if err := startCompaction(t.Context(), s, "Shop").finish(); err != nil {
		t.Fatal(err)
	}
	_, err := s.Database(t.Context(), "Shop")
	wantError[*replica.DisabledError](t, err, fault.Unavailable)
}

// A compaction waits for open read transactions.
func TestCompact_WaitsForTheLastReader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := mustOpen(t, testOptions(memfs.New()))
		db := mustCreate(t, s, "Shop")
		reading, finish, ended := make(chan struct{}), make(chan struct{}), make(chan error, 1)
		go func() {
			ended <- db.View(func(*storage.ReadTx) error {
				close(reading)
				<-finish
				return nil
			})
		}()
		<-reading
		compacted := make(chan error, 1)
		go func() {
			_, err := s.Compact(t.Context(), "Shop", nil)
			compacted <- err
		}()
		synctest.Wait()
		if len(compacted) > 0 {
			t.Error("Compact returned while a reader was still open")
		}
		close(finish)
		if err := errors.Join(<-ended, <-compacted); err != nil {
			t.Error(err)
		}
	})
}

func TestCompact_RejectsInvalidRequests(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New()))
	_, err := s.Compact(t.Context(), "None", nil)
	wantError[*state.DatabaseMissingError](t, err, fault.NotFound)
	mustClose(t, s)
	_, err = s.Compact(t.Context(), "None", nil)
	wantError[*replica.ServerClosedError](t, err, fault.Unavailable)
	inMemory := mustOpen(t, testOptions(nil, "--RunInMemory=true"))
	mustCreate(t, inMemory, "Shop")
	_, err = inMemory.Compact(t.Context(), "Shop", nil)
	wantError[*server.InMemoryError](t, err, fault.Invalid)
}

// An encrypted database is compacted and reopened with its key, and its files contain no plaintext
// afterwards.
func TestCompact_KeepsDatabaseEncrypted(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	s := mustOpen(t, testOptions(disk, "--Security.UnsecuredEncryption.Allowed=true"))
	_, err := s.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "Shop", Record: []byte(`{"Encrypted":true}`)})
	if err != nil {
		t.Fatal(err)
	}
	const plaintext = "onlyinclear"
	putHiLo(t, mustDatabase(t, s, "Shop"), plaintext)
	if _, err := s.Compact(t.Context(), "Shop", nil); err != nil {
		t.Fatal(err)
	}
	if n := countDocuments(t, s, "Shop"); n != 1 {
		t.Errorf("got %d documents after the compaction, want all that were written", n)
	}
	for _, name := range disk.Files() {
		content, err := vfs.ReadFile(disk, name)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(strings.ToLower(string(content)), plaintext) {
			t.Errorf("%s contains plaintext", name)
		}
	}
}
