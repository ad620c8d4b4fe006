package server

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"net"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
)

const (
	// workerPortService tells another node the WorkerPort of this one. The cluster's state has no node's certificate.
	workerPortService = "worker-port"
	workerPortKind    = 1
	// workerPortTimeout is how long a worker waits for that, before it is sent to the node that it has asked.
	workerPortTimeout = 2 * time.Second
)

// WorkerPort says where the TCP workers of subscriptions connect to a node.
type WorkerPort struct {
	NodeTag, ServerID string
	Address           string // a host with a port; empty: nowhere
	// Certificate is the DER form of the one that a client is shown that names no host in its handshake, as those of Node.js do. Nil without TLS.
	Certificate []byte
}

// OwnWorkerPort returns the port of this node. local is the address at which a client has reached it, or nil: a certificate may be for one IP address only.
func (s *Server) OwnWorkerPort(local net.Addr) WorkerPort {
	p := WorkerPort{NodeTag: s.NodeTag(), ServerID: s.cluster.NodeID(), Address: s.cluster.NodeAddress()}
	if s.security == nil || p.Address == "" {
		return p
	}
	hello := &tls.ClientHelloInfo{}
	if local != nil {
		hello.Conn = arrivingAt{local: local}
	}
	shown, _ := s.WorkerCertificate(hello) // it never fails
	p.Certificate = shown.Certificate[0]
	return p
}

// arrivingAt stands for a connection in a handshake that is only imagined. The choice of a certificate asks for nothing but its local address.
type arrivingAt struct {
	net.Conn
	local net.Addr
}

func (c arrivingAt) LocalAddr() net.Addr { return c.local }

// WorkerCertificate chooses the certificate on the port for workers. If that is not the https port, a client that names no host has come by the address that it was told.
// The node must be secured.
func (s *Server) WorkerCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	var host string
	if !s.config.SharesTLSPort() {
		host, _, _ = net.SplitHostPort(s.cluster.NodeAddress())
	}
	return s.security.CertificateFor(hello, host), nil
}

// WorkerPortOf returns the port of the node with a tag. If there is no such node, or a secured one does not respond, it is OwnWorkerPort(local): there a worker is told why.
func (s *Server) WorkerPortOf(ctx context.Context, tag string, local net.Addr) WorkerPort {
	node, ok := s.cluster.State().Node(tag)
	switch {
	case !ok || node.Address == "" || tag == s.NodeTag():
	case s.security == nil:
		return WorkerPort{NodeTag: tag, ServerID: node.Instance, Address: node.Address}
	default:
		p, err := s.askWorkerPort(ctx, tag)
		if err == nil {
			return p
		}
		s.log.Debug("the owner of a subscription does not respond", "node", tag, "err", err)
	}
	return s.OwnWorkerPort(local)
}

func (s *Server) askWorkerPort(ctx context.Context, tag string) (p WorkerPort, err error) {
	ctx, cancel := context.WithTimeout(ctx, workerPortTimeout)
	defer cancel()
	conn, err := s.cluster.Dial(ctx, tag, workerPortService)
	if err != nil {
		return p, err
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := conn.Send(workerPortKind, nil); err != nil {
		return p, err
	}
	_, text, err := conn.Receive()
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	return p, err
}

// sendWorkerPort answers askWorkerPort. Nodes connect to the same address as workers.
func (s *Server) sendWorkerPort(_ context.Context, conn *transport.Conn) {
	if _, _, err := conn.Receive(); err != nil {
		return
	}
	if text, err := json.Marshal(s.OwnWorkerPort(conn.LocalAddr())); err == nil && conn.Send(workerPortKind, text) == nil {
		_, _, _ = conn.Receive() // the other side closes when it has read all
	}
}

// SubscriptionOwner returns the tag of the node that is to serve a subscription; empty if none can, or there is no such subscription. It needs no replica on this node.
// The error is a *state.DatabaseMissingError.
func (s *Server) SubscriptionOwner(ctx context.Context, database, name string) (string, error) {
	for asked := false; ; asked = true {
		now := s.cluster.State()
		d, err := now.Find(database)
		if err == nil {
			if def, ok := d.Subscription(name); ok {
				return now.TaskOwner(d, d.Task(def.Task())).Tag, nil
			}
		}
		if asked {
			return "", err
		}
		bounded, cancel := context.WithTimeout(ctx, workerPortTimeout)
		_ = s.cluster.Barrier(bounded) // it may have been created on another node a moment ago; without a leader, what this node knows has to do
		cancel()
	}
}
