package api_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// A third-party page can make a browser send requests with the user's certificate. The browser
// keeps the page from reading the responses; the server must keep it from writing.
func TestHandler_RejectsCrossOriginWrites(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	defer n.CheckStorage()
	const docPath = "/databases/db1/docs?id=a"
	wantStatus := func(status int, method string, headers ...string) apitest.Response {
		t.Helper()
		return n.Want(status, method, docPath, map[string]string{"PUT": `{}`}[method], headers...)
	}
	wantStatus(http.StatusCreated, "PUT")
	wantStatus(http.StatusCreated, "PUT", "Sec-Fetch-Site", "same-origin", "Origin", n.URL)
	wantStatus(http.StatusCreated, "PUT", "Origin", n.URL)
	wantStatus(http.StatusForbidden, "PUT", "Sec-Fetch-Site", "cross-site", "Origin", "http://evil.example").WantError(t, "AuthorizationException", "http://evil.example")
	wantStatus(http.StatusForbidden, "DELETE", "Sec-Fetch-Site", "same-site", "Origin", "http://127.0.0.1:1")
	wantStatus(http.StatusForbidden, "DELETE", "Origin", "http://evil.example")
	wantStatus(http.StatusOK, "GET", "Sec-Fetch-Site", "cross-site")
}
