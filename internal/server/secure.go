package server

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/security"
)

// Security returns the service that holds the credentials of the node and its cluster, or nil if
// the node has no TLS address.
func (s *Server) Security() *security.Service { return s.security }

// clusterNetwork returns the network over which the cluster reaches other nodes. On a secured node,
// the network uses mutual TLS and comes with an authenticator. If the node is not secured, or
// plainNetwork is nil, clusterNetwork returns plainNetwork and no authenticator.
func (s *Server) clusterNetwork(plainNetwork transport.Network, peers *security.Peers) (transport.Network, transport.Authenticator) {
	if plainNetwork == nil || !s.config.Secured() {
		return plainNetwork, nil
	}
	return peers, peers
}

// openSecurity opens the security service on a node with TLS, and starts its loops. If the cluster
// has ever been secured, openSecurity fails in two cases: the settings would accidentally serve its
// data without authentication, or this node has no TLS although the nodes of the cluster
// authenticate each other with certificates.
func (s *Server) openSecurity(ctx context.Context, o Options, peers *security.Peers) (err error) {
	if s.cluster.State().Secured() {
		if err := s.config.CheckPlainHTTPAllowed(); err != nil {
			return err
		}
		if !s.config.Secured() && !s.cluster.IsSingleNode() && security.HasAuthority(s.cluster.State()) {
			return errors.New("this node belongs to a secured cluster, and needs an https address: start it with --secure")
		}
	}
	if !s.config.Secured() {
		return nil
	}
	s.security, err = security.Open(ctx, security.Options{
		Config: s.config, FS: keyFS(s.config, s.fs), HostFS: keyFS(s.config, o.FS),
		Cluster: s.cluster, Peers: peers, Keys: s.keys, Hosts: o.Hosts, Now: s.now, Logger: s.log,
	})
	if err == nil {
		s.loops.Go(func() { s.security.Run(ctx) })
		s.loops.Go(func() { s.security.RunKeyUsePublisher(ctx) })
	}
	return err
}
