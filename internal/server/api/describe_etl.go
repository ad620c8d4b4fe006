package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeETL() []openapi.Route {
	const at, which, missing = " /databases/{db}/admin/etl", "{Ids?: string[] | null, All?: bool | null}", "404 Failure"
	name := openapi.Param{"name!", "string", "the name of the task"}
	stored := openapi.Param{"name", "string", "the name of a stored task, in the place of a definition"}
	transform := openapi.Param{"transform", "string", "only those of this transform"}
	return []openapi.Route{
		{
			At: "PUT" + at, Does: "Creates an ETL task, or replaces one. Each change gives it a new TaskId.",
			Query: []openapi.Param{{"id", "int", "the TaskId of the task to replace"}, requestID}, Takes: []string{"EtlDefinition"},
			Gives: []string{"200 {TaskId: int, RaftCommandIndex: int, ResponsibleNode: string | null}", missing, "409 Failure"},
		},
		{
			At: "RESET" + at, Does: "Has an ETL task send all documents again, or go on from another point.",
			Query: []openapi.Param{
				{"configurationName!", "string", "the name of the task"},
				{"transformationName", "string", "only this transform"},
				{"from", "string", "beginning (the default), now, a time or a change vector"},
				requestID,
			},
			Takes: []string{"object"}, Gives: []string{"200 {RaftCommandIndex: int}", missing},
		},
		{
			At: "POST" + at + "/test", Does: "Shows what an ETL task would send for some documents, and sends nothing.", Query: []openapi.Param{stored},
			Takes: []string{"{Configuration?: EtlDefinition | null, Transform?: string | null, DocumentIds?: string[] | null, Documents?: object[] | null, Deleted?: bool | null}"},
			Gives: []string{"200 {Results: EtlTrial[]}", missing},
		},
		{
			At: "POST" + at + "/check", Does: "Checks that the destination of an ETL task answers, and has the rights and tables that the task needs.", Query: []openapi.Param{stored},
			Takes: []string{"EtlDefinition"},
			Gives: []string{"200 {Results: {Transform: string, Reachable: bool, Server: string, Error: string, Missing: string[], Guarantee: string, Note: string}[]}", missing},
		},
		{
			At: "GET /databases/{db}/etl/stats", Does: "Tells how each transform of the ETL tasks stands.",
			Query: []openapi.Param{{"name", "string", "only the task with this name"}}, Gives: []string{"200 {Results: EtlStats[]}", missing},
		},
		{
			At: "GET /databases/{db}/etl/dead-letters", Does: "Lists the documents that an ETL task could not send, newest first.",
			Query: []openapi.Param{name, transform, {"start", "int", "how many to skip"}, {"pageSize", "int", "how many to list"}},
			Gives: []string{"200 {Results: EtlDeadLetter[], TotalResults: int}", missing},
		},
		{At: "POST" + at + "/dead-letters/retry", Does: "Sends dead letters again.", Query: []openapi.Param{name, transform}, Takes: []string{which}, Gives: []string{"200 {Count: int}", missing}},
		{
			At: "POST" + at + "/dead-letters/discard", Does: "Discards dead letters. The documents stay.",
			Query: []openapi.Param{name, transform}, Takes: []string{which}, Gives: []string{"200 {Count: int}", missing},
		},
	}
}

func etlTypes() []openapi.Type {
	const status = `'Running' | 'Idle' | 'Retrying' | 'Paused'`
	return []openapi.Type{
		{
			Name: "EtlDefinition", Means: "Each type of destination has more properties. Unknown ones are kept.",
			Is: `{Name?: string | null, EtlType?: string | null, ConnectionStringName: string, Disabled?: bool | null, MentorNode?: string | null, PinToMentorNode?: bool | null,
			AllowEtlOnNonEncryptedChannel?: bool | null,
			Transforms: {Name?: string | null, Disabled?: bool | null, Collections?: string[] | null, ApplyToAllDocuments?: bool | null, Script?: string | null, Revisions?: bool | null, ...}[], ...}`,
		},
		{
			Name: "EtlTrial", Means: "Steps are all that a batch of these documents sends, in order. Line is 0 if the error is at no place in the script.",
			Is: `{Transform: string, Steps: {Action: string, Target: string, Text?: string, Parameters?: any[], Headers?: object, Columns?: string[], Rows?: any[][]}[],
			Documents: {Id: string, Rows: int, Output: string[], Error: {Message: string, Line: int, Column: int} | null}[]}`,
		},
		{
			Name: "EtlStats", Means: "Only the owner tells BatchSize and Batches. NextTry is also the next run of a schedule.",
			Is: `{TaskName: string, TaskId: int, TaskType: string, ConnectionStringName: string, Owner: string | null, Status: ` + status + `, Reason: string | null,
			Transforms: {Name: string, Status: ` + status + `, Reason: string | null, NextTry: time | null, Processed: int, Lag: {Items: int, More: bool, Since: time | null},
				DeadLetters: int, HeldTombstones: int, BatchSize: int | null, Guarantee: 'ExactlyOnce' | 'Idempotent' | 'AtLeastOnce' | null, Note: string | null,
				LastError: {At: time, Message: string} | null,
				Batches: {Start: time, Documents: int, Rows: int, Bytes: int, Failed: int, TransformMs: number, LoadMs: number}[]}[]}`,
		},
		{
			Name: "EtlDeadLetter", Means: "Input is the text of the document, cut at 8 KiB. Retrying: it waits to be sent again.",
			Is: `{Id: string, Transform: string, ChangeVector: string, Deleted: bool, Retrying: bool, Step: string, Error: string, Line: int | null, Input: string | null, FailedAt: time}`,
		},
	}
}
