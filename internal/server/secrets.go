package server

import (
	"github.com/rookerydb/rookery/internal/base/hidden"
	"github.com/rookerydb/rookery/internal/server/mistake"
	"github.com/rookerydb/rookery/internal/server/security"
)

// Secrets returns the cluster's secret store. A node without TLS has none: mistake.NoSecretStore.
func (s *Server) Secrets() (*security.Secrets, error) {
	if s.security == nil {
		return nil, mistake.NoSecretStore.Errorf("this server has no secret store")
	}
	return s.security.Secrets(), nil
}

// Secret implements hidden.Source for tasks that connect to other systems.
func (s *Server) Secret(name string) (hidden.Value, error) {
	store, err := s.Secrets()
	if err != nil {
		return hidden.Value{}, err
	}
	return store.Secret(name)
}

var _ hidden.Source = (*Server)(nil)
