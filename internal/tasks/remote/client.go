package remote

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// Client sends authenticated requests to the nodes of another cluster. It is an http.RoundTripper
// rather than an http.Client, so it does not follow redirects. It is safe for concurrent use.
type Client struct {
	transport  *http.Transport
	tokens     *tokenCache // nil without an API key
	requireTLS bool
}

// New returns a Client without connecting. Any error has kind fault.Invalid.
func New(target connection.RavenSettings, node connection.Node) (*Client, error) {
	config, err := newTLSConfig(target, node)
	if err != nil {
		return nil, err
	}
	c := &Client{transport: node.Policy.Transport(config), requireTLS: node.RequireTLS}
	c.transport.DialTLSContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		return dialTLS(ctx, node.Policy, config, network, address)
	}
	if target.APIKey != "" {
		key, ok := parseKey(target.APIKey)
		if !ok {
			return nil, fault.Errorf(fault.Invalid,
				"the ApiKey of the connection string is incomplete or has a typo: copy the whole key, which begins with rk1-")
		}
		if c.tokens = (&tokenCache{key: key, now: node.Now, byOrigin: map[string]token{}}); node.Now == nil {
			c.tokens.now = time.Now
		}
	}
	return c, nil
}

// newTLSConfig returns the TLS configuration for connecting to target. With an API key, the client
// presents no certificate. Otherwise it presents the certificate of the connection string, or else
// the node's own, if there is one.
func newTLSConfig(target connection.RavenSettings, node connection.Node) (*tls.Config, error) {
	roots := rootPool(node)
	if target.Authority != "" && !roots.AppendCertsFromPEM([]byte(target.Authority)) {
		return nil, fault.Errorf(fault.Invalid,
			"the Authority of the connection string has no certificate in PEM format: use certificates/ca.pem"+
				" of the other cluster")
	}
	clientCert := node.Certificate
	switch {
	case target.APIKey != "":
		clientCert = nil
	case target.Certificate != "":
		pair, err := tls.X509KeyPair([]byte(target.Certificate), []byte(target.Certificate))
		if err != nil { // do not wrap err, which may quote the key
			return nil, fault.Errorf(fault.Invalid,
				"the Certificate of the connection string is not a certificate with its unencrypted key in PEM format")
		}
		// A cluster appends its CA to the client certificate files that it generates, so also trust
		// the issuers in the file when verifying the server.
		for _, der := range pair.Certificate[1:] {
			if issuer, err := x509.ParseCertificate(der); err == nil {
				roots.AddCert(issuer)
			}
		}
		clientCert = func() *tls.Certificate { return &pair }
	}
	config := &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	// Send the certificate regardless of the issuers that the server lists. In hub and sink
	// replication, the hub does not list the issuers of its sinks' certificates. Also, a server
	// that sees the certificate can explain why it rejects it.
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		if clientCert != nil {
			if c := clientCert(); c != nil {
				return c, nil
			}
		}
		return &tls.Certificate{}, nil
	}
	return config, nil
}

// rootPool returns a copy of the trusted roots, which the caller may modify.
func rootPool(node connection.Node) *x509.CertPool {
	if node.RootCAs != nil {
		return node.RootCAs.Clone()
	}
	if roots, err := x509.SystemCertPool(); err == nil {
		return roots
	}
	return x509.NewCertPool()
}

// RoundTrip sends a request with the client's credentials. It returns a *RefusedError if the server
// rejects the login with the API key. A response with status 403 is returned as it is, but discards
// the cached token, so that the next request logs in again.
func (c *Client) RoundTrip(req *http.Request) (*http.Response, error) {
	origin := req.URL.Scheme + "://" + req.URL.Host
	bearer, err := c.authorize(req, origin)
	if err != nil {
		if req.Body != nil {
			_ = req.Body.Close() // required by http.RoundTripper
		}
		return nil, err
	}
	if bearer != "" {
		req = req.Clone(req.Context())
		req.Header.Set("Authorization", "Bearer "+bearer)
	}
	resp, err := c.send(req)
	if err == nil && bearer != "" && resp.StatusCode == http.StatusForbidden {
		c.tokens.invalidate(origin)
	}
	return resp, err
}

// authorize rejects an unencrypted request if TLS is required, and returns the bearer token if
// there is an API key.
func (c *Client) authorize(req *http.Request, origin string) (bearer string, err error) {
	if c.requireTLS && req.URL.Scheme != "https" {
		return "", fault.Errorf(fault.Invalid,
			"the database is encrypted, and %s does not use TLS: use an https address",
			origin)
	}
	if c.tokens == nil {
		return "", nil
	}
	return c.tokens.get(req.Context(), origin, c.send)
}

func (c *Client) send(req *http.Request) (*http.Response, error) {
	resp, err := c.transport.RoundTrip(req)
	if err != nil {
		return nil, addAdvice(err)
	}
	return resp, nil
}

// Close closes idle connections.
func (c *Client) Close() { c.transport.CloseIdleConnections() }
