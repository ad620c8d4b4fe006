package transport

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
)

// Switch connects nodes of one process by TCP, and can cut their links: for demonstrations of what happens then. Its zero value has no cuts.
type Switch struct {
	mu     sync.Mutex // guards what follows
	names  map[string]string
	cuts   map[[2]string]bool // from, to
	atHeal []func()
}

// From returns the network of the node called name.
func (s *Switch) From(name string) Network { return &switched{s: s, name: name} }

// Name says which node listens at an address.
func (s *Switch) Name(address, name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names == nil {
		s.names = map[string]string{}
	}
	s.names[address] = name
}

// Cut cuts the link between two nodes, in both directions. What is sent is lost, and nobody is told.
func (s *Switch) Cut(a, b string) {
	s.CutOneWay(a, b)
	s.CutOneWay(b, a)
}

// CutOneWay loses what one node sends to another. The way back works on connections that are open; new ones need both directions.
func (s *Switch) CutOneWay(from, to string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cuts == nil {
		s.cuts = map[[2]string]bool{}
	}
	s.cuts[[2]string{from, to}] = true
}

// Heal ends all cuts. Connections that lost something meanwhile break.
func (s *Switch) Heal() {
	s.mu.Lock()
	waiting := s.atHeal
	s.cuts, s.atHeal = nil, nil
	s.mu.Unlock()
	for _, f := range waiting {
		f()
	}
}

// whenHealed calls f when there are no cuts, which may be now.
func (s *Switch) whenHealed(f func()) {
	s.mu.Lock()
	cut := s.cuts != nil
	if cut {
		s.atHeal = append(s.atHeal, f)
	}
	s.mu.Unlock()
	if !cut {
		f()
	}
}

// cutsOf tells which directions between two nodes are cut.
func (s *Switch) cutsOf(from, to string) (there, back bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cuts[[2]string{from, to}], s.cuts[[2]string{to, from}]
}

type switched struct {
	TCP
	s    *Switch
	name string
}

// Dial implements Network.
func (n *switched) Dial(ctx context.Context, address string) (net.Conn, error) {
	n.s.mu.Lock()
	to := n.s.names[address]
	n.s.mu.Unlock()
	if there, back := n.s.cutsOf(n.name, to); there || back {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	conn, err := n.TCP.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return &cuttable{Conn: conn, of: n.s, from: n.name, to: to}, nil
}

// cuttable is a connection over a link that may be cut.
type cuttable struct {
	net.Conn
	of       *Switch
	from, to string
	lost     atomic.Bool
}

var errLost = errors.New("the connection has lost something while its link was cut")

// lose notes that data was dropped. Nothing retransmits it, so a sender that waits for its answer would only go on after a timeout.
func (c *cuttable) lose() {
	if !c.lost.Swap(true) {
		c.of.whenHealed(func() { _ = c.Close() })
	}
}

// Write implements net.Conn.
func (c *cuttable) Write(b []byte) (int, error) {
	there, back := c.of.cutsOf(c.from, c.to)
	if there {
		c.lose()
		return len(b), nil
	}
	if c.lost.Load() && !back {
		return 0, errors.Join(errLost, c.Close())
	}
	return c.Conn.Write(b)
}

// Read implements net.Conn.
func (c *cuttable) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		if err != nil {
			return n, err
		}
		if there, back := c.of.cutsOf(c.from, c.to); !back {
			if c.lost.Load() && !there {
				return 0, errors.Join(errLost, c.Close())
			}
			return n, nil
		}
		c.lose()
	}
}
