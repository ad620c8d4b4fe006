package transport

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
)

// Switch connects the nodes of one process over TCP, and can cut the links between them to
// demonstrate partitions. In the zero value, all links work.
type Switch struct {
	mu sync.Mutex // guards the fields below
	// names maps the listening address of each node to its name.
	names    map[string]string
	cutLinks map[[2]string]bool // links that drop all traffic, as {from, to}
	onHeal   []func()
}

// NodeNetwork returns the Network for the named node.
func (s *Switch) NodeNetwork(name string) Network { return &switchNetwork{sw: s, name: name} }

// RegisterName registers the name of the node that listens at address.
func (s *Switch) RegisterName(address, name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names == nil {
		s.names = map[string]string{}
	}
	s.names[address] = name
}

// Cut cuts the link between two nodes in both directions. Their traffic is dropped silently.
func (s *Switch) Cut(a, b string) {
	s.CutOneWay(a, b)
	s.CutOneWay(b, a)
}

// CutOneWay drops the traffic from one node to another. The opposite direction keeps working on
// open connections, but new connections need both directions.
func (s *Switch) CutOneWay(from, to string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cutLinks == nil {
		s.cutLinks = map[[2]string]bool{}
	}
	s.cutLinks[[2]string{from, to}] = true
}

// Heal restores all links. Connections that lost data in the meantime are closed.
func (s *Switch) Heal() {
	s.mu.Lock()
	waiting := s.onHeal
	s.cutLinks, s.onHeal = nil, nil
	s.mu.Unlock()
	for _, f := range waiting {
		f()
	}
}

// whenHealed calls f once no link is cut, which may be immediately.
func (s *Switch) whenHealed(f func()) {
	s.mu.Lock()
	cut := s.cutLinks != nil
	if cut {
		s.onHeal = append(s.onHeal, f)
	}
	s.mu.Unlock()
	if !cut {
		f()
	}
}

// cutDirections reports which directions between two nodes are cut.
func (s *Switch) cutDirections(from, to string) (forward, back bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cutLinks[[2]string{from, to}], s.cutLinks[[2]string{to, from}]
}

// switchNetwork is the Network of the node with the given name.
type switchNetwork struct {
	TCP
	sw   *Switch
	name string
}

// Dial connects to address. Across a cut, it blocks until ctx ends.
func (n *switchNetwork) Dial(ctx context.Context, address string) (net.Conn, error) {
	n.sw.mu.Lock()
	to := n.sw.names[address]
	n.sw.mu.Unlock()
	if forward, back := n.sw.cutDirections(n.name, to); forward || back {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	conn, err := n.TCP.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return &switchConn{Conn: conn, sw: n.sw, from: n.name, to: to}, nil
}

// switchConn is a connection over a link that may be cut. It exists only on the dialing side, and
// so drops the traffic of both directions there.
type switchConn struct {
	net.Conn
	sw       *Switch
	from, to string
	// lost is set once data has been dropped, which leaves a gap in the stream.
	lost atomic.Bool
}

var errDataLost = errors.New("the connection lost data while its link was cut")

// markLost records that data was dropped, and closes the connection when the link heals. Nothing
// retransmits the data, so a sender that waits for a response would otherwise block until a
// timeout.
func (c *switchConn) markLost() {
	if !c.lost.Swap(true) {
		c.sw.whenHealed(func() { _ = c.Close() })
	}
}

// Write drops b while the outgoing direction is cut. If the connection has lost data and neither
// direction is cut any more, Write closes it and fails.
func (c *switchConn) Write(b []byte) (int, error) {
	forward, back := c.sw.cutDirections(c.from, c.to)
	if forward {
		c.markLost()
		return len(b), nil
	}
	if c.lost.Load() && !back {
		return 0, errors.Join(errDataLost, c.Close())
	}
	return c.Conn.Write(b)
}

// Read drops incoming data while the incoming direction is cut. If the connection has lost data and
// neither direction is cut any more, Read closes it and fails.
func (c *switchConn) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		if err != nil {
			return n, err
		}
		if forward, back := c.sw.cutDirections(c.from, c.to); !back {
			if c.lost.Load() && !forward {
				return 0, errors.Join(errDataLost, c.Close())
			}
			return n, nil
		}
		c.markLost()
	}
}
