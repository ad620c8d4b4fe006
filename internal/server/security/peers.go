package security

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"

	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

// NodeProtocol is the ALPN name of connections between nodes.
const NodeProtocol = "rookery-node/1"

// Peers puts mutual TLS on the connections between nodes. It is there before the Service, which needs the cluster that needs Peers: connections wait for Open.
type Peers struct {
	network transport.Network
	ready   chan struct{} // closed when s is set
	s       *Service
}

// NewPeers returns what connects over network, which is nil for a node that stays alone.
func NewPeers(network transport.Network) *Peers {
	return &Peers{network: network, ready: make(chan struct{})}
}

func (p *Peers) attach(s *Service) {
	p.s = s
	close(p.ready)
}

// Dial implements transport.Network.
func (p *Peers) Dial(ctx context.Context, address string) (net.Conn, error) {
	select {
	case <-p.ready:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	return p.s.dial(ctx, address, NodeProtocol)
}

// Verify implements transport.Guard.
func (p *Peers) Verify(conn net.Conn) error {
	_, err := p.s.verifyNode(chainOf(conn))
	return err
}

// Identify implements transport.Guard.
func (p *Peers) Identify(conn net.Conn, who transport.Identity) error {
	n, err := p.s.verifyNode(chainOf(conn))
	if err == nil && n.Instance != who.Instance {
		return mistake.NotANode.Errorf("node %.4s has the certificate of another node", who.Tag)
	}
	return err
}

// CheckRevoked implements transport.Guard. A node that this one has never heard of passes: it may have joined while this one was away.
func (p *Peers) CheckRevoked(conn net.Conn) error {
	n, _ := cert.NodeOf(chainOf(conn)[0]) // Identify has passed
	now := p.s.state()
	if r, known := p.s.admissions.in(now)[admissionName(n)]; known {
		if _, isMember := now.NodeByID(r.value.RaftID); !isMember {
			return mistake.NodeRemoved.Errorf("the certificate belongs to node %s, which is no longer a member", n.Instance)
		}
	}
	return nil
}

// dial shows the node's certificate to whoever is at an address. The caller verifies theirs before it sends anything.
func (s *Service) dial(ctx context.Context, address, protocol string) (net.Conn, error) {
	raw, err := s.o.Peers.network.Dial(ctx, address)
	if err != nil {
		return nil, mistake.OfDial(address, err)
	}
	conn := tls.Client(raw, &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{protocol}, InsecureSkipVerify: true, DynamicRecordSizingDisabled: true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return s.node.Load().TLS(), nil },
	})
	if err = conn.HandshakeContext(ctx); err != nil {
		err = mistake.OfDial(address, err)
	} else if conn.ConnectionState().NegotiatedProtocol != protocol {
		err = mistake.NotAMember.Errorf("%s is not a node, or a proxy ends its TLS connections", address)
	}
	if err != nil {
		_ = raw.Close() // the reason is in err
		return nil, err
	}
	return nodeConn{conn}, nil
}

// NodeListener returns the connections of l, which yields *tls.Conn, as the cluster is to get them.
func NodeListener(l net.Listener) net.Listener { return nodeListener{l} }

type nodeListener struct{ net.Listener }

func (l nodeListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return nodeConn{conn.(*tls.Conn)}, nil
}

// nodeConn closes without a last TLS record, which would wait for a frozen peer. The protocols on it notice when a message is cut off.
type nodeConn struct{ *tls.Conn }

func (c nodeConn) Close() error { return c.NetConn().Close() }

func chainOf(conn net.Conn) []*x509.Certificate {
	if secured, ok := conn.(nodeConn); ok {
		return secured.ConnectionState().PeerCertificates
	}
	return nil
}
