package web

import (
	"context"
	"net"

	"github.com/rookerydb/rookery/internal/server/security/delegation"
)

type proxyKey struct{}

// WithProxy returns a context that carries the trusted proxy of conn, if it has one.
func WithProxy(ctx context.Context, conn net.Conn) context.Context {
	if proxy, ok := delegation.ProxyOf(conn); ok {
		return context.WithValue(ctx, proxyKey{}, proxy)
	}
	return ctx
}

// Proxy returns the proxy that has passed on the caller's identity, or the zero value.
func (r *Request) Proxy() delegation.Proxy {
	proxy, _ := r.HTTP.Context().Value(proxyKey{}).(delegation.Proxy)
	return proxy
}
