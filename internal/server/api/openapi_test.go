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
	a := n.Want(http.StatusOK, "GET", "/openapi.json", "")
	a.WantField(t, "3.1.0", "openapi")
	a.WantField(t, "getDatabaseDocs", "paths", "/databases/{db}/docs", "get", "operationId")
	n.Want(http.StatusNotModified, "GET", "/openapi.json", "", "If-None-Match", a.Header.Get("ETag"))
}

// The contract checker must report requests and responses that deviate from the OpenAPI document.
func TestContract_DetectsViolations(t *testing.T) {
	t.Parallel()
	c, err := apitest.NewContract()
	if err != nil {
		t.Fatal(err)
	}
	const path = "/databases/a/revisions/count"
	for _, x := range []struct {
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
		x.Method, x.AnswerType = "GET", "application/json; charset=utf-8"
		if x.Status == 0 {
			x.Status = http.StatusOK
		}
		got := strings.Join(c.Check(&x.RoundTrip), "\n")
		if (x.want == "") != (got == "") || !strings.Contains(got, x.want) {
			t.Errorf("Check(%s, response %s) = %q, want it to contain %q", x.Target, x.Answer, got, x.want)
		}
	}
}
