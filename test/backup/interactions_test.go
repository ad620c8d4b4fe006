package backup_test

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
)

// The retention policy keeps only one chain, which is a full backup with its incremental backups. A
// second full backup, taken while a restore of the first is paused, must nevertheless not delete
// the first. The next backup after the restore deletes it.
func TestRetention_KeepsBackupThatARestoreReads(t *testing.T) {
	for _, backupType := range backupTypes {
		t.Run(backupType, func(t *testing.T) {
			t.Parallel()
			disk := gatedDisk{vfs.OS(), make(chan struct{}), make(chan struct{})}
			n, proceed := startNodeOn(t, disk, t.TempDir()), sync.OnceFunc(func() { close(disk.proceed) })
			defer proceed()
			s := newShop(n, "Shop", t.TempDir(), backupType, nil, object{"RetentionPolicy": object{"MinimumChains": 1}})
			s.backUp(true)
			want := n.contents("Shop")
			started := n.mustRequest("POST", restoreRoute, restoreRequest("Copy", s.folder, nil))
			<-disk.reached
			s.backUp(true)
			proceed()
			n.awaitCompleted("", started)
			backuptest.Equal(t, n.contents("Copy"), want)
			s.backUp(false)
			if left := n.listRestorePoints(object{"BackupLocation": s.folder}).Databases[0].Backups; len(left) > 2 ||
				left[0].FileName == decode[restoreResult](t, n.awaitCompleted("", started)).LastFileName {
				t.Errorf("backups after the restore = %+v, want the restored one removed by retention", left)
			}
		})
	}
}

// The continuous backup is pinned to node B, so no other node takes it over. While B is down, A's
// writes are not backed up, and A's status must report that with the warning Unprotected.
func TestSchedule_IsUnprotectedWhileOwnerIsDown(t *testing.T) {
	t.Parallel()
	var clockOffset atomic.Int64
	a, firstNode := startSecuredNode(t, &clockOffset, nil)
	b, _ := startSecuredNode(t, &clockOffset, firstNode)
	firstNode.AwaitVoters(2)
	a.createDatabase("shop", 2, nil)
	a.putBackupTask("shop", object{
		"BackupType": "Snapshot", "Continuous": true, "SkipDrill": true, "MentorNode": "B", "PinToMentorNode": true,
		"LocalSettings": object{"FolderPath": t.TempDir()},
	})
	await(t, "A knows of the first backup", func() bool {
		state := a.Server.Cluster().State()
		d, _ := state.Database("shop")
		return !a.Server.Backups().SavedStatus(state, d).Tasks[0].Status.LastBackup.IsZero()
	})
	// Without B there is no Raft quorum, so the cluster state cannot mark B as offline. A still
	// accepts document writes.
	b.kill()
	a.mustRequest("PUT", "/databases/shop/docs?id=a", "{}")
	clockOffset.Store(int64(time.Hour))
	status := a.mustRequest("GET", "/databases/shop/admin/backups", nil)
	wantContains(t, status, `"Kind":"Unprotected"`)
	if sec := decode[struct{ Tasks []taskState }](t, status).Tasks[0].Targets[0].UnprotectedSec; *sec < 3600 {
		t.Errorf("UnprotectedSec = %v, want at least 3600", *sec)
	}
}

// The warning NotProven means that no backup has passed a restore drill for Backup.WarnAfterInHrs,
// here 1 hour. A running backup postpones the warning, but by at most 24 hours. The second backup
// is throttled to 1 byte per second, so that it never finishes.
func TestSchedule_ReportsNotProvenWhileBackupNeverFinishes(t *testing.T) {
	t.Parallel()
	var clockOffset atomic.Int64
	n, _ := startSecuredNode(t, &clockOffset, nil, "--Backup.WarnAfterInHrs=1")
	n.createDatabase("shop", 1, nil)
	definition := object{"BackupType": "Snapshot", "FullBackupFrequency": rareSchedule, "LocalSettings": object{"FolderPath": t.TempDir()}}
	id := n.putBackupTask("shop", definition)
	n.awaitCompleted("shop", n.startFullBackup("shop", id))
	n.putBackupTask("shop", mergeInto(definition, object{"TaskId": id, "MaxBytesPerSec": 1}))
	n.startFullBackup("shop", id)
	await(t, "the backup runs", func() bool { return n.taskState("shop", id).Running != nil })
	for _, hours := range []time.Duration{2, 26} {
		clockOffset.Store(int64(hours * time.Hour))
		if status := n.mustRequest("GET", "/databases/shop/admin/backups", nil); strings.Contains(status, `"NotProven"`) != (hours > 25) {
			t.Errorf("status after %d hours = %s, want NotProven only after more than 25 hours", hours, status)
		}
	}
}

func TestRestore_KeepsIndexWithCustomAnalyzer(t *testing.T) {
	for _, backupType := range backupTypes {
		t.Run(backupType, func(t *testing.T) {
			t.Parallel()
			n, folder := startNode(t), t.TempDir()
			n.createDatabase("shop", 1, nil)
			n.mustRequest("PUT", "/databases/shop/admin/analyzers",
				`{"Analyzers":[{"Name":"Words","Code":"{\"Tokenizer\":\"Whitespace\",\"Filters\":[\"LowerCase\"]}"}]}`)
			n.mustRequest("PUT", "/databases/shop/admin/indexes",
				`{"Indexes":[{"Name":"ByText","Maps":["map('Notes', n => ({Text: n.Text}))"],"Fields":{"Text":{"Indexing":"Search","Analyzer":"Words"}}}]}`)
			wantResults := func(database string, want int) {
				t.Helper()
				query := object{
					"Query": "from index ByText where search(Text, 'a-b')", "WaitForNonStaleResults": true, "WaitForNonStaleResultsTimeout": "00:01:00",
				}
				if got := decode[struct{ TotalResults int }](t, n.mustRequest("POST", "/databases/"+database+"/queries", query)).TotalResults; got != want {
					t.Errorf("%s has %d results, want %d", database, got, want)
				}
			}
			note := object{"Text": "A-B c", "@metadata": object{"@collection": "Notes"}}
			n.mustRequest("PUT", "/databases/shop/docs?id=one", note)
			wantResults("shop", 1)
			// Stop indexing before the next write, so that the restored index has work to do as
			// soon as it opens.
			n.mustRequest("POST", "/databases/shop/admin/indexes/stop", nil)
			n.mustRequest("PUT", "/databases/shop/docs?id=two", note)
			n.awaitCompleted("shop", n.mustRequest("POST", "/databases/shop/admin/backup", object{"BackupType": backupType, "LocalSettings": object{"FolderPath": folder}}))
			n.restore("copy", folder, nil)
			wantResults("copy", 2)
		})
	}
}

// Retention on node A must not delete a backup that node B is reading. If B does not respond, A
// cannot know what B reads, and deletes nothing until B has been offline for an hour.
func TestRetention_KeepsBackupThatAnotherNodeReads(t *testing.T) {
	t.Parallel()
	var clockOffset atomic.Int64
	a, firstNode := startSecuredNode(t, &clockOffset, nil)
	b, _ := startSecuredNode(t, &clockOffset, firstNode)
	startSecuredNode(t, &clockOffset, firstNode)
	firstNode.AwaitVoters(3)
	onA := object{"Topology": object{"Members": []string{"A"}}}
	s := newShop(a, "Shop", t.TempDir(), "Snapshot", onA, object{"RetentionPolicy": object{"MinimumChains": 1}})
	wantBackups := func(when string, want int) {
		t.Helper()
		if got := a.listRestorePoints(object{"BackupLocation": s.folder}).Databases[0].Backups; len(got) != want {
			t.Fatalf("%s: got the backups %+v, want %d", when, got, want)
		}
	}
	s.backUp(true)

	request := backups.DocumentsRequest{
		IDs: []string{"word"}, Preview: true,
		BackupLocation: s.folder,
	}
	must(t, b.Server.Backups().PreviewDocuments(t.Context(), request, func(_, _ *database.DB, _ backups.DocumentsPoint) error {
		s.backUp(true)
		wantBackups("while B reads the first backup", 2)
		return nil
	}))
	s.backUp(true)
	wantBackups("after B has finished", 1)

	tag := b.Server.NodeTag() // The nodes join concurrently, so the tag of node b may be B or C.
	b.kill()
	s.backUp(true)
	wantBackups("while B does not respond", 2)
	await(t, "B is marked as offline", func() bool {
		node, _ := a.Server.Cluster().State().Node(tag)
		return node.IsAway()
	})
	clockOffset.Store(int64(2 * time.Hour))
	s.backUp(true)
	wantBackups("after B has been offline for two hours", 1)
}
