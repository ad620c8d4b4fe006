package clustertest

import (
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// Network connects nodes in memory. Its zero value is one without nodes, whose links are perfect.
type Network struct {
	mu      sync.Mutex // guards what follows
	ports   map[string]*port
	cuts    map[[2]string]bool // directions, from one address to another; "" is any
	dials   map[string]int
	rates   map[[2]string]int // bytes per second, by direction
	weather Weather
	rand    *rand.Rand
}

// Dials returns how often somebody has tried to connect to an address.
func (n *Network) Dials(address string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.dials[address]
}

// Weather is what links do to all that is sent. The zero value delivers at once.
type Weather struct {
	DelayMin, DelayMax time.Duration // what is sent first still arrives first, as with TCP
	// Breaks, of a million writes, end their connection instead of arriving.
	Breaks int
	// Lost, Doubled and Swapped, of a thousand messages that were posted, arrive not at all, twice, or after the next one. Nobody relies on
	// their order; the messages of a service always come as TCP would bring them.
	Lost, Doubled, Swapped int
}

// Port is the way of a node into the network: Dial leads to others, and Accept lets them in.
type Port interface {
	transport.Network
	net.Listener
	// Die ends the node as a power cut does: nothing that it sends from now on arrives, and nobody is told.
	Die()
}

// Join returns the port of the node at an address. A node that starts again joins again.
func (n *Network) Join(address string) Port {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ports == nil {
		n.ports, n.cuts, n.dials = map[string]*port{}, map[[2]string]bool{}, map[string]int{}
	}
	p := &port{network: n, address: address, conns: make(chan net.Conn), closed: make(chan struct{})}
	n.ports[address] = p
	return p
}

// SetWeather changes what happens to all that is sent from now on. Its chances are drawn from r.
func (n *Network) SetWeather(w Weather, r *rand.Rand) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.weather, n.rand = w, r
}

// LimitLink limits each connection from one node to another to a number of bytes per second.
// Connections do not share the rate, so heartbeats are not delayed. 0 removes the limit.
func (n *Network) LimitLink(from, to string, bytesPerSecond int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.rates == nil {
		n.rates = map[[2]string]int{}
	}
	n.rates[[2]string{from, to}] = bytesPerSecond
}

// Cut cuts the node at an address off: nothing reaches it, nothing of it reaches others, and nobody is told.
func (n *Network) Cut(address string) {
	n.CutLink(address, "")
	n.CutLink("", address)
}

// CutLink loses all that one node sends to another one; the way back stays. An empty address means all.
func (n *Network) CutLink(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cuts[[2]string{from, to}] = true
}

// Heal ends what was cut at an address. Connections that lost something meanwhile are broken.
func (n *Network) Heal(address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for link := range n.cuts {
		if link[0] == address || link[1] == address {
			delete(n.cuts, link)
		}
	}
}

// HealAll ends all cuts.
func (n *Network) HealAll() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.cuts)
}

// isCut tells whether something from one node does not reach another one. mu is held.
func (n *Network) isCut(from, to string) bool {
	return n.cuts[[2]string{from, to}] || n.cuts[[2]string{from, ""}] || n.cuts[[2]string{"", to}]
}

// port is where a node meets the network.
type port struct {
	network *Network
	address string
	conns   chan net.Conn
	once    sync.Once
	closed  chan struct{}
	dead    bool // guarded by the network
}

// Die implements Port.
func (p *port) Die() {
	p.network.mu.Lock()
	p.dead = true
	p.network.mu.Unlock()
	_ = p.Close()
}

// Dial implements transport.Network.
func (p *port) Dial(ctx context.Context, address string) (net.Conn, error) {
	n := p.network
	refused := &net.OpError{Op: "dial", Net: "memory", Addr: place(address), Err: net.ErrClosed}
	n.mu.Lock()
	to := n.ports[address]
	n.dials[address]++
	isLost := n.isCut(p.address, address) || n.isCut(address, p.address) || to != nil && to.dead
	n.mu.Unlock()
	if to == nil || p.dead {
		return nil, refused
	}
	if isLost {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	ours, theirs := n.link(p, to)
	select {
	case to.conns <- theirs:
		return ours, nil
	case <-to.closed:
		return nil, refused
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// link makes a connection.
func (n *Network) link(a, b *port) (atA, atB *wire) {
	there, back := newStream(), newStream()
	fate := &fate{}
	return &wire{network: n, own: a, other: b, in: back, out: there, fate: fate}, &wire{network: n, own: b, other: a, in: there, out: back, fate: fate}
}

// Accept implements net.Listener.
func (p *port) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (p *port) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

// Addr implements net.Listener.
func (p *port) Addr() net.Addr { return place(p.address) }

type place string

func (place) Network() string  { return "memory" }
func (a place) String() string { return string(a) }
