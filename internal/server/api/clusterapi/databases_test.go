package clusterapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestDatabases_LockPreventsDeletion(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusNoContent, "POST", "/admin/databases/set-lock", `{"DatabaseNames":["db1"],"Mode":"PreventDeletesError"}`)
	n.Want(http.StatusConflict, "DELETE", "/admin/databases", `{"DatabaseNames":["db1"],"HardDelete":true}`).WantError(t, "ConcurrencyException", "db1")
	n.Want(http.StatusOK, "GET", "/databases/db1/info/tcp", "") // db1 still exists
}

// This test creates, disables, enables, deletes and recreates a database, and then tries invalid
// names.
func TestDatabases_LifeCycle(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	// Some clients send the ETag "undefined" when they create a database.
	resp := n.Want(http.StatusCreated, "PUT", "/admin/databases?name=Shop&replicationFactor=1&raft-request-id=r1",
		`{"DatabaseName":"Shop","Settings":{"Indexing.Static.SearchEngineType":"Lucene","Odd":"1"},"Disabled":false}`, "ETag", `"undefined"`)
	resp.WantField(t, "Shop", "Name")
	resp.WantField(t, "A", "Topology", "Members", 0)
	resp.WantField(t, n.URL, "NodesAddedTo", 0)
	if index, _ := resp.Get(t, "RaftCommandIndex").(float64); index < 1 {
		t.Errorf("RaftCommandIndex = %v, want at least 1", index)
	}
	n.Want(http.StatusConflict, "PUT", "/admin/databases?name=SHOP", `{"DatabaseName":"SHOP"}`).WantError(t, "ConcurrencyException", "exists")
	n.Want(http.StatusOK, "GET", "/databases?start=0&pageSize=20&namesOnly=true", "").WantField(t, "Shop", "Databases", 1)

	record := n.Want(http.StatusOK, "GET", "/admin/databases?name=Shop", "")
	record.WantField(t, "Lucene", "Settings", "Indexing.Static.SearchEngineType")
	record.WantField(t, "1", "Settings", "Odd")
	for _, list := range []string{"PeriodicBackups", "RavenEtls"} {
		if _, ok := record.Get(t, list).([]any); !ok {
			t.Errorf("record has no list %s", list)
		}
	}
	for _, object := range []string{"Indexes", "AutoIndexes", "Sorters", "Analyzers", "RavenConnectionStrings"} {
		if _, ok := record.Get(t, object).(map[string]any); !ok {
			t.Errorf("record has no object %s", object)
		}
	}
	n.Want(http.StatusNotFound, "GET", "/admin/databases?name=nope", "")
	n.Want(http.StatusOK, "GET", "/databases/shop/admin/record", "").WantField(t, "Shop", "DatabaseName")

	n.Want(http.StatusCreated, "PUT", "/databases/SHOP/docs?id=a", `{}`)
	n.Want(http.StatusOK, "POST", "/admin/databases/disable", `{"DatabaseNames":["Shop"]}`).WantField(t, true, "Status", 0, "Disabled")
	n.Want(http.StatusServiceUnavailable, "GET", "/databases/Shop/docs?id=a", "").WantError(t, "DatabaseDisabledException", "Shop")
	n.Want(http.StatusOK, "POST", "/admin/databases/enable", `{"DatabaseNames":["Shop"]}`).WantField(t, false, "Status", 0, "Disabled")
	n.Want(http.StatusOK, "GET", "/databases/Shop/docs?id=a", "")

	n.Want(http.StatusOK, "DELETE", "/admin/databases", `{"DatabaseNames":["Shop"],"HardDelete":true,"FromNodes":null,"TimeToWaitForConfirmation":null}`)
	n.Want(http.StatusServiceUnavailable, "GET", "/databases/Shop/docs?id=a", "").WantError(t, "DatabaseDoesNotExistException", "Shop")
	// The name can be reused, and no data of the old database remains.
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=Shop", `{"DatabaseName":"Shop"}`)
	n.Want(http.StatusNotFound, "GET", "/databases/Shop/docs?id=a", "")
	// "con" is a reserved device name on Windows.
	for _, bad := range []string{"a%2Fb", "a:b", "..", "con", strings.Repeat("n", 129), "ends."} {
		n.Want(http.StatusBadRequest, "PUT", "/admin/databases?name="+bad, `{}`)
	}
}
