package listen

import (
	"errors"
	"net"
	"strconv"
	"strings"
)

const loopback4, loopback6 = "127.0.0.1", "::1"

// freePortAttemptsMax limits the search for a port that is free on both addresses. The first
// attempt almost always succeeds.
const freePortAttemptsMax = 16

// binder binds a TCP address, like net.Listen. Tests use binders that fail.
type binder func(address string) (net.Listener, error)

func systemBind(address string) (net.Listener, error) { return net.Listen("tcp", address) }

// IsLocalhost reports whether host is the name "localhost", which refers to both loopback addresses
// regardless of the resolver (RFC 6761, section 6.3).
func IsLocalhost(host string) bool {
	return strings.EqualFold(strings.TrimSuffix(host, "."), "localhost")
}

// TCP listens on address, which has the form "host:port"; port 0 selects a free port. For
// localhost, it binds the same port on 127.0.0.1 and ::1, or on the only one of them that the
// machine has. The port must be free on both, because otherwise some clients would reach another
// program.
func TCP(address string) (net.Listener, error) { return binder(systemBind).listenTCP(address) }

// listenTCP implements TCP. With localhost and port 0, the system selects a port that is free on
// 127.0.0.1, but that port may be in use on ::1. In that case listenTCP tries again, up to
// freePortAttemptsMax times in all.
func (bind binder) listenTCP(address string) (net.Listener, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || !IsLocalhost(host) {
		return bind(address)
	}
	for attempt := 1; ; attempt++ {
		v4, err := bind(net.JoinHostPort(loopback4, port))
		if errors.Is(err, errAddrNotAvailable) || errors.Is(err, errFamilyNotSupported) {
			return bind(net.JoinHostPort(loopback6, port))
		}
		if err != nil {
			return nil, err
		}
		both, err := bind.addIPv6(v4)
		if err == nil {
			return both, nil
		}
		_ = v4.Close() // it has not accepted any connection
		if port != "0" || attempt == freePortAttemptsMax {
			return nil, err
		}
	}
}

// WithIPv6 extends a listener on 127.0.0.1 to the same port on ::1, if the machine has IPv6. If
// that port is in use, it returns l along with the error.
func WithIPv6(l net.Listener) (net.Listener, error) { return binder(systemBind).addIPv6(l) }

func (bind binder) addIPv6(v4 net.Listener) (net.Listener, error) {
	v6, err := bind(net.JoinHostPort(loopback6, strconv.Itoa(v4.Addr().(*net.TCPAddr).Port)))
	switch {
	case err == nil:
		return newMultiListener(v4, v6), nil
	case IsAddrInUse(err):
		return v4, err
	}
	// Treat any other error as missing IPv6, which systems and sandboxes report in many different
	// ways.
	return v4, nil
}

// IsAddrInUse reports whether err means that another socket is bound to the port.
func IsAddrInUse(err error) bool { return errors.Is(err, errAddrInUse) }
