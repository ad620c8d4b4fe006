package docapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Results are in the order of the operations or names in the request. A Delete has no result, and a
// missing counter is null. A name that a GET repeats is returned once, so the names likes, "", x
// and LIKES give one counter and two nulls; with full=true, that counter has CounterValues. For a
// missing document, a GET without names returns no counters, and a POST that gets one counter
// returns one null.
func TestCounters_ResultsFollowRequestOrder(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", `{}`)
	resp := n.Want(http.StatusOK, "POST", apitest.CountersPath, apitest.CounterOps("users/1", `{"Type":"Increment","CounterName":"Likes","Delta":3},
		{"Type":"increment","CounterName":"likes"},{"Type":"Delete","CounterName":"none"},{"Type":"Get","CounterName":"none"},{"Type":"Put","CounterName":"b","Delta":-7}`))
	resp.WantField(t, 3.0, "Counters", 0, "TotalValue")
	resp.WantField(t, 4.0, "Counters", 1, "TotalValue")
	// The name is spelled as in the request, because clients look it up that way.
	resp.WantField(t, "likes", "Counters", 1, "CounterName")
	resp.WantField(t, nil, "Counters", 2)
	resp.WantField(t, -7.0, "Counters", 3, "TotalValue")

	byName := n.Want(http.StatusOK, "GET", apitest.CountersPath+"?docId=USERS/1&counter=likes&counter=&counter=x&counter=LIKES&full=true", "")
	byName.WantField(t, 4.0, "Counters", 0, "TotalValue")
	byName.WantField(t, "likes", "Counters", 0, "CounterName")
	n.Want(http.StatusOK, "GET", apitest.CountersPath+"?docId=users/1", "").WantField(t, "Likes", "Counters", 1, "CounterName")
	if !strings.Contains(byName.Body, `"CounterValues":{"A-`) || !strings.HasSuffix(byName.Body, `},null,null]}`) {
		t.Errorf("counters by name = %s, want a counter with CounterValues of node A, then two nulls", byName.Body)
	}
	if missing := n.Want(http.StatusOK, "GET", apitest.CountersPath+"?docId=users/9", ""); missing.Body != `{"Counters":[]}` {
		t.Errorf(`counters of a missing document = %s, want {"Counters":[]}`, missing.Body)
	}
	// A POST that only reads is not a write, and does not require the document to exist.
	posted := n.Want(http.StatusOK, "POST", apitest.CountersPath, apitest.CounterOps("users/9", `{"Type":"Get","CounterName":"likes"}`))
	if posted.Body != `{"Counters":[null]}` {
		t.Errorf(`Get operation on a missing document = %s, want {"Counters":[null]}`, posted.Body)
	}
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 1.0, "CountOfCounterEntries")
}

func TestCounters_RejectInvalidOperations(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	wantError := func(status int, class, substring, body string) {
		t.Helper()
		n.Want(status, "POST", apitest.CountersPath, body).WantError(t, class, substring)
	}
	const badRequest = "BadRequestException"
	wantError(400, badRequest, "property Documents", `{}`)
	wantError(400, badRequest, "a JSON object", `{"Documents":[1]}`)
	wantError(400, badRequest, "property DocumentId", `{"Documents":[{"Operations":[]}]}`)
	wantError(400, badRequest, "property Operations", `{"Documents":[{"DocumentId":"a"}]}`)
	wantError(400, badRequest, "a JSON object", apitest.CounterOps("a", `1`))
	wantError(400, badRequest, "property Type", apitest.CounterOps("a", `{"Type":"None","CounterName":"x"}`))
	wantError(400, badRequest, "property Delta", apitest.CounterOps("a", `{"Type":"Increment","CounterName":"x","Delta":1.5}`))
	wantError(400, badRequest, "property Delta", apitest.CounterOps("a", `{"Type":"Increment","CounterName":"x","Delta":9223372036854775808}`))
	wantError(400, badRequest, "counter name", apitest.CounterOps("a", `{"Type":"Increment","Delta":1}`))
	wantError(413, badRequest, "limit is 512", apitest.CounterOps("a", `{"Type":"Put","CounterName":"`+strings.Repeat("x", 513)+`","Delta":1}`))
	wantError(500, "DocumentDoesNotExistException", "Document b does not exist", apitest.CounterOps("b", `{"Type":"Delete","CounterName":"x"}`))
	n.Want(http.StatusOK, "POST", apitest.CountersPath, apitest.CounterOps("a", `{"Type":"Put","CounterName":"x","Delta":-9223372036854775808}`))
	wantError(400, "CounterOverflowException", "64-bit",
		apitest.CounterOps("a", `{"Type":"Increment","CounterName":"y"},{"Type":"Increment","CounterName":"x","Delta":-1}`))
	n.Want(http.StatusBadRequest, "GET", apitest.CountersPath, "").WantError(t, badRequest, "parameter docId")
	if after := n.Want(http.StatusOK, "GET", apitest.CountersPath+"?docId=a", ""); strings.Contains(after.Body, `"y"`) {
		t.Errorf("a rejected batch changed a counter: %s", after.Body)
	}
}

// A batch result lists each counter once, with its value after the command. Counters that do not
// exist then are omitted instead of being null, so only x is listed here.
func TestBulkDocs_ChangesCounters(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	resp := n.Want(http.StatusCreated, "POST", "/databases/db1/bulk_docs", `{"Commands":[{"Type":"PUT","Id":"a","Document":{}},
		{"Type":"Counters","Id":"a","Counters":{"DocumentId":"a","Operations":[{"Type":"Increment","CounterName":"x","Delta":2},{"Type":"Increment","CounterName":"gone"},
			{"Type":"Increment","CounterName":"X","Delta":3},{"Type":"Delete","CounterName":"gone"},{"Type":"Get","CounterName":"none"}]}}]}`)
	resp.WantField(t, 5.0, "Results", 1, "CountersDetail", "Counters", 0, "TotalValue")
	if strings.Count(resp.Body, "TotalValue") != 1 || strings.Contains(resp.Body, "null,") || strings.Contains(resp.Body, ",null") {
		t.Errorf("batch response = %s, want exactly one TotalValue and no null entries", resp.Body)
	}
	vector := resp.Get(t, "Results", 1, "DocumentChangeVector")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, vector, "Results", 0, "@metadata", "@change-vector")
}

func TestBulkDocs_StreamsLongListOfCounters(t *testing.T) {
	t.Parallel()
	const count = 20_000
	operations := make([]string, count)
	for i := range operations {
		operations[i] = fmt.Sprintf(`{"Type":"Increment","CounterName":"c%d","Delta":%[1]d}`, i)
	}
	n := apitest.Start(t)
	resp := n.Want(http.StatusCreated, "POST", "/databases/db1/bulk_docs", `{"Commands":[{"Type":"PUT","Id":"a","Document":{}},
		{"Type":"Counters","Id":"a","Counters":{"DocumentId":"a","Operations":[`+strings.Join(operations, ",")+`]}}]}`)
	resp.WantField(t, float64(count-1), "Results", 1, "CountersDetail", "Counters", count-1, "TotalValue")
	if length := resp.Header.Get("Content-Length"); length != "" {
		t.Errorf("the response has the Content-Length %s, want a stream", length)
	}
}

// The ETag of a response with included counters changes with their values, although the documents
// do not change. With @all_counters, a document without counters, here b, gets an empty list.
func TestGetDocuments_IncludesCounters(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=b", `{}`)
	etags := map[string]bool{}
	for _, value := range []float64{1, 2, 3} {
		n.Want(http.StatusOK, "POST", apitest.CountersPath, apitest.CounterOps("a", `{"Type":"Increment","CounterName":"x"}`))
		resp := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=A&id=b&id=none&counter=x&counter=y", "")
		resp.WantField(t, value, "CounterIncludes", "a", 0, "TotalValue")
		resp.WantField(t, nil, "CounterIncludes", "a", 1)
		resp.WantField(t, nil, "CounterIncludes", "b", 0)
		etags[resp.Header.Get("ETag")] = true
	}
	if len(etags) != 3 {
		t.Errorf("ETags = %v, want 3 different values", etags)
	}
	all := n.Want(http.StatusOK, "POST", apitest.DocsPath+"?counter=@all_counters", `{"Ids":["a","b"]}`)
	if !strings.Contains(all.Body, `"b":[]}`) {
		t.Errorf("included counters = %s, want an empty list for b", all.Body)
	}
}

func TestCounters_GetAllInBatchReturnsFinalValues(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusOK, "POST", "/databases/db1/counters", `{"Documents":[{"DocumentId":"a","Operations":[
		{"Type":"Increment","CounterName":"x"},{"Type":"Increment","CounterName":"y"},{"Type":"GetAll"}]}]}`).
		WantField(t, "y", "Counters", 3, "CounterName")
	resp := n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, `{"Commands":[{"Type":"Counters","Id":"a","Counters":
		{"DocumentId":"a","Operations":[{"Type":"GetAll"},{"Type":"Increment","CounterName":"x"}]}}]}`)
	resp.WantField(t, "y", "Results", 0, "CountersDetail", "Counters", 0, "CounterName")
	resp.WantField(t, 2.0, "Results", 0, "CountersDetail", "Counters", 1, "TotalValue")
}
