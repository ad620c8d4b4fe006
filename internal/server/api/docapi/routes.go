package docapi

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/server/membership"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// handler holds the dependencies of this package's routes.
type handler struct {
	env        *web.Env
	server     *server.Server
	clusterTx  *clustertx.Service
	membership *membership.Service
	executor   *executor.Executor
	now        func() time.Time

	bulkKinds      []bulkKind
	changesBuffers chan []byte
}

// Routes returns the routes for documents, batches, attachments, counters, time series, revisions,
// compare-exchange values and change notifications. Type names in their bodies and responses, such
// as Decided and Kept, refer to the shared types in schemas.go of package api.
func Routes(env *web.Env) []web.Route {
	h := &handler{
		env:        env,
		server:     env.Server,
		clusterTx:  env.ClusterTx,
		membership: env.Membership,
		executor:   env.Executor,
		now:        env.Now,
		bulkKinds:  newBulkKinds(),

		changesBuffers: newChangesBuffers(),
	}
	return slices.Concat(
		h.conflictSolverRoutes(),
		h.collectionRoutes(),
		h.documentRoutes(),
		h.uniqueRoutes(),
		h.validationRoutes(),
		h.snapshotRoutes(),
		h.attachmentRoutes(),
		h.revisionRoutes(),
		h.timeSeriesRoutes(),
		h.counterRoutes(),
		h.idRoutes(),
	)
}

// Descriptions of query parameters that several routes share. The document ID is called id in some
// routes and docId in others. A "!" marks a required parameter.
var (
	idParam         = openapi.Param{"id!", "string", "the document ID"}
	docIDParam      = openapi.Param{"docId!", "string", "the document ID"}
	collectionParam = openapi.Param{"collection", "string", "the name of a collection (default: all documents)"}
)

func (h *handler) conflictSolverRoutes() []web.Route {
	return web.InGroup("Server-wide database management", []web.Route{
		{
			Method: "POST", Path: "/admin/replication/conflicts/solver", Permission: access.Operate,
			Handler:   h.postConflictSolver,
			Summary:   "Sets how conflicts are resolved: by a script for each collection, or to the latest version.",
			Query:     []openapi.Param{web.DatabaseNameParam, web.RequestIDParam},
			Bodies:    []string{"ConflictResolution | null"},
			Responses: []string{"200 {Key: string, RaftCommandIndex: int, Solver: object | null}"},
		},
	})
}

func (h *handler) collectionRoutes() []web.Route {
	return web.InGroup("Database management", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/collections/schema", Permission: access.ReadDatabase,
			Handler: h.getSchema,
			Summary: "Returns the fields of a collection with their types and example values, from a sample.",
			Query: []openapi.Param{
				{"name!", "string", "the collection"}, {"sample", "int", "how many documents to examine: 1,000 by default, 10,000 at most"},
			},
			Headers: []string{"Rookery-Snapshot"},
			Responses: []string{
				`200 {Collection: string, Documents: int, Sampled: int, Truncated: bool, Fields: {Path: string, Count: int, Types: {[type]: int}, Samples: any[]}[]}`,
			},
		},
		{
			Method: "GET", Path: "/databases/{db}/studio/collections/preview", Permission: access.ReadDatabase,
			Handler: h.getPreview,
			Summary: "Returns a page of documents as table rows, most recently written first.",
			Query: []openapi.Param{
				collectionParam,
				{"column", "string[]", "paths of the fields to show, such as Address.City (default: all)"},
				web.StartParam, web.PageSizeParam,
			},
			Headers: []string{"If-None-Match", "Rookery-Snapshot"},
			Responses: []string{`200 {TotalResults: int, Results: {Id: string, Collection: string, ChangeVector: string, LastModified: time, Size: int, Values: {[column]: any}, Cut: string[]}[],
				AvailableColumns: string[]}`, "304"},
		},
		{
			Method: "GET", Path: "/databases/{db}/studio/collections/fields", Permission: access.ReadDatabase,
			Handler: h.getCollectionFields,
			Summary: "Returns the fields found in a sample of documents.",
			Query:   []openapi.Param{collectionParam},
			Headers: []string{"Rookery-Snapshot"},
			Responses: []string{`200 {DocumentsSampled: int, IsCut: bool,
				Fields: {Name: string, Documents: int, Types: ('Null' | 'Boolean' | 'Number' | 'String' | 'Array' | 'Object')[]}[]}`},
		},
	})
}

func (h *handler) documentRoutes() []web.Route {
	includeParams := []openapi.Param{
		{"include", "string[]", "paths of properties with document IDs; includes these documents (Includes)"},
		{"revisions", "string[]", "paths of properties with change vectors; includes their revisions (RevisionIncludes)"},
		{"revisionsBefore", "time", "a date; includes the latest revisions up to that date (RevisionIncludes)"},
		{"counter", "string[]", "counters to include, or @all_counters (CounterIncludes)"},
		{"cmpxchg", "string[]", "compare-exchange keys to include, or paths of properties with keys (CompareExchangeValueIncludes)"},
		{"timeseries", "string[]", "time series to include, each with from and to (TimeSeriesIncludes)"},
		{"from", "string[]", "where each range of timeseries begins"},
		{"to", "string[]", "where each range of timeseries ends"},
		{"timeseriestime", "string[]", "names of time series, with timeType=Last, timeValue and timeUnit for each"},
		{"timeType", "string[]", "Last"},
		{"timeValue", "int[]", "the length of the range, in units of timeUnit"},
		{"timeUnit", "string[]", "Second, Minute, Hour, Day, Month …"},
		{"timeseriescount", "string[]", "names of time series, with countType=Last and countValue for each"},
		{"countType", "string[]", "Last"},
		{"countValue", "int[]", "how many entries"},
		{"txMode", "string", "ClusterWide returns change vectors that include the atomic guards"},
		web.MetadataOnlyParam,
	}
	patchParams := []openapi.Param{
		idParam,
		{"skipPatchIfChangeVectorMismatch", "bool", "return the status Skipped instead of an error if the change vector does not match If-Match"},
		{"debug", "bool", "include the output and actions of the script"},
		{"test", "bool", "write nothing"},
	}
	patchHeaders := []string{"If-Match", web.WriteIDHeader, web.TriedNodesHeader}
	return web.InGroup("Documents", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/changes", Permission: access.ReadDatabase,
			Handler:   h.getChanges,
			Summary:   "Sends change notifications over a WebSocket.",
			Responses: []string{"101", "400 text/plain string"},
		},
		{
			Method: "GET", Path: "/databases/{db}/docs", Permission: access.ReadDatabase,
			Handler: h.getDocuments,
			Summary: "Returns documents by ID, by ID prefix, or the most recently modified ones.",
			Query: append([]openapi.Param{
				{"id", "string[]", "document IDs"},
				{"startsWith", "string", "ID prefix; results are sorted by ID"},
				{"matches", "string", "patterns for the rest of the ID, with * and ?; separate alternatives with |"},
				{"exclude", "string", "patterns of IDs to exclude"},
				{"startAfter", "string", "start after this ID"},
				web.StartParam, web.PageSizeParam,
			}, includeParams...),
			Headers:   []string{"If-None-Match", "Rookery-Snapshot"},
			Responses: []string{"200 Documents", "304", "404 Documents"},
		},
		{
			Method: "POST", Path: "/databases/{db}/docs", Permission: access.ReadDatabase,
			Handler:   h.postDocuments,
			Summary:   "Returns documents by ID, with the IDs in the request body.",
			Query:     append([]openapi.Param{{"loadHash", "string", "for HTTP caches; ignored by the server"}}, includeParams...),
			Headers:   []string{"If-None-Match", "Rookery-Snapshot"},
			Bodies:    []string{"{Ids: (string | null)[]}"},
			Responses: []string{"200 Documents", "304", "404 Documents"},
		},
		{
			Method: "HEAD", Path: "/databases/{db}/docs", Permission: access.ReadDatabase,
			Handler:   h.headDocument,
			Summary:   "Returns the change vector of a document in the ETag header, or 404 if the document does not exist.",
			Query:     []openapi.Param{idParam},
			Headers:   []string{"If-None-Match", "Rookery-Snapshot"},
			Responses: []string{"200", "304", "404"},
		},
		{
			Method: "PUT", Path: "/databases/{db}/docs", Permission: access.WriteDatabase,
			Handler: h.putDocument,
			Summary: "Stores a document.",
			Query: []openapi.Param{
				{"id", "string", "the document ID: empty for a GUID; ending with / for a number from the server, with | for an identity"},
				{"collection", "string", "the collection, if the document's metadata names none"},
			},
			Headers:   []string{"If-Match"},
			Bodies:    []string{"Document"},
			Responses: []string{"201 Put"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/docs", Permission: access.WriteDatabase,
			Handler:   h.deleteDocument,
			Summary:   "Deletes a document. Succeeds even if the document does not exist.",
			Query:     []openapi.Param{idParam},
			Headers:   []string{"If-Match"},
			Responses: []string{"204"},
		},
		{
			Method: "PATCH", Path: "/databases/{db}/docs", Permission: access.WriteDatabase,
			Handler: h.patchDocument,
			Summary: "Patches a document with a script, JSON Patch (RFC 6902) or JSON Merge Patch (RFC 7396).",
			Query:   patchParams,
			Headers: patchHeaders,
			Bodies: []string{
				"{Patch?: Script | null, PatchIfMissing?: Script | null, JsonPatch?: JsonPatch | null}", mergePatchType + " object",
			},
			Responses: []string{"200 Patched", "304", "404 Patched"},
		},
		{
			Method: "PATCH", Path: "/databases/{db}/json-patch", Permission: access.WriteDatabase,
			Handler:   h.patchWithOperations,
			Summary:   "Patches a document with JSON Patch (RFC 6902), as the official clients request it.",
			Query:     patchParams,
			Headers:   patchHeaders,
			Bodies:    []string{"JsonPatch"},
			Responses: []string{"200 Patched"},
		},
		{
			Method: "POST", Path: "/databases/{db}/bulk_docs", Permission: access.WriteDatabase,
			Handler: h.postBulkDocs,
			Summary: "Runs a batch of commands in one transaction.",
			Query: []openapi.Param{
				{"numberOfReplicasToWaitFor", "string", "number of other nodes that must have the batch, or majority"},
				{"waitForReplicasTimeout", "span", "how long to wait for the replicas"},
				{"throwOnTimeoutInWaitForReplicas", "bool = true", "fail if the wait for replicas times out"},
				{"waitForIndexesTimeout", "span", "how long to wait for indexes"},
				{"waitForIndexThrow", "bool", "fail if the wait for indexes times out"},
				{"waitForSpecificIndex", "string[]", "which indexes to wait for"},
				{"disableAtomicDocumentWrites", "bool", "disable the atomic guards of a cluster-wide transaction"},
				web.RequestIDParam,
			},
			Headers:   []string{web.WriteIDHeader, web.TriedNodesHeader},
			Bodies:    []string{"Batch", "multipart/form-data", "multipart/mixed"},
			Responses: []string{"201 {Results: object[], TransactionIndex?: int}"},
		},
		{
			Method: "POST", Path: "/databases/{db}/bulk_insert", Permission: access.WriteDatabase,
			Handler: h.postBulkInsert,
			Summary: "Inserts documents from a streamed request body.",
			Query: []openapi.Param{
				{"id", "int", "an ID from operations/next-operation-id, to track the progress"},
				{"skipOverwriteIfUnchanged", "bool", "skip documents that already exist with the same content"},
				web.NodeTagParam,
			},
			Bodies:    []string{"application/json"},
			Responses: []string{"204"},
		},
	})
}

func (h *handler) snapshotRoutes() []web.Route {
	seconds := openapi.Param{"seconds", "int = 10", "duration in seconds, 1 to 30"}
	return web.InGroup("Snapshots", []web.Route{
		{
			Method: "POST", Path: "/databases/{db}/snapshots", Permission: access.ReadDatabase,
			Handler:   h.postSnapshot,
			Summary:   "Opens a snapshot for use in several requests.",
			Query:     []openapi.Param{seconds},
			Responses: []string{"201 Snapshot"},
		},
		{
			Method: "PUT", Path: "/databases/{db}/snapshots", Permission: access.ReadDatabase,
			Handler:   h.putSnapshot,
			Summary:   "Extends a snapshot.",
			Query:     []openapi.Param{seconds},
			Headers:   []string{"Rookery-Snapshot"},
			Responses: []string{"200 Snapshot"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/snapshots", Permission: access.ReadDatabase,
			Handler:   h.deleteSnapshot,
			Summary:   "Closes a snapshot.",
			Headers:   []string{"Rookery-Snapshot"},
			Responses: []string{"204"},
		},
	})
}
