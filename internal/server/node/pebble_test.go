package node_test

import (
	"crypto/tls"
	"testing"

	"github.com/rookerydb/rookery/internal/server/acme/acmetest"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

func TestPebble_ANodeThatJoinsGetsThePublicCertificate(t *testing.T) {
	p := acmetest.Start(t)
	a := nodetest.Start(t, t.TempDir(), p.Arguments("*.db.test")...)
	for _, n := range a.Grow(2) {
		acmetest.Await(t, "the public certificate", func() bool {
			shown, _ := n.Server.Security().ServerCertificate(&tls.ClientHelloInfo{ServerName: "b.db.test"})
			return shown.Leaf.VerifyHostname("b.db.test") == nil
		})
	}
	if p.Orders() != 1 {
		t.Errorf("the nodes placed %d ACME orders, want 1", p.Orders())
	}
}
