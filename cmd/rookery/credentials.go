package main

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
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

// credentials are how a command proves who it is to a secured server, and whom it trusts.
type credentials struct {
	certFile, caFile string
	keyFile, key     string // of an API key; the key itself is never an argument, where other users could read it
}

// keyFileBytesMax is far more than an API key with white space around it.
const keyFileBytesMax = 4 << 10

type httpClientKey struct{}

// withCredentials gives the flags for secured servers to a command that uses the HTTP API, and to its subcommands.
func withCredentials(cmd *cobra.Command) *cobra.Command {
	var c credentials
	cmd.PersistentFlags().StringVar(&c.certFile, "cert", "", "client certificate `file`, PFX or PEM (default $ROOKERY_CERT; password in $ROOKERY_CERT_PASSWORD)")
	cmd.PersistentFlags().StringVar(&c.caFile, "ca", "", "PEM `file` with the server's certificate authority, if the certificate lacks it (default $ROOKERY_CA)")
	cmd.PersistentFlags().StringVar(&c.keyFile, "key-file", "", "`file` with an API key (default: the key in $ROOKERY_API_KEY)")
	cmd.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		if c.certFile == "" { // a flag wins over the environment
			c.key = os.Getenv("ROOKERY_API_KEY")
		}
		c.certFile, c.caFile = cmp.Or(c.certFile, os.Getenv("ROOKERY_CERT")), cmp.Or(c.caFile, os.Getenv("ROOKERY_CA"))
		ctx, err := c.attach(cmd.Context())
		if err == nil {
			cmd.SetContext(ctx)
		}
		return err
	}
	return cmd
}

// attach returns a context whose requests sendRequest sends with c.
func (c credentials) attach(ctx context.Context) (context.Context, error) {
	if c == (credentials{}) {
		return ctx, nil
	}
	settings, err := c.tls()
	if err != nil {
		return nil, err
	}
	transport, err := c.withKey(&http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: settings})
	if err != nil {
		return nil, err
	}
	return context.WithValue(ctx, httpClientKey{}, &http.Client{Transport: transport}), nil
}

// withKey returns a transport that logs in with the API key, if there is one.
func (c credentials) withKey(base http.RoundTripper) (http.RoundTripper, error) {
	source := "ROOKERY_API_KEY"
	switch {
	case strings.HasPrefix(c.keyFile, "rk1-") && len(c.keyFile) > 64: // the error of Open would print it
		return nil, usagef("--key-file takes the name of a file, not the key: other users can read the arguments of a process")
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
	case c.key == "":
		return base, nil
	}
	transport, err := client.NewKeyTransport(c.key, base)
	if err != nil {
		return nil, mistake.KeyFormat.Errorf("%s does not contain an API key", source)
	}
	return transport, nil
}

func (c credentials) tls() (*tls.Config, error) {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	settings := &tls.Config{RootCAs: roots}
	if c.caFile != "" {
		text, err := os.ReadFile(c.caFile)
		if err != nil {
			return nil, fmt.Errorf("read the certificate authority: %w", err)
		}
		if !roots.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s has no certificate in PEM format", c.caFile)
		}
	}
	if c.certFile == "" {
		return settings, nil
	}
	data, err := os.ReadFile(c.certFile)
	if err != nil {
		return nil, fmt.Errorf("read the client certificate: %w", err)
	}
	pair, err := cert.ParsePair(data, os.Getenv("ROOKERY_CERT_PASSWORD"), c.certFile)
	if err != nil {
		return nil, err
	}
	for _, issuer := range pair.Issuers {
		roots.AddCert(issuer)
	}
	// It is sent whichever issuers the server names, so that a refusal can say what is wrong with it.
	settings.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return pair.TLS(), nil }
	return settings, nil
}

// sendRequest sends a request with the credentials of its context, and explains a connection that fails.
func sendRequest(req *http.Request) (*http.Response, error) {
	resp, err := httpClient(req.Context()).Do(req)
	if err != nil {
		return nil, explainFailure(req.URL.Scheme+"://"+req.URL.Host, err)
	}
	return resp, nil
}

func httpClient(ctx context.Context) *http.Client {
	attached, _ := ctx.Value(httpClientKey{}).(*http.Client)
	return cmp.Or(attached, http.DefaultClient)
}

// explainFailure reduces the error of a connection or of a login to what a person needs.
func explainFailure(address string, err error) error {
	if refusal, ok := errors.AsType[*client.ServerError](err); ok && refusal.Message != "" {
		return errors.New(refusal.Message)
	}
	if err = mistake.OfDial(address, err); mistake.Of(err) == mistake.Unreachable && isLoopbackURL(address) {
		return fmt.Errorf("%w\n%s", err, "Start a server with 'rookery serve', or one with sample data with 'rookery demo'.")
	}
	return err
}
