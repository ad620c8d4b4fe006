package outgoing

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
)

const (
	// connectTimeout is the time for one address, after which the next is tried.
	connectTimeout = 10 * time.Second
	// attemptsMax bounds the addresses of one name that are tried.
	attemptsMax = 8
	idleTimeout = 90 * time.Second
)

// Policy says where connections may go. The zero value allows public and private networks.
type Policy struct {
	AllowLoopback bool
	Allowed       []Rule // if there are any, one has to match; none allows what is refused otherwise
	// Nodes are loopback addresses that need no AllowLoopback.
	Nodes []netip.AddrPort

	// Resolve and Connect are those of the operating system if they are nil. Connect only gets IP addresses.
	Resolve func(ctx context.Context, host string) ([]netip.Addr, error)
	Connect func(ctx context.Context, network, address string) (net.Conn, error)
}

// Dial connects to "host:port". It checks every address of the host, and connects to a checked one, so that the name cannot change its meaning in between.
// A refusal is a *RefusedError.
func (p Policy) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	addrs, err := p.check(ctx, host, port)
	if err != nil {
		return nil, err
	}
	connect := p.Connect
	if connect == nil {
		connect = (&net.Dialer{Timeout: connectTimeout}).DialContext
	}
	var first error
	for _, addr := range addrs[:min(len(addrs), attemptsMax)] {
		conn, err := connect(ctx, network, net.JoinHostPort(addr.Unmap().String(), port))
		if err == nil || ctx.Err() != nil {
			return conn, err
		}
		if first == nil {
			first = err
		}
	}
	return nil, first
}

// Transport returns an HTTP transport that connects by Dial, also after a redirect. It uses no proxy, which would hide the destination. settings may be nil.
func (p Policy) Transport(settings *tls.Config) *http.Transport {
	return &http.Transport{DialContext: p.Dial, TLSClientConfig: settings, TLSHandshakeTimeout: connectTimeout, IdleConnTimeout: idleTimeout}
}

// check returns the addresses of host, if all of them are allowed.
func (p Policy) check(ctx context.Context, host, port string) ([]netip.Addr, error) {
	addrs, err := p.resolve(ctx, host)
	if err != nil {
		return nil, err
	}
	for _, node := range p.Nodes {
		if !p.AllowLoopback && strconv.Itoa(int(node.Port())) == port && slices.ContainsFunc(addrs, func(a netip.Addr) bool { return a.Unmap() == node.Addr() }) {
			addrs, p.AllowLoopback = []netip.Addr{node.Addr()}, true // at the name's other addresses, another program may have the port
		}
	}
	for _, addr := range addrs {
		plain := addr.WithZone("").Unmap() // a prefix contains no address with a zone
		why := ""
		switch class := classify(plain); {
		case class == loopback && !p.AllowLoopback:
			why = "it is a loopback address: set Outgoing.AllowLoopback=true to allow it"
		case class != loopback && class != ordinary:
			why = "it is " + string(class) + ": use another destination"
		case len(p.Allowed) > 0 && !slices.ContainsFunc(p.Allowed, func(r Rule) bool { return r.matches(host, plain) }):
			why = "it is not in Outgoing.AllowedHosts: add it there to allow it"
		}
		if why != "" {
			return nil, &RefusedError{Host: host, Addr: addr, Why: why}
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

// Rule allows a host name, all names below a domain, or a network.
type Rule struct {
	name    string // in lower case; with a dot in front for the names below it
	network netip.Prefix
}

// ParseRule reads "backup.example.com", "*.example.com", "10.1.2.3" or "10.0.0.0/8".
func ParseRule(text string) (r Rule, ok bool) {
	if addr, err := netip.ParseAddr(text); err == nil {
		addr = addr.Unmap()
		return Rule{network: netip.PrefixFrom(addr, addr.BitLen())}, true
	}
	if network, err := netip.ParsePrefix(text); err == nil {
		return Rule{network: network}, !network.Addr().Is4In6()
	}
	name, below := strings.CutPrefix(canonical(text), "*.")
	if name == "" || name[0] == '.' || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.") != "" {
		return r, false
	}
	if below {
		name = "." + name
	}
	return Rule{name: name}, true
}

func (r Rule) matches(host string, addr netip.Addr) bool {
	if r.name == "" {
		return r.network.Contains(addr)
	}
	return canonical(host) == r.name || r.name[0] == '.' && strings.HasSuffix(canonical(host), r.name)
}

func canonical(name string) string { return strings.TrimSuffix(strings.ToLower(name), ".") }

// RefusedError reports a destination that the policy does not allow.
type RefusedError struct {
	Host string
	Addr netip.Addr
	Why  string
}

// Kind implements the fault package's contract.
func (e *RefusedError) Kind() fault.Kind { return fault.Invalid }

func (e *RefusedError) Error() string {
	to := e.Addr.String()
	if e.Host != to {
		to = fmt.Sprintf("%s (%s)", e.Host, to)
	}
	return fmt.Sprintf("connections to %s are not allowed, because %s", to, e.Why)
}
