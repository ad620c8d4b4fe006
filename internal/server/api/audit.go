package api

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/audit"
)

// Requests are audited by the middleware in this file, not by their handlers, so a handler cannot
// forget to do it.

// extraAuditedRoutes lists the routes that are audited in addition to the administrative changes
// (see isAudited). They expose data in bulk, a key or server internals, define indexes or
// subscriptions, disconnect subscription workers, or retry or discard dead letters.
var extraAuditedRoutes = []string{
	"GET /databases/{db}/smuggler/export", "POST /databases/{db}/smuggler/export", "PUT /databases/{db}/indexes",
	"PUT /databases/{db}/subscriptions", "POST /databases/{db}/subscriptions/update",
	"DELETE /databases/{db}/subscriptions", "POST /databases/{db}/subscriptions/drop",
	"POST /databases/{db}/subscriptions/dead-letters/retry", "POST /databases/{db}/subscriptions/dead-letters/discard",
	"GET /admin/secrets/generate", "GET /admin/debug/info-package", "GET /databases/{db}/debug/info-package", "GET /admin/logs/download",
	"GET /admin/debug/cluster-info-package",
}

// beginAudit records the start of an audited request. While the audit log cannot write to its
// files, the log keeps a limited backlog of entries. Once that backlog is full, beginAudit fails,
// except for a DELETE on a route that requires at least operator permission: such requests are
// needed to free disk space and to revoke access.
func (h *Handler) beginAudit(r *web.Request) error { return h.beginNestedAudit(r, nil) }

// beginNestedAudit is like beginAudit, but adds the target of outer, unless outer is nil. The
// changes of a console script thus carry its hash, even if the node crashes before the script ends.
func (h *Handler) beginNestedAudit(r *web.Request, outer *audit.Entry) error {
	log := h.server.AuditLog()
	if log == nil || !isAudited(r.Route) {
		return nil
	}
	e := r.AuditEntry()
	if outer != nil {
		e.Target += " (for " + outer.Target + ")"
	}
	start, err := log.Begin(e, r.Method == http.MethodDelete && r.Route.Permission >= access.Operate)
	if err == nil {
		e.Start, r.Audit = start, &e
	}
	return err
}

// endAudit records the outcome of a request whose start was audited, and of any request that was
// refused, that is, failed authentication or authorization. For a refusal it records the reason.
// For any other error it records only the HTTP status, because the error's message may quote the
// request.
func (h *Handler) endAudit(r *web.Request, err error) {
	if r.Audit == nil && err == nil || h.server.AuditLog() == nil {
		return
	}
	kind := fault.Of(err)
	refused := kind == fault.Forbidden || kind == fault.Unauthenticated
	var e audit.Entry
	switch {
	case r.Audit != nil:
		e = *r.Audit
	case refused:
		e = r.AuditEntry()
	default:
		return
	}
	switch {
	case err == nil:
		e.Outcome, e.Status = audit.Succeeded, r.SentStatus()
	case refused:
		e.Outcome, e.Status, e.Reason = audit.Refused, statusFor(err).Code, refusalReason(err)
	default:
		e.Outcome, e.Status = audit.Failed, statusFor(err).Code
	}
	h.server.Audit(e)
}

// refusalReason returns the cause of a refusal, without the advice that follows it in the error
// message.
func refusalReason(err error) string {
	if coded, ok := errors.AsType[*errcode.Error](err); ok {
		return coded.Descriptor.Code + ": " + coded.What
	}
	return err.Error()
}

// isAudited reports whether every use of a route is recorded in the audit log. That is the case for
// extraAuditedRoutes and for administrative changes: routes that require at least
// access.AdminDatabase and whose method is not GET or HEAD.
//
// The HasSuffix check only avoids building a string for routes that cannot match.
func isAudited(rt *web.Route) bool {
	if rt.Permission >= access.AdminDatabase && rt.Method != http.MethodGet && rt.Method != http.MethodHead {
		return true
	}
	return slices.ContainsFunc(extraAuditedRoutes, func(pattern string) bool {
		return strings.HasSuffix(pattern, rt.Path) && pattern == rt.Method+" "+rt.Path
	})
}
