package clustertest

import (
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// Network connects nodes in memory. The zero value is a network without nodes or faults.
type Network struct {
	mu       sync.Mutex // guards the fields below
	ports    map[string]*port
	cutLinks map[[2]string]bool // links that drop all traffic, as {from, to}; "" matches any address
	dials    map[string]int
	rates    map[[2]string]int // bytes per second, by direction
	faults   Faults
	rand     *rand.Rand
}

// Dials returns the number of attempts to connect to address.
func (n *Network) Dials(address string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.dials[address]
}

// Faults describes the faults that the network injects into all traffic. With the zero value,
// everything is delivered at once.
type Faults struct {
	DelayMin, DelayMax time.Duration // delays preserve the order of writes, as in TCP
	// ResetsPerMillion is how many of a million writes reset their connection instead of arriving.
	ResetsPerMillion int
	// These fields are how many of a thousand writes of Raft messages are
	// lost, arrive twice, or arrive after the next write. Raft messages are posted
	// (transport.Endpoint.Post), which guarantees neither delivery nor order. All other traffic,
	// such as a request and its response, always arrives as it would over TCP.
	DropsPerThousand, DuplicatesPerThousand, ReordersPerThousand int
}

// Port is a node's attachment to the network. Dial connects to other nodes, and Accept receives
// their connections.
type Port interface {
	transport.Network
	net.Listener
	// Crash simulates a power cut: nothing that the node sends from now on arrives, and its peers
	// are not notified.
	Crash()
}

// Join returns a new port for the node at address. A node that restarts calls Join again.
func (n *Network) Join(address string) Port {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ports == nil {
		n.ports, n.cutLinks, n.dials = map[string]*port{}, map[[2]string]bool{}, map[string]int{}
	}
	p := &port{network: n, address: address, conns: make(chan net.Conn), closed: make(chan struct{})}
	n.ports[address] = p
	return p
}

// SetFaults sets the faults for all traffic from now on. r is their source of randomness; if it is
// nil, no faults are injected.
func (n *Network) SetFaults(f Faults, r *rand.Rand) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.faults, n.rand = f, r
}

// LimitLink limits each connection from one node to another to a number of bytes per second.
// Connections do not share the rate, so heartbeats, which have their own connection, are not
// delayed. 0 removes the limit.
func (n *Network) LimitLink(from, to string, bytesPerSecond int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.rates == nil {
		n.rates = map[[2]string]int{}
	}
	n.rates[[2]string{from, to}] = bytesPerSecond
}

// Cut partitions the node at address from all others. Traffic in both directions is dropped
// silently.
func (n *Network) Cut(address string) {
	n.CutLink(address, "")
	n.CutLink("", address)
}

// CutLink drops all traffic from one node to another. The opposite direction keeps working. An
// empty address matches any node.
func (n *Network) CutLink(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cutLinks[[2]string{from, to}] = true
}

// Heal undoes each Cut or CutLink that had address as an argument. Connections that lost data in
// the meantime are reset at their next write.
func (n *Network) Heal(address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for link := range n.cutLinks {
		if link[0] == address || link[1] == address {
			delete(n.cutLinks, link)
		}
	}
}

// HealAll restores all links.
func (n *Network) HealAll() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.cutLinks)
}

// isCut reports whether traffic from one node to another is dropped. n.mu must be held.
func (n *Network) isCut(from, to string) bool {
	return n.cutLinks[[2]string{from, to}] || n.cutLinks[[2]string{from, ""}] || n.cutLinks[[2]string{"", to}]
}

// port implements Port. A node gets a new port each time it starts.
type port struct {
	network *Network
	address string
	conns   chan net.Conn
	once    sync.Once
	closed  chan struct{}
	crashed bool // guarded by network.mu
}

func (p *port) Crash() {
	p.network.mu.Lock()
	p.crashed = true
	p.network.mu.Unlock()
	_ = p.Close()
}

// Dial connects to the port at address. Across a cut, or to a crashed node, it blocks until ctx
// ends.
func (p *port) Dial(ctx context.Context, address string) (net.Conn, error) {
	network := p.network
	refused := &net.OpError{Op: "dial", Net: "memory", Addr: memAddr(address), Err: net.ErrClosed}
	network.mu.Lock()
	target := network.ports[address]
	network.dials[address]++
	blackholed := network.isCut(p.address, address) || network.isCut(address, p.address) || target != nil && target.crashed
	isRefused := target == nil || p.crashed
	network.mu.Unlock()
	if isRefused {
		return nil, refused
	}
	if blackholed {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	local, remote := network.newConnPair(p, target)
	select {
	case target.conns <- remote:
		return local, nil
	case <-target.closed:
		return nil, refused
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// newConnPair creates a connection between the ports a and b, and returns its two ends.
func (n *Network) newConnPair(a, b *port) (atA, atB *memConn) {
	aToB, bToA := newStream(), newStream()
	shared := &connState{}
	return &memConn{network: n, local: a, remote: b, in: bToA, out: aToB, shared: shared}, &memConn{network: n, local: b, remote: a, in: aToB, out: bToA, shared: shared}
}

func (p *port) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *port) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

func (p *port) Addr() net.Addr { return memAddr(p.address) }

type memAddr string

func (memAddr) Network() string  { return "memory" }
func (a memAddr) String() string { return string(a) }
