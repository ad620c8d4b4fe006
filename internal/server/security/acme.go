package security

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/security/acme"
)

const (
	// After a failed order, the retry delay doubles from orderRetryMin up to orderRetryMax. Let's
	// Encrypt allows five failed validations per hour.
	orderRetryMin, orderRetryMax = 2 * time.Minute, time.Hour
	// expiredStateRetention is how long the saved ACME state of an expired certificate is kept if
	// no node orders a certificate for its names anymore.
	expiredStateRetention = 30 * 24 * time.Hour
)

// acmeManager manages the public certificates, which a public CA such as Let's Encrypt issues
// through the ACME protocol (RFC 8555). An order is a request for such a certificate, and takes
// several steps. The saved ACME state is the record that acme.LoadState reads, with the certificate
// for one set of host names.
//
// Accounts, orders and certificates are encrypted records in the cluster state, so every node can
// serve the certificates, and any node with the same settings can resume an order.
type acmeManager struct {
	records table[sealedValue]
	leases  table[orderLease] // by acme.Client.StateName

	client      *acme.Client // nil unless ACME is enabled on this node
	transport   *http.Transport
	lastFailure atomic.Pointer[string] // error of this node's last attempt
}

type sealedValue struct{ Sealed []byte }

// orderLease records which node is working on an order. The lease only avoids duplicate work: if
// two nodes order at once, the etag condition in sealedStore.Save keeps them from overwriting each
// other's records.
type orderLease struct {
	Node  string // tag of the node
	Until time.Time
}

func (s *Service) openACME() (err error) {
	manager, settings := &s.serving.acme, s.opts.Config.Certificates.ACME
	manager.records.kind, manager.leases.kind = "acme", "acme lease"
	if !settings.Enabled {
		return nil
	}
	if manager.transport, err = acme.NewTransport(s.opts.Config.EgressPolicy, s.opts.HostFS, settings.CAPath); err != nil {
		return err
	}
	manager.client, err = acme.New(acme.Options{ACME: settings, Transport: manager.transport, Now: s.opts.Now, Logger: s.opts.Logger})
	return err
}

// OrderFailure returns the error of this node's last attempt to obtain a public certificate, or ""
// if that attempt did not fail.
func (s *Service) OrderFailure() string {
	if text := s.serving.acme.lastFailure.Load(); text != nil {
		return *text
	}
	return ""
}

// runACME orders and renews the public certificate until ctx is canceled. If the settings give an
// address for HTTP-01 challenges, it also answers them there.
func (s *Service) runACME(ctx context.Context) {
	manager := &s.serving.acme
	defer manager.transport.CloseIdleConnections()
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	var stopListening func()
	var retryAt time.Time
	for backoff := orderRetryMin; ctx.Err() == nil; {
		if !s.opts.Now().Before(retryAt) {
			var err error
			if stopListening == nil {
				stopListening, err = manager.client.Listen(ctx, &sealedStore{service: s})
			}
			if err == nil {
				err = s.orderIfDue(ctx)
			}
			if err == nil {
				backoff = orderRetryMin
				manager.lastFailure.Store(nil)
			} else if ctx.Err() == nil {
				retryAt, backoff = s.opts.Now().Add(backoff), min(2*backoff, orderRetryMax)
				manager.lastFailure.Store(new(err.Error()))
				s.opts.Logger.Error("failed to obtain public certificate", "retry", retryAt, "err", err)
			}
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
		}
	}
	if stopListening != nil {
		stopListening()
	}
}

// orderIfDue takes the lease and calls acme.Client.Obtain if the certificate is due to be ordered
// or renewed, unless another node holds the lease.
func (s *Service) orderIfDue(ctx context.Context) error {
	manager, now, snapshot := &s.serving.acme, s.opts.Now(), s.state()
	if _, keyErr := s.newAEAD(); keyErr != nil || !s.canSign() {
		return nil // the node is still joining
	}
	name, self := manager.client.StateName(), s.opts.Cluster.Tag()
	saved, err := acme.LoadState(&sealedStore{service: s, snapshot: snapshot}, name)
	lease := manager.leases.rows(snapshot)[name]
	if err != nil || !saved.IsDue(now) || lease.value.Node != self && now.Before(lease.value.Until) {
		return err
	}
	newLease := orderLease{self, now.Add(acme.AttemptTimeout)}
	if s.applyChanges(ctx, "", manager.leases.put(name, newLease).IfEtag(lease.etag)) != nil {
		return nil // another node took the lease first, or there is no quorum, which the cluster reports itself
	}
	snapshot = s.state()
	if lease = manager.leases.rows(snapshot)[name]; lease.value.Node != self {
		return nil
	}
	_, err = manager.client.Obtain(ctx, &sealedStore{service: s, snapshot: snapshot})
	// if this fails, the lease expires on its own
	_ = s.applyChanges(ctx, "", append(s.expiredStateRemovals(name), manager.leases.remove(name).IfEtag(lease.etag))...)
	return errors.Join(err, s.updateServingCerts(ctx))
}

// expiredStateRemovals returns the changes that remove the saved ACME states whose certificates
// expired more than expiredStateRetention ago. The state with the given name is kept.
func (s *Service) expiredStateRemovals(except string) (changes []state.SecurityChange) {
	snapshot, records := s.state(), &s.serving.acme.records
	for name, r := range records.rows(snapshot) {
		if c, _ := s.publicCertificate(snapshot, name); name != except && c.Leaf != nil &&
			s.opts.Now().Sub(c.Leaf.NotAfter) > expiredStateRetention {
			changes = append(changes, records.remove(name).IfEtag(r.etag))
		}
	}
	return changes
}

// publicCertificates returns the ACME certificates: first the one for this node's settings, and
// then the others, newest first.
func (s *Service) publicCertificates(snapshot *state.State) (list []ServedCertificate, err error) {
	manager := &s.serving.acme
	var own []ServedCertificate
	for name := range manager.records.rows(snapshot) {
		switch c, loadErr := s.publicCertificate(snapshot, name); {
		case c.Leaf == nil:
			err = errors.Join(err, loadErr)
		case manager.client != nil && name == manager.client.StateName():
			own = append(own, c)
		default:
			list = append(list, c)
		}
	}
	slices.SortFunc(list, func(a, b ServedCertificate) int { return b.Leaf.NotBefore.Compare(a.Leaf.NotBefore) })
	return append(own, list...), err
}

// publicCertificate returns the certificate in the record with the given name, or the zero value if
// the record has none.
func (s *Service) publicCertificate(snapshot *state.State, name string) (ServedCertificate, error) {
	if !strings.HasPrefix(name, acme.StatePrefix) {
		return ServedCertificate{}, nil
	}
	saved, err := acme.LoadState(&sealedStore{service: s, snapshot: snapshot}, name)
	if err != nil {
		return ServedCertificate{}, err
	}
	pair, err := saved.KeyPair()
	if pair == nil {
		return ServedCertificate{}, err
	}
	return ServedCertificate{Source: FromACME, Leaf: pair.Leaf, RenewAt: saved.RenewAt, tls: pair.TLS()}, nil
}

// sealedStore is an acme.Store that keeps encrypted records in the cluster state. Save only
// overwrites the version of a record that the store has seen, so a node that was paused cannot undo
// the work of the node that took over.
type sealedStore struct {
	service *Service
	// snapshot is the cluster state that the store reads. It is set at creation, and advanced by
	// each successful Save. If it is nil, the store is read-only and reads the latest state.
	snapshot *state.State
}

func (store *sealedStore) Load(name string) ([]byte, error) {
	snapshot := store.snapshot
	if snapshot == nil {
		snapshot = store.service.state()
	}
	r, ok := store.service.serving.acme.records.rows(snapshot)[name]
	if !ok {
		return nil, nil
	}
	return store.service.unseal("acme "+name, r.value.Sealed)
}

// Save stores a record, unless it has changed since store.snapshot. It then reads the record back
// before it advances the snapshot, so that the store never adopts a version that another node has
// written in the meantime.
func (store *sealedStore) Save(ctx context.Context, name string, data []byte) error {
	records := &store.service.serving.acme.records
	sealed, err := store.service.seal("acme "+name, data)
	if err != nil {
		return err
	}
	seen := records.rows(store.snapshot)
	if err := store.service.applyChanges(ctx, "", records.put(name, sealedValue{sealed}).IfEtag(seen[name].etag)); err != nil {
		return err
	}
	snapshot := store.service.state()
	if !slices.Equal(records.rows(snapshot)[name].value.Sealed, sealed) {
		return &state.SecurityConflictError{Of: records.kind, Name: name}
	}
	store.snapshot = snapshot
	return nil
}
