package api

import (
	"context"

	"github.com/rookerydb/rookery/internal/database"
)

// handleWithWriteConcern runs the handler of a route. If the database requires a majority, it then
// waits for whatever the handler has written with the context of the request, before the response
// is sent. A route needs no code of its own for that, unless it starts an operation: see asLoad.
func (h *handler) handleWithWriteConcern(r *request, rt *route) error {
	if r.db == nil || rt.needs == mayRead || !r.db.RequiresMajority() {
		return rt.handle(h, r)
	}
	return r.db.WithWriteConcern(r.http.Context(), func(ctx context.Context) error {
		r.http = r.http.WithContext(ctx)
		return rt.handle(h, r)
	})
}

// asLoad wraps the work of an operation that writes to db. Its writes slow down while the majority
// of the replicas lags, and it completes only when the write concern is satisfied.
func asLoad[Progress, Result any](
	db *database.DB, work func(context.Context, func(Progress)) (Result, error),
) func(context.Context, func(Progress)) (Result, error) {
	return func(ctx context.Context, report func(Progress)) (result Result, err error) {
		err = db.RunLoad(ctx, func(ctx context.Context) (err error) {
			result, err = work(ctx, report)
			return err
		})
		return result, err
	}
}
