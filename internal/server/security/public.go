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
	// After a failed order, the retry delay doubles from orderRetryFirst up to orderRetryMax. Let's
	// Encrypt allows five failed validations per hour.
	orderRetryFirst, orderRetryMax = 2 * time.Minute, time.Hour
	// expiredStateRetention is how long the state of an expired certificate is kept if no node
	// orders its names anymore.
	forgetAfter = 30 * 24 * time.Hour
)

// acmeState manages the public certificates from ACME. Accounts, orders and certificates are
// encrypted records in the cluster state, so every node can serve the certificates, and any node
// with the same settings can resume an order.
type public struct {
	records table[sealedValue]
	leases  table[lease] // by acme.Client.StateName

	client    *acme.Client // nil unless ACME is enabled on this node
	transport *http.Transport
	failure   atomic.Pointer[string] // error of this node's last attempt
}

type sealedValue struct{ Sealed []byte }

// orderLease records which node is working on an order. It only avoids duplicate work. Correctness
// relies on the etag condition of each change.
type lease struct {
	Node  string // tag of the node
	Until time.Time
}

func (s *Service) openPublic() (err error) {
	p, settings := &s.serving.public, s.o.Config.Certificates.ACME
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
	if text := s.serving.public.failure.Load(); text != nil {
		return *text
	}
	return ""
}

// runACME orders and renews the public certificate until ctx is canceled.
func (s *Service) runPublic(ctx context.Context) {
	p := &s.serving.public
	defer p.transport.CloseIdleConnections()
	ticker := time.NewTicker(lookEvery)
	defer ticker.Stop()
	var stopListening func()
	var retryAt time.Time
	for pause := orderRetryFirst; ctx.Err() == nil; {
		if !s.o.Now().Before(retryAt) {
			var err error
			if stopListening == nil {
				stopListening, err = p.client.Listen(ctx, &sealedStore{s: s})
			}
			if err == nil {
				err = s.orderIfDue(ctx)
			}
			if err == nil {
				pause = orderRetryFirst
				p.failure.Store(nil)
			} else if ctx.Err() == nil {
				retryAt, pause = s.o.Now().Add(pause), min(2*pause, orderRetryMax)
				p.failure.Store(new(err.Error()))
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

// orderIfDue takes the lease and calls acme.Client.Obtain if the saved state is due, unless another
// node holds the lease.
func (s *Service) orderIfDue(ctx context.Context) error {
	p, now, at := &s.serving.public, s.o.Now(), s.state()
	if _, noKey := s.cipher(); noKey != nil || !s.canSign() {
		return nil // the node is still joining
	}
	name, self := p.client.StateName(), s.o.Cluster.Tag()
	saved, err := acme.LoadState(&sealedStore{s: s, at: at}, name)
	held := p.leases.in(at)[name]
	if err != nil || !saved.Due(now) || held.value.Node != self && now.Before(held.value.Until) {
		return err
	}
	mine := lease{self, now.Add(acme.AttemptTimeout)}
	if s.change(ctx, "", p.leases.put(name, mine).If(held.etag)) != nil {
		return nil // another node took the lease first, or there is no quorum, which the cluster reports itself
	}
	at = s.state()
	if held = p.leases.in(at)[name]; held.value.Node != self {
		return nil
	}
	_, err = p.client.Obtain(ctx, &sealedStore{s: s, at: at})
	// if this fails, the lease expires on its own
	_ = s.change(ctx, "", append(s.forgotten(name), p.leases.remove(name).If(held.etag))...)
	return errors.Join(err, s.updateShown(ctx))
}

// expiredStateRemovals returns the changes that remove the states whose certificates expired long
// ago, other than the state named except.
func (s *Service) forgotten(except string) (changes []state.SecurityChange) {
	at, records := s.state(), &s.serving.public.records
	for name, r := range records.in(at) {
		if c, _ := s.publicCertificate(at, name); name != except && c.Leaf != nil && s.o.Now().Sub(c.Leaf.NotAfter) > forgetAfter {
			changes = append(changes, records.remove(name).If(r.etag))
		}
	}
	return changes
}

// publicCertificates returns the ACME certificates: first the one for this node's settings, and
// then the others, newest first.
func (s *Service) publicCertificates(at *state.State) (list []Served, err error) {
	p := &s.serving.public
	var own []Served
	for name := range p.records.in(at) {
		switch c, failure := s.publicCertificate(at, name); {
		case c.Leaf == nil:
			err = errors.Join(err, failure)
		case p.client != nil && name == p.client.StateName():
			own = append(own, c)
		default:
			list = append(list, c)
		}
	}
	slices.SortFunc(list, func(a, b Served) int { return b.Leaf.NotBefore.Compare(a.Leaf.NotBefore) })
	return append(own, list...), err
}

// publicCertificate returns the certificate in the record name, or the zero value if the record has
// none.
func (s *Service) publicCertificate(at *state.State, name string) (Served, error) {
	if !strings.HasPrefix(name, acme.StatePrefix) {
		return Served{}, nil
	}
	saved, err := acme.LoadState(&sealedStore{s: s, at: at}, name)
	if err != nil {
		return Served{}, err
	}
	pair, err := saved.Pair()
	if pair == nil {
		return Served{}, err
	}
	return Served{Source: FromACME, Leaf: pair.Leaf, RenewAt: saved.RenewAt, tls: pair.TLS()}, nil
}

// sealedStore is an acme.Store that keeps encrypted records in the cluster state. Save only
// overwrites the version of a record that the store has seen, so a node that was paused cannot undo
// the work of the node that took over.
type sealedStore struct {
	s *Service
	// state as of the store's last change; if nil, the store is read-only and reads the latest
	// state
	at *state.State
}

func (st *sealedStore) Load(name string) ([]byte, error) {
	at := st.at
	if at == nil {
		at = st.s.state()
	}
	r, ok := st.s.serving.public.records.in(at)[name]
	if !ok {
		return nil, nil
	}
	return st.s.unseal("acme "+name, r.value.Sealed)
}

func (st *sealedStore) Save(ctx context.Context, name string, data []byte) error {
	records := &st.s.serving.public.records
	sealed, err := st.s.seal("acme "+name, data)
	if err != nil {
		return err
	}
	seen := records.in(st.at)
	if err := st.s.change(ctx, "", records.put(name, sealedValue{sealed}).If(seen[name].etag)); err != nil {
		return err
	}
	at := st.s.state()
	if !slices.Equal(records.in(at)[name].value.Sealed, sealed) {
		return &state.SecurityConflictError{Of: records.kind, Name: name}
	}
	st.at = at
	return nil
}
