package taskapi

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// handler holds the dependencies of this package's routes.
type handler struct {
	env           *web.Env
	server        *server.Server
	backups       *backups.Service
	ongoing       *ongoing.Service
	subscriptions *subscriptions.Service
	executor      *executor.Executor
	workbooks     *transfer.WorkbookQueue
	now           func() time.Time
}

// Routes returns the routes for backups, ETL, queue sinks, replication, subscriptions, import and
// export.
func Routes(env *web.Env) []web.Route {
	h := &handler{
		env:           env,
		server:        env.Server,
		backups:       env.Backups,
		ongoing:       env.Ongoing,
		subscriptions: env.Subscriptions,
		executor:      env.Executor,
		workbooks:     transfer.NewWorkbookQueue(),
		now:           env.Now,
	}
	return slices.Concat(
		h.restoreRoutes(),
		h.taskRoutes(),
		h.connectionStringRoutes(),
		h.ongoingTaskRoutes(),
		h.backupRoutes(),
		h.replicationRoutes(),
		h.subscriptionRoutes(),
		h.workerRoutes(),
		h.etlRoutes(),
		h.queueSinkRoutes(),
		h.definitionRoutes(),
		h.diagnosticRoutes(),
		h.databaseRoutes(),
		h.transferRoutes(),
	)
}

// taskRoutes returns Rookery's own routes for tasks of any kind, including built-in tasks such as
// expiration. They select a task by name. ongoingTaskRoutes returns their RavenDB-compatible
// counterparts.
func (h *handler) taskRoutes() []web.Route {
	name := openapi.Param{"name!", "string", "the name of a task, such as Expiration"}
	changedResponses := []string{"200 {RaftCommandIndex: int, Task: Task}", "404 Failure"}
	return web.InGroup("Tasks", []web.Route{
		{
			Method: "GET", Path: "/admin/cluster/tasks", Permission: access.Operate,
			Handler:   h.getClusterTasks,
			Summary:   "Lists the tasks of all databases with their owners.",
			Responses: []string{"200 TaskList"},
		},
		{
			Method: "GET", Path: "/databases/{db}/tasks/status", Permission: access.ReadDatabase,
			Handler:   h.getTasks,
			Summary:   "Lists the tasks of a database with their owners, progress and lag.",
			Responses: []string{"200 TaskList"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/tasks/pause", Permission: access.AdminDatabase,
			Handler:   h.pauseTask,
			Summary:   "Pauses a task.",
			Query:     []openapi.Param{name, web.RequestIDParam},
			Responses: changedResponses,
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/tasks/resume", Permission: access.AdminDatabase,
			Handler:   h.resumeTask,
			Summary:   "Resumes a paused task.",
			Query:     []openapi.Param{name, web.RequestIDParam},
			Responses: changedResponses,
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/tasks/restart", Permission: access.AdminDatabase,
			Handler: h.restartTask,
			Summary: "Restarts a task from the beginning or from a position.",
			Query: []openapi.Param{
				name, {"from", "string", "beginning (the default), or a position if the task is Seekable"}, web.RequestIDParam,
			},
			Responses: changedResponses,
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/tasks/assign", Permission: access.AdminDatabase,
			Handler: h.assignTask,
			Summary: "Sets or removes the preferred node of a task.",
			Query: []openapi.Param{
				name,
				{"node", "string", "tag of the preferred node; without it, any member"},
				{"pin", "bool", "never run the task on another node"},
				web.RequestIDParam,
			},
			Responses: changedResponses,
		},
		{
			Method: "GET", Path: "/databases/{db}/admin/tasks/history", Permission: access.AdminDatabase,
			Handler:   h.getTaskHistory,
			Summary:   "Lists the last definitions of an ETL, queue sink or replication task, newest first.",
			Query:     []openapi.Param{{"name!", "string", "the name of the task"}},
			Responses: []string{"200 {Results: {Etag: int, At: time, Definition: object}[]}", "404 Failure"},
		},
	})
}

// ongoingTaskRoutes returns the RavenDB-compatible task routes, which RavenDB's client libraries
// use. Here, as in RavenDB, an "ongoing task" can also be a subscription or a backup task, not only
// an ETL task, a queue sink or replication with another cluster. These routes select a task by its
// type and its ID or name; see ongoing_tasks.go.
func (h *handler) ongoingTaskRoutes() []web.Route {
	kind, name := openapi.Param{"type!", "string", validTaskTypes}, openapi.Param{"taskName", "string", "the name of the task"}
	key := openapi.Param{"key", "string", "its ID, in place of the name"}
	changedResponses := []string{"200 {TaskId: int, RaftCommandIndex: int, ResponsibleNode: string | null}"}
	return web.InGroup("Tasks", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/tasks", Permission: access.ReadDatabase,
			Handler: h.getOngoingTasks,
			Summary: "Lists subscriptions, backups, ETL, queue sinks and external replication as ongoing tasks, for RavenDB clients.",
			Responses: []string{
				"200 {OngoingTasks: OngoingTask[], OngoingTasksList: OngoingTask[], SubscriptionsCount: int, PullReplications: any[]}",
			},
		},
		{
			Method: "GET", Path: "/databases/{db}/task", Permission: access.ReadDatabase,
			Handler:   h.getOngoingTask,
			Summary:   "Returns an ongoing task with its definition.",
			Query:     []openapi.Param{kind, name, key},
			Responses: []string{"200 OngoingTask", "404 Failure"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/tasks/state", Permission: access.AdminDatabase,
			Handler:   h.toggleOngoingTask,
			Summary:   "Disables or enables an ongoing task.",
			Query:     []openapi.Param{kind, name, key, {"disable!", "bool", "false enables it"}, web.RequestIDParam},
			Responses: changedResponses,
		},
		{
			Method: "DELETE", Path: "/databases/{db}/admin/tasks", Permission: access.AdminDatabase,
			Handler:   h.deleteOngoingTask,
			Summary:   "Deletes an ongoing task. Backups, and what it has sent, stay.",
			Query:     []openapi.Param{kind, name, {"id", "string", "its ID, in place of the name"}, web.RequestIDParam},
			Responses: changedResponses,
		},
	})
}

func (h *handler) definitionRoutes() []web.Route {
	return web.InGroup("Definitions", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/admin/definitions", Permission: access.AdminDatabase,
			Handler:   h.getDefinitions,
			Summary:   "Returns the indexes, tasks and policies of a database as files, without secrets.",
			Responses: []string{"200 {Definitions: {Kind: string, Name: string, File: string, Definition: object}[]}"},
		},
		{
			// The caller also needs, for each definition, the permission of the route that changes
			// that kind of definition.
			Method: "POST", Path: "/databases/{db}/admin/definitions", Permission: access.AdminDatabase,
			Handler: h.postDefinitions,
			Summary: "Compares files with the definitions of a database, and applies the differences unless one is refused.",
			Query: []openapi.Param{
				{"dryRun", "bool", "only compare"},
				{"prune", "bool", "delete the definitions that have no file"},
				{"plan", "string", "the Plan of a dry run: apply nothing if the differences have changed since"},
				web.ForceSwitchParam,
			},
			Bodies: []string{"{Definitions: {Kind?: string, Name?: string, File: string, Definition: any}[]}"},
			Responses: []string{
				"200 {Changes: {Kind: string, Name: string, File: string, Action: string, Note: string, Diff: string}[], " +
					"Plan: string, Applied: bool, Warnings?: string[]}",
				"409 Failure",
			},
		},
	})
}

func (h *handler) diagnosticRoutes() []web.Route {
	return web.InGroup("Database diagnostics", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/debug/replication", Permission: access.ReadDatabase,
			Handler: h.getReplication,
			Summary: "Lists the links to the other members of the database group, with their lag.",
			Responses: []string{
				"200 {Links: {Node: string, Connected: bool, ConfirmedEtag: int, Pending: int, PendingBytes: " +
					"int, LagInMs: int, TombstonesHeldBack: int, Overdue: bool, Error: string | null}[]}",
			},
		},
	})
}

// databaseRoutes returns the routes that record and replay write commands, and the route that adds
// sample data.
func (h *handler) databaseRoutes() []web.Route {
	return web.InGroup("Database management", []web.Route{
		{
			Method: "POST", Path: "/databases/{db}/admin/transactions/start-recording", Permission: access.AdminDatabase,
			Handler:   h.postStartRecording,
			Summary:   "Starts recording write commands to a file.",
			Bodies:    []string{"{File: string}"},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/transactions/stop-recording", Permission: access.AdminDatabase,
			Handler:   h.postStopRecording,
			Summary:   "Stops the recording.",
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/databases/{db}/transactions/replay", Permission: access.AdminDatabase,
			Handler:   h.postReplay,
			Summary:   "Replays a recording.",
			Query:     []openapi.Param{{"operationId", "int", "accepted and ignored"}},
			Bodies:    []string{"*/*"},
			Responses: []string{"200 {ExecutedCommands: int, Transactions: int, SkippedCommands: int, CutShort: bool}"},
		},
		{
			Method: "POST", Path: "/databases/{db}/studio/sample-data", Permission: access.WriteDatabase,
			Handler: h.postSampleData,
			Summary: "Adds sample data to an empty database.",
			Query: []openapi.Param{
				{
					"operateOnTypes", "string[]",
					"what to create: Documents with their pictures (always), Indexes (by default), RevisionDocuments",
				},
			},
			Responses: []string{"204"},
		},
	})
}

// transferRoutes returns the routes for export and import. "Smuggler" in their paths is RavenDB's
// name for this feature.
func (h *handler) transferRoutes() []web.Route {
	operation := openapi.Param{
		"operationId", "int", "an ID from operations/next-operation-id, whose state reports completion or the cause of a failure",
	}
	kinds := openapi.Param{"operateOnTypes", "string", "comma-separated item types; overrides the property of the same name"}
	collections := openapi.Param{"collections", "string[]", "only these collections; overrides the property of the same name"}
	export := []openapi.Param{
		operation, web.NodeTagParam,
		{"format", "'dump' | 'lines' | 'csv'", "dump: all item types; lines (JSON Lines) and csv: only documents"},
		{"compression", "'none' | 'gzip' | 'zstd'", "default: gzip for dumps, none for other formats"},
		{
			"columns", "string", "comma-separated CSV columns, such as @id,Name,Address.City; by default " +
				"every field is a column, and the documents are read twice",
		},
		{"delimiter", "string", "CSV delimiter"},
		render.SpreadsheetParam, render.DecimalParam, collections, kinds,
	}
	file := []string{"200 application/octet-stream", "200 application/x-ndjson", "200 text/csv"}
	return web.InGroup("Export and import", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/smuggler/export", Permission: access.ReadDatabase,
			Handler:   h.getExport,
			Summary:   "Exports the database, with the options in the URL.",
			Query:     append(slices.Clip(export), openapi.Param{"options", "string", "TransferOptions, as JSON"}),
			Responses: file,
		},
		{
			Method: "POST", Path: "/databases/{db}/smuggler/export", Permission: access.ReadDatabase,
			Handler:   h.postExport,
			Summary:   "Exports the database to a file.",
			Query:     export,
			Bodies:    []string{"TransferOptions"},
			Responses: file,
		},
		{
			// An import needs access.AdminDatabase, because the file may contain the database's
			// settings.
			Method: "POST", Path: "/databases/{db}/smuggler/import", Permission: access.AdminDatabase,
			Handler: h.postImport,
			Summary: "Imports a file into the database. Existing documents with the same ID are overwritten.",
			Query: []openapi.Param{
				operation, web.NodeTagParam,
				{"dryRun", "bool", "checks the whole file and writes nothing; the report has the first 20 documents as Preview"},
				{"limit", "int", "number of items after which a dry run stops"},
				{
					"source", "string", "name of the file; documents without an ID then get the same ID each time, so that a repeated import creates no duplicates",
				},
				{"format", "'dump' | 'lines' | 'array' | 'document' | 'csv' | 'xlsx' | 'bson'", "file format (default: detected)"},
				{
					"from", "'json' | 'mongodb' | 'couchdb' | 'dynamodb' | 'elasticsearch' | 'postgresql' | 'postgresql-copy' | 'ravendb'",
					"the database that wrote the file (default: detected); json converts nothing",
				},
				{"path", "string", "the property that holds the array of documents, such as data or hits.hits; in a mongodump archive, DB or DB.COLLECTION"},
				{"sheet", "string", "the sheet of an Excel workbook (default: the first visible one with data)"},
				{"key", "string[]", "the properties that form the ID, such as DynamoDB's partition key and sort key"},
				{"encoding", "string", "text encoding, such as utf-8, utf-16 or windows-1252 (default: detected)"},
				{"delimiter", "string", "CSV delimiter: one character, or tab (default: detected)"},
				{"header", "string", "number of the CSV line with the column names, or none (default: detected)"},
				{"decimal", "'.' | ','", "decimal separator of formatted numbers in CSV, such as 1.234,50 or 1,234.50"},
				{"dateOrder", "'dmy' | 'mdy'", "order of day and month in CSV dates such as 01/02/2024"},
				{"null", "string", "CSV cell that represents null, such as NULL"},
				{
					"column", "string[]", "HEADER=TYPE sets the type of a CSV column: text, number, boolean, " +
						"date, json, array, mixed or skip; #3 is the third column",
				},
				{"rename", "string[]", "HEADER=NAME sets the field name of a CSV column"},
				{
					"maxErrors", "int = 0", "number of invalid items to skip and report before the import stops; SkipCorruptedData skips all of them",
				},
				{"strict", "bool = false", "fail with status 400 at the end of the file if the report lists anything in LeftOut; the rest is still written"},
				{"resume", "string", "the Mark of a stopped import of the same file, to resume it"},
				{"size", "int", "the size of the file in bytes, for progress reports"},
				collections, kinds,
				{"collection", "string", "collection for documents without one"},
				{"id", "string", "the property whose string or number is the ID of documents that have no @metadata.@id"},
				{
					"idPrefix", "string", "prefix for IDs taken from `id` or from another database's keys " +
						"(default: none), or created by the server (default: the collection, such as users/)",
				},
			},
			Bodies:    []string{"multipart/form-data", "*/*"},
			Responses: []string{"200 {Message: string, Items: {[kind]: object}, ...}"},
		},
	})
}
