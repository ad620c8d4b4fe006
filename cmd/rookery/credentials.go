package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

// credentials are how a command proves who it is to a secured server, and whom it trusts.
type credentials struct{ certFile, caFile string }

type httpClientKey struct{}

// withCredentials gives the flags for secured servers to a command that uses the HTTP API, and to its subcommands.
func withCredentials(cmd *cobra.Command) *cobra.Command {
	var c credentials
	cmd.PersistentFlags().StringVar(&c.certFile, "cert", "", "client certificate `file`, PFX or PEM (default $ROOKERY_CERT; password in $ROOKERY_CERT_PASSWORD)")
	cmd.PersistentFlags().StringVar(&c.caFile, "ca", "", "PEM `file` with the server's certificate authority, if the certificate lacks it (default $ROOKERY_CA)")
	cmd.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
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
	return context.WithValue(ctx, httpClientKey{}, &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: settings}}), nil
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
	client, _ := req.Context().Value(httpClientKey{}).(*http.Client)
	resp, err := cmp.Or(client, http.DefaultClient).Do(req)
	if err != nil {
		return nil, mistake.OfDial(req.URL.Scheme+"://"+req.URL.Host, err)
	}
	return resp, nil
}
