package api_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

const limitsPage = "../../../docs/reference/limits.md"

// limitCase is a documented limit, with a request that exceeds it.
type limitCase struct {
	name         string
	value        int
	unit         string
	method, path string
	body         string
}

func limitCases() []limitCase {
	const db = "/databases/db1"
	tooLong := func(n int) string { return strings.Repeat("x", n+1) }
	tooMany := func(n int, item string) string { return strings.Repeat(item+",", n) + item }
	return []limitCase{
		{"id of a document", docstore.IDBytesMax, "bytes", "PUT", apitest.DocsPath + "?id=" + tooLong(docstore.IDBytesMax), `{}`},
		{
			"name of a collection", docstore.CollectionBytesMax, "bytes", "PUT", apitest.DocsPath + "?id=a",
			`{"@metadata":{"@collection":"` + tooLong(docstore.CollectionBytesMax) + `"}}`,
		},
		{
			"arrays and objects inside each other", jsondoc.DepthMax, "", "PUT", apitest.DocsPath + "?id=a",
			`{"a":` + strings.Repeat("[", jsondoc.DepthMax) + strings.Repeat("]", jsondoc.DepthMax) + `}`,
		},
		{"requests in a `multi_get`", api.MultiGetCountMax, "", "POST", db + "/multi_get", `{"Requests":[` + tooMany(api.MultiGetCountMax, "null") + `]}`},
		{
			"documents, prefixes and collections in a `ReadSet`", database.ReadSetMax, "", "POST", apitest.BulkDocsPath,
			`{"Commands":[],"ReadSet":{"Documents":[` + tooMany(database.ReadSetMax, `{"Id":"a"}`) + `]}}`,
		},
		{"text of a query", rql.TextBytesMax, "bytes", "POST", db + "/queries", `{"Query":"from X where id() = '` + tooLong(rql.TextBytesMax) + `'"}`},
		{
			"conditions of a query inside each other", rql.DepthMax, "", "POST", db + "/queries",
			`{"Query":"from X where ` + strings.Repeat("(", rql.DepthMax+1) + `"}`,
		},
		{
			"text of a script", script.SourceBytesMax, "bytes", "PATCH", apitest.DocsPath + "?id=a",
			`{"Patch":{"Script":"//` + tooLong(script.SourceBytesMax) + `"}}`,
		},
		{"name of an attachment", attachment.NameBytesMax, "bytes", "PUT", db + "/attachments?id=a&name=" + tooLong(attachment.NameBytesMax), "x"},
		{
			"content type of an attachment", attachment.ContentTypeBytesMax, "bytes", "PUT",
			db + "/attachments?id=a&name=n&contentType=" + tooLong(attachment.ContentTypeBytesMax), "x",
		},
		{
			"name of a counter", counter.NameBytesMax, "bytes", "POST", db + "/counters",
			`{"Documents":[{"DocumentId":"a","Operations":[{"Type":"Increment","CounterName":"` + tooLong(counter.NameBytesMax) + `"}]}]}`,
		},
		{
			"name of a time series", timeseries.NameBytesMax, "bytes", "POST", db + "/timeseries?docId=a",
			`{"Name":"` + tooLong(timeseries.NameBytesMax) + `","Appends":[{"Timestamp":"2024-01-02T03:04:05Z","Values":[1]}]}`,
		},
		{
			"values of an entry of a time series", timeseries.ValuesMax, "", "POST", db + "/timeseries?docId=a",
			`{"Name":"HR","Appends":[{"Timestamp":"2024-01-02T03:04:05Z","Values":[` + tooMany(timeseries.ValuesMax, "1") + `]}]}`,
		},
		{
			"tag of an entry of a time series", timeseries.TagBytesMax, "bytes", "POST", db + "/timeseries?docId=a",
			`{"Name":"HR","Appends":[{"Timestamp":"2024-01-02T03:04:05Z","Values":[1],"Tag":"` + tooLong(timeseries.TagBytesMax) + `"}]}`,
		},
		{
			"key of a compare-exchange value", values.CompareExchangeKeyBytesMax, "bytes", "PUT",
			db + "/cmpxchg?key=" + tooLong(values.CompareExchangeKeyBytesMax), `{"Object":1}`,
		},
		{
			"compare-exchange value", values.CompareExchangeBytesMax, "bytes", "PUT", db + "/cmpxchg?key=k",
			`{"Object":"` + tooLong(values.CompareExchangeBytesMax) + `"}`,
		},
		{"name of an identity", 512, "bytes", "POST", db + "/identity/next?name=" + tooLong(512), ""},
		{"name of a database", 128, "characters", "PUT", "/admin/databases?name=" + tooLong(128), `{}`},
		{
			"seconds that a snapshot is held", int(database.LeaseDurationMax.Seconds()), "", "POST",
			fmt.Sprintf("%s/snapshots?seconds=%d", db, int(database.LeaseDurationMax.Seconds())+1), "",
		},
		{"snapshots of a database at a time", database.LeasesMax, "", "POST", db + "/snapshots", ""},
	}
}

// docs/reference/limits.md shows the error response for exceeding each limit. This test exceeds
// each one and compares the response with the page. It first opens as many snapshots as a database
// may have, so that one more request exceeds that limit.
func TestLimits_MatchDocumentation(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	for range database.LeasesMax {
		n.Want(http.StatusCreated, "POST", "/databases/db1/snapshots?seconds=30", "")
	}
	b := &strings.Builder{}
	b.WriteString("| what | at most | beyond it | |\n|---|---|---|---|\n")
	fmt.Fprintf(b, "| body of a request | %s | %s |\n", formatAmount(web.BodyBytesMax, "bytes"), errorCells(t, sendOversizedRequest(n)))
	for _, l := range limitCases() {
		resp := n.Do(l.method, l.path, l.body)
		if resp.Status < 400 || resp.Status >= 500 && !strings.Contains(resp.Body, "JavaScriptException") {
			t.Errorf("%s: exceeding the limit returned status %d, want a 4xx status or a script error: %.300s", l.name, resp.Status, resp.Body)
			continue
		}
		fmt.Fprintf(b, "| %s | %s | %s |\n", l.name, formatAmount(l.value, l.unit), errorCells(t, resp))
	}
	content, err := os.ReadFile(limitsPage)
	if err != nil {
		t.Fatal(err)
	}
	page := strings.ReplaceAll(string(content), "\r\n", "\n")
	want := replaceBetweenMarkers(t, page, "limits", b.String())
	if *update && page != want {
		if err := os.WriteFile(limitsPage, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if page != want {
		t.Errorf("docs/reference/limits.md does not match the server's responses: run \"make golden\". It should have:\n%s", b)
	}
}

// sendOversizedRequest sends a request whose Content-Length exceeds the limit, without sending the
// body.
func sendOversizedRequest(n *apitest.Node) apitest.Response {
	r := httptest.NewRequestWithContext(n.T.Context(), "PUT", apitest.DocsPath+"?id=a", http.NoBody)
	r.ContentLength = web.BodyBytesMax + 1
	w := httptest.NewRecorder()
	n.Handler.ServeHTTP(w, r)
	return apitest.Response{Status: w.Code, Header: w.Header(), Body: w.Body.String()}
}

// errorCells formats the status, exception class and message of an error response as Markdown table
// cells. It shortens the long runs of x with which the requests exceed the limits.
func errorCells(t *testing.T, resp apitest.Response) string {
	t.Helper()
	class, _ := resp.Get(t, "Type").(string)
	message, _ := resp.Get(t, "Message").(string)
	for strings.Contains(message, "xxxxxxxxx") {
		message = strings.ReplaceAll(message, "xxxxxxxxx", "xxxx")
	}
	return fmt.Sprintf("%d `%s` | %s", resp.Status, class[strings.LastIndexByte(class, '.')+1:], escapeCell(strings.ReplaceAll(message, "\n", " ")))
}

func formatAmount(n int, unit string) string {
	switch {
	case unit == "bytes" && n >= 1<<20 && n%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", n>>20)
	case unit == "bytes" && n >= 1<<10 && n%(1<<10) == 0:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	return strings.TrimSpace(fmt.Sprintf("%d %s", n, unit))
}
