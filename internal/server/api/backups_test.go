package api_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api"
)

const (
	putBackup  = "/databases/db1/admin/periodic-backup"
	getBackups = "/databases/db1/admin/backups"
	backupKey  = "Y2FuYXJ5Y2FuYXJ5Y2FuYXJ5Y2FuYXJ5Y2FuYXJ5Y2E="
	// rarely is February 29 when that is a Sunday, so that no test meets it.
	rarely = `"FullBackupFrequency":"0 0 29 2 */7","LocalSettings":{"FolderPath":"backups"}`
)

func startBackupNode(t *testing.T) *node {
	t.Helper()
	return startNodeWith(t, memfs.New(memfs.WithoutCrashes()), api.New, "--Backup.LocalRootPath=/safe")
}

// backedUp waits for the operation that a request begins.
func (n *node) backedUp(path, body string) answer {
	n.t.Helper()
	id := n.want(http.StatusOK, "POST", path, body).get(n.t, "OperationId")
	done := n.await("/databases/db1/operations", id)
	done.wantMember(n.t, "Completed", "Status")
	return done
}

func (n *node) wantNoTasks(path string) {
	n.t.Helper()
	if a := n.want(http.StatusOK, "GET", path, ""); !strings.Contains(a.body, `"Tasks":[]`) {
		n.t.Errorf("%s has tasks: %s", path, a.body)
	}
}

func TestBackups_AreDefinedRunAndDeleted(t *testing.T) {
	n := startBackupNode(t)
	n.want(http.StatusOK, "GET", getBackups, "").wantMember(t, "NoSchedule", "Warnings", 0, "Kind")
	id := n.want(http.StatusCreated, "POST", putBackup, `{"Name":"<b> 😀/%",`+rarely+`,"BackupType":"Snapshot","SkipDrill":true,"BackupEncryptionSettings":{"Key":"`+backupKey+`"}}`).get(t, "TaskId")
	task, status := fmt.Sprint("taskId=", id), fmt.Sprint("/periodic-backup/status?name=db1&taskId=", id)
	n.want(http.StatusOK, "GET", status, "").wantMember(t, nil, "Status")
	n.backedUp("/databases/db1/admin/backup/database?isFullBackup=true&"+task, "").wantMember(t, "Full", "Result", "Kind")
	n.want(http.StatusOK, "GET", status, "").wantMember(t, true, "Status", "IsEncrypted")
	n.want(http.StatusConflict, "POST", "/admin/backup-task/delay?database=db1&duration=01:00:00&"+task, "")

	// A definition, and the record that has it, are read and put back.
	record := n.want(http.StatusOK, "GET", "/admin/databases?name=db1", "")
	n.want(http.StatusCreated, "PUT", "/admin/databases?name=db1", record.body, "ETag", fmt.Sprint(record.get(t, "Etag")))
	record = n.want(http.StatusOK, "GET", "/admin/databases?name=db1", "")
	n.want(http.StatusConflict, "PUT", "/admin/databases?name=db1", strings.Replace(record.body, "29 2", "28 2", 1), "ETag", fmt.Sprint(record.get(t, "Etag")))
	if list := record.get(t, "PeriodicBackups").([]any); len(list) != 1 {
		t.Errorf("the record has %v", list)
	}
	shown := n.want(http.StatusOK, "GET", "/periodic-backup?name=db1&"+task, "").body
	n.want(http.StatusCreated, "POST", putBackup, strings.Replace(shown, `😀/%`, "new", 1)).wantMember(t, id, "TaskId")
	n.backedUp("/databases/db1/admin/backup/database?isFullBackup=false&"+task, "").wantMember(t, "Incremental", "Result", "Kind") // so the key is the same

	for _, path := range []string{
		getBackups, status, "/databases", "/admin/stats", "/databases/db1/tasks", "/databases/db1/tasks/status", "/databases/db1/admin/record", "/databases/db1/admin/periodic-backup/config",
		fmt.Sprint("/databases/db1/task?type=Backup&key=", id),
	} {
		if a := n.want(http.StatusOK, "GET", path, ""); strings.Contains(a.body, backupKey) {
			t.Errorf("%s shows the key", path)
		}
	}
	n.want(http.StatusOK, "GET", "/databases/db1/tasks/status", "").wantMember(t, "<b> new", "Tasks", 0, "Name")
	n.want(http.StatusBadRequest, "POST", "/databases/db1/admin/tasks/restart?name=%3Cb%3E+new", "")
	n.want(http.StatusOK, "POST", fmt.Sprint("/databases/db1/admin/tasks/state?type=Backup&disable=true&key=", id), "")
	n.want(http.StatusConflict, "POST", "/databases/db1/admin/backup/database?"+task, "")
	n.want(http.StatusOK, "GET", "/databases", "").wantMember(t, false, "Databases", 0, "Backup", "HasSchedule")
	n.want(http.StatusOK, "DELETE", fmt.Sprint("/databases/db1/admin/tasks?type=Backup&id=", id), "")
	n.want(http.StatusNotFound, "DELETE", fmt.Sprint("/databases/db1/admin/tasks?type=Backup&id=", id), "")
	n.want(http.StatusNotFound, "GET", fmt.Sprint("/databases/db1/task?type=Backup&key=", id), "")
}

func TestBackups_RefuseBadDefinitions(t *testing.T) {
	n := startBackupNode(t)
	for body, want := range map[string]string{
		`{"FullBackupFrequency":"0 25 * * *"}`:                                                                 "at position 3",
		`{` + rarely + `,"MentorNode":"Z"}`:                                                                    "Z",
		`{"FullBackupFrequency":"@daily","LocalSettings":{"FolderPath":"../x"}}`:                               "outside Backup.LocalRootPath",
		`{"FullBackupFrequency":"@daily","LocalSettings":{"GetBackupConfigurationScript":{"Exec":"missing"}}}`: "Backup.AllowedPrograms",
		`{` + rarely + `,"BackupEncryptionSettings":{"EncryptionMode":"UseDatabaseKey"}}`:                      "needs one encrypted database",
		`{` + rarely + `,"BackupEncryptionSettings":{"Key":"***"}}`:                                            "send the key itself",
	} {
		n.want(http.StatusBadRequest, "POST", putBackup, body).wantError(t, "BadRequestException", want)
	}
	n.want(http.StatusNotFound, "POST", putBackup, `{"TaskId":99,`+rarely+`}`)
	if version := n.server.Cluster().State().ClusterVersion(); version != 1 {
		t.Errorf("mistakes have raised the cluster version to %d", version)
	}
	tried := n.want(http.StatusOK, "POST", getBackups+"/test", `{`+rarely+`,"IncrementalBackupFrequency":"x","TimeZone":"Europe/Berlin"}`)
	tried.wantMember(t, nil, "Targets", 0, "Error")
	if tried.get(t, "Incremental", "Error") == nil || !strings.Contains(tried.get(t, "Full", "Next", 0).(string), "-02-28T23:00:00Z") {
		t.Errorf("the test says %s", tried.body)
	}
	n.backedUp("/databases/db1/admin/backup", `{"SkipDrill":true,`+rarely+`}`).wantMember(t, "Local", "Result", "Targets", 0, "Target")
}

// Earlier releases stored this member and did nothing with it.
func TestBackups_InARecordAreKeptAndDoNotRun(t *testing.T) {
	n := startBackupNode(t)
	const old = `{"TaskId":5,"Name":"old",` + rarely + `}`
	stored := state.CreateDatabase{Name: "db2", Record: []byte(`{"PeriodicBackups":[` + old + `]}`)}
	if _, err := n.server.CreateDatabase(t.Context(), "", stored); err != nil {
		t.Fatal(err)
	}
	if record := n.want(http.StatusOK, "GET", "/admin/databases?name=db2", ""); !strings.Contains(record.body, `"PeriodicBackups":[`+old+`]`) {
		t.Errorf("the record is %s", record.body)
	}
	n.want(http.StatusOK, "GET", "/databases/db2/admin/backups", "").wantMember(t, "NotRunning", "Warnings", 0, "Kind")
	n.wantNoTasks("/databases/db2/tasks/status")
	n.want(http.StatusCreated, "POST", "/databases/db2/admin/periodic-backup", old)
	n.want(http.StatusOK, "GET", "/databases/db2/admin/backups", "").wantMember(t, "NotProven", "Warnings", 0, "Kind")
}

func TestBackups_ServerWide(t *testing.T) {
	const wide = "/admin/configuration/server-wide/"
	n := startBackupNode(t)
	n.want(http.StatusOK, "PUT", wide+"backup", `{"Disabled":true}`).wantMember(t, "Backup w/o destinations", "Name")
	n.want(http.StatusOK, "PUT", wide+"backup", `{"Disabled":true,"FtpSettings":{"Disabled":true}}`).wantMember(t, "Backup w/o destinations #2", "Name")
	n.want(http.StatusBadRequest, "POST", wide+"state?type=Backup&disable=false&name=Backup+w/o+destinations", "")
	n.want(http.StatusOK, "DELETE", wide+"task?type=Backup&name=Backup+w/o+destinations", "")
	n.want(http.StatusOK, "DELETE", wide+"backup?name=Backup+w/o+destinations+%232", "")
	id := n.want(http.StatusOK, "PUT", wide+"backup", `{"Name":"all",`+rarely+`,"S3Settings":{"Disabled":true,"AwsAccessKey":"canary","AwsSecretKey":"canary"}}`).get(t, "TaskId")
	n.want(http.StatusOK, "POST", "/admin/backups/test", fmt.Sprintf(`{"TaskId":%v,"S3Settings":{"Disabled":true,"AwsSecretKey":"***"}}`, id))
	told := n.want(http.StatusOK, "GET", getBackups, "")
	told.wantMember(t, "backups/db1", "Tasks", 0, "Definition", "LocalSettings", "FolderPath")
	if strings.Contains(told.body, "canary") {
		t.Errorf("the administrator of a database sees %s", told.body)
	}
	n.want(http.StatusConflict, "POST", putBackup, fmt.Sprintf(`{"TaskId":%v,%s}`, id, rarely))
	n.want(http.StatusConflict, "DELETE", fmt.Sprint("/databases/db1/admin/tasks?type=Backup&id=", id), "")
	n.want(http.StatusNoContent, "POST", wide+"state?type=Backup&disable=true&name=ALL", "")
	def := n.want(http.StatusOK, "GET", wide+"tasks?type=Backup&name=all", "").get(t, "Results", 0).(map[string]any)
	def["ExcludedDatabases"] = []string{"DB1"}
	text, _ := json.Marshal(def)
	n.want(http.StatusOK, "PUT", wide+"backup", string(text)).wantMember(t, id, "TaskId")
	n.wantNoTasks(getBackups)
	n.want(http.StatusBadRequest, "GET", wide+"tasks?type=RavenEtl", "")
}
