package webhook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// resultKind classifies the result of a request.
type resultKind uint8

const (
	resultAccepted resultKind = iota // 2xx
	resultRejected                   // 4xx other than 408, 410 and 429: the documents fail
	resultGone                       // 410: the receiver wants no more requests
	// 500, or 2xx with an invalid Failed list: the receiver failed, possibly because of a document
	resultServerError
	resultUnavailable // no response, 3xx, 408, 429 or another 5xx: no document is at fault
	resultNotSent     // a secret or a setting of this node prevented the request
)

// postResult is the result of one request.
type postResult struct {
	kind       resultKind
	status     int                    // HTTP status; 0 if there was no response
	failed     []subscription.Failure // the failures that a 2xx response lists
	retryAfter time.Duration          // the delay that the receiver requests
	// err is nil if the request was accepted. It contains no secrets, so the subscription's status
	// may show it.
	err error
}

// post sends msg once.
func (s *sender) post(ctx context.Context, msg *message) postResult {
	keys, err := loadSigningKeys(s.Secrets, s.def.Webhook.SecretName, s.def.Webhook.PreviousSecretName)
	if err != nil {
		return postResult{kind: resultNotSent, err: err}
	}
	ctx, cancel := context.WithTimeoutCause(ctx, s.timeout, errTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.def.Webhook.URL, bytes.NewReader(msg.body))
	if err != nil {
		return s.classifyError(ctx, msg, err)
	}
	timestamp := strconv.FormatInt(time.Now().Unix(), 10)
	request.Header = http.Header{
		"Content-Type": {"application/json"}, "User-Agent": {"Rookery"}, "webhook-id": {msg.id}, "webhook-timestamp": {timestamp},
		// A nil value is not sent, but makes net/http treat the request as idempotent, so that it
		// retries on a new connection if the receiver has closed an idle one.
		"Idempotency-Key": nil,
	}
	if parent := subscription.Traceparent(msg.items); parent != "" {
		request.Header.Set(trace.Header, parent)
	}
	if len(keys) > 0 {
		request.Header["webhook-signature"] = []string{signature(keys, msg.id, timestamp, msg.body)}
	}
	response, err := s.transport.RoundTrip(request) // unlike http.Client, this follows no redirects
	if err != nil {
		return s.classifyError(ctx, msg, err)
	}
	defer func() { _ = response.Body.Close() }() // nothing more is needed from the body
	body, err := io.ReadAll(io.LimitReader(response.Body, responseBytesMax+1))
	if err != nil { // not accepted, whatever the status: the unread part of the body may have listed failures
		return s.classifyError(ctx, msg, err)
	}
	return s.classifyResponse(msg, response, body)
}

var errTimeout = errors.New("timeout")

// classifyError returns the result for a request that got no complete response.
func (s *sender) classifyError(ctx context.Context, msg *message, err error) postResult {
	if refused, ok := errors.AsType[*egress.RefusedError](err); ok {
		return postResult{kind: resultNotSent, err: fmt.Errorf("cannot call the webhook: %w", refused)}
	}
	reason := err.Error()
	if errors.Is(context.Cause(ctx), errTimeout) {
		reason = fmt.Sprintf("timed out after %v (Webhook.Timeout)", s.timeout)
	}
	// Drop everything from the first quotation mark on. The errors of net/http quote the URL, which
	// may be a credential, and whatever the peer sent instead of HTTP.
	reason, _, _ = strings.Cut(reason, `"`)
	return postResult{
		kind: resultUnavailable,
		err:  fmt.Errorf("no response from %s for %s: %s", s.address.Host, msg.describeDocuments(), strings.TrimRight(reason, ": ")),
	}
}

// classifyResponse returns the result for a complete response; see resultKind.
func (s *sender) classifyResponse(msg *message, response *http.Response, body []byte) postResult {
	status := response.StatusCode
	result := postResult{kind: resultUnavailable, status: status, retryAfter: parseRetryAfter(response.Header.Get("Retry-After"), time.Now())}
	reason := maskURLSecrets(parseErrorMessage(body), s.address)
	switch class := status / 100; {
	case class == 2:
		failed, err := parseFailures(body, msg.items)
		if err == nil {
			return postResult{kind: resultAccepted, status: status, failed: failed}
		}
		result.kind, reason = resultServerError, err.Error()
	case class == 3:
		reason = "redirects are not followed: set Webhook.Url to the final address"
	case status == http.StatusGone:
		result.kind = resultGone
	case class == 4 && status != http.StatusRequestTimeout && status != http.StatusTooManyRequests:
		result.kind = resultRejected
	case status == http.StatusInternalServerError:
		result.kind = resultServerError
	}
	if reason != "" {
		reason = ": " + reason
	}
	result.err = fmt.Errorf("%s responded with %s for %s%s", s.address.Host,
		strings.TrimSpace(strconv.Itoa(status)+" "+http.StatusText(status)), msg.describeDocuments(), reason)
	return result
}

// maskURLSecrets masks the URL's path and query values in an error message from the receiver,
// because they may be credentials. It truncates the result to reasonBytesMax.
func maskURLSecrets(text string, address *url.URL) string {
	parts := []string{address.RawQuery, address.EscapedPath(), address.Path}
	for _, values := range address.Query() {
		parts = append(parts, values...)
	}
	for _, part := range parts {
		if len(part) > 3 { // shorter parts are not secrets, and would match ordinary text
			text = strings.ReplaceAll(text, part, redact.Mask)
		}
	}
	if len(text) > reasonBytesMax {
		text = strings.ToValidUTF8(text[:reasonBytesMax], "") + "…"
	}
	return text
}
