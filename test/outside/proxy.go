package outside

import (
	"bytes"
	"net"
	"sync"
	"testing"
)

// Proxy passes connections on to a server, and breaks one of them, or all.
type Proxy struct {
	Address, Server string

	mu     sync.Mutex
	plan   Cut
	done   bool // the plan was carried out
	turns  int  // how often the side that speaks has changed, over all connections
	passed int  // bytes in both directions
	down   bool
	open   map[net.Conn]bool
}

// Cut says where a connection breaks: in the middle of the first bytes of a request or an answer, or after a number of bytes. Both count from 1.
type Cut struct {
	Turn, Bytes int
	// After lets the first request with this text reach the server, and loses the answer.
	After    string
	Silently bool // it stays open, and nothing passes
}

// NewProxy listens until the test ends.
func NewProxy(t *testing.T, server string) *Proxy {
	t.Helper()
	l := Listen(t)
	p := &Proxy{Address: l.Addr().String(), Server: server, open: map[net.Conn]bool{}}
	t.Cleanup(func() { p.SetDown(true) })
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			upstream, err := OnlyHere().Dial(t.Context(), "tcp", server)
			if err != nil {
				client.Close()
				continue
			}
			if !p.admit(client) {
				client.Close()
				upstream.Close()
				continue
			}
			c := &proxied{client: client}
			go p.pass(c, client, upstream)
			go p.pass(c, upstream, client)
		}
	}()
	return p
}

func (p *Proxy) admit(client net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.down {
		p.open[client] = true
	}
	return !p.down
}

// SetDown begins or ends an outage, in which connections are closed at once.
func (p *Proxy) SetDown(down bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.down = down; down {
		for client := range p.open {
			client.Close()
		}
		clear(p.open)
	}
}

type proxied struct {
	client, speaker net.Conn
	asked           bool // for what Cut.After names
	broken          bool
}

func (p *Proxy) pass(c *proxied, from, to net.Conn) {
	defer from.Close()
	defer to.Close()
	for buf := make([]byte, 32<<10); ; {
		n, err := from.Read(buf)
		if err != nil {
			return
		}
		n, end := p.decide(c, from, buf[:n])
		if _, err := to.Write(buf[:n]); err != nil || end {
			return
		}
	}
}

// decide returns how many of the bytes pass, and whether the connection is closed then.
func (p *Proxy) decide(c *proxied, from net.Conn, b []byte) (int, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.broken {
		return 0, false
	}
	if p.passed += len(b); c.speaker != from {
		c.speaker = from
		p.turns++
	}
	switch {
	case p.done:
	case c.asked && from != c.client:
		p.done, c.broken = true, true
		return 0, !p.plan.Silently
	case p.turns == p.plan.Turn, p.plan.Bytes > 0 && p.passed >= p.plan.Bytes:
		p.done, c.broken = true, true
		return len(b) / 2, !p.plan.Silently
	case p.plan.After != "" && from == c.client && bytes.Contains(b, []byte(p.plan.After)):
		c.asked = true
	}
	return len(b), false
}

// Next sets a new plan, and returns how many turns and bytes there were under the last.
func (p *Proxy) Next(plan Cut) (turns, bytes int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	turns, bytes = p.turns, p.passed
	p.plan, p.done, p.turns, p.passed = plan, false, 0, 0
	return turns, bytes
}
