package docapi

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func (h *handler) validationRoutes() []web.Route {
	return web.InGroup("Documents", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/schema-validation/config", Permission: access.ReadDatabase,
			Handler:   h.getSchemaValidation,
			Summary:   "Returns the schemas of the collections.",
			Responses: []string{"200 SchemaValidation"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/schema-validation/config", Permission: access.AdminDatabase,
			Handler:   h.postSchemaValidation,
			Summary:   "Replaces the schemas of all collections.",
			Query:     []openapi.Param{web.RequestIDParam, web.RecordEtagParam},
			Bodies:    []string{"SchemaValidation"},
			Responses: []string{"200 {RaftCommandIndex: int, Warnings?: string[]}"},
		},
		{
			// The work that a schema demands for one document has no limit, so only administrators may send one.
			Method: "POST", Path: "/databases/{db}/schema-validation/validate", Permission: access.AdminDatabase,
			Handler: h.postSchemaAudit,
			Summary: "Starts an operation that checks stored documents against a schema.",
			Bodies: []string{"{Collection: string, SchemaDefinition?: string | null, MaxErrorMessages?: int | null, " +
				"MaxDocumentsToValidate?: int | null, StartEtag?: int | null}"},
			Responses: []string{"202 Begun"},
		},
	})
}
