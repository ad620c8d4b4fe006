package backup_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

const (
	restoreRoute = "/admin/restore/database"
	// plaintextMarker is stored uncompressed in a document of every shop, so that tests can search
	// files for it.
	plaintextMarker = "Qz7pVx19LmTa4kEw"
)

// backupTypes lists the values of BackupType: "Snapshot" copies the database's pages, and "Backup"
// is a logical backup, which is a dump.
var backupTypes = []string{"Snapshot", "Backup"}

// testKey returns a base64-encoded encryption key made of 32 copies of b.
func testKey(b byte) string { return base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{b}, 32)) }

// shop is a test database with every kind of content, and a backup task that writes to folder. The
// task is scheduled only for February 29, so in practice it runs only when a test calls backUp.
type shop struct {
	*testNode
	name, folder string
	task         uint64
	rng          *rand.Rand
}

// newShop creates a shop whose task takes backups of the given type (see backupTypes). record and
// definition hold additional properties for the database record and the backup task, and may be
// nil.
func newShop(n *testNode, name, folder, backupType string, record, definition object) *shop {
	n.t.Helper()
	s := &shop{testNode: n, name: name, folder: folder, rng: rand.New(rand.NewPCG(7, uint64(len(name))))}
	// Without a topology, a cluster would choose another node while n is slow to respond.
	onThisNode := object{"Topology": object{"Members": []string{n.Server.Cluster().Tag()}}}
	n.createDatabase(name, 1, mergeInto(mergeInto(decode[object](n.t, backuptest.Record), onThisNode), record))
	backuptest.Fill(n.t, n.db(name), s.rng)
	n.mustRequest("PUT", "/databases/"+name+"/docs?id=word", object{"Word": plaintextMarker})
	s.applyRandomChanges()
	s.task = decode[struct{ TaskID uint64 }](n.t, n.mustRequest("POST", "/databases/"+name+"/admin/periodic-backup", mergeInto(object{
		"Name": "nightly", "BackupType": backupType, "FullBackupFrequency": "0 0 29 2 *", "IncrementalBackupFrequency": "1 0 29 2 *", "SkipDrill": true,
		"LocalSettings": object{"FolderPath": folder},
	}, definition))).TaskID
	return s
}

// mergeInto copies the properties of extra into dst, and returns dst. A nil value removes the
// property.
func mergeInto(dst, extra object) object {
	for key, value := range extra {
		if dst[key] = value; value == nil {
			delete(dst, key)
		}
	}
	return dst
}

func (s *shop) applyRandomChanges() {
	s.t.Helper()
	backuptest.Change(s.t, s.db(s.name), s.rng, 30)
	backuptest.ChangeCluster(s.t, s.Server.Cluster(), s.name, s.rng, 5)
}

// backUp runs the shop's backup task, for a full or an incremental backup, and waits until it has
// completed.
func (s *shop) backUp(full bool) {
	s.t.Helper()
	s.awaitCompleted(s.name, s.mustRequest("POST", fmt.Sprintf("/databases/%s/admin/backup/database?taskId=%d&isFullBackup=%t", s.name, s.task, full), nil))
}

// backUpChain takes a full backup, changes the data, and takes an incremental backup.
func (s *shop) backUpChain() {
	s.t.Helper()
	s.backUp(true)
	s.applyRandomChanges()
	s.backUp(false)
}

// contents returns digests of a database's documents and of its data in the cluster state.
func (n *testNode) contents(name string) backuptest.Contents {
	n.t.Helper()
	all := backuptest.Digest(n.t, n.db(name))
	for key, value := range backuptest.ClusterDigest(n.t, n.Server.Cluster(), name) {
		all["cluster "+key] = value
	}
	return all
}

// wantNoTrace checks that the database name is free, and that none of its files remain.
func (n *testNode) wantNoTrace(name string) {
	n.t.Helper()
	if _, taken := n.Server.Cluster().State().DatabaseID(name); taken {
		n.t.Fatalf("database %q still exists", name)
	}
	if leftover := listFiles(n.t, server.DatabaseDir(n.dir, name)); len(leftover) > 0 {
		n.t.Fatalf("files are left: %v", leftover)
	}
}

func listFiles(t testing.TB, dir string) (names []string) {
	t.Helper()
	must(t, filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			names = append(names, name)
		}
		if os.IsNotExist(err) {
			return nil
		}
		return err
	}))
	return names
}

func hasPlaintextMarker(t testing.TB, dir string) bool {
	t.Helper()
	return slices.ContainsFunc(listFiles(t, dir), func(name string) bool {
		b, _ := os.ReadFile(name) // an open database may have removed the file meanwhile
		return bytes.Contains(b, []byte(plaintextMarker))
	})
}

// Each source combines an encrypted or plain database with an encrypted or plain backup. It is
// restored three times: with the encryption of the original (Same), unencrypted (Plain), and with a
// new key (Rekeyed).
func TestRestore_ConvertsEncryptionForEachBackupType(t *testing.T) {
	databaseKey, backupKey, newKey := testKey(1), testKey(2), testKey(3)
	sources := []struct {
		name      string
		encrypted bool
		settings  object // encryption settings of the backup
		key       string // key that a restore needs
	}{
		{"plain", false, nil, ""},
		{"plain-database-encrypted-backup", false, object{"EncryptionMode": "UseProvidedKey", "Key": backupKey}, backupKey},
		{"backup-with-database-key", true, nil, databaseKey},
		{"backup-with-other-key", true, object{"EncryptionMode": "UseProvidedKey", "Key": backupKey}, backupKey},
		{"encrypted-database-plain-backup", true, object{"EncryptionMode": "None"}, databaseKey},
	}
	for _, backupType := range backupTypes {
		for _, source := range sources {
			t.Run(backupType+"/"+source.name, func(t *testing.T) {
				t.Parallel()
				from, to, definition := startNode(t), startNode(t), object{}
				if source.encrypted {
					from.mustRequest("POST", "/admin/secrets?name=Shop", databaseKey)
				}
				if source.settings != nil {
					definition["BackupEncryptionSettings"] = source.settings
				}
				s := newShop(from, "Shop", t.TempDir(), backupType, object{"Encrypted": source.encrypted}, definition)
				s.backUpChain()
				want, wantIndexes := from.contents("Shop"), backuptest.IndexDigest(t, from.db("Shop"))
				encrypted := map[string]bool{"Same": source.encrypted, "Plain": false, "Rekeyed": true}
				for name, extra := range map[string]object{"Same": {}, "Plain": {"Encrypted": false}, "Rekeyed": {"EncryptionKey": newKey}} {
					extra["BackupEncryptionSettings"] = object{"Key": source.key}
					got := to.restore(name, s.folder, extra)
					if got.Encrypted != encrypted[name] || got.DatabaseID == from.db("Shop").GroupID() || got.SourceDatabase != "Shop" || got.Time.IsZero() {
						t.Errorf("restore %s returned %+v, want the requested encryption, a new database ID, the source Shop and a time", name, got)
					}
				}
				// The backup itself is not encrypted, but the pages in it are, so a wrong key is
				// detected only when they are decrypted.
				if backupType == "Snapshot" && source.name == "encrypted-database-plain-backup" {
					for _, encrypted := range []bool{true, false} {
						to.wantRestoreFails("Wrong", s.folder, object{"Encrypted": encrypted, "BackupEncryptionSettings": object{"Key": newKey}}, "wrong key")
					}
				}
				to.kill()
				to = startNodeOn(t, nil, to.dir)
				for name := range encrypted {
					backuptest.Equal(t, to.contents(name), want)
					backuptest.Equal(t, backuptest.IndexDigest(t, to.db(name)), wantIndexes)
					if plain := hasPlaintextMarker(t, server.DatabaseDir(to.dir, name)); plain == encrypted[name] {
						t.Errorf("%s: plaintext on disk = %t, want it only in unencrypted databases", name, plain)
					}
				}
			})
		}
	}
}

// restorePoints is part of the response of /admin/restore/points. Spans are the ranges of storage
// transactions to which a continuous backup can restore, and List contains the backups of all
// databases.
type restorePoints struct {
	NeedsKey  bool
	Databases []struct {
		Name    string
		Backups []struct{ Chain, FileName string }
		Spans   []struct{ To struct{ Transaction uint64 } }
	}
	List []struct{ Location, FileName string }
}

func (n *testNode) listRestorePoints(source object) restorePoints {
	n.t.Helper()
	return decode[restorePoints](n.t, n.mustRequest("POST", "/admin/restore/points", source))
}

// The folder has a full and an incremental backup of Shop, and a backup of Other. The cases select
// a backup of Shop by the database's name, by the folder of its chain, by the path of the full
// backup, by the name of the last file to restore, and by the backup task. Only the two that name
// the file of the full backup leave out the incremental one.
func TestRestore_FindsBackupByFolderFileOrTask(t *testing.T) {
	for _, backupType := range backupTypes {
		t.Run(backupType, func(t *testing.T) {
			t.Parallel()
			n := startNode(t)
			s := newShop(n, "Shop", t.TempDir(), backupType, nil, nil)
			s.backUp(true)
			first := n.contents("Shop")
			s.applyRandomChanges()
			s.backUp(false)
			second := n.contents("Shop")
			newShop(n, "Other", s.folder, backupType, nil, nil).backUp(true)

			if all := n.listRestorePoints(object{"BackupLocation": s.folder}); len(all.Databases) != 2 || len(all.List) != 3 {
				t.Fatalf("restore points = %+v, want 2 databases and 3 backups", all)
			}
			wantContains(t, n.mustRequest("POST", "/admin/restore/points?type=Local", object{"FolderPath": s.folder}), `"DatabaseName":"Other"`)
			n.wantRefused(http.StatusBadRequest, "POST", restoreRoute, restoreRequest("Copy", s.folder, nil), "several databases", "Shop", "Other")
			full := n.listRestorePoints(object{"BackupLocation": s.folder, "SourceDatabase": "shop"}).List[1]
			for i, tt := range []struct {
				location string
				extra    object
				want     backuptest.Contents
			}{
				{s.folder, object{"SourceDatabase": "shop"}, second},
				{full.Location, nil, second},
				{filepath.Join(full.Location, full.FileName), nil, first},
				{s.folder, object{"LastFileNameToRestore": full.FileName}, first},
				{"", object{"FromTask": object{"Database": "Shop", "TaskId": s.task}}, second},
			} {
				name := fmt.Sprint("Copy", i)
				n.restore(name, tt.location, tt.extra)
				backuptest.Equal(t, n.contents(name), tt.want)
			}
			n.restore("Bare", full.Location, object{"SkipIndexes": true})
			if all := n.db("Bare").Indexes().All(); len(all) > 0 {
				t.Errorf("%d indexes were restored despite SkipIndexes", len(all))
			}
		})
	}
}

// A continuous backup can be restored to a storage transaction, or to the time of its commit. A
// backup of the restored database starts a new timeline, which names that transaction as its
// parent. A transaction beyond the end of the backup is refused.
func TestRestore_ToATransactionOrATime(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	s := newShop(n, "Shop", t.TempDir(), "Snapshot", nil, object{"Continuous": true})
	isShippedUpTo := func(tx uint64) bool {
		all := n.listRestorePoints(object{"BackupLocation": s.folder}).Databases
		return len(all) > 0 && len(all[0].Spans) > 0 && all[0].Spans[0].To.Transaction >= tx
	}
	await(t, "the first snapshot exists", func() bool { return isShippedUpTo(1) })
	s.applyRandomChanges()
	n.mustRequest("PUT", "/databases/Shop/docs?id=last", object{})
	point, want := n.db("Shop").Env().LastCommit(), backuptest.ExactDigest(t, n.db("Shop"))
	s.applyRandomChanges()
	end := uint64(n.db("Shop").Env().LastCommit().Tx)
	await(t, "the backup has the journal up to the last commit", func() bool { return isShippedUpTo(end) })
	for name, at := range map[string]object{"ByTx": {"Transaction": point.Tx}, "ByTime": {"PointInTime": point.Time}} {
		got := n.restore(name, s.folder, at)
		if !got.Time.Equal(point.Time) || got.Transaction < uint64(point.Tx) || name == "ByTx" && got.Transaction != uint64(point.Tx) || got.Timeline == "" {
			t.Fatalf("%s: restore result = %+v, want a timeline, and the time and the transaction of the commit %+v (by time, a later transaction is allowed)", name, got, point)
		}
		// A restore by time may include a later commit with the same timestamp, whose contents
		// differ.
		if got.Transaction == uint64(point.Tx) {
			backuptest.Equal(t, backuptest.ExactDigest(t, n.db(name)), want)
		}
		wantContains(t, n.mustRequest("GET", "/admin/databases?name="+name, nil), `"DatabaseState":"Normal"`,
			fmt.Sprintf(`"Transaction":%d`, got.Transaction), got.Timeline)
	}
	n.mustRequest("POST", "/databases/ByTx/admin/periodic-backup", object{
		"Name": "next", "BackupType": "Snapshot", "Continuous": true, "LocalSettings": object{"FolderPath": s.folder},
	})
	await(t, "the timeline of the restored database names its parent", func() bool {
		parent := fmt.Sprintf(`"Transaction":%d}}`, point.Tx)
		_, afterParent, _ := strings.Cut(n.mustRequest("POST", "/admin/restore/points", object{"BackupLocation": s.folder, "SourceDatabase": "ByTx"}), `"Parent":{`)
		return strings.Contains(afterParent, parent)
	})
	n.wantRefused(http.StatusNotFound, "POST", restoreRoute,
		restoreRequest("Late", s.folder, object{"SourceDatabase": "Shop", "Transaction": end + 1000}),
		"nearest earlier restore point")
}

// A database is lost, restored under its name, and backed up to the same folder. A restore from
// that folder needs no SourceDatabase.
func TestRestore_FollowsADatabaseAcrossARestore(t *testing.T) {
	t.Parallel()
	n, folder := startNode(t), t.TempDir()
	awaitDatabases := func(count int) {
		t.Helper()
		await(t, "the snapshot exists", func() bool {
			return len(n.listRestorePoints(object{"BackupLocation": folder}).Databases) == count
		})
	}
	newShop(n, "Shop", folder, "Snapshot", nil, object{"Continuous": true})
	awaitDatabases(1)
	n.mustRequest("DELETE", "/admin/databases", object{"DatabaseNames": []string{"Shop"}, "HardDelete": true})
	original := n.restore("Shop", folder, object{"OrEarlier": true})
	n.mustRequest("PUT", "/databases/Shop/docs?id=after-restore", object{})
	n.mustRequest("POST", "/databases/Shop/admin/periodic-backup", object{
		"Name": "next", "BackupType": "Snapshot", "Continuous": true, "LocalSettings": object{"FolderPath": folder},
	})
	awaitDatabases(2)
	await(t, "the new timeline names its parent", func() bool {
		return strings.Contains(n.mustRequest("POST", "/admin/restore/points", object{"BackupLocation": folder}), `"Parent":{`)
	})

	n.restore("Newest", folder, nil)
	n.mustRequest("GET", "/databases/Newest/docs?id=after-restore", nil)
	if got := n.restore("Earlier", folder, object{"PointInTime": original.Time}); got.Timeline != original.Timeline {
		t.Errorf("timeline of a restore to a time before the loss = %s, want %s", got.Timeline, original.Timeline)
	}
}

// A restore accepts logical backups that have no manifests. The first part of the test restores
// exports that are named like RavenDB's backup files, and checks that a truncated one fails. The
// second part restores one of Rookery's own chains, from which everything but the dumps was
// removed.
func TestRestore_AcceptsFilesWithoutManifests(t *testing.T) {
	t.Parallel()
	n, folder := startNode(t), filepath.Join(t.TempDir(), "2030-01-01-00-00-00.ravendb-Old-A-backup")
	must(t, os.Mkdir(folder, 0o700))
	n.createDatabase("Old", 1, decode[object](t, backuptest.Record))
	export := func(name string) string {
		name = filepath.Join(folder, name)
		must(t, os.WriteFile(name,
			[]byte(n.mustRequest("POST", "/databases/Old/smuggler/export", `{"OperateOnTypes":"Documents,Tombstones,Indexes,DatabaseRecord,Identities"}`)),
			0o600))
		return name
	}
	n.mustRequest("PUT", "/databases/Old/docs?id=gone", object{})
	n.mustRequest("PUT", "/databases/Old/docs?id=users|", object{"@metadata": object{"@collection": "Users"}})
	export("2030-01-01-00-00-00.ravendb-full-backup")
	n.mustRequest("DELETE", "/databases/Old/docs?id=gone", nil)
	last := export("2030-01-02-00-00-00.ravendb-incremental-backup")
	if got := n.restore("Copy", filepath.Dir(folder), nil); got.SourceDatabase != "Old" || got.LastFileName != filepath.Base(last) {
		t.Errorf("restore result = %+v, want the source Old and the incremental backup as the last file", got)
	}
	n.wantRefused(http.StatusNotFound, "GET", "/databases/Copy/docs?id=gone", nil)
	wantContains(t, n.mustRequest("PUT", "/databases/Copy/docs?id=users|", object{}), "users/2")
	backuptest.Equal(t, backuptest.IndexDigest(t, n.db("Copy")), backuptest.IndexDigest(t, n.db("Old")))

	info, err := os.Stat(last)
	must(t, err)
	must(t, os.Truncate(last, info.Size()-3))
	n.wantRestoreFails("Cut", folder, nil, filepath.Base(last))

	s := newShop(n, "Shop", t.TempDir(), "Backup", nil, nil)
	s.backUpChain()
	for _, name := range listFiles(t, s.folder) {
		if !strings.HasSuffix(name, "-backup") {
			must(t, os.Remove(name))
		}
	}
	n.restore("Bare", s.folder, nil)
	backuptest.Equal(t, backuptest.Digest(t, n.db("Bare")), backuptest.Digest(t, n.db("Shop")))
}

// A restored database removes no data until its tasks are resumed: expired documents and
// compare-exchange values stay, and so do revisions beyond the Users collection's limit of 3.
// Resuming enables only the tasks that were enabled in the backup, so the subscription "off" stays
// disabled.
func TestRestore_StartsWithTasksDisabled(t *testing.T) {
	for _, backupType := range backupTypes {
		t.Run(backupType, func(t *testing.T) {
			t.Parallel()
			n := startNode(t)
			s := newShop(n, "Shop", t.TempDir(), backupType, object{
				"Expiration": object{"DeleteFrequencyInSec": 86400}, "Refresh": object{"RefreshFrequencyInSec": 86400},
				"TimeSeries": object{"Collections": object{"None": object{"RawPolicy": object{"RetentionTime": object{"Value": 60, "Unit": "Second"}}}}},
			}, nil)
			await(t, "the original has run its expiration job", func() bool {
				jobs, err := n.Server.Jobs(t.Context(), "Shop")
				must(t, err)
				return slices.ContainsFunc(jobs, func(j job.State) bool { return j.Name == "Expiration" && !j.LastRun.Start.IsZero() })
			})
			past := object{"@expires": "2001-01-01T00:00:00.0000000Z"}
			n.mustRequest("PUT", "/databases/Shop/docs?id=expired", object{"@metadata": past})
			n.mustRequest("PUT", "/databases/Shop/cmpxchg?key=expired&index=0", object{"Object": 1, "@metadata": past})
			n.mustRequest("PUT", "/databases/Shop/subscriptions", object{"Name": "on", "Query": "from Users"})
			n.mustRequest("PUT", "/databases/Shop/subscriptions", object{"Name": "off", "Query": "from Users", "Disabled": true})
			s.backUp(true)

			wantOff := []string{"Expiration", "Refresh", "TimeSeriesPolicies", "on"}
			if got := n.restore("Copy", s.folder, nil).TasksOff; !slices.Equal(slices.Sorted(slices.Values(got)), wantOff) {
				t.Errorf("disabled tasks = %v, want %v", got, wantOff)
			}
			activeTasks := func() (names []string) {
				for _, task := range decode[struct {
					Tasks []struct{ Name, State string }
				}](t, n.mustRequest("GET", "/databases/Copy/tasks/status", nil)).Tasks {
					if task.State != "Paused" {
						names = append(names, task.Name)
					}
				}
				return slices.Sorted(slices.Values(names))
			}
			putAndCountRevisions := func() int {
				n.mustRequest("PUT", "/databases/Copy/docs?id=users/often", object{"N": s.rng.Int(), "@metadata": object{"@collection": "Users"}})
				return decode[struct{ RevisionsCount int }](t, n.mustRequest("GET", "/databases/Copy/revisions/count?id=users/often", nil)).RevisionsCount
			}
			for range 4 {
				putAndCountRevisions()
			}
			n.Server.ClusterTx().ExpireValues(t.Context())
			if active, revisionCount := activeTasks(), putAndCountRevisions(); len(active) > 0 || revisionCount != 5 || n.contents("Copy")["cluster value expired"] == "" {
				t.Errorf("before resuming: active tasks = %v, revisions = %d; want no active task, 5 revisions, and the expired compare-exchange value still present", active, revisionCount)
			}
			n.mustRequest("GET", "/databases/Copy/docs?id=expired", nil)
			wantContains(t, n.mustRequest("GET", "/databases", nil), `"TasksOff":true`)

			wantContains(t, n.mustRequest("POST", "/databases/Copy/admin/restore/resume-tasks", nil), `"Expiration"`)
			n.Server.ClusterTx().ExpireValues(t.Context())
			if active, revisionCount := activeTasks(), putAndCountRevisions(); !slices.Equal(active, wantOff) || revisionCount != 3 || n.contents("Copy")["cluster value expired"] != "" {
				t.Errorf("after resuming: active tasks = %v, revisions = %d; want the tasks that the restore disabled to be active, 3 revisions, and the expired compare-exchange value removed", active, revisionCount)
			}
			await(t, "the document has expired", func() bool {
				status, _, _ := n.request("GET", "/databases/Copy/docs?id=expired", nil)
				return status == http.StatusNotFound
			})
		})
	}
}

// A backup that is restored with three replicas reaches all of them. Afterwards every node accepts
// ordinary and cluster-wide writes without conflicts. The audit log records the restore, but not
// the encryption key.
//
// Each source database is named after its backup type. Cluster-wide transactions write the document
// "decided", and ordinary writes the document "word".
func TestRestore_IntoThreeNodes(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 3)
	a, b := nodes[0], nodes[1]
	putClusterWide := func(n *testNode, database, vector string) (int, string) {
		put := object{"Type": "PUT", "Id": "decided", "OriginalChangeVector": vector, "Document": object{"At": n.url}}
		status, response, err := n.request("POST", "/databases/"+database+"/bulk_docs", object{"TransactionMode": "ClusterWide", "Commands": []object{put}})
		must(t, err)
		return status, response
	}
	loadVector := func(n *testNode, database, id string) string {
		type metadata struct {
			Vector string `json:"@change-vector"`
		}
		return decode[struct {
			Results []struct {
				Metadata metadata `json:"@metadata"`
			}
		}](t, n.mustRequest("GET", "/databases/"+database+"/docs?txMode=ClusterWide&id="+id, nil)).Results[0].Metadata.Vector
	}
	for _, backupType := range backupTypes {
		name, key := "Copy"+backupType, testKey(9)
		s := newShop(a, backupType, t.TempDir(), backupType, nil, nil)
		if status, response := putClusterWide(a, backupType, ""); status >= 300 {
			t.Fatal(response)
		}
		s.backUpChain()
		b.catchUp(a)
		b.restore(name, s.folder, object{"ReplicationFactor": 3, "EncryptionKey": key})
		backuptest.Equal(t, backuptest.Digest(t, b.db(name)), backuptest.Digest(t, a.db(backupType)))
		want := a.replicatedContents(backupType)
		for _, n := range nodes {
			await(t, "all replicas are members", func() bool {
				d, ok := n.Server.Cluster().State().Database(name)
				return ok && len(d.Topology.Members) == 3
			})
			backuptest.Equal(t, n.replicatedContents(name), want)
		}
		areReplicasEqual := func() bool {
			first := a.replicatedContents(name)
			return first.Diff(b.replicatedContents(name)) == "" && first.Diff(nodes[2].replicatedContents(name)) == ""
		}
		stats, err := b.db(name).Stats()
		must(t, err)
		for i, n := range nodes {
			n.mustRequest("PUT", "/databases/"+name+"/docs?id=word", object{"Turn": i})
			vector := loadVector(n, name, "decided")
			if status, response := putClusterWide(n, name, vector); status >= 300 {
				t.Fatalf("a cluster-wide transaction on node %d returned %s, want success", i, response)
			}
			if status, _ := putClusterWide(n, name, vector); status != http.StatusConflict {
				t.Errorf("a stale cluster-wide transaction got status %d, want 409", status)
			}
			await(t, "the replicas are equal", areReplicasEqual)
		}
		after, err := a.db(name).Stats()
		if must(t, err); after.Documents.Conflicts != stats.Documents.Conflicts || after.Documents.Revisions != stats.Documents.Revisions {
			t.Errorf("statistics before the new writes = %+v, after them = %+v; want the same numbers of conflicts and revisions", stats.Documents, after.Documents)
		}
		wantContains(t, a.mustRequest("GET", "/databases/"+name+"/docs?id=word", nil), `"Turn":2`)
		// The known vector is the change vector of all writes in a database. Subscriptions and
		// clients rely on its entry for the original replica to see that the restored database
		// contains that replica's writes.
		if backupType == "Snapshot" {
			wantKnownReplica(t, b, name, a.db(backupType).ID())
		}
		audit := b.mustRequest("GET", "/admin/audit", nil)
		if wantContains(t, audit, restoreRoute, name, filepath.Base(filepath.Dir(s.folder))); strings.Contains(audit+b.log(), key) {
			t.Error("the encryption key is in the audit log or the node's log, want it in neither")
		}
	}
}

// replicatedContents returns the digest of a database without document flags. Each replica derives
// the flags itself, and they can differ between replicas for a document that has revisions from
// when it was in another collection.
func (n *testNode) replicatedContents(name string) backuptest.Contents {
	n.t.Helper()
	all := backuptest.Digest(n.t, n.db(name))
	for key, value := range all {
		all[key] = documentFlags.ReplaceAllString(value, "")
	}
	return all
}

var documentFlags = regexp.MustCompile(`flags="[^"]*"`)

// catchUp waits until n has applied every Raft entry that other has applied.
func (n *testNode) catchUp(other *testNode) {
	n.t.Helper()
	must(n.t, n.Server.AwaitIndex(n.t.Context(), other.Server.Cluster().State().Index))
}

// wantKnownReplica checks that the known vector of a database has an entry for replicaID.
func wantKnownReplica(t *testing.T, n *testNode, database, replicaID string) {
	t.Helper()
	must(t, n.db(database).View(func(tx *storage.ReadTx) error {
		known, err := n.db(database).Store().KnownVector(tx)
		wantContains(t, known.String(), replicaID)
		return err
	}))
}
