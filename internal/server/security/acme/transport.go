package acme

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/errcode"
)

// NewTransport returns the HTTP transport for requests to the CA. It trusts the root certificates
// in the file caPath, or the system roots if caPath is empty.
func NewTransport(policy egress.Policy, disk vfs.FS, caPath string) (*http.Transport, error) {
	tlsConfig := &tls.Config{}
	if caPath != "" {
		text, err := vfs.ReadFile(disk, caPath)
		if err != nil {
			return nil, errcode.NoCertificateFile.Errorf("cannot read the root certificate of the ACME server (%v)", err)
		}
		if tlsConfig.RootCAs = x509.NewCertPool(); !tlsConfig.RootCAs.AppendCertsFromPEM(text) {
			return nil, errcode.BadFile.Errorf("%s has no certificate in PEM format", caPath)
		}
	}
	return policy.Transport(tlsConfig), nil
}

// responseRecorder is an http.RoundTripper that limits the size of responses and keeps the last
// one. The ACME library exposes neither the Retry-After header nor an account's order list.
type responseRecorder struct {
	next   http.RoundTripper
	header http.Header
	body   []byte

	// noRetry is set while an order is placed. If a request fails then, the CA may have received it
	// anyway, and the library would resend it and create a second order. All further requests
	// therefore fail with stickyErr.
	noRetry bool
	// stickyErr is the error of the request that failed while noRetry was set.
	stickyErr error
}

func (r *responseRecorder) RoundTrip(req *http.Request) (*http.Response, error) {
	if r.stickyErr != nil {
		return nil, r.stickyErr
	}
	resp, err := r.next.RoundTrip(req)
	var body []byte
	if err == nil {
		body, err = io.ReadAll(http.MaxBytesReader(nil, resp.Body, responseBytesMax))
		err = errors.Join(err, resp.Body.Close())
	}
	if err != nil {
		if r.noRetry {
			r.stickyErr = err
		}
		return nil, err
	}
	r.header, r.body, resp.Body = resp.Header, body, io.NopCloser(bytes.NewReader(body))
	return resp, nil
}

var nextLink = regexp.MustCompile(`<([^>]+)>;\s*rel="next"`)

// nextPage returns the URL of the page after the last response, or "" if there is none.
func (r *responseRecorder) nextPage() string {
	if match := nextLink.FindStringSubmatch(strings.Join(r.header.Values("Link"), ",")); match != nil {
		return match[1]
	}
	return ""
}

// looksLikeACME reports whether the last response could have come from an ACME server, as opposed
// to, say, a web page.
func (r *responseRecorder) looksLikeACME() bool {
	return len(r.body) == 0 || json.Valid(r.body) || bytes.HasPrefix(r.body, []byte("-----BEGIN"))
}

// retryAfter returns the delay from the Retry-After header of the last response, or 0 if there is
// none.
func (r *responseRecorder) retryAfter(now time.Time) time.Duration {
	text := r.header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 31); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(text); err == nil {
		return at.Sub(now)
	}
	return 0
}
