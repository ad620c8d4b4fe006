package api_test

import (
	"net/http"
	"strings"
	"testing"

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
		{&executor.SharedMemoryLimitError{}, http.StatusTooManyRequests, "RavenException"},
		{&executor.TooManyMatchesError{}, http.StatusRequestEntityTooLarge, "BadRequestException"},
		{&executor.MapReduceError{}, http.StatusBadRequest, "BadRequestException"},
	} {
		if status, class := api.StatusFor(tc.err); status != tc.status || class != "Raven.Client.Exceptions."+tc.class {
			t.Errorf("StatusFor(%T) = %d, %s; want %d, Raven.Client.Exceptions.%s", tc.err, status, class, tc.status, tc.class)
		}
	}
}
