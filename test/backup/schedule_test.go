package backup_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// rareSchedule is a cron expression that almost never fires: on February 29, if that is a Sunday.
// The day of the week is written as */7, not as 0, because a date must match both day fields only
// if one of them begins with an asterisk.
const rareSchedule = "0 0 29 2 */7"

// taskState is part of a task's entry in the response of GET /databases/{db}/admin/backups.
type taskState struct {
	TaskID uint64
	Owner  string
	// Live is true if the entry contains the owner's current status rather than the last saved
	// status.
	Live bool
	// LastFull is the time of the last full backup, and LastProven is when a restore drill last
	// passed.
	LastFull, LastProven *time.Time
	NextFull             time.Time
	Running              *struct{ Progress struct{ Phase string } }
	Targets              []struct{ UnprotectedSec *float64 }
}

func (n *testNode) putBackupTask(database string, definition object) (id uint64) {
	n.t.Helper()
	return decode[taskState](n.t, n.mustRequest("POST", "/databases/"+database+"/admin/periodic-backup", definition)).TaskID
}

func (n *testNode) taskState(database string, id uint64) taskState {
	n.t.Helper()
	tasks := decode[struct{ Tasks []taskState }](n.t, n.mustRequest("GET", "/databases/"+database+"/admin/backups", nil)).Tasks
	return tasks[slices.IndexFunc(tasks, func(t taskState) bool { return t.TaskID == id })]
}

// startFullBackup asks the given backup task for a full backup, and returns without waiting for it.
// The response identifies the operation, for awaitOperation.
func (n *testNode) startFullBackup(database string, id uint64) (response string) {
	n.t.Helper()
	return n.mustRequest("POST", fmt.Sprintf("/databases/%s/admin/backup/database?isFullBackup=true&taskId=%d", database, id), nil)
}

// awaitText waits until the response to a GET of path contains text.
func (n *testNode) awaitText(path, text string) {
	n.t.Helper()
	await(n.t, path+" contains "+text, func() bool { return strings.Contains(n.mustRequest("GET", path, nil), text) })
}

// startSecuredNode starts a secured node whose clock runs clockOffset nanoseconds ahead. The node
// joins the given node's cluster, or creates a cluster if that node is nil.
func startSecuredNode(t *testing.T, clockOffset *atomic.Int64, first *nodetest.Node, settings ...string) (*testNode, *nodetest.Node) {
	t.Helper()
	skipIfShort(t)
	setClock := func(o *node.Options) {
		o.Now = func() time.Time { return time.Now().Add(time.Duration(clockOffset.Load())) }
	}
	var started *nodetest.Node
	if first != nil {
		started = first.StartJoining(t.TempDir(), first.CreateToken("{}"), setClock, settings...)
	} else {
		var err error
		started, err = nodetest.TryStart(t, t.TempDir(), setClock, settings...)
		must(t, err)
	}
	n := &testNode{
		Node: started.Node, t: t, url: started.URL, dir: started.Dir, http: &http.Transport{TLSClientConfig: started.TLS(started.Admin)}, kill: started.Close,
		log: func() string { return started.Log.Await(t, "") },
	}
	t.Cleanup(n.cleanup)
	return n, started
}

// wantNoSecret checks that secret occurs neither in the files under dir nor in texts.
func wantNoSecret(t *testing.T, secret, dir string, texts ...string) {
	t.Helper()
	// forms holds the secret as it appears inside a longer base64 text. Base64 encodes groups of
	// three bytes, so there is one form for each offset of the secret within a group.
	var forms []string
	for i := range 3 {
		forms = append(forms, base64.StdEncoding.EncodeToString([]byte(secret[i:i+(len(secret)-i)/3*3])))
	}
	containsSecret := func(text []byte) bool {
		return slices.ContainsFunc(append(forms, secret), func(form string) bool { return bytes.Contains(text, []byte(form)) })
	}
	must(t, filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if content, _ := os.ReadFile(name); containsSecret(content) { // the file may be deleted meanwhile
			t.Errorf("%s has the secret", name)
		}
		return nil
	}))
	for _, text := range texts {
		if containsSecret([]byte(text)) {
			t.Errorf("the secret is in %s", text)
		}
	}
}

// Node C owns a continuous backup and a backup that runs every minute, because it is their
// MentorNode, that is, their preferred owner. After C is killed, another node must take a full
// backup for each task, and must not back up the same minute twice. A write from before the kill
// can be restored.
func TestSchedule_FailsOverWhenOwnerIsKilled(t *testing.T) {
	t.Parallel()
	// The clock offset starts the nodes' clocks 8 s before a full minute. The task that runs every
	// minute is then due soon after the kill, unless the machine is busy.
	var clockOffset atomic.Int64
	clockOffset.Store(int64(time.Until(time.Now().Truncate(time.Minute).Add(2*time.Minute - 8*time.Second))))
	a, securedA := startSecuredNode(t, &clockOffset, nil)
	b, _ := startSecuredNode(t, &clockOffset, securedA)
	securedA.AwaitVoters(2)
	c, securedC := startSecuredNode(t, &clockOffset, securedA)
	securedC.AwaitVoters(3)
	securedA.AwaitVoters(3)
	a.createDatabase("shop", 3, nil)
	logFolder, minutelyFolder := t.TempDir(), t.TempDir()
	continuous := a.putBackupTask("shop", object{"BackupType": "Snapshot", "Continuous": true, "MentorNode": "C", "LocalSettings": object{"FolderPath": logFolder}})
	minutely := b.putBackupTask("shop", object{
		"FullBackupFrequency": "* * * * *", "SkipDrill": true, "MentorNode": "C", "LocalSettings": object{"FolderPath": minutelyFolder},
	})
	await(t, "C has made a full backup", func() bool { s := a.taskState("shop", continuous); return s.LastFull != nil && s.Owner == "C" })
	a.mustRequest("PUT", "/databases/shop/docs?id=before", "{}")

	c.kill()
	killedAt := time.Now().Add(time.Duration(clockOffset.Load()))
	for _, id := range []uint64{continuous, minutely} {
		await(t, "another node has made a full backup", func() bool {
			s := b.taskState("shop", id)
			return s.Owner != "C" && s.LastFull != nil && s.LastFull.After(killedAt) && s.Running == nil
		})
	}
	type points struct {
		Databases []struct{ Backups []struct{ Time time.Time } }
	}
	minuteHasBackup := map[int64]bool{}
	for _, backup := range decode[points](t, a.mustRequest("POST", "/admin/restore/points", object{"BackupLocation": minutelyFolder})).Databases[0].Backups {
		if minute := backup.Time.Unix() / 60; backup.Time.After(killedAt) {
			// A node logs "task claimed" when it takes over a task, so A and B normally log it
			// twice in all. If they log it more often, one of the two tasks has moved a second
			// time. Two backups in a minute are then tolerated, because the next owner may repeat a
			// backup that the previous owner could not record.
			if minuteHasBackup[minute] && strings.Count(a.log()+b.log(), "task claimed") <= 2 {
				t.Errorf("the minute of %v has two backups, want one", backup.Time)
			}
			minuteHasBackup[minute] = true
		}
	}

	// Any member accepts requests, and reports the state of the owner's operation.
	owner, other := a, b
	if a.taskState("shop", continuous).Owner == "B" {
		owner, other = b, a
	}
	owner.mustRequest("PUT", "/databases/shop/docs?id=after", "{}")
	// Retry, because on a busy machine the task may lose contact with the leader.
	await(t, "a backup was made on request", func() bool {
		return other.awaitOperation("shop", other.startFullBackup("shop", continuous)).Status == "Completed"
	})
	a.restore("copy", logFolder, nil)
	a.mustRequest("GET", "/databases/copy/docs?id=before", nil)
}

// Node B owns two slow tasks and may run only one backup at a time, so the second backup stays in
// the phase "Waiting" until the first ends. Through node A, the test cancels the first backup and
// delays the second, which cancels its operation too.
//
// isRunningOutsidePhase(id, phase) is true if the task has a backup in progress in any phase other
// than the given one. With the empty phase, it includes a backup that waits.
func TestSchedule_BackupIsCanceledOrDelayedThroughAnyMember(t *testing.T) {
	t.Parallel()
	// The long election timeout keeps the tasks from moving to another node.
	nodes := startCluster(t, 2, "--Cluster.ElectionTimeoutInMs=3000", "--Backup.MaxNumberOfConcurrentBackups=1")
	a, b := nodes[0], nodes[1]
	a.createDatabase("shop", 2, nil)
	putSlowTask := func() uint64 {
		return a.putBackupTask("shop", object{
			"BackupType": "Snapshot", "FullBackupFrequency": rareSchedule, "MaxBytesPerSec": 1, "MentorNode": "B",
			"PinToMentorNode": true, "LocalSettings": object{"FolderPath": t.TempDir()},
		})
	}
	isRunningOutsidePhase := func(id uint64, phase string) func() bool {
		return func() bool { r := a.taskState("shop", id).Running; return r != nil && r.Progress.Phase != phase }
	}
	first, second := putSlowTask(), putSlowTask()
	running := a.startFullBackup("shop", first)
	await(t, "the first backup runs", isRunningOutsidePhase(first, "Waiting"))
	waiting := b.startFullBackup("shop", second)
	await(t, "the second backup has been accepted", isRunningOutsidePhase(second, ""))
	if isRunningOutsidePhase(second, "Waiting")() {
		t.Error("the second backup does not wait for the first")
	}
	a.mustRequest("POST", fmt.Sprint("/databases/shop/operations/kill?id=", decode[struct{ OperationID int64 }](t, running).OperationID), nil)
	await(t, "the second backup runs", isRunningOutsidePhase(second, "Waiting"))
	a.mustRequest("POST", fmt.Sprintf("/admin/backup-task/delay?database=shop&taskId=%d&duration=01:00:00", second), nil)
	for _, response := range []string{running, waiting} {
		if state := a.awaitOperation("shop", response); state.Status != "Canceled" {
			t.Errorf("the operation is %s, want Canceled: %s", state.Status, state.Result)
		}
	}
	if next := time.Until(a.taskState("shop", second).NextFull); next < 50*time.Minute || next > time.Hour {
		t.Errorf("the delayed backup is due in %v, want 50 to 60 minutes", next)
	}
}

// A database administrator may not define a target that runs a program, uses a secret stored on the
// server, or is a folder outside Backup.LocalRootPath. If that setting is empty, no folder is
// allowed. secured.Admin, the cluster's administrator, is not restricted. The route that only tests
// a definition reports a folder outside the root in a response with status 200.
//
// The target's password must appear in no response, log or file. The high compression threshold
// keeps the journals uncompressed, so that wantNoSecret would find the password there. A definition
// with the redacted password can be sent back with another schedule ("29 FEB"), but not with
// another host ("two"), which would receive the stored password.
func TestSchedule_RestrictsTargetsOfDatabaseAdministrators(t *testing.T) {
	t.Parallel()
	const putPath, secret = "/databases/shop/admin/periodic-backup", "canary-of-the-schedule"
	for _, root := range []string{"", t.TempDir()} {
		n, secured := startSecuredNode(t, new(atomic.Int64), nil, "--Backup.LocalRootPath="+root,
			"--Backup.AllowedPrograms=credentials", "--Storage.CompressTxAboveSizeInKb=1024")
		n.createDatabase("shop", 1, nil)
		n.createDatabase("other", 1, nil)
		databaseAdmin := secured.Register(nodetest.ForeignCertificate(t, time.Now().Add(-time.Minute)), access.Grant{
			Clearance: access.ValidUser, Databases: map[string]access.Level{"shop": access.Admin},
		})
		definitionWith := func(properties string) string {
			return `{"FullBackupFrequency":"` + rareSchedule + `",` + properties + "}"
		}
		folder := filepath.Join(t.TempDir(), "untouched")
		outsideRoot := fmt.Sprintf(`"LocalSettings":{"FolderPath":%q}`, folder)
		for _, path := range []string{putPath, "/databases/shop/admin/backup", "/databases/shop/admin/backups/test"} {
			secured.WantStatus(databaseAdmin, http.StatusForbidden, "POST", path, definitionWith(`"LocalSettings":{"GetBackupConfigurationScript":{"Exec":"credentials"}}`))
			secured.WantStatus(databaseAdmin, http.StatusForbidden, "POST", path, definitionWith(`"S3Settings":{"Disabled":true,"SecretName":"backup/s3"}`))
			switch {
			case root == "":
				secured.WantStatus(databaseAdmin, http.StatusForbidden, "POST", path, definitionWith(outsideRoot))
			case strings.HasSuffix(path, "test"):
				wantContains(t, secured.WantStatus(databaseAdmin, http.StatusOK, "POST", path, definitionWith(outsideRoot)), "outside Backup.LocalRootPath")
			default:
				secured.WantStatus(databaseAdmin, http.StatusBadRequest, "POST", path, definitionWith(outsideRoot))
			}
		}
		if _, err := os.Stat(folder); err == nil {
			t.Errorf("the refused folder %s was created", folder)
		}
		secured.WantStatus(databaseAdmin, http.StatusForbidden, "GET", "/periodic-backup/status?name=other&taskId=1", "")
		secured.WantStatus(databaseAdmin, http.StatusForbidden, "GET", "/periodic-backup?name=other&taskId=1", "")

		// A database administrator may change and run a task whose target is allowed, or whose
		// target the cluster's administrator has defined.
		caller, folderPath := databaseAdmin, "shop"
		if root == "" {
			caller, folderPath = secured.Admin, folder
		}
		id := decode[taskState](t, secured.WantStatus(caller, http.StatusCreated, "POST", putPath,
			definitionWith(fmt.Sprintf(`"LocalSettings":{"FolderPath":%q},"SftpSettings":{"Disabled":true,"Host":"one","Password":%q}`, folderPath, secret)))).TaskID
		redacted := secured.WantStatus(databaseAdmin, http.StatusOK, "GET", fmt.Sprint("/periodic-backup?name=shop&taskId=", id), "")
		secured.WantStatus(databaseAdmin, http.StatusBadRequest, "POST", putPath, strings.Replace(redacted, `"one"`, `"two"`, 1))
		secured.WantStatus(databaseAdmin, http.StatusCreated, "POST", putPath, strings.Replace(redacted, "29 2", "29 FEB", 1))
		n.awaitCompleted("shop", secured.WantStatus(databaseAdmin, http.StatusOK, "POST", fmt.Sprint("/databases/shop/admin/backup/database?taskId=", id), ""))
		audit := n.mustRequest("GET", "/admin/audit", nil)
		wantContains(t, audit, "periodic-backup", "Target=")
		wantNoSecret(t, secret, filepath.Dir(n.dir), redacted, audit, n.log(),
			n.mustRequest("GET", "/admin/databases?name=shop", nil), n.mustRequest("GET", "/admin/cluster/log", nil))
	}
}

// The backup is encrypted if the encryption settings are absent or empty, and can be restored
// without passing a key. The password of a target is not stored in plain text; the high compression
// threshold keeps the journals uncompressed, so that wantNoSecret would find it there.
func TestSchedule_EncryptsBackupOfEncryptedDatabaseByDefault(t *testing.T) {
	t.Parallel()
	const secret = "canary-of-the-schedule"
	n := startNode(t, "--Storage.CompressTxAboveSizeInKb=1024")
	n.createDatabase("vault", 1, object{"Encrypted": true})
	n.mustRequest("PUT", "/databases/vault/docs?id=a", "{}")
	for _, settings := range []object{nil, {}, {"EncryptionMode": "None"}} {
		folder := t.TempDir()
		id := n.putBackupTask("vault", object{
			"FullBackupFrequency": rareSchedule, "BackupEncryptionSettings": settings,
			"LocalSettings": object{"FolderPath": folder},
			"SftpSettings":  object{"Disabled": true, "Password": secret},
		})
		if result := n.awaitCompleted("vault", n.startFullBackup("vault", id)); strings.Contains(result, "ravendb-encrypted") != (len(settings) == 0) {
			t.Errorf("with encryption settings %v the backup is %s, want it encrypted unless the mode is None", settings, result)
		}
		n.awaitCompleted("", n.mustRequest("POST", "/admin/restore/database", object{
			"DatabaseName": fmt.Sprint("copy", id), "FromTask": object{"Database": "vault", "TaskId": id},
		}))
	}
	wantNoSecret(t, secret, n.dir)
}

// The database "shop" has a continuous backup that fails, because its folder is below a regular
// file, and "bare" has no backup task. The node reports both problems, and clears the problems of
// "shop" once the folder is corrected. A proven backup is one that has passed a restore drill.
//
// The task's log hold, which retains the journals that have not been shipped yet, is released when
// the task is paused or deleted.
func TestSchedule_ReportsProblemsAndReleasesLogHolds(t *testing.T) {
	t.Parallel()
	var clockOffset atomic.Int64
	n, _ := startSecuredNode(t, &clockOffset, nil)
	n.createDatabase("shop", 1, nil)
	n.createDatabase("bare", 1, nil)
	regularFile := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(regularFile, nil, 0o600))
	definition := object{"Name": "log", "BackupType": "Snapshot", "Continuous": true, "LocalSettings": object{"FolderPath": filepath.Join(regularFile, "below")}}
	id := n.putBackupTask("shop", definition)
	n.mustRequest("PUT", "/databases/shop/docs?id=a", "{}")
	n.awaitText("/admin/cluster/events", "reports a failed backup in database shop")
	wantContains(t, n.mustRequest("GET", "/databases", nil), "the log cannot be shipped", "has no backup task")
	wantContains(t, n.mustRequest("GET", "/databases/shop/tasks/status", nil), "Failing")
	if strings.Contains(n.log(), "without a recent proven backup") {
		t.Error("the log already warns about a missing proven backup, want no such warning while the databases are new")
	}
	clockOffset.Store(int64(time.Hour))
	n.awaitText("/admin/cluster/events", "reports unprotected writes")
	n.awaitText("/admin/cluster/events", "without a recent proven backup: bare")
	if log := n.log(); strings.Count(log, `msg="backup problem"`) != 2 || strings.Count(log, "without a recent proven backup") != 1 {
		t.Errorf("want 2 backup problems in the log, and also 1 warning about a missing proven backup; got:\n%s", log)
	}

	definition["TaskId"], definition["LocalSettings"] = id, object{"FolderPath": t.TempDir()}
	n.putBackupTask("shop", definition)
	n.awaitText("/databases/shop/admin/backups", `"Warnings":[]`)
	n.awaitText("/admin/cluster/events", "no longer reports a failed backup")
	n.awaitText("/admin/stats", `"LastProvenRestore":"`)
	awaitLogHolds := func(want int) {
		t.Helper()
		await(t, fmt.Sprint(want, " tasks hold journals"), func() bool { return len(n.db("shop").Env().LogHolds()) == want })
	}
	awaitLogHolds(1)
	n.mustRequest("POST", "/databases/shop/admin/tasks/pause?name=log", nil)
	awaitLogHolds(0)
	clockOffset.Add(int64(10 * time.Minute))
	await(t, "the metrics show that the paused task was last active ten minutes ago", func() bool {
		latest := n.Server.Monitor().Sampler().SampleNow(t.Context()).Latest()
		now := metrics.Timestamp(latest.At)
		ages := []float64{
			latest.Sum(metrics.BackupUnprotectedSeconds),
			now - latest.Sum(metrics.BackupLastSuccess),
			now - latest.Sum(metrics.BackupLastProven),
		}
		return slices.Min(ages) >= 600 && slices.Max(ages) < 1200
	})
	n.mustRequest("POST", fmt.Sprint("/databases/shop/admin/tasks/state?type=Backup&disable=false&key=", id), nil)
	awaitLogHolds(1)
	n.mustRequest("DELETE", fmt.Sprint("/databases/shop/admin/tasks?type=Backup&id=", id), nil)
	awaitLogHolds(0)
}
