package queryapi

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// indexRoutes returns the routes that define, control and inspect indexes. A "!" after the name of
// a parameter marks it as required (see openapi.Param).
func (h *handler) indexRoutes() []web.Route {
	name := openapi.Param{"name!", "string", "the name of an index (case-insensitive)"}
	optionalName := openapi.Param{"name", "string", "index name (default: all)"}
	names := openapi.Param{"name", "string[]", "index names (default: all)"}
	clusterWide := openapi.Param{"clusterWide", "bool", "accepted and ignored: the change always applies to all nodes"}
	putBodies := []string{"{Indexes: IndexDefinition[]}"}
	putResponses := []string{"201 {Results: {Index: string, RaftCommandIndex: int}[], Warnings?: string[]}"}
	return web.InGroup("Indexes", []web.Route{
		{
			Method: "PUT", Path: "/databases/{db}/indexes", Permission: access.WriteDatabase,
			Handler:   h.putIndexes,
			Summary:   "Creates or updates indexes.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    putBodies,
			Responses: putResponses,
		},
		{
			Method: "PUT", Path: "/databases/{db}/admin/indexes", Permission: access.AdminDatabase,
			Handler:   h.putIndexes,
			Summary:   "Creates or updates indexes. Requires the permission that C# definitions need in RavenDB.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    putBodies,
			Responses: putResponses,
		},
		{
			Method: "GET", Path: "/databases/{db}/indexes", Permission: access.ReadDatabase,
			Handler:   h.getIndexes,
			Summary:   "Returns one index definition or all of them.",
			Query:     []openapi.Param{optionalName, web.StartParam, web.PageSizeParam, {"namesOnly", "bool", "return only the names"}},
			Responses: []string{"200 {Results: (IndexDefinition | string)[]}", "404"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/indexes", Permission: access.AdminDatabase,
			Handler:   h.deleteIndex,
			Summary:   "Deletes an index. Succeeds even if the index does not exist.",
			Query:     []openapi.Param{name, web.RequestIDParam},
			Responses: []string{"204"},
		},
		{
			Method: "RESET", Path: "/databases/{db}/indexes", Permission: access.AdminDatabase,
			Handler: h.resetIndex,
			Summary: "Resets an index.",
			Query: []openapi.Param{
				name,
				{"mode", "'InPlace' | 'SideBySide'", "SideBySide keeps the old index until the new one is up to date"},
				web.RequestIDParam,
			},
			Responses: []string{"200 {Index: string}"},
		},
		{
			Method: "POST", Path: "/databases/{db}/indexes/has-changed", Permission: access.ReadDatabase,
			Handler:   h.postIndexHasChanged,
			Summary:   "Checks whether an index definition differs from the existing one.",
			Bodies:    []string{"IndexDefinition"},
			Responses: []string{"200 {Changed: bool}"},
		},
		{
			Method: "POST", Path: "/databases/{db}/indexes/test", Permission: access.ReadDatabase,
			Handler: h.postIndexDryRun,
			Summary: "Tests an index definition on some documents, without saving anything.",
			Bodies: []string{
				"{Definition: IndexDefinition, Documents?: int | null, Ids?: string[] | null, Query?: string | " +
					"null, QueryParameters?: object | null, Start?: int | null, PageSize?: int | null}",
			},
			Responses: []string{"200 IndexTest"},
		},
		{
			Method: "POST", Path: "/databases/{db}/indexes/set-lock", Permission: access.AdminDatabase,
			Handler:   h.postIndexLock,
			Summary:   "Sets the lock mode of indexes.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"{IndexNames: string[], Mode: 'Unlock' | 'LockedIgnore' | 'LockedError'}"},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/databases/{db}/indexes/set-priority", Permission: access.AdminDatabase,
			Handler:   h.postIndexPriority,
			Summary:   "Sets the priority of indexes.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"{IndexNames: string[], Priority: 'Low' | 'Normal' | 'High'}"},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/indexes/stop", Permission: access.AdminDatabase,
			Handler:   h.postStopIndexes,
			Summary:   "Pauses one index or all indexes until the database reloads.",
			Query:     []openapi.Param{optionalName},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/indexes/start", Permission: access.AdminDatabase,
			Handler:   h.postStartIndexes,
			Summary:   "Resumes one index or all indexes.",
			Query:     []openapi.Param{optionalName},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/indexes/disable", Permission: access.AdminDatabase,
			Handler:   h.postDisableIndex,
			Summary:   "Disables an index.",
			Query:     []openapi.Param{name, clusterWide, web.RequestIDParam},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/indexes/enable", Permission: access.AdminDatabase,
			Handler:   h.postEnableIndex,
			Summary:   "Enables an index.",
			Query:     []openapi.Param{name, clusterWide, web.RequestIDParam},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/databases/{db}/indexes/status", Permission: access.ReadDatabase,
			Handler:   h.getIndexStatus,
			Summary:   "Returns the status of all indexes.",
			Responses: []string{`200 {Status: 'Running' | 'Paused', Indexes: {Name: string, Status: 'Running' | 'Paused' | 'Disabled' | 'Pending'}[]}`},
		},
		{
			Method: "GET", Path: "/databases/{db}/indexes/stats", Permission: access.ReadDatabase,
			Handler:   h.getIndexStats,
			Summary:   "Returns statistics of one index or of all indexes.",
			Query:     []openapi.Param{names},
			Responses: []string{"200 {Results: IndexStats[]}", "404"},
		},
		{
			Method: "GET", Path: "/databases/{db}/indexes/errors", Permission: access.ReadDatabase,
			Handler:   h.getIndexErrors,
			Summary:   "Lists recent indexing errors.",
			Query:     []openapi.Param{names},
			Responses: []string{`200 {Results: {Name: string, Errors: IndexError[]}[]}`, "404"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/indexes/errors", Permission: access.WriteDatabase,
			Handler:   h.deleteIndexErrors,
			Summary:   "Clears the indexing errors.",
			Query:     []openapi.Param{names},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/databases/{db}/indexes/performance", Permission: access.ReadDatabase,
			Handler:   h.getIndexPerformance,
			Summary:   "Returns performance data of recent indexing batches.",
			Query:     []openapi.Param{names},
			Responses: []string{"200 {Results: IndexPerformance[]}", "404"},
		},
		{
			Method: "GET", Path: "/databases/{db}/indexes/performance/live", Permission: access.ReadDatabase,
			Handler:   h.getLiveIndexPerformance,
			Summary:   "Sends performance data of indexing batches over a WebSocket.",
			Query:     []openapi.Param{names},
			Responses: []string{"101", "400 text/plain string"},
		},
		{
			Method: "GET", Path: "/databases/{db}/indexes/map-reduce", Permission: access.ReadDatabase,
			Handler: h.getMapReduce,
			Summary: "Returns the reduce tree of a map-reduce index.",
			Query: []openapi.Param{
				name,
				{"docId", "string", "a document ID: return the paths from it to all results that it contributes to"},
				{"key", "string", "the group key as a JSON array, such as [\"London\"]"},
				{"through", "int = 0", "the Number of an item to descend into; by default, only the root is returned"},
				{"pageSize", "int = 100", "maximum number of results, if neither docId nor key is given"},
			},
			Responses: []string{"200 MapReduce", "404"},
		},
		{
			Method: "GET", Path: "/databases/{db}/indexes/terms", Permission: access.ReadDatabase,
			Handler: h.getIndexTerms,
			Summary: "Lists the terms of an index field.",
			Query: []openapi.Param{
				name,
				{"field!", "string", "the name of a field"},
				{"fromValue", "string", "start after this term"},
				{"pageSize", "int | ''", "maximum number of terms"},
			},
			Responses: []string{"200 {Terms: string[], ResultEtag: int, IndexName: string}", "404"},
		},
	})
}

// codeRoutes returns the routes for analyzers and sorters, which users define as code (state.Code).
func (h *handler) codeRoutes() []web.Route {
	name := openapi.Param{"name!", "string", "the name (case-insensitive)"}
	return web.InGroup("Indexes", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/analyzers", Permission: access.ReadDatabase,
			Handler:   h.getAnalyzers,
			Summary:   "Lists the analyzers of the database, including server-wide ones.",
			Responses: []string{"200 {Analyzers: Code[]}"},
		},
		{
			Method: "POST", Path: "/databases/{db}/analyzers/test", Permission: access.ReadDatabase,
			Handler:   h.postAnalyzerTest,
			Summary:   "Returns the terms that an analyzer produces for a text, without saving anything.",
			Bodies:    []string{"{Code: string, Text: string, Name?: string}"},
			Responses: []string{"200 {Terms: string[], Truncated: bool}"},
		},
		{
			Method: "PUT", Path: "/databases/{db}/admin/analyzers", Permission: access.AdminDatabase,
			Handler:   h.putAnalyzers,
			Summary:   "Creates or replaces analyzers, which split text into terms. Each is a JSON recipe or equivalent C# code.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"{Analyzers: Code[]}"},
			Responses: []string{"201"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/admin/analyzers", Permission: access.AdminDatabase,
			Handler:   h.deleteAnalyzer,
			Summary:   "Deletes an analyzer or sorter. Succeeds even if it does not exist.",
			Query:     []openapi.Param{name, web.RequestIDParam},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/databases/{db}/sorters", Permission: access.ReadDatabase,
			Handler:   h.getSorters,
			Summary:   "Lists the sorters of the database, including server-wide ones.",
			Responses: []string{"200 {Sorters: Code[]}"},
		},
		{
			Method: "PUT", Path: "/databases/{db}/admin/sorters", Permission: access.AdminDatabase,
			Handler:   h.putSorters,
			Summary:   "Creates or replaces sorters: JavaScript functions for order by custom(field, 'name').",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"{Sorters: Code[]}"},
			Responses: []string{"201"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/admin/sorters", Permission: access.AdminDatabase,
			Handler:   h.deleteSorter,
			Summary:   "Deletes an analyzer or sorter. Succeeds even if it does not exist.",
			Query:     []openapi.Param{name, web.RequestIDParam},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/admin/analyzers", Permission: access.Operate,
			Handler:   h.getAnalyzers,
			Summary:   "Lists the server-wide analyzers.",
			Responses: []string{"200 {Analyzers: Code[]}"},
		},
		{
			Method: "PUT", Path: "/admin/analyzers", Permission: access.Operate,
			Handler:   h.putAnalyzers,
			Summary:   "Creates or replaces analyzers, which split text into terms. Each is a JSON recipe or equivalent C# code.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"{Analyzers: Code[]}"},
			Responses: []string{"201"},
		},
		{
			Method: "DELETE", Path: "/admin/analyzers", Permission: access.Operate,
			Handler:   h.deleteAnalyzer,
			Summary:   "Deletes an analyzer or sorter. Succeeds even if it does not exist.",
			Query:     []openapi.Param{name, web.RequestIDParam},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/admin/sorters", Permission: access.Operate,
			Handler:   h.getSorters,
			Summary:   "Lists the server-wide sorters.",
			Responses: []string{"200 {Sorters: Code[]}"},
		},
		{
			Method: "PUT", Path: "/admin/sorters", Permission: access.Operate,
			Handler:   h.putSorters,
			Summary:   "Creates or replaces sorters: JavaScript functions for order by custom(field, 'name').",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"{Sorters: Code[]}"},
			Responses: []string{"201"},
		},
		{
			Method: "DELETE", Path: "/admin/sorters", Permission: access.Operate,
			Handler:   h.deleteSorter,
			Summary:   "Deletes an analyzer or sorter. Succeeds even if it does not exist.",
			Query:     []openapi.Param{name, web.RequestIDParam},
			Responses: []string{"204"},
		},
	})
}
