package securityapi

import (
	"cmp"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// requireServerCertificate returns the node's security service, or an error if the server is
// unsecured and so has no server certificate.
func (h *handler) requireServerCertificate() (*security.Service, error) {
	if sec := h.server.Security(); sec != nil {
		return sec, nil
	}
	return nil, &web.UnsupportedError{
		What: "the use of a server certificate on an unsecured server", Hint: "start the server with --secure",
	}
}

// replaceServerCertificate installs the server certificate in the body on all nodes.
func (h *handler) replaceServerCertificate(r *web.Request) error {
	sec, err1 := h.requireServerCertificate()
	request, err2 := readCertificateRequest(r)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	r.NoContent()
	return sec.ReplaceServerCertificate(r.HTTP.Context(), r.RaftRequestID(), request.Certificate, request.Password)
}

// refreshServerCertificate reloads this node's server certificate from the file or program that its
// settings name.
func (h *handler) refreshServerCertificate(r *web.Request) error {
	sec, err := h.requireServerCertificate()
	if err != nil {
		return err
	}
	if !h.server.Config().Certificates.Configured() {
		return fault.Errorf(fault.Invalid,
			"there is nothing to reload: set Security.Certificate.Path or Security.Certificate.Load.Exec")
	}
	if err := sec.ReloadServerCertificate(r.HTTP.Context()); err != nil {
		// Report the failure as an invalid request, whatever its cause. If the program in
		// Security.Certificate.Load.Exec failed, the original error could result in a 503, which
		// would send clients to another node.
		return fault.Errorf(fault.Invalid, "%v", err)
	}
	r.NoContent()
	return nil
}

// getServerCertificates lists the certificates that this node presents to clients, in order of
// preference. AcmeError is the error of the node's last attempt to order a certificate from a
// public CA through ACME, or null if that attempt did not fail.
func (h *handler) getServerCertificates(r *web.Request) error {
	sec, err := h.requireServerCertificate()
	if err != nil {
		return err
	}
	timeOrNull := func(t time.Time) any {
		if t.IsZero() {
			return nil
		}
		return string(timestamp.Append(nil, t.UTC()))
	}
	var results []map[string]any
	for _, c := range sec.ServedCertificates() {
		names := append([]string{}, c.Leaf.DNSNames...)
		for _, ip := range c.Leaf.IPAddresses {
			names = append(names, ip.String())
		}
		results = append(results, map[string]any{
			"Source": c.Source, "Thumbprint": cert.Thumbprint(c.Leaf), "Names": names, "Issuer": c.Leaf.Issuer.String(),
			"NotBefore": timeOrNull(c.Leaf.NotBefore), "NotAfter": timeOrNull(c.Leaf.NotAfter), "RenewAt": timeOrNull(c.RenewAt),
		})
	}
	var acmeError any
	if text := sec.OrderFailure(); text != "" {
		acmeError = text
	}
	return r.JSON(map[string]any{"Results": results, "AcmeError": acmeError})
}
