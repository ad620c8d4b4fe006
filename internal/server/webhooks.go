package server

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
	"github.com/rookerydb/rookery/internal/tasks/webhook"
)

// webhooks returns the worker for the unit's subscriptions that have a webhook.
func (u *unit) webhooks(s *Server) func(context.Context, state.Subscription, *subscription.Worker) error {
	return func(ctx context.Context, def state.Subscription, w *subscription.Worker) error {
		return webhook.Run(ctx, def, w, webhook.Options{
			Database: u.record.Name, DatabaseID: u.record.ID, Policy: s.config.Outgoing, Secrets: s, Jitter: s.newRand().Float64,
		})
	}
}
