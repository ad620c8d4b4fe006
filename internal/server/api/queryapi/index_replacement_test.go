package queryapi_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const (
	indexesURL      = "/databases/db1/indexes"
	adminIndexesURL = "/databases/db1/admin/indexes"
)

func rollingDefinition(field string) string {
	return `{"Name":"I","DeploymentMode":"Rolling","Maps":["from d in docs select new { d.` + field + ` }"]}`
}

func putRollingIndex(n *apitest.Node, field string) {
	n.Want(http.StatusCreated, "PUT", adminIndexesURL, `{"Indexes":[`+rollingDefinition(field)+`]}`)
}

// wantStatuses checks the statuses of index I and, if it has one, of its replacement.
func wantStatuses(t *testing.T, n *apitest.Node, statuses ...string) {
	t.Helper()
	var want []map[string]string
	for i, name := range []string{"I", "ReplacementOf/I"}[:len(statuses)] {
		want = append(want, map[string]string{"Name": name, "Status": statuses[i]})
	}
	if got := n.Want(http.StatusOK, "GET", indexesURL+"/status", "").Get(t, "Indexes"); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func TestDeleteReplacement_KeepsLiveIndex(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	putRollingIndex(n, "A")
	n.Want(http.StatusNoContent, "POST", adminIndexesURL+"/stop", "")
	remove := func(name string) {
		t.Helper()
		n.Want(http.StatusNoContent, "DELETE", indexesURL+"?name="+name, "")
		wantStatuses(t, n, "Paused")
		n.Want(http.StatusOK, "POST", indexesURL+"/has-changed", rollingDefinition("A")).WantField(t, false, "Changed")
	}
	remove("ReplacementOf/I")
	n.Want(http.StatusOK, "RESET", indexesURL+"?name=I&mode=SideBySide", "")
	remove("replacementof/i")

	putRollingIndex(n, "B")
	for _, mode := range []string{"InPlace", "SideBySide"} {
		n.Want(http.StatusOK, "RESET", indexesURL+"?name=ReplacementOf/I&mode="+mode, "")
	}
	n.Want(http.StatusBadRequest, "POST", adminIndexesURL+"/disable?name=ReplacementOf/I", "")
	n.Want(http.StatusBadRequest, "POST", indexesURL+"/set-priority", `{"IndexNames":["ReplacementOf/I"],"Priority":"Low"}`)
	n.Want(http.StatusNoContent, "DELETE", indexesURL+"?name=ReplacementOf/ReplacementOf/I", "")
	wantStatuses(t, n, "Paused", "Paused")
	remove("ReplacementOf/I")
}

func TestReplacement_SharesPauseAndSettings(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	post := func(action string) { n.Want(http.StatusNoContent, "POST", adminIndexesURL+"/"+action+"?name=I", "") }
	putRollingIndex(n, "A")
	post("stop")
	putRollingIndex(n, "B")
	wantStatuses(t, n, "Paused", "Paused")
	post("disable")
	wantStatuses(t, n, "Disabled", "Disabled")
	post("start")
	post("stop")
	post("enable")
	wantStatuses(t, n, "Paused", "Paused")
	n.Want(http.StatusNoContent, "POST", indexesURL+"/set-priority", `{"IndexNames":["I"],"Priority":"Low"}`)
	n.Want(http.StatusOK, "GET", indexesURL+"?name=I", "").WantField(t, "Low", "Results", 0, "Priority")
}
