package failover_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/server/integrity"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/antientropy"
	"github.com/rookerydb/rookery/test/virtual"
)

var damageSeedsFlag = flag.Uint64("damage-seeds", 6, "the number of seeds of TestDamage_IsNeverServedAndHeals")

const (
	depot     = "/databases/depot"
	depotFile = "data/Databases/depot/data"

	strictMode = `"Settings":{"Consistency.Mode":"Strict"},`
	encrypted  = `"Encrypted":true,`
)

// newDepot starts a cluster with the database "depot", whose record has the given properties.
func newDepot(t *testing.T, properties string, members ...string) *testCluster {
	t.Helper()
	c := newCluster(t)
	if strings.Contains(properties, encrypted) {
		for _, host := range members {
			c.mustDo(host, "POST", "/admin/secrets?name=depot", depotKey)
		}
	}
	tags := strings.ToUpper(strings.Join(members, `","`))
	c.mustDo("a", "PUT", "/admin/databases?name=depot", `{`+properties+`"DatabaseName":"depot","Topology":{"Members":["`+tags+`"]}}`)
	<-time.After(3 * time.Second)
	return c
}

var depotKey = base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{7}, 32))

// request is like mustDo, but waits for an operation, and returns any status.
func (c *testCluster) request(host, method, path, body string) (int, string) {
	r := httptest.NewRequestWithContext(c.t.Context(), method, "http://"+host+path, strings.NewReader(body))
	return virtual.Send(c.handler(host), r, 100*time.Millisecond)
}

// verify compares the replicas, and returns a line for each difference.
func (c *testCluster) verify(path string) (differences []string) {
	c.t.Helper()
	status, body := c.request("b", "POST", path, "")
	if status != http.StatusOK {
		c.t.Fatalf("%s: %d %s", path, status, body)
	}
	var state struct{ Result antientropy.Report }
	must(c.t, json.Unmarshal([]byte(body), &state))
	for _, d := range state.Result.Differences {
		c.t.Logf("%+v", d)
		differences = append(differences, fmt.Sprint(d.Part, " ", d.ID, " ", d.Status))
	}
	return differences
}

func (c *testCluster) wantEqualReplicas(database string) {
	c.t.Helper()
	if got := c.verify("/databases/" + database + "/admin/verify"); got != nil {
		c.t.Errorf("the replicas differ: %q", got)
	}
}

// verifyAtEnd compares the replicas of every database, before the first node is stopped by a cleanup.
func (c *testCluster) verifyAtEnd() {
	if c.skipsVerify || c.t.Failed() {
		return
	}
	c.skipsVerify = true
	c.network.HealAll()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	compared := map[string]bool{}
	for _, n := range c.nodes {
		select {
		case <-n.Closing():
			continue
		default:
		}
		for _, db := range n.OpenDatabases() {
			if compared[db.Name()] {
				continue
			}
			report, err := n.Integrity().Verify(ctx, integrity.VerifyRequest{Database: db.Name()})
			compared[db.Name()] = err == nil
			if err != nil { // The test has left a replica unavailable.
				c.t.Logf("the replicas of %s were not compared: %v", db.Name(), err)
			} else if len(report.Differences) > 0 {
				c.t.Errorf("the replicas of %s differ: %+v", db.Name(), report.Differences)
			}
		}
	}
}

func (c *testCluster) wantText(host, path, want string) {
	c.t.Helper()
	if status, got := c.request(host, "GET", path, ""); !strings.Contains(got, want) {
		c.t.Errorf("%s on node %s: got %d %.1500s, want %s", path, host, status, got, want)
	}
}

func (c *testCluster) depotOn(host string) *database.DB {
	db, err := c.nodes[host].Database(c.t.Context(), "depot")
	must(c.t, err)
	return db
}

// writeBundle gives a document and each kind of extension the given value.
func (c *testCluster) writeBundle(host, id string, value int) {
	text := strings.NewReplacer("$id", id, "$n", fmt.Sprint(value), "$pad", strings.Repeat("x", 900)).Replace(`{"Commands":[
		{"Type":"PUT","Id":"$id","Document":{"N":$n,"Text":"$pad","@metadata":{"@collection":"Items"}}},
		{"Type":"Counters","Counters":{"DocumentId":"$id","Operations":[{"Type":"Increment","CounterName":"c$n","Delta":$n}]}},
		{"Type":"TimeSeries","Id":"$id","TimeSeries":{"Name":"s","Appends":[{"Timestamp":"2020-01-01T00:00:00Z","Values":[$n]}]}}]}`)
	c.mustDo(host, "POST", depot+"/bulk_docs", text)
	c.mustDo(host, "PUT", depot+"/attachments?name=a&id="+id, fmt.Sprint("content of ", id, value))
}

// bundleReads maps the paths that read what writeBundle has written to parts of their responses.
func bundleReads(id string, value int) map[string]string {
	return map[string]string{
		"/docs?id=" + id:                 fmt.Sprintf(`{"N":%d,"Text":"%s",`, value, strings.Repeat("x", 900)),
		"/counters?docId=" + id:          fmt.Sprintf(`"CounterName":"c%d","TotalValue":%[1]d,`, value),
		"/timeseries?name=s&docId=" + id: fmt.Sprintf(`"Values":[%d`, value),
		"/attachments?name=a&id=" + id:   fmt.Sprint("content of ", id, value),
	}
}

// flip changes one bit in each occurrence of text in the data files below dir.
func (c *testCluster) flip(host, dir, text string) {
	c.t.Helper()
	<-time.After(15 * time.Second) // for the flush
	synctest.Wait()
	count := 0
	for _, name := range c.nodes[host].disk.Files() {
		if strings.HasPrefix(name, dir) && strings.HasSuffix(name, "/data") {
			c.nodes[host].disk.Corrupt(name, func(file []byte) []byte {
				count += bytes.Count(file, []byte(text))
				return bytes.ReplaceAll(file, []byte(text), append([]byte{text[0] ^ 1}, text[1:]...))
			})
		}
	}
	if count == 0 {
		c.t.Fatalf("no file below %s contains %q", dir, text)
	}
}

func TestDamage_IsNeverServedAndHeals(t *testing.T) {
	for seed := range *damageSeedsFlag {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runDamageSeed(t, seed) })
		})
	}
}

func runDamageSeed(t *testing.T, seed uint64) {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 0))
	c := newDepot(t, []string{"", strictMode, encrypted, strictMode + encrypted}[seed%4], hosts...)
	const bundles = 24
	writeAll := func(value int, writers ...string) {
		for i := range bundles {
			c.writeBundle(writers[i%len(writers)], fmt.Sprint("items/", i), value)
		}
		<-time.After(4 * time.Second)
	}
	readAll := func(host string, value int, mayFail bool) {
		for _, i := range random.Perm(bundles) {
			for path, want := range bundleReads(fmt.Sprint("items/", i), value) {
				status, got := c.request(host, "GET", depot+path, "")
				if isRefused := status == http.StatusServiceUnavailable && mayFail; !isRefused && !strings.Contains(got, want) {
					t.Fatalf("%s on node %s: got %d %.300s, want %.50s", path, host, status, got, want)
				}
			}
		}
	}
	writeAll(1, hosts...)
	must(t, c.depotOn("a").Env().Flush())
	older, err := vfs.ReadFile(c.nodes["a"].disk, depotFile)
	must(t, err)
	writeAll(2, hosts...)
	must(t, c.depotOn("a").Env().Flush())
	readAll("a", 2, false)
	synctest.Wait()
	kind := virtual.Damage(seed % 3)
	c.nodes["a"].disk.Corrupt(depotFile, func(file []byte) []byte { return kind.Apply(random, file, older) })
	<-time.After(50 * time.Millisecond)
	if seed/3%2 == 1 {
		c.nodes["a"].stop()
		c.start("a")
		<-time.After(2 * time.Second)
	}
	readAll("a", 2, true)
	c.request("a", "POST", "/admin/scrub", "")
	writeAll(3, "b", "c")
	for start := time.Now(); c.nodes["a"].CheckServing("depot") != nil; <-time.After(time.Second) {
		if readAll("a", 3, true); time.Since(start) > 2*time.Minute {
			t.Fatalf("the replica does not heal: %v", c.nodes["a"].CheckServing("depot"))
		}
	}
	readAll("a", 3, false)
	writeAll(4, "a")
	readAll("c", 4, false)
	c.wantEqualReplicas("depot")
	if _, got := c.request("a", "POST", "/admin/scrub", ""); !strings.Contains(got, `"Problems":[]`) {
		t.Errorf("the scrub returns %s", got)
	}
}

func TestDamage_ReplicaHandsOverReadableWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDepot(t, "", hosts...)
		c.network.Cut("a")
		for _, id := range []string{"before", "victim", "after"} {
			c.mustDo("a", "PUT", depot+"/docs?id="+id, `{"Text":"text of `+id+`"}`)
		}
		c.flip("a", depotFile, "text of victim")
		// Either the checksum of the page or that of the row fails first, each with its own message.
		c.wantText("a", depot+"/docs?id=victim", "VoronUnrecoverableErrorException")
		c.network.HealAll()
		<-time.After(90 * time.Second)
		for _, host := range hosts {
			c.wantText(host, depot+"/docs?id=before", "text of before")
			c.wantText(host, depot+"/docs?id=after", "text of after")
		}
		c.wantText("a", "/admin/cluster/events", "may be missing, which rookery salvage can look for. Its files are kept in data/Former")
		c.wantEqualReplicas("depot")
	})
}

// A query must not read the row that follows its collection, which may be very large.
func TestQuery_DoesNotReadNextCollection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDepot(t, "", "a")
		c.mustDo("a", "PUT", depot+"/docs?id=item&collection=Items", `{"N":1}`)
		padding := make([]byte, 20_000) // incompressible, so that the row has its own pages
		_, _ = rand.NewChaCha8([32]byte{}).Read(padding)
		c.mustDo("a", "PUT", depot+"/docs?id=log&collection=Logs", `{"Text":"text of victim`+base64.StdEncoding.EncodeToString(padding)+`"}`)
		c.flip("a", depotFile, "text of victim")
		c.wantText("a", depot+"/queries?waitForNonStaleResults=true&query=from+Items+where+N=1", `"TotalResults":1`)
	})
}

func TestDamage_ReplicaWithoutIntactPeerIsKept(t *testing.T) {
	for _, members := range [][]string{{"a"}, {"a", "b"}} {
		synctest.Test(t, func(t *testing.T) {
			c := newDepot(t, "", members...)
			c.mustDo("a", "PUT", depot+"/docs?id=victim", `{}`)
			c.mustDo("a", "PUT", depot+"/attachments?id=victim&name=a", "text of victim")
			for _, host := range members {
				c.flip(host, depotFile, "text of victim")
			}
			c.request("a", "POST", "/admin/scrub", "")
			c.nodes["a"].stop()
			c.start("a")
			<-time.After(20 * time.Second)
			c.wantText("a", depot+"/admin/verify", `"State":"Damaged"`)
			c.wantText("a", "/admin/alerts", []string{"run rookery salvage", "another replica is intact"}[len(members)-1])
			c.mustDo("a", "PUT", depot+"/docs?id=other", `{"N":1}`)
		})
	}
}

func TestSchedule_RebuildsIndexAndComparesReplicas(t *testing.T) {
	if testing.Short() {
		t.Skip("runs ten minutes of virtual time")
	}
	synctest.Test(t, func(t *testing.T) {
		c := newDepot(t, "", hosts...)
		c.mustDo("a", "PUT", depot+"/docs?id=d&collection=Items", `{"Name":"indexed"}`)
		const query = depot + "/queries?waitForNonStaleResults=true&query=from+Items+where+Name='indexed'"
		c.wantText("a", query, `"TotalResults":1`)
		c.flip("a", "data/Databases/depot/Indexes", "indexed")
		c.skipsVerify = true
		c.overwrite("c", "d", `{"Name":"other","@metadata":{"@collection":"Items"}}`)
		<-time.After(10 * time.Minute)
		c.wantText("a", "/admin/cluster/events", "was damaged, and is being rebuilt")
		c.wantText("a", query, `"TotalResults":1`)
		c.wantText("a", "/admin/alerts", "The replicas of depot have 1 difference.")
	})
}

// localWrite changes one replica behind the back of replication and of a strict database's log.
type localWrite func(*storage.WriteTx, *bundle.Store) error

func (w localWrite) Run(tx *storage.WriteTx, s *bundle.Store) error { return w(tx, s) }
func (localWrite) SizeBytes() int                                   { return 0 }
func (localWrite) Traits() database.Traits                          { return database.Bookkeeping }

// overwrite replaces the body of a document, and keeps its change vector.
func (c *testCluster) overwrite(host, id, body string) {
	data, err := jsondoc.Parse([]byte(body))
	must(c.t, err)
	must(c.t, c.depotOn(host).Do(c.t.Context(), localWrite(func(tx *storage.WriteTx, s *bundle.Store) error {
		doc, _, _ := s.Get(tx, id)
		doc.Data = data
		return s.PutVerbatim(tx, doc, nil, true)
	})))
}

func TestVerify_RepairsDifferentBodies(t *testing.T) {
	for _, properties := range []string{"", strictMode + encrypted} {
		synctest.Test(t, func(t *testing.T) {
			c := newDepot(t, properties, hosts...)
			c.mustDo("b", "PUT", depot+"/docs?id=D", `{"Text":"right"}`)
			c.wantEqualReplicas("depot")
			c.overwrite("a", "d", `{"Text":"wrong"}`)
			if got := c.verify(depot + "/admin/verify?repair=true"); !slices.Equal(got, []string{"Document d Repaired"}) {
				t.Errorf("got %q", got)
			}
			for _, host := range hosts {
				c.wantText(host, depot+"/docs?id=d", "right")
				c.wantText(host, depot+"/revisions?id=d", "wrong")
			}
			c.mustDo("c", "PUT", depot+"/docs?id=d", `{}`)
			c.wantEqualReplicas("depot")
		})
	}
}

func TestVerify_RepairsSkippedWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDepot(t, "", hosts...)
		c.mustDo("a", "POST", depot+"/admin/revisions/config", `{"Collections":{"Items":{}}}`)
		c.writeBundle("a", "changed", 1)
		c.mustDo("a", "PUT", depot+"/docs?id=deleted", `{}`)
		c.healAndSettle()
		c.network.Cut("a")
		c.writeBundle("a", "changed", 2)
		c.mustDo("a", "PUT", depot+"/docs?id=created", `{}`)
		c.mustDo("a", "DELETE", depot+"/docs?id=deleted", "")
		var known changevector.Vector
		must(t, c.depotOn("a").View(func(tx *storage.ReadTx) (err error) {
			known, err = c.depotOn("a").Store().KnownVector(tx)
			return err
		}))
		for _, host := range hosts[1:] {
			must(t, c.depotOn(host).Do(t.Context(), &database.AdvanceKnown{Vector: known}))
		}
		c.nodes["a"].stop()
		c.start("a")
		c.healAndSettle()

		for _, repair := range []string{"false", "true"} {
			want := []string{
				"Document changed", "Document created", "Document deleted", "Revisions changed", "Counters changed", "TimeSeries changed",
			}
			for i := range want {
				want[i] += map[string]string{"false": " Different", "true": " Repaired"}[repair]
			}
			if diff := cmp.Diff(c.verify(depot+"/admin/verify?repair="+repair), want); diff != "" {
				t.Errorf("repair=%s (-got +want):\n%s", repair, diff)
			}
		}
		for path, want := range bundleReads("changed", 2) {
			c.wantText("c", depot+path, want)
		}
		c.wantText("c", depot+"/docs?id=deleted&id=created", `[null,{`)
		c.wantEqualReplicas("depot")
	})
}

func TestVerify_ReportsNoLag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDepot(t, "", hosts...)
		var puts []string
		for i := range 2500 { // more than one range
			puts = append(puts, fmt.Sprintf(`{"Type":"PUT","Id":"items/%d","Document":{"@metadata":{"@collection":"Items"}}}`, i))
		}
		c.mustDo("a", "POST", depot+"/bulk_docs", `{"Commands":[`+strings.Join(puts, ",")+`]}`)
		c.healAndSettle()
		c.skipsVerify = true
		c.overwrite("c", "items/999", `{"N":1,"@metadata":{"@collection":"Items"}}`)
		c.network.CutLink("a", "c") // Node b relays, after a delay.
		var writer sync.WaitGroup
		defer writer.Wait()
		writer.Go(func() {
			for i := range 100 {
				c.writeBundle("a", fmt.Sprint("items/", i%7*1000), i)
				<-time.After(100 * time.Millisecond)
			}
			c.network.HealAll()
		})
		<-time.After(time.Second)
		if got := c.verify(depot + "/admin/verify"); !slices.Equal(got, []string{"Document items/999 Different"}) {
			t.Errorf("got %q", got)
		}
	})
}

func TestFullDisk_SendsClientsElsewhere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDepot(t, strictMode, hosts...)
		disk := c.nodes["c"].disk
		disk.SetSizeBytesMax(disk.UsedBytes())
		text := make([]byte, 1<<20)
		for i := range 4 {
			_, _ = rand.NewChaCha8([32]byte{byte(i)}).Read(text)
			c.mustDo("a", "PUT", fmt.Sprint(depot, "/docs?id=", i), fmt.Sprintf(`{"Text":"%x"}`, text))
		}
		for _, method := range []string{"GET", "PUT"} {
			start := time.Now()
			status, body := c.request("c", method, depot+"/docs?id=d", "{}")
			if status != http.StatusServiceUnavailable || time.Since(start) > time.Second {
				t.Errorf("%s: got %d %s after %v", method, status, body, time.Since(start))
			}
		}
		<-time.After(20 * time.Second)
		c.wantText("c", "/admin/alerts", "LogStuck")
		disk.SetSizeBytesMax(0)
		<-time.After(15 * time.Second)
		c.mustDo("c", "GET", depot+"/docs?id=3", "")
	})
}

func TestAlerts_NameDatabaseWithoutNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDepot(t, "", "c")
		c.nodes["c"].stop()
		<-time.After(20 * time.Second)
		c.wantText("a", "/admin/alerts", "Database depot can be neither read nor written without node C.")
	})
}

func TestStoreKey_BeforeReplicaIsAdded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDepot(t, encrypted, "a")
		c.mustDo("a", "PUT", depot+"/docs?id=d", `{"N":1}`)
		c.mustDo("b", "POST", "/admin/secrets?name=depot", depotKey)
		c.mustDo("a", "PUT", "/admin/databases/node?name=depot&node=B", "")
		c.healAndSettle()
		c.wantText("b", depot+"/docs?id=d", `"N":1`)
	})
}
