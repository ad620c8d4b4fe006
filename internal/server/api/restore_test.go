package api_test

import (
	"net/http"
	"strings"
	"testing"
)

// Whole nodes are tested in test/backup. This holds the routes against their descriptions.
func TestRestore_ListsPointsRestoresAndResumes(t *testing.T) {
	n := startBackupNode(t)
	const source = `"BackupLocation":"backups","BackupEncryptionSettings":{"Key":"` + backupKey + `"}`
	n.want(http.StatusCreated, "PUT", docs+"?id=users/1", `{"Name":"Ada"}`)
	n.want(http.StatusOK, "POST", "/databases/db1/admin/expiration/config", `{}`)
	n.backedUp("/databases/db1/admin/backup", `{"BackupType":"Snapshot","SkipDrill":true,"LocalSettings":{"FolderPath":"backups"},"BackupEncryptionSettings":{"Key":"`+backupKey+`"}}`)
	n.want(http.StatusOK, "POST", "/admin/restore/points", `{"BackupLocation":"backups"}`).wantMember(t, true, "NeedsKey")
	point := n.want(http.StatusOK, "POST", "/admin/restore/points", `{`+source+`}`).get(t, "Databases", 0, "Spans", 0, "To", "Transaction")

	id := n.want(http.StatusAccepted, "POST", "/admin/restore/database", `{"DatabaseName":"copy",`+source+`}`).get(t, "OperationId")
	n.await("/operations", id).wantMember(t, point, "Result", "Transaction")
	n.want(http.StatusOK, "GET", "/databases/copy/docs?id=users/1", "").wantMember(t, "Ada", "Results", 0, "Name")
	n.want(http.StatusOK, "GET", "/admin/databases?name=copy", "").wantMember(t, true, "RestoredFrom", "TasksOff")
	n.want(http.StatusOK, "POST", "/databases/copy/admin/restore/resume-tasks", "").wantMember(t, "Expiration", "Resumed", 0)
	n.want(http.StatusOK, "GET", "/admin/databases?name=copy", "").wantMember(t, false, "RestoredFrom", "TasksOff")
	n.want(http.StatusConflict, "POST", "/admin/restore/database", `{"DatabaseName":"copy",`+source+`}`)

	for _, body := range []string{
		`["` + backupKey + `"]`, `{"EncryptionKey":"` + backupKey, `{"DatabaseName":"b","EncryptionKey":"` + backupKey + `x"}`,
		`{"DatabaseName":"b","BackupEncryptionSettings":"` + backupKey + `"}`, `{"DatabaseName":"b","Type":"S3","Settings":{"AwsSecretKey":["` + backupKey + `"]}}`,
	} {
		if a := n.want(http.StatusBadRequest, "POST", "/admin/restore/database", body); strings.Contains(a.body, backupKey[:12]) {
			t.Errorf("the error quotes a secret: %s", a.body)
		}
	}
}
