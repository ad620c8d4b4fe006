package api_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/audit"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// What the permission of a route does not settle. The cases share a node, as securing one takes long.
func TestAccess_InsideRoutes(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashes())
	n := startNodeWith(t, disk, func(o api.Options) http.Handler { return api.NewWithPace(o, time.Nanosecond, time.Minute, time.Minute) },
		"--ServerUrl=https://127.0.0.1:0;http://127.0.0.1:0", "--Security.UnsecuredAccessAllowed=Local", "--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true")
	n.want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{}`)
	n.want(http.StatusCreated, "PUT", "/admin/databases?name=db3", `{}`)
	n.want(http.StatusCreated, "PUT", "/databases/db3/docs?id=a", `{"Private":"of db3"}`)
	n.want(http.StatusCreated, "PUT", docs+"?id=a", `{"@metadata":{"@collection":"Cats"}}`)
	callers := map[string]func(*http.Request){}
	for _, c := range n.callerKinds(t) {
		callers[c.name] = c.sign
	}
	as := func(t *testing.T, who string, status int, method, path, body string, headers ...string) answer {
		t.Helper()
		a := n.overTLS(n.handler, callers[who], method, path, body, headers...)
		if status != 0 && a.status != status {
			t.Fatalf("%s: %s %s: status %d, want %d: %s", who, method, path, a.status, status, a.body)
		}
		return a
	}

	t.Run("strangers learn neither release nor node", func(t *testing.T) {
		for _, path := range []string{"/", "/build/version", "/openapi.json"} {
			if a := as(t, "unknown", 200, "GET", path, "", "Known-Raft-Index", "999999"); strings.Contains(strings.ReplaceAll(a.body, " ", ""), `ersion":"test"`) {
				t.Errorf("%s: %.300s", path, a.body)
			}
		}
		as(t, "none", 200, "GET", "/", "").wantMember(t, nil, "NodeTag")
		as(t, "no database", 200, "GET", "/", "").wantMember(t, "test", "Version")
	})

	t.Run("users see only their databases", func(t *testing.T) {
		if a := as(t, "other admin", 200, "GET", "/databases?namesOnly=true", ""); a.body != `{"Databases":["db2"]}` {
			t.Error(a.body)
		}
		as(t, "other admin", 403, "GET", "/topology?name=db1", "")
		as(t, "other admin", 403, "GET", "/topology?name=missing", "")
		for _, url := range []string{"/databases/db3/docs", "/databases/db1/../db3/docs", "/databases/db1%2F..%2Fdb3/docs", "/admin/databases", "/databases/db1/admin/record"} {
			a := as(t, "read", 200, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"`+url+`","Query":"?id=a&name=db3"}]}`)
			if a.get(t, "Results", 0, "StatusCode") == 200.0 || strings.Contains(a.body, "of db3") {
				t.Errorf("%s: %s", url, a.body)
			}
		}
	})

	t.Run("a reader changes nothing", func(t *testing.T) {
		look := func() string {
			return as(t, "admin", 200, "GET", "/databases/db1/smuggler/export?compression=none", "").body + as(t, "admin", 200, "GET", "/databases/db1/admin/record", "").body
		}
		before := look()
		for _, script := range []string{"put('b', {})", "del('a')", "incrementCounter('a', 'c', 1)", "timeseries('a', 't').append(new Date(), [1])"} {
			query := `{"Query":"declare function f(c) { ` + script + `; return {} } from Cats as c select f(c)"}`
			as(t, "read", 0, "POST", queries, query)
			as(t, "read", 0, "POST", "/databases/db1/streams/queries", query)
			as(t, "read", 0, "POST", queries, `{"Query":"from Cats update { `+script+` }"}`)
			as(t, "read", 0, "POST", "/databases/db1/smuggler/export", `{"TransformScript":"`+script+`"}`)
			as(t, "read", 0, "POST", "/databases/db1/indexes/test", `{"Definition":{"Name":"I","Maps":["map('Cats', c => { `+script+`; return {x: 1} })"]}}`)
		}
		as(t, "read", 200, "POST", "/databases/db1/indexes/test", `{"Definition":{"Name":"I","OutputReduceToCollection":"Totals","Maps":["map('Cats', c => ({k: 1, n: 1}))"],
			"Reduce":"groupBy(x => x.k).aggregate(g => ({k: g.key, n: g.values.length}))"}}`)
		for _, rt := range api.Routes() {
			if isBelow("database read", rt[2]) && !strings.HasPrefix(rt[1], "/debug/") { // a short path means the database's own
				inner := fmt.Sprintf(`{"Requests":[{"Method":%q,"Url":%q,"Query":"?id=a&tag=cats&name=db1","Content":{}}]}`, rt[0], strings.Replace(rt[1], "{db}", "db1", 1))
				if status, _ := as(t, "read", 200, "POST", "/databases/db1/multi_get", inner).get(t, "Results", 0, "StatusCode").(float64); status < 400 {
					t.Errorf("%s %s inside multi_get: status %v", rt[0], rt[1], status)
				}
			}
		}
		if after := look(); after != before {
			t.Errorf("before: %s\nafter: %s", before, after)
		}
	})

	t.Run("a reader exports no secrets of the record", func(t *testing.T) {
		n.want(http.StatusCreated, "PUT", "/admin/databases?name=db1", `{"Settings":{"Etl.Password":"canary"},"Novel":{"a":"canary"},"Expiration":{"Disabled":true}}`,
			"ETag", n.want(http.StatusOK, "GET", "/admin/databases?name=db1", "").etag(t))
		if a := as(t, "read", 200, "POST", "/databases/db1/smuggler/export?compression=none", ""); strings.Contains(a.body, "canary") || !strings.Contains(a.body, "Expiration") {
			t.Error(a.body)
		}
	})

	t.Run("webhooks are for administrators", func(t *testing.T) {
		hook := `"Webhook":{"Url":"` + n.url + `/canary"}`
		as(t, "read-write", 403, "PUT", managed, `{"Name":"hook","Query":"from Nothing",`+hook+`}`)
		as(t, "read-write", 201, "PUT", managed, `{"Name":"hook","Query":"from Nothing","Disabled":true}`)
		as(t, "read-write", 403, "POST", managed+"/update", `{"Name":"hook",`+hook+`}`)
		as(t, "admin", 200, "POST", managed+"/update", `{"Name":"hook",`+hook+`}`)
		for _, change := range []string{`"Query":"from Cats"`, `"Disabled":false`, `"ChangeVector":""`, `"Webhook":{}`} {
			as(t, "read-write", 403, "POST", managed+"/update", `{"Name":"hook",`+change+`}`)
		}
		as(t, "read-write", 403, "DELETE", managed+"?taskName=hook", "")
		for _, path := range []string{managed, managed + "/status", "/databases/db1/tasks", "/databases/db1/smuggler/export?compression=none"} {
			if a := as(t, "read-write", 200, "GET", path, ""); strings.Contains(a.body, "/canary") || !strings.Contains(a.body, n.url+"/***") {
				t.Errorf("%s: %s", path, a.body)
			}
		}
		if log := n.want(http.StatusOK, "GET", "/admin/audit", "").body; strings.Contains(log, "/canary") || !strings.Contains(log, "Webhook="+n.url) || !strings.Contains(log, "taskName=hook") {
			t.Errorf("audit log: %s", log)
		}
		as(t, "admin", 204, "DELETE", managed+"?taskName=hook", "")
	})

	t.Run("operations are for those who may begin them", func(t *testing.T) {
		const at = "/databases/db1/operations"
		f := func(a answer, sees, blind string) {
			t.Helper()
			id := fmt.Sprintf("%.0f", a.get(t, "OperationId"))
			as(t, sees, 200, "GET", at+"/state?id="+id, "")
			as(t, blind, 404, "GET", at+"/state?id="+id, "")
			if !strings.Contains(as(t, sees, 200, "GET", at, "").body, id) || strings.Contains(as(t, blind, 200, "GET", at, "").body, id) {
				t.Errorf("operation %s is in the wrong lists", id)
			}
			if kill := as(t, blind, 0, "POST", at+"/kill?id="+id, ""); kill.status != 404 && kill.status != 403 {
				t.Errorf("%s kills it: %d", blind, kill.status)
			}
			if !n.feedTells(callers[sees], id) || n.feedTells(callers[blind], id) {
				t.Errorf("operation %s is in the wrong changes feeds", id)
			}
			as(t, sees, 204, "POST", at+"/kill?id="+id, "")
		}
		f(as(t, "read-write", 202, "DELETE", queries, `{"Query":"from Dogs"}`), "read-write", "read")
		f(as(t, "admin", 202, "POST", "/databases/db1/admin/revisions/config/enforce", `{}`), "admin", "read-write")
		id, err := n.server.Operations().Start(operation.Spec{Database: "db1", Kind: "Undeclared"}, func(context.Context, func(any)) (any, error) { return nil, nil })
		if err != nil {
			t.Fatal(err)
		}
		f(answer{body: fmt.Sprintf(`{"OperationId":%d}`, id)}, "operator", "admin")
	})

	t.Run("a foreign page takes no HiLo range", func(t *testing.T) {
		as(t, "admin", 403, "GET", "/databases/db1/hilo/next?tag=cats", "", "Sec-Fetch-Site", "cross-site")
		as(t, "admin", 200, "GET", "/databases/db1/hilo/next?tag=cats", "", "Sec-Fetch-Site", "same-origin")
	})

	t.Run("keys and secrets need TLS", func(t *testing.T) {
		key := as(t, "operator", 200, "GET", "/admin/secrets/generate", "").body
		n.want(400, "GET", "/admin/secrets/generate", "").wantError(t, "BadRequestException", "use the server's https address")
		n.want(400, "POST", "/admin/secrets?name=Safe", key)
		n.want(400, "PUT", "/admin/databases?name=Safe", `{"Encrypted":true}`)
		n.want(400, "PUT", "/admin/secret-store?name=a", "b").wantError(t, "BadRequestException", "[secret-without-tls]")
		as(t, "operator", 201, "POST", "/admin/secrets?name=Safe", key)
		as(t, "operator", 201, "PUT", "/admin/databases?name=Safe", `{"Encrypted":true}`)
	})

	t.Run("secret store", func(t *testing.T) {
		const at = "/admin/secret-store"
		for _, value := range []string{"old", "new\x00\xff"} {
			as(t, "cluster admin", 204, "PUT", at+"?name=etl/orders", value)
			if got, err := n.server.Secret("etl/orders"); err != nil || got.Reveal() != value {
				t.Errorf("got %q, %v", got.Reveal(), err)
			}
		}
		n.want(200, "GET", at, "").wantMember(t, "user", "Results", 0, "UpdatedBy")
		for _, name := range []string{"", "a+b", "a=b", strings.Repeat("a", 129)} {
			as(t, "cluster admin", 400, "PUT", at+"?name="+name, "x").wantError(t, "BadRequestException", "needs a name")
		}
		as(t, "cluster admin", 400, "PUT", at+"?name=a", "")
		as(t, "cluster admin", 400, "PUT", at+"?name=a", strings.Repeat("x", 64<<10+1))
		as(t, "cluster admin", 204, "PUT", at+"?name=a", strings.Repeat("x", 64<<10))
		n.want(204, "DELETE", at+"?name=etl/orders", "")
		n.want(404, "DELETE", at+"?name=etl/orders", "").wantError(t, "RavenException", "[unknown-secret]")
		startNode(t).want(400, "GET", at, "").wantError(t, "BadRequestException", "[no-secret-store]")
	})

	t.Run("unsecured requests are counted", func(t *testing.T) {
		count := func() any { return as(t, "operator", 200, "GET", "/admin/stats", "").get(t, "Requests", "Unsecured") }
		before, _ := count().(float64)
		n.handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), "GET", "http://localhost/", nil))
		if got := count(); got != before+1 {
			t.Errorf("%v, then %v", before, got)
		}
		as(t, "no database", 200, "GET", "/cluster/node-info", "").wantMember(t, false, "Production")
	})

	t.Run("audit log", func(t *testing.T) {
		f := func(want string) {
			t.Helper()
			e := n.audited(1)[0]
			if got := fmt.Sprint(e.Caller, "|", e.Via, "|", e.From, "|", e.Action, "|", e.Target, "|", e.Outcome, "|", e.Status, "|", e.Reason); !strings.HasPrefix(got, want) {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		}
		as(t, "operator", 200, "DELETE", "/Admin/Databases/?password=x", `{"DatabaseNames":["db3"],"HardDelete":true,"Password":"x"}`)
		f(`user|certificate|192.0.2.1|DELETE /admin/databases|DatabaseNames=["db3"] HardDelete=true|Succeeded|200|`)
		as(t, "operator", 409, "PUT", "/admin/databases?name=db1", `{}`)
		f(`user|certificate|192.0.2.1|PUT /admin/databases|name=db1|Failed|409|`)
		as(t, "read-write", 201, "PUT", "/databases/db1/indexes", `{"Indexes":[{"Name":"I","Maps":["map('Cats', c => ({x: c.x}))"]}]}`)
		f(`user|certificate|192.0.2.1|PUT /databases/{db}/indexes|database=db1 Indexes=["I"]|Succeeded|201|`)
		as(t, "operator", 403, "POST", certificates, `{"Name":"me","SecurityClearance":"ClusterAdmin"}`)
		f(`user|certificate|192.0.2.1|POST /admin/certificates|Name="me" SecurityClearance="ClusterAdmin"|Refused|403|not-permitted: `)
		as(t, "no database", 403, "GET", "/topology?name=db2", "") // by the handler
		f(`user|certificate|192.0.2.1|GET /topology|name=db2|Refused|403|not-permitted: `)
		n.overTLS(n.handler, func(r *http.Request) { callers["expired"](r); r.RemoteAddr = "[2001:db8::1]:5" }, "GET", docs+"?id=private", "", "X-Forwarded-For", "10.0.0.1")
		f(`||2001:db8::1|GET /databases/{db}/docs|database=db1|Refused|403|certificate-expired: `)

		if err := n.server.AuditLog().Maintain(t.Context()); err != nil {
			t.Fatal(err)
		}
		verified := n.want(200, "GET", "/admin/audit/verify", "")
		verified.wantMember(t, true, "Valid")
		n.want(200, "GET", "/admin/audit/anchors", "").wantMember(t, verified.get(t, "Anchored"), "Results", 0, "Number")
		n.want(200, "GET", "/admin/audit?pageSize=1&before=3", "").wantMember(t, `name=db1 DatabaseName="db1"`, "Results", 0, "Target")
	})

	t.Run("anchors leave a full disk to deletions", func(t *testing.T) {
		if err := n.server.AuditLog().Maintain(t.Context()); err != nil {
			t.Fatal(err)
		}
		n.server.Audit(audit.Entry{Action: "join", Outcome: audit.Succeeded})
		disk.SetSizeBytesMax(disk.UsedBytes())
		if err := n.server.AuditLog().Maintain(t.Context()); !errors.Is(err, vfs.ErrNoSpace) {
			t.Errorf("got %v", err)
		}
		as(t, "operator", 200, "DELETE", "/admin/databases", `{"DatabaseNames":["db2"],"HardDelete":true}`)
		disk.SetSizeBytesMax(1 << 40)
		if err := n.server.AuditLog().Maintain(t.Context()); err != nil {
			t.Errorf("with room again: %v", err)
		}
	})
}

// feedTells tells whether a caller who watches an operation on the changes feed hears of it.
func (n *node) feedTells(sign func(*http.Request), id string) bool {
	n.t.Helper()
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.TLS = new(tls.ConnectionState)
		sign(r)
		n.handler.ServeHTTP(w, r)
	}))
	defer web.Close()
	ctx, cancel := context.WithTimeout(n.t.Context(), time.Minute)
	defer cancel()
	conn, _, err := websocket.Dial(ctx, web.URL+"/databases/db1/changes", nil) //nolint:bodyclose // the connection owns it
	if err != nil {
		n.t.Fatal(err)
	}
	defer func() { _ = conn.CloseNow() }()
	for _, command := range []string{`{"CommandId":1,"Command":"watch-operation","Param":"` + id + `"}`, `{"CommandId":2,"Command":"watch-docs"}`} {
		if err := conn.Write(ctx, websocket.MessageText, []byte(command)); err != nil {
			n.t.Fatal(err)
		}
	}
	var heard string
	for !strings.Contains(heard, `"CommandId":2`) {
		_, text, err := conn.Read(ctx)
		if err != nil {
			n.t.Fatal(err)
		}
		heard += string(text)
	}
	return strings.Contains(heard, "OperationStatusChange")
}
