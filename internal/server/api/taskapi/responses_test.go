package taskapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The TestDescriptions tests call routes that the other tests do not reach. Package apitest checks
// each response against the route's OpenAPI description.
func TestDescriptions_MatchVerifyDrillAndPreviewResponses(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{"Name":"Ada"}`)
	taskParam := fmt.Sprint("taskId=",
		n.Want(http.StatusCreated, "POST", putBackupPath, `{"Name":"quick","BackupType":"Snapshot","SkipDrill":true,`+rareSchedule+`}`).Get(t, "TaskId"))
	for _, path := range []string{"/databases/db1/admin/backup/database?isFullBackup=true&", backupsPath + "/verify?", backupsPath + "/drill?"} {
		runBackup(n, path+taskParam, "")
	}
	n.Want(http.StatusOK, "POST", "/admin/restore/documents",
		`{"BackupLocation":"backups","Ids":["users/1"],"Preview":true}`).WantField(t, "Ada", "Documents", 0, "Backup", "Name")
}

// A limit of one byte per second keeps the backup running until the test delays it, which cancels
// its operation.
func TestDescriptions_MatchDelayedBackupResponses(t *testing.T) {
	t.Parallel()
	n := startBackupNode(t)
	taskParam := fmt.Sprint("taskId=",
		n.Want(http.StatusCreated, "POST", putBackupPath, `{"Name":"slow","BackupType":"Snapshot","MaxBytesPerSec":1,`+rareSchedule+`}`).Get(t, "TaskId"))
	id := n.Want(http.StatusOK, "POST", "/databases/db1/admin/backup/database?isFullBackup=true&"+taskParam, "").Get(t, "OperationId")
	awaitResponse(n, backupsPath, `"Running":{`)
	n.Want(http.StatusNoContent, "POST", "/admin/backup-task/delay?database=db1&duration=01:00:00&"+taskParam, "")
	n.AwaitOperation("/databases/db1/operations", id).WantField(t, "Canceled", "Status")
}

func TestDescriptions_MatchWorkerResponses(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"@metadata":{"@collection":"Orders"}}`)
	n.Want(http.StatusOK, "POST", workersPath+"try", `{"Query":"from Orders"}`).WantField(t, "a", "Results", 0, "@metadata", "@id")
	n.Want(http.StatusCreated, "PUT", apitest.SubscriptionsPath, `{"Name":"feed","Query":"from Orders"}`)
	n.Want(http.StatusOK, "GET", workersPath+"connection-details?name=feed", "").WantField(t, "None", "SubscriptionMode")
	if resp := n.Want(http.StatusOK, "POST", workersPath+"stream?name=feed&closeWhenNoDocsLeft=true", ""); !strings.Contains(resp.Body, `"@id":"a"`) {
		t.Errorf("stream = %s, want document a", resp.Body)
	}
	n.Want(http.StatusNoContent, "POST", workersPath+"drop?name=feed", "")
}

func TestDescriptions_MatchReplicationSocket(t *testing.T) {
	t.Parallel()
	apitest.Start(t).OpenSocket("/replication/connect?database=db1") // fails the test unless the socket opens
}

// A server samples the activity of its databases only if server.Options.Machine is set. It is not
// set here, so the history of db1 is empty.
func TestSubscriptionHistory_MayBeEmpty(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/subscriptions", `{"Name":"Orders","Query":"from Orders"}`)
	n.Want(http.StatusOK, "GET", "/databases/db1/subscriptions/history?name=orders", "").WantField(t, "A", "Owner")
	n.Want(http.StatusBadRequest, "GET", "/databases/db1/subscriptions/history?name=none", "").WantError(t, "SubscriptionDoesNotExistException", "none")
	n.Want(http.StatusBadRequest, "GET", "/databases/db1/subscriptions/history", "")
}

func TestDescriptions_MatchReplicationDiagnostics(t *testing.T) {
	t.Parallel()
	apitest.Start(t).Want(http.StatusOK, "GET", "/databases/db1/debug/replication", "")
}
