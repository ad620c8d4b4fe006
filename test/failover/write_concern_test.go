package failover_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/test/virtual"
)

const (
	unknownOutcome   = "the outcome of the write is unknown"
	majoritySettings = `{"Consistency.WriteConcern":"Majority","Consistency.WriteTimeoutInSec":"2"}`
	databasePrefix   = "/databases/{db}"
)

// send sends a request such as "PUT /path" with pairs of header names and values. If the response
// has started an operation, send waits for it and returns its final state as the body, with the
// status 200 if it has completed, and otherwise 500.
func (c *testCluster) send(host, request, body string, header ...string) (status int, response string) {
	method, path, _ := strings.Cut(request, " ")
	r := httptest.NewRequestWithContext(c.t.Context(), method, "http://"+host+path, strings.NewReader(body))
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	return virtual.Send(c.handler(host), r, 100*time.Millisecond)
}

func (c *testCluster) wantAcknowledged(host, request, body string, header ...string) {
	c.t.Helper()
	if status, response := c.send(host, request, body, header...); status >= 300 {
		c.t.Errorf("%s on %s: %d %s, want success", request, host, status, response)
	}
}

// wantUnknownOutcome checks that a write times out with an unknown outcome. The status must be 500,
// because after a 503 clients would send the write to the next node.
func (c *testCluster) wantUnknownOutcome(host, request, body string, header ...string) {
	c.t.Helper()
	status, response := c.send(host, request, body, header...)
	isTimeout := status == http.StatusInternalServerError && strings.Contains(response, "RavenTimeoutException")
	if !isTimeout || !strings.Contains(response, unknownOutcome) {
		c.t.Errorf("%s on %s: %d %.300s, want a timeout with an unknown outcome", request, host, status, response)
	}
}

// writeSample is an example of a request that writes to a database. Its strings may contain
// placeholders: {db} is the name of the database, {vector} the change vector of a revision of
// items/1, and {recording} a recording of transactions.
type writeSample struct{ route, query, body string }

const (
	itemDoc = `{"N":1,"@metadata":{"@collection":"Items"}}`
	putItem = `{"Id":"items/2","Type":"PUT","Document":` + itemDoc + `}`
)

func writeSamples() []writeSample {
	return []writeSample{
		{"PUT /docs", "?id=items/2", itemDoc},
		{"PATCH /docs", "?id=items/1", `{"Patch":{"Script":"this.N++"}}`},
		{"PATCH /json-patch", "?id=items/1", `{"Operations":[{"op":"add","path":"/Patched","value":true}]}`},
		{"DELETE /docs", "?id=items/2", ""},
		// A repeated delete changes nothing, but must still wait for the majority, which may lack
		// the first delete.
		{"DELETE /docs", "?id=items/2", ""},
		{"POST /bulk_docs", "", `{"Commands":[` + putItem + `]}`},
		{"POST /bulk_docs", "?numberOfReplicasToWaitFor=0", `{"Commands":[` + putItem + `]}`},
		{"POST /bulk_docs", "", `{"TransactionMode":"ClusterWide","Commands":[{"Id":"wide","Type":"PUT","Document":{}}]}`},
		{"POST /bulk_insert", "", `[` + putItem + `]`},
		{"PUT /attachments", "?id=items/1&name=note", "text"},
		{"DELETE /attachments", "?id=items/1&name=note", ""},
		{"PUT /attachments", "?id=items/1&name=photo", "image"},
		{"DELETE /attachments/bulk", "", `{"Attachments":[{"DocumentId":"items/1","Name":"photo"}]}`},
		{"POST /counters", "", `{"Documents":[{"DocumentId":"items/1","Operations":[{"Type":"Increment","CounterName":"c","Delta":1}]}]}`},
		{"POST /timeseries", "?docId=items/1", `{"Name":"s","Appends":[{"Timestamp":"2024-01-02T03:04:05Z","Values":[1]}]}`},
		{"GET /hilo/next", "?tag=items", ""},
		{"POST /smuggler/import", "?format=lines", `{"@metadata":{"@id":"items/3","@collection":"Items"}}`},
		{"POST /transactions/replay", "", "{recording}"},
		{"PATCH /queries", "", `{"Query":{"Query":"from Items update { this.N = (this.N ?? 0) + 1 }"}}`},
		{"POST /revisions/revert/docs", "", `{"IdToChangeVector":{"items/1":"{vector}"}}`},
		{"POST /revisions/revert", "", `{"Time":"2000-01-01T00:00:01Z"}`},
		{"POST /admin/revisions/config/enforce", "", `{}`},
		{"DELETE /admin/revisions", "", `{"DocumentIds":["items/1"]}`},
		{"POST /admin/restore/documents", "", `{"BackupLocation":"/backups/{db}","Into":"{db}","Ids":["items/1"]}`},
		{"DELETE /queries", "", `{"Query":"from Items"}`},
		{"DELETE /queries", "", `{"Query":"from Items"}`}, // also a repeat
		{"POST /subscriptions/dead-letters/retry", "?name=all", `{"All":true}`},
		{"POST /subscriptions/dead-letters/discard", "?name=all", `{"All":true}`},
		{"POST /studio/sample-data", "?operateOnTypes=Documents", ""},
	}
}

// methodAndPath returns the sample's method, and its path as written in the route table.
func (s writeSample) methodAndPath() (method, path string) {
	method, path, _ = strings.Cut(s.route, " ")
	if path == "/admin/restore/documents" {
		return method, path
	}
	return method, databasePrefix + path
}

// routesWithoutSample lists the database routes that need more than read access but have no
// writeSample, keyed by the reason.
func routesWithoutSample() map[string]string {
	return map[string]string{
		"they share changeDeadLetters with the samples for subscriptions": `
			POST /admin/etl/dead-letters/retry, POST /admin/etl/dead-letters/discard,
			POST /admin/queue-sink/dead-letters/retry, POST /admin/queue-sink/dead-letters/discard`,
		"they write only on a single server": `PUT /hilo/return`,
		"they write to the Raft log": `
			PUT /cmpxchg, DELETE /cmpxchg, POST /identity/next, POST /identity/seed,
			PUT /admin/unique-constraints, DELETE /admin/unique-constraints,
			POST /admin/schema-validation/config, POST /admin/data-archival/config,
			POST /admin/restore/resume-tasks, POST /admin/tasks/pause, POST /admin/tasks/resume,
			POST /admin/tasks/restart, POST /admin/tasks/assign, POST /admin/tasks/state, DELETE /admin/tasks,
			PUT /admin/connection-strings, DELETE /admin/connection-strings, POST /admin/periodic-backup,
			POST /admin/tasks/external-replication, PUT /admin/tasks/pull-replication/hub,
			PUT /admin/tasks/pull-replication/hub/access, DELETE /admin/tasks/pull-replication/hub/access,
			POST /admin/tasks/sink-pull-replication, PUT /admin/etl, RESET /admin/etl, PUT /admin/queue-sink,
			PUT /subscriptions, POST /subscriptions/update, DELETE /subscriptions, POST /subscriptions/stream,
			POST /subscriptions/next, POST /subscriptions/ack, POST /admin/definitions,
			POST /alerts/dismiss, POST /alerts/postpone,
			PUT /admin/configuration/settings, PUT /admin/configuration/client,
			PUT /indexes, PUT /admin/indexes, DELETE /indexes, POST /indexes/set-lock, POST /indexes/set-priority,
			POST /admin/indexes/disable, POST /admin/indexes/enable,
			PUT /admin/analyzers, DELETE /admin/analyzers, PUT /admin/sorters, DELETE /admin/sorters,
			POST /admin/revisions/config, POST /admin/revisions/conflicts/config, POST /admin/expiration/config,
			POST /admin/refresh/config, POST /admin/documents-compression/config, POST /timeseries/names/config,
			POST /admin/timeseries/config, PUT /admin/timeseries/policy, DELETE /admin/timeseries/policy`,
		"they change no replicated data": `
			POST /operations/kill, POST /debug/queries/kill, PATCH /queries/test, DELETE /queries/test,
			POST /schema-validation/validate,
			POST /admin/connection-strings/test, POST /admin/backups/test, POST /admin/backups/drill,
			POST /admin/backups/verify, POST /admin/backup/database, POST /admin/backup,
			POST /admin/pull-replication/generate-certificate, POST /subscriptions/drop, POST /subscriptions/try,
			POST /subscriptions/extend, POST /admin/etl/test, POST /admin/etl/check, POST /admin/queue-sink/test,
			RESET /indexes, POST /admin/indexes/stop, POST /admin/indexes/start, DELETE /indexes/errors,
			POST /admin/transactions/start-recording, POST /admin/transactions/stop-recording`,
		"waits until all members have its writes": `POST /admin/verify`,
	}
}

// serverRoutePrefixes lists the path prefixes of the routes that are outside a database and write
// no documents, and therefore need no writeSample.
const serverRoutePrefixes = `/admin/cluster/ /admin/certificates /admin/join-tokens /admin/api-keys /admin/secret
	/admin/databases /admin/logs/ /admin/operations/ /admin/configuration/server-wide/ /admin/backup /admin/analyzers
	/admin/alerts/ /admin/quarantine /admin/scrub
	/admin/sorters /admin/compact /admin/console /admin/replication/conflicts/solver /admin/restore/points
	/admin/restore/database /admin/configuration/client /admin/traffic-watch/ /login /studio-session
	/admin/sso /sso/ /oauth/token
	/monitoring/snmp/bulk`

// A new route that may write fails this test until it has a sample, or a reason to have none.
func TestWriteConcern_EveryRouteIsClassified(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &testCluster{t: t, handlers: map[string]http.Handler{}, nodes: map[string]*testNode{}}
		c.start("a")
		var table struct {
			Routes []struct{ Method, Path, Needs string }
		}
		must(t, json.Unmarshal([]byte(c.mustDo("a", "GET", "/debug/routes", "")), &table))
		listed := map[string]bool{}
		for _, s := range writeSamples() {
			method, path := s.methodAndPath()
			listed[method+" "+path] = true
		}
		for _, list := range routesWithoutSample() {
			for route := range strings.SplitSeq(list, ",") {
				listed[strings.Replace(strings.TrimSpace(route), " ", " "+databasePrefix, 1)] = true
			}
		}
		for _, r := range table.Routes {
			route := r.Method + " " + r.Path
			isRead := r.Needs == "database read" || r.Method == "GET" && r.Needs != "database write"
			isServerRoute := slices.ContainsFunc(strings.Fields(serverRoutePrefixes), func(prefix string) bool {
				return strings.HasPrefix(r.Path, prefix)
			})
			if !isRead && !isServerRoute && !listed[route] {
				t.Errorf("%s may write: add it to writeSamples, or to routesWithoutSample", route)
			}
			delete(listed, route)
		}
		for route := range listed {
			t.Errorf("%s is listed, but is not a route", route)
		}
	})
}

// prepareWriteSampleDatabases creates two databases on A and B, both with the write concern
// Majority. The first has the given name, and everything that writeSamples needs. The second has
// that name with the suffix "-empty", and is for the route that creates the Northwind sample data,
// which needs an empty database. The function returns a replacer for the placeholders in the
// samples.
func (c *testCluster) prepareWriteSampleDatabases(name string) *strings.Replacer {
	c.t.Helper()
	for _, name := range []string{name, name + "-empty"} {
		record := fmt.Sprintf(`{"DatabaseName":%q,"Topology":{"Members":["A","B"]},"Settings":%s}`, name, majoritySettings)
		c.mustDo("a", "PUT", "/admin/databases?name="+name, record)
	}
	db := "/databases/" + name
	c.mustDo("a", "POST", db+"/admin/revisions/config", `{"Default":{}}`)
	c.mustDo("a", "PUT", db+"/subscriptions", `{"Name":"all","Query":"from Items"}`)
	c.mustDo("a", "POST", db+"/admin/transactions/start-recording", `{"File":"r"}`)
	var put struct{ ChangeVector string }
	must(c.t, json.Unmarshal([]byte(c.mustDo("a", "PUT", db+"/docs?id=items/1", itemDoc)), &put))
	c.mustDo("a", "POST", db+"/admin/transactions/stop-recording", "")
	recording, err := vfs.ReadFile(c.nodes["a"].disk, "data/Databases/"+name+"/recordings/r")
	must(c.t, err)
	c.wantAcknowledged("a", "POST "+db+"/admin/backup", `{"BackupType":"Snapshot","LocalSettings":{"FolderPath":"/backups/`+name+`"}}`)
	return strings.NewReplacer("{db}", name, "{vector}", put.ChangeVector, "{recording}", string(recording))
}

// Every sample is acknowledged in the database "healthy", while both replicas are connected. In the
// database "broken", which gets the samples after B is cut off, each must time out with an unknown
// outcome.
func TestWriteConcern_EveryWriteWaitsForTheMajority(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: loads the sample data twice")
	}
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		sendSamples := func(placeholders *strings.Replacer, sendAndCheck func(host, request, body string, header ...string)) {
			for _, s := range writeSamples() {
				method, path := s.methodAndPath()
				path = strings.Replace(path, "{db}/studio", "{db}-empty/studio", 1)
				sendAndCheck("a", method+" "+placeholders.Replace(path)+s.query, placeholders.Replace(s.body))
			}
		}
		healthyPlaceholders, brokenPlaceholders := c.prepareWriteSampleDatabases("healthy"), c.prepareWriteSampleDatabases("broken")
		sendSamples(healthyPlaceholders, c.wantAcknowledged)
		c.isolate("b") // A and C are still a majority of the cluster
		sendSamples(brokenPlaceholders, c.wantUnknownOutcome)

		// Requests that write no documents need no other replica. The last of them resets the
		// database's settings, after which a write needs no majority either.
		c.wantAcknowledged("a", "GET /databases/broken/stats", "")
		c.wantAcknowledged("a", "PUT /databases/broken/cmpxchg?key=k&index=0", `{"Object":1}`)
		c.wantAcknowledged("a", "PATCH /databases/broken/docs?id=wide&test=true", `{"Patch":{"Script":"this.N = 1"}}`)
		c.wantAcknowledged("a", "POST /databases/broken/smuggler/import?format=lines&dryRun=true", itemDoc)
		c.wantAcknowledged("a", "PUT /databases/broken/admin/configuration/settings", `{"Consistency.WriteConcern":null}`)
		c.wantAcknowledged("a", "PUT /databases/broken/docs?id=local", itemDoc)
	})
}

// C is in rehab, but still counts toward the majority of two. Requests with the same header
// Rookery-Write-Id are retries of one write. The write "w/2" is acknowledged only once a second
// replica has it.
func TestWriteConcern_RetryWaitsForMajorityThatIncludesRehabs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		const save, batch = "POST /databases/shop/bulk_docs", `{"Commands":[` + putItem + `]}`
		c.mustDo("a", "PUT", "/databases/shop/admin/configuration/settings", majoritySettings)
		c.network.Cut("c")
		c.wantGroupAfter(70*time.Second, "AB ~C")
		c.wantAcknowledged("a", save, batch, "Rookery-Write-Id", "w/1")
		c.wantContains("b", "/databases/shop/docs?id=items/2", `"N":1`)

		c.network.Cut("b")
		c.wantUnknownOutcome("a", save, batch, "Rookery-Write-Id", "w/2")
		// a retry that finds the receipt must wait for the majority too
		c.wantUnknownOutcome("a", save, batch, "Rookery-Write-Id", "w/2")

		c.network.Heal("c") // the rehab completes the majority
		<-time.After(20 * time.Second)
		c.wantAcknowledged("a", save, batch, "Rookery-Write-Id", "w/2")
		c.wantAcknowledged("c", save, batch, "Rookery-Write-Id", "w/2")
	})
}

func TestWriteConcern_DatabaseOverridesTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &testCluster{t: t, handlers: map[string]http.Handler{}, nodes: map[string]*testNode{}}
		c.settings = []string{"--Consistency.WriteConcern=majority"}
		c.start("a")
		c.mustDo("a", "PUT", "/admin/databases?name=shop", `{"DatabaseName":"shop"}`)
		db, err := c.nodes["a"].Database(t.Context(), "shop")
		must(t, err)
		if !db.RequiresMajority() {
			t.Error("the database ignores the setting of the node")
		}
		c.wantAcknowledged("a", "PUT /databases/shop/docs?id=a", itemDoc) // one replica is its own majority
		c.mustDo("a", "PUT", "/databases/shop/admin/configuration/settings", `{"Consistency.WriteConcern":"Local"}`)
		if db.RequiresMajority() {
			t.Error("the database ignores its own setting")
		}
	})
}
