package subscriptions

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/noderpc"
)

const (
	// WorkerPortService is the name of the node-to-node service that returns a node's WorkerPort.
	// It is needed because the cluster's state does not contain the certificates of nodes.
	WorkerPortService = "worker-port"
	// workerPortTimeout is how long this node waits for another node's WorkerPortService on behalf
	// of a worker. After that, it directs the worker to its own port. The timeout also limits how
	// long Owner waits to catch up with the leader.
	workerPortTimeout = 2 * time.Second
)

// WorkerPort describes where the TCP workers of subscriptions connect to a node.
type WorkerPort struct {
	NodeTag, ServerID string
	Address           string // host and port; empty if the node does not listen for workers
	// Certificate is the certificate, in DER form, that the node presents to a client that sends no
	// host name in its handshake, as Node.js clients do. It is nil without TLS.
	Certificate []byte
}

// OwnWorkerPort returns the port of this node. local is the address at which the client has reached
// the node, or nil; it matters because a certificate may be valid for one IP address only.
func (s *Service) OwnWorkerPort(local net.Addr) WorkerPort {
	p := WorkerPort{NodeTag: s.cluster.Tag(), ServerID: s.cluster.NodeID(), Address: s.cluster.NodeAddress()}
	if s.security == nil || p.Address == "" {
		return p
	}
	hello := &tls.ClientHelloInfo{}
	if local != nil {
		hello.Conn = localAddrConn{local: local}
	}
	certificate, _ := s.WorkerCertificate(hello) // never fails
	p.Certificate = certificate.Certificate[0]
	return p
}

// localAddrConn is a stub connection for a simulated TLS handshake. Selecting a certificate needs
// only the local address.
type localAddrConn struct {
	net.Conn
	local net.Addr
}

func (c localAddrConn) LocalAddr() net.Addr { return c.local }

// WorkerCertificate chooses the certificate for a handshake on the port for workers. If workers
// have a dedicated port instead of sharing the https port, a client that sends no host name is
// assumed to have used the node's published address. The node must be secured.
func (s *Service) WorkerCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	var host string
	if !s.config.SharesTLSPort() {
		host, _, _ = net.SplitHostPort(s.cluster.NodeAddress())
	}
	return s.security.CertificateFor(hello, host), nil
}

// FindWorkerPort returns the port of the node with this tag. If there is no such node, or a secured
// node does not respond, it returns OwnWorkerPort(local); the worker learns the reason when it
// connects there.
func (s *Service) FindWorkerPort(ctx context.Context, tag string, local net.Addr) WorkerPort {
	node, ok := s.cluster.State().Node(tag)
	switch {
	case !ok || node.Address == "" || tag == s.cluster.Tag():
	case s.security == nil:
		return WorkerPort{NodeTag: tag, ServerID: node.Instance, Address: node.Address}
	default:
		p, err := s.fetchWorkerPort(ctx, tag)
		if err == nil {
			return p
		}
		s.log.Debug("subscription owner did not respond", "node", tag, "err", err)
	}
	return s.OwnWorkerPort(local)
}

func (s *Service) fetchWorkerPort(ctx context.Context, tag string) (p WorkerPort, err error) {
	ctx, cancel := context.WithTimeout(ctx, workerPortTimeout)
	defer cancel()
	err = noderpc.Call(ctx, s.cluster, noderpc.Endpoint{Tag: tag, Service: WorkerPortService}, nil, &p)
	return p, err
}

// ServeWorkerPort handles a connection to WorkerPortService. Nodes connect to the same address as
// workers, so the local address of conn selects the certificate that a worker would get.
func (s *Service) ServeWorkerPort(conn *transport.Conn) {
	noderpc.Serve(conn, func(struct{}) (WorkerPort, bool) { return s.OwnWorkerPort(conn.LocalAddr()), true })
}

// Owner returns the tag of the node that should serve a subscription. It is empty if no node can,
// or if the subscription does not exist. Owner needs no replica on this node. The error is a
// *state.DatabaseMissingError.
func (s *Service) Owner(ctx context.Context, database, name string) (string, error) {
	for synced := false; ; synced = true {
		st := s.cluster.State()
		d, err := st.Find(database)
		if err == nil {
			if def, ok := d.Subscription(name); ok {
				return st.TaskOwner(d, d.Task(def.Task())).Tag, nil
			}
		}
		if synced {
			return "", err
		}
		timeoutCtx, cancel := context.WithTimeout(ctx, workerPortTimeout)
		// The database or the subscription may have just been created on another node, so catch up
		// and look once more. If there is no leader, the second attempt uses the local state.
		_ = s.cluster.Barrier(timeoutCtx)
		cancel()
	}
}
