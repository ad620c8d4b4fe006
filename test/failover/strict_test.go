package failover_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
)

const (
	strictSettings = `{"Consistency.Mode":"Strict"}`
	shopSettings   = "/databases/shop/admin/configuration/settings"
	increment      = `{"Patch":{"Script":"this.N++"}}`
)

// readSampleData returns what the node has of the data that writeSamples change.
func (c *testCluster) readSampleData(host, db string, header ...string) string {
	var b strings.Builder
	for _, path := range []string{
		"/docs?id=items/1&id=items/2&id=items/3&id=wide&id=Raven/Hilo/items", "/revisions?id=items/1", "/revisions?id=items/2",
		"/attachments?id=items/1&name=note", "/counters?docId=items/1", "/timeseries?docId=items/1&name=s",
	} {
		status, body := c.send(host, "GET /databases/"+db+path, "", header...)
		fmt.Fprintln(&b, path, status, body)
	}
	return b.String()
}

func (c *testCluster) wantError(host, request, body string, wantStatus int, wantText string, header ...string) {
	c.t.Helper()
	if status, response := c.send(host, request, body, header...); status != wantStatus || !strings.Contains(response, wantText) {
		c.t.Errorf("%s on %s: %d %.400s, want %d with %q", request, host, status, response, wantStatus, wantText)
	}
}

// Every sample is visible on the other node as soon as it is acknowledged. Without a majority, none
// is acknowledged or visible.
func TestStrict_EveryWriteGoesThroughTheLog(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		sendSamples := func(placeholders *strings.Replacer, send func(request, body string)) {
			for _, s := range writeSamples() {
				method, path := s.methodAndPath()
				path = strings.Replace(path, "{db}/studio", "{db}-empty/studio", 1)
				send(method+" "+placeholders.Replace(path)+s.query, placeholders.Replace(s.body))
			}
		}
		healthy, broken := c.prepareWriteSampleDatabases("healthy"), c.prepareWriteSampleDatabases("broken")
		for _, db := range []string{"healthy", "healthy-empty", "broken", "broken-empty"} {
			c.mustDo("a", "PUT", "/databases/"+db+"/admin/configuration/settings", strictSettings)
		}
		sendSamples(healthy, func(request, body string) {
			c.wantAcknowledged("a", request, body)
			if got, want := c.readSampleData("b", "healthy"), c.readSampleData("a", "healthy"); got != want {
				t.Fatalf("after %s, B has\n%s\nwant\n%s", request, got, want)
			}
		})

		before := c.readSampleData("a", "broken")
		c.isolate("a")
		<-time.After(10 * time.Second)
		sendSamples(broken, func(request, body string) {
			if status, response := c.send("a", request, body); status < 500 {
				t.Errorf("%s without a majority: %d %.300s, want a refusal", request, status, response)
			}
		})
		if got := c.readSampleData("a", "broken", "Rookery-Consistency", "stale"); got != before {
			t.Errorf("without a majority, A has\n%s\nwant\n%s", got, before)
		}
	})
}

func TestStrict_ConcurrentPatchesOnAllNodesLoseNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("a", "PUT", "/databases/shop/docs?id=items/1", itemDoc)
		c.mustDo("a", "PUT", shopSettings, strictSettings)
		c.wantContains("a", "/databases/shop/docs?id=items/1", `"N":1`) // waits until all nodes have switched
		var clients sync.WaitGroup
		for _, host := range []string{"a", "b", "c", "a", "b", "c"} {
			clients.Go(func() {
				for range 10 {
					c.wantAcknowledged(host, "PATCH /databases/shop/docs?id=items/1", increment)
				}
			})
		}
		clients.Wait()
		for _, host := range []string{"a", "b", "c"} {
			c.wantContains(host, "/databases/shop/docs?id=items/1", `"N":61,`)
		}
	})
}

func TestStrict_NodeWithoutMajorityRefusesUnlessStale(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		const load = "GET /databases/shop/docs?id=items/1"
		c.mustDo("a", "PUT", shopSettings, strictSettings)
		c.mustDo("a", "PUT", "/databases/shop/docs?id=items/1", itemDoc)
		c.wantContains("c", "/databases/shop/docs?id=items/1", `"N":1`)
		c.isolate("c")
		<-time.After(5 * time.Second)
		c.wantAcknowledged("a", "PATCH /databases/shop/docs?id=items/1", increment)

		c.wantError("c", load, "", http.StatusServiceUnavailable, "needs a majority")
		c.wantError("c", "GET /databases/shop/studio/collections/preview", "", http.StatusServiceUnavailable, "needs a majority")
		c.wantError("c", "PUT /databases/shop/docs?id=items/2", itemDoc, http.StatusServiceUnavailable, "needs a majority")
		c.wantError("c", load, "", http.StatusOK, `"N":1,`, "Rookery-Consistency", "stale")
		c.wantError("c", load, "", http.StatusBadRequest, "Rookery-Consistency", "Rookery-Consistency", "strong")

		// The log drops the write set meanwhile, so C gets it by replication.
		<-time.After(time.Minute)
		c.healAndSettle()
		<-time.After(10 * time.Second)
		c.wantContains("c", "/databases/shop/docs?id=items/1", `"N":2,`)
		c.wantAcknowledged("c", "PATCH /databases/shop/docs?id=items/1", increment)
		c.wantContains("b", "/databases/shop/docs?id=items/1", `"N":3,`)
	})
}

func TestStrict_SwitchWaitsForEveryReplica(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.isolate("c")
		c.mustDo("c", "PUT", "/databases/shop/docs?id=items/1", itemDoc)
		<-time.After(5 * time.Second)
		c.mustDo("a", "PUT", shopSettings+"?force=true", strictSettings)
		c.wantError("a", "GET /databases/shop/docs?id=items/1", "", http.StatusServiceUnavailable, "waits for node C")
		c.wantError("a", "PUT /databases/shop/docs?id=items/2", itemDoc, http.StatusServiceUnavailable, "waits for node C")

		c.healAndSettle()
		c.wantContains("a", "/databases/shop/docs?id=items/1", `"N":1,`)

		c.mustDo("a", "PUT", shopSettings, `{"Consistency.Mode":null}`)
		c.isolate("a")
		c.wantAcknowledged("a", "PATCH /databases/shop/docs?id=items/1", increment)
	})
}

func TestStrict_RefusesOnlyTheTransactionThatIsTooLarge(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.mustDo("a", "PUT", shopSettings, strictSettings)
		c.mustDo("a", "PUT", "/databases/shop/docs?id=items/1", itemDoc)
		c.wantError("a", "PUT /databases/shop/docs?id=large", `{"Text":"`+strings.Repeat("x", 32<<20)+`"}`,
			http.StatusRequestEntityTooLarge, "at most 32 MiB")
		c.wantAcknowledged("a", "PUT /databases/shop/attachments?id=items/1&name=small", "text")
		var stats struct{ CountOfAttachments int }
		c.wantContains("b", "/databases/shop/attachments?id=items/1&name=small", "text")
		must(t, json.Unmarshal([]byte(c.mustDo("b", "GET", "/databases/shop/stats", "")), &stats))
		if stats.CountOfAttachments != 1 {
			t.Errorf("B has %d attachments, want 1", stats.CountOfAttachments)
		}
	})
}
