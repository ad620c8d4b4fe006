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

	"github.com/rookerydb/rookery/internal/base/hidden"
	"github.com/rookerydb/rookery/internal/base/outgoing"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// resultKind classifies the result of a request.
type verdict uint8

const (
	confirmed   verdict = iota // 2xx
	refused                    // 4xx: the documents fail
	gone                       // 410: the receiver wants no more requests
	broken                     // 500: the receiver ran and failed, possibly because of a document
	unavailable                // no response, 3xx, 408, 429 or another 5xx: no document is at fault
	unsent                     // a secret or a setting of this node prevented the request
)

type outcome struct {
	verdict    verdict
	status     int                    // 0 if there was no response
	failed     []subscription.Failure // the failures that a 2xx response lists
	retryAfter time.Duration          // the delay that the receiver requests
	err        error                  // set unless the request was accepted; safe to show in the status
}

// post sends m once.
func (s *sender) post(ctx context.Context, m *message) outcome {
	keys, err := keysOf(s.Secrets, s.def.Webhook.SecretName, s.def.Webhook.PreviousSecretName)
	if err != nil {
		return outcome{verdict: unsent, err: err}
	}
	ctx, cancel := context.WithTimeoutCause(ctx, s.timeout, errTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.def.Webhook.URL, bytes.NewReader(m.body))
	if err != nil {
		return s.unanswered(ctx, m, err)
	}
	timestamp := strconv.FormatInt(time.Now().Unix(), 10)
	request.Header = http.Header{
		"Content-Type": {"application/json"}, "User-Agent": {"Rookery"}, "webhook-id": {m.id}, "webhook-timestamp": {timestamp},
		// not sent, but lets net/http retry on a new connection if the receiver closed an idle one
		"Idempotency-Key": nil,
	}
	if len(keys) > 0 {
		request.Header["webhook-signature"] = []string{signature(keys, m.id, timestamp, m.body)}
	}
	response, err := s.transport.RoundTrip(request) // unlike http.Client, this follows no redirects
	if err != nil {
		return s.unanswered(ctx, m, err)
	}
	defer func() { _ = response.Body.Close() }() // nothing more is needed from the body
	body, err := io.ReadAll(io.LimitReader(response.Body, responseBytesMax+1))
	if err != nil { // the missing part may have listed failures
		return s.unanswered(ctx, m, err)
	}
	return s.answered(m, response, body)
}

var errTimeout = errors.New("timeout")

func (s *sender) unanswered(ctx context.Context, m *message, err error) outcome {
	if policy, ok := errors.AsType[*outgoing.RefusedError](err); ok {
		return outcome{verdict: unsent, err: fmt.Errorf("cannot call the webhook: %w", policy)}
	}
	why := err.Error()
	if errors.Is(context.Cause(ctx), errTimeout) {
		why = fmt.Sprintf("timed out after %v (Webhook.Timeout)", s.timeout)
	}
	why, _, _ = strings.Cut(why, `"`) // net/http quotes URLs, and whatever a peer sent instead of HTTP
	return outcome{verdict: unavailable, err: fmt.Errorf("no response from %s for %s: %s", s.address.Host, m.subject(), strings.TrimRight(why, ": "))}
}

func (s *sender) answered(m *message, response *http.Response, body []byte) outcome {
	status := response.StatusCode
	o := outcome{verdict: unavailable, status: status, retryAfter: retryAfter(response.Header.Get("Retry-After"), time.Now())}
	why := masked(reasonIn(body), s.address)
	switch class := status / 100; {
	case class == 2:
		failed, err := failuresIn(body, m.items)
		if err == nil {
			return outcome{verdict: confirmed, status: status, failed: failed}
		}
		o.verdict, why = broken, err.Error()
	case class == 3:
		why = "redirects are not followed: set Webhook.Url to the final address"
	case status == http.StatusGone:
		o.verdict = gone
	case class == 4 && status != http.StatusRequestTimeout && status != http.StatusTooManyRequests:
		o.verdict = refused
	case status == http.StatusInternalServerError:
		o.verdict = broken
	}
	if why != "" {
		why = ": " + why
	}
	o.err = fmt.Errorf("%s responded with %s for %s%s", s.address.Host, strings.TrimSpace(strconv.Itoa(status)+" "+http.StatusText(status)), m.subject(), why)
	return o
}

// maskURLSecrets masks the parts of the URL that may be credentials in a receiver's message, and
// truncates the message.
func masked(text string, address *url.URL) string {
	parts := []string{address.RawQuery, address.EscapedPath(), address.Path}
	for _, values := range address.Query() {
		parts = append(parts, values...)
	}
	for _, part := range parts {
		if len(part) > 3 { // shorter parts are not secrets, and would match ordinary text
			text = strings.ReplaceAll(text, part, hidden.Mask)
		}
	}
	if len(text) > reasonBytesMax {
		text = strings.ToValidUTF8(text[:reasonBytesMax], "") + "…"
	}
	return text
}
