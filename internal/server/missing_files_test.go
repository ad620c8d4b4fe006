package server_test

import (
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/replica"
)

func TestServer_OnlyReplicaWithMissingFilesDoesNotLoad(t *testing.T) {
	t.Parallel()
	const dir, idFile = "data/Databases/a", "data/Replicas/a.id"
	disk := memfs.New(memfs.WithoutCrashTracking())
	s := mustOpen(t, testOptions(disk))
	mustCreate(t, s, "a")
	restartAfter := func(change func() error) {
		t.Helper()
		mustClose(t, s)
		if err := change(); err != nil {
			t.Fatal(err)
		}
		s = mustOpen(t, testOptions(disk))
	}
	wantMissing := func() {
		t.Helper()
		_, err := s.Compact(t.Context(), "a", func(database.CompactionProgress) {})
		wantError[*replica.FilesMissingError](t, err, fault.NotFound)
		_, err = s.Database(t.Context(), "a")
		wantError[*replica.FilesMissingError](t, err, fault.Unavailable)
		if got := formatStatuses(s); got != "a!" || pathExists(t, disk, dir+"/data") {
			t.Fatalf("status = %q, want a! and no new data file", got)
		}
	}

	// A directory of an earlier release has no ID file, and gets one.
	restartAfter(func() error { return disk.RemoveAll("data/Replicas") })
	mustDatabase(t, s, "a")

	restartAfter(func() error { return disk.Rename(dir, "data/elsewhere") })
	wantMissing()
	restartAfter(func() error { return disk.MkdirAll(dir + "/lost+found") })
	wantMissing()
	restartAfter(func() error { return errors.Join(disk.RemoveAll(dir), disk.Rename("data/elsewhere", dir)) })
	mustDatabase(t, s, "a")

	// A crash before the directory is created leaves no ID file, or the file of an earlier database.
	restartAfter(func() error { return errors.Join(disk.RemoveAll(dir), disk.Remove(idFile)) })
	mustDatabase(t, s, "a")
	restartAfter(func() error {
		return errors.Join(disk.RemoveAll(dir), vfs.WriteFileDurable(disk, idFile, []byte("earlier")))
	})
	mustDatabase(t, s, "a")

	restartAfter(func() error { return disk.RemoveAll("data/Databases") })
	wantMissing()
	_, _, err := s.DeleteDatabases(t.Context(), "", state.DeleteDatabases{Names: []string{"a"}, HardDelete: true}, 0)
	if err != nil || pathExists(t, disk, idFile) {
		t.Fatalf("DeleteDatabases() = %v, want no error and no ID file", err)
	}
	mustCreate(t, s, "a")
}
