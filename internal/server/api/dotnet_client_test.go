package api_test

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// dotNetNode sends requests to the database db1 as the .NET client does.
type dotNetNode struct {
	*apitest.Node
	t *testing.T
}

func startDotNet(t *testing.T) dotNetNode {
	t.Helper()
	t.Parallel()
	return dotNetNode{apitest.Start(t), t}
}

func (n dotNetNode) send(target, body string, headers ...string) apitest.Response {
	n.t.Helper()
	method, path, _ := strings.Cut(target, " ")
	if path[0] != '/' {
		path = "/databases/db1/" + path
	}
	return n.Do(method, path, body, append(headers, "Raven-Client-Version", "5.4.0.54")...)
}

// expect checks that the body of the response contains want.
func (n dotNetNode) expect(target, body, want string, headers ...string) {
	n.t.Helper()
	if got := n.send(target, body, headers...).Body; !strings.Contains(got, want) {
		n.t.Errorf("%s %.200q: got %.600s, want %s", target, body, got, want)
	}
}

func (n dotNetNode) put(id, properties string) {
	n.t.Helper()
	n.expect("PUT docs?collection=Orders&id="+id, "{"+properties+"}", "ChangeVector")
}

func gzipText(s string) string {
	var b strings.Builder
	w := gzip.NewWriter(&b)
	_, _ = w.Write([]byte(s))
	_ = w.Close()
	return b.String()
}

func bodyPart(headers, content string) string {
	return "--b\r\n" + headers + "\r\n\r\n" + content + "\r\n"
}

func TestDotNet_MultipartBodies(t *testing.T) {
	n := startDotNet(t)
	const options = "Content-Encoding: gzip\r\nContent-Disposition: form-data; name=importOptions"
	const form, mixed = `multipart/form-data; boundary="b"`, `multipart/mixed; boundary="b"`
	file := bodyPart("Content-Disposition: form-data; name=file", `{"BuildVersion":54,"Docs":[{"@metadata":{"@id":"o/1"}}]}`) + "--b--"
	id := n.NextOperationID()
	n.send("POST smuggler/import?operationId="+id, bodyPart(options, "not gzip")+file, "Content-Type", form)
	n.expect("GET operations/state?id="+id, "", `"Faulted"`)
	n.send("POST smuggler/import?operationId="+id, bodyPart(options, gzipText("{}"))+file, "Content-Type", form)
	n.expect("GET operations/state?id="+id, "", `,"Documents":{"ReadCount":1,"ErroredCount":0,"SkippedCount":0,"Processed":true`)

	commands := gzipText(`{"Commands":[{"Id":"o/1","Name":"a","Type":"AttachmentPUT"}]}`)
	content := bodyPart("Command-Type: AttachmentStream", "hello") + "--b--"
	n.expect("POST bulk_docs", bodyPart("Content-Encoding: br", commands)+content, "NotSupported", "Content-Type", mixed)
	n.send("POST bulk_docs", bodyPart("Content-Encoding: gzip", commands)+content, "Content-Type", mixed)
	if r := n.send("GET attachments?id=o/1&name=a", ""); r.Body != "hello" || !slices.Equal(r.Header["Content-Type"], []string{""}) {
		t.Errorf("got %q with the type %q", r.Body, r.Header["Content-Type"])
	}
}

func TestDotNet_TimeSeries(t *testing.T) {
	n := startDotNet(t)
	n.put("o/1", "")
	n.send("POST bulk_insert", `[{"Id":"o/1","Type":"TimeSeriesBulkInsert","TimeSeries":{"Name":"t","Appends":[[638396640000000000,1,1.5]]}}]`)
	const query = `{"Query":"from Orders select timeseries(from t) as __timeSeriesQueryFunction0"}`
	n.expect("POST streams/queries", query, `},"__timeSeriesQueryFunction":[{"Timestamp":"2024-01-01T00:00:00.0000000Z"`)
	n.expect("POST streams/queries", query, `[{"__timeSeriesQueryFunction0":{"Results"`, "User-Agent", "node")
	if got := n.send("GET timeseries/stats?docId=absent", "").Status; got != http.StatusNotFound {
		t.Errorf("statistics of a missing document: got status %d", got)
	}
}

func TestDotNet_Responses(t *testing.T) {
	n := startDotNet(t)
	const claim = `{"Commands":[{"Id":"k","Index":0,"Document":{"Object":1},"Type":"CompareExchangePUT"}],"TransactionMode":"ClusterWide"}`
	n.send("POST bulk_docs", claim)
	n.expect("POST bulk_docs", claim, `"ConcurrencyViolations":[{"Id":"k","Type":"CompareExchange","Expected":0,"Actual":`)
	n.expect("GET /admin/traffic-watch/configuration", "", `"Databases":null`)
	n.expect("DELETE /admin/databases", `{"DatabaseNames":["absent","db1"],"HardDelete":true}`, "PendingDeletes")
	n.expect("GET stats", "", "DatabaseDoesNotExist")
}

func TestResponses_AreCompressedIfLarge(t *testing.T) {
	n := startDotNet(t)
	n.put("small", "")
	n.put("large", `"Text":"`+strings.Repeat("pear ", 200_000)+`"`)
	f := func(path, accepted, site, want string) {
		t.Helper()
		serve := func(accepted string) *httptest.ResponseRecorder {
			r, w := httptest.NewRequestWithContext(t.Context(), "GET", "http://localhost/databases/db1/"+path, nil), httptest.NewRecorder()
			r.RemoteAddr, r.Header = "127.0.0.1:1", http.Header{"Accept-Encoding": {accepted}, "Sec-Fetch-Site": {site}}
			n.Handler.ServeHTTP(w, r)
			return w
		}
		w := serve(accepted)
		if got := w.Header().Get("Content-Encoding"); got != want {
			t.Fatalf("%s, %s: got the encoding %q, want %q", path, accepted, got, want)
		}
		var body io.Reader
		switch want {
		case "":
			return
		case "gzip":
			body, _ = gzip.NewReader(w.Body)
		case "zstd":
			body, _ = zstd.NewReader(w.Body, zstd.WithDecoderConcurrency(1))
		}
		if text, err := io.ReadAll(body); err != nil || string(text) != serve("").Body.String() {
			t.Errorf("%s, %s: got %d other bytes and %v", path, accepted, len(text), err)
		}
	}
	f("docs?id=large", "gzip, zstd", "", "zstd")
	f("docs?id=large", "GZIP, zstd;q=0.5", "same-origin", "gzip")
	f("streams/docs", "gzip", "", "gzip")
	f("docs?id=large", "br, gzip;q=0", "", "")
	f("docs?id=large", "gzip", "same-site", "")
	f("docs?id=small", "gzip", "", "")
	f("smuggler/export", "gzip", "", "")
}
