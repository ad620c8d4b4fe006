package api_test

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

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
	f := func(status int, method, target, headers, body string) {
		t.Helper()
		c.Send(method + " " + target + " HTTP/1.1\r\nHost: h\r\n" + headers + "\r\n" + body)
		c.Want(status, method)
		c.Send("GET " + apitest.DocsPath + "?id=a HTTP/1.1\r\nHost: h\r\n\r\n")
		c.Want(http.StatusOK, "GET").WantField(t, 1.0, "Results", 0, "v")
	}
	sized := fmt.Sprintf("Content-Length: %d\r\n", len(body))
	chunked := fmt.Sprintf("%x\r\n%s\r\n0\r\n\r\n", len(body), body)
	f(400, "PUT", apitest.DocsPath+"?id=b", sized, body)                               // invalid JSON
	f(400, "PUT", apitest.DocsPath, sized, body)                                       // no ID; body not read
	f(503, "PUT", "/databases/nope/docs?id=b", sized, body)                            // unknown database
	f(400, "POST", "/databases/db1/nothing", sized, body)                              // unknown route
	f(405, "DELETE", "/databases/db1/stats", sized, body)                              // method not allowed
	f(501, "PATCH", apitest.DocsPath+"?id=a", "Content-Encoding: br\r\n"+sized, body)  // rejected; body not read
	f(400, "PUT", apitest.DocsPath+"?id=b", "Transfer-Encoding: chunked\r\n", chunked) // invalid JSON, chunked
	f(201, "PUT", apitest.DocsPath+"?id=c", "Transfer-Encoding: chunked\r\n", "1\r\n{\r\n1\r\n}\r\n0\r\n\r\n")
	f(201, "PUT", apitest.DocsPath+"?id=c", "Content-Length: 2\r\nExpect: 100-continue\r\n", "{}")
	f(404, "GET", apitest.DocsPath+"?id=none", sized, body) // unexpected body
	f(204, "DELETE", apitest.DocsPath+"?id=none", "Content-Type: application/json; charset=UTF-8\r\n", "")
	f(404, "HEAD", apitest.DocsPath+"?id=none", "", "")
	f(200, "HEAD", "/databases/db1/stats", "", "")
	f(400, "HEAD", apitest.DocsPath, "", "")
	f(405, "HEAD", apitest.BulkDocsPath, "", "")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=big", `{"s":"`+strings.Repeat("x", 600_000)+`"}`)
	f(200, "HEAD", "/databases/db1/queries?query=from+@all_docs", "", "") // a response large enough to be streamed
	f(200, "GET", apitest.DocsPath+"?pageSize=9", "", "")
}

// A truncated or malformed body is never stored as a document.
func TestConnection_RejectsMalformedBodies(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	f := func(status int, head, body string) {
		t.Helper()
		c := n.Dial(t)
		c.Send("PUT " + apitest.DocsPath + "?id=broken HTTP/1.1\r\nHost: h\r\n" + head + "\r\n" + body)
		if tcp, ok := c.Conn.(*net.TCPConn); ok {
			_ = tcp.CloseWrite()
		}
		c.Want(status, "PUT")
		n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=broken", "")
	}
	f(400, "Content-Length: 100\r\n", `{"v":1}`)                           // truncated
	f(400, "Content-Length: 5000000\r\n", `{"v":1}`)                       // truncated, large Content-Length
	f(400, "Content-Length: 5\r\n", `{"v":1}`)                             // Content-Length too small
	f(400, "Transfer-Encoding: chunked\r\n", "7\r\n{\"v\":1}\r\n")         // no last chunk
	f(400, "Transfer-Encoding: chunked\r\n", "zz\r\n{\"v\":1}\r\n")        // invalid chunk size
	f(400, "Content-Length: x\r\n", `{"v":1}`)                             // invalid Content-Length
	f(400, "", `{"v":1}`)                                                  // no length, so the body is empty
	f(413, fmt.Sprintf("Content-Length: %d\r\n", web.BodyBytesMax+1), `{`) // too large
}

func TestConnection_UnusualRequestTargets(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	f := func(status int, target string) {
		t.Helper()
		c := n.Dial(t)
		c.Send("GET " + target + " HTTP/1.1\r\nHost: h\r\n\r\n")
		a := c.Want(status, "GET")
		if status >= 400 && status != 400 && !json.Valid([]byte(a.Body)) {
			t.Errorf("GET %s: body = %s, want valid JSON", target, a.Body)
		}
	}
	f(404, apitest.DocsPath+"?&id=")
	f(404, apitest.DocsPath+"?id=a;b&&;")
	f(404, apitest.DocsPath+"?id=%zz")
	f(404, apitest.DocsPath+"?id=\xff\xfe")
	f(404, apitest.DocsPath+"?id=<>\"{}|^`")
	f(200, apitest.DocsPath+"?")
	f(200, apitest.DocsPath+"/")
	f(200, "http://other:1"+apitest.DocsPath)
	f(400, "//databases/db1/docs")
	f(400, "/databases/db1/docs/a")
	f(400, "/databases//docs")
	f(400, "/databases/db1")
	f(503, "/databases/%00%0A%ff/docs")
	f(400, "/databases/a%2Fb/docs")
	f(200, "/databases/%64b1/docs")
	f(400, apitest.DocsPath+"?id=a b") // an unescaped space ends the target
}

func TestResponses_HaveVersionAndAllowHeaders(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, path := range []string{"/", "/nothing", apitest.DocsPath + "?id=none", "/databases/nope/stats", apitest.DocsPath + "?pageSize=x"} {
		if a := n.Do("GET", path, ""); a.Header.Get("Raven-Server-Version") == "" {
			t.Errorf("%s: no Raven-Server-Version", path)
		}
	}
	a := n.Want(http.StatusMethodNotAllowed, "POST", "/databases/db1/stats", "")
	if allow := a.Header.Get("Allow"); allow != "GET" {
		t.Errorf("Allow = %q, want the methods of the path's routes", allow)
	}
	if allow := n.Want(http.StatusMethodNotAllowed, "TRACE", apitest.DocsPath, "").Header.Get("Allow"); allow != "GET, POST, HEAD, PUT, DELETE, PATCH" {
		t.Errorf("Allow = %q, want the methods of the path's routes", allow)
	}
	n.Want(http.StatusBadRequest, "POST", "/databases/db1/topology", "")
}
