package server_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
	"github.com/rookerydb/rookery/internal/tasks/replication"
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

func TestServer_ReplicaThatAwaitsRefillMakesNoBackup(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		nodes := startThreeNodes(t)
		c := nodes[2]
		if _, err := c.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "db", ReplicationFactor: 3}); err != nil {
			t.Fatal(err)
		}
		var def backupdef.Definition
		if err := json.Unmarshal([]byte(`{"BackupType":"Backup","LocalSettings":{"FolderPath":"/backups"}}`), &def); err != nil {
			t.Fatal(err)
		}
		wantBackup := func(want string) {
			t.Helper()
			id, err := c.Backups().StartOneTimeBackup(t.Context(), "db", def, true, 0)
			if err != nil {
				t.Fatal(err)
			}
			advanceSeconds(2)
			status, err := c.Operations().Status("db", id)
			if got := fmt.Sprint(status.State, status.Err); err != nil || !strings.Contains(got, want) {
				t.Fatalf("backup = %s, %v; want %q", got, err, want)
			}
		}
		advanceSeconds(2)
		c.stop()
		if err := c.disk.RemoveAll("data/Databases"); err != nil {
			t.Fatal(err)
		}
		c.network.Cut("c")
		for range 2 { // The second start finds files, but they are still incomplete.
			c.restart()
			advanceSeconds(5)
			wantBackup("has not been refilled")
		}
		c.network.Heal("c")
		advanceSeconds(10)
		wantBackup("Completed")
		if pathExists(t, c.disk, "data/Databases/db/refill") {
			t.Error("the marker of the refill still exists")
		}
	})
}

// Both replicas lose their files, and each starts while it cannot reach the other.
func TestServer_EmptyReplicasDoNotRefillEachOther(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const dir = "data/Databases/db"
		nodes := startThreeNodes(t)
		a, b := nodes[0], nodes[1]
		settle := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
			advanceSeconds(10)
		}
		wantPending := func(want bool) {
			t.Helper()
			for _, n := range nodes {
				if got := pathExists(t, n.disk, dir+"/refill"); got != want {
					t.Errorf("node %s awaits a refill = %v, want %v", n.host, got, want)
				}
			}
		}
		_, err := a.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "db", Record: []byte(`{"Topology":{"Members":["A","B"]}}`)})
		settle(err)
		settle(saveX(t, a.Server, "", `{}`))

		a.network.Cut("b")
		for _, n := range nodes[:2] {
			n.stop()
			settle(n.disk.Rename(dir, "data/lost"))
			n.restart()
			settle(nil)
		}
		a.network.Heal("b")
		settle(nil)
		_, err = a.Cluster().Propose(t.Context(), cluster.Proposal{Command: state.AddReplica{Name: "db", Tag: "C"}})
		settle(err)
		settle(putOrdinary(t.Context(), mustDatabase(t, a.Server, "db"), "new", `{}`))
		wantPending(true)

		b.stop()
		settle(errors.Join(b.disk.RemoveAll(dir), b.disk.Rename("data/lost", dir)))
		b.restart()
		settle(nil)
		wantPending(false)
		for _, n := range nodes {
			if stats, err := mustDatabase(t, n.Server, "db").Stats(); err != nil || stats.Documents.Documents != 2 {
				t.Errorf("node %s has %d documents, error %v; want 2", n.host, stats.Documents.Documents, err)
			}
		}
	})
}

// A replica that is deleted hands its changes over. That completes a refill only if it was a member.
func TestServer_LeavingReplicaRefillsOnlyIfItWasMember(t *testing.T) {
	t.Parallel()
	for _, wasMember := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			const marker = "data/Databases/db/refill"
			nodes := startThreeNodes(t)
			a, b := nodes[0], nodes[1]
			settle := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
				advanceSeconds(5)
			}
			propose := func(command state.Command) {
				t.Helper()
				_, err := b.Cluster().Propose(t.Context(), cluster.Proposal{Command: command})
				settle(err)
			}
			_, err := a.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "db", Record: []byte(`{"Topology":{"Members":["A"]}}`)})
			settle(err)
			propose(state.SuspendObserver{Suspended: true})
			propose(state.AddReplica{Name: "db", Tag: "C"})
			settle(putOrdinary(t.Context(), mustDatabase(t, a.Server, "db"), "x", `{}`))
			if wasMember {
				propose(state.PromoteReplica{Name: "db", Tag: "C"})
			}
			a.stop()
			settle(vfs.WriteFileDurable(a.disk, marker, nil))
			propose(state.DeleteDatabases{Names: []string{"db"}, FromNodes: []string{"C"}})
			a.restart()
			advanceSeconds(20)
			if isRefilled := !pathExists(t, a.disk, marker); isRefilled != wasMember {
				t.Errorf("refilled = %v, want %v", isRefilled, wasMember)
			}
		})
	}
}

func TestRefill_WritesMarkerAgainAfterFailure(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	failing := errorfs.New(disk)
	var refill replica.Refill
	if err := refill.Load(failing, "db"); err != nil {
		t.Fatal(err)
	}
	failing.Fail(errorfs.Nth(1, errors.New("disk full"), errorfs.MutatingKinds()...))
	if err := refill.Update(replication.AwaitsRefill, true); err == nil {
		t.Fatal("Update succeeded on a full disk")
	}
	if err := refill.Update(replication.AwaitsRefill, true); err != nil || !pathExists(t, disk, "db/refill") {
		t.Errorf("second Update = %v, want no error and a marker", err)
	}
}
