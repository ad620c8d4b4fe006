package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/cmd/rookery/internal/login"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// Credentials authenticate a command to a secured server, and name the CA that the command trusts.
type Credentials struct {
	CertFile, CAFile string
	// keyFile names a file with an API key, and key is the API key itself. The key is never taken
	// from an argument, where other users could read it.
	keyFile, key string
}

// keyFileBytesMax bounds how much of a key file is read. It is far more than an API key with
// surrounding white space needs.
const keyFileBytesMax = 4 << 10

type httpClientKey struct{}

// defaultClient serves commands that got no credentials.
var defaultClient = &http.Client{Transport: &login.Transport{Base: http.DefaultTransport}}

// WithCredentials adds the flags for secured servers to cmd and its subcommands.
func WithCredentials(cmd *cobra.Command) *cobra.Command {
	var c Credentials
	cmd.PersistentFlags().StringVar(&c.CertFile, "cert", "",
		"client certificate `file`, PFX or PEM (default $ROOKERY_CERT; password in $ROOKERY_CERT_PASSWORD)")
	cmd.PersistentFlags().StringVar(&c.CAFile, "ca", "",
		"PEM `file` with the server's certificate authority, if the certificate lacks it (default $ROOKERY_CA)")
	cmd.PersistentFlags().StringVar(&c.keyFile, "key-file", "", "`file` with an API key (default: the key in $ROOKERY_API_KEY)")
	cmd.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		if c.CertFile == "" { // The flag --cert takes precedence over an API key in the environment.
			c.key = os.Getenv("ROOKERY_API_KEY")
		}
		c.CertFile, c.CAFile = cmp.Or(c.CertFile, os.Getenv("ROOKERY_CERT")), cmp.Or(c.CAFile, os.Getenv("ROOKERY_CA"))
		ctx, err := c.Attach(cmd.Context())
		if err == nil {
			cmd.SetContext(ctx)
		}
		return err
	}
	return cmd
}

// Attach returns a context whose requests are sent with c.
func (c Credentials) Attach(ctx context.Context) (context.Context, error) {
	if c == (Credentials{}) {
		return ctx, nil
	}
	config, err := c.tlsConfig()
	if err != nil {
		return nil, err
	}
	transport, err := c.wrapWithAPIKey(&http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config})
	if err != nil {
		return nil, err
	}
	return WithTransport(ctx, transport), nil
}

// WithTransport returns a context whose requests are sent with transport.
func WithTransport(ctx context.Context, transport http.RoundTripper) context.Context {
	return context.WithValue(ctx, httpClientKey{}, &http.Client{Transport: transport})
}

// wrapWithAPIKey wraps base in a transport that logs in with the API key. Without one, it returns
// base if c has a certificate, and otherwise a transport that uses the saved logins.
func (c Credentials) wrapWithAPIKey(base http.RoundTripper) (http.RoundTripper, error) {
	source := "ROOKERY_API_KEY"
	switch {
	case strings.HasPrefix(c.keyFile, "rk1-") && len(c.keyFile) > 64:
		// The user passed the key itself. Do not try to open it as a file, because the error would
		// print the key.
		return nil, Usagef("--key-file takes the name of a file, not the key: other users can read the arguments of a process")
	case c.keyFile != "":
		file, err := os.Open(c.keyFile)
		if err != nil {
			return nil, fmt.Errorf("read the API key: %w", err)
		}
		defer file.Close()
		text, err := io.ReadAll(io.LimitReader(file, keyFileBytesMax))
		if err != nil {
			return nil, fmt.Errorf("read the API key: %w", err)
		}
		source, c.key = c.keyFile, string(text)
	case c.key == "" && c.CertFile == "":
		return &login.Transport{Base: base}, nil
	case c.key == "":
		return base, nil
	}
	transport, err := client.NewKeyTransport(c.key, base)
	if err != nil {
		return nil, errcode.KeyMalformed.Errorf("%s does not contain an API key", source)
	}
	return transport, nil
}

// tlsConfig returns a configuration that presents the client certificate, if c has one. It trusts
// the system's root CAs, the CAs in c.CAFile, and the issuers that are stored with the client
// certificate.
func (c Credentials) tlsConfig() (*tls.Config, error) {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	config := &tls.Config{RootCAs: roots}
	if c.CAFile != "" {
		text, err := os.ReadFile(c.CAFile)
		if err != nil {
			return nil, fmt.Errorf("read the CA certificate: %w", err)
		}
		if !roots.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s has no certificate in PEM format", c.CAFile)
		}
	}
	if c.CertFile == "" {
		return config, nil
	}
	data, err := os.ReadFile(c.CertFile)
	if err != nil {
		return nil, fmt.Errorf("read the client certificate: %w", err)
	}
	pair, err := cert.ParsePair(data, os.Getenv("ROOKERY_CERT_PASSWORD"), c.CertFile)
	if err != nil {
		return nil, err
	}
	for _, issuer := range pair.Issuers {
		roots.AddCert(issuer)
	}
	// Send the certificate regardless of the issuers that the server asks for, so that the server
	// can explain why it rejects the certificate.
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return pair.TLS(), nil }
	return config, nil
}

// sendRequest sends req with the credentials of its context, and turns a connection failure into a
// message for the user.
func sendRequest(req *http.Request) (*http.Response, error) {
	resp, err := HTTPClient(req.Context()).Do(req)
	if err != nil {
		return nil, ExplainConnectionError(req.URL.Scheme+"://"+req.URL.Host, err)
	}
	return resp, nil
}

// HTTPClient returns the client that [Credentials.Attach] stored in ctx, or the default client.
func HTTPClient(ctx context.Context) *http.Client {
	attached, _ := ctx.Value(httpClientKey{}).(*http.Client)
	return cmp.Or(attached, defaultClient)
}

// ExplainConnectionError turns a dial or login error into a short message for the user.
func ExplainConnectionError(address string, err error) error {
	if serverErr, ok := errors.AsType[*client.ServerError](err); ok && serverErr.Message != "" {
		return errors.New(serverErr.Message)
	}
	if expired, ok := errors.AsType[*login.ExpiredError](err); ok {
		return expired
	}
	if err = errcode.FromDialError(address, err); errcode.Of(err) == errcode.Unreachable && IsLoopbackURL(address) {
		return fmt.Errorf("%w\n%s", err, "Start a server with 'rookery serve', or one with sample data with 'rookery demo'.")
	}
	return err
}
