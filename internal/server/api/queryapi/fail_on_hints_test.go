package queryapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/shape"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const (
	mismatchQuery = "from Shops where Size > '10'" // has the hint TypeMismatch, with a proposed query
	dbSettingsURL = "/databases/db1/admin/configuration/settings"
)

func setFailOnHints(n *apitest.Node, value string) {
	n.Want(http.StatusNoContent, "PUT", dbSettingsURL, fmt.Sprintf(`{"Query.FailOnHints":%q}`, value))
}

func waitingQueryBody(text string) string {
	return fmt.Sprintf(`{"Query":%q,"WaitForNonStaleResults":true}`, text)
}

func TestFailOnHints_RefusesQueriesAndStreams(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	body := waitingQueryBody(mismatchQuery)
	for value, status := range map[string]int{
		"false": http.StatusOK, "OpenRange": http.StatusOK,
		"TRUE": http.StatusBadRequest, "openrange, typemismatch": http.StatusBadRequest,
	} {
		setFailOnHints(n, value)
		n.Want(status, "POST", apitest.QueriesPath, body)
		n.Want(status, "GET", apitest.QueriesPath+"?query="+url.QueryEscape(mismatchQuery), "")
		for _, format := range []string{"json", "jsonl", "csv", "array", "lines"} {
			n.Want(status, "POST", "/databases/db1/streams/queries?format="+format, body)
		}
		n.Want(http.StatusOK, "POST", apitest.QueriesPath+"?allowHints=true", body)
	}

	setFailOnHints(n, "true")
	refused := n.Want(http.StatusBadRequest, "POST", apitest.QueriesPath, body)
	hint := decodeHints(t, refused.Body)[0]
	for _, text := range []string{"Query.FailOnHints", hint.Message, "Proposed query: " + hint.Query} {
		refused.WantError(t, "InvalidQueryException", text)
	}
	runQuery(n, hint.Query).WantField(t, 2.0, "TotalResults")

	invalid := n.Want(http.StatusBadRequest, "PUT", dbSettingsURL, `{"Query.FailOnHints":"Open"}`)
	invalid.WantError(t, "BadRequestException", "OpenRange")
}

func TestFailOnHints_RefusesChangesInTheRequest(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	setFailOnHints(n, "OpenRange,EmptyCondition")
	for kind, text := range map[string]string{
		"OpenRange":      "from Shops where Size < $none",
		"EmptyCondition": "from Shops where when($none != null, Size = $none)",
	} {
		const format = `{"Query":%q,"QueryParameters":{"none":null}}`
		for method, body := range map[string]string{
			"DELETE": fmt.Sprintf(format, text),
			"PATCH":  fmt.Sprintf(`{"Query":`+format+`}`, text+" update { this.Size = 0 }"),
		} {
			n.Want(http.StatusBadRequest, method, apitest.QueriesPath, body).WantError(t, "InvalidQueryException", kind)
			dryRun := n.Want(http.StatusOK, method, apitest.QueriesPath+"/test", body)
			dryRun.WantField(t, 3.0, "TotalResults")
			dryRun.WantField(t, kind, "Hints", 0, "Kind")
			dryRun.WantField(t, kind, "RefusedKinds", 0)
		}
	}
	runQuery(n, "from Shops where Size > 0").WantField(t, 3.0, "TotalResults")

	started := n.Want(http.StatusAccepted, "DELETE", apitest.QueriesPath, `{"Query":"from Shops where Sise = 1"}`)
	n.AwaitStartedOperation(started).WantField(t, "UnknownField", "Result", "Hints", 0, "Kind")
}

func TestDeleteByQuery_DryRunCountsWhatTheDeleteRemoves(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]float64{
		"from Shops":                                      3,
		"from Shops limit 2, 5":                           1,
		"from Shops where City = 'ulm'":                   2,
		"from Shops filter Size > 10":                     2,
		"from Shops where id() in ('shops/1', 'shops/9')": 1,
		"from index Tags":                                 2, // shops/1 has two entries
	} {
		n := apitest.StartWithShops(t)
		n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes",
			`{"Indexes":[{"Name":"Tags","Maps":["from s in docs.Shops from t in s.Tags select new { Tag = t }"]}]}`)
		body := waitingQueryBody(text)
		n.Want(http.StatusOK, "DELETE", apitest.QueriesPath+"/test", body).WantField(t, want, "TotalResults")
		patch := `{"Query":` + waitingQueryBody(text+" update { this.a = 1 }") + `}`
		n.Want(http.StatusOK, "PATCH", apitest.QueriesPath+"/test", patch).WantField(t, want, "TotalResults")
		n.Want(http.StatusOK, "DELETE", apitest.QueriesPath+"?test=true", body).WantField(t, want, "TotalResults")
		n.Want(http.StatusOK, "PATCH", apitest.QueriesPath+"?test=true", patch).WantField(t, want, "TotalResults")
		started := n.Want(http.StatusAccepted, "DELETE", apitest.QueriesPath, body)
		n.AwaitStartedOperation(started).WantField(t, want, "Result", "Total")
	}
}

func TestDeleteByQuery_DryRunReportsStaleIndex(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	const text = "from Shops where City = 'ulm'"
	runQuery(n, text)
	n.Do("POST", "/databases/db1/admin/indexes/stop", "")
	n.Put("shops/4", "Shops")
	n.Want(http.StatusOK, "DELETE", apitest.QueriesPath+"/test", fmt.Sprintf(`{"Query":%q}`, text)).WantField(t, true, "IsStale")
	timesOut := fmt.Sprintf(`{"Query":%q,"WaitForNonStaleResults":true,"WaitForNonStaleResultsTimeout":1}`, text)
	n.Want(http.StatusOK, "DELETE", apitest.QueriesPath+"/test", timesOut).WantField(t, true, "IsStale")
	n.Want(http.StatusBadRequest, "DELETE", apitest.QueriesPath+"/test", `{"Query":"from Shops select count()"}`)
}

func TestShapes_CountHintsWithoutValues(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	runQuery(n, "from Shops where Size > 10")
	runQuery(n, "from Shops where Size > '987654321'")
	setFailOnHints(n, "TypeMismatch")
	n.Want(http.StatusBadRequest, "POST", apitest.QueriesPath, waitingQueryBody(mismatchQuery))
	n.Want(http.StatusBadRequest, "DELETE", apitest.QueriesPath, waitingQueryBody(mismatchQuery))
	n.Want(http.StatusOK, "DELETE", apitest.QueriesPath+"/test", waitingQueryBody(mismatchQuery))

	body := n.Want(http.StatusOK, "GET", "/databases/db1/debug/queries/shapes", "").Body
	if strings.Contains(body, "987654321") {
		t.Errorf("the statistics contain a value: %s", body)
	}
	var resp struct {
		Results []struct {
			Kind string
			shape.Counters
			Hints []shape.HintCount
		}
	}
	if err := json.Unmarshal([]byte(body), &resp); err != nil || len(resp.Results) != 2 {
		t.Fatalf("got %s (%v), want two shapes", body, err)
	}
	want := map[string]string{
		"query":  "3 calls, 1 errors, 2 with hints, TypeMismatch:2",
		"delete": "1 calls, 1 errors, 1 with hints, TypeMismatch:1",
	}
	for _, s := range resp.Results {
		got := fmt.Sprintf("%d calls, %d errors, %d with hints", s.Calls, s.Errors, s.HintCalls)
		for _, hint := range s.Hints {
			got += fmt.Sprintf(", %s:%d", hint.Kind, hint.Calls)
		}
		if got != want[s.Kind] {
			t.Errorf("%s: got %q, want %q", s.Kind, got, want[s.Kind])
		}
	}
}
