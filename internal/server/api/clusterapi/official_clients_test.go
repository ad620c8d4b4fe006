package clusterapi_test

import (
	"fmt"
	"net/http"
	"runtime"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestServerWideClientConfiguration_AppliesUnlessOverridden(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const db, serverWide, requests = "/databases/db1", "/admin/configuration/client", "MaxNumberOfRequestsPerSession"
	etag := "0"
	mustRefresh := func() bool {
		resp := n.Want(http.StatusOK, "GET", db+"/stats", "", "Client-Configuration-Etag", etag)
		return resp.Header.Get("Refresh-Client-Configuration") != ""
	}
	wantChange := func(wantRequests, wantSeparator any) {
		t.Helper()
		before := mustRefresh()
		resp := n.Want(http.StatusOK, "GET", db+"/configuration/client", "")
		resp.WantField(t, wantRequests, "Configuration", requests)
		resp.WantField(t, wantSeparator, "Configuration", "IdentityPartsSeparator")
		etag = fmt.Sprint(resp.Get(t, "Etag"))
		if after := mustRefresh(); !before || after {
			t.Errorf("refresh header before and after reading = %t, %t; want true, false", before, after)
		}
	}
	put := func(path, body string) { n.Want(http.StatusNoContent, "PUT", path, body) }
	const own = `{"MaxNumberOfRequestsPerSession":5,"IdentityPartsSeparator":null}`

	n.Want(http.StatusNotFound, "GET", "/configuration/client", "")
	put(serverWide, `{"MaxNumberOfRequestsPerSession":77,"IdentityPartsSeparator":":"}`)
	n.Want(http.StatusOK, "GET", "/configuration/client", "").WantField(t, 77.0, requests)
	wantChange(77.0, ":")
	put(db+serverWide, own)
	wantChange(5.0, ":")
	n.Want(http.StatusCreated, "PUT", db+"/docs?id=users%7C", `{}`).WantField(t, "users:1", "Id")
	put(db+serverWide, `{"MaxNumberOfRequestsPerSession":5,"Disabled":true}`)
	wantChange(77.0, ":")
	record := n.Want(http.StatusOK, "GET", "/admin/databases?name=db1", "")
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db1", `{"Client":null}`, "ETag", record.DatabaseRecordETag(t))
	wantChange(77.0, ":")
	put(db+serverWide, own)
	wantChange(5.0, ":")
	put(serverWide, `{"IdentityPartsSeparator":":","Disabled":true}`)
	wantChange(5.0, nil)
	put(serverWide, `{"maxNumberOfRequestsPerSession":77,"IdentityPartsSeparator":":"}`)
	put(db+serverWide, `{"MaxNumberOfRequestsPerSession":0,"identityPartsSeparator":"-"}`)
	wantChange(77.0, "-")
	put(db+serverWide, `{"IdentityPartsSeparator":"-","disabled":true}`)
	wantChange(77.0, ":")

	for _, body := range []string{
		`{"MaxNumberOfRequestsPerSession":3000000000}`, `{"MaxNumberOfRequestsPerSession":-1}`,
		`{"ReadBalanceBehavior":"x"}`, `{"LoadBalanceBehavior":"x"}`, `{"IdentityPartsSeparator":"|"}`,
		`{"IdentityPartsSeparator":""}`, `{"MaxNumberOfRequestsPerSession":0}`,
	} {
		n.Want(http.StatusBadRequest, "PUT", serverWide, body)
	}
}

func TestClientConfiguration_HidesUnusableValuesFromOfficialClients(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const path = "/databases/db1/configuration/client"
	n.Want(http.StatusNoContent, "PUT", "/databases/db1/admin/configuration/client",
		`{"MaxNumberOfRequestsPerSession":0,"IdentityPartsSeparator":""}`)
	for name, stored := range map[string]any{"MaxNumberOfRequestsPerSession": 0.0, "IdentityPartsSeparator": ""} {
		n.Want(http.StatusOK, "GET", path, "").WantField(t, stored, "Configuration", name)
		n.Want(http.StatusOK, "GET", path, "", "Raven-Client-Version", "5.4.0").WantField(t, nil, "Configuration", name)
	}
}

func TestClusterTopologyEtag_TriggersRefreshHeader(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	f := func(path string, etag any, want string) {
		t.Helper()
		resp := n.Want(http.StatusOK, "GET", path, "", "Cluster-Topology-Etag", fmt.Sprintf(`"%v"`, etag))
		if got := resp.Header.Get("Refresh-Topology"); got != want {
			t.Errorf("%s with etag %v: Refresh-Topology = %q, want %q", path, etag, got, want)
		}
	}
	f("/databases", 0, "true")
	f("/databases", n.Want(http.StatusOK, "GET", "/cluster/topology", "").Get(t, "Etag"), "")
	f("/cluster/topology", 0, "")
}

func TestToggleDatabases_AcceptsPythonSpelling(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, action := range []string{"disable", "enable"} {
		resp := n.Want(http.StatusOK, "POST", "/admin/databases/"+action, `{"DatabasesNames":["db1"]}`)
		resp.WantField(t, action == "disable", "Status", 0, "Disabled")
	}
}

func TestOfficialClients_GetValuesThatTheyCanDecode(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	get := func(path string) apitest.Response {
		return n.Want(http.StatusOK, "GET", path, "", "Raven-Client-Version", "5.4.0")
	}
	n.Want(http.StatusOK, "GET", "/cluster/node-info", "").WantField(t, runtime.GOOS, "OsInfo", "Type")
	if got := get("/cluster/node-info").Get(t, "OsInfo", "Type"); got != "Linux" && got != "Windows" && got != "MacOS" {
		t.Errorf("OsInfo.Type = %v, want Linux, Windows or MacOS", got)
	}
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{"TimeSeries":{"Collections":{"Users":{}}}}`)
	get("/admin/databases?name=db2").WantField(t, "rawpolicy", "TimeSeries", "Collections", "Users", "RawPolicy", "Name")
}

func TestDelay_IsLimited(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusNoContent, "GET", "/admin/test/delay?value=1", "")
	n.Want(http.StatusBadRequest, "GET", "/admin/test/delay?value=60001", "")
}
