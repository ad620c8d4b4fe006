package playground

import (
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/security/throttle"
)

// Resource is something of which a client may have only a limited number open.
type Resource int

// The resources.
const (
	Request Resource = iota
	WebSocket
	connection
	resourceCount
)

var resourceLimits = [resourceCount]struct {
	name             string
	perClient, total int
}{
	Request:    {"running requests", requestsPerClientMax, requestsMax},
	WebSocket:  {"WebSockets", socketsPerClientMax, socketsMax},
	connection: {"connections", connectionsPerClientMax, connectionsMax},
}

// BusyError reports that a request was not run, and may be sent again later.
type BusyError struct {
	Limit int
	What  string
}

func (e *BusyError) Kind() fault.Kind { return fault.Unavailable }

func (e *BusyError) Error() string {
	return fmt.Sprintf("the playground allows %d %s: try again in a second", e.Limit, e.What)
}

// clientTable tracks the request rate and the open resources of each client. The zero value is
// ready to use.
type clientTable struct {
	mu sync.Mutex // guards the fields below
	// refilledAt is a token bucket for each client, stored as the time at which it is full again. A
	// time in the past is equivalent to no entry.
	refilledAt map[string]time.Time
	prunedAt   time.Time
	open       [resourceCount]map[string]int
	openTotal  [resourceCount]int
}

func (t *clientTable) takeToken(client string, perSecond int, now time.Time) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.refilledAt == nil {
		t.refilledAt = map[string]time.Time{}
	}
	if now.Sub(t.prunedAt) >= time.Second {
		maps.DeleteFunc(t.refilledAt, func(_ string, at time.Time) bool { return at.Before(now) })
		t.prunedAt = now
	}
	at, known := t.refilledAt[client]
	if !known && len(t.refilledAt) >= clientsMax {
		return &BusyError{Limit: clientsMax, What: "clients at a time"}
	}
	if at.Before(now) {
		at = now
	}
	at = at.Add(time.Second / time.Duration(perSecond))
	if at.Sub(now) > burstSeconds*time.Second {
		return &BusyError{Limit: perSecond, What: "requests per second for each address"}
	}
	t.refilledAt[client] = at
	return nil
}

func (t *clientTable) acquire(client string, kind Resource) (release func(), err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch limit := resourceLimits[kind]; {
	case t.open[kind][client] >= limit.perClient:
		return nil, &BusyError{Limit: limit.perClient, What: limit.name + " for each address"}
	case t.openTotal[kind] >= limit.total:
		return nil, &BusyError{Limit: limit.total, What: limit.name}
	case t.open[kind] == nil:
		t.open[kind] = map[string]int{}
	}
	t.open[kind][client]++
	t.openTotal[kind]++
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.openTotal[kind]--
		if t.open[kind][client]--; t.open[kind][client] == 0 {
			delete(t.open[kind], client)
		}
	}, nil
}

// CountRequest counts one request against the rate limit of r's client. The error is a *BusyError.
func (p *Playground) CountRequest(r *http.Request) error {
	return p.clients.takeToken(p.clientOf(r), p.limits.RequestsPerSecond, p.now())
}

// Admit is like CountRequest, but also holds a resource of the client until release is called.
func (p *Playground) Admit(r *http.Request, kind Resource) (release func(), err error) {
	if err := p.CountRequest(r); err != nil {
		return nil, err
	}
	return p.clients.acquire(p.clientOf(r), kind)
}

// clientOf returns the key under which r is counted. Each proxy appends its peer to
// X-Forwarded-For, so the client is the last address that is not a trusted proxy. The entries
// before that one are the client's own claims.
func (p *Playground) clientOf(r *http.Request) string {
	client := parseAddress(r.RemoteAddr)
	hops := strings.Join(r.Header["X-Forwarded-For"], ",")
	for p.isProxy(client) {
		comma := strings.LastIndexByte(hops, ',')
		hop := parseAddress(strings.TrimSpace(hops[comma+1:]))
		if !hop.IsValid() {
			break
		}
		client = hop
		hops = hops[:max(comma, 0)]
	}
	return throttle.SourceKey(client.String())
}

func (p *Playground) isProxy(addr netip.Addr) bool {
	return slices.ContainsFunc(p.limits.TrustedProxies, func(network netip.Prefix) bool { return network.Contains(addr) })
}

// parseAddress parses an IP address with an optional port. It returns the zero Addr for other text.
func parseAddress(text string) netip.Addr {
	if withPort, err := netip.ParseAddrPort(text); err == nil {
		return withPort.Addr().Unmap()
	}
	addr, _ := netip.ParseAddr(text)
	return addr.Unmap()
}

// LimitConnections makes s close connections that are slow, idle or too many.
func (p *Playground) LimitConnections(s *http.Server) {
	s.ReadTimeout = readTimeout
	s.IdleTimeout = readTimeout
	s.MaxHeaderBytes = headerBytesMax
	var releases sync.Map // net.Conn to func()
	next := s.ConnState
	s.ConnState = func(conn net.Conn, state http.ConnState) {
		switch state {
		case http.StateNew:
			client := conn.RemoteAddr().String()
			// A proxy serves many clients. Its key keeps the port, so only the total limit applies.
			if !p.isProxy(parseAddress(client)) {
				client = throttle.SourceKey(client)
			}
			if release, err := p.clients.acquire(client, connection); err == nil {
				releases.Store(conn, release)
			} else {
				_ = conn.Close() // There is no request to respond to yet.
			}
		case http.StateClosed, http.StateHijacked: // A hijacked connection counts as a WebSocket.
			if release, ok := releases.LoadAndDelete(conn); ok {
				release.(func())()
			}
		default:
		}
		if next != nil {
			next(conn, state)
		}
	}
}
