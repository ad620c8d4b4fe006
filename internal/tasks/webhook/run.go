package webhook

import (
	"cmp"
	"context"
	"net/url"

	"github.com/rookerydb/rookery/internal/base/hidden"
	"github.com/rookerydb/rookery/internal/base/outgoing"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// Options says what a webhook works with. All fields are needed.
type Options struct {
	Database   string // its name, for the receiver
	DatabaseID string // the same on all nodes
	Policy     outgoing.Policy
	Secrets    hidden.Source
	// Jitter returns a random number from 0 up to 1.
	Jitter func() float64
}

// GoneError reports a receiver that has responded with 410: it wants no more, and the subscription is to be disabled.
type GoneError struct{ Reason string }

func (e *GoneError) Error() string { return e.Reason }

// Worker is what Run needs of a *subscription.Worker.
type Worker interface {
	Next(ctx context.Context) (*subscription.Batch, error)
	Ack(ctx context.Context, batchID string, failed []subscription.Failure) error
	Confirm(ctx context.Context) error
	Report(trouble error)
}

// Run posts the batches of w to the webhook of def, until ctx or w ends, or with a *GoneError. Other trouble with the receiver does not end it, but is reported to w.
func Run(ctx context.Context, def state.Subscription, w Worker, o Options) error {
	if err := Check(def.Webhook); err != nil {
		return err
	}
	address, _ := url.Parse(def.Webhook.URL) // as Check has
	s := sender{Options: o, def: def, worker: w, address: address, transport: o.Policy.Transport(nil), timeout: cmp.Or(def.Webhook.Timeout, timeoutDefault)}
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
