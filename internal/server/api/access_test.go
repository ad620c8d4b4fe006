package api_test

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/security/audit"
)

const accessTablePath = "testdata/access.tsv"

// permissionOrder lists the names of the permissions in ascending order.
var permissionOrder = []string{"anyone", "valid user", "database read", "database write", "database admin", "operator", "cluster admin"}

// isBelow reports whether permission comes before other in permissionOrder.
func isBelow(permission, other string) bool {
	return slices.Index(permissionOrder, permission) < slices.Index(permissionOrder, other)
}

// minPermission returns the lowest permission that a route may require. It derives the permission
// from the method and the path, independently of the route table, so it catches a route that
// requires too little.
//
// In general, GET and HEAD only read, and paths that start with /admin/ are administrative. The
// lists hold the exceptions. In addition, GET /hilo/next writes, and managing snapshots counts as
// reading.
func minPermission(method, route string) string {
	public := strings.Fields("/ /build/version /debug/routes /openapi.json /.well-known/rookery-login /login /studio-session /replication/connect")
	public = append(public, "/livez", "/setup/alive", "/readyz", "/definition-schema")
	public = append(public, "/sso", "/sso/begin", "/sso/complete", "/oauth/token")
	readsByPost := strings.Fields("/docs /multi_get /queries /streams/queries /indexes/has-changed /indexes/test /analyzers/test /attachments /attachments/bulk /smuggler/export")
	adminRoutesWithoutPrefix := []string{
		"DELETE /indexes", "RESET /indexes", "POST /indexes/set-lock", "POST /indexes/set-priority", "POST /smuggler/import", "POST /revisions/revert",
		"POST /transactions/replay", "POST /timeseries/names/config", "GET /debug/txinfo", "GET /debug/info-package",
	}
	path, isDatabaseRoute := strings.CutPrefix(route, "/databases/{db}")
	isRead := (method == "GET" || method == "HEAD") && path != "/hilo/next" || path == "/snapshots" || method == "POST" && slices.Contains(readsByPost, path)
	switch admin := strings.HasPrefix(path, "/admin/"); {
	case isDatabaseRoute && (admin || slices.Contains(adminRoutesWithoutPrefix, method+" "+path)):
		return "database admin"
	case isDatabaseRoute && isRead:
		return "database read"
	case isDatabaseRoute:
		return "database write"
	case slices.Contains(public, path):
		return "anyone"
	case !isRead && strings.HasPrefix(path, "/admin/cluster/"), path == "/admin/console", path == "/admin/secret-store", path == "/admin/join-tokens",
		!isRead && path == "/admin/sso":
		return "cluster admin"
	case admin || !isRead || strings.HasPrefix(path, "/debug/") || strings.HasPrefix(path, "/operations/"):
		return "operator"
	}
	return "valid user"
}

// Every kind of caller calls every route. The routes' handlers are replaced by one that responds
// with 204, so that status means that the caller got through. Exactly the callers with the route's
// permission must get through, and the others must get 403. A refusal must be the same for the
// existing database DB1 and the missing database Missing9. Administrative routes must be audited.
// The results are also compared with testdata/access.tsv.
func TestAccess_EveryRouteWithEveryCaller(t *testing.T) {
	t.Parallel()
	n := apitest.StartSecured(t)
	callers := n.CallerKinds(t)
	h := api.NewWithNoopHandlers(api.Options{Server: n.Server, Now: time.Now, Logger: n.Log})
	var table strings.Builder
	table.WriteString("route\taudited")
	for _, c := range callers {
		table.WriteString("\t" + c.Name)
	}
	for _, rt := range api.Routes() {
		method, route, required := rt.Method, rt.Path, rt.Permission.String()
		path, audited, cells := strings.Replace(route, "{db}", "DB1", 1), "-", ""
		for _, c := range callers {
			resp := n.DoTLS(h, c.Authenticate, method, path, "")
			reached := resp.Status == http.StatusNoContent
			cells += map[bool]string{true: "\tyes", false: "\t-"}[reached]
			switch {
			case reached && isBelow(c.Permission, minPermission(method, route)):
				t.Errorf("%s reaches %s %s, which should need %q", c.Name, method, route, minPermission(method, route))
			case reached == isBelow(c.Permission, required), !reached && resp.Status != http.StatusForbidden:
				t.Errorf("%s gets %d from %s %s, which needs %q", c.Name, resp.Status, method, route, required)
			case !reached && strings.ReplaceAll(n.DoTLS(h, c.Authenticate, method, strings.Replace(route, "{db}", "Missing9", 1), "").Body,
				"Missing9", "DB1") != resp.Body:
				t.Errorf("%s: the response to %s %s reveals whether the database exists", c.Name, method, route)
			}
		}
		if last := lastAuditEntries(n, 1)[0]; last.Action == method+" "+route && last.Outcome == audit.Succeeded {
			audited = "yes"
		} else if method != "GET" && !isBelow(minPermission(method, route), "database admin") {
			t.Errorf("%s %s is an administrative route but is not audited", method, route)
		}
		fmt.Fprintf(&table, "\n%s %s\t%s%s", method, route, audited, cells)
	}
	table.WriteString("\n")
	if *update {
		if err := os.WriteFile(accessTablePath, []byte(table.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(accessTablePath)
	if diff := cmp.Diff(strings.ReplaceAll(string(want), "\r\n", "\n"), table.String()); err != nil || diff != "" {
		t.Errorf("route permissions have changed: review the diff, and run make golden (%v)\n%s", err, diff)
	}
}

// For each grant, the test creates an API key and uses it in both ways: client sends a bearer
// token, and studio sends the cookie of a Studio session. Both must reach exactly the routes
// allowed by the grant's highest permission. The routes' handlers are replaced by one that responds
// with 204.
func TestAPIKeys_PermissionsApplyToEveryRoute(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.StartSecured(t)
	wantHighestPermission := func(client apitest.RemoteClient, highest string) {
		t.Helper()
		client.Handler = api.NewWithNoopHandlers(api.Options{Server: n.Server, Now: time.Now, Logger: n.Log})
		// A client whose key was deleted may use only the routes that are open to anyone.
		isRevoked := highest == "anyone"
		client.Disconnected = isRevoked // skips the delay that the server adds to a refusal
		for _, rt := range api.Routes() {
			allowed := slices.Index(permissionOrder, rt.Permission.String()) <= slices.Index(permissionOrder, highest)
			if got := client.Do(rt.Method, strings.Replace(rt.Path, "{db}", "db1", 1), "").Status; got != map[bool]int{true: 204, false: 403}[allowed] {
				t.Errorf("caller with permission %s: %s %s got status %d, want 204 if permitted and 403 otherwise", highest, rt.Method, rt.Path, got)
			}
		}
	}
	for grant, highest := range map[string]string{
		`"SecurityClearance":"ValidUser","Permissions":{"db2":"Admin"}`: "valid user", apitest.ReaderGrant: "database read", apitest.OperatorGrant: "operator",
	} {
		id, key := n.CreateAPIKey(grant)
		client := n.NewRemoteClient(t)
		studio, _ := client.SignIn(key)
		client = client.WithToken(client.Token(key))
		wantHighestPermission(client, highest)
		wantHighestPermission(studio, highest)
		n.Want(204, "DELETE", apitest.APIKeysPath+"?id="+id, "")
		wantHighestPermission(client, "anyone")
		wantHighestPermission(studio, "anyone")
	}
}
