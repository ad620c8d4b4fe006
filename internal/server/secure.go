package server

import (
	"context"

	"github.com/rookerydb/rookery/internal/server/security"
)

// Security returns the credentials of the node and its cluster; nil if the node has no TLS address.
func (s *Server) Security() *security.Service { return s.security }

// secure starts what a node with TLS needs. It refuses to serve secured data without authentication by accident.
func (s *Server) secure(ctx context.Context, o Options) (err error) {
	if s.cluster.State().Secured() {
		if err := s.config.CheckPlainIsMeant(); err != nil {
			return err
		}
	}
	if !s.config.Secured() {
		return nil
	}
	s.security, err = security.Open(ctx, security.Options{
		Config: s.config, FS: s.fs, Disk: o.FS, Cluster: s.cluster, Keys: s.keys, Hosts: o.Hosts, Now: s.now, Logger: s.log,
	})
	if err == nil {
		s.follows.Go(func() { s.security.Run(ctx) })
	}
	return err
}
