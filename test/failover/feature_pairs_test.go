package failover_test

import (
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
}

var features = []feature{
	{name: "revisions", record: `,"Revisions":{"Default":{}}`, readPath: "/revisions?id=a", want: `"first"`},
	{name: "attachments", method: "PUT", path: "/attachments?id=a&name=n", body: "content", readPath: "/attachments?id=a&name=n", want: "content"},
	{
		name: "counters", method: "POST", path: "/counters",
		body:     `{"Documents":[{"DocumentId":"a","Operations":[{"Type":"Increment","CounterName":"n","Delta":3}]}]}`,
		readPath: "/counters?docId=a", want: `"TotalValue":3`,
	},
	{
		name: "time series", method: "POST", path: "/timeseries?docId=a", body: `{"Name":"n","Appends":[{"Timestamp":"2024-01-02T03:04:05Z","Values":[72]}]}`,
		readPath: "/timeseries?docId=a&name=n", want: "[72]",
	},
	{
		name: "expiration", record: `,"Expiration":{"DeleteFrequencyInSec":1}`, method: "PUT", path: "/docs?id=old",
		body:     `{"@metadata":{"@expires":"2000-01-01T00:00:00.0000000Z"}}`,
		readPath: "/stats", want: `"CountOfDocuments":1,`,
	},
	{name: "encryption", record: `,"Encrypted":true`, readPath: "/docs?id=a", want: `"last"`},
	{name: "compression", record: `,"DocumentsCompression":{"CompressAllCollections":true,"CompressRevisions":true}`, readPath: "/docs?id=a", want: `"last"`},
	{
		name:     "conflict script",
		record:   `,"ConflictSolverConfig":{"ResolveByCollection":{"Docs":{"Script":"return {V: 'last', Merged: true};"}}}`,
		readPath: "/docs?id=a", want: `"Merged":true`,
	},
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
// An encrypted database needs its key on every node in advance; the test uses an arbitrary 32 bytes
// in base64.
func (c *testCluster) checkFeaturePair(pair ...feature) {
	const db = "/databases/pair"
	record := `{"DatabaseName":"pair"` + pair[0].record + pair[1].record + "}"
	for _, host := range hosts {
		if strings.Contains(record, "Encrypted") {
			c.mustDo(host, "POST", "/admin/secrets?name=pair", strings.Repeat("abc", 14)+"A=")
		}
	}
	c.mustDo("a", "PUT", "/admin/databases?name=pair&replicationFactor=3", record)
	put := func(host, value string) {
		c.mustDo(host, "PUT", db+"/docs?id=a", `{"V":"`+value+`","Text":"`+strings.Repeat(host, 4000)+`","@metadata":{"@collection":"Docs"}}`)
	}
	put("a", "first")
	c.healAndSettle()
	c.network.Cut("a")
	for i, f := range pair {
		if put(hosts[i], "last"); f.method != "" {
			c.mustDo(hosts[i], f.method, db+f.path, f.body)
		}
	}
	c.healAndSettle()
	for _, host := range hosts {
		for _, f := range append(pair, feature{readPath: "/docs?id=a", want: c.mustDo("a", "GET", db+"/docs?id=a", "")}) {
			if got := c.mustDo(host, "GET", db+f.readPath, ""); !strings.Contains(got, f.want) {
				c.t.Errorf("%s on node %s: %.300s, want %.300s", f.readPath, host, got, f.want)
			}
		}
	}
}
