package api_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// An error describes the problem in terms of the request: the name of the property or parameter,
// its value, and what was expected.
func TestErrors_DescribeInvalidInput(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const db = "/databases/db1"
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	for _, tc := range []struct{ method, path, body, want string }{
		{"PUT", apitest.DocsPath + "?id=b", `{"a":}`, `line 1, column 6: expected a value`},
		{"PUT", apitest.DocsPath + "?id=b", `{"@metadata":{"@expires":"soon"}}`, `@expires must be a date such as`},
		{"GET", apitest.DocsPath + "?pageSize=x", ``, `parameter pageSize is "x": expected a non-negative integer`},
		{"PATCH", apitest.DocsPath + "?id=a", `{}`, `property Patch is missing`},
		{"POST", apitest.BulkDocsPath, `{"Commands":[{"Type":"ZAP"}]}`, `entry 0 of Commands: property Type is "ZAP": expected one of PUT, DELETE`},
		{"POST", db + "/queries", `{"Query":"fro Users"}`, `did you mean from?`},
		{"POST", db + "/timeseries?docId=a", `{"Name":"HR","Appends":[{"Timestamp":"x","Values":[1]}]}`, `property Timestamp is "x": expected a date`},
		{"GET", db + "/timeseries?docId=a&name=HR&from=x", ``, `parameter from is "x": expected a date`},
		{"POST", db + "/admin/revisions/config", `{"Default":5}`, `Default is number, expected an object`},
		{"POST", db + "/admin/documents-compression/config", `{"Collections":"Users"}`, `Collections is string, expected an array`},
		{"POST", db + "/admin/expiration/config", `{"Disabled":1}`, `Disabled is number, expected true or false`},
		{"PUT", db + "/hilo/return?tag=users", ``, `parameter end is missing`},
		{"PUT", db + "/cmpxchg?key=a&index=x", `{"Object":1}`, `parameter index is "x": expected an integer`},
		{"POST", "/admin/databases/set-lock", `{"DatabaseNames":["db1"],"Mode":"Zap"}`, `is not Unlock, PreventDeletesIgnore or PreventDeletesError`},
	} {
		message, _ := n.Want(http.StatusBadRequest, tc.method, tc.path, tc.body).Get(t, "Message").(string)
		if !strings.Contains(message, tc.want) {
			t.Errorf("%s %s %s: %q does not contain %q", tc.method, tc.path, tc.body, message, tc.want)
		}
	}
}

// These errors must not get a status that makes clients treat the node as down and fail over.
func TestStatusFor_PatchAndDeleteByQueryErrors(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		err    error
		status int
		class  string
	}{
		{&memory.BusyError{}, http.StatusTooManyRequests, "RavenException"},
		{&memory.LimitError{}, http.StatusRequestEntityTooLarge, "BadRequestException"},
		{&executor.MapReduceError{}, http.StatusBadRequest, "BadRequestException"},
	} {
		if status, class := api.StatusFor(tc.err); status != tc.status || class != "Raven.Client.Exceptions."+tc.class {
			t.Errorf("StatusFor(%T) = %d, %s; want %d, Raven.Client.Exceptions.%s", tc.err, status, class, tc.status, tc.class)
		}
	}
}

func TestErrors_TypeSurvivesCaseInsensitiveDecoding(t *testing.T) {
	t.Parallel()
	resp := apitest.Start(t).Want(http.StatusBadRequest, "GET", apitest.DocsPath+"?pageSize=x", "")
	resp.WantField(t, "about:blank", "type")
	var got struct{ Type string }
	if err := json.Unmarshal([]byte(resp.Body), &got); err != nil || !strings.HasSuffix(got.Type, ".BadRequestException") {
		t.Errorf("decoded Type = %q, %v; want BadRequestException", got.Type, err)
	}
}

func TestErrors_OfficialClientsGetStatusesThatTheyRaise(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const db = "/databases/db1"
	for _, tc := range []struct {
		method, path, body string
		official, other    int
	}{
		{"POST", "/admin/restore/database", `{"DatabaseName":"r","BackupLocation":"/absent"}`, 400, 404},
		{"POST", db + "/admin/backup/database?taskId=99", ``, 400, 404},
		{"POST", db + "/operations/kill?id=1", ``, 400, 404},
		{"POST", db + "/queries", `{"Query":"from index Absent"}`, 404, 404},
		{"GET", "/admin/databases?name=absent", ``, 404, 404},
		{"DELETE", "/admin/configuration/server-wide/task?type=Backup&name=absent", ``, 404, 404},
		{"POST", "/admin/databases/set-lock", `{"DatabaseNames":["absent"],"Mode":"Unlock"}`, 400, 503},
		{"POST", "/admin/databases/reorder?name=absent", `{"MembersOrder":["A"]}`, 400, 503},
		{"PUT", "/admin/databases/node?name=absent", ``, 400, 503},
		{"GET", "/topology?name=absent", ``, 503, 503},
		{"POST", "/authentication/2fa", ``, 501, 501},
		{"GET", "/admin/certificates/2fa/generate", ``, 501, 501},
		{"POST", db + "/admin/sql-migration/schema", ``, 501, 501},
		{"GET", db + "/subscriptions/performance/live", ``, 501, 501},
	} {
		f := func(want int, headers ...string) {
			resp := n.Do(tc.method, tc.path, tc.body, headers...)
			missing := resp.Header.Get("Database-Missing")
			if resp.Status != want || (missing != "") != (want == http.StatusServiceUnavailable) {
				t.Errorf("%s %s %q = %d with Database-Missing %q, want %d", tc.method, tc.path, headers, resp.Status, missing, want)
			}
		}
		f(tc.other)
		f(tc.other, "Raven-Client-Version", "5.4.0", "User-Agent", "rookery-go-client/1")
		f(tc.official, "Raven-Client-Version", "5.4.0")
	}
}
