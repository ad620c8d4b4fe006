package api

import (
	"net"

	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// authorize finds out who sends r, and refuses it unless they may use the route. Until done is called, the request loses its connection when they may not any more.
func (h *Handler) authorize(r *web.Request, rt *web.Route, database string) (done func(), err error) {
	sec, asked := h.server.Security(), r.HTTP
	if h.env.IsUnsecured(asked) {
		r.Caller = access.Unsecured()
		return func() {}, nil
	}
	if r.Caller, err = h.env.Identify(asked, rt.Permission); rt.Permission == access.Anyone {
		return func() {}, nil
	}
	if err == nil {
		err = r.Caller.Check(rt.Permission, database)
	}
	if err != nil {
		return nil, err
	}
	conn, ok := asked.Context().Value(web.ConnKey{}).(net.Conn)
	if !ok {
		return func() {}, nil
	}
	via, id := r.Caller.Via, r.Caller.ID
	return sec.Watch(conn, func() error {
		caller, err := h.env.Reidentify(asked, via, id)
		if err != nil {
			return err
		}
		return caller.Check(rt.Permission, database)
	}), nil
}
