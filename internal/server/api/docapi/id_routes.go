package docapi

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// idRoutes returns the routes for the two sources of IDs, HiLo ranges and identities, and for
// compare-exchange values, which the cluster stores together with the identities.
func (h *handler) idRoutes() []web.Route {
	identity := openapi.Param{"name!", "string", "the identity's name, with or without | at its end"}
	key := openapi.Param{"key!", "string", "the value's key"}
	index := openapi.Param{"index", "int = 0", "the expected index of the value; 0 if it must not exist"}
	return web.InGroup("IDs and compare-exchange", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/hilo/next", Permission: access.WriteDatabase,
			Handler: h.getNextHiLo,
			Summary: "Reserves a range of IDs for a client (HiLo).",
			Query: []openapi.Param{
				{"tag!", "string", "ID prefix"},
				{"lastBatchSize", "int = 0", "the size of the caller's last range"},
				{"lastRangeAt", "string", "when the caller received its last range"},
				{"lastMax", "int = 0", "the highest number of the caller's last range"},
				{"identityPartsSeparator", "string = /", "separator after the prefix"},
			},
			Responses: []string{"200 {Prefix: string, Low: int, High: int, LastSize: int, ServerTag: string, LastRangeAt: time}"},
		},
		{
			Method: "PUT", Path: "/databases/{db}/hilo/return", Permission: access.WriteDatabase,
			Handler: h.putReturnHiLo,
			Summary: "Returns the unused part of a HiLo range.",
			Query: []openapi.Param{
				{"tag!", "string", "ID prefix"}, {"end!", "int", "the range's High"}, {"last!", "int", "the highest number used"},
			},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/databases/{db}/identity/next", Permission: access.WriteDatabase,
			Handler:   h.postNextIdentity,
			Summary:   "Returns the next value of an identity.",
			Query:     []openapi.Param{identity, web.RequestIDParam},
			Responses: []string{"200 {NewIdentityValue: int}"},
		},
		{
			Method: "POST", Path: "/databases/{db}/identity/seed", Permission: access.WriteDatabase,
			Handler: h.postSeedIdentity,
			Summary: "Sets the latest value of an identity.",
			Query: []openapi.Param{
				identity,
				{"value!", "int", "the number"},
				{"force", "bool", "set the value even if it is lower than the latest one"},
				web.RequestIDParam,
			},
			Responses: []string{"200 {NewSeedValue: int}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/identities", Permission: access.ReadDatabase,
			Handler:   h.getIdentities,
			Summary:   "Lists all identities with their latest values.",
			Responses: []string{"200 {[name]: int}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/cmpxchg", Permission: access.ReadDatabase,
			Handler: h.getCompareExchange,
			Summary: "Reads compare-exchange values.",
			Query: []openapi.Param{
				{"key", "string[]", "the keys of the values"},
				{"startsWith", "string", "key prefix; results are sorted by key"},
				web.StartParam,
				web.PageSizeAllParam,
			},
			Responses: []string{"200 {Results: CompareExchange[]}", "404"},
		},
		{
			Method: "PUT", Path: "/databases/{db}/cmpxchg", Permission: access.WriteDatabase,
			Handler:   h.putCompareExchange,
			Summary:   "Saves a compare-exchange value if its index still matches.",
			Query:     []openapi.Param{key, index, web.RequestIDParam},
			Bodies:    []string{"Held"},
			Responses: []string{"200 Exchanged"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/cmpxchg", Permission: access.WriteDatabase,
			Handler:   h.deleteCompareExchange,
			Summary:   "Deletes a compare-exchange value if its index still matches.",
			Query:     []openapi.Param{key, index, web.RequestIDParam},
			Responses: []string{"200 Exchanged"},
		},
	})
}
