package server_test

import (
	"errors"
	"io/fs"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
)

var errDisk = errors.New("injected disk error")

// failWhile returns a rule that fails operations of the given kinds on paths that contain pathPart,
// as long as failing is true.
func failWhile(failing *atomic.Bool, pathPart string, kinds ...errorfs.Kind) errorfs.Rule {
	return func(op errorfs.Op) error {
		if failing.Load() && op.HasKind(kinds...) && strings.Contains(op.Name, pathPart) {
			return errDisk
		}
		return nil
	}
}

func TestServer_RetriesFailedEraseAtNextStart(t *testing.T) {
	t.Parallel()
	for _, kind := range []errorfs.Kind{errorfs.RemoveAll, errorfs.SyncDir} {
		disk := errorfs.New(memfs.New())
		var failing atomic.Bool
		s := mustOpen(t, testOptions(disk))
		mustCreate(t, s, "a")
		disk.Fail(failWhile(&failing, "Databases", kind))
		failing.Store(true)
		_, pending, err := s.DeleteDatabases(t.Context(), "", state.DeleteDatabases{Names: []string{"a"}, HardDelete: true}, 0)
		wantError[*server.DatabaseEraseError](t, err, fault.Unavailable)
		if len(pending) != 1 || pending[0] != "A" || !errors.Is(err, errDisk) {
			t.Errorf("%v: DeleteDatabases() = pending %v, %v; want [A] and the injected error", kind, pending, err)
		}
		_, err = s.Database(t.Context(), "a")
		wantError[*server.DatabaseEraseError](t, err, fault.Unavailable)
		failing.Store(false)
		mustClose(t, s)
		s = mustOpen(t, testOptions(disk))
		waitAllDeleted(t, s)
		if pathExists(t, disk, "data/Databases/a") {
			t.Errorf("%v: the database directory still exists after the restart", kind)
		}
		mustClose(t, s)
	}
}

func TestOpen_ReportsDiskErrors(t *testing.T) {
	t.Parallel()
	for _, kind := range []errorfs.Kind{errorfs.MkdirAll, errorfs.Lock, errorfs.WriteAt} {
		disk := errorfs.New(memfs.New())
		disk.Fail(errorfs.From(0, errDisk, kind))
		s, err := server.Open(testOptions(disk))
		if err == nil || !errors.Is(err, errDisk) {
			t.Errorf("%v: err = %v, want one that wraps the injected error", kind, err)
		}
		if s != nil {
			t.Errorf("%v: Open returned a server along with the error", kind)
		}
		disk.Fail(nil)
		mustOpen(t, testOptions(disk)) // the failed Open has released its locks
	}
}

// After the Raft log has failed, no more commands are committed, but open databases keep working.
func TestServer_FailedRaftLogDoesNotAffectOpenDatabases(t *testing.T) {
	t.Parallel()
	disk := errorfs.New(memfs.New())
	var failing atomic.Bool
	s, err := server.Open(testOptions(disk))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }() // Close returns the failure of the Raft log
	mustCreate(t, s, "a")
	disk.Fail(failWhile(&failing, "System", errorfs.WriteAt, errorfs.Sync))
	failing.Store(true)
	for range 2 { // the first call causes the failure, and the second finds the log failed
		_, err = s.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "b"})
		wantError[*cluster.FailedError](t, err, fault.Unavailable)
	}
	if !errors.Is(s.Cluster().LoopError(), errDisk) {
		t.Errorf("Cluster().Failed() = %v, want the injected error", s.Cluster().LoopError())
	}
	if db := mustDatabase(t, s, "a"); db.Failed() != nil {
		t.Errorf("Failed() of the open database = %v, want nil", db.Failed())
	}
	_, err = s.Database(t.Context(), "b")
	wantError[*state.DatabaseMissingError](t, err, fault.NotFound)
}

func TestOpen_FailsOnADamagedRaftLog(t *testing.T) {
	t.Parallel()
	disk := memfs.New(memfs.WithoutCrashTracking())
	s := mustOpen(t, testOptions(disk))
	mustCreate(t, s, "a")
	mustClose(t, s)
	for _, name := range disk.Files() {
		if strings.Contains(name, "/System/") {
			disk.Corrupt(name, func(b []byte) []byte { return make([]byte, len(b)) })
		}
	}
	_, err := server.Open(testOptions(disk))
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Open() = %v, want a corruption error: a server with a damaged log must not start a new one", err)
	}
}
