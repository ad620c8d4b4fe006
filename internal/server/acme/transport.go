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

	"github.com/rookerydb/rookery/internal/base/outgoing"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

// NewTransport returns the way to the authority. It trusts the certificates in the file caPath, or those of the system if that is empty.
func NewTransport(policy outgoing.Policy, disk vfs.FS, caPath string) (*http.Transport, error) {
	settings := &tls.Config{}
	if caPath != "" {
		text, err := vfs.ReadFile(disk, caPath)
		if err != nil {
			return nil, mistake.NoCertificateFile.Errorf("cannot read the root certificate of the ACME server (%v)", err)
		}
		if settings.RootCAs = x509.NewCertPool(); !settings.RootCAs.AppendCertsFromPEM(text) {
			return nil, mistake.BadFile.Errorf("%s has no certificate in PEM format", caPath)
		}
	}
	return policy.Transport(settings), nil
}

// tap limits the size of responses, and keeps the last one: the library tells neither Retry-After nor the list of an account's orders.
type tap struct {
	next   http.RoundTripper
	header http.Header
	body   []byte

	once bool // fail after a lost response: the library would send the request again
	lost error
}

func (t *tap) RoundTrip(req *http.Request) (*http.Response, error) {
	if t.lost != nil {
		return nil, t.lost
	}
	resp, err := t.next.RoundTrip(req)
	var body []byte
	if err == nil {
		body, err = io.ReadAll(http.MaxBytesReader(nil, resp.Body, responseBytesMax))
		err = errors.Join(err, resp.Body.Close())
	}
	if err != nil {
		if t.once {
			t.lost = err
		}
		return nil, err
	}
	t.header, t.body, resp.Body = resp.Header, body, io.NopCloser(bytes.NewReader(body))
	return resp, nil
}

var nextLink = regexp.MustCompile(`<([^>]+)>;\s*rel="next"`)

// nextPage returns where the last response goes on; empty if it is complete.
func (t *tap) nextPage() string {
	if found := nextLink.FindStringSubmatch(strings.Join(t.header.Values("Link"), ",")); found != nil {
		return found[1]
	}
	return ""
}

// understood is false if the last response was something like a web page.
func (t *tap) understood() bool {
	return len(t.body) == 0 || json.Valid(t.body) || bytes.HasPrefix(t.body, []byte("-----BEGIN"))
}

// retryAfter returns how long the last response asks to wait; 0 if it does not.
func (t *tap) retryAfter(now time.Time) time.Duration {
	text := t.header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 31); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(text); err == nil {
		return at.Sub(now)
	}
	return 0
}
