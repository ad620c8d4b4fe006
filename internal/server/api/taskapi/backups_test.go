package taskapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const (
	putBackupPath = "/databases/db1/admin/periodic-backup"
	backupsPath   = "/databases/db1/admin/backups"
	// backupKey is an encryption key for backups: 32 bytes in base64. Tests search responses for
	// it, to detect leaks.
	backupKey = "Y2FuYXJ5Y2FuYXJ5Y2FuYXJ5Y2FuYXJ5Y2FuYXJ5Y2E="
	// rareSchedule runs only when February 29 is a Sunday, so that no test triggers it.
	rareSchedule = `"FullBackupFrequency":"0 0 29 2 */7","LocalSettings":{"FolderPath":"backups"}`
)

// startBackupNode starts a node that allows local backups in the folder /safe of its in-memory
// disk. Relative folders, such as the one in rareSchedule, are resolved against /safe.
func startBackupNode(t *testing.T) *apitest.Node {
	t.Helper()
	return apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), apitest.NewHandler, "--Backup.LocalRootPath=/safe")
}

// runBackup sends a request that starts an operation, and waits for the operation to complete.
func runBackup(n *apitest.Node, path, body string) apitest.Response {
	n.T.Helper()
	id := n.Want(http.StatusOK, "POST", path, body).Get(n.T, "OperationId")
	result := n.AwaitOperation("/databases/db1/operations", id)
	result.WantField(n.T, "Completed", "Status")
	return result
}

func wantNoTasks(n *apitest.Node, path string) {
	n.T.Helper()
	if resp := n.Want(http.StatusOK, "GET", path, ""); !strings.Contains(resp.Body, `"Tasks":[]`) {
		n.T.Errorf("GET %s = %s, want no tasks", path, resp.Body)
	}
}

// The test follows one encrypted backup task, with special characters in its name, from its
// creation to its deletion. Along the way, these requests must be refused with 409: delaying a
// backup while none is running, changing the schedule by writing the database record, and running a
// disabled task. The route that restarts tasks rejects a backup task with 400.
func TestBackups_AreDefinedRunAndDeleted(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	n.Want(http.StatusOK, "GET", backupsPath, "").WantField(t, "NoSchedule", "Warnings", 0, "Kind")
	id := n.Want(http.StatusCreated, "POST", putBackupPath,
		`{"Name":"<b> 😀/%",`+rareSchedule+`,"BackupType":"Snapshot","SkipDrill":true,"BackupEncryptionSettings":{"Key":"`+backupKey+`"}}`).Get(t, "TaskId")
	taskParam, statusPath := fmt.Sprint("taskId=", id), fmt.Sprint("/periodic-backup/status?name=db1&taskId=", id)
	n.Want(http.StatusOK, "GET", statusPath, "").WantField(t, nil, "Status")
	runBackup(n, "/databases/db1/admin/backup/database?isFullBackup=true&"+taskParam, "").WantField(t, "Full", "Result", "Kind")
	n.Want(http.StatusOK, "GET", statusPath, "").WantField(t, true, "Status", "IsEncrypted")
	n.Want(http.StatusConflict, "POST", "/admin/backup-task/delay?database=db1&duration=01:00:00&"+taskParam, "")

	// The definition and the database record that contains it can be read and written back.
	record := n.Want(http.StatusOK, "GET", "/admin/databases?name=db1", "")
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db1", record.Body, "ETag", fmt.Sprint(record.Get(t, "Etag")))
	record = n.Want(http.StatusOK, "GET", "/admin/databases?name=db1", "")
	n.Want(http.StatusConflict, "PUT", "/admin/databases?name=db1", strings.Replace(record.Body, "29 2", "28 2", 1), "ETag", fmt.Sprint(record.Get(t, "Etag")))
	if list := record.Get(t, "PeriodicBackups").([]any); len(list) != 1 {
		t.Errorf("PeriodicBackups of the record = %v, want 1 task", list)
	}
	redacted := n.Want(http.StatusOK, "GET", "/periodic-backup?name=db1&"+taskParam, "").Body
	n.Want(http.StatusCreated, "POST", putBackupPath, strings.Replace(redacted, `😀/%`, "new", 1)).WantField(t, id, "TaskId")
	// The redacted definition had "***" for the key. An incremental backup shows that writing it
	// back kept the key, because a new key would force a full backup.
	runBackup(n, "/databases/db1/admin/backup/database?isFullBackup=false&"+taskParam, "").WantField(t, "Incremental", "Result", "Kind")

	for _, path := range []string{
		backupsPath, statusPath, "/databases", "/admin/stats", "/databases/db1/tasks", "/databases/db1/tasks/status",
		"/databases/db1/admin/record", "/databases/db1/admin/periodic-backup/config",
		fmt.Sprint("/databases/db1/task?type=Backup&key=", id),
	} {
		if resp := n.Want(http.StatusOK, "GET", path, ""); strings.Contains(resp.Body, backupKey) {
			t.Errorf("the response of %s contains the encryption key", path)
		}
	}
	n.Want(http.StatusOK, "GET", "/databases/db1/tasks/status", "").WantField(t, "<b> new", "Tasks", 0, "Name")
	n.Want(http.StatusBadRequest, "POST", "/databases/db1/admin/tasks/restart?name=%3Cb%3E+new", "")
	n.Want(http.StatusOK, "POST", fmt.Sprint("/databases/db1/admin/tasks/state?type=Backup&disable=true&key=", id), "")
	n.Want(http.StatusConflict, "POST", "/databases/db1/admin/backup/database?"+taskParam, "")
	n.Want(http.StatusOK, "GET", "/databases", "").WantField(t, false, "Databases", 0, "Backup", "HasSchedule")
	n.Want(http.StatusOK, "DELETE", fmt.Sprint("/databases/db1/admin/tasks?type=Backup&id=", id), "")
	n.Want(http.StatusNotFound, "DELETE", fmt.Sprint("/databases/db1/admin/tasks?type=Backup&id=", id), "")
	n.Want(http.StatusNotFound, "GET", fmt.Sprint("/databases/db1/task?type=Backup&key=", id), "")
}

// Invalid definitions are rejected. A single server raises its cluster version when a feature is
// first used, after which older builds cannot open its data, so a rejected request must leave the
// version unchanged. A definition can also be tested, or used for a one-time backup, without
// creating a task.
//
// The tested schedule is next due at the start of a February 29 in Berlin, which is 23:00 UTC on
// February 28.
func TestBackups_RejectInvalidDefinitionsAndRunWithoutTask(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	for body, want := range map[string]string{
		`{"FullBackupFrequency":"0 25 * * *"}`:                                                                 "at position 3",
		`{` + rareSchedule + `,"MentorNode":"Z"}`:                                                              "Z",
		`{"FullBackupFrequency":"@daily","LocalSettings":{"FolderPath":"../x"}}`:                               "outside Backup.LocalRootPath",
		`{"FullBackupFrequency":"@daily","LocalSettings":{"GetBackupConfigurationScript":{"Exec":"missing"}}}`: "Backup.AllowedPrograms",
		`{` + rareSchedule + `,"BackupEncryptionSettings":{"EncryptionMode":"UseDatabaseKey"}}`:                "needs one encrypted database",
		`{` + rareSchedule + `,"BackupEncryptionSettings":{"Key":"***"}}`:                                      "send the key itself",
	} {
		n.Want(http.StatusBadRequest, "POST", putBackupPath, body).WantError(t, "BadRequestException", want)
	}
	n.Want(http.StatusNotFound, "POST", putBackupPath, `{"TaskId":99,`+rareSchedule+`}`)
	if version := n.Server.Cluster().State().ClusterVersion(); version != 1 {
		t.Errorf("cluster version after rejected requests = %d, want it unchanged at 1", version)
	}
	tested := n.Want(http.StatusOK, "POST", backupsPath+"/test", `{`+rareSchedule+`,"IncrementalBackupFrequency":"x","TimeZone":"Europe/Berlin"}`)
	tested.WantField(t, nil, "Targets", 0, "Error")
	if tested.Get(t, "Incremental", "Error") == nil || !strings.Contains(tested.Get(t, "Full", "Next", 0).(string), "-02-28T23:00:00Z") {
		t.Errorf("test of the definition = %s, want an error for the incremental schedule and the next full backup in Berlin time", tested.Body)
	}
	runBackup(n, "/databases/db1/admin/backup", `{"SkipDrill":true,`+rareSchedule+`}`).WantField(t, "Local", "Result", "Targets", 0, "Target")
}

// Earlier releases stored the property PeriodicBackups in the record without acting on it. Such an
// entry stays in the record, but is not a task, and causes the warning NotRunning. Posting it as a
// definition makes it a task, after which the first warning is NotProven: no restore drill has
// passed yet.
func TestBackups_LegacyRecordEntriesAreKeptButNotRun(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	const legacyTask = `{"TaskId":5,"Name":"old",` + rareSchedule + `}`
	stored := state.CreateDatabase{Name: "db2", Record: []byte(`{"PeriodicBackups":[` + legacyTask + `]}`)}
	if _, err := n.Server.CreateDatabase(t.Context(), "", stored); err != nil {
		t.Fatal(err)
	}
	if record := n.Want(http.StatusOK, "GET", "/admin/databases?name=db2", ""); !strings.Contains(record.Body, `"PeriodicBackups":[`+legacyTask+`]`) {
		t.Errorf("record = %s, want the legacy PeriodicBackups unchanged", record.Body)
	}
	n.Want(http.StatusOK, "GET", "/databases/db2/admin/backups", "").WantField(t, "NotRunning", "Warnings", 0, "Kind")
	wantNoTasks(n, "/databases/db2/tasks/status")
	n.Want(http.StatusCreated, "POST", "/databases/db2/admin/periodic-backup", legacyTask)
	n.Want(http.StatusOK, "GET", "/databases/db2/admin/backups", "").WantField(t, "NotProven", "Warnings", 0, "Kind")
}

// A server-wide task without a name gets a generated one, and a task without an enabled target
// cannot be enabled. The task "all" then appears in db1, with a folder of its own and without its
// S3 credentials ("canary"). It cannot be changed or deleted through the routes of db1 (409), and
// disappears from db1 once it excludes that database.
func TestBackups_ServerWideTaskAppliesUnlessExcluded(t *testing.T) {
	t.Parallel()
	const serverWide = "/admin/configuration/server-wide/"
	n := startBackupNode(t)
	n.Want(http.StatusOK, "PUT", serverWide+"backup", `{"Disabled":true}`).WantField(t, "Backup w/o destinations", "Name")
	n.Want(http.StatusOK, "PUT", serverWide+"backup", `{"Disabled":true,"FtpSettings":{"Disabled":true}}`).WantField(t, "Backup w/o destinations #2", "Name")
	n.Want(http.StatusBadRequest, "POST", serverWide+"state?type=Backup&disable=false&name=Backup+w/o+destinations", "")
	n.Want(http.StatusOK, "DELETE", serverWide+"task?type=Backup&name=Backup+w/o+destinations", "")
	n.Want(http.StatusOK, "DELETE", serverWide+"backup?name=Backup+w/o+destinations+%232", "")
	id := n.Want(http.StatusOK, "PUT", serverWide+"backup",
		`{"Name":"all",`+rareSchedule+`,"S3Settings":{"Disabled":true,"AwsAccessKey":"canary","AwsSecretKey":"canary"}}`).Get(t, "TaskId")
	n.Want(http.StatusOK, "POST", "/admin/backups/test", fmt.Sprintf(`{"TaskId":%v,"S3Settings":{"Disabled":true,"AwsSecretKey":"***"}}`, id))
	resp := n.Want(http.StatusOK, "GET", backupsPath, "")
	resp.WantField(t, "backups/db1", "Tasks", 0, "Definition", "LocalSettings", "FolderPath")
	if strings.Contains(resp.Body, "canary") {
		t.Errorf("the database's backup status contains a server-wide secret: %s", resp.Body)
	}
	n.Want(http.StatusConflict, "POST", putBackupPath, fmt.Sprintf(`{"TaskId":%v,%s}`, id, rareSchedule))
	n.Want(http.StatusConflict, "DELETE", fmt.Sprint("/databases/db1/admin/tasks?type=Backup&id=", id), "")
	n.Want(http.StatusNoContent, "POST", serverWide+"state?type=Backup&disable=true&name=ALL", "")
	def := n.Want(http.StatusOK, "GET", serverWide+"tasks?type=Backup&name=all", "").Get(t, "Results", 0).(map[string]any)
	def["ExcludedDatabases"] = []string{"DB1"}
	text, _ := json.Marshal(def)
	n.Want(http.StatusOK, "PUT", serverWide+"backup", string(text)).WantField(t, id, "TaskId")
	wantNoTasks(n, backupsPath)
	n.Want(http.StatusBadRequest, "GET", serverWide+"tasks?type=RavenEtl", "")
}
