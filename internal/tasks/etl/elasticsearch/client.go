package elasticsearch

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// client sends requests to the first Elasticsearch node that responds, and sticks with that node,
// which is nodes[current].
type client struct {
	http          *http.Client
	nodes         []*url.URL
	current       int
	authorization string
}

func invalidf(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, format, args...)
}

// serverError is the server's error for a request, or for one item of a bulk request. Errors quote
// no other part of a response: the address in a connection string may belong to another service,
// whose responses the task's user must not see.
type serverError struct {
	Status   int `json:"-"`
	Type     string
	Reason   string
	CausedBy *serverError `json:"caused_by"`
}

func (e *serverError) Error() string {
	if e.Type == "" {
		return fmt.Sprintf("Elasticsearch returned %d %s", e.Status, http.StatusText(e.Status))
	}
	reason := e.Reason
	if e.CausedBy != nil {
		reason += ": " + e.CausedBy.Reason
	}
	return fmt.Sprintf("%.100s: %.*s", e.Type, reasonBytesMax, reason)
}

// httpStatus returns the HTTP status of a server error, or 0 for any other error.
func httpStatus(err error) int {
	if serverErr, ok := errors.AsType[*serverError](err); ok {
		return serverErr.Status
	}
	return 0
}

func newClient(settings connection.ElasticSettings, localNode connection.Node) (*client, error) {
	c := &client{}
	for i, text := range settings.Nodes {
		switch u, err := url.Parse(strings.TrimSpace(text)); {
		case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
			return nil, invalidf("Nodes[%d] is not a URL such as https://search.example.com:9200", i)
		case localNode.RequireTLS && u.Scheme != "https":
			return nil, invalidf("%s is reached without TLS, and the database is encrypted: use https, or set AllowEtlOnNonEncryptedChannel",
				u.Host)
		default:
			c.nodes = append(c.nodes, u)
		}
	}
	if len(c.nodes) == 0 {
		return nil, invalidf("Nodes is empty: add a URL such as https://search.example.com:9200")
	}
	tlsConfig, auth := &tls.Config{RootCAs: localNode.RootCAs, MinVersion: tls.VersionTLS12}, cmp.Or(settings.Authentication, &connection.ElasticAuthentication{})
	encode := func(a, b string) string { return base64.StdEncoding.EncodeToString([]byte(a + ":" + b)) }
	switch key := auth.APIKey; {
	case key != nil && key.Encoded+key.Key != "":
		c.authorization = "ApiKey " + cmp.Or(key.Encoded, encode(key.ID, key.Key))
	case auth.Basic != nil && auth.Basic.Username != "":
		c.authorization = "Basic " + encode(auth.Basic.Username, auth.Basic.Password)
	}
	if auth.Certificate != nil {
		if err := addCertificates(tlsConfig, auth.Certificate.CertificatesBase64); err != nil {
			return nil, err
		}
	}
	c.http = &http.Client{
		Transport: localNode.Policy.Transport(tlsConfig), Timeout: requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return c, nil
}

// addCertificates adds the certificates that have a private key as client certificates. Any other
// certificates replace the trusted CAs.
func addCertificates(config *tls.Config, list []string) error {
	trusted := x509.NewCertPool()
	for i, text := range list {
		raw, _ := base64.StdEncoding.DecodeString(text) // invalid base64 is rejected below
		if authority, err := x509.ParseCertificate(raw); err == nil {
			trusted.AddCert(authority)
			config.RootCAs = trusted
		} else if trusted.AppendCertsFromPEM(raw) {
			config.RootCAs = trusted
		} else if key, leaf, chain, err := pkcs12.DecodeChain(raw, ""); err == nil {
			clientCert := tls.Certificate{PrivateKey: key, Certificate: [][]byte{leaf.Raw}}
			for _, c := range chain {
				clientCert.Certificate = append(clientCert.Certificate, c.Raw)
			}
			config.Certificates = append(config.Certificates, clientCert)
		} else {
			return invalidf("CertificatesBase64[%d] is neither a certificate nor a PKCS #12 file without a password, in base64", i)
		}
	}
	return nil
}

// do makes an idempotent request, and decodes the response into result unless that is nil. If a
// node does not respond properly, or responds with status 502 or above, do tries the next one. path
// must be escaped.
func (c *client) do(ctx context.Context, method, path string, body []byte, result any) (err error) {
	for range c.nodes {
		err = c.doOnNode(ctx, c.nodes[c.current], method, path, body, result)
		if status := httpStatus(err); err == nil || ctx.Err() != nil || status > 0 && status < http.StatusBadGateway {
			return err
		}
		c.current = (c.current + 1) % len(c.nodes)
	}
	return err
}

func (c *client) doOnNode(ctx context.Context, node *url.URL, method, path string, body []byte, result any) error {
	request, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(node.String(), "/")+path, bytes.NewReader(body))
	if err != nil {
		return invalidf("the URL of %s cannot be used", node.Host)
	}
	request.Header.Set("Content-Type", "application/json") // also accepted for the lines of a bulk request
	if c.authorization != "" {
		request.Header.Set("Authorization", c.authorization)
	}
	response, err := c.http.Do(request)
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		return fmt.Errorf("%s does not respond: %w", node.Host, urlErr.Err)
	}
	defer response.Body.Close() //nolint:errcheck // opened for reading only
	text, err := io.ReadAll(io.LimitReader(response.Body, responseBytesMax))
	switch {
	case err != nil:
		return fmt.Errorf("%s sent an incomplete response: %w", node.Host, err)
	case response.StatusCode >= http.StatusMultipleChoices:
		var errorBody struct{ Error serverError }
		_ = json.Unmarshal(text, &errorBody) // a proxy's error page is not JSON
		errorBody.Error.Status = response.StatusCode
		if response.StatusCode == http.StatusTooManyRequests {
			delay := retry.ParseAfterHeader(response.Header.Get("Retry-After"), time.Now())
			return &load.BusyError{RetryAfter: delay, Err: &errorBody.Error}
		}
		return &errorBody.Error
	case result != nil && json.Unmarshal(text, result) != nil:
		return notElasticsearchError(node)
	}
	return nil
}

func notElasticsearchError(node *url.URL) error {
	return fmt.Errorf("%s does not respond like Elasticsearch", node.Host)
}
