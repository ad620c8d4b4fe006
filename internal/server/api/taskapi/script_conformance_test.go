package taskapi_test

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// scriptDocument is the input of every script.
const scriptDocument = `{"Name":"Zoë","Price":1.5,"Tags":["b","a"],"Address":{"City":"Ulm"},"None":null,` +
	`"At":"2024-02-29T10:00:00.0000000Z","@metadata":{"@collection":"Orders"}}`

// scriptCases are function bodies over the variable doc. want is the JSON of the result, or the
// name of the exception.
var scriptCases = []struct{ name, body, want string }{
	{"numbers", `return [doc.Price * 2, 0.1 + 0.2, 7 / 2, 2 ** 53]`, `[3,0.30000000000000004,3.5,9007199254740992]`},
	{"strings", "return [doc.Name.toUpperCase(), doc.Name.length, `in ${doc.Address.City}`]", `["ZOË",3,"in Ulm"]`},
	{"arrays", `return [Array.isArray(doc.Tags), [...doc.Tags].sort(), doc.Tags.map(s => s + s)]`, `[true,["a","b"],["bb","aa"]]`},
	{"objects", `const {City} = doc.Address; return [City, Object.entries(doc.Address)]`, `["Ulm",[["City","Ulm"]]]`},
	{"null", `return [doc.None === null, typeof doc.Missing, doc.Missing?.City ?? 1]`, `[true,"undefined",1]`},
	{"collections", `return [new Set([1, 1]).size, new Map([[1, 2]]).get(1)]`, `[1,2]`},
	{"classes", `class A { twice(n) { return 2 * n } }; return new A().twice(2)`, `4`},
	{"regular expressions", `return doc.Address.City.replace(/l(.)/, '$1}')`, `"Um}"`},
	{"dates", `return [new Date(doc.At).getHours(), doc.At.Year]`, `[10,2024]`},
	{"helpers", `return [startsWith(doc.Name, 'Zo'), Raven_Max(1, 2), '{0}!'.format('a')]`, `[true,2,"a!"]`},
	{"exceptions", `throw new RangeError('x')`, `RangeError`},
	{"frozen built-ins", `Array.prototype.leak = 1; return [].leak`, `TypeError`},
	{"no I/O", `return ['require', 'fetch', 'setTimeout', 'std', 'os'].filter(name => name in globalThis)`, `[]`},
	{"no generated code", `try { return (() => 1).constructor('return 1')() } catch (e) { return 0 }`, `0`},
	{"step limit", `for (;;) {}`, scriptStopped},
}

const scriptStopped = "over the limit on steps"

// scriptPlace is a feature that runs scripts.
type scriptPlace struct {
	name string
	// strict is set if reading a member of a missing value throws, as in standard JavaScript.
	strict bool
	// run calls the JavaScript function f with scriptDocument, and returns a response that contains
	// the result. Places that cannot return a string throw it.
	run func(n *apitest.Node, f string) apitest.Response
}

var scriptPlaces = []scriptPlace{
	{name: "patch", run: func(n *apitest.Node, f string) apitest.Response {
		return n.Do("PATCH", apitest.DocsPath+"?id=orders/1", fmt.Sprintf(`{"Patch":{"Script":%q}}`, "this.Out = ("+f+")(this)"))
	}},
	{name: "projection", run: func(n *apitest.Node, f string) apitest.Response {
		return postQuery(n, "/queries", "declare "+f+" from Orders as o select {Out: probe(o)}")
	}},
	{name: "query filter", run: func(n *apitest.Node, f string) apitest.Response {
		return postQuery(n, "/queries", "declare "+f+" declare function fail(o) { throw probe(o) } from Orders as o filter fail(o)")
	}},
	{name: "subscription filter", run: func(n *apitest.Node, f string) apitest.Response {
		return postQuery(n, "/subscriptions/try",
			"declare "+f+" declare function fail(o) { throw probe(o) } from Orders as o where fail(o)")
	}},
	{name: "subscription projection", run: func(n *apitest.Node, f string) apitest.Response {
		return postQuery(n, "/subscriptions/try", "declare "+f+" from Orders as o select {Out: probe(o)}")
	}},
	{name: "index map", run: func(n *apitest.Node, f string) apitest.Response {
		return n.Do("POST", "/databases/db1/indexes/test",
			fmt.Sprintf(`{"Definition":{"Name":"i","Maps":[%q]}}`, "map('Orders', o => ({Out: ("+f+")(o)}))"))
	}},
	{name: "index reduce", run: func(n *apitest.Node, f string) apitest.Response {
		return n.Do("POST", "/databases/db1/indexes/test", fmt.Sprintf(`{"Definition":{"Name":"i","Maps":[%q],"Reduce":%q}}`,
			"map('Orders', o => ({Key: 1, Doc: o, Out: ''}))",
			"groupBy(r => r.Key).aggregate(g => ({Key: g.key, Doc: g.values[0].Doc, Out: ("+f+")(g.values[0].Doc)}))"))
	}},
	{name: "sorter", strict: true, run: func(n *apitest.Node, f string) apitest.Response {
		n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/sorters",
			fmt.Sprintf(`{"Sorters":[{"Name":"s","Code":%q}]}`, "value => { throw ("+f+")("+scriptDocument+") }"))
		return n.Do("POST", "/databases/db1/queries", `{"Query":"from Orders order by custom(Name, 's')","WaitForNonStaleResults":true}`)
	}},
	{name: "ETL", run: func(n *apitest.Node, f string) apitest.Response {
		quoted := strconv.Quote("loadToOrders({Out: (" + f + ")(this)})")
		return n.Do("POST", etlPath+"/test", `{"Configuration":`+salesTask(quoted[1:len(quoted)-1], "")+`}`)
	}},
	{name: "queue sink", run: func(n *apitest.Node, f string) apitest.Response {
		n.Want(http.StatusOK, "PUT", connectionStringsPath,
			`{"Name":"mq","Type":"Queue","BrokerType":"Kafka","KafkaConnectionSettings":{"BootstrapServers":"k.invalid"}}`)
		return n.Do("POST", "/databases/db1/admin/queue-sink/test", fmt.Sprintf(
			`{"Message":%s,"Configuration":{"Name":"s","ConnectionStringName":"mq","Scripts":[{"Queues":["q"],"Script":%q}]}}`,
			scriptDocument, "put('out', {Out: ("+f+")(this)})"))
	}},
	{name: "export", run: exportWithScript},
	{name: "conflict", strict: true, run: resolveWithScript},
	{name: "console", strict: true, run: func(n *apitest.Node, f string) apitest.Response {
		return n.Do("POST", "/admin/console?serverScript=true", fmt.Sprintf(`{"Script":%q}`, "return ("+f+")("+scriptDocument+")"))
	}},
}

func postQuery(n *apitest.Node, path, query string) apitest.Response {
	return n.Do("POST", "/databases/db1"+path, fmt.Sprintf(`{"Query":%q}`, query))
}

func exportWithScript(n *apitest.Node, f string) apitest.Response {
	return n.Do("POST", "/databases/db1/smuggler/export?format=lines", fmt.Sprintf(`{"TransformScript":%q}`, "this.Out = ("+f+")(this)"))
}

// resolveWithScript creates a conflict, and waits until a script has resolved it or was stopped.
func resolveWithScript(n *apitest.Node, f string) apitest.Response {
	n.Want(http.StatusOK, "POST", "/admin/replication/conflicts/solver?name=db1",
		fmt.Sprintf(`{"ResolveToLatest":false,"ResolveByCollection":{"Orders":{"Script":%q}}}`, "return {Out: ("+f+")(docs[0])}"))
	n.AddConflictVersion(n.T, "orders/1", `{"Other":true,`+scriptDocument[1:])
	for timeout := time.After(time.Minute); ; {
		if doc := n.Do("GET", apitest.DocsPath+"?id=orders/1", ""); scriptResult.MatchString(doc.Body) {
			return doc
		}
		jobs := n.Do("GET", "/databases/db1/debug/jobs", "")
		if strings.Contains(jobs.Body, scriptStopped) {
			return jobs
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-timeout:
			return jobs
		}
	}
}

// probeFunction returns a JavaScript function that runs body, and encodes the outcome so that
// scriptResult can find it in any response.
func probeFunction(body string) string {
	return "function probe(doc) { let out; try { out = JSON.stringify((() => { " + body + " })()) } " +
		"catch (e) { out = e.name }; return 'result:' + encodeURIComponent(out) + ':end' }"
}

var scriptResult = regexp.MustCompile(`result:([^:' ]+):end`)

func (p scriptPlace) check(t *testing.T, body, want string) {
	t.Helper()
	n, _ := startETLNode(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=orders/1", scriptDocument)
	got := p.run(n, probeFunction(body)).Body
	if match := scriptResult.FindStringSubmatch(got); match != nil {
		got, _ = url.PathUnescape(match[1])
	} else if strings.Contains(got, scriptStopped) {
		got = scriptStopped
	}
	if got != want {
		t.Errorf("got %.600s, want %s", got, want)
	}
}

func TestScripts_ConformInEveryPlace(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts a node for each case and place")
	}
	t.Parallel()
	for _, place := range scriptPlaces {
		t.Run(place.name, func(t *testing.T) {
			t.Parallel()
			for _, c := range scriptCases {
				t.Run(c.name, func(t *testing.T) { place.check(t, c.body, c.want) })
			}
			t.Run("member of a missing value", func(t *testing.T) {
				want := `"undefined"`
				if place.strict {
					want = "TypeError"
				}
				place.check(t, `return typeof doc.Missing.City`, want)
			})
		})
	}
}

// A script that exports a random sample needs a different number for each document.
func TestScripts_RandomNumbersDifferBetweenExportedDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Put("orders/1", "Orders")
	n.Put("orders/2", "Orders")
	got := scriptResult.FindAllString(exportWithScript(n, probeFunction("return Math.random()")).Body, -1)
	if len(got) != 2 || got[0] == got[1] {
		t.Errorf("got %q, want two different numbers", got)
	}
}
