package security

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"

	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// NodeProtocol is the ALPN protocol name for connections between nodes.
const NodeProtocol = "rookery-node/1"

// Peers secures the connections between nodes with mutual TLS. It is a transport.Network and a
// transport.Authenticator.
//
// Peers is created before the Service, because the Service needs the cluster, which in turn needs
// Peers. Dial therefore blocks until Open has attached the Service.
type Peers struct {
	network transport.Network
	ready   chan struct{} // closed when service is set
	service *Service
}

// NewPeers returns a Peers that connects over network. The network is nil for a node that never
// connects to others.
func NewPeers(network transport.Network) *Peers {
	return &Peers{network: network, ready: make(chan struct{})}
}

func (p *Peers) attach(s *Service) {
	p.service = s
	close(p.ready)
}

// Dial opens a TLS connection to the node at address. It does not verify the peer; see Verify.
func (p *Peers) Dial(ctx context.Context, address string) (net.Conn, error) {
	select {
	case <-p.ready:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	return p.service.dial(ctx, address, NodeProtocol)
}

// Verify returns an error unless the peer of conn has a valid node certificate of this cluster.
func (p *Peers) Verify(conn net.Conn) error {
	_, err := p.service.verifyNode(peerChain(conn))
	return err
}

// Identify is like Verify, and also checks that the certificate belongs to the node that the peer
// claims to be.
func (p *Peers) Identify(conn net.Conn, peer transport.Identity) error {
	n, err := p.service.verifyNode(peerChain(conn))
	if err == nil && n.Instance != peer.Instance {
		return errcode.NotANode.Errorf("node %.4s has the certificate of another node", peer.Tag)
	}
	return err
}

// CheckRevoked returns an error if the peer's certificate belongs to a node that was removed. An
// unknown node passes, because it may have joined while this node was offline.
func (p *Peers) CheckRevoked(conn net.Conn) error {
	n, _ := cert.NodeIdentity(peerChain(conn)[0]) // Identify has already validated the chain
	st := p.service.state()
	if r, known := p.service.admissions.rows(st)[admissionName(n)]; known {
		if _, isMember := st.NodeByID(r.value.RaftID); !isMember {
			return errcode.NodeRemoved.Errorf("the certificate belongs to node %s, which is no longer a member", n.Instance)
		}
	}
	return nil
}

// dial opens a TLS connection to address and presents the node's certificate. It does not verify
// the peer's certificate; the caller must do that before it sends anything.
func (s *Service) dial(ctx context.Context, address, protocol string) (net.Conn, error) {
	raw, err := s.opts.Peers.network.Dial(ctx, address)
	if err != nil {
		return nil, errcode.FromDialError(address, err)
	}
	conn := tls.Client(raw, &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{protocol}, InsecureSkipVerify: true, DynamicRecordSizingDisabled: true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return s.nodeCert.Load().TLS(), nil },
	})
	if err = conn.HandshakeContext(ctx); err != nil {
		err = errcode.FromDialError(address, err)
	} else if conn.ConnectionState().NegotiatedProtocol != protocol {
		err = errcode.NotAMember.Errorf("%s is not a node, or a proxy ends its TLS connections", address)
	}
	if err != nil {
		_ = raw.Close() // err already has the cause
		return nil, err
	}
	return nodeConn{conn}, nil
}

// NodeListener adapts l, which must return *tls.Conn values, so that its connections can be passed
// to the cluster. It wraps each in a nodeConn, the only type of connection whose certificates Peers
// can verify.
func NodeListener(l net.Listener) net.Listener { return nodeListener{l} }

type nodeListener struct{ net.Listener }

func (l nodeListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return nodeConn{conn.(*tls.Conn)}, nil
}

// nodeConn is a TLS connection that closes without sending a close_notify alert, which could block
// on a frozen peer. The protocols on top of it detect truncated messages themselves.
type nodeConn struct{ *tls.Conn }

func (c nodeConn) Close() error { return c.NetConn().Close() }

// peerChain returns the certificates that the peer of conn has presented, its own first. It returns
// nil if conn is not a nodeConn.
func peerChain(conn net.Conn) []*x509.Certificate {
	if tlsConn, ok := conn.(nodeConn); ok {
		return tlsConn.ConnectionState().PeerCertificates
	}
	return nil
}
