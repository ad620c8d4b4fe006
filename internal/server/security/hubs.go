package security

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

// The certificates of sinks have a table of their own, which Identify never reads. So they open no route, and whoever registers one changes no other right.

// HubAccessKind names that table in the cluster's state.
const HubAccessKind = "hub access"

// Hub names a replication hub for good: a later one with its name has another key.
type Hub struct {
	DatabaseID string
	Key        uint64
}

// HubAccess lets the holder of a certificate connect to one hub.
type HubAccess struct {
	Hub                  Hub
	Name, Thumbprint     string
	Certificate          []byte   // DER
	HubToSink, SinkToHub []string `json:",omitempty"` // paths
}

func (h Hub) recordOf(c *x509.Certificate) string {
	return fmt.Sprintf("%s/%d/%s", h.DatabaseID, h.Key, cert.Fingerprint(c))
}

// HubAccesses returns those of a hub, by name.
func (s *Service) HubAccesses(h Hub) (list []HubAccess) {
	for _, one := range s.sinks.in(s.state()) {
		if one.value.Hub == h {
			list = append(list, one.value)
		}
	}
	slices.SortFunc(list, func(a, b HubAccess) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Thumbprint, b.Thumbprint))
	})
	return list
}

// PutHubAccess registers c for a.Hub, in place of what it was allowed there before. It also removes the accesses of hubs that are gone.
func (s *Service) PutHubAccess(ctx context.Context, requestID string, a HubAccess, c *x509.Certificate) error {
	if err := checkName(a.Name); err != nil {
		return err
	}
	now, record := s.state(), a.Hub.recordOf(c)
	a.Thumbprint, a.Certificate = cert.Thumbprint(c), c.Raw
	put := s.sinks.put(record, a)
	if len(put.Value) > hubAccessBytesMax {
		return &RequestError{fmt.Sprintf("the certificate and the paths take more than %d KiB: use prefixes such as orders/*", hubAccessBytesMax>>10)}
	}
	var changes []state.SecurityChange
	hubs, inDatabase := hubsOf(now), 0
	for name, one := range s.sinks.in(now) {
		switch {
		case !hubs[one.value.Hub]:
			changes = append(changes, s.sinks.remove(name))
		case one.value.Hub.DatabaseID == a.Hub.DatabaseID && name != record:
			inDatabase++
		}
	}
	if inDatabase >= hubAccessesMax {
		return &RequestError{fmt.Sprintf("the hubs of a database take up to %d certificates: revoke unused ones", hubAccessesMax)}
	}
	return s.change(ctx, requestID, append(changes, put)...)
}

func hubsOf(now *state.State) map[Hub]bool {
	hubs := map[Hub]bool{}
	for d := range now.AllDatabases() {
		for _, t := range d.Ongoing {
			if t.Kind == state.HubKind {
				hubs[Hub{d.ID, t.Key}] = true
			}
		}
	}
	return hubs
}

// DeleteHubAccess locks the holder of a certificate out of a hub. An unknown thumbprint is an error: a typo must not look like a revocation.
func (s *Service) DeleteHubAccess(ctx context.Context, requestID string, h Hub, thumbprint string) error {
	for name, one := range s.sinks.in(s.state()) {
		if one.value.Hub == h && strings.EqualFold(one.value.Thumbprint, thumbprint) {
			return s.change(ctx, requestID, s.sinks.remove(name))
		}
	}
	return &RequestError{fmt.Sprintf("no access of the hub has the thumbprint %.64q", thumbprint)}
}

// IdentifySink returns the access of who has presented a chain in a TLS handshake; found is false if the hub has none for it. Errors are *mistake.Error.
func (s *Service) IdentifySink(h Hub, chain []*x509.Certificate) (a HubAccess, found bool, err error) {
	if len(chain) == 0 {
		return a, false, nil
	}
	leaf := chain[0]
	one, found := s.sinks.in(s.state())[h.recordOf(leaf)]
	switch a, now := one.value, s.o.Now(); {
	case !found:
	case now.After(leaf.NotAfter):
		err = mistake.Expired.Errorf("certificate %q (%s) expired at %s", a.Name, a.Thumbprint, leaf.NotAfter.Format(time.RFC3339))
	case now.Before(leaf.NotBefore):
		err = mistake.NotYetValid.Errorf("certificate %q (%s) is not valid before %s", a.Name, a.Thumbprint, leaf.NotBefore.Format(time.RFC3339))
	}
	return one.value, found, err
}

// IssueSink creates a certificate with a new key that is registered nowhere. It signs itself: administrators of a database must not get names of their choice signed
// by the cluster. The cluster's authority comes with it, so that its holder can verify the nodes. A zero lifetime means cert.ClientLifetime.
func (s *Service) IssueSink(name string, lifetime time.Duration) (*cert.Pair, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	now := s.o.Now()
	pair, err := cert.NewSelfSigned(name, now, now.Add(cmp.Or(lifetime, cert.ClientLifetime)))
	if err != nil {
		return nil, err
	}
	pair.Issuers = s.trusted().authorities
	return pair, nil
}
