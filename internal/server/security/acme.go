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
	"github.com/rookerydb/rookery/internal/server/acme"
)

const (
	// After a failed order, the retry delay doubles from orderRetryMin up to orderRetryMax. Let's
	// Encrypt allows five failed validations per hour.
	orderRetryFirst, orderRetryMax = 2 * time.Minute, time.Hour
	// expiredStateRetention is how long the saved ACME state of an expired certificate is kept if
	// no node orders a certificate for its names anymore.
	expiredStateRetention = 30 * 24 * time.Hour
)

// acmeManager manages the public certificates from ACME. Accounts, orders and certificates are
// encrypted records in the cluster state, so every node can serve the certificates, and any node
// with the same settings can resume an order.
type acmeState struct {
	records table[sealedValue]
	leases  table[orderLease] // by acme.Client.StateName

	client      *acme.Client // nil unless ACME is enabled on this node
	transport   *http.Transport
	lastFailure atomic.Pointer[string] // error of this node's last attempt
}

type sealedValue struct{ Sealed []byte }

// orderLease records which node is working on an order. It only avoids duplicate work. Correctness
// relies on the etag condition of each change.
type orderLease struct {
	Node  string // tag of the node
	Until time.Time
}

func (s *Service) openACME() (err error) {
	p, settings := &s.serving.acme, s.o.Config.Certificates.ACME
	p.records.kind, p.leases.kind = "acme", "acme lease"
	if !settings.Enabled {
		return nil
	}
	if p.transport, err = acme.NewTransport(s.o.Config.Outgoing, s.o.Disk, settings.CAPath); err != nil {
		return err
	}
	p.client, err = acme.New(acme.Options{ACME: settings, Transport: p.transport, Now: s.o.Now, Logger: s.o.Logger})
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

// runACME orders and renews the public certificate until ctx is canceled.
func (s *Service) runACME(ctx context.Context) {
	p := &s.serving.acme
	defer p.transport.CloseIdleConnections()
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	var stopListening func()
	var retryAt time.Time
	for backoff := orderRetryFirst; ctx.Err() == nil; {
		if !s.o.Now().Before(retryAt) {
			var err error
			if stopListening == nil {
				stopListening, err = p.client.Listen(ctx, &sealedStore{s: s})
			}
			if err == nil {
				err = s.orderIfDue(ctx)
			}
			if err == nil {
				backoff = orderRetryFirst
				p.lastFailure.Store(nil)
			} else if ctx.Err() == nil {
				retryAt, backoff = s.o.Now().Add(backoff), min(2*backoff, orderRetryMax)
				p.lastFailure.Store(new(err.Error()))
				s.o.Logger.Error("failed to obtain public certificate", "retry", retryAt, "err", err)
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
	p, now, snapshot := &s.serving.acme, s.o.Now(), s.state()
	if _, keyErr := s.cipher(); keyErr != nil || !s.canSign() {
		return nil // the node is still joining
	}
	name, self := p.client.StateName(), s.o.Cluster.Tag()
	saved, err := acme.LoadState(&sealedStore{s: s, snapshot: snapshot}, name)
	current := p.leases.rows(snapshot)[name]
	if err != nil || !saved.Due(now) || current.value.Node != self && now.Before(current.value.Until) {
		return err
	}
	newLease := orderLease{self, now.Add(acme.AttemptTimeout)}
	if s.change(ctx, "", p.leases.put(name, newLease).If(current.etag)) != nil {
		return nil // another node took the lease first, or there is no quorum, which the cluster reports itself
	}
	snapshot = s.state()
	if current = p.leases.rows(snapshot)[name]; current.value.Node != self {
		return nil
	}
	_, err = p.client.Obtain(ctx, &sealedStore{s: s, snapshot: snapshot})
	// if this fails, the lease expires on its own
	_ = s.change(ctx, "", append(s.expiredStateRemovals(name), p.leases.remove(name).If(current.etag))...)
	return errors.Join(err, s.updateServingCerts(ctx))
}

// expiredStateRemovals returns the changes that remove the saved ACME states whose certificates
// expired more than expiredStateRetention ago, other than the state named except.
func (s *Service) expiredStateRemovals(except string) (changes []state.SecurityChange) {
	snapshot, records := s.state(), &s.serving.acme.records
	for name, r := range records.rows(snapshot) {
		if c, _ := s.publicCertificate(snapshot, name); name != except && c.Leaf != nil &&
			s.o.Now().Sub(c.Leaf.NotAfter) > expiredStateRetention {
			changes = append(changes, records.remove(name).If(r.etag))
		}
	}
	return changes
}

// publicCertificates returns the ACME certificates: first the one for this node's settings, and
// then the others, newest first.
func (s *Service) publicCertificates(snapshot *state.State) (list []ServedCertificate, err error) {
	p := &s.serving.acme
	var own []ServedCertificate
	for name := range p.records.rows(snapshot) {
		switch c, failure := s.publicCertificate(snapshot, name); {
		case c.Leaf == nil:
			err = errors.Join(err, failure)
		case p.client != nil && name == p.client.StateName():
			own = append(own, c)
		default:
			list = append(list, c)
		}
	}
	slices.SortFunc(list, func(a, b ServedCertificate) int { return b.Leaf.NotBefore.Compare(a.Leaf.NotBefore) })
	return append(own, list...), err
}

// publicCertificate returns the certificate in the record name, or the zero value if the record has
// none.
func (s *Service) publicCertificate(snapshot *state.State, name string) (ServedCertificate, error) {
	if !strings.HasPrefix(name, acme.StatePrefix) {
		return ServedCertificate{}, nil
	}
	saved, err := acme.LoadState(&sealedStore{s: s, snapshot: snapshot}, name)
	if err != nil {
		return ServedCertificate{}, err
	}
	pair, err := saved.Pair()
	if pair == nil {
		return ServedCertificate{}, err
	}
	return ServedCertificate{Source: FromACME, Leaf: pair.Leaf, RenewAt: saved.RenewAt, tls: pair.TLS()}, nil
}

// sealedStore is an acme.Store that keeps encrypted records in the cluster state. Save only
// overwrites the version of a record that the store has seen, so a node that was paused cannot undo
// the work of the node that took over.
type sealedStore struct {
	s *Service
	// snapshot is the cluster state as of the store's last change. If it is nil, the store is
	// read-only and reads the latest state.
	snapshot *state.State
}

func (st *sealedStore) Load(name string) ([]byte, error) {
	snapshot := st.snapshot
	if snapshot == nil {
		snapshot = st.s.state()
	}
	r, ok := st.s.serving.acme.records.rows(snapshot)[name]
	if !ok {
		return nil, nil
	}
	return st.s.unseal("acme "+name, r.value.Sealed)
}

func (st *sealedStore) Save(ctx context.Context, name string, data []byte) error {
	records := &st.s.serving.acme.records
	sealed, err := st.s.seal("acme "+name, data)
	if err != nil {
		return err
	}
	seen := records.rows(st.snapshot)
	if err := st.s.change(ctx, "", records.put(name, sealedValue{sealed}).If(seen[name].etag)); err != nil {
		return err
	}
	snapshot := st.s.state()
	if !slices.Equal(records.rows(snapshot)[name].value.Sealed, sealed) {
		return &state.SecurityConflictError{Of: records.kind, Name: name}
	}
	st.snapshot = snapshot
	return nil
}
