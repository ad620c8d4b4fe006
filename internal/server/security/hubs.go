package security

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// The certificates of replication sinks have their own table, which Identify never reads. They
// therefore grant access to no route, and registering one cannot change any other permission.

// HubAccessKind is the name of the table of sink certificates in the cluster state.
const HubAccessKind = "hub access"

// Hub permanently identifies a replication hub. Key is the state.OngoingTask.Key of its task, so a
// later hub with the same name has a different Key.
type Hub struct {
	DatabaseID string
	Key        uint64
}

// HubAccess allows the holder of a certificate to connect to one hub.
type HubAccess struct {
	Hub              Hub
	Name, Thumbprint string
	Certificate      []byte // DER
	// the document IDs and ID prefixes ("paths") that are allowed in each direction
	HubToSink, SinkToHub []string `json:",omitempty"`
}

func (h Hub) recordName(c *x509.Certificate) string {
	return fmt.Sprintf("%s/%d/%s", h.DatabaseID, h.Key, cert.Fingerprint(c))
}

// HubAccesses returns the certificates that are registered for a hub, sorted by name.
func (s *Service) HubAccesses(h Hub) (list []HubAccess) {
	for _, r := range s.sinks.rows(s.state()) {
		if r.value.Hub == h {
			list = append(list, r.value)
		}
	}
	slices.SortFunc(list, func(a, b HubAccess) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Thumbprint, b.Thumbprint))
	})
	return list
}

// PutHubAccess registers certificate for hubAccess.Hub, replacing any earlier registration of the
// certificate for that hub. It also removes the registrations for hubs that no longer exist.
func (s *Service) PutHubAccess(ctx context.Context, requestID string, hubAccess HubAccess, certificate *x509.Certificate) error {
	if err := checkName(hubAccess.Name); err != nil {
		return err
	}
	st, recordName := s.state(), hubAccess.Hub.recordName(certificate)
	hubAccess.Thumbprint, hubAccess.Certificate = cert.Thumbprint(certificate), certificate.Raw
	put := s.sinks.put(recordName, hubAccess)
	if len(put.Value) > hubAccessBytesMax {
		return fault.Errorf(fault.Invalid,
			"the certificate and the paths take more than %d KiB: use prefixes such as orders/*",
			hubAccessBytesMax>>10)
	}
	var changes []state.SecurityChange
	hubs, countInDatabase := existingHubs(st), 0
	for name, r := range s.sinks.rows(st) {
		switch {
		case !hubs[r.value.Hub]:
			changes = append(changes, s.sinks.remove(name))
		case r.value.Hub.DatabaseID == hubAccess.Hub.DatabaseID && name != recordName:
			countInDatabase++
		}
	}
	if countInDatabase >= hubAccessesMax {
		return fault.Errorf(fault.Invalid,
			"the hubs of a database can have at most %d certificates: revoke unused ones",
			hubAccessesMax)
	}
	return s.applyChanges(ctx, requestID, append(changes, put)...)
}

func existingHubs(st *state.State) map[Hub]bool {
	hubs := map[Hub]bool{}
	for d := range st.AllDatabases() {
		for _, t := range d.Ongoing {
			if t.Kind == state.HubKind {
				hubs[Hub{d.ID, t.Key}] = true
			}
		}
	}
	return hubs
}

// DeleteHubAccess revokes a certificate's access to a hub. An unknown thumbprint is an error, so
// that a typo does not look like a successful revocation.
func (s *Service) DeleteHubAccess(ctx context.Context, requestID string, h Hub, thumbprint string) error {
	for name, r := range s.sinks.rows(s.state()) {
		if r.value.Hub == h && strings.EqualFold(r.value.Thumbprint, thumbprint) {
			return s.applyChanges(ctx, requestID, s.sinks.remove(name))
		}
	}
	return fault.Errorf(fault.Invalid, "no certificate registered for the hub has the thumbprint %.64q", thumbprint)
}

// IdentifySink returns the registration for hub h of the certificate that a sink presented in a TLS
// handshake. If the certificate is not registered for the hub, found is false. Errors are of type
// *errcode.Error.
func (s *Service) IdentifySink(h Hub, chain []*x509.Certificate) (a HubAccess, found bool, err error) {
	if len(chain) == 0 {
		return a, false, nil
	}
	leaf := chain[0]
	r, found := s.sinks.rows(s.state())[h.recordName(leaf)]
	switch a, now := r.value, s.opts.Now(); {
	case !found:
	case now.After(leaf.NotAfter):
		err = errcode.ClientCertificateExpired.Errorf("certificate %q (%s) expired at %s", a.Name, a.Thumbprint, leaf.NotAfter.Format(time.RFC3339))
	case now.Before(leaf.NotBefore):
		err = errcode.CertificateNotYetValid.Errorf("certificate %q (%s) is not valid before %s", a.Name, a.Thumbprint,
			leaf.NotBefore.Format(time.RFC3339))
	}
	return r.value, found, err
}

// IssueSink creates a certificate with a new key, without registering it. A zero lifetime means
// cert.ClientLifetime.
//
// The certificate is self-signed, because database administrators must not be able to have the
// cluster's CA sign names of their choice. The pair includes the cluster's CAs, so that its holder
// can verify the nodes.
func (s *Service) IssueSink(name string, lifetime time.Duration) (*cert.Pair, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	now := s.opts.Now()
	pair, err := cert.NewSelfSigned(name, now, now.Add(cmp.Or(lifetime, cert.ClientLifetime)))
	if err != nil {
		return nil, err
	}
	pair.Issuers = s.currentTrust().authorities
	return pair, nil
}
