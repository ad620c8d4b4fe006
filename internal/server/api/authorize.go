package api

import (
	"net"
	"net/http"

	"github.com/rookerydb/rookery/internal/server/access"
)

// authorize finds out who sends r, and refuses it unless they may use the route. Until done is called, the request loses its connection when they may not any more.
func (h *handler) authorize(r *request, rt *route, database string) (done func(), err error) {
	sec, asked := h.server.Security(), r.http
	if sec == nil || asked.TLS == nil {
		r.caller = access.Unsecured()
		return func() {}, nil
	}
	if r.caller, err = h.identify(asked); rt.needs == anyone {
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
	return sec.Watch(conn, func() error {
		caller, err := h.identify(asked)
		if err != nil {
			return err
		}
		return caller.Check(rt.needs, database)
	}), nil
}

// identify returns who sends a request over TLS.
func (h *handler) identify(r *http.Request) (access.Caller, error) {
	return h.server.Security().Identify(r.TLS.PeerCertificates)
}
