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
type recordingNetwork struct {
	transport.Network
	mu      sync.Mutex
	traffic bytes.Buffer
}

func (n *recordingNetwork) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := n.Network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return &recordingConn{Conn: conn, network: n}, nil
}

type recordingConn struct {
	net.Conn
	network *recordingNetwork
}

func (c *recordingConn) record(b []byte) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	c.network.traffic.Write(b)
}

func (c *recordingConn) Write(b []byte) (int, error) {
	c.record(b)
	return c.Conn.Write(b)
}

func (c *recordingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.record(b[:n])
	return n, err
}

// newKeySource returns a value for testReplica.keys. The keys are derived from a database key that
// consists of firstKeyByte followed by zeros.
func newKeySource(firstKeyByte byte) func() *crypt.ExternalKeys {
	return func() *crypt.ExternalKeys {
		return crypt.NewExternalKeys(&[crypt.KeyBytes]byte{firstKeyByte}, replicaID(100))
	}
}

// Replicas of an encrypted database send no data in plaintext, and a replica with a different key
// receives nothing.
func TestSet_EncryptsTrafficAndRejectsOtherKeys(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, a, c := g.t, g.replicas[0], g.replicas[2]
		recorders := make([]*recordingNetwork, len(g.replicas))
		g.wrapNetwork = func(number int, n transport.Network) transport.Network {
			recorders[number] = &recordingNetwork{Network: n}
			return recorders[number]
		}
		c.keys = newKeySource(2)
		for _, replica := range g.replicas {
			if replica != c {
				replica.keys = newKeySource(1)
			}
			g.stop(replica)
			g.start(replica)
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
		for _, recorder := range recorders {
			recorder.mu.Lock()
			if s := recorder.traffic.String(); strings.Contains(s, "clark-kent") || strings.Contains(s, "superman") || strings.Contains(s, "docs/1") {
				t.Error("data was sent in plaintext")
			}
			recorder.mu.Unlock()
		}
	})
}
