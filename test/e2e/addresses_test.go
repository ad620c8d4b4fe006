package e2e_test

import (
	"encoding/json"
	"net"
	"strings"
	"testing"
)

// All nodes restart with new addresses at the same time, so no node knows where the others are.
// Before a node is killed, the test reads the address at which other nodes reach it (NodeAddress),
// and it then occupies that address.
//
// In the first round, B and C get A's new address from --join, which is enough for them to find
// each other too. In the second round, an operator reports the new addresses with "cluster move".
func TestCluster_MovesToNewAddresses(t *testing.T) {
	c := startCluster(t, 3)
	for _, useJoin := range []bool{true, false} {
		for _, s := range c.servers {
			var out string
			if err := json.Unmarshal(s.mustRequest(t, "GET", "/info/tcp", "").field(t, "NodeAddress"), &out); err != nil {
				t.Fatal(err)
			}
			s.Kill()
			occupyAddress(t, out)
		}
		var extraArgs []string
		for i := range c.servers {
			c.servers[i] = startServer(t, c.dirs[i], extraArgs...)
			if useJoin {
				extraArgs = []string{"--join", c.servers[0].URL}
			}
		}
		if !useJoin {
			if code, out := runBinary(t, "cluster", "move", c.servers[0].URL, "B", c.servers[1].URL); code != 0 || !strings.Contains(out, "node B moved") {
				t.Fatalf("cluster move: exit code %d, want 0: %s", code, out)
			}
			if code, out := runBinary(t, "cluster", "move", c.servers[1].URL, "C", c.servers[2].URL); code != 0 {
				t.Fatalf("cluster move: exit code %d, want 0: %s", code, out)
			}
		}
		c.waitUntil("all nodes know the new addresses", func(s *server) bool {
			nodes := string(s.mustRequest(t, "GET", "/cluster/topology", "").field(t, "Topology", "AllNodes"))
			for i := range c.servers {
				if !strings.Contains(nodes, c.servers[i].URL) {
					return false
				}
			}
			return true
		})
		c.servers[2].mustRequest(t, "PUT", "/databases/Kills/docs?id=docs/1", `{"V":1,"@metadata":{"@collection":"Kills"}}`)
		c.awaitConvergence()
	}
}

// occupyAddress listens on the former address of a node, so that the restarted node cannot get the
// same port again. It closes every connection, as an unrelated process might.
func occupyAddress(t *testing.T, address string) {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_ = conn.Close()
		}
	}()
}
