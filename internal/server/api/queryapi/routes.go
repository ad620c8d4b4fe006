package queryapi

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// handler holds the dependencies of this package's routes.
type handler struct {
	env      *web.Env
	server   *server.Server
	executor *executor.Executor
	now      func() time.Time
}

// Routes returns the routes for queries, indexes and streams.
func Routes(env *web.Env) []web.Route {
	h := &handler{
		env:      env,
		server:   env.Server,
		executor: env.Executor,
		now:      env.Now,
	}
	return slices.Concat(
		h.nodeRoutes(),
		h.diagnosticRoutes(),
		h.shapeRoutes(),
		h.queryRoutes(),
		h.indexRoutes(),
		h.codeRoutes(),
		h.documentRoutes(),
	)
}

// queryHashParam describes a parameter in which clients send a hash of the query in the body, so
// that different queries have different URLs in a cache.
var (
	queryHashParam = openapi.Param{"queryHash", "string", "for HTTP caches; ignored by the server"}
)

// nodeRoutes returns the routes that list the running queries of all databases on this node.
func (h *handler) nodeRoutes() []web.Route {
	return web.InGroup("Node and cluster", []web.Route{
		{
			Method: "GET", Path: "/debug/queries/running", Permission: access.Operate,
			Handler:   h.getRunningQueries,
			Summary:   "Lists running queries in all databases.",
			Responses: []string{"200 RunningQueries"},
		},
		{
			Method: "GET", Path: "/debug/queries/running/live", Permission: access.Operate,
			Handler:   h.getLiveRunningQueries,
			Summary:   "Sends the running queries over a WebSocket.",
			Responses: []string{"101", "400 text/plain string"},
		},
	})
}

// diagnosticRoutes returns the routes that list and kill the running queries of one database.
func (h *handler) diagnosticRoutes() []web.Route {
	return web.InGroup("Database diagnostics", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/debug/queries/running", Permission: access.ReadDatabase,
			Handler:   h.getRunningQueries,
			Summary:   "Lists running queries.",
			Responses: []string{"200 RunningQueries"},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/queries/running/live", Permission: access.ReadDatabase,
			Handler:   h.getLiveRunningQueries,
			Summary:   "Sends the running queries over a WebSocket.",
			Responses: []string{"101", "400 text/plain string"},
		},
		{
			Method: "POST", Path: "/databases/{db}/debug/queries/kill", Permission: access.WriteDatabase,
			Handler: h.killQuery,
			Summary: "Kills a running query.",
			Query: []openapi.Param{
				{"id!", "int", "its QueryId"}, {"indexName", "string", "the index that the query uses; any other name is an error"},
			},
			Responses: []string{"204"},
		},
	})
}

// queryRoutes returns the routes that run queries, stream their results, and patch or delete by
// query. A "!" after the name of a parameter marks it as required (see openapi.Param).
func (h *handler) queryRoutes() []web.Route {
	queryParam := openapi.Param{"query!", "string", "the query"}
	parametersParam := openapi.Param{"parameters", "string", "query parameters as a JSON object"}
	format := openapi.Param{
		"format", "'json' | 'jsonl' | 'csv' | 'array' | 'lines'",
		"jsonl: one line per result, in the property Item; csv: a table; array, lines: only the results, as an array or one per line",
	}
	field := openapi.Param{"field", "string", "a CSV column: @id, or a path such as Address.City or Lines[].Product; can be repeated (default: all fields)"}
	streamResponses := []string{
		"200 {Results: Document[], ResultEtag: int, IsStale: bool, IndexName: string, TotalResults: int, " +
			"IndexTimestamp: string, Includes?: {[id]: Document}, ...} | Document[]",
		"200 application/x-ndjson", "200 text/csv",
	}
	debug := openapi.Param{
		"debug", "'explain' | 'entries' | 'steps'",
		"explain: show which index would be used, and why; entries: return index entries instead of documents; " +
			"steps: run the query, and return the rows and the time of each step",
	}
	byQueryParams := []openapi.Param{
		{"allowStale", "bool", "accept stale results"},
		{"staleTimeout", "string", "how long to wait for the index: milliseconds or a time span such as 00:00:15"},
		{"maxOpsPerSec", "int", "maximum number of documents per second"},
		{"waitForIndexesTimeout", "span", "how long the operation waits for the indexes to process its changes"},
		{"throwOnTimeoutInWaitForIndexes", "bool = true", "fail if that wait times out, although the changes remain"},
		{"waitForSpecificIndexes", "string[]", "which indexes to wait for, instead of those of the matched collections"},
		{"details", "bool", "include details for each document in the result"},
		{"test", "bool", "change nothing, and respond like queries/test"},
	}
	ignoreMaxSteps := openapi.Param{"ignoreMaxStepsForScript", "bool", "ignore the maximum number of script steps"}
	allowHints := openapi.Param{"allowHints", "bool", "run the query even if Query.FailOnHints refuses one of its hints"}
	const matches = "TotalResults: int, IndexName: string, IsStale: bool, Hints?: Hint[], RefusedKinds?: string[]"
	const testedPatch = "200 {" + matches + ", Id: string | null, Patched: Patched | null}"
	const testedDelete = "200 {" + matches + "}"
	return web.InGroup("Queries", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/queries", Permission: access.ReadDatabase,
			Handler: h.getQuery,
			Summary: "Runs a query from the URL.",
			Query: []openapi.Param{
				queryParam, parametersParam, web.StartParam, web.PageSizeAllParam, web.MetadataOnlyParam, debug, allowHints,
			},
			Headers:   []string{"If-None-Match", "Rookery-Snapshot"},
			Responses: []string{"200 Rows | Explained", "304"},
		},
		{
			Method: "POST", Path: "/databases/{db}/queries", Permission: access.ReadDatabase,
			Handler: h.postQuery,
			Summary: "Runs a query.",
			Query: []openapi.Param{
				queryHashParam, web.MetadataOnlyParam,
				{"addTimeSeriesNames", "bool", "accepted and ignored"},
				debug,
				allowHints,
			},
			Headers:   []string{"If-None-Match", "Rookery-Snapshot"},
			Bodies:    []string{"Query"},
			Responses: []string{"200 Rows | Explained", "304"},
		},
		{
			Method: "PATCH", Path: "/databases/{db}/queries", Permission: access.WriteDatabase,
			Handler:   withTestParam(h.patchByQuery, h.dryRunPatchByQuery),
			Summary:   "Starts an operation that patches all documents matching a query.",
			Query:     append(slices.Clip(byQueryParams), ignoreMaxSteps),
			Bodies:    []string{"{Query: Query}"},
			Responses: []string{"202 Begun", testedPatch},
		},
		{
			Method: "PATCH", Path: "/databases/{db}/queries/test", Permission: access.WriteDatabase,
			Handler: h.dryRunPatchByQuery,
			Summary: "Tests a patch by query on one document, without saving anything.",
			Query: []openapi.Param{
				{"id", "string", "ID of the document to test on (default: the first match)"}, ignoreMaxSteps,
			},
			Bodies:    []string{"{Query: Query}"},
			Responses: []string{testedPatch},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/queries", Permission: access.WriteDatabase,
			Handler:   withTestParam(h.deleteByQuery, h.dryRunDeleteByQuery),
			Summary:   "Starts an operation that deletes all documents matching a query.",
			Query:     byQueryParams,
			Bodies:    []string{"Query"},
			Responses: []string{"202 Begun", testedDelete},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/queries/test", Permission: access.WriteDatabase,
			Handler:   h.dryRunDeleteByQuery,
			Summary:   "Counts the documents that a delete by query would delete, without deleting them.",
			Bodies:    []string{"Query"},
			Responses: []string{testedDelete},
		},
		{
			Method: "GET", Path: "/databases/{db}/streams/queries", Permission: access.ReadDatabase,
			Handler: h.getQueryStream,
			Summary: "Streams all results of a query that is given in the URL.",
			Query: []openapi.Param{
				queryParam, parametersParam, web.StartParam, web.PageSizeAllParam, format, field, render.SpreadsheetParam, render.DecimalParam,
				allowHints,
			},
			Headers:   []string{"Rookery-Snapshot"},
			Responses: streamResponses,
		},
		{
			Method: "POST", Path: "/databases/{db}/streams/queries", Permission: access.ReadDatabase,
			Handler:   h.postQueryStream,
			Summary:   "Streams all results of a query from one snapshot.",
			Query:     []openapi.Param{format, field, render.SpreadsheetParam, render.DecimalParam, allowHints},
			Headers:   []string{"Rookery-Snapshot"},
			Bodies:    []string{"Query"},
			Responses: streamResponses,
		},
	})
}

// documentRoutes returns the route that streams documents without a query. It is in this package
// because it shares its output formats with query streams.
func (h *handler) documentRoutes() []web.Route {
	return web.InGroup("Documents", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/streams/docs", Permission: access.ReadDatabase,
			Handler: h.getDocumentStream,
			Summary: "Streams documents by ID prefix or in write order.",
			Query: []openapi.Param{
				{"startsWith", "string", "ID prefix; results are sorted by ID"},
				{"matches", "string", "patterns for the rest of the ID"},
				{"exclude", "string", "patterns of IDs to exclude"},
				{"startAfter", "string", "start after this ID"},
				{"fromEtag", "int", "return the documents written after this etag, in etag order"},
				{
					"format", "'json' | 'jsonl' | 'csv' | 'array' | 'lines'",
					"jsonl, lines: one document per line; csv: a table; array: only the documents",
				},
				{"field", "string", "a CSV column: @id, or a path such as Address.City or Lines[].Product; can be repeated (default: all fields)"},
				render.SpreadsheetParam, render.DecimalParam, web.StartParam, web.PageSizeAllParam,
			},
			Headers:   []string{"Rookery-Snapshot"},
			Responses: []string{"200 {Results: Document[]} | Document[]", "200 application/x-ndjson", "200 text/csv"},
		},
	})
}
