package rookery_test

import (
	"cmp"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/rookery"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// testDatabase is a database on a real node.
type testDatabase struct {
	t    testing.TB
	node *nodetest.Node
	name string
}

var databaseCount atomic.Int64

func newTestDatabase(t testing.TB, n *nodetest.Node, replicas int) *testDatabase {
	t.Helper()
	td := &testDatabase{t: t, node: n, name: fmt.Sprint("db", databaseCount.Add(1))}
	n.WantStatus(n.Admin, 201, "PUT", fmt.Sprintf("/admin/databases?name=%s&replicationFactor=%d", td.name, replicas), `{"DatabaseName":"`+td.name+`"}`)
	return td
}

func (td *testDatabase) mustRequest(status int, method, path, body string) string {
	td.t.Helper()
	return td.node.WantStatus(td.node.Admin, status, method, "/databases/"+td.name+path, body)
}

func (td *testDatabase) runCommands(commandsJSON string) {
	td.t.Helper()
	td.mustRequest(201, "POST", "/bulk_docs", `{"Commands":[`+commandsJSON+`]}`)
}

// newOptions returns the options for a transform that reads Orders and loads into td. The
// destination only checks whether the transform has a script, so any text will do, except for
// newCopier, which runs the script. targets are the collections that the script would name.
func (td *testDatabase) newOptions(script string, targets ...string) load.Options {
	pair, err := td.node.Admin.PEM()
	must(td.t, err)
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: td.node.Admin.Issuers[0].Raw})
	settings := connection.RavenSettings{Database: td.name, URLs: []string{td.node.URL}, Certificate: string(pair), Authority: string(authority)}
	return load.Options{
		Connection: connection.String{Type: connection.Raven, RavenSettings: settings}, Definition: etldef.Definition{EtlType: connection.Raven},
		Transform: etldef.Transform{Name: "t", Collections: []string{"Orders"}, Script: script}, Targets: targets,
		Task: "task", Source: "/databases/Shop/etl/copy", Policy: egress.Policy{AllowLoopback: true}, Now: time.Now,
	}
}

// owner plays the node that owns an ETL task during one term: it has its own destination, and
// numbers the batches that it sends.
type owner struct {
	load.Destination
	t          testing.TB
	checkpoint load.Checkpoint
}

func (td *testDatabase) newOwner(o load.Options, term uint64) *owner {
	td.t.Helper()
	d, err := rookery.New(o)
	must(td.t, err)
	td.t.Cleanup(d.Close)
	return &owner{Destination: d, t: td.t, checkpoint: load.Checkpoint{Term: term}}
}

func (o *owner) begin() load.Resume {
	o.t.Helper()
	resume, err := o.Begin(o.t.Context(), o.checkpoint.Term)
	must(o.t, err)
	return resume
}

// send renders the changes as one batch, and loads it with the next batch number and the given
// position.
func (o *owner) send(position string, changes ...load.Change) error {
	rendered, err := o.Render(&load.Batch{Changes: changes})
	if err != nil {
		return err
	}
	o.checkpoint.Number, o.checkpoint.Position = o.checkpoint.Number+1, position
	return o.Load(o.t.Context(), rendered, o.checkpoint)
}

// orderChange returns a change to the given document in Orders that replaces the document's earlier
// output. The change has one row with the JSON body for each target. body also serves as the change
// vector, so that different bodies count as different versions.
func orderChange(id, body string, targets ...string) load.Change {
	doc, _ := jsondoc.Parse([]byte(body))
	c := load.Change{ID: id, Collection: "Orders", ChangeVector: body, Replaces: true}
	for _, target := range targets {
		c.Rows = append(c.Rows, load.Row{Target: target, Body: doc})
	}
	return c
}

// wantContents checks all documents, with their attachments, counters and time series. Each element
// of want describes one document, in the form `id Collection{body} attachment:content counter=value
// series[entries]`.
func (td *testDatabase) wantContents(want ...string) {
	td.t.Helper()
	if got, want := td.contents(), strings.Join(want, "\n"); got != want {
		td.t.Errorf("%s has\n%s\nwant\n%s", td.name, got, want)
	}
}

// contents returns one line for each document, sorted, in the form that wantContents describes. It
// omits the position documents, which are in the collection @etl. A document without a collection
// has "-" in its place.
func (td *testDatabase) contents() string {
	td.t.Helper()
	var all struct{ Results []map[string]json.RawMessage }
	must(td.t, json.Unmarshal([]byte(td.mustRequest(200, "GET", "/docs?pageSize=1000", "")), &all))
	var lines []string
	for _, doc := range all.Results {
		var metadata struct {
			ID          string                  `json:"@id"`
			Collection  string                  `json:"@collection"`
			Attachments []struct{ Name string } `json:"@attachments"`
			Counters    []string                `json:"@counters"`
			Series      []string                `json:"@timeseries"`
		}
		if must(td.t, json.Unmarshal(doc["@metadata"], &metadata)); metadata.Collection == "@etl" {
			continue
		}
		delete(doc, "@metadata")
		body, _ := json.Marshal(doc)
		line, id := fmt.Sprintf("%s %s%s", metadata.ID, cmp.Or(metadata.Collection, "-"), body), url.QueryEscape(metadata.ID)
		for _, a := range metadata.Attachments {
			line += fmt.Sprintf(" %s:%s", a.Name, td.mustRequest(200, "GET", "/attachments?id="+id+"&name="+a.Name, ""))
		}
		for _, name := range metadata.Counters {
			var found struct{ Counters []struct{ TotalValue int64 } }
			must(td.t, json.Unmarshal([]byte(td.mustRequest(200, "GET", "/counters?docId="+id+"&counter="+name, "")), &found))
			line += fmt.Sprintf(" %s=%d", name, found.Counters[0].TotalValue)
		}
		for _, name := range metadata.Series {
			var found struct{ Entries []struct{ Values []float64 } }
			must(td.t, json.Unmarshal([]byte(td.mustRequest(200, "GET", "/timeseries?docId="+id+"&name="+name, "")), &found))
			line += fmt.Sprintf(" %s%v", name, found.Entries)
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// proxy is a reverse proxy in front of a testDatabase. A test can intercept the next batch.
type proxy struct {
	url             string
	nextInterceptor atomic.Pointer[func(w http.ResponseWriter, forward func(w http.ResponseWriter))]
}

func (td *testDatabase) startProxy() *proxy {
	target, err := url.Parse(td.node.URL)
	must(td.t, err)
	transport := &http.Transport{TLSClientConfig: td.node.TLS(td.node.Admin)}
	reverse := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }, Transport: transport}
	p := &proxy{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		forward := func(w http.ResponseWriter) { reverse.ServeHTTP(w, r) }
		if strings.HasSuffix(r.URL.Path, "/bulk_docs") {
			if intercept := p.nextInterceptor.Swap(nil); intercept != nil {
				(*intercept)(w, forward)
				return
			}
		}
		forward(w)
	}))
	td.t.Cleanup(server.Close)
	td.t.Cleanup(transport.CloseIdleConnections)
	p.url = server.URL
	return p
}

// interceptNext makes intercept handle the next bulk_docs request. intercept may call forward to
// pass the request on to the node, with the writer that is to receive the node's response.
func (p *proxy) interceptNext(intercept func(w http.ResponseWriter, forward func(w http.ResponseWriter))) {
	p.nextInterceptor.Store(&intercept)
}
