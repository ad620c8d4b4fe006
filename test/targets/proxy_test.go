package targets_test

import (
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// proxy passes connections on to a server, and breaks one of them.
type proxy struct {
	address, server string

	mu     sync.Mutex
	plan   cut
	done   bool // the plan was carried out
	turns  int  // how often the side that speaks has changed, over all connections
	passed int  // bytes in both directions
}

// cut says where a connection breaks: in the middle of the first bytes of a request or an answer, or after a number of bytes. Both count from 1.
type cut struct {
	turn, bytes int
	silently    bool // it stays open, and nothing passes
}

func newProxy(t *testing.T, server string) *proxy {
	t.Helper()
	l := listen(t)
	p := &proxy{address: l.Addr().String(), server: server}
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			upstream, err := onlyHere().Dial(t.Context(), "tcp", server)
			if err != nil {
				client.Close()
				continue
			}
			c := &proxied{}
			go p.pass(c, client, upstream)
			go p.pass(c, upstream, client)
		}
	}()
	return p
}

type proxied struct {
	speaker net.Conn
	broken  bool
}

func (p *proxy) pass(c *proxied, from, to net.Conn) {
	defer from.Close()
	defer to.Close()
	for buf := make([]byte, 32<<10); ; {
		n, err := from.Read(buf)
		if err != nil {
			return
		}
		n, end := p.decide(c, from, n)
		if _, err := to.Write(buf[:n]); err != nil || end {
			return
		}
	}
}

// decide returns how many of n bytes pass, and whether the connection is closed then.
func (p *proxy) decide(c *proxied, from net.Conn, n int) (int, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.broken {
		return 0, false
	}
	if p.passed += n; c.speaker != from {
		c.speaker = from
		p.turns++
	}
	if p.done || p.turns != p.plan.turn && (p.plan.bytes == 0 || p.passed < p.plan.bytes) {
		return n, false
	}
	p.done, c.broken = true, true
	return n / 2, !p.plan.silently
}

// next sets a new plan, and returns how many turns and bytes there were under the last.
func (p *proxy) next(plan cut) (turns, bytes int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	turns, bytes = p.turns, p.passed
	p.plan, p.done, p.turns, p.passed = plan, false, 0, 0
	return turns, bytes
}

// before returns d as it is reached through the proxy.
func (p *proxy) before(d target.Destination) target.Destination {
	switch {
	case d.S3 != nil:
		d.S3 = new(*d.S3)
		d.S3.CustomServerURL = "http://" + p.address
	case d.Azure != nil:
		d.Azure = new(*d.Azure)
		d.Azure.CustomServerURL = strings.Replace(d.Azure.CustomServerURL, p.server, p.address, 1)
	default:
		d.SFTP = new(*d.SFTP)
		d.SFTP.Port = portOf(p.address)
	}
	return d
}
