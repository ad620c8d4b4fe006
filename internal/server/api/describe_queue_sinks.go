package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeQueueSinks() []openapi.Route {
	const (
		at, which, missing = " /databases/{db}/admin/queue-sink", "{Ids?: string[] | null, All?: bool | null}", "404 Failure"

		sink = "{Name?: string | null, BrokerType?: string | null, ConnectionStringName: string, Disabled?: bool | null, MentorNode?: string | null, DeduplicationWindow?: string | null, " +
			"Scripts: {Name?: string | null, Queues: string[], Script: string, Disabled?: bool | null, Tombstones?: bool | null, ...}[], ...}"
	)
	name := openapi.Param{"name!", "string", "the name of the sink"}
	script := openapi.Param{"script", "string", "only those of this script"}
	return []openapi.Route{
		{
			At: "PUT" + at, Does: "Creates a queue sink, or replaces one.",
			Query: []openapi.Param{{"id", "int", "the TaskId of the sink to replace"}, requestID}, Takes: []string{sink},
			Gives: []string{"200 {TaskId: int, RaftCommandIndex: int, ResponsibleNode: string | null}", "409 Failure"},
		},
		{
			At: "POST" + at + "/test", Does: "Shows what a script of a queue sink would write for a message, and writes nothing.",
			Query: []openapi.Param{{"name", "string", "the name of a stored sink, in the place of a Configuration"}},
			Takes: []string{"{Configuration?: object | null, Script?: string | null, Message?: any, Queue?: string, Id?: string, Key?: string, Headers?: object | null, Tombstone?: bool}"},
			Gives: []string{"200 {Commands: {Type: string, Id: string, Document?: object, Args?: any[]}[], Output: string[], Error: {Message: string, Line: int, Column: int} | null}", missing},
		},
		{
			At: "GET /databases/{db}/queue-sink/dead-letters", Does: "Lists the messages that a queue sink could not store, newest first.",
			Query: []openapi.Param{name, script, {"start", "int", "how many to skip"}, {"pageSize", "int", "how many to list"}},
			Gives: []string{"200 {Results: EtlDeadLetter[], TotalResults: int}", missing},
		},
		{
			At: "POST" + at + "/dead-letters/retry", Does: "Runs the script again for dead letters.",
			Query: []openapi.Param{name, script}, Takes: []string{which}, Gives: []string{"200 {Count: int}", missing},
		},
		{
			At: "POST" + at + "/dead-letters/discard", Does: "Discards dead letters, and so their messages.",
			Query: []openapi.Param{name, script}, Takes: []string{which}, Gives: []string{"200 {Count: int}", missing},
		},
	}
}
