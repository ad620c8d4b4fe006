package api_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/audit"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

const accessTable = "testdata/access.tsv"

var permissionOrder = []string{"anyone", "valid user", "database read", "database write", "database admin", "operator", "cluster admin"}

func isBelow(permission, other string) bool {
	return slices.Index(permissionOrder, permission) < slices.Index(permissionOrder, other)
}

// callerKind is a column of the table.
type callerKind struct {
	name    string
	highest string              // its permission for the database db1
	sign    func(*http.Request) // adds its credentials to a request that came over TLS
}

// callerKinds lists every kind of caller. A new kind of credential needs a line here, and "make golden". Keep one that may do everything last: its entry
// is looked for in the audit log.
func (n *node) callerKinds(t *testing.T) []callerKind {
	t.Helper()
	revoked := n.register(0, "ClusterAdmin", "")
	n.want(http.StatusNoContent, "DELETE", certificates+"?thumbprint="+cert.Thumbprint(revoked), "")
	_, key := n.newKey(`"Name":"scoped","SecurityClearance":"ValidUser","Permissions":{"db1":"ReadWrite"}`)
	token := n.visitor(t).token(key)
	return []callerKind{
		{"none", "anyone", func(*http.Request) {}},
		{"unknown", "anyone", presenting(nodetest.Stranger(n.t, time.Now()).Leaf)},
		{"expired", "anyone", presenting(n.register(-2*time.Hour, "ClusterAdmin", ""))},
		{"not yet valid", "anyone", presenting(n.register(time.Hour, "ClusterAdmin", ""))},
		{"revoked", "anyone", presenting(revoked)},
		{"no database", "valid user", presenting(n.register(0, "ValidUser", ""))},
		{"other admin", "valid user", presenting(n.register(0, "ValidUser", `"db2":"Admin"`))},
		{"read", "database read", presenting(n.register(0, "ValidUser", `"db1":"Read","db2":"Admin"`))},
		{"read-write", "database write", presenting(n.register(0, "ValidUser", `"db1":"ReadWrite"`))},
		{"read-write key", "database write", func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+token) }},
		{"admin", "database admin", presenting(n.register(0, "ValidUser", `"db1":"Admin"`))},
		{"operator", "operator", presenting(n.register(0, "Operator", ""))},
		{"cluster admin", "cluster admin", presenting(n.register(0, "ClusterAdmin", ""))},
		{"node", "cluster admin", presenting(n.register(0, "ClusterNode", ""))},
	}
}

func presenting(c *x509.Certificate) func(*http.Request) {
	return func(r *http.Request) { r.TLS.PeerCertificates = []*x509.Certificate{c} }
}

// overTLS sends a request as if it came over TLS. Headers are name, value, name, value …
func (n *node) overTLS(h http.Handler, sign func(*http.Request), method, path, body string, headers ...string) answer {
	req, w := httptest.NewRequestWithContext(n.t.Context(), method, path, strings.NewReader(body)), httptest.NewRecorder()
	req.TLS = new(tls.ConnectionState)
	for i := 0; i+1 < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	sign(req)
	h.ServeHTTP(w, req)
	return answer{w.Code, w.Header(), w.Body.String()}
}

// leastPermission does not come from the table of routes, so it catches a route that asks for too little.
func leastPermission(method, route string) string {
	public := strings.Fields("/ /build/version /debug/routes /openapi.json /.well-known/rookery-login /login /studio-session /replication/connect")
	postedReads := strings.Fields("/docs /multi_get /queries /streams/queries /indexes/has-changed /indexes/test /analyzers/test /attachments /attachments/bulk /smuggler/export")
	administration := []string{
		"DELETE /indexes", "RESET /indexes", "POST /indexes/set-lock", "POST /indexes/set-priority", "POST /smuggler/import", "POST /revisions/revert",
		"POST /transactions/replay", "POST /timeseries/names/config", "GET /debug/txinfo", "GET /debug/info-package",
	}
	path, ofDatabase := strings.CutPrefix(route, "/databases/{db}")
	reads := (method == "GET" || method == "HEAD") && path != "/hilo/next" || path == "/snapshots" || method == "POST" && slices.Contains(postedReads, path)
	switch admin := strings.HasPrefix(path, "/admin/"); {
	case ofDatabase && (admin || slices.Contains(administration, method+" "+path)):
		return "database admin"
	case ofDatabase && reads:
		return "database read"
	case ofDatabase:
		return "database write"
	case slices.Contains(public, path):
		return "anyone"
	case !reads && strings.HasPrefix(path, "/admin/cluster/"), path == "/admin/console", path == "/admin/secret-store", path == "/admin/join-tokens":
		return "cluster admin"
	case admin || !reads || strings.HasPrefix(path, "/debug/") || strings.HasPrefix(path, "/operations/"):
		return "operator"
	}
	return "valid user"
}

func TestAccess_EveryRouteWithEveryCaller(t *testing.T) {
	n := startSecured(t)
	callers := n.callerKinds(t)
	h := api.NewWithoutEffects(api.Options{Server: n.server, Now: time.Now, Logger: n.log})
	var table strings.Builder
	table.WriteString("route\taudited")
	for _, c := range callers {
		table.WriteString("\t" + c.name)
	}
	for _, rt := range api.Routes() {
		method, route, needs := rt[0], rt[1], rt[2]
		path, audited, cells := strings.Replace(route, "{db}", "DB1", 1), "-", ""
		for _, c := range callers {
			a := n.overTLS(h, c.sign, method, path, "")
			reached := a.status == http.StatusNoContent
			cells += map[bool]string{true: "\tyes", false: "\t-"}[reached]
			switch {
			case reached && isBelow(c.highest, leastPermission(method, route)):
				t.Errorf("%s reaches %s %s, which should need %q", c.name, method, route, leastPermission(method, route))
			case reached == isBelow(c.highest, needs), !reached && a.status != http.StatusForbidden:
				t.Errorf("%s gets %d from %s %s, which needs %q", c.name, a.status, method, route, needs)
			case !reached && strings.ReplaceAll(n.overTLS(h, c.sign, method, strings.Replace(route, "{db}", "Missing9", 1), "").body, "Missing9", "DB1") != a.body:
				t.Errorf("%s learns from %s %s whether a database exists", c.name, method, route)
			}
		}
		if last := n.audited(1)[0]; last.Action == method+" "+route && last.Outcome == audit.Succeeded {
			audited = "yes"
		} else if method != "GET" && !isBelow(leastPermission(method, route), "database admin") {
			t.Errorf("%s %s is administration, and is not in the audit log", method, route)
		}
		fmt.Fprintf(&table, "\n%s %s\t%s%s", method, route, audited, cells)
	}
	table.WriteString("\n")
	if *update {
		if err := os.WriteFile(accessTable, []byte(table.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(accessTable)
	if diff := cmp.Diff(strings.ReplaceAll(string(want), "\r\n", "\n"), table.String()); err != nil || diff != "" {
		t.Errorf("who may use which route has changed: review it, and run make golden (%v)\n%s", err, diff)
	}
}
