package security

import (
	"cmp"
	"context"
	"crypto/x509"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// Registry manages client certificates on behalf of one caller, which cannot create, change or
// delete a certificate with a higher clearance than its own.
type Registry struct {
	service   *Service
	caller    access.Caller
	requestID string
}

// Registry returns the certificate registry for one request of caller. The requestID may be empty.
func (s *Service) Registry(caller access.Caller, requestID string) *Registry {
	return &Registry{s, caller, requestID}
}

// List returns all registered certificates, sorted by name.
func (r *Registry) List() (list []Client) {
	for _, record := range r.service.clients.rows(r.service.state()) {
		list = append(list, record.value)
	}
	slices.SortFunc(list, func(a, b Client) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Thumbprint, b.Thumbprint))
	})
	return list
}

// Issue creates a certificate with a new key, which is returned to the caller and not stored. It
// does not register the certificate. If notAfter is zero, the certificate is valid for
// cert.ClientLifetime.
func (r *Registry) Issue(name string, g access.Grant, notAfter time.Time) (*cert.Pair, error) {
	now := r.service.opts.Now()
	if notAfter = cmp.Or(notAfter, now.Add(cert.ClientLifetime)); notAfter.Before(now) {
		return nil, fault.Errorf(fault.Invalid, "the certificate would have expired at %s", notAfter.Format(time.RFC3339))
	}
	if err := r.validate(name, g); err != nil {
		return nil, err
	}
	ca, err := r.service.signer()
	if err != nil {
		return nil, err
	}
	key, err := cert.NewClientKey()
	if err != nil {
		return nil, err
	}
	return ca.IssueClient(name, key, now, notAfter)
}

// Put registers a certificate with the grant g, replacing any earlier registration. If the
// certificate's issuer is among issuers, renewals of the certificate are accepted too.
func (r *Registry) Put(ctx context.Context, name string, c *x509.Certificate, g access.Grant, issuers ...*x509.Certificate) error {
	fingerprint := cert.Fingerprint(c)
	old := r.service.clients.rows(r.service.state())[fingerprint]
	if err := cmp.Or(r.validate(name, g), r.checkMayManage(old.value.Grant)); err != nil {
		return err
	}
	return r.service.applyChanges(ctx, r.requestID, r.service.clients.put(fingerprint, newClient(name, c, g).withIssuer(c, issuers)).IfEtag(old.etag))
}

// Edit replaces the name and the grant of a certificate.
func (r *Registry) Edit(ctx context.Context, thumbprint, name string, g access.Grant) error {
	fingerprint, old, err := r.find(thumbprint)
	if err := cmp.Or(err, r.validate(name, g)); err != nil {
		return err
	}
	old.value.Name, old.value.Grant = name, g
	return r.service.applyChanges(ctx, r.requestID, r.service.clients.put(fingerprint, old.value).IfEtag(old.etag))
}

// Delete revokes a certificate. An unknown thumbprint is an error, so that a typo does not look
// like a successful revocation.
func (r *Registry) Delete(ctx context.Context, thumbprint string) error {
	fingerprint, old, err := r.find(thumbprint)
	if err != nil {
		return err
	}
	if old.value.Thumbprint == r.caller.ID {
		return fault.Errorf(fault.Invalid,
			"you cannot delete the certificate that you are using: create its replacement, and delete it with that one")
	}
	return r.service.applyChanges(ctx, r.requestID, r.service.removeClient(fingerprint, old)...)
}

// find returns the certificate with the given thumbprint, if the caller may manage it.
func (r *Registry) find(thumbprint string) (fingerprint string, found row[Client], err error) {
	for fingerprint, record := range r.service.clients.rows(r.service.state()) {
		if strings.EqualFold(record.value.Thumbprint, thumbprint) {
			return fingerprint, record, r.checkMayManage(record.value.Grant)
		}
	}
	return "", found, fault.Errorf(fault.Invalid, "no certificate has the thumbprint %.64q", thumbprint)
}

func (r *Registry) validate(name string, g access.Grant) error {
	return cmp.Or(checkName(name), g.Validate(), r.checkMayManage(g))
}

func checkName(name string) error {
	if n := utf8.RuneCountInString(name); n == 0 || n > nameLengthMax || strings.ContainsFunc(name, unicode.IsControl) {
		return fault.Errorf(fault.Invalid, "a certificate needs a name of 1 to %d printable characters", nameLengthMax)
	}
	return nil
}

func (r *Registry) checkMayManage(g access.Grant) error {
	if r.caller.MayManage(g) {
		return nil
	}
	return errcode.NotPermitted.Errorf("the clearance %s cannot manage certificates with the clearance %s", r.caller.Clearance, g.Clearance)
}
