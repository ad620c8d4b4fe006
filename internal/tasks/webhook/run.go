package webhook

import (
	"cmp"
	"context"
	"net/url"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// Options configures Run. All fields are required.
type Options struct {
	Database   string // the database name, sent to the receiver
	DatabaseID string // the same on all nodes; message IDs are derived from it
	// Policy restricts the addresses to which the webhook may connect.
	Policy egress.Policy
	// Secrets provides the signing secrets that the webhook names.
	Secrets redact.Source
	// Jitter returns a random number in [0, 1), which varies the pauses between requests.
	Jitter func() float64
}

// GoneError reports that the receiver responded with status 410. It wants no more requests, so the
// subscription should be disabled.
type GoneError struct{ Reason string }

func (e *GoneError) Error() string { return e.Reason }

// Worker is the subset of *subscription.Worker that Run uses.
type Worker interface {
	Next(ctx context.Context) (*subscription.Batch, error)
	Ack(ctx context.Context, batchID string, failed []subscription.Failure) error
	// Confirm checks that this node still owns the subscription. It does not confirm a batch.
	Confirm(ctx context.Context) error
	// Report shows in the subscription's status why the worker makes no progress. A nil err clears
	// the report.
	Report(err error)
}

// Run posts the batches of w to the webhook of def until ctx is canceled, w ends, or the receiver
// causes a *GoneError. Other problems with the receiver are reported to w, and do not end Run.
func Run(ctx context.Context, def state.Subscription, w Worker, o Options) error {
	if err := Check(def.Webhook); err != nil {
		return err
	}
	address, _ := url.Parse(def.Webhook.URL) // Check has validated the URL
	s := sender{
		Options: o, def: def, worker: w, address: address, transport: o.Policy.Transport(nil),
		timeout: cmp.Or(def.Webhook.Timeout, timeoutDefault),
	}
	s.transport.DisableCompression, s.transport.MaxResponseHeaderBytes = true, headerBytesMax
	defer s.transport.CloseIdleConnections()
	for {
		batch, err := w.Next(ctx)
		if err != nil {
			return err
		}
		failed, err := s.deliver(ctx, batch, batch.Items)
		if err == nil {
			err = w.Ack(ctx, batch.ID, failed)
		}
		if err != nil {
			return err
		}
	}
}
