package docapi

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// revisionRoutes returns the routes for revisions. Their group in the HTTP reference also includes
// the routes for conflicts, and for the configuration of expiration, refresh and compression.
func (h *handler) revisionRoutes() []web.Route {
	return web.InGroup("Revisions", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/revisions", Permission: access.ReadDatabase,
			Handler: h.getRevisions,
			Summary: "Returns the revisions of a document, or revisions by change vector.",
			Query: []openapi.Param{
				{"id", "string", "the document ID; optional with changeVector"},
				{"changeVector", "string[]", "change vectors of revisions"},
				{"before", "time", "return only the newest revision at or before this time"},
				web.StartParam, web.PageSizeParam, web.MetadataOnlyParam,
			},
			Headers:   []string{"If-None-Match", "Rookery-Snapshot"},
			Responses: []string{"200 {Results: (Document | null)[], TotalResults?: int}", "304", "404 {Results: null[]}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/revisions/bin", Permission: access.ReadDatabase,
			Handler:   h.getRevisionsBin,
			Summary:   "Lists deleted documents that still have revisions, newest first.",
			Query:     []openapi.Param{{"etag", "int = 0", "the etag to start at; 0 for the newest"}, web.StartParam, web.PageSizeParam},
			Headers:   []string{"If-None-Match", "Rookery-Snapshot"},
			Responses: []string{"200 {Results: Document[]}", "304"},
		},
		{
			Method: "GET", Path: "/databases/{db}/revisions/count", Permission: access.ReadDatabase,
			Handler:   h.getRevisionCount,
			Summary:   "Counts the revisions of a document.",
			Query:     []openapi.Param{idParam},
			Headers:   []string{"Rookery-Snapshot"},
			Responses: []string{"200 {RevisionsCount: int}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/revisions/collections/stats", Permission: access.ReadDatabase,
			Handler:   h.getRevisionCounts,
			Summary:   "Counts the revisions in each collection.",
			Responses: []string{"200 {CountOfRevisions: int, Collections: {[name]: int}}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/revisions/config", Permission: access.ReadDatabase,
			Handler:   h.getRevisionsConfiguration,
			Summary:   "Returns the revisions configuration.",
			Responses: []string{"200 RevisionsConfiguration | null"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/revisions/config", Permission: access.AdminDatabase,
			Handler:   h.postRevisionsConfiguration,
			Summary:   "Sets the revisions configuration.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"RevisionsConfiguration"},
			Responses: []string{"200 Decided"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/revisions/config/enforce", Permission: access.AdminDatabase,
			Handler:   h.postEnforceRevisions,
			Summary:   "Starts an operation that enforces the revisions configuration on existing revisions.",
			Bodies:    []string{"{IncludeForceCreated?: bool | null, Collections?: string[] | null, MaxOpsPerSecond?: int | null}"},
			Responses: []string{"202 Begun"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/admin/revisions", Permission: access.AdminDatabase,
			Handler: h.deleteRevisions,
			Summary: "Deletes revisions of one or more documents.",
			Bodies: []string{`{DocumentIds: string[], RevisionsChangeVectors?: string[] | null, From?: time | null, To?: time | null,
				RemoveForceCreatedRevisions?: bool | null}`},
			Responses: []string{"200 {TotalDeletes: int}"},
		},
		{
			Method: "POST", Path: "/databases/{db}/revisions/revert", Permission: access.AdminDatabase,
			Handler:   h.postRevert,
			Summary:   "Starts an operation that reverts all documents to a point in time.",
			Bodies:    []string{"{Time: time, WindowInSec?: int | null, Collections?: string[] | null}"},
			Responses: []string{"202 Begun"},
		},
		{
			Method: "POST", Path: "/databases/{db}/revisions/revert/docs", Permission: access.WriteDatabase,
			Handler:   h.postRevertDocuments,
			Summary:   "Reverts documents to given revisions.",
			Bodies:    []string{"{IdToChangeVector: {[id]: string}}"},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/databases/{db}/revisions/conflicts/config", Permission: access.ReadDatabase,
			Handler:   h.getConflictRevisionsConfiguration,
			Summary:   "Returns the revisions configuration for conflicting documents.",
			Responses: []string{"200 Kept | null"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/revisions/conflicts/config", Permission: access.AdminDatabase,
			Handler:   h.postConflictRevisionsConfiguration,
			Summary:   "Sets the revisions configuration for conflicting documents.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"Kept"},
			Responses: []string{"200 Decided"},
		},
		{
			Method: "GET", Path: "/databases/{db}/replication/conflicts", Permission: access.ReadDatabase,
			Handler:   h.getConflicts,
			Summary:   "Returns the conflicting versions of one document or of all documents.",
			Query:     []openapi.Param{{"docId", "string", "the document ID"}, web.StartParam, web.PageSizeParam},
			Headers:   []string{"Rookery-Snapshot"},
			Responses: []string{"200 {Id?: string, TotalResults: int, Results: Version[], LargestEtag: int}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/expiration/config", Permission: access.ReadDatabase,
			Handler:   h.getExpirationConfiguration,
			Summary:   "Returns the document expiration configuration.",
			Responses: []string{"200 ScheduleConfiguration | null"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/expiration/config", Permission: access.AdminDatabase,
			Handler:   h.postExpirationConfiguration,
			Summary:   "Sets the document expiration configuration.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"ScheduleConfiguration"},
			Responses: []string{"200 Decided"},
		},
		{
			Method: "GET", Path: "/databases/{db}/refresh/config", Permission: access.ReadDatabase,
			Handler:   h.getRefreshConfiguration,
			Summary:   "Returns the document refresh configuration.",
			Responses: []string{"200 ScheduleConfiguration | null"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/refresh/config", Permission: access.AdminDatabase,
			Handler:   h.postRefreshConfiguration,
			Summary:   "Sets the document refresh configuration.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"ScheduleConfiguration"},
			Responses: []string{"200 Decided"},
		},
		{
			Method: "GET", Path: "/databases/{db}/data-archival/config", Permission: access.ReadDatabase,
			Handler:   h.getArchivalConfiguration,
			Summary:   "Returns the data archival configuration.",
			Responses: []string{"200 ScheduleConfiguration | null"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/data-archival/config", Permission: access.AdminDatabase,
			Handler:   h.postArchivalConfiguration,
			Summary:   "Sets the data archival configuration.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"ScheduleConfiguration"},
			Responses: []string{"200 Decided"},
		},
		{
			Method: "GET", Path: "/databases/{db}/documents-compression/config", Permission: access.ReadDatabase,
			Handler:   h.getCompressionConfiguration,
			Summary:   "Returns the documents compression configuration.",
			Responses: []string{"200 CompressionConfiguration | null"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/documents-compression/config", Permission: access.AdminDatabase,
			Handler:   h.postCompressionConfiguration,
			Summary:   "Sets the documents compression configuration.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"CompressionConfiguration"},
			Responses: []string{"200 Decided"},
		},
	})
}
