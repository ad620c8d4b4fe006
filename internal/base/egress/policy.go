package egress

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

const (
	// connectTimeout limits the attempt to connect to one address, after which the next is tried.
	// Transport also uses it to limit the TLS handshake.
	connectTimeout = 10 * time.Second
	// attemptsMax limits how many addresses of one host name are tried.
	attemptsMax = 8
	// idleTimeout is how long a Transport keeps an unused connection open.
	idleTimeout = 90 * time.Second
)

// A Policy specifies which destinations may be dialed. The zero value allows public and private
// networks, and refuses loopback addresses. Every Policy refuses link-local addresses, the metadata
// services of cloud providers, and addresses that are not unicast.
type Policy struct {
	// AllowLoopback allows loopback addresses, and thus the services on the server's own machine.
	AllowLoopback bool
	// Allowed, if not empty, requires a destination to match at least one of its rules. The rules
	// only restrict: a match never allows an address that would be refused without Allowed.
	Allowed []Rule
	// Nodes lists the loopback addresses and ports of the cluster's own nodes. They may be dialed
	// even without AllowLoopback, so that a task can reach another database of a cluster that runs
	// on one machine. Allowed still applies to them.
	Nodes []netip.AddrPort

	// Resolve and Connect replace the system's resolver and dialer if they are not nil. Connect is
	// called only with IP addresses.
	Resolve func(ctx context.Context, host string) ([]netip.Addr, error)
	Connect func(ctx context.Context, network, address string) (net.Conn, error)
}

// Dial connects to address, which has the form "host:port". It checks every IP address of the host
// and then dials a checked address directly, so DNS rebinding cannot bypass the check. If the
// policy forbids the destination, the error is a *RefusedError.
func (p Policy) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	addrs, err := p.resolveAllowed(ctx, host, port)
	if err != nil {
		return nil, err
	}
	connect := p.Connect
	if connect == nil {
		connect = (&net.Dialer{Timeout: connectTimeout}).DialContext
	}
	var firstErr error
	for _, addr := range addrs[:min(len(addrs), attemptsMax)] {
		conn, err := connect(ctx, network, net.JoinHostPort(addr.Unmap().String(), port))
		if err == nil || ctx.Err() != nil {
			return conn, err
		}
		if firstErr == nil {
			firstErr = err
		}
	}
	return nil, firstErr
}

// Transport returns an HTTP transport that makes all connections with Dial, including those for
// redirects. It does not use a proxy, which would hide the destination. config may be nil.
func (p Policy) Transport(config *tls.Config) *http.Transport {
	return &http.Transport{
		DialContext: p.Dial, TLSClientConfig: config, TLSHandshakeTimeout: connectTimeout, IdleConnTimeout: idleTimeout,
	}
}

// resolveAllowed resolves host and returns the addresses that may be dialed. If the policy refuses
// any one of them, it returns a *RefusedError. As an exception, if AllowLoopback is not set and the
// destination is one of p.Nodes, only that node's address is checked and returned.
func (p Policy) resolveAllowed(ctx context.Context, host, port string) ([]netip.Addr, error) {
	addrs, err := p.resolve(ctx, host)
	if err != nil {
		return nil, err
	}
	for _, node := range p.Nodes {
		if !p.AllowLoopback && strconv.Itoa(int(node.Port())) == port &&
			slices.ContainsFunc(addrs, func(a netip.Addr) bool { return a.Unmap() == node.Addr() }) {
			// Keep only the node's address. If "localhost" resolves to 127.0.0.1 and ::1, and the
			// node listens on the first, another program may listen on the same port of the second.
			// p is a copy, so AllowLoopback is set only for this call.
			addrs, p.AllowLoopback = []netip.Addr{node.Addr()}, true
		}
	}
	for _, addr := range addrs {
		plain := addr.WithZone("").Unmap() // Prefix.Contains is false for an address with a zone
		reason := ""
		switch class := classify(plain); {
		case class == loopback && !p.AllowLoopback:
			reason = "it is a loopback address: set Outgoing.AllowLoopback=true to allow it"
		case class != loopback && class != ordinary:
			reason = "it is " + string(class) + ": use another destination"
		case len(p.Allowed) > 0 && !slices.ContainsFunc(p.Allowed, func(r Rule) bool { return r.matches(host, plain) }):
			reason = "it is not in Outgoing.AllowedHosts: add it there to allow it"
		}
		if reason != "" {
			return nil, &RefusedError{Host: host, Addr: addr, Reason: reason}
		}
	}
	return addrs, nil
}

func (p Policy) resolve(ctx context.Context, host string) (addrs []netip.Addr, err error) {
	if addr, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{addr}, nil
	}
	switch {
	case host == "":
		return nil, errors.New("the address has no host")
	case p.Resolve != nil:
		addrs, err = p.Resolve(ctx, host)
	default:
		addrs, err = net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	}
	if err == nil && len(addrs) == 0 {
		err = fmt.Errorf("%s has no IP address", host)
	}
	return addrs, err
}

// A Rule matches one host name, all subdomains of a domain, or an IP network.
type Rule struct {
	name    string // in lower case; a leading dot matches subdomains; empty if the rule is for a network
	network netip.Prefix
}

// ParseRule parses a rule such as "backup.example.com", "*.example.com", "10.1.2.3" or
// "10.0.0.0/8".
func ParseRule(text string) (r Rule, ok bool) {
	if addr, err := netip.ParseAddr(text); err == nil {
		addr = addr.Unmap()
		return Rule{network: netip.PrefixFrom(addr, addr.BitLen())}, true
	}
	if network, err := netip.ParsePrefix(text); err == nil {
		return Rule{network: network}, !network.Addr().Is4In6()
	}
	name, wildcard := strings.CutPrefix(canonicalHost(text), "*.")
	if name == "" || name[0] == '.' || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.") != "" {
		return r, false
	}
	if wildcard {
		name = "." + name
	}
	return Rule{name: name}, true
}

func (r Rule) matches(host string, addr netip.Addr) bool {
	if r.name == "" {
		return r.network.Contains(addr)
	}
	return canonicalHost(host) == r.name || r.name[0] == '.' && strings.HasSuffix(canonicalHost(host), r.name)
}

func canonicalHost(name string) string { return strings.TrimSuffix(unicode15.ToLower(name), ".") }

// RefusedError reports a destination that the policy does not allow.
type RefusedError struct {
	Host   string
	Addr   netip.Addr
	Reason string
}

func (e *RefusedError) Kind() fault.Kind { return fault.Invalid }

func (e *RefusedError) Error() string {
	destination := e.Addr.String()
	if e.Host != destination {
		destination = fmt.Sprintf("%s (%s)", e.Host, destination)
	}
	return fmt.Sprintf("connections to %s are not allowed, because %s", destination, e.Reason)
}
