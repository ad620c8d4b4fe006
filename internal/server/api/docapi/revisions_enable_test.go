package docapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// For a document that existed before revisions were enabled, the first change of any kind saves the
// previous version as a revision, with its attachments, counters and time series at that time.
func TestRevisions_KeepTheStateBeforeTheFirstChange(t *testing.T) {
	t.Parallel()
	const (
		appendHR    = `{"Name":"HR","Appends":[{"Timestamp":"2024-01-01T00:00:00Z","Values":[1]}]}`
		deleteAllHR = `{"Name":"HR","Deletes":[{"From":null,"To":null}]}`
		appendBP    = `{"Name":"BP","Appends":[{"Timestamp":"2024-01-01T00:00:00Z","Values":[1]}]}`
	)
	for name, change := range map[string]func(*apitest.Node){
		"put": func(n *apitest.Node) { n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":2}`) },
		"patch": func(n *apitest.Node) {
			n.Want(http.StatusOK, "PATCH", apitest.DocsPath+"?id=a", `{"Patch":{"Script":"this.v = 2"}}`)
		},
		"delete": func(n *apitest.Node) { n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=a", "") },
		"attach": func(n *apitest.Node) { n.Want(http.StatusCreated, "PUT", attachmentsPath+"?id=a&name=x", "new") },
		"detach": func(n *apitest.Node) { n.Want(http.StatusNoContent, "DELETE", attachmentsPath+"?id=a&name=x", "") },
		"append": func(n *apitest.Node) { n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=a", appendBP) },
		"delete series": func(n *apitest.Node) {
			n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=a", deleteAllHR)
		},
		"increment counter": func(n *apitest.Node) {
			n.Want(http.StatusOK, "POST", apitest.CountersPath,
				apitest.CounterOps("a", `{"Type":"Increment","CounterName":"likes","Delta":5},{"Type":"Increment","CounterName":"new"}`))
		},
		"delete counter": func(n *apitest.Node) {
			n.Want(http.StatusOK, "POST", apitest.CountersPath, apitest.CounterOps("a", `{"Type":"Delete","CounterName":"likes"}`))
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := apitest.Start(t)
			n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
			n.Want(http.StatusCreated, "PUT", attachmentsPath+"?id=a&name=x", "old")
			n.Want(http.StatusOK, "POST", apitest.CountersPath, apitest.CounterOps("a", `{"Type":"Increment","CounterName":"likes","Delta":3}`))
			n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=a", appendHR)
			before := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "")
			n.Want(http.StatusOK, "POST", revisionsConfigPath, `{"Default":{"MinimumRevisionsToKeep":5}}`)
			change(n)

			list := n.Want(http.StatusOK, "GET", revisionsPath+"?id=a", "")
			list.WantField(t, 2.0, "TotalResults")
			list.WantField(t, 1.0, "Results", 1, "v")
			for _, property := range []string{"@change-vector", "@last-modified"} {
				list.WantField(t, before.Get(t, "Results", 0, "@metadata", property), "Results", 1, "@metadata", property)
			}
			list.WantField(t, 3.0, "Results", 1, "@metadata", "@counters-snapshot", "likes")
			list.WantField(t, nil, "Results", 1, "@metadata", "@counters-snapshot", "new")
			list.WantField(t, 1.0, "Results", 1, "@metadata", "@timeseries-snapshot", "HR", "Count")
			list.WantField(t, nil, "Results", 1, "@metadata", "@timeseries-snapshot", "BP")
			vector, _ := before.Get(t, "Results", 0, "@metadata", "@change-vector").(string)
			if attachment := n.Want(http.StatusOK, "POST", attachmentsPath+"?id=a&name=x", `{"Type":"Revision","ChangeVector":"`+vector+`"}`); attachment.Body != "old" {
				t.Errorf("attachment of the revision = %q, want \"old\"", attachment.Body)
			}
		})
	}
}

// When revisions are disabled and later enabled again, the last version written while they were
// disabled (4, but not 3) is saved as a revision. A version that already has a revision does not
// get a second revision. With a limit of 0 revisions, the next put leaves none at all.
func TestRevisions_KeepLastVersionWrittenWhileDisabled(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	configureAndPut := func(enabled bool, v string) {
		t.Helper()
		config := `{"Default":{"Disabled":true}}`
		if enabled {
			config = `{"Default":{}}`
		}
		n.Want(http.StatusOK, "POST", revisionsConfigPath, config)
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":`+v+`}`)
	}
	configureAndPut(true, "1")
	configureAndPut(true, "2")
	configureAndPut(false, "3")
	configureAndPut(false, "4")
	configureAndPut(true, "5")
	list := n.Want(http.StatusOK, "GET", revisionsPath+"?id=a", "")
	list.WantField(t, 4.0, "TotalResults")
	for i, v := range []float64{5, 4, 2, 1} {
		list.WantField(t, v, "Results", i, "v")
	}
	n.Want(http.StatusOK, "POST", revisionsConfigPath, `{"Default":{"MinimumRevisionsToKeep":0}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":6}`)
	n.Want(http.StatusOK, "GET", revisionsPath+"/count?id=a", "").WantField(t, 0.0, "RevisionsCount")
}

// A revert saves the version that it replaces as a revision, even while revisions are disabled.
func TestRevisions_KeepVersionReplacedByRevert(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "POST", revisionsConfigPath, `{"Default":{}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	first, _ := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").Get(t, "Results", 0, "@metadata", "@change-vector").(string)
	n.Want(http.StatusOK, "POST", revisionsConfigPath, `{"Default":{"Disabled":true}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":2}`)
	n.Want(http.StatusNoContent, "POST", revisionsPath+"/revert/docs", `{"IdToChangeVector":{"a":"`+first+`"}}`)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, 1.0, "Results", 0, "v")
	n.Want(http.StatusOK, "GET", revisionsPath+"?id=a", "").WantField(t, 2.0, "Results", 0, "v")
}
