package backup_test

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
)

// wantRestoreFails checks that a restore is rejected or fails, that its error contains all parts,
// and that it leaves nothing behind.
func (n *testNode) wantRestoreFails(name, folder string, extra object, parts ...string) {
	n.t.Helper()
	status, response, err := n.request("POST", restoreRoute, restoreRequest(name, folder, extra))
	if must(n.t, err); status == http.StatusAccepted {
		state := n.awaitOperation("", response)
		if response = string(state.Result); state.Status != "Faulted" {
			n.t.Fatalf("the restore is %s, want it to fail with %q: %s", state.Status, parts, response)
		}
	}
	wantContains(n.t, response, parts...)
	n.wantNoTrace(name)
}

func TestRestore_FailsWithTheNameOfADamagedFile(t *testing.T) {
	for _, backupType := range backupTypes {
		t.Run(backupType, func(t *testing.T) {
			t.Parallel()
			n := startNode(t)
			s := newShop(n, "Shop", t.TempDir(), backupType, nil, object{"SnapshotSettings": object{"ExcludeIndexes": true}})
			s.backUpChain()
			for _, name := range listFiles(t, s.folder) {
				if !needsFile(t, n, s.folder, name) {
					continue
				}
				intact, err := os.ReadFile(name)
				must(t, err)
				flipped := append([]byte(nil), intact...)
				flipped[len(intact)/2] ^= 4
				for _, damaged := range [][]byte{flipped, intact[:len(intact)-1], intact[:len(intact)/2]} {
					must(t, os.WriteFile(name, damaged, 0o600))
					n.wantRestoreFails("Copy", s.folder, nil, filepath.Base(name))
				}
				must(t, os.WriteFile(name, intact, 0o600))
			}
			n.restore("Copy", s.folder, nil)
			backuptest.Equal(t, n.contents("Copy"), n.contents("Shop"))
		})
	}
}

// needsFile reports whether a restore to the latest point reads the named file.
func needsFile(t *testing.T, n *testNode, folder, name string) bool {
	t.Helper()
	source, err := n.Server.Backups().Open(t.Context(), restore.Source{BackupLocation: folder})
	must(t, err)
	defer source.Close()
	restorePlan, err := source.Find()
	must(t, err)
	objects := restorePlan.Objects()
	for _, link := range restorePlan.Backups {
		objects = append(objects, link.File)
	}
	return slices.ContainsFunc(objects, func(o archive.Object) bool { return filepath.Join(folder, o.Name) == name })
}

func TestRestore_RebuildsADamagedIndex(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	s := newShop(n, "Shop", t.TempDir(), "Snapshot", nil, nil)
	want := backuptest.IndexDigest(t, n.db("Shop"))
	s.backUp(true)
	source, err := n.Server.Backups().Open(t.Context(), restore.Source{BackupLocation: s.folder})
	must(t, err)
	defer source.Close()
	part := source.Catalog.Backups[0].Indexes[0].Parts[0]
	must(t, os.WriteFile(filepath.Join(s.folder, part.Name), make([]byte, part.Size), 0o600))
	wantContains(t, strings.Join(n.restore("Copy", s.folder, nil).Notes, " "), "rebuilt", part.Name)
	backuptest.Equal(t, backuptest.IndexDigest(t, n.db("Copy")), want)
	if log := n.log(); strings.Contains(log, "index belongs to other data") {
		t.Errorf("the restore also discarded the undamaged index:\n%s", log)
	}
}

// Each call of wantRejected changes some properties of a valid request (nil removes a property),
// and gives the expected status and parts of the error. The last restore shows that a request in
// the form that the official clients send is accepted.
func TestRestore_ValidatesBeforeWriting(t *testing.T) {
	t.Parallel()
	root, key := t.TempDir(), testKey(1)
	n := startNode(t, "--Backup.LocalRootPath="+root)
	n.mustRequest("POST", "/admin/secrets?name=Shop", key)
	newShop(n, "Shop", "shop", "Snapshot", object{"Encrypted": true}, nil).backUp(true)
	n.createDatabase("Kept", 1, nil)
	n.mustRequest("DELETE", "/admin/databases", object{"DatabaseNames": []string{"Kept"}, "HardDelete": false})
	wantRejected := func(n *testNode, status int, extra object, parts ...string) {
		t.Helper()
		request := mergeInto(restoreRequest("Copy", "shop", object{"BackupEncryptionSettings": object{"Key": key}}), extra)
		n.wantRefused(status, "POST", restoreRoute, request, parts...)
		n.wantNoTrace("Copy")
	}
	wantRejected(n, http.StatusConflict, object{"DatabaseName": "shop"}, "already exists")
	wantRejected(n, http.StatusBadRequest, object{"DatabaseName": "Kept"}, "files of a deleted database")
	wantRejected(n, http.StatusBadRequest, object{"DatabaseName": nil}, "DatabaseName is missing")
	wantRejected(n, http.StatusBadRequest, object{"BackupEncryptionSettings": nil}, "no key was given")
	wantRejected(n, http.StatusBadRequest, object{"BackupEncryptionSettings": object{"Key": testKey(2)}}, "wrong key")
	wantRejected(n, http.StatusBadRequest, object{"EncryptionKey": "short"}, "EncryptionKey must be 32 bytes")
	wantRejected(n, http.StatusBadRequest, object{"EncryptionKey": key, "Encrypted": false}, "key of the new database")
	wantRejected(n, http.StatusBadRequest, object{"BackupLocation": "../" + filepath.Base(n.dir)}, "outside Backup.LocalRootPath")
	wantRejected(n, http.StatusNotFound, object{"BackupLocation": "empty"}, "has no backups")
	wantRejected(n, http.StatusBadRequest, object{"ReplicationFactor": 2}, "number of nodes")
	wantRejected(n, http.StatusBadRequest, object{"DataDirectory": "/elsewhere"}, "DataDirectory is not supported")
	wantRejected(n, http.StatusBadRequest, object{"ShardRestoreSettings": object{}}, "ShardRestoreSettings", "not supported")
	wantRejected(n, http.StatusBadRequest, object{"PointInTim": "2030-01-01T00:00:00Z"}, "PointInTim", "spelling")
	wantRejected(n, http.StatusBadRequest, object{"Transaction": "7"}, "property Transaction is string, expected an integer")
	wantRejected(n, http.StatusBadRequest, object{"Type": "GoogleCloud"}, "not supported")
	if !n.listRestorePoints(object{"BackupLocation": "shop"}).NeedsKey {
		t.Error("the list of restore points has NeedsKey = false, want true")
	}
	strict := startNode(t, "--Backup.LocalRootPath="+root, "--Security.UnsecuredEncryption.Allowed=false")
	wantRejected(strict, http.StatusBadRequest, nil, "unless Encrypted is false")
	small := startNodeOn(t, smallDisk{vfs.OS()}, t.TempDir(), "--Backup.LocalRootPath="+root)
	wantRejected(small, http.StatusInternalServerError, nil, "DiskFullException", "are free")
	n.restore("Official", "shop", object{
		"EncryptionKey": key, "BackupEncryptionSettings": object{"EncryptionMode": "UseDatabaseKey"}, "ShardRestoreSettings": nil,
	})
}

// smallDisk is a file system that reports only 1 MiB of free space.
type smallDisk struct{ vfs.FS }

func (smallDisk) FreeBytes(string) (int64, bool) { return 1 << 20, true }

// gatedDisk lets a test pause a restore into the database Copy. It blocks every Open of that
// database's data file until the test closes proceed, and sends on reached when an Open is blocked.
type gatedDisk struct {
	vfs.FS
	reached, proceed chan struct{}
}

func (d gatedDisk) Open(name string, mode vfs.Mode) (vfs.File, error) {
	if strings.Contains(name, "/Databases/copy/data") { // does not match the data file of a restore drill
		select {
		case d.reached <- struct{}{}:
			<-d.proceed
		case <-d.proceed:
		}
	}
	return d.FS.Open(name, mode)
}

func TestRestore_LeavesNothingWhenCanceledOrDeleted(t *testing.T) {
	for _, backupType := range backupTypes {
		for _, action := range []string{"cancel", "delete"} {
			t.Run(backupType+"/"+action, func(t *testing.T) {
				t.Parallel()
				disk := gatedDisk{vfs.OS(), make(chan struct{}), make(chan struct{})}
				n, proceed := startNodeOn(t, disk, t.TempDir()), sync.OnceFunc(func() { close(disk.proceed) })
				defer proceed()
				s := newShop(n, "Shop", t.TempDir(), backupType, nil, nil)
				s.backUp(true)
				started := n.mustRequest("POST", restoreRoute, restoreRequest("Copy", s.folder, nil))
				id := decode[struct{ OperationID int64 }](t, started).OperationID
				<-disk.reached
				wantContains(t, n.mustRequest("GET", "/admin/databases?name=Copy", nil), `"DatabaseState":"RestoreInProgress"`)
				wantContains(t, n.mustRequest("GET", fmt.Sprint("/operations/state?id=", id), nil), `"Stage":"Copying"`)
				n.wantRefused(http.StatusServiceUnavailable, "GET", "/databases/Copy/docs?startsWith=word", nil, "is being restored")
				n.wantRefused(http.StatusServiceUnavailable, "PUT", "/databases/Copy/cmpxchg?key=a&index=0", object{"Object": 1}, "is being restored")
				n.wantRefused(http.StatusConflict, "POST", restoreRoute, restoreRequest("Copy", s.folder, nil))
				wantContains(t, string(n.awaitOperation("", n.mustRequest("POST", "/admin/compact", object{"DatabaseName": "Copy", "Documents": true})).Result),
					"is being restored")
				if action == "cancel" {
					n.mustRequest("POST", fmt.Sprint("/admin/operations/kill?id=", id), nil)
				} else {
					n.mustRequest("DELETE", "/admin/databases", object{"DatabaseNames": []string{"Copy"}, "HardDelete": false, "TimeToWaitForConfirmation": 1})
				}
				proceed()
				if state := n.awaitOperation("", started); state.Status == "Completed" || action == "cancel" && state.Status != "Canceled" {
					t.Errorf("the interrupted restore is %s, want Canceled (or Faulted after a delete): %s", state.Status, state.Result)
				}
				n.wantNoTrace("Copy")
				n.restore("Copy", s.folder, nil)
				backuptest.Equal(t, n.contents("Copy"), n.contents("Shop"))
			})
		}
	}
}

// The test simulates power cuts at points spread over one restore; ROOKERY_RESTORE_CUTS=100000
// covers every file operation. After each cut and a restart, the database is either complete, or
// deleted with all its files, so that its name is free again. After a cut that follows the last
// operation, it must be complete. The case "converted" restores an unencrypted snapshot as an
// encrypted database.
func TestRestore_PowerCuts(t *testing.T) {
	seed := uint64(intFromEnv("SEED", int(time.Now().UnixNano()%1e9)))
	for name, tt := range map[string]struct {
		backupType string
		extra      object
	}{"snapshot": {"Snapshot", nil}, "converted": {"Snapshot", object{"Encrypted": true}}, "logical": {"Backup", nil}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			t.Logf("SEED=%d", seed)
			disk, rng := memfs.New(memfs.Record()), rand.New(rand.NewPCG(seed, 0))
			n := startNodeOn(t, disk, "/data")
			s := newShop(n, "Shop", "/backups", tt.backupType, nil, nil)
			s.backUpChain()
			want := n.contents("Shop")
			n.mustRequest("DELETE", "/admin/databases", object{"DatabaseNames": []string{"Shop"}, "HardDelete": true})
			firstOp := disk.OpCount()
			n.restore("Copy", "/backups", tt.extra)
			lastOp := disk.OpCount()
			n.kill()
			step, completeCount := max(1, (lastOp-firstOp)/intFromEnv("ROOKERY_RESTORE_CUTS", 24)), 0
			crashPoints := []int{lastOp}
			for op := firstOp + rng.IntN(step); op < lastOp; op += step {
				crashPoints = append(crashPoints, op)
			}
			for _, op := range crashPoints {
				modes := memfs.CrashModes()
				crashed := disk.CrashAt(op, modes[rng.IntN(len(modes))], rng.Uint64())
				restarted, finished := startNodeOn(t, crashed, "/data"), false
				await(t, fmt.Sprintf("the restore that was cut at operation %d is complete or deleted", op), func() bool {
					state := restarted.Server.Cluster().State()
					d, exists := state.Database("Copy")
					_, nameTaken := state.DatabaseID("Copy")
					finished = exists && !d.IsRestoring()
					return finished || !nameTaken
				})
				if _, err := crashed.Stat(server.DatabaseDir("/data", "Copy")); !finished && (op == lastOp || !errors.Is(err, fs.ErrNotExist)) {
					t.Fatalf("cut at operation %d of %d: the database was deleted, and Stat of its directory returns %v; want no directory, and a complete database after the last operation", op, lastOp, err)
				}
				if finished {
					completeCount++
					backuptest.Equal(t, restarted.contents("Copy"), want)
				}
				restarted.kill()
			}
			t.Logf("%d cuts in %d operations; %d of them left a complete database", len(crashPoints), lastOp-firstOp, completeCount)
		})
	}
}
