package api

import (
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// checkServing refuses a request that another replica should get. Health checks always fail, which keeps
// clients away once they have left. Administration and diagnostics always work.
func (h *Handler) checkServing(r *web.Request, rt *web.Route) error {
	refusal := h.server.CheckServing(r.DBName)
	switch {
	case refusal == nil:
		return nil
	case isHealthCheck(r):
		return refusal
	case !changesData(r) && !readsBeforeWriter(rt):
		return nil
	case strings.HasSuffix(rt.Path, "/smuggler/export") && refusal.Condition != replica.Behind:
		return nil // An operator may need the writes that only this replica has.
	case r.DB.IsStrict() && r.Header[web.ConsistencyHeader] != nil && !changesData(r):
		return nil // The client accepts a stale read.
	case refusal.Condition == replica.Stuck && !r.DB.IsStrict() && r.DB.Failed() == nil:
		return nil // On a full disk, reads and deletes work. See failoverStatus for the other writes.
	}
	return refusal
}

// failoverStatus returns 503 instead of code if a request has failed on a full disk or on damage, and
// another replica is serving. Clients then send it there.
func (h *Handler) failoverStatus(r *web.Request, code int, err error) int {
	isLocalFailure := storage.IsDiskFull(err) || fault.Of(err) == fault.Corrupt
	if isLocalFailure && r.DBName != "" && h.server.ShouldFailOver(r.DBName, err) {
		return http.StatusServiceUnavailable
	}
	return code
}
