package api

import (
	"net"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// authorize authenticates the caller of r, and returns an error unless the caller may use the
// route. A route that is open to anyone is allowed even if authentication fails.
//
// Until done is called, the request's connection is closed if the caller loses the permission that
// the route requires, for example because its credential is revoked.
func (h *Handler) authorize(r *web.Request, rt *web.Route, database string) (done func(), err error) {
	sec, req := h.server.Security(), r.HTTP
	if h.env.IsUnsecured(req) {
		r.Caller = access.UnsecuredCaller()
		return func() {}, nil
	}
	if h.hasMonitoringToken(req, rt) {
		r.Caller = access.Caller{Clearance: access.Operator, Via: access.ViaMonitoringToken}
		return func() {}, nil
	}
	if r.Caller, err = h.env.Identify(req, rt.Permission); rt.Permission == access.Anyone {
		return func() {}, nil
	}
	if err == nil {
		err = r.Caller.Check(rt.Permission, database)
	}
	if err != nil {
		return nil, err
	}
	conn, ok := req.Context().Value(web.ConnKey{}).(net.Conn)
	if !ok {
		return func() {}, nil
	}
	via, id := r.Caller.Via, r.Caller.ID
	watched := &web.WatchedConn{Conn: conn}
	r.Watched = watched
	return sec.Watch(watched, func() error {
		caller, err := h.env.Reidentify(req, via, id)
		if err == nil {
			err = caller.Check(rt.Permission, database)
		}
		watched.Reason = err
		return err
	}), nil
}
