package taskapi

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// connectionStringRoutes returns the routes for connection strings: named addresses and credentials
// of other systems. ETL tasks and queue sinks, whose routes follow in this file, refer to them by
// name.
func (h *handler) connectionStringRoutes() []web.Route {
	kind := openapi.Param{"type", "string", validConnectionTypes}
	changed := []string{"200 {RaftCommandIndex: int}"}
	return web.InGroup("Connection strings", []web.Route{
		{
			// If the connection string uses a folder, a file or the certificate of the server, the
			// caller also needs access.Operate.
			Method: "PUT", Path: "/databases/{db}/admin/connection-strings", Permission: access.AdminDatabase,
			Handler:   h.putConnectionString,
			Summary:   "Creates or replaces a connection string, without connecting.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"ConnectionString"},
			Responses: []string{"200 {RaftCommandIndex: int, Warnings?: string[]}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/admin/connection-strings", Permission: access.AdminDatabase,
			Handler: h.getConnectionStrings,
			Summary: "Returns connection strings, with masks in place of their secrets.",
			Query: []openapi.Param{
				{"connectionStringName", "string", "only the one with this name"}, {"name", "string", "the same"}, kind,
			},
			Responses: []string{`200 {RavenConnectionStrings: {[name]: ConnectionString}, SqlConnectionStrings: {[name]: ConnectionString}, OlapConnectionStrings: {[name]: ConnectionString},
				ElasticSearchConnectionStrings: {[name]: ConnectionString}, QueueConnectionStrings: {[name]: ConnectionString},
				AiConnectionStrings: {[name]: ConnectionString},
				Results: {Name: string, Type: string, Target: {Driver: string | null, Location: string}, UsedBy: string[], ServerWide: bool}[]}`},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/admin/connection-strings", Permission: access.AdminDatabase,
			Handler: h.deleteConnectionString,
			Summary: "Deletes a connection string that no task uses.",
			Query: []openapi.Param{
				{"connectionString", "string", "its name"}, {"name", "string", "the same"}, kind, web.RequestIDParam,
			},
			Responses: changed,
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/connection-strings/test", Permission: access.AdminDatabase,
			Handler: h.testConnectionString,
			Summary: "Connects with a connection string, and reports what is missing.",
			Query: []openapi.Param{
				{"name", "string", "a stored connection string, in place of a body"},
				kind,
				{"taskType", "string", "the type of task to test it for, such as Replication; by default, ETL"},
				{"allowNonEncrypted", "bool", "connect without TLS although the database is encrypted"},
			},
			Bodies:    []string{"ConnectionString"},
			Responses: []string{"200 {Reachable: bool, Server: string, Error: string, Missing: string[], Guarantee: string, Note: string}"},
		},
	})
}

func (h *handler) etlRoutes() []web.Route {
	const selection, missing = "{Ids?: string[] | null, All?: bool | null}", "404 Failure"
	name := openapi.Param{"name!", "string", "the name of the task"}
	stored := openapi.Param{"name", "string", "the name of a stored task, instead of a definition"}
	transform := openapi.Param{"transform", "string", "only those of this transform"}
	deadLetters := deadLetterHandler{find: h.etlDeadLetters, write: writeScriptDeadLetters, now: h.now}
	return web.InGroup("ETL", []web.Route{
		{
			Method: "PUT", Path: "/databases/{db}/admin/etl", Permission: access.AdminDatabase,
			Handler: h.putETL,
			Summary: "Creates an ETL task, or replaces one. Each change gives it a new TaskId.",
			Query: []openapi.Param{
				{"id", "int", "the TaskId of the task to replace"},
				{"reset", "string[]", "transforms that then send all documents again"},
				web.RequestIDParam,
			},
			Bodies:    []string{"EtlDefinition"},
			Responses: []string{"200 {TaskId: int, RaftCommandIndex: int, ResponsibleNode: string | null, Identifier?: string, Warnings?: string[]}", missing, "409 Failure"},
		},
		{
			Method: "RESET", Path: "/databases/{db}/admin/etl", Permission: access.AdminDatabase,
			Handler: h.resetETL,
			Summary: "Makes an ETL task send all documents again, or continue from another point.",
			Query: []openapi.Param{
				{"configurationName!", "string", "the name of the task"},
				{"transformationName", "string", "only this transform"},
				{"from", "string", "beginning (the default), now, a time or a change vector"},
				web.RequestIDParam,
			},
			Bodies:    []string{"object"},
			Responses: []string{"200 {RaftCommandIndex: int}", missing},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/etl/test", Permission: access.AdminDatabase,
			Handler: h.dryRunETL,
			Summary: "Shows what an ETL task would send for some documents, and sends nothing.",
			Query:   []openapi.Param{stored},
			Bodies: []string{
				"{Configuration?: EtlDefinition | null, Transform?: string | null, DocumentIds?: string[] | " +
					"null, Documents?: object[] | null, Deleted?: bool | null}",
			},
			Responses: []string{"200 {Results: EtlTrial[]}", missing},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/etl/check", Permission: access.AdminDatabase,
			Handler: h.checkETL,
			Summary: "Checks that the destination of an ETL task responds, and has the permissions and tables that the task needs.",
			Query:   []openapi.Param{stored},
			Bodies:  []string{"EtlDefinition"},
			Responses: []string{
				"200 {Results: {Transform: string, Reachable: bool, Server: string, Error: string, Missing: string[], Guarantee: string, Note: string}[]}",
				missing,
			},
		},
		{
			Method: "GET", Path: "/databases/{db}/etl/stats", Permission: access.ReadDatabase,
			Handler:   h.getETLStats,
			Summary:   "Returns the status of each transform of the ETL tasks.",
			Query:     []openapi.Param{{"name", "string", "only the task with this name"}},
			Responses: []string{"200 {Results: EtlStats[]}", missing},
		},
		{
			Method: "GET", Path: "/databases/{db}/etl/dead-letters", Permission: access.ReadDatabase,
			Handler:   deadLetters.list,
			Summary:   "Lists the documents that an ETL task could not send, newest first.",
			Query:     []openapi.Param{name, transform, {"start", "int", "how many to skip"}, {"pageSize", "int", "how many to list"}},
			Responses: []string{"200 {Results: EtlDeadLetter[], TotalResults: int}", missing},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/etl/dead-letters/retry", Permission: access.AdminDatabase,
			Handler:   deadLetters.retry,
			Summary:   "Sends dead letters again.",
			Query:     []openapi.Param{name, transform},
			Bodies:    []string{selection},
			Responses: []string{"200 {Count: int}", missing},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/etl/dead-letters/discard", Permission: access.AdminDatabase,
			Handler:   deadLetters.discard,
			Summary:   "Discards dead letters. The documents stay.",
			Query:     []openapi.Param{name, transform},
			Bodies:    []string{selection},
			Responses: []string{"200 {Count: int}", missing},
		},
	})
}

func (h *handler) queueSinkRoutes() []web.Route {
	const selection, missing = "{Ids?: string[] | null, All?: bool | null}", "404 Failure"
	name := openapi.Param{"name!", "string", "the name of the sink"}
	script := openapi.Param{"script", "string", "only those of this script"}
	deadLetters := deadLetterHandler{find: h.queueSinkDeadLetters, write: writeScriptDeadLetters, now: h.now}
	return web.InGroup("Queue sinks", []web.Route{
		{
			Method: "PUT", Path: "/databases/{db}/admin/queue-sink", Permission: access.AdminDatabase,
			Handler:   h.putQueueSink,
			Summary:   "Creates a queue sink, or replaces one.",
			Query:     []openapi.Param{{"id", "int", "the TaskId of the sink to replace"}, web.RequestIDParam},
			Bodies:    []string{"QueueSinkDefinition"},
			Responses: []string{"200 {TaskId: int, RaftCommandIndex: int, ResponsibleNode: string | null}", "409 Failure"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/queue-sink/test", Permission: access.AdminDatabase,
			Handler: h.dryRunQueueSink,
			Summary: "Shows what a script of a queue sink would write for a message, and writes nothing.",
			Query:   []openapi.Param{{"name", "string", "the name of a stored sink, instead of a Configuration"}},
			Bodies: []string{
				"{Configuration?: object | null, Script?: string | null, Message?: any, Queue?: string, Id?: " +
					"string, Key?: string, Headers?: object | null, Tombstone?: bool}",
			},
			Responses: []string{
				"200 {Commands: {Type: string, Id: string, Document?: object, Args?: any[]}[], Output: string[], " +
					"Error: {Message: string, Line: int, Column: int} | null}",
				missing,
			},
		},
		{
			Method: "GET", Path: "/databases/{db}/queue-sink/dead-letters", Permission: access.ReadDatabase,
			Handler:   deadLetters.list,
			Summary:   "Lists the messages that a queue sink could not store, newest first.",
			Query:     []openapi.Param{name, script, {"start", "int", "how many to skip"}, {"pageSize", "int", "how many to list"}},
			Responses: []string{"200 {Results: EtlDeadLetter[], TotalResults: int}", missing},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/queue-sink/dead-letters/retry", Permission: access.AdminDatabase,
			Handler:   deadLetters.retry,
			Summary:   "Runs the script again for dead letters.",
			Query:     []openapi.Param{name, script},
			Bodies:    []string{selection},
			Responses: []string{"200 {Count: int}", missing},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/queue-sink/dead-letters/discard", Permission: access.AdminDatabase,
			Handler:   deadLetters.discard,
			Summary:   "Discards dead letters together with their messages.",
			Query:     []openapi.Param{name, script},
			Bodies:    []string{selection},
			Responses: []string{"200 {Count: int}", missing},
		},
	})
}
