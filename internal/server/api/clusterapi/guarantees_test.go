package clusterapi_test

import (
	"fmt"
	"net/http"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const settingsPath = "/databases/db1/admin/configuration/settings"

func TestGuarantees_ChangeOnlyIfNamed(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const recordPath = "/admin/databases?name=db1"
	f := func(path, body, want string) {
		t.Helper()
		status := map[string]int{settingsPath: http.StatusNoContent, recordPath: http.StatusCreated}[path]
		etag := n.Want(http.StatusOK, "GET", recordPath, "").Get(t, "Etag")
		n.Want(status, "PUT", path, body, "ETag", fmt.Sprint(etag))
		if got := fmt.Sprint(n.Want(http.StatusOK, "GET", recordPath, "").Get(t, "Settings")); got != "map["+want+"]" {
			t.Errorf("settings after %s = %s, want %s", body, got, want)
		}
	}
	const both = "Consistency.Mode:Strict consistency.writeConcern:Majority"
	f(settingsPath, `{"Consistency.Mode":"Strict","consistency.writeConcern":"Majority","A":"1"}`, "A:1 "+both)
	f(settingsPath, `{"B":"1"}`, "B:1 "+both)
	f(settingsPath, `{}`, both)
	f(recordPath, `{"settings":{"A":"2"}}`, "A:2 "+both)
	f(recordPath, `{"Settings":null}`, both)
	f(recordPath, `{}`, both)
	f(recordPath, `{"Settings":{"Consistency.WriteConcern":null}}`, "Consistency.Mode:Strict")
	f(settingsPath, `{"consistency.mode":"Available"}`, "consistency.mode:Available")
	f(settingsPath, `{"consistency.mode":"Strict"}`, "consistency.mode:Strict")
	f(recordPath, `{"Settings":{"consistency.mode":"Strict","Consistency.Mode":"Available"}}`, "Consistency.Mode:Available")
	f(settingsPath, `{"Consistency.Mode":null}`, "")
}

func TestGuarantees_SurviveConcurrentRequests(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusNoContent, "PUT", settingsPath, `{"Consistency.Mode":"Strict"}`)
	var requests sync.WaitGroup
	for i := range 16 {
		body := `{"A":"1"}`
		if i == 4 {
			body = `{"Consistency.WriteConcern":"Majority"}`
		}
		requests.Go(func() { n.Want(http.StatusNoContent, "PUT", settingsPath, body) })
	}
	requests.Wait()
	n.Want(http.StatusOK, "GET", "/admin/databases?name=db1", "").WantField(t, "Majority", "Settings", "Consistency.WriteConcern")
}
