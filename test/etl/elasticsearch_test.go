package etl_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/etl/elasticsearch"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

var openSearch = &thirdparty.Server{
	Name: "opensearch",
	// OpenSearch refuses to run as root, and its user may not be able to read the checkout, so it
	// runs from a copy.
	Prepare: func(t *testing.T, dir string) {
		t.Helper()
		conda := filepath.Join(os.Getenv("ROOKERY_ETL"), "conda")
		mustRun(t, exec.Command("cp", "-R", conda+"/libexec/opensearch", dir+"/server"))
		mustRun(t, exec.Command("cp", "-RL", conda+"/lib/jvm", dir+"/jvm"))
		must(t, os.WriteFile(dir+"/server/config/jvm.options",
			[]byte("-Xms512m\n-Xmx512m\n-XX:TieredStopAtLevel=1\n--add-modules=jdk.incubator.vector\n-javaagent:agent/opensearch-agent.jar\n"),
			0o644))
		for _, folder := range []string{"plugins", "logs", "extensions"} {
			must(t, os.MkdirAll(dir+"/server/"+folder, 0o755))
		}
		must(t, filepath.WalkDir(dir+"/server", func(path string, e fs.DirEntry, err error) error {
			if err == nil && e.IsDir() {
				err = os.Chmod(path, 0o777)
			}
			return err
		}))
	},
	Command: func(t *testing.T, dir, port string) *exec.Cmd {
		t.Helper()
		cmd := exec.Command(dir+"/server/bin/opensearch", "-Ediscovery.type=single-node", "-Enetwork.host=127.0.0.1", "-Ehttp.port="+port, "-Etransport.port=0",
			"-Ecluster.routing.allocation.disk.threshold_enabled=false")
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "OPENSEARCH_JAVA_HOME=" + dir + "/jvm", "OPENSEARCH_TMPDIR=" + dir}
		return thirdparty.Unprivileged(t, dir, cmd)
	},
}

// searchIndex is an OpenSearch index for a single test, reached through a proxy. The OpenSearch
// documents in it are called entries here, to distinguish them from Rookery's documents. Each row
// that a script loads becomes one entry.
type searchIndex struct {
	t     *testing.T
	name  string
	proxy *thirdparty.Proxy
}

func newSearchIndex(t *testing.T) searchIndex {
	t.Helper()
	skipWithoutServers(t)
	index := searchIndex{t, newName(), thirdparty.NewProxy(t, openSearch.Address(t))}
	thirdparty.Await(t, "OpenSearch", func() error { return index.request("GET", "/_cluster/health?wait_for_status=yellow", "", nil) })
	return index
}

// request sends a request directly to the server, bypassing the proxy, and decodes the response
// into dst, which may be nil.
func (index searchIndex) request(method, path, body string, dst any) error {
	request, _ := http.NewRequestWithContext(index.t.Context(), method, "http://"+index.proxy.Server+path, strings.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	response, err := (&http.Client{Transport: thirdparty.LoopbackOnly().Transport(nil)}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return json.NewDecoder(response.Body).Decode(&dst)
}

// newDestination returns a destination on which Begin has been called, as a new owner of the task
// would. The script is a placeholder that is never run: the destination only checks whether the
// transform has one.
func (index searchIndex) newDestination() load.Destination {
	index.t.Helper()
	o := load.Options{Targets: []string{index.name}, Node: testNode()}
	o.Connection.Nodes, o.Transform.Script = []string{"http://" + index.proxy.Address}, "loadTo…"
	d, err := elasticsearch.New(o)
	must(index.t, err)
	index.t.Cleanup(d.Close)
	_, err = d.Begin(index.t.Context(), 1)
	must(index.t, err)
	return d
}

// change returns a change to the given document with one row for each of totals, the JSON value of
// the row's field Total. Without totals, the change is a delete.
func (index searchIndex) change(id string, totals ...string) load.Change {
	c := load.Change{ID: id, Replaces: true, Deleted: len(totals) == 0}
	for _, total := range totals {
		c.Rows = append(c.Rows, newRow(index.t, index.name, `{"Total":`+total+`}`))
	}
	return c
}

// checkContents returns an error unless the index has exactly the entries in want. Each entry is
// written as "<document ID>=<Total>", and the entries are sorted and separated by spaces.
func (index searchIndex) checkContents(want string) error {
	var found struct {
		Hits struct {
			Hits []struct {
				Source struct{ DocumentID, Total any } `json:"_source"`
			}
		}
	}
	if err := errors.Join(index.request("POST", "/"+index.name+"/_refresh", "", nil), index.request("GET", "/"+index.name+"/_search?size=100", "", &found)); err != nil {
		return err
	}
	var got []string
	for _, hit := range found.Hits.Hits {
		got = append(got, fmt.Sprint(hit.Source.DocumentID, "=", hit.Source.Total))
	}
	if slices.Sort(got); strings.Join(got, " ") != want {
		return fmt.Errorf("the index has %q, want %q", got, want)
	}
	return nil
}

// A change replaces all entries of its document, whatever the case of the ID, and leaves the
// entries of the document with the similar ID "orders/1 2" alone. The cases differ in how the index
// maps the field DocumentId before the task begins.
func TestElasticsearch_ReplacesEntriesIdempotently(t *testing.T) {
	for name, mapping := range map[string]string{
		"index does not exist": "", "DocumentId is not mapped": `{}`,
		"DocumentId is a text field": `{"mappings":{"properties":{"DocumentId":{"type":"text","fields":{"keyword":{"type":"keyword"}}}}}}`,
	} {
		t.Run(name, func(t *testing.T) {
			index := newSearchIndex(t)
			if mapping != "" {
				must(t, index.request("PUT", "/"+index.name, mapping, nil))
			}
			d := index.newDestination()
			if report := d.Check(t.Context()); !strings.HasPrefix(report.Server, "OpenSearch") || report.Missing != nil {
				t.Errorf("got %+v, want OpenSearch and no missing objects", report)
			}
			must(t, renderAndLoad(t, d, load.Checkpoint{}, index.change("Orders/1", "1", "2", "3"), index.change("orders/2", "4", "5"), index.change("orders/1 2", "6")))
			for range 2 {
				must(t, renderAndLoad(t, d, load.Checkpoint{}, index.change("ORDERS/1", "7", "8"), index.change("orders/2")))
				must(t, index.checkContents("orders/1 2=6 orders/1=7 orders/1=8"))
			}
		})
	}
}

// The destination gives each entry a version number, and OpenSearch rejects a write with an older
// version than the stored one. These versions derive from the time of Begin, not from the task's
// term, so the destination that began first is the former owner.
func TestElasticsearch_FormerOwnerChangesNothing(t *testing.T) {
	index := newSearchIndex(t)
	former, owner := index.newDestination(), index.newDestination()
	must(t, renderAndLoad(t, owner, load.Checkpoint{}, index.change("orders/1", "1", "2")))
	for _, late := range []load.Change{index.change("orders/1", "0"), index.change("orders/1")} {
		if err := renderAndLoad(t, former, load.Checkpoint{}, late); !strings.Contains(fmt.Sprint(err), "has a newer version") {
			t.Errorf("got %v, want a conflict", err)
		}
	}
	must(t, index.checkContents("orders/1=1 orders/1=2"))
}

func TestElasticsearch_RejectedDocumentDoesNotFailBatch(t *testing.T) {
	index := newSearchIndex(t)
	d := index.newDestination()
	must(t, renderAndLoad(t, d, load.Checkpoint{}, index.change("orders/1", "1"), index.change("orders/2", "2", "3")))
	err := renderAndLoad(t, d, load.Checkpoint{}, index.change("orders/1", `"much"`), index.change("orders/2", "4"))
	if refused, ok := errors.AsType[*load.RefusedError](err); !ok || !refused.OthersLoaded || len(refused.Changes) != 1 ||
		!strings.Contains(fmt.Sprint(refused.Changes[0]), "[Total]") {
		t.Errorf("got %v, want only the first document refused, for its Total, and the second one loaded", err)
	}
	must(t, index.checkContents("orders/1=1 orders/2=4"))
}

// The first failure drops the response to the bulk request, which the proxy recognizes by the
// version type "external_gte". The second is an outage of the server.
func TestElasticsearch_ResumesAfterLostResponseAndOutage(t *testing.T) {
	index := newSearchIndex(t)
	d := index.newDestination()
	must(t, renderAndLoad(t, d, load.Checkpoint{}, index.change("orders/1", "1", "2")))
	for _, fail := range []func(){func() { index.proxy.SetCut(thirdparty.Cut{AfterRequest: "external_gte"}) }, func() { index.proxy.SetDown(true); d.Close() }} {
		fail()
		if err := renderAndLoad(t, d, load.Checkpoint{}, index.change("orders/1", "3")); err == nil || errors.As(err, new(*load.RefusedError)) {
			t.Fatalf("got %v, want a retryable error", err)
		}
	}
	index.proxy.SetDown(false)
	_, err := d.Begin(t.Context(), 1)
	must(t, errors.Join(err, renderAndLoad(t, d, load.Checkpoint{}, index.change("orders/1", "3")), index.checkContents("orders/1=3")))
}

func TestElasticsearch_SurvivesKilledOwner(t *testing.T) {
	index, c := newSearchIndex(t), startNodes(t)
	c.WaitUntil("the connection string is stored", func() error {
		return c.Do(t.Context(), 0, "PUT admin/connection-strings",
			nodes.Object{"Name": "dw", "Type": "ElasticSearch", "Nodes": []string{"http://" + index.proxy.Address}}, nil)
	})
	must(t, c.Do(t.Context(), 0, "POST bulk_docs", nodes.Batch(orderPutCommand("orders/1", 0, 1, 2), orderPutCommand("orders/2", 0, 3)), nil))
	must(t, c.Do(t.Context(), 0, "PUT admin/etl", nodes.Object{"Name": "dw", "ConnectionStringName": "dw", "Transforms": []nodes.Object{
		{"Name": "orders", "Collections": []string{"Orders"}, "Script": "for (const Total of this.Values) loadTo('" + index.name + "', { Total })"},
	}}, nil))
	thirdparty.Await(t, "entries arrive", func() error { return index.checkContents("orders/1=1 orders/1=2 orders/2=3") })

	owner := awaitTaskOwner(t, c)
	c.Kill(owner)
	must(t, c.Do(t.Context(), (owner+1)%nodes.Count, "POST bulk_docs",
		nodes.Batch(orderPutCommand("orders/1", 0, 4), nodes.Object{"Type": "DELETE", "Id": "orders/2"}), nil))
	thirdparty.Await(t, "another node takes over", func() error { return index.checkContents("orders/1=4") })
}

// configure sends requests of the form "METHOD PATH [BODY]", in which $ is the name of the index.
func (index searchIndex) configure(requests ...string) {
	index.t.Helper()
	for _, request := range requests {
		method, rest, _ := strings.Cut(strings.ReplaceAll(request, "$", index.name), " ")
		path, body, _ := strings.Cut(rest, " ")
		must(index.t, index.request(method, path, body, nil))
	}
}

// Each case configures the index before the task begins, and between its batches. A search for the
// ID "1" in a text field would also match the document "kept/1".
func TestElasticsearch_DeletesOutdatedEntriesWhereverTheyAre(t *testing.T) {
	const alias = `PUT /$-000001 {"aliases":{"$":{"is_write_index":true}}}`
	for name, c := range map[string]struct{ before, between []string }{
		"dropped":                             {between: []string{"DELETE /$"}},
		"rolled over":                         {[]string{alias}, []string{"POST /$/_rollover"}},
		"rolled over without dynamic mapping": {[]string{alias}, []string{`POST /$/_rollover {"mappings":{"dynamic":false}}`}},
		"rolled over with routing": {
			[]string{`PUT /$-000001 {"settings":{"number_of_shards":3},"aliases":{"$":{"is_write_index":true,"index_routing":"r"}}}`},
			[]string{"POST /$/_rollover"},
		},
		"default mapping": {before: []string{"POST /$/_bulk {\"index\":{}}\n{\"DocumentId\":\"1\"}\n"}},
		"short keywords":  {before: []string{`PUT /$ {"mappings":{"properties":{"DocumentId":{"type":"keyword","ignore_above":3}}}}`}},
	} {
		t.Run(name, func(t *testing.T) {
			index := newSearchIndex(t)
			index.configure(c.before...)
			d := index.newDestination()
			send := func(changes ...load.Change) {
				t.Helper()
				must(t, renderAndLoad(t, d, load.Checkpoint{}, changes...))
			}
			long, longest := strings.Repeat("x", 300), strings.Repeat("y", 512)
			many := slices.Repeat([]string{"0"}, 70)
			for range 2 {
				send(index.change("gone/1", "1", "2"), index.change(long, many...), index.change(longest, many...))
				index.configure(c.between...)
				send(index.change("kept/1", "3"), index.change("gone/2", "4"), index.change(long, "5", "6"))
				send(index.change("1"), index.change("gone/1"), index.change("gone/2"), index.change(longest))
				must(t, index.checkContents("kept/1=3 "+long+"=5 "+long+"=6"))
			}
		})
	}
}

func TestElasticsearch_DeletesMoreThanOnePageAfterRollover(t *testing.T) {
	index := newSearchIndex(t)
	index.configure(`PUT /$-000001 {"aliases":{"$":{"is_write_index":true}}}`)
	d := index.newDestination()
	many := slices.Repeat([]string{"0"}, 5001)
	must(t, renderAndLoad(t, d, load.Checkpoint{}, index.change("a", many...), index.change("b", many...)))
	index.configure("POST /$/_rollover")
	must(t, renderAndLoad(t, d, load.Checkpoint{}, index.change("a", "1"), index.change("b")))
	must(t, index.checkContents("a=1"))
}

// The table maps a part of the report of Check to the requests that cause the fault.
func TestElasticsearch_FaultOfIndexRefusesNoDocument(t *testing.T) {
	for want, requests := range map[string][]string{
		"without a write index": {`PUT /$-1 {"aliases":{"$":{}}}`, `PUT /$-2 {"aliases":{"$":{}}}`},
		"set is_write_index":    {`PUT /$-1 {"aliases":{"$":{"is_write_index":false}}}`},
		"data stream":           {`PUT /_index_template/$ {"index_patterns":["$"],"data_stream":{}}`, "PUT /_data_stream/$"},
		"ingest pipeline":       {`PUT /$ {"settings":{"default_pipeline":"missing"}}`},
		"requires routing":      {`PUT /$ {"mappings":{"_routing":{"required":true}}}`},
		"append_only":           {`PUT /$ {"settings":{"index.append_only.enabled":true}}`},
		"blocks.write":          {`PUT /$ {"settings":{"index.blocks.write":true}}`},
		"000001 is closed": {
			`PUT /$-000001 {"aliases":{"$":{"is_write_index":true}}}`, "POST /$/_rollover", "POST /$-000001/_close",
		},
		"closed": {"PUT /$", "POST /$/_close"},
	} {
		t.Run(want, func(t *testing.T) {
			index := newSearchIndex(t)
			index.configure(requests...)
			d := index.newDestination()
			if got := d.Check(t.Context()).Missing; !strings.Contains(fmt.Sprint(got), want) {
				t.Errorf("Check reports %q, want %q", got, want)
			}
			err := renderAndLoad(t, d, load.Checkpoint{}, index.change("orders/1", "1"))
			if err == nil || errors.As(err, new(*load.RefusedError)) {
				t.Errorf("got %v, want a retryable error", err)
			}
		})
	}
}

// With each mapping, a search for the ID "u/é" also matches the entries of "u/e".
func TestElasticsearch_KeepsEntriesOfOtherDocuments(t *testing.T) {
	const (
		settings = `"settings":{"analysis":{"normalizer":{"ascii":{"filter":["asciifolding"]}}}}`
		keyword  = `{"type":"keyword","normalizer":"ascii"}`
		folded   = `"properties":{"DocumentId":` + keyword + `}`
	)
	for name, c := range map[string]struct {
		mapping string
		kept    int
	}{
		"normalizer":       {folded, 2},
		"more than a page": {folded, 10_000},
		"subfield":         {`"properties":{"DocumentId":{"type":"text","fields":{"keyword":` + keyword + `}}}`, 2},
		"no source":        {`"_source":{"enabled":false},` + folded, 2},
		"ID not in source": {`"_source":{"excludes":["DocumentId"]},` + folded, 2},
		"copy_to":          {`"properties":{"DocumentId":{"type":"keyword"},"Total":{"type":"keyword","copy_to":"DocumentId"}}`, 2},
	} {
		t.Run(name, func(t *testing.T) {
			index := newSearchIndex(t)
			index.configure(`PUT /$ {` + settings + `,"mappings":{` + c.mapping + `}}`)
			d := index.newDestination()
			send := func(want int, changes ...load.Change) {
				t.Helper()
				must(t, renderAndLoad(t, d, load.Checkpoint{}, changes...))
				index.configure("POST /$/_refresh")
				var got struct{ Count int }
				must(t, index.request("GET", "/"+index.name+"/_count", "", &got))
				if got.Count != want {
					t.Fatalf("the index has %d entries, want %d", got.Count, want)
				}
			}
			longest := strings.Repeat("y", 512)
			send(c.kept, index.change("u/e", slices.Repeat([]string{`"u/é"`}, c.kept)...))
			send(c.kept+5, index.change("u/é", "1", "2", "3"), index.change(longest, "4", "5"))
			send(c.kept+1, index.change("U/É", "1"), index.change(longest))
			send(c.kept, index.change("u/é"))
		})
	}
}
