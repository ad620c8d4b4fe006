package security

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/sso"
)

const (
	providerRecordName = "provider"
	providerLabel      = "identity provider"
)

// SSO stores the configuration of single sign-on, and authenticates its callers (sso_callers.go).
type SSO struct {
	service  *Service
	configs  table[sealedConfig] // at most one, under providerRecordName
	mappings table[sso.Mapping]  // by sso.Mapping.Key
	signOuts table[signOuts]     // by subject
	current  atomic.Pointer[currentProvider]
}

type sealedConfig struct{ Sealed []byte }

// currentProvider is the provider for one version of the configuration.
type currentProvider struct {
	*sso.Provider
	etag uint64
}

var errNoProvider = fault.Errorf(fault.NotFound, "single sign-on is not configured: see rookery sso configure")

// SSO returns the single sign-on of the cluster.
func (s *Service) SSO() *SSO { return &s.sso }

func (s *SSO) init(service *Service) {
	s.service = service
	s.configs.kind, s.mappings.kind, s.signOuts.kind = providerLabel, "claim mapping", "single sign-out"
}

// provider returns errNoProvider if there is none.
func (s *SSO) provider() (*currentProvider, error) {
	record, ok := s.configs.rows(s.service.state())[providerRecordName]
	if !ok {
		return nil, errNoProvider
	}
	last := s.current.Load()
	if last != nil && last.etag == record.etag {
		return last, nil
	}
	var config sso.Config
	text, err := s.service.unseal(providerLabel, record.value.Sealed)
	if err := cmp.Or(err, json.Unmarshal(text, &config)); err != nil {
		return nil, err
	}
	next := s.newProvider(config)
	if last != nil {
		next.InheritKeys(last.Provider)
	}
	s.current.CompareAndSwap(last, &currentProvider{next, record.etag})
	return s.provider()
}

func (s *SSO) newProvider(config sso.Config) *sso.Provider {
	transport := s.service.opts.Config.EgressPolicy.Transport(config.TLS())
	transport.DisableKeepAlives = true // Requests are rare, and nothing has to close a replaced provider.
	return sso.NewProvider(config, transport, s.service.opts.Now)
}

// refreshKeys fetches the provider's keys when the configuration changes, and periodically, until ctx ends.
func (s *SSO) refreshKeys(ctx context.Context) {
	var last *currentProvider
	var refreshedAt time.Time
	for retry.Sleep(ctx, recheckInterval) == nil {
		p, err := s.provider()
		if err != nil || p == last && time.Since(refreshedAt) < sso.RefreshInterval {
			continue
		}
		last, refreshedAt = p, time.Now()
		if err := p.Refresh(ctx); err != nil && ctx.Err() == nil {
			s.service.opts.Logger.Warn("failed to fetch the keys of the identity provider", "err", err)
		}
	}
}

// Config returns the configuration without its secret, or an error of kind fault.NotFound.
func (s *SSO) Config() (sso.Config, error) {
	p, err := s.provider()
	if err != nil {
		return sso.Config{}, err
	}
	config := p.Config
	config.ClientSecret = ""
	return config, nil
}

// Configure replaces the configuration, if this node can fetch the provider's keys. That ends all sessions.
func (s *SSO) Configure(ctx context.Context, config sso.Config) error {
	if err := config.Validate(); err != nil {
		return err
	}
	if err := s.newProvider(config).Refresh(ctx); err != nil {
		return fault.Errorf(fault.Invalid, "nothing was changed: %v", err)
	}
	if err := s.service.opts.Cluster.RequireVersion(ctx, "single sign-on", state.WritePathVersion); err != nil {
		return err
	}
	sealed, err := s.service.seal(providerLabel, state.MustMarshal(config))
	if err != nil {
		return err
	}
	return s.service.applyChanges(ctx, "", s.configs.put(providerRecordName, sealedConfig{sealed}))
}

// Disable removes the configuration, and keeps the mappings.
func (s *SSO) Disable(ctx context.Context) error {
	return s.service.applyChanges(ctx, "", s.configs.remove(providerRecordName))
}

// Mappings returns all mappings, sorted by claim and value.
func (s *SSO) Mappings() (list []sso.Mapping) {
	for _, r := range s.mappings.rows(s.service.state()) {
		list = append(list, r.value)
	}
	slices.SortFunc(list, func(a, b sso.Mapping) int {
		return cmp.Or(cmp.Compare(a.Claim, b.Claim), cmp.Compare(a.Value, b.Value))
	})
	return list
}

// PutMapping creates or replaces the mapping for the claim and the value of m.
func (s *SSO) PutMapping(ctx context.Context, caller access.Caller, m sso.Mapping) error {
	if err := cmp.Or(m.Validate(), checkMayMap(caller, m.Grant), s.service.catchUp(ctx)); err != nil {
		return err
	}
	rows := s.mappings.rows(s.service.state())
	old, exists := rows[m.Key()]
	if !exists && len(rows) >= sso.MappingsMax {
		return fault.Errorf(fault.TooLarge, "a cluster can have at most %d mappings: map groups instead of people", sso.MappingsMax)
	}
	if err := checkMayMap(caller, old.value.Grant); err != nil {
		return err
	}
	return s.service.applyChanges(ctx, "", s.mappings.put(m.Key(), m).IfEtag(old.etag))
}

// DeleteMapping deletes the mapping for the claim and the value of m.
func (s *SSO) DeleteMapping(ctx context.Context, caller access.Caller, m sso.Mapping) error {
	if err := s.service.catchUp(ctx); err != nil {
		return err
	}
	old, exists := s.mappings.rows(s.service.state())[m.Key()]
	if !exists {
		return fault.Errorf(fault.NotFound, "there is no mapping for the value %.100q of the claim %.100q", m.Value, m.Claim)
	}
	if err := checkMayMap(caller, old.value.Grant); err != nil {
		return err
	}
	return s.service.applyChanges(ctx, "", s.mappings.remove(m.Key()).IfEtag(old.etag))
}

func checkMayMap(caller access.Caller, g access.Grant) error {
	if caller.MayManage(g) {
		return nil
	}
	return errcode.NotPermitted.Errorf("%q may not manage a mapping to the clearance %s", caller.Name, g.Clearance)
}
