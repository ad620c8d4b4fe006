package webhook

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// sender delivers batches, one request at a time.
type sender struct {
	Options
	def       state.Subscription
	address   *url.URL
	transport *http.Transport
	timeout   time.Duration

	worker  Worker
	backoff time.Duration // the last pause before jitter; reset to 0 by an accepted request
}

// deliver posts some items of a batch until the receiver has accepted or rejected each one. It
// returns ctx.Err(), an error of the worker, or a *GoneError.
func (s *sender) deliver(ctx context.Context, batch *subscription.Batch, items []subscription.Item) ([]subscription.Failure, error) {
	msg, serverErrors := s.newMessage(batch, items), 0
	for {
		if err := s.worker.Confirm(ctx); err != nil { // another node may have taken over during a pause
			return nil, err
		}
		result := s.post(ctx, msg)
		if result.kind == resultServerError {
			serverErrors++
		}
		switch {
		case result.kind == resultAccepted:
			s.backoff = 0
			s.worker.Report(nil)
			return result.failed, nil
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case result.kind == resultGone:
			return nil, &GoneError{Reason: result.err.Error()}
		case result.kind == resultRejected, result.kind == resultServerError && s.blamesDocuments(items, serverErrors):
			s.worker.Report(nil) // from here on, the error is recorded with the documents
			if len(items) == 1 || rejectsSender(result.status) {
				return msg.failures(result.err), nil
			}
			return s.deliverEach(ctx, batch, items)
		}
		if err := s.wait(ctx, result); err != nil {
			return nil, err
		}
	}
}

// deliverEach posts the items one by one to find the faulty items, so that the others do not use up
// a retry.
func (s *sender) deliverEach(
	ctx context.Context, batch *subscription.Batch, items []subscription.Item,
) (failed []subscription.Failure, err error) {
	for single := range slices.Chunk(items, 1) {
		failures, err := s.deliver(ctx, batch, single)
		if err != nil {
			return nil, err
		}
		failed = append(failed, failures...)
	}
	return failed, nil
}

// blamesDocuments reports whether status 500 should count as a failure of the documents.
//
// The only way to distinguish a bad document from a broken receiver is to send another document.
// The backoff limits the damage of a wrong guess: only an accepted request resets it, so a receiver
// that fails every request sees fewer and fewer documents. A document that has failed before is
// blamed at once, so that it does not hold up the others again.
func (s *sender) blamesDocuments(items []subscription.Item, serverErrors int) bool {
	return s.def.Retries > 0 &&
		(serverErrors >= serverErrorsMax || slices.ContainsFunc(items, func(item subscription.Item) bool { return item.Try > 1 }))
}

// rejectsSender reports whether a status rejects the sender, and so would be the same for every
// document.
func rejectsSender(status int) bool {
	return status == http.StatusUnauthorized || status == http.StatusMethodNotAllowed
}

// wait reports the failure to the worker, and pauses before the next request.
func (s *sender) wait(ctx context.Context, result postResult) error {
	delay, reported := recheckInterval, result.err
	if result.kind != resultNotSent {
		minDelay, maxDelay := s.def.Backoff()
		s.backoff = retry.Backoff{Min: minDelay, Max: maxDelay}.Next(s.backoff)
		delay = max(retry.Jitter(s.backoff, jitter*s.Jitter()), result.retryAfter)
		reported = fmt.Errorf("%w; next try at %s", result.err, time.Now().Add(delay).UTC().Format(time.RFC3339))
	}
	s.worker.Report(reported)
	return retry.Sleep(ctx, delay)
}
