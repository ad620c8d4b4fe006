package web

import (
	"encoding/json"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/server/security/audit"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
)

// The target of an audit entry describes what the request acts on, such as "name=Shop". These are
// the URL parameters and body properties that go into it. Other values may be secrets, and are kept
// out of the audit log.
var (
	targetParams = strings.Fields("name configurationName transformationName thumbprint database collection " +
		"collections node nodeTag moveReplicas tag watcher now mentor enabled enable taskName workerId " +
		"connectionString disable taskId duration hub")
	targetProperties = strings.Fields("DatabaseName DatabaseNames FromNodes HardDelete Name Names IndexNames " +
		"Thumbprint Id Account SecurityClearance Permissions Role Mode All Into Collection Preview OnlyMissing " +
		"TaskId ConnectionStringName ExcludedDatabases WithFiltering HubName")
)

// auditedBodyBytesMax limits the bodies that are parsed a second time to find their target.
const auditedBodyBytesMax = 4 << 20

// AuditEntry returns an audit entry with the caller, the route and the target of r. The target
// consists of the database in the path and the URL parameters that identify what r acts on (see
// targetParams). It includes only the scheme and host of the parameter "url", because the rest may
// be secret.
func (r *Request) AuditEntry() audit.Entry {
	entry := audit.Entry{
		Caller: r.Caller.Name, Credential: r.Caller.ID, Via: string(r.Caller.Via), From: r.ClientIP(), Action: r.Method + " " + r.Path,
		Proxy: r.Proxy().Thumbprint,
	}
	if r.Route != nil {
		entry.Action = r.Route.Method + " " + r.Route.Path
	}
	database, _, isDatabaseRoute := SplitDatabase(r.Path)
	var target []string
	if isDatabaseRoute {
		target = append(target, "database="+database)
	}
	for _, p := range r.Params {
		switch name := unicode15.ToLower(p.Name); {
		case p.Value == "":
		case ContainsFold(targetParams, name), name == "id" && !isDatabaseRoute:
			// "id" is recorded here only on routes without a database. On a database route it is
			// usually a document ID, which must stay out of the audit log because the database may
			// be encrypted. The next case makes an exception for the IDs of tasks.
			target = append(target, p.Name+"="+p.Value)
		case (name == "id" || name == "key") && r.Route != nil && isTaskRoute(r.Route.Path):
			target = append(target, p.Name+"="+p.Value)
		case name == "url":
			if u, err := url.Parse(p.Value); err == nil {
				target = append(target, "url="+u.Scheme+"://"+u.Host)
			}
		}
	}
	entry.Target = strings.Join(target, " ")
	return entry
}

// isTaskRoute reports whether the IDs in the parameters of a route identify tasks or subscriptions,
// rather than documents.
func isTaskRoute(path string) bool {
	return strings.HasPrefix(path, "/databases/{db}/admin/tasks") || path == "/databases/{db}/subscriptions" ||
		path == "/databases/{db}/subscriptions/drop"
}

// AuditBody adds the identifying properties of a JSON request body (see targetProperties) to the
// target of r's audit entry. It does nothing if r is not audited. A property that occurs twice is
// recorded twice, because handlers differ in which occurrence they use.
func (r *Request) AuditBody(text []byte) {
	// The body of the routes for secrets and encryption keys is the secret itself.
	if r.Audit == nil || strings.HasPrefix(r.Route.Path, "/admin/secret") {
		return
	}
	add := func(part string) { r.Audit.Target = strings.TrimSpace(r.Audit.Target + " " + part) }
	if len(text) > auditedBodyBytesMax {
		add("(a body of " + strconv.Itoa(len(text)) + " bytes)")
		return
	}
	doc, err := jsondoc.Parse(text)
	if err != nil || doc.Root().Kind() != jsondoc.Object {
		return
	}
	if strings.HasPrefix(r.Route.Path, "/admin/restore/") {
		add(describeRestoreSource(text))
	}
	for name, value := range doc.Root().Fields() {
		switch {
		case len(r.Audit.Target) > audit.TargetBytesMax:
			return
		case value.Kind() == jsondoc.Null:
		case ContainsFold(targetProperties, name):
			add(name + "=" + string(value.Raw()))
		case strings.EqualFold(name, "Indexes") && value.Kind() == jsondoc.Array:
			add("Indexes=" + listNames(value))
		case name == "Webhook" && value.Kind() == jsondoc.Object:
			if address, ok := value.Field("Url"); ok {
				add("Webhook=" + WebhookOrigin(address.Str()))
			}
		}
	}
}

// listNames returns the Name properties of the objects in list, as a JSON array.
func listNames(list jsondoc.Value) string {
	var names []string
	for item := range list.Items() {
		if item.Kind() != jsondoc.Object {
			continue
		}
		if name, ok := item.Field("Name"); ok {
			names = append(names, string(name.Raw()))
		}
	}
	return "[" + strings.Join(names, ",") + "]"
}

// ClientIP returns the remote address of the connection. It ignores headers such as
// X-Forwarded-For, which any client can set.
func (r *Request) ClientIP() string {
	if ip, _, err := net.SplitHostPort(r.HTTP.RemoteAddr); err == nil {
		return ip
	}
	return r.HTTP.RemoteAddr
}

// describeRestoreSource describes the backup that a restore request reads, without its secrets.
func describeRestoreSource(body []byte) string {
	var s restore.Source
	_ = json.Unmarshal(body, &s) // the handler rejects an invalid body
	if s.FromTask != nil {
		return fmt.Sprintf("FromTask=%q/%d", s.FromTask.Database, s.FromTask.TaskID)
	}
	d, _, err := s.Destination()
	if err != nil {
		return ""
	}
	return fmt.Sprintf("Location=%q", d.Location())
}

// WebhookOrigin returns the scheme and host of a webhook's URL, whose other parts may be secret.
func WebhookOrigin(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Scheme + "://" + u.Host
}
