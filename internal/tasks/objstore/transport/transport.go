package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// idleConnectionsMax limits the idle connections that are kept for reuse. It is enough for a backup
// that uploads several parts while it reads other files back to verify them.
const idleConnectionsMax = 16

// Transport is an http.RoundTripper with a stall timeout. It does not limit the total time of a
// request, which may be large and throttled.
type Transport struct {
	next         *http.Transport
	stallTimeout time.Duration
}

// New returns the transport for a target.
func New(session *objstore.Session) *Transport {
	next := session.Policy.Transport(&tls.Config{RootCAs: session.RootCAs, MinVersion: tls.VersionTLS12})
	next.DisableCompression, next.MaxIdleConnsPerHost = true, idleConnectionsMax
	return &Transport{next: next, stallTimeout: session.StallTimeout}
}

// Close closes the idle connections.
func (t *Transport) Close() error {
	t.next.CloseIdleConnections()
	return nil
}

// RoundTrip sends a request, and cancels it if the network makes no progress for the stall timeout.
func (t *Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(req.Context())
	x := &exchange{stallTimeout: t.stallTimeout, cancel: cancel}
	x.timer = time.AfterFunc(t.stallTimeout, func() { cancel(fmt.Errorf("the connection stalled for %v", t.stallTimeout)) })
	req = req.WithContext(ctx)
	if req.Body != nil && req.Body != http.NoBody {
		body := req.Body
		req.Body, req.GetBody = objstore.ReadCloser(func(p []byte) (int, error) { return x.readRequestBody(body, p) }, body.Close), nil
	}
	resp, err := t.next.RoundTrip(req)
	x.markResponded()
	if err != nil {
		cancel(nil)
		return nil, err
	}
	body := resp.Body
	resp.Body = objstore.ReadCloser(func(p []byte) (int, error) { return x.readResponseBody(body, p) }, func() error {
		defer cancel(nil)
		return body.Close()
	})
	return resp, nil
}

// exchange is one request and its response. Its timer cancels the request after stallTimeout, and
// runs only while the exchange waits for the network.
type exchange struct {
	stallTimeout time.Duration
	timer        *time.Timer
	cancel       context.CancelCauseFunc

	// sendMu guards the responded flag, and is held while the request body is read. If the server
	// responds before it has received the whole body, net/http may keep reading the body after
	// RoundTrip has returned, although the body then belongs to the caller again. readRequestBody
	// therefore returns io.EOF once that flag is set.
	sendMu    ctxsync.Mutex
	responded bool
}

// readRequestBody reads the next bytes for net/http to send. It stops the timer during the read,
// because waiting for the local content or a rate limit is not a network stall.
func (x *exchange) readRequestBody(body io.Reader, p []byte) (int, error) {
	x.sendMu.Lock()
	defer x.sendMu.Unlock()
	if x.responded {
		return 0, io.EOF
	}
	x.timer.Stop()
	defer x.timer.Reset(x.stallTimeout)
	return body.Read(p)
}

func (x *exchange) markResponded() {
	x.sendMu.Lock()
	defer x.sendMu.Unlock()
	x.responded = true
	x.timer.Stop()
}

// readResponseBody reads the next bytes of the response. The timer runs only during the read,
// because the time that the caller takes between reads is not a network stall.
func (x *exchange) readResponseBody(body io.Reader, p []byte) (int, error) {
	x.timer.Reset(x.stallTimeout)
	defer x.timer.Stop()
	n, err := body.Read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // only the unwrapped value marks the end
		err = ConvertError(err)
	}
	return n, err
}

// ConvertError converts a network or TLS error, as opposed to a response of the server, into an
// error for the user. It strips the URL of the request. A TLS problem that a retry cannot fix
// becomes an *objstore.InvalidError.
func ConvertError(err error) error {
	if refused, ok := errors.AsType[*egress.RefusedError](err); ok {
		return refused
	}
	if certErr, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return objstore.Invalidf("the certificate of the backup target is not trusted (%v). Check its host name, "+
			"or add its certificate authority to those of this machine",
			certErr.Err)
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok || errors.Is(err, http.ErrSchemeMismatch) {
		return objstore.Invalidf("the backup target does not speak HTTPS on this port: check CustomServerUrl")
	}
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		err = urlErr.Err
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		strings.HasPrefix(err.Error(), "Connection closed by foreign host") {
		// An io.EOF must not reach the caller, which would mistake it for the end of a file.
		// "Connection closed by foreign host" is minio-go's text for an EOF, and it quotes the URL.
		return errors.New("the connection was lost")
	}
	return err
}

// IsRetryableStatus reports whether a request that failed with an HTTP status should be retried.
func IsRetryableStatus(status int) bool {
	return status == http.StatusRequestTimeout || status == http.StatusTooManyRequests ||
		status >= 500 && status != http.StatusNotImplemented
}

// RangeReader returns the reader for the response body of a Get. It checks the Content-Range
// header, so that a proxy that ignores ranges does not make an intact file look damaged.
func RangeReader(body io.ReadCloser, contentRange string, from, length int64) (io.ReadCloser, error) {
	if from > 0 && !strings.HasPrefix(contentRange, fmt.Sprintf("bytes %d-", from)) {
		_ = body.Close() // closing a response body cannot lose data
		return nil, objstore.Invalidf("the backup target ignored a request for a range of a file: check the proxies in front of it")
	}
	if length < 0 {
		return body, nil
	}
	return objstore.ReadCloser(io.LimitReader(body, length).Read, body.Close), nil
}
