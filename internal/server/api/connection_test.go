package api_test

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// After each of these requests, the same connection must serve the next one, so unread bodies must
// have been drained.
func TestConnection_IsReusableAfterError(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	c := n.Dial(t)
	body := strings.Repeat("x", 10_000)
	wantStatusThenReuse := func(status int, method, target, headers, body string) {
		t.Helper()
		c.Send(method + " " + target + " HTTP/1.1\r\nHost: h\r\n" + headers + "\r\n" + body)
		c.Want(status, method)
		c.Send("GET " + apitest.DocsPath + "?id=a HTTP/1.1\r\nHost: h\r\n\r\n")
		c.Want(http.StatusOK, "GET").WantField(t, 1.0, "Results", 0, "v")
	}
	lengthHeader := fmt.Sprintf("Content-Length: %d\r\n", len(body))
	chunkedBody := fmt.Sprintf("%x\r\n%s\r\n0\r\n\r\n", len(body), body)
	// invalid JSON
	wantStatusThenReuse(400, "PUT", apitest.DocsPath+"?id=b", lengthHeader, body)
	// no ID; body not read
	wantStatusThenReuse(400, "PUT", apitest.DocsPath, lengthHeader, body)
	// unknown database
	wantStatusThenReuse(503, "PUT", "/databases/nope/docs?id=b", lengthHeader, body)
	// unknown route
	wantStatusThenReuse(400, "POST", "/databases/db1/nothing", lengthHeader, body)
	// method not allowed
	wantStatusThenReuse(405, "DELETE", "/databases/db1/stats", lengthHeader, body)
	// unsupported encoding; body not read
	wantStatusThenReuse(501, "PATCH", apitest.DocsPath+"?id=a", "Content-Encoding: br\r\n"+lengthHeader, body)
	// invalid JSON, chunked
	wantStatusThenReuse(400, "PUT", apitest.DocsPath+"?id=b", "Transfer-Encoding: chunked\r\n", chunkedBody)
	wantStatusThenReuse(201, "PUT", apitest.DocsPath+"?id=c", "Transfer-Encoding: chunked\r\n", "1\r\n{\r\n1\r\n}\r\n0\r\n\r\n")
	wantStatusThenReuse(201, "PUT", apitest.DocsPath+"?id=c", "Content-Length: 2\r\nExpect: 100-continue\r\n", "{}")
	wantStatusThenReuse(404, "GET", apitest.DocsPath+"?id=none", lengthHeader, body) // unexpected body
	wantStatusThenReuse(204, "DELETE", apitest.DocsPath+"?id=none", "Content-Type: application/json; charset=UTF-8\r\n", "")
	wantStatusThenReuse(404, "HEAD", apitest.DocsPath+"?id=none", "", "")
	wantStatusThenReuse(200, "HEAD", "/databases/db1/stats", "", "")
	wantStatusThenReuse(400, "HEAD", apitest.DocsPath, "", "")
	wantStatusThenReuse(405, "HEAD", apitest.BulkDocsPath, "", "")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=big", `{"s":"`+strings.Repeat("x", 600_000)+`"}`)
	// a response large enough to be streamed
	wantStatusThenReuse(200, "HEAD", "/databases/db1/queries?query=from+@all_docs", "", "")
	wantStatusThenReuse(200, "GET", apitest.DocsPath+"?pageSize=9", "", "")
}

// A truncated or malformed body is never stored as a document.
func TestConnection_RejectsMalformedBodies(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.Start(t)
	wantRejected := func(status int, headers, body string) {
		t.Helper()
		c := n.Dial(t)
		c.Send("PUT " + apitest.DocsPath + "?id=broken HTTP/1.1\r\nHost: h\r\n" + headers + "\r\n" + body)
		if tcp, ok := c.Conn.(*net.TCPConn); ok {
			_ = tcp.CloseWrite()
		}
		c.Want(status, "PUT")
		n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=broken", "")
	}
	wantRejected(400, "Content-Length: 100\r\n", `{"v":1}`) // truncated
	// truncated, large Content-Length
	wantRejected(400, "Content-Length: 5000000\r\n", `{"v":1}`)
	wantRejected(400, "Content-Length: 5\r\n", `{"v":1}`)                      // Content-Length too small
	wantRejected(400, "Transfer-Encoding: chunked\r\n", "7\r\n{\"v\":1}\r\n")  // no last chunk
	wantRejected(400, "Transfer-Encoding: chunked\r\n", "zz\r\n{\"v\":1}\r\n") // invalid chunk size
	wantRejected(400, "Content-Length: x\r\n", `{"v":1}`)                      // invalid Content-Length
	// no length, so the body is empty
	wantRejected(400, "", `{"v":1}`)
	wantRejected(413, fmt.Sprintf("Content-Length: %d\r\n", web.BodyBytesMax+1), `{`) // too large
}

// In the cases, 404 means that the ID was accepted but no document has it, 503 that the database
// does not exist, and 400 that no route matches or that the request line is malformed.
//
// Error responses must be JSON. Responses with status 400 are exempt, because net/http rejects some
// malformed request lines itself, in plain text.
func TestConnection_HandlesUnusualRequestTargets(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantStatus := func(status int, target string) {
		t.Helper()
		c := n.Dial(t)
		c.Send("GET " + target + " HTTP/1.1\r\nHost: h\r\n\r\n")
		resp := c.Want(status, "GET")
		if status >= 400 && status != 400 && !json.Valid([]byte(resp.Body)) {
			t.Errorf("GET %s: body = %s, want valid JSON", target, resp.Body)
		}
	}
	wantStatus(404, apitest.DocsPath+"?&id=")
	wantStatus(404, apitest.DocsPath+"?id=a;b&&;")
	wantStatus(404, apitest.DocsPath+"?id=%zz")
	wantStatus(404, apitest.DocsPath+"?id=\xff\xfe")
	wantStatus(404, apitest.DocsPath+"?id=<>\"{}|^`")
	wantStatus(200, apitest.DocsPath+"?")
	wantStatus(200, apitest.DocsPath+"/")
	wantStatus(200, "http://other:1"+apitest.DocsPath)
	wantStatus(400, "//databases/db1/docs")
	wantStatus(400, "/databases/db1/docs/a")
	wantStatus(400, "/databases//docs")
	wantStatus(400, "/databases/db1")
	wantStatus(503, "/databases/%00%0A%ff/docs")
	wantStatus(400, "/databases/a%2Fb/docs")
	wantStatus(200, "/databases/%64b1/docs")
	wantStatus(400, apitest.DocsPath+"?id=a b") // an unescaped space ends the target
}

// Every response, including an error, names the server's version. A 405 response lists the methods
// of its path in the header Allow. A path that has no route for any method, such as /topology below
// a database, gets 400 instead.
func TestResponses_HaveVersionAndAllowHeaders(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, path := range []string{"/", "/nothing", apitest.DocsPath + "?id=none", "/databases/nope/stats", apitest.DocsPath + "?pageSize=x"} {
		if resp := n.Do("GET", path, ""); resp.Header.Get("Raven-Server-Version") == "" {
			t.Errorf("%s: no Raven-Server-Version", path)
		}
	}
	resp := n.Want(http.StatusMethodNotAllowed, "POST", "/databases/db1/stats", "")
	if allow := resp.Header.Get("Allow"); allow != "GET" {
		t.Errorf("Allow = %q, want the methods of the path's routes", allow)
	}
	if allow := n.Want(http.StatusMethodNotAllowed, "TRACE", apitest.DocsPath, "").Header.Get("Allow"); allow != "GET, POST, HEAD, PUT, DELETE, PATCH" {
		t.Errorf("Allow = %q, want the methods of the path's routes", allow)
	}
	n.Want(http.StatusBadRequest, "POST", "/databases/db1/topology", "")
}
