package taskapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Package test/backup tests restores with complete nodes. This test calls the routes so that
// apitest checks their responses against the OpenAPI descriptions. It also checks that the error
// for a malformed body never quotes a key.
func TestRestore_ListsPointsRestoresDatabaseAndResumesTasks(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	const source = `"BackupLocation":"backups","BackupEncryptionSettings":{"Key":"` + backupKey + `"}`
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"Name":"Ada"}`)
	n.Want(http.StatusOK, "POST", "/databases/db1/admin/expiration/config", `{}`)
	runBackup(n, "/databases/db1/admin/backup",
		`{"BackupType":"Snapshot","SkipDrill":true,"LocalSettings":{"FolderPath":"backups"},"BackupEncryptionSettings":{"Key":"`+backupKey+`"}}`)
	n.Want(http.StatusOK, "POST", "/admin/restore/points", `{"BackupLocation":"backups"}`).WantField(t, true, "NeedsKey")
	point := n.Want(http.StatusOK, "POST", "/admin/restore/points", `{`+source+`}`).Get(t, "Databases", 0, "Spans", 0, "To", "Transaction")

	id := n.Want(http.StatusAccepted, "POST", "/admin/restore/database", `{"DatabaseName":"copy",`+source+`}`).Get(t, "OperationId")
	n.AwaitOperation("/operations", id).WantField(t, point, "Result", "Transaction")
	n.Want(http.StatusOK, "GET", "/databases/copy/docs?id=users/1", "").WantField(t, "Ada", "Results", 0, "Name")
	n.Want(http.StatusOK, "GET", "/admin/databases?name=copy", "").WantField(t, true, "RestoredFrom", "TasksOff")
	n.Want(http.StatusOK, "POST", "/databases/copy/admin/restore/resume-tasks", "").WantField(t, "Expiration", "Resumed", 0)
	n.Want(http.StatusOK, "GET", "/admin/databases?name=copy", "").WantField(t, false, "RestoredFrom", "TasksOff")
	n.Want(http.StatusConflict, "POST", "/admin/restore/database", `{"DatabaseName":"copy",`+source+`}`)

	for _, body := range []string{
		`["` + backupKey + `"]`, `{"EncryptionKey":"` + backupKey, `{"DatabaseName":"b","EncryptionKey":"` + backupKey + `x"}`,
		`{"DatabaseName":"b","BackupEncryptionSettings":"` + backupKey + `"}`,
		`{"DatabaseName":"b","Type":"S3","Settings":{"AwsSecretKey":["` + backupKey + `"]}}`,
	} {
		if resp := n.Want(http.StatusBadRequest, "POST", "/admin/restore/database", body); strings.Contains(resp.Body, backupKey[:12]) {
			t.Errorf("the error quotes a secret: %s", resp.Body)
		}
	}
}
