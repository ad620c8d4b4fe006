package node_test

import (
	"crypto/tls"
	"testing"

	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security/acme/acmetest"
)

// Pebble is the test ACME server of Let's Encrypt, not the storage engine. One node orders a
// wildcard certificate from it, and the nodes that join present that certificate without placing
// orders of their own.
func TestPebble_ANodeThatJoinsGetsThePublicCertificate(t *testing.T) {
	acmeServer := acmetest.Start(t)
	a := nodetest.Start(t, t.TempDir(), acmeServer.Arguments("*.db.test")...)
	for _, n := range a.AddNodes(2) {
		acmetest.Await(t, "the public certificate", func() bool {
			presented, _ := n.Server.Security().ServerCertificate(&tls.ClientHelloInfo{ServerName: "b.db.test"})
			return presented.Leaf.VerifyHostname("b.db.test") == nil
		})
	}
	if acmeServer.Orders() != 1 {
		t.Errorf("the nodes placed %d ACME orders, want 1", acmeServer.Orders())
	}
}
