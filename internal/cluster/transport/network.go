package transport

import (
	"context"
	"net"
)

// Network opens connections. TCP is the real implementation; tests use an in-memory one.
type Network interface {
	Dial(ctx context.Context, address string) (net.Conn, error)
}

// TCP is a Network that uses TCP. The zero value is ready to use.
type TCP struct{ dialer net.Dialer }

// Dial opens a TCP connection to address.
func (t *TCP) Dial(ctx context.Context, address string) (net.Conn, error) {
	return t.dialer.DialContext(ctx, "tcp", address)
}
