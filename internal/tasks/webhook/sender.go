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
	backoff time.Duration // length of the last pause, without jitter; reset to 0 by an accepted request
}

// deliver posts items, which are all or part of batch, until the receiver has accepted or rejected
// each one, and returns the failures among them. The error is ctx.Err(), an error of the worker, or
// a *GoneError.
func (s *sender) deliver(ctx context.Context, batch *subscription.Batch, items []subscription.Item) ([]subscription.Failure, error) {
	msg, serverErrors := s.newMessage(batch, items), 0
	for {
		// Another node may have taken over the subscription during a pause.
		if err := s.worker.Confirm(ctx); err != nil {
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
			// Clear any earlier error from the subscription's status. result.err does not belong
			// there, because it is recorded with the failed documents.
			s.worker.Report(nil)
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

// deliverEach posts the items of a rejected message one by one to find the faulty items, so that no
// failed delivery is counted against the others.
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

// blamesDocuments reports whether a resultServerError (usually status 500) should count as a
// failure of the documents rather than as an outage of the receiver. That requires a subscription
// with a retry limit, and a message that has received that result serverErrorsMax times. A message
// is blamed at once if one of its documents is being redelivered (Item.Try > 1), so that this
// document does not delay the others again.
//
// The only way to distinguish a bad document from a broken receiver is to send another document.
// The backoff limits the damage of a wrong guess: only an accepted request resets it, so a receiver
// that fails every request sees fewer and fewer documents.
func (s *sender) blamesDocuments(items []subscription.Item, serverErrors int) bool {
	return s.def.Retries > 0 &&
		(serverErrors >= serverErrorsMax || slices.ContainsFunc(items, func(item subscription.Item) bool { return item.Try > 1 }))
}

// rejectsSender reports whether a status rejects the request's credentials or method rather than
// its documents. Posting the documents one by one would then give the same result for each.
func rejectsSender(status int) bool {
	return status == http.StatusUnauthorized || status == http.StatusMethodNotAllowed
}

// wait reports the failure to the worker, and pauses before the next request: for recheckInterval
// if the request was not sent, and otherwise for the growing backoff or the receiver's Retry-After,
// whichever is longer.
func (s *sender) wait(ctx context.Context, result postResult) error {
	delay, reported := recheckInterval, result.err
	if result.kind != resultNotSent {
		minDelay, maxDelay := s.def.Backoff()
		s.backoff = retry.Backoff{Min: minDelay, Max: maxDelay}.Next(s.backoff)
		delay = max(retry.Jitter(s.backoff, jitterFractionMax*s.Jitter()), result.retryAfter)
		reported = fmt.Errorf("%w; next try at %s", result.err, time.Now().Add(delay).UTC().Format(time.RFC3339))
	}
	s.worker.Report(reported)
	return retry.Sleep(ctx, delay)
}
