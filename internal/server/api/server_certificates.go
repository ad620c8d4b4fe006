package api

import (
	"cmp"
	"time"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security"
)

func describeServerCertificates() []openapi.Route {
	return []openapi.Route{
		{
			At: "GET /admin/certificates/server", Does: "Lists the certificates that this node shows to clients, in the order of preference.",
			Gives: []string{"200 {Results: {Source: string, Thumbprint: string, Names: string[], Issuer: string, NotBefore: string, NotAfter: string, RenewAt: string | null}[], AcmeError: string | null}"},
		},
		{
			At: "POST /admin/certificates/replace-cluster-cert", Does: "Replaces the server certificate that all nodes show to clients.",
			Query: []openapi.Param{{"replaceImmediately", "bool", "ignored: each node switches within a second"}, requestID},
			Takes: []string{"{Certificate: string, Password?: string | null, ...}"}, Gives: []string{"204"},
		},
		{At: "POST /admin/certificates/refresh", Does: "Reloads this node's server certificate from its file or program.", Gives: []string{"204"}},
	}
}

// securedForCertificates returns the security of a node that has TLS.
func (h *handler) securedForCertificates() (*security.Service, error) {
	if sec := h.server.Security(); sec != nil {
		return sec, nil
	}
	return nil, &unsupportedError{what: "the use of a server certificate on an unsecured server", hint: "start the server with --secure"}
}

func (h *handler) replaceServerCertificate(r *request) error {
	sec, err1 := h.securedForCertificates()
	in, err2 := r.readCertificateRequest()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	r.noContent()
	return sec.Replace(r.http.Context(), r.raftRequestID(), in.Certificate, in.Password)
}

func (h *handler) refreshServerCertificate(r *request) error {
	sec, err := h.securedForCertificates()
	if err != nil {
		return err
	}
	if !h.server.Config().Certificates.Configured() {
		return &security.RequestError{Why: "there is nothing to reload: set Security.Certificate.Path or Security.Certificate.Load.Exec"}
	}
	if err := sec.Refresh(r.http.Context()); err != nil {
		return &security.RequestError{Why: err.Error()} // also for a program that fails: a 503 would send clients to another node
	}
	r.noContent()
	return nil
}

func (h *handler) getServerCertificates(r *request) error {
	sec, err := h.securedForCertificates()
	if err != nil {
		return err
	}
	at := func(t time.Time) any {
		if t.IsZero() {
			return nil
		}
		return string(instant.Append(nil, t.UTC()))
	}
	var results []map[string]any
	for _, c := range sec.Served() {
		names := append([]string{}, c.Leaf.DNSNames...)
		for _, ip := range c.Leaf.IPAddresses {
			names = append(names, ip.String())
		}
		results = append(results, map[string]any{
			"Source": c.Source, "Thumbprint": cert.Thumbprint(c.Leaf), "Names": names, "Issuer": c.Leaf.Issuer.String(),
			"NotBefore": at(c.Leaf.NotBefore), "NotAfter": at(c.Leaf.NotAfter), "RenewAt": at(c.RenewAt),
		})
	}
	var failure any
	if text := sec.OrderFailure(); text != "" {
		failure = text
	}
	return r.json(map[string]any{"Results": results, "AcmeError": failure})
}
