package clusterapi

import (
	"context"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/integrity"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func (h *handler) integrityRoutes() []web.Route {
	return web.InGroup("Integrity", []web.Route{
		{
			Method: "POST", Path: "/admin/scrub", Permission: access.Operate,
			Handler:   h.postScrub,
			Summary:   "Starts an operation that checks all pages of this node for damage.",
			Responses: []string{"202 Begun"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/verify", Permission: access.AdminDatabase,
			Handler:   h.postVerify,
			Summary:   "Starts an operation that compares the replicas of a database.",
			Query:     []openapi.Param{{"repair", "bool", "also repair the differences"}},
			Responses: []string{"202 Begun"},
		},
		{
			Method: "GET", Path: "/databases/{db}/admin/verify", Permission: access.AdminDatabase,
			Handler: h.getVerify,
			Summary: "Returns the state of this node's replica, and the outcome of the last comparison.",
			Responses: []string{`200 {State: 'Serving' | 'Behind' | 'Stuck' | 'Damaged', Cause?: string,
				Last: {EndedAt: string, Nodes: string[], Documents: int, Different: int, Repaired: int, Changing: int} | null}`},
		},
	})
}

// integrityProgress is the progress of a scrub in bytes, or of a comparison in documents.
type integrityProgress struct{ Processed, Total int64 }

func (h *handler) postScrub(r *web.Request) error {
	spec := operation.Spec{Kind: "Scrub", Description: "node " + h.server.NodeTag()}
	id, err := h.server.Operations().Start(spec, func(ctx context.Context, report func(any)) (any, error) {
		return h.server.Integrity().Scrub(ctx, func(done, total int64) { report(integrityProgress{done, total}) })
	})
	if err == nil {
		h.env.WriteOperationStarted(r, id)
	}
	return err
}

func (h *handler) postVerify(r *web.Request) (err error) {
	request := integrity.VerifyRequest{Database: r.DB.Name()}
	if request.Repair, err = r.BoolParam("repair"); err != nil {
		return err
	}
	stats, err := r.DB.Stats()
	if err != nil {
		return err
	}
	spec := operation.Spec{
		Database: request.Database, Kind: "VerifyReplicas", Description: request.Database, Permission: access.AdminDatabase,
	}
	id, err := h.server.Operations().Start(spec, func(ctx context.Context, report func(any)) (any, error) {
		request.AfterRange = func(documents int64) error {
			report(integrityProgress{documents, max(documents, stats.Documents.Documents)})
			return nil
		}
		return h.server.Integrity().Verify(ctx, request)
	})
	if err == nil {
		h.env.WriteOperationStarted(r, id)
	}
	return err
}

func (h *handler) getVerify(r *web.Request) error {
	status, err := h.server.Integrity().Status(r.HTTP.Context(), r.DBName)
	if err != nil {
		return err
	}
	return r.JSON(status)
}
