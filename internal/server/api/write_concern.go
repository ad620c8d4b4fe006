package api

import (
	"context"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// handleWithWriteConcern runs the handler of a route. If the database's write concern is Majority,
// it then waits, before the response is sent, until a majority of the replicas has everything that
// the handler wrote with the request's context. A route needs no code of its own for this, unless
// it starts an operation, which outlives the request; see web.WithLoadThrottling.
func (h *Handler) handleWithWriteConcern(r *web.Request, rt *web.Route) error {
	if r.DB == nil || rt.Permission == access.ReadDatabase || !r.DB.RequiresMajority() {
		defer r.ReleaseReserved()
		return rt.Handler(r)
	}
	r.AwaitsMajority = true
	return r.DB.WithWriteConcern(r.HTTP.Context(), func(ctx context.Context) error {
		r.HTTP = r.HTTP.WithContext(ctx)
		defer r.ReleaseReserved()
		return rt.Handler(r)
	})
}
