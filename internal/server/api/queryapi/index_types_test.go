package queryapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestQuery_ComparesTimeSpansByLength(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i, span := range []string{"-02:00:00", "-01:00:00", "00:00:09", "01:00:00", "23:00:00", "2.00:00:00", "10.00:00:00"} {
		doc := fmt.Sprintf(`{"N":%d,"T":%q,"Clock":"0%[1]d:00:00","@metadata":{"@collection":"Runs"}}`, i, span)
		n.Want(http.StatusCreated, "PUT", fmt.Sprint("/databases/db1/docs?id=r", i), doc)
	}
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes", `{"Indexes":[
		{"Name":"Cast","Maps":["Enumerable.Select(docs.Runs, r => new { r.N, T = (TimeSpan?) r.T, Clock = (TimeOnly) r.Clock })"]},
		{"Name":"Ticks","Maps":["(from r in docs.Runs select new { r.N, T = r.T + TimeSpan.Zero, Clock = r.Clock.AddHours(0) })"]}]}`)
	check := func(query, want string) {
		t.Helper()
		response := n.Want(http.StatusOK, "POST", "/databases/db1/queries", fmt.Sprintf(`{"Query":%q,"WaitForNonStaleResults":true}`, query))
		results, _ := response.Get(t, "Results").([]any)
		var got strings.Builder
		for i := range results {
			fmt.Fprint(&got, response.Get(t, "Results", i, "N"))
		}
		if got.String() != want {
			t.Errorf("%s: got %s, want %s", query, &got, want)
		}
	}
	sources := []string{"from Runs", "from index 'Cast'", "from index 'Ticks'"}
	for _, from := range sources {
		for _, order := range []string{"T", "T as long", "T as double", "Clock as long"} {
			check(from+" order by "+order+" desc", "6543210")
		}
	}
	for condition, want := range map[string]string{
		"T > 36000000000":                        "456",
		"T between '-01:00:00' and '3.00:00:00'": "12345",
		"T >= '00:00:09'":                        "23456",
		"T in (36000000000, '2.00:00:00')":       "35",
		"N = 6 and T > '3.00:00:00'":             "6",
		"Clock >= '02:00:00.0000000'":            "23456",
		"Clock <= '04:00:00'":                    "01234",
		"Clock > 0":                              "123456",
		"Clock = '02:00:00.0000000'":             "2",
		"Clock = '02:00:00'":                     "2",
	} {
		check("from Runs filter "+condition, want)
		for _, from := range sources {
			check(from+" where "+condition+" order by T", want)
			check(from+" where "+condition+" order by Clock", want)
		}
	}
}

func TestIndexes_ResponsesForOfficialClients(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const db = "/databases/db1"
	official := []string{"Raven-Client-Version", "5.4.0"}
	n.Want(http.StatusCreated, "PUT", db+"/docs?id=a", `{"P":3.25,"Next":"a","@metadata":{"@collection":"Notes"}}`)
	n.Want(http.StatusCreated, "PUT", db+"/admin/indexes", `{"Indexes":[{"Name":"I","DeploymentMode":"Rolling",
		"Maps":["from a in docs.Notes select new { Q = (decimal?) a.P, LoadDocument(a.Next, \"Notes\").P }"],
		"Fields":{"__all_fields":{"Storage":"Yes"}}}]}`)
	apitest.WaitForIndex(n, "I")

	const query = `{"Query":"from index I select Q, P"}`
	n.Want(http.StatusOK, "POST", db+"/queries", query).WantField(t, 3.25, "Results", 0, "Q")
	response := n.Want(http.StatusOK, "POST", db+"/queries", query, official...)
	response.WantField(t, "3.25", "Results", 0, "Q")
	response.WantField(t, 3.25, "Results", 0, "P")

	record := n.Want(http.StatusOK, "GET", "/admin/databases?name=db1", "")
	if record.Get(t, "IndexesHistory", "I", 0, "RollingDeployment", "A", "StartedAt") == nil {
		t.Errorf("the history has no deployment: %s", record.Body)
	}
	record.WantField(t, "put", "IndexesHistory", "I", 0, "Source")
	record.WantField(t, false, "IndexesHistory", "I", 0, "Definition", "Fields", "__all_fields", "Suggestions")
	if stats := n.Want(http.StatusOK, "GET", db+"/indexes/stats", ""); strings.Count(stats.Body, `"Notes":`) != 1 {
		t.Errorf("the statistics do not list the collection once: %s", stats.Body)
	}
	for _, path := range []string{"stats?name=X", "errors?name=X", "terms?name=X&field=F"} {
		n.Want(http.StatusNotFound, "GET", db+"/indexes/"+path, "")
		n.Want(http.StatusBadRequest, "GET", db+"/indexes/"+path, "", official...)
	}
	n.Want(http.StatusOK, "POST", db+"/queries", `{"Query":"from Notes where P = 1"}`)
	n.Want(http.StatusNoContent, "POST", db+"/indexes/set-priority", `{"IndexNames":["Auto/Notes/ByP"],"Priority":"Low"}`)
	n.Want(http.StatusBadRequest, "POST", db+"/indexes/set-priority", `{"IndexNames":["Auto/Notes/ByP"],"Priority":"Top"}`)
}
