package api

import (
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/server/audit"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

// What the audit log gets of requests. Handlers have no part in it, so none can forget it.

// alsoAudited are the routes in the audit log that are no change by an administrator: they hand out data in bulk, a key or the server's insides, define indexes or subscriptions, end their workers, or decide about dead letters.
var alsoAudited = []string{
	"GET /databases/{db}/smuggler/export", "POST /databases/{db}/smuggler/export", "PUT /databases/{db}/indexes",
	"PUT /databases/{db}/subscriptions", "POST /databases/{db}/subscriptions/update", "DELETE /databases/{db}/subscriptions", "POST /databases/{db}/subscriptions/drop",
	"POST /databases/{db}/subscriptions/dead-letters/retry", "POST /databases/{db}/subscriptions/dead-letters/discard",
	"GET /admin/secrets/generate", "GET /admin/debug/info-package", "GET /databases/{db}/debug/info-package", "GET /admin/logs/download",
}

// The parameters, and members of a body, that say what a request is about. Nothing else gets into the log, as it may be a secret.
var (
	targetParams  = strings.Fields("name configurationName transformationName thumbprint database collection collections node nodeTag moveReplicas tag watcher now mentor enabled enable taskName workerId connectionString disable taskId duration hub")
	targetMembers = strings.Fields("DatabaseName DatabaseNames FromNodes HardDelete Name Names IndexNames Thumbprint Id Account SecurityClearance Permissions Role Mode All Into Collection Preview OnlyMissing TaskId ConnectionStringName ExcludedDatabases WithFiltering HubName")
)

// auditedBodyBytesMax bounds the bodies that are parsed a second time for their target.
const auditedBodyBytesMax = 4 << 20

// audited tells whether each use of a route is in the audit log.
func (rt *route) audited() bool {
	if rt.needs >= mayAdmin && rt.method != http.MethodGet && rt.method != http.MethodHead {
		return true
	}
	return slices.ContainsFunc(alsoAudited, func(at string) bool { return strings.HasSuffix(at, rt.path) && at == rt.method+" "+rt.path })
}

// beginAudit records what a request is about to do. Operators can delete whatever becomes of the log: that frees the disk, and locks callers out.
func (h *handler) beginAudit(r *request) error {
	log := h.server.AuditLog()
	if log == nil || !r.route.audited() {
		return nil
	}
	e := r.auditEntry()
	start, err := log.Begin(e, r.method == http.MethodDelete && r.route.needs >= isOperator)
	if err == nil {
		e.Start, r.audit = start, &e
	}
	return err
}

// endAudit records the outcome of a request that has begun, and any refusal. Other errors may quote the request, so only their status is recorded.
func (h *handler) endAudit(r *request, err error) {
	if r.audit == nil && err == nil || h.server.AuditLog() == nil {
		return
	}
	kind := fault.Of(err)
	refused := kind == fault.Forbidden || kind == fault.Unauthenticated
	var e audit.Entry
	switch {
	case r.audit != nil:
		e = *r.audit
	case refused:
		e = r.auditEntry()
	default:
		return
	}
	switch {
	case err == nil:
		e.Outcome, e.Status = audit.Succeeded, r.told()
	case refused:
		e.Outcome, e.Status, e.Reason = audit.Refused, answerTo(err).status, refusalReason(err)
	default:
		e.Outcome, e.Status = audit.Failed, answerTo(err).status
	}
	h.server.Audit(e)
}

// refusalReason returns what happened, without the advice that follows it.
func refusalReason(err error) string {
	if m, ok := errors.AsType[*mistake.Error](err); ok {
		return m.Mistake.Code + ": " + m.What
	}
	return err.Error()
}

func (r *request) auditEntry() audit.Entry {
	e := audit.Entry{Caller: r.caller.Name, Credential: r.caller.ID, Via: string(r.caller.Via), From: r.clientIP(), Action: r.method + " " + r.path}
	if r.route != nil {
		e.Action = r.route.method + " " + r.route.path
	}
	database, _, ofDatabase := splitDatabase(r.path)
	var target []string
	if ofDatabase {
		target = append(target, "database="+database)
	}
	for _, p := range r.params {
		switch name := strings.ToLower(p.name); {
		case p.value == "":
		case containsFold(targetParams, name), name == "id" && !ofDatabase: // the IDs of documents may be encrypted
			target = append(target, p.name+"="+p.value)
		case (name == "id" || name == "key") && r.route != nil && isAboutTasks(r.route.path):
			target = append(target, p.name+"="+p.value)
		case name == "url":
			if u, err := url.Parse(p.value); err == nil {
				target = append(target, "url="+u.Scheme+"://"+u.Host)
			}
		}
	}
	e.Target = strings.Join(target, " ")
	return e
}

// isAboutTasks tells whether the IDs in the parameters of a route are those of subscriptions.
func isAboutTasks(path string) bool {
	return strings.HasPrefix(path, "/databases/{db}/admin/tasks") || path == "/databases/{db}/subscriptions" || path == "/databases/{db}/subscriptions/drop"
}

// auditBody adds what the body of an audited request names to its target. A member that is there twice is recorded twice: handlers differ in which one counts.
func (r *request) auditBody(text []byte) {
	if r.audit == nil || strings.HasPrefix(r.route.path, "/admin/secret") { // there the body is the secret
		return
	}
	add := func(part string) { r.audit.Target = strings.TrimSpace(r.audit.Target + " " + part) }
	if len(text) > auditedBodyBytesMax {
		add("(a body of " + itoa(len(text)) + " bytes)")
		return
	}
	doc, err := jsondoc.Parse(text)
	if err != nil || doc.Root().Kind() != jsondoc.Object {
		return
	}
	if strings.HasPrefix(r.route.path, "/admin/restore/") {
		add(auditedSource(text))
	}
	for name, value := range doc.Root().Fields() {
		switch {
		case len(r.audit.Target) > audit.TargetBytesMax:
			return
		case value.Kind() == jsondoc.Null:
		case containsFold(targetMembers, name):
			add(name + "=" + string(value.Raw()))
		case strings.EqualFold(name, "Indexes") && value.Kind() == jsondoc.Array:
			add("Indexes=" + namesIn(value))
		case name == "Webhook" && value.Kind() == jsondoc.Object:
			if address, ok := value.Field("Url"); ok {
				add("Webhook=" + originOfWebhook(address.Str()))
			}
		}
	}
}

// namesIn returns the member Name of each object in a list.
func namesIn(list jsondoc.Value) string {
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

func containsFold(list []string, name string) bool {
	return slices.ContainsFunc(list, func(s string) bool { return strings.EqualFold(s, name) })
}

// clientIP is the other end of the connection. Headers such as X-Forwarded-For are whatever the client says.
func (r *request) clientIP() string {
	if ip, _, err := net.SplitHostPort(r.http.RemoteAddr); err == nil {
		return ip
	}
	return r.http.RemoteAddr
}
