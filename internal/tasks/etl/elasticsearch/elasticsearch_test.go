package elasticsearch_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/elasticsearch"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Tests against a real server are in test/etl.

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newOptions(urls ...string) load.Options {
	o := load.Options{Targets: []string{"Orders", "Log"}}
	o.Connection.Nodes, o.Transform.Script, o.Now, o.Policy.AllowLoopback = urls, "loadToOrders(this)", time.Now, true
	o.Definition.ElasticIndexes = []etldef.Index{{IndexName: "orders", DocumentIDProperty: "Id"}, {IndexName: "LOG", InsertOnlyMode: true}}
	return o
}

func orderChange(id string, targets ...string) load.Change {
	c := load.Change{ID: id, ChangeVector: "A:1-x", Replaces: true}
	for _, name := range targets {
		c.Rows = append(c.Rows, load.Row{Target: name, Body: must(jsondoc.Parse([]byte(`{"Total":1.50}`)))})
	}
	return c
}

// startServer starts a fake server. responses maps the last element of a path, such as "/_bulk", to
// a status and a body, separated by a space. Other paths get the version of the server. Every
// request needs the API key of openDestination; "aWQ6a2V5" is "id:key" in base64.
func startServer(t *testing.T, responses map[string]string) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		status, body := http.StatusOK, `{"version":{"number":"8.1.0"}}`
		if response, ok := responses[r.URL.Path[strings.LastIndex(r.URL.Path, "/"):]]; ok {
			_, _ = fmt.Sscan(response, &status)
			body = response[4:]
		}
		if r.Header.Get("Authorization") != "ApiKey aWQ6a2V5" {
			status, body = http.StatusUnauthorized, "a page of another service"
		}
		w.Header().Set("Retry-After", "7")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func openDestination(t *testing.T, urls ...string) load.Destination {
	t.Helper()
	o := newOptions(urls...)
	o.Connection.Authentication = &connection.ElasticAuthentication{APIKey: &connection.ElasticAPIKey{ID: "id", Key: "key"}}
	d := must(elasticsearch.New(o))
	t.Cleanup(d.Close)
	return d
}

// Each expected step is written as its action, index, entry ID and body. The index "log" is
// insert-only, so the ID of its entry has a hash of the change vector, and nothing is deleted from
// it. The document orders/gone produces no entries, so it occurs only in the query for outdated
// entries.
func TestRender_NamesEntriesSoThatRepeatsOverwrite(t *testing.T) {
	r := must(openDestination(t, "http://search.invalid").Render(&load.Batch{Changes: []load.Change{orderChange("Orders/1", "Orders", "orders", "Log"), orderChange("orders/gone")}}))
	var got []string
	for _, s := range r.Steps() {
		got = append(got, strings.Join([]string{s.Action, s.Target, s.Headers["_id"], s.Text}, " "))
	}
	want := []string{
		`index log orders/1|52b85e02c966f539|1| {"Total":1.50,"DocumentId":"orders/1"}`,
		`index orders orders/1 {"Total":1.50,"Id":"orders/1"}`,
		`index orders orders/1|2| {"Total":1.50,"Id":"orders/1"}`,
		`delete orders  {"query":{"bool":{"filter":{"terms":{"Id":["orders/1","orders/gone"]}},"must_not":{"ids":{"values":["orders/1","orders/1|2|"]}}}}}`,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// Each of 4,000 documents has three entries. The expected pairs are the numbers of document IDs and
// of entry IDs in each query, neither of which may exceed 10,000 (hitsMax).
func TestRender_KeepsEachSearchWithinTheServersLimit(t *testing.T) {
	var b load.Batch
	for i := range 4000 {
		b.Changes = append(b.Changes, orderChange(fmt.Sprint("orders/", i), "Orders", "Orders", "Orders"))
	}
	var got [][2]int
	for _, s := range must(openDestination(t, "http://search.invalid").Render(&b)).Steps() {
		if documents, kept, ok := strings.Cut(s.Text, "must_not"); ok {
			got = append(got, [2]int{strings.Count(documents, "orders/"), strings.Count(kept, "orders/")})
		}
	}
	if diff := cmp.Diff([][2]int{{3333, 9999}, {667, 2001}}, got); diff != "" {
		t.Error(diff)
	}
}

func TestNew_RejectsInvalidOptions(t *testing.T) {
	for want, change := range map[string]func(*load.Options){
		"Nodes is empty":                 func(o *load.Options) { o.Connection.Nodes = nil },
		"Nodes[0] is not a URL":          func(o *load.Options) { o.Connection.Nodes = []string{"search.invalid:9200"} },
		"AllowEtlOnNonEncryptedChannel":  func(o *load.Options) { o.RequireTLS = true },
		"cannot be the name of an index": func(o *load.Options) { o.Targets = []string{"orders,*"} },
	} {
		o := newOptions("http://search.invalid")
		change(&o)
		if _, err := elasticsearch.New(o); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// Each case maps the response to the bulk request to the expected outcome. The first of the two
// servers responds with 503, so the client also has to fail over. The body of an unexpected
// response must not appear in the error.
func TestLoad_ClassifiesErrors(t *testing.T) {
	bulkResponse := func(status int, kind string) string {
		return fmt.Sprintf(`200 {"items":[{"index":{"status":201}},{"index":{"status":%d,"error":{"type":%q,"reason":"no"}}}]}`, status, kind)
	}
	for response, want := range map[string]string{
		bulkResponse(400, "mapper_parsing_exception"):          "refused map[1:mapper_parsing_exception: no], loaded true",
		bulkResponse(400, "index_closed_exception"):            "index orders: index_closed_exception: no",
		bulkResponse(400, "routing_missing_exception"):         "index orders: routing_missing_exception: no",
		bulkResponse(400, "illegal_argument_exception"):        "refused map[1:illegal_argument_exception: no], loaded true",
		bulkResponse(429, "es_rejected_execution_exception"):   "busy for 0s",
		bulkResponse(409, "version_conflict_engine_exception"): "index orders has a newer version of orders/2",
		"413 ":                        "refused map[], loaded false",
		"429 {}":                      "busy for 7s",
		"200 {}":                      "does not respond like Elasticsearch",
		"500 what is nobody's to see": "Elasticsearch returned 500 Internal Server Error",
	} {
		d := openDestination(t, startServer(t, map[string]string{"/": "503 ", "/_field_caps": "503 "}), startServer(t, map[string]string{"/_bulk": response}))
		must(d.Begin(t.Context(), 1))
		err := d.Load(t.Context(),
			must(d.Render(&load.Batch{Changes: []load.Change{orderChange("orders/1", "Orders"), orderChange("orders/2", "Orders")}})),
			load.Checkpoint{})
		got := fmt.Sprint(err)
		if refused, ok := errors.AsType[*load.RefusedError](err); ok {
			got = fmt.Sprintf("refused %v, loaded %v", refused.Changes, refused.OthersLoaded)
		} else if busy, ok := errors.AsType[*load.BusyError](err); ok {
			got = fmt.Sprint("busy for ", busy.RetryAfter)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", response, got, want)
		}
	}
}

func TestCheck_ReportsMissingKeywordFieldAndPrivileges(t *testing.T) {
	report := openDestination(t, startServer(t, map[string]string{
		"/_field_caps":     `200 {"indices":["orders"],"fields":{"Id":{"text":{}}}}`,
		"/_has_privileges": `200 {"index":{"log":{"index":true,"view_index_metadata":true},"orders":{"index":true,"view_index_metadata":true,"read":true}}}`,
	})).Check(t.Context())
	want := load.Report{Reachable: true, Server: "Elasticsearch 8.1.0", Guarantee: load.Idempotent, Missing: []string{
		"Index orders cannot be used: its field Id is not a keyword, so the entries of a document cannot be found: choose another DocumentIdProperty.",
		"The account lacks the privileges delete, maintenance on index orders: add them to its role.",
	}}
	if diff := cmp.Diff(want, report); diff != "" {
		t.Error(diff)
	}
}
