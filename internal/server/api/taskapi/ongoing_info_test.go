package taskapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestTaskInfo_CompletesTransformsForOfficialClients(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	putRavenConnectionString(n, "db1", "c", n.URL, "db2")
	n.Want(http.StatusOK, "PUT", "/databases/db1/admin/etl",
		`{"Name":"e","Disabled":true,"ConnectionStringName":"c","Transforms":[{"Name":"t","ApplyToAllDocuments":true}]}`)
	got := n.Want(http.StatusOK, "GET", "/databases/db1/task?type=RavenEtl&taskName=e", "", "Raven-Client-Version", "5.4.0").Body
	const want = `[{"ApplyToAllDocuments":true,"Collections":[],"Disabled":false,"Name":"t","Script":null}]`
	if !strings.Contains(got, want) {
		t.Errorf("task = %s, want the transforms %s", got, want)
	}
}
