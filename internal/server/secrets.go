package server

import (
	"cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security"
)

// Secrets returns the cluster's secret store. On a node without TLS, which has none, it returns an
// errcode.NoSecretStore error.
func (s *Server) Secrets() (*security.Secrets, error) {
	if s.security == nil {
		return nil, errcode.NoSecretStore.Errorf("this server has no secret store")
	}
	return s.security.Secrets(), nil
}

// Secret returns the named secret, for tasks that connect to other systems. It looks in the
// cluster's secret store first, and then for a file with that name in Security.SecretsDirectory.
func (s *Server) Secret(name string) (redact.Value, error) {
	dir := s.Config().SecretsDir
	if s.security != nil {
		value, err := s.security.Secrets().Secret(name)
		if dir == "" || fault.Of(err) != fault.NotFound {
			return value, err
		}
	}
	if dir == "" {
		return redact.Value{}, cmp.Or(
			security.CheckSecretName(name),
			errcode.NoSecretFile.Errorf("secret %q does not exist: this server has no secret store and no directory of secrets", name),
		)
	}
	return secretFromFile(dir, name)
}

var _ redact.Source = (*Server)(nil)
