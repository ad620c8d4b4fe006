package sso

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/url"
	"slices"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Config describes the provider, and how the cluster is registered there.
type Config struct {
	Issuer       string
	ClientID     string `json:"ClientId"`
	ClientSecret string `json:",omitempty"` // empty for a public client
	// DeviceClientID is the public client of the command line. The default is ClientID.
	DeviceClientID string `json:"DeviceClientId,omitempty"`
	// Audience is accepted in tokens besides the two client IDs.
	Audience string `json:",omitempty"`
	// Scopes are requested in addition to openid. The default is profile and email.
	Scopes []string `json:",omitempty"`
	// SessionMinutes is the length of a Studio session. The default is the life of its ID token.
	SessionMinutes int `json:",omitempty"`
	// CertificateAuthority holds PEM certificates that replace the system's roots.
	CertificateAuthority string `json:",omitempty"`
}

// AllScopes returns the scopes to request.
func (c *Config) AllScopes() []string {
	switch {
	case len(c.Scopes) == 0:
		return []string{oidc.ScopeOpenID, "profile", "email"}
	case slices.Contains(c.Scopes, oidc.ScopeOpenID):
		return c.Scopes
	}
	return append([]string{oidc.ScopeOpenID}, c.Scopes...)
}

// Validate returns an error of kind fault.Invalid if c cannot work.
func (c *Config) Validate() error {
	switch {
	case c.ClientID == "":
		return fault.Errorf(fault.Invalid, "ClientId is missing: register Rookery with the provider to get one")
	case c.SessionMinutes < 0 || c.SessionMinutes > int(SessionMax.Minutes()):
		return fault.Errorf(fault.Invalid, "SessionMinutes must be between 0 and %.0f", SessionMax.Minutes())
	case c.CertificateAuthority != "" && !x509.NewCertPool().AppendCertsFromPEM([]byte(c.CertificateAuthority)):
		return fault.Errorf(fault.Invalid, "CertificateAuthority has no certificate in PEM format")
	}
	return CheckURL(c.Issuer)
}

// TLS returns the configuration for connections to the provider.
func (c *Config) TLS() *tls.Config {
	config := new(tls.Config)
	if c.CertificateAuthority != "" {
		config.RootCAs = x509.NewCertPool()
		config.RootCAs.AppendCertsFromPEM([]byte(c.CertificateAuthority))
	}
	return config
}

// CheckURL returns an error unless an address of the provider uses TLS, or stays on this machine.
func CheckURL(address string) error {
	if u, err := url.Parse(address); err == nil && u.Host != "" && u.User == nil {
		isLoopback := u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()
		if u.Scheme == "https" || u.Scheme == "http" && isLoopback {
			return nil
		}
	}
	return fault.Errorf(fault.Invalid, "the provider's address %.200q is not an https URL", address)
}

// NewHTTPClient returns a client for a provider. It applies CheckURL to each request, also after a redirect,
// and limits the time and the size of responses.
func NewHTTPClient(base http.RoundTripper) *http.Client {
	return &http.Client{Transport: checkedTransport{base}, Timeout: requestTimeout}
}

type checkedTransport struct{ base http.RoundTripper }

func (t checkedTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if err := CheckURL(req.URL.String()); err != nil {
		return nil, err
	}
	resp, err := t.base.RoundTrip(req)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, responseBytesMax)
	}
	return resp, err
}
