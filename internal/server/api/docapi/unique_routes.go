package docapi

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func (h *handler) uniqueRoutes() []web.Route {
	return web.InGroup("Documents", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/unique-constraints", Permission: access.ReadDatabase,
			Handler: h.getUniqueConstraints,
			Summary: "Lists the unique constraints.",
			Responses: []string{"200 {Results: {Name: string, Collection: string, Fields: string[], CaseSensitive: bool, Where?: string, " +
				"State: 'Building' | 'Validating' | 'Active', TotalDuplicates: int}[]}"},
		},
		{
			Method: "PUT", Path: "/databases/{db}/admin/unique-constraints", Permission: access.AdminDatabase,
			Handler:   h.putUniqueConstraint,
			Summary:   "Adds a unique constraint to a strict database, unless documents violate it.",
			Query:     []openapi.Param{{"dryRun", "bool", "only look for duplicates"}},
			Bodies:    []string{"UniqueConstraint"},
			Responses: []string{"200 {Name: string, Collection: string, Fields: string[], CaseSensitive: bool, Where?: string, Hints?: Hint[]}"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/admin/unique-constraints", Permission: access.AdminDatabase,
			Handler:   h.deleteUniqueConstraint,
			Summary:   "Removes a unique constraint.",
			Query:     []openapi.Param{{"name!", "string", "the name of the constraint"}},
			Responses: []string{"204"},
		},
	})
}
