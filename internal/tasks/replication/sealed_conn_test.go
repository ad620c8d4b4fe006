package replication_test

import (
	"bytes"
	"context"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// recordingNetwork records the traffic on the connections that a node opens.
type tap struct {
	transport.Network
	mu   sync.Mutex
	seen bytes.Buffer
}

func (t *tap) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := t.Network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return &tappedConn{Conn: conn, tap: t}, nil
}

type tappedConn struct {
	net.Conn
	tap *tap
}

func (c *tappedConn) record(b []byte) {
	c.tap.mu.Lock()
	defer c.tap.mu.Unlock()
	c.tap.seen.Write(b)
}

func (c *tappedConn) Write(b []byte) (int, error) {
	c.record(b)
	return c.Conn.Write(b)
}

func (c *tappedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.record(b[:n])
	return n, err
}

func keysOf(first byte) func() *crypt.ExternalKeys {
	return func() *crypt.ExternalKeys { return crypt.NewExternalKeys(&[crypt.KeyBytes]byte{first}, replicaID(100)) }
}

// Replicas of an encrypted database send no data in plaintext, and a replica with a different key
// receives nothing.
func TestSet_EncryptedDatabases(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, a, c := g.t, g.replicas[0], g.replicas[2]
		taps := make([]*tap, len(g.replicas))
		g.tap = func(number int, n transport.Network) transport.Network {
			taps[number] = &tap{Network: n}
			return taps[number]
		}
		c.keys = keysOf(2)
		for _, one := range g.replicas {
			if one != c {
				one.keys = keysOf(1)
			}
			g.stop(one)
			g.start(one)
		}
		a.put(t, "docs/1", `{"name":"clark-kent"}`)
		must(t, a.attach(t, "docs/1", "a", strings.Repeat("superman", 1000)))
		c.put(t, "docs/2", `{"name":"clark-kent"}`)
		time.Sleep(time.Minute) //nolint:forbidigo // virtual time
		if got, want := g.replicas[1].dump(t), a.dump(t); got != want || !strings.Contains(got, "clark-kent") || strings.Contains(got, "docs/2") {
			t.Errorf("want the nodes that share a key to have the same content, with docs/1 but not docs/2; got\n%s\nand\n%s", want, got)
		}
		if got := c.dump(t); strings.Contains(got, "docs/1") {
			t.Errorf("the node with a different key received docs/1:\n%s", got)
		}
		for _, state := range a.set.States() {
			if state.Tag == "C" && (state.Err == nil || !strings.Contains(state.Err.Error(), "different keys")) {
				t.Errorf("error of the link to the node with a different key = %v, want one about different keys", state.Err)
			}
		}
		for _, tap := range taps {
			tap.mu.Lock()
			if s := tap.seen.String(); strings.Contains(s, "clark-kent") || strings.Contains(s, "superman") || strings.Contains(s, "docs/1") {
				t.Error("data was sent in plaintext")
			}
			tap.mu.Unlock()
		}
	})
}
