package api

import (
	"net"

	"github.com/rookerydb/rookery/internal/server/access"
)

// authorize finds out who sends r, and refuses it unless they may use the route. Until done is called, the request loses its connection when they may not any more.
func (h *handler) authorize(r *request, rt *route, database string) (done func(), err error) {
	sec, asked := h.server.Security(), r.http
	if h.isUnsecured(asked) {
		r.caller = access.Unsecured()
		return func() {}, nil
	}
	if r.caller, err = h.identify(asked, rt.needs); rt.needs == anyone {
		return func() {}, nil
	}
	if err == nil {
		err = r.caller.Check(rt.needs, database)
	}
	if err != nil {
		return nil, err
	}
	conn, ok := asked.Context().Value(connKey{}).(net.Conn)
	if !ok {
		return func() {}, nil
	}
	via, id := r.caller.Via, r.caller.ID
	return sec.Watch(conn, func() error {
		caller, err := h.identifyAgain(asked, via, id)
		if err != nil {
			return err
		}
		return caller.Check(rt.needs, database)
	}), nil
}
