package api_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestOpenAPI_IsServed(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	resp := n.Want(http.StatusOK, "GET", "/openapi.json", "")
	resp.WantField(t, "3.1.0", "openapi")
	resp.WantField(t, "getDatabaseDocs", "paths", "/databases/{db}/docs", "get", "operationId")
	n.Want(http.StatusNotModified, "GET", "/openapi.json", "", "If-None-Match", resp.Header.Get("ETag"))
}

// The contract checker must report requests and responses that deviate from the OpenAPI document.
// In each case, want is part of the expected report, or empty if there must be none. The status is
// 200 unless the case sets another.
func TestContract_DetectsViolations(t *testing.T) {
	t.Parallel()
	c, err := apitest.NewContract()
	if err != nil {
		t.Fatal(err)
	}
	const path = "/databases/a/revisions/count"
	for _, tc := range []struct {
		apitest.RoundTrip
		want string
	}{
		{apitest.RoundTrip{Target: path + "?ID=a", Answer: `{"RevisionsCount":1}`}, ""},
		{apitest.RoundTrip{Target: path, Answer: `{"RevisionsCount":1}`}, "parameter id is missing"},
		{apitest.RoundTrip{Target: path + "?id=a&odd=1", Answer: `{"RevisionsCount":1}`}, "parameter odd"},
		{apitest.RoundTrip{Target: path + "?id=a", Answer: `{"RevisionsCount":"1"}`}, "want integer"},
		{apitest.RoundTrip{Target: path + "?id=a", Answer: `{}`}, "missing property 'RevisionsCount'"},
		{apitest.RoundTrip{Target: path + "?id=a", Answer: `{"RevisionsCount":1,"Odd":1}`}, "'Odd' not allowed"},
		{apitest.RoundTrip{Target: path + "?id=a", Status: 202}, "status 202"},
		{apitest.RoundTrip{Target: path + "?id=a", Status: 500, Answer: `{"Type":"x"}`}, "missing properties"},
		{apitest.RoundTrip{Target: "/databases?start=x", Answer: `{"Databases":[]}`}, "parameter start"},
	} {
		tc.Method, tc.AnswerType = "GET", "application/json; charset=utf-8"
		if tc.Status == 0 {
			tc.Status = http.StatusOK
		}
		got := strings.Join(c.Check(&tc.RoundTrip), "\n")
		if (tc.want == "") != (got == "") || !strings.Contains(got, tc.want) {
			t.Errorf("Check(%s, response %s) = %q, want a report that contains %q (no report if that is empty)", tc.Target, tc.Answer, got, tc.want)
		}
	}
}

// The tests of package taskapi validate files against the schemas.
func TestDefinitionSchema_SelectsKind(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "GET", "/definition-schema?kind=indexes", "").WantField(t, "IndexDefinition", "title")
	n.Want(http.StatusBadRequest, "GET", "/definition-schema?kind=index", "").WantError(t, "BadRequestException", "indexes")
}
