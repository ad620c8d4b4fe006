package server

import (
	"cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/hidden"
	"github.com/rookerydb/rookery/internal/server/mistake"
	"github.com/rookerydb/rookery/internal/server/security"
)

// Secrets returns the cluster's secret store. On a node without TLS, which has none, it returns a
// mistake.NoSecretStore error.
func (s *Server) Secrets() (*security.Secrets, error) {
	if s.security == nil {
		return nil, mistake.NoSecretStore.Errorf("this server has no secret store")
	}
	return s.security.Secrets(), nil
}

// Secret returns the named secret, for tasks that connect to other systems. It looks in the
// cluster's secret store first, and then in the files of Security.SecretsDirectory.
func (s *Server) Secret(name string) (hidden.Value, error) {
	dir := s.Config().SecretsDir
	if s.security != nil {
		value, err := s.security.Secrets().Secret(name)
		if dir == "" || fault.Of(err) != fault.NotFound {
			return value, err
		}
	}
	if dir == "" {
		return hidden.Value{}, cmp.Or(
			security.CheckSecretName(name),
			mistake.NoSecretFile.Errorf("secret %q does not exist: this server has no secret store and no directory of secrets", name),
		)
	}
	return secretFromFile(dir, name)
}

var _ hidden.Source = (*Server)(nil)
