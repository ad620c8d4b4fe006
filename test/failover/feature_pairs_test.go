package failover_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
)

// feature describes a database feature for checkFeaturePair. record is its part of the database
// record, as JSON properties with a leading comma. method, path and body are a write that uses the
// feature; they are empty if the puts of the document "a" are enough. Afterwards, every replica's
// response to a GET of readPath must contain want.
type feature struct {
	name, record       string
	method, path, body string
	readPath, want     string

	// wantETL is the feature's effect on the destination of an ETL task, in the form of checkETL.
	wantETL string
	// setup runs before the first write, and check at the end. Both may be nil, and get the other
	// feature of the pair.
	setup, check func(c *testCluster, other feature)
}

const (
	pairDatabase = "/databases/pair"
	// pairKey is an arbitrary encryption key: 32 bytes in base64.
	pairKey = "abcabcabcabcabcabcabcabcabcabcabcabcabcabcA="
)

var features = []feature{
	{name: "replication", readPath: "/docs?id=a", want: `"last"`}, // Every other pair is replicated too.
	{name: "revisions", record: `,"Revisions":{"Default":{}}`, readPath: "/revisions?id=a", want: `"first"`, wantETL: `revision {"V":"first"`},
	{
		name: "attachments", method: "PUT", path: "/attachments?id=a&name=n", body: "content",
		readPath: "/attachments?id=a&name=n", want: "content", wantETL: "attachments=1",
	},
	{
		name: "counters", method: "POST", path: "/counters",
		body:     `{"Documents":[{"DocumentId":"a","Operations":[{"Type":"Increment","CounterName":"n","Delta":3}]}]}`,
		readPath: "/counters?docId=a", want: `"TotalValue":3`, wantETL: "counters=1",
	},
	{
		name: "time series", method: "POST", path: "/timeseries?docId=a", body: `{"Name":"n","Appends":[{"Timestamp":"2024-01-02T03:04:05Z","Values":[72]}]}`,
		readPath: "/timeseries?docId=a&name=n", want: "[72]", wantETL: "series=1",
	},
	{
		name: "expiration", record: `,"Expiration":{"DeleteFrequencyInSec":1}`, method: "PUT", path: "/docs?id=old",
		body:     `{"@metadata":{"@expires":"2000-01-01T00:00:00.0000000Z"}}`,
		readPath: "/stats", want: `"CountOfDocuments":1,`, wantETL: "deleted old",
	},
	{name: "encryption", record: `,"Encrypted":true`, readPath: "/docs?id=a", want: `"last"`},
	{name: "compression", record: `,"DocumentsCompression":{"CompressAllCollections":true,"CompressRevisions":true}`, readPath: "/docs?id=a", want: `"last"`},
	{
		name:     "conflict script",
		record:   `,"ConflictSolverConfig":{"ResolveByCollection":{"Docs":{"Script":"return {V: 'last', Merged: true};"}}}`,
		readPath: "/docs?id=a", want: `"Merged":true`, wantETL: `"Merged":true`,
	},
	{name: "ETL", readPath: "/tasks", want: `"warehouse"`, setup: (*testCluster).startETL, check: (*testCluster).checkETL},
	{name: "backup", readPath: "/docs?id=a", want: `"last"`, check: (*testCluster).checkBackups},
}

// Each pair of features is used on the two sides of a partition, on a document that both sides also
// change.
func TestReplication_ConvergesForEachPairOfFeatures(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts a cluster for each pair")
	}
	for i, first := range features {
		for _, second := range features[:i] {
			t.Run(first.name+"+"+second.name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { newCluster(t).checkFeaturePair(first, second) })
			})
		}
	}
}

// checkFeaturePair creates a database with both features, and the document "a" with the value
// "first". It then cuts A off. A and B each set the value to "last", which causes a conflict, and
// each makes the write of one feature. After healing, every node must show the effects of both
// features, and the same document.
//
// An encrypted database needs its key on every node in advance.
func (c *testCluster) checkFeaturePair(pair ...feature) {
	record := `{"DatabaseName":"pair"` + pair[0].record + pair[1].record + "}"
	for _, host := range hosts {
		if strings.Contains(record, "Encrypted") {
			c.mustDo(host, "POST", "/admin/secrets?name=pair", pairKey)
		}
	}
	c.mustDo("a", "PUT", "/admin/databases?name=pair&replicationFactor=3", record)
	for i, f := range pair {
		if f.setup != nil {
			f.setup(c, pair[1-i])
		}
	}
	put := func(host, value string) {
		c.mustDo(host, "PUT", pairDatabase+"/docs?id=a", `{"V":"`+value+`","Text":"`+strings.Repeat(host, 4000)+`","@metadata":{"@collection":"Docs"}}`)
	}
	put("a", "first")
	c.healAndSettle()
	c.network.Cut("a")
	for i, f := range pair {
		if put(hosts[i], "last"); f.method != "" {
			c.mustDo(hosts[i], f.method, pairDatabase+f.path, f.body)
		}
	}
	c.healAndSettle()
	for _, host := range hosts {
		for _, f := range append(pair, feature{readPath: "/docs?id=a", want: c.mustDo("a", "GET", pairDatabase+"/docs?id=a", "")}) {
			if got := c.mustDo(host, "GET", pairDatabase+f.readPath, ""); !strings.Contains(got, f.want) {
				c.t.Errorf("%s on node %s: %.300s, want %.300s", f.readPath, host, got, f.want)
			}
		}
	}
	for i, f := range pair {
		if f.check != nil {
			f.check(c, pair[1-i])
		}
	}
}

// startETL creates a task that sends all documents to c.etlDestination. It prefers node A, which
// the test then cuts off.
func (c *testCluster) startETL(other feature) {
	transforms := `{"Name":"all","ApplyToAllDocuments":true}`
	if other.name == "revisions" {
		transforms += `,{"Name":"history","Collections":["Docs"],"Revisions":true}`
	}
	c.mustDo("a", "PUT", pairDatabase+"/admin/connection-strings",
		`{"Type":"Raven","Name":"to","Database":"d","TopologyDiscoveryUrls":["https://destination.invalid"]}`)
	c.mustDo("a", "PUT", pairDatabase+"/admin/etl",
		`{"Name":"warehouse","ConnectionStringName":"to","MentorNode":"A","Transforms":[`+transforms+`]}`)
}

// checkETL checks that the destination has received the effect of the other feature, and that it
// ends up with the version of "a" that won the conflict.
func (c *testCluster) checkETL(other feature) {
	var received strings.Builder
	var finalText string
	record := c.etlDestination.Record()
	for _, d := range record.Deliveries {
		if d.Deleted {
			fmt.Fprintln(&received, "deleted", d.ID)
		}
		fmt.Fprintf(&received, "counters=%d series=%d\n", len(d.Counters), len(d.Series))
		for _, row := range d.Rows {
			if d.Revision {
				received.WriteString("revision ")
			} else if d.ID == "a" {
				finalText, _, _ = strings.Cut(string(row.Body.Root().Raw()), `,"@metadata"`)
			}
			fmt.Fprintf(&received, "%.40s attachments=%d counters=%d series=%d\n",
				row.Body.Root().Raw(), len(row.Attachments), len(row.Counters), len(row.Series))
		}
	}
	if !strings.Contains(received.String(), other.wantETL) || len(record.Violations) > 0 {
		c.t.Errorf("ETL sent:\n%swith violations %q; want %s", &received, record.Violations, other.wantETL)
	}
	want := c.mustDo("a", "GET", pairDatabase+"/docs?id=a", "")
	if finalText == "" || !strings.Contains(want, strings.Trim(finalText, "{}")) {
		c.t.Errorf("the last version that ETL sent is %.100s, want %.100s", finalText, want)
	}
}

// checkBackups makes both types of backup on node C, which got all its data by replication. Each
// restored database must show the effect of the other feature.
func (c *testCluster) checkBackups(other feature) {
	var backupKey, databaseKey string
	if other.name == "encryption" {
		backupKey = `,"BackupEncryptionSettings":{"Key":"` + pairKey + `"}`
		databaseKey = `,"EncryptionKey":"` + pairKey + `"`
	}
	for _, kind := range []string{"Snapshot", "Backup"} {
		folder := "/backups/" + kind
		c.mustDo("c", "POST", pairDatabase+"/admin/backup", fmt.Sprintf(`{"BackupType":%q,"LocalSettings":{"FolderPath":%q}}`, kind, folder))
		c.healAndSettle()
		c.mustDo("c", "POST", "/admin/restore/database",
			fmt.Sprintf(`{"DatabaseName":%q,"BackupLocation":%q%s%s}`, kind, folder, backupKey, databaseKey))
		c.healAndSettle()
		if got := c.mustDo("c", "GET", "/databases/"+kind+other.readPath, ""); !strings.Contains(got, other.want) {
			c.t.Errorf("%s after restoring a %s: %.300s, want %s", other.readPath, kind, got, other.want)
		}
	}
}
