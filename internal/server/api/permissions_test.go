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
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/security/audit"
)

// These cases test access rules that a route's permission alone does not cover. They share one
// node, because starting a secured node is slow.
//
// sendAs sends a request as the named caller of apitest.Node.CallerKinds; the expected status 0
// accepts any response. n.Want uses the node's unsecured address, which has full access.
// "canary" and "of db3" mark data that must not appear in a response.
func TestAccess_InsideRoutes(t *testing.T) {
	t.Parallel()
	disk := memfs.New(memfs.WithoutCrashTracking())
	n := apitest.StartWith(t, disk, func(o api.Options) *api.Handler {
		return apitest.NewWithFeedTiming(o, time.Nanosecond, time.Minute, time.Minute)
	},
		"--ServerUrl=https://127.0.0.1:0;http://127.0.0.1:0", "--Security.UnsecuredAccessAllowed=Local",
		"--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true", "--Outgoing.AllowLoopback=true")
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{}`)
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db3", `{}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db3/docs?id=a", `{"Private":"of db3"}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"@metadata":{"@collection":"Cats"}}`)
	callers := map[string]func(*http.Request){}
	for _, c := range n.CallerKinds(t) {
		callers[c.Name] = c.Authenticate
	}
	sendAs := func(t *testing.T, caller string, status int, method, path, body string, headers ...string) apitest.Response {
		t.Helper()
		resp := n.DoTLS(n.Handler, callers[caller], method, path, body, headers...)
		if status != 0 && resp.Status != status {
			t.Fatalf("%s: %s %s: status %d, want %d: %s", caller, method, path, resp.Status, status, resp.Body)
		}
		return resp
	}

	t.Run("anonymous callers see neither version nor node tag", func(t *testing.T) {
		for _, path := range []string{"/", "/build/version", "/openapi.json"} {
			// `ersion":"test"` matches the server's version in both "version" and "Version".
			// An anonymous caller's Known-Raft-Index must be ignored, or the request would wait for
			// an index that the node never reaches.
			if resp := sendAs(t, "unknown", 200, "GET", path, "", "Known-Raft-Index", "999999"); strings.Contains(strings.ReplaceAll(resp.Body, " ", ""), `ersion":"test"`) {
				t.Errorf("GET %s reveals the version: %.300s", path, resp.Body)
			}
		}
		sendAs(t, "none", 200, "GET", "/", "").WantField(t, nil, "NodeTag")
		sendAs(t, "no database", 200, "GET", "/", "").WantField(t, "test", "Version")
	})

	t.Run("users see only their databases", func(t *testing.T) {
		if resp := sendAs(t, "other admin", 200, "GET", "/databases?namesOnly=true", ""); resp.Body != `{"Databases":["db2"]}` {
			t.Errorf("databases = %s, want only db2", resp.Body)
		}
		sendAs(t, "other admin", 403, "GET", "/topology?name=db1", "")
		sendAs(t, "other admin", 403, "GET", "/topology?name=missing", "")
		for _, url := range []string{
			"/databases/db3/docs", "/databases/db1/../db3/docs", "/databases/db1%2F..%2Fdb3/docs", "/admin/databases", "/databases/db1/admin/record",
		} {
			resp := sendAs(t, "read", 200, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"`+url+`","Query":"?id=a&name=db3"}]}`)
			if resp.Get(t, "Results", 0, "StatusCode") == 200.0 || strings.Contains(resp.Body, "of db3") {
				t.Errorf("%s: got %s, want the inner request refused", url, resp.Body)
			}
		}
	})

	t.Run("a reader changes nothing", func(t *testing.T) {
		dumpState := func() string {
			return sendAs(t, "admin", 200, "GET", "/databases/db1/smuggler/export?compression=none", "").Body +
				sendAs(t, "admin", 200, "GET", "/databases/db1/admin/record", "").Body
		}
		before := dumpState()
		for _, script := range []string{"put('b', {})", "del('a')", "incrementCounter('a', 'c', 1)", "timeseries('a', 't').append(new Date(), [1])"} {
			query := `{"Query":"declare function f(c) { ` + script + `; return {} } from Cats as c select f(c)"}`
			sendAs(t, "read", 0, "POST", apitest.QueriesPath, query)
			sendAs(t, "read", 0, "POST", "/databases/db1/streams/queries", query)
			sendAs(t, "read", 0, "POST", apitest.QueriesPath, `{"Query":"from Cats update { `+script+` }"}`)
			sendAs(t, "read", 0, "POST", "/databases/db1/smuggler/export", `{"TransformScript":"`+script+`"}`)
			sendAs(t, "read", 0, "POST", "/databases/db1/indexes/test", `{"Definition":{"Name":"I","Maps":["map('Cats', c => { `+script+`; return {x: 1} })"]}}`)
		}
		sendAs(t, "read", 200, "POST", "/databases/db1/indexes/test",
			`{"Definition":{"Name":"I","OutputReduceToCollection":"Totals","Maps":["map('Cats', c => ({k: 1, n: 1}))"],
			"Reduce":"groupBy(x => x.k).aggregate(g => ({k: g.key, n: g.values.length}))"}}`)
		for _, rt := range api.Routes() {
			// Skip the node's /debug/ routes: inside multi_get, such a path is relative to the
			// database, and resolves to a route of the database.
			if isBelow("database read", rt.Permission.String()) && !strings.HasPrefix(rt.Path, "/debug/") {
				inner := fmt.Sprintf(`{"Requests":[{"Method":%q,"Url":%q,"Query":"?id=a&tag=cats&name=db1","Content":{}}]}`,
					rt.Method, strings.Replace(rt.Path, "{db}", "db1", 1))
				if status, _ := sendAs(t, "read", 200, "POST", "/databases/db1/multi_get", inner).Get(t, "Results", 0, "StatusCode").(float64); status < 400 {
					t.Errorf("%s %s inside multi_get: status %v, want an error status", rt.Method, rt.Path, status)
				}
			}
		}
		if after := dumpState(); after != before {
			t.Errorf("a reader changed the database\nbefore: %s\nafter: %s", before, after)
		}
	})

	t.Run("a reader's export omits secrets in the database record", func(t *testing.T) {
		n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db1",
			// The server does not know the property Novel.
			`{"Settings":{"Etl.Password":"canary"},"Novel":{"a":"canary"},"Expiration":{"Disabled":true}}`,
			"ETag", n.Want(http.StatusOK, "GET", "/admin/databases?name=db1", "").DatabaseRecordETag(t))
		if resp := sendAs(t, "read", 200, "POST", "/databases/db1/smuggler/export?compression=none", ""); strings.Contains(resp.Body, "canary") ||
			!strings.Contains(resp.Body, "Expiration") {
			t.Errorf("export = %s, want Expiration and no secrets", resp.Body)
		}
	})

	t.Run("webhooks are for administrators", func(t *testing.T) {
		hook := `"Webhook":{"Url":"` + n.URL + `/canary"}`
		sendAs(t, "read-write", 403, "PUT", apitest.SubscriptionsPath, `{"Name":"hook","Query":"from Nothing",`+hook+`}`)
		sendAs(t, "read-write", 201, "PUT", apitest.SubscriptionsPath, `{"Name":"hook","Query":"from Nothing","Disabled":true}`)
		sendAs(t, "read-write", 403, "POST", apitest.SubscriptionsPath+"/update", `{"Name":"hook",`+hook+`}`)
		sendAs(t, "admin", 200, "POST", apitest.SubscriptionsPath+"/update", `{"Name":"hook",`+hook+`}`)
		for _, change := range []string{`"Query":"from Cats"`, `"Disabled":false`, `"ChangeVector":""`, `"Webhook":{}`} {
			sendAs(t, "read-write", 403, "POST", apitest.SubscriptionsPath+"/update", `{"Name":"hook",`+change+`}`)
		}
		sendAs(t, "read-write", 403, "DELETE", apitest.SubscriptionsPath+"?taskName=hook", "")
		for _, path := range []string{
			apitest.SubscriptionsPath, apitest.SubscriptionsPath + "/status", "/databases/db1/tasks", "/databases/db1/smuggler/export?compression=none",
		} {
			if resp := sendAs(t, "read-write", 200, "GET", path, ""); strings.Contains(resp.Body, "/canary") || !strings.Contains(resp.Body, n.URL+"/***") {
				t.Errorf("%s: got %s, want the webhook's path masked as /***", path, resp.Body)
			}
		}
		if log := n.Want(http.StatusOK, "GET", "/admin/audit", "").Body; strings.Contains(log, "/canary") ||
			!strings.Contains(log, "Webhook="+n.URL) || !strings.Contains(log, "taskName=hook") {
			t.Errorf("audit log = %s, want the webhook's host and task name but not its path", log)
		}
		sendAs(t, "admin", 204, "DELETE", apitest.SubscriptionsPath+"?taskName=hook", "")
	})

	t.Run("operations are visible only to callers that may start them", func(t *testing.T) {
		const basePath = "/databases/db1/operations"
		check := func(resp apitest.Response, allowed, denied string) {
			t.Helper()
			id := fmt.Sprintf("%.0f", resp.Get(t, "OperationId"))
			sendAs(t, allowed, 200, "GET", basePath+"/state?id="+id, "")
			sendAs(t, denied, 404, "GET", basePath+"/state?id="+id, "")
			if !strings.Contains(sendAs(t, allowed, 200, "GET", basePath, "").Body, id) || strings.Contains(sendAs(t, denied, 200, "GET", basePath, "").Body, id) {
				t.Errorf("want operation %s to be listed only for the allowed caller", id)
			}
			if kill := sendAs(t, denied, 0, "POST", basePath+"/kill?id="+id, ""); kill.Status != 404 && kill.Status != 403 {
				t.Errorf("killing the operation as %s returned status %d, want 403 or 404", denied, kill.Status)
			}
			if !feedReportsOperation(n, callers[allowed], id) || feedReportsOperation(n, callers[denied], id) {
				t.Errorf("want operation %s to be reported only on the /changes WebSocket of the allowed caller", id)
			}
			sendAs(t, allowed, 204, "POST", basePath+"/kill?id="+id, "")
		}
		check(sendAs(t, "read-write", 202, "DELETE", apitest.QueriesPath, `{"Query":"from Dogs"}`), "read-write", "read")
		check(sendAs(t, "admin", 202, "POST", "/databases/db1/admin/revisions/config/enforce", `{}`), "admin", "read-write")
		// An operation that declares no permission is visible only to operators.
		id, err := n.Server.Operations().Start(operation.Spec{Database: "db1", Kind: "Undeclared"}, func(context.Context, func(any)) (any, error) { return nil, nil })
		if err != nil {
			t.Fatal(err)
		}
		check(apitest.Response{Body: fmt.Sprintf(`{"OperationId":%d}`, id)}, "operator", "admin")
	})

	t.Run("a cross-origin page cannot reserve a HiLo range", func(t *testing.T) {
		sendAs(t, "admin", 403, "GET", "/databases/db1/hilo/next?tag=cats", "", "Sec-Fetch-Site", "cross-site")
		sendAs(t, "admin", 200, "GET", "/databases/db1/hilo/next?tag=cats", "", "Sec-Fetch-Site", "same-origin")
	})

	t.Run("keys and secrets need TLS", func(t *testing.T) {
		key := sendAs(t, "operator", 200, "GET", "/admin/secrets/generate", "").Body
		n.Want(400, "GET", "/admin/secrets/generate", "").WantError(t, "BadRequestException", "use the server's https address")
		n.Want(400, "POST", "/admin/secrets?name=Safe", key)
		n.Want(400, "PUT", "/admin/databases?name=Safe", `{"Encrypted":true}`)
		n.Want(400, "PUT", "/admin/secret-store?name=a", "b").WantError(t, "BadRequestException", "[secret-without-tls]")
		sendAs(t, "operator", 201, "POST", "/admin/secrets?name=Safe", key)
		sendAs(t, "operator", 201, "PUT", "/admin/databases?name=Safe", `{"Encrypted":true}`)
	})

	t.Run("secret store", func(t *testing.T) {
		const basePath = "/admin/secret-store"
		for _, value := range []string{"old", "new\x00\xff"} {
			sendAs(t, "cluster admin", 204, "PUT", basePath+"?name=etl/orders", value)
			if got, err := n.Server.Secret("etl/orders"); err != nil || got.Reveal() != value {
				t.Errorf("Secret() = %q, %v; want the value that was stored", got.Reveal(), err)
			}
		}
		n.Want(200, "GET", basePath, "").WantField(t, "user", "Results", 0, "UpdatedBy")
		for _, name := range []string{"", "a+b", "a=b", strings.Repeat("a", 129)} {
			sendAs(t, "cluster admin", 400, "PUT", basePath+"?name="+name, "x").WantError(t, "BadRequestException", "needs a name")
		}
		sendAs(t, "cluster admin", 400, "PUT", basePath+"?name=a", "")
		sendAs(t, "cluster admin", 400, "PUT", basePath+"?name=a", strings.Repeat("x", 64<<10+1))
		sendAs(t, "cluster admin", 204, "PUT", basePath+"?name=a", strings.Repeat("x", 64<<10))
		n.Want(204, "DELETE", basePath+"?name=etl/orders", "")
		n.Want(404, "DELETE", basePath+"?name=etl/orders", "").WantError(t, "RavenException", "[unknown-secret]")
		apitest.Start(t).Want(400, "GET", basePath, "").WantError(t, "BadRequestException", "[no-secret-store]")
	})

	t.Run("unsecured requests are counted", func(t *testing.T) {
		count := func() any {
			return sendAs(t, "operator", 200, "GET", "/admin/stats", "").Get(t, "Requests", "Unsecured")
		}
		before, _ := count().(float64)
		n.Handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), "GET", "http://localhost/", nil))
		if got := count(); got != before+1 {
			t.Errorf("unsecured request count went from %v to %v, want an increase of 1", before, got)
		}
		sendAs(t, "no database", 200, "GET", "/cluster/node-info", "").WantField(t, false, "Production")
	})

	t.Run("audit log", func(t *testing.T) {
		check := func(want string) {
			t.Helper()
			e := lastAuditEntries(n, 1)[0]
			if got := fmt.Sprint(e.Caller, "|", e.Via, "|", e.From, "|", e.Action, "|", e.Target, "|", e.Outcome, "|",
				e.Status, "|", e.Reason); !strings.HasPrefix(got, want) {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		}
		sendAs(t, "operator", 200, "DELETE", "/Admin/Databases/?password=x", `{"DatabaseNames":["db3"],"HardDelete":true,"Password":"x"}`)
		// check takes a prefix of Caller|Via|From|Action|Target|Outcome|Status|Reason. 192.0.2.1 is
		// httptest's client address.
		check(`user|certificate|192.0.2.1|DELETE /admin/databases|DatabaseNames=["db3"] HardDelete=true|Succeeded|200|`)
		sendAs(t, "operator", 409, "PUT", "/admin/databases?name=db1", `{}`)
		check(`user|certificate|192.0.2.1|PUT /admin/databases|name=db1|Failed|409|`)
		sendAs(t, "read-write", 201, "PUT", "/databases/db1/indexes", `{"Indexes":[{"Name":"I","Maps":["map('Cats', c => ({x: c.x}))"]}]}`)
		check(`user|certificate|192.0.2.1|PUT /databases/{db}/indexes|database=db1 Indexes=["I"]|Succeeded|201|`)
		sendAs(t, "operator", 403, "POST", apitest.CertificatesPath, `{"Name":"me","SecurityClearance":"ClusterAdmin"}`)
		check(`user|certificate|192.0.2.1|POST /admin/certificates|Name="me" SecurityClearance="ClusterAdmin"|Refused|403|not-permitted: `)
		// rejected by the handler, not the middleware
		sendAs(t, "no database", 403, "GET", "/topology?name=db2", "")
		check(`user|certificate|192.0.2.1|GET /topology|name=db2|Refused|403|not-permitted: `)
		n.DoTLS(n.Handler, func(r *http.Request) { callers["expired"](r); r.RemoteAddr = "[2001:db8::1]:5" }, "GET",
			apitest.DocsPath+"?id=private", "", "X-Forwarded-For", "10.0.0.1")
		check(`||2001:db8::1|GET /databases/{db}/docs|database=db1|Refused|403|certificate-expired: `)

		if err := n.Server.AuditLog().Maintain(t.Context()); err != nil {
			t.Fatal(err)
		}
		verified := n.Want(200, "GET", "/admin/audit/verify", "")
		verified.WantField(t, true, "Valid")
		n.Want(200, "GET", "/admin/audit/anchors", "").WantField(t, verified.Get(t, "Anchored"), "Results", 0, "Number")
		n.Want(200, "GET", "/admin/audit?pageSize=1&before=3", "").WantField(t, `name=db1 DatabaseName="db1"`, "Results", 0, "Target")
	})

	t.Run("audit anchors do not block deletions on a full disk", func(t *testing.T) {
		if err := n.Server.AuditLog().Maintain(t.Context()); err != nil {
			t.Fatal(err)
		}
		n.Server.Audit(audit.Entry{Action: "join", Outcome: audit.Succeeded})
		disk.SetSizeBytesMax(disk.UsedBytes())
		if err := n.Server.AuditLog().Maintain(t.Context()); !errors.Is(err, vfs.ErrNoSpace) {
			t.Errorf("Maintain() on a full disk = %v, want ErrNoSpace", err)
		}
		sendAs(t, "operator", 200, "DELETE", "/admin/databases", `{"DatabaseNames":["db2"],"HardDelete":true}`)
		disk.SetSizeBytesMax(1 << 40)
		if err := n.Server.AuditLog().Maintain(t.Context()); err != nil {
			t.Errorf("after freeing disk space: %v", err)
		}
	})
}

// feedReportsOperation reports whether a caller that watches an operation on the WebSocket
// /databases/db1/changes is notified of the operation's status. It sends a second command only to
// know when to stop reading: any notification arrives before the confirmation of that command.
func feedReportsOperation(n *apitest.Node, authenticate func(*http.Request), id string) bool {
	n.T.Helper()
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.TLS = new(tls.ConnectionState)
		authenticate(r)
		n.Handler.ServeHTTP(w, r)
	}))
	defer srv.Close()
	ctx, cancel := context.WithTimeout(n.T.Context(), time.Minute)
	defer cancel()
	conn, _, err := websocket.Dial(ctx, srv.URL+"/databases/db1/changes", &websocket.DialOptions{HTTPClient: srv.Client()}) //nolint:bodyclose // the connection owns it
	if err != nil {
		n.T.Fatal(err)
	}
	defer func() { _ = conn.CloseNow() }()
	for _, command := range []string{`{"CommandId":1,"Command":"watch-operation","Param":"` + id + `"}`, `{"CommandId":2,"Command":"watch-docs"}`} {
		if err := conn.Write(ctx, websocket.MessageText, []byte(command)); err != nil {
			n.T.Fatal(err)
		}
	}
	var received string
	for !strings.Contains(received, `"CommandId":2`) {
		_, text, err := conn.Read(ctx)
		if err != nil {
			n.T.Fatal(err)
		}
		received += string(text)
	}
	return strings.Contains(received, "OperationStatusChange")
}
