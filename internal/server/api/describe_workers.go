package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeWorkers() []openapi.Route {
	const (
		at     = "POST /databases/{db}/subscriptions/"
		failed = "{Failed?: {Id: string, Error?: string, RetryAfter?: string}[]}"
		which  = "{Ids?: string[], All?: bool}"
	)
	var (
		name     = openapi.Param{"name!", "string", "the name of the subscription"}
		batch    = openapi.Param{"batch!", "string", "the ID of the batch"}
		maxDocs  = openapi.Param{"maxDocs", "int", "the most documents in a batch"}
		workerID = openapi.Param{"workerId", "string", "the worker's name in the status"}
	)
	refusals := func(gives ...string) []string { return append(gives, "307 Failure", "409 Failure") }
	return []openapi.Route{
		{
			At: at + "stream", Does: "Connects a worker, and streams batches to it as lines of JSON.",
			Query: []openapi.Param{
				name, maxDocs, workerID,
				{"strategy", "'OpenIfFree' | 'TakeOver' | 'WaitForFree' | 'Concurrent'", "what to do if another worker is connected; OpenIfFree by default"},
				{"ack", "'sent' | 'explicit'", "sent (the default) acknowledges a batch once it is written to the connection; explicit waits for the ack route"},
				{"closeWhenNoDocsLeft", "bool", "end the stream when the worker has caught up"},
			},
			Gives: refusals("200 application/x-ndjson"),
		},
		{
			At: at + "next", Does: "Returns one batch, which stays in flight until it is acknowledged or its visibility timeout passes.",
			Query: []openapi.Param{
				name, maxDocs, workerID,
				{"ack", "string", "the ID of a batch to acknowledge first; the body may name its failed documents"},
				{"wait", "string", "how long to wait for documents: seconds, or a time span such as 00:00:30; no wait by default"},
			},
			Takes: []string{failed},
			Gives: refusals("200 {Batch: string, Items: {Item: object, Try: int, Exception?: string}[], Includes?: object, CounterIncludes?: object, IncludedCounterNames?: object, TimeSeriesIncludes?: object}", "204"),
		},
		{At: at + "ack", Does: "Acknowledges a batch, except for the documents that failed.", Query: []openapi.Param{name, batch}, Takes: []string{failed}, Gives: refusals("204")},
		{
			At: at + "extend", Does: "Extends the visibility timeout of a batch.",
			Query: []openapi.Param{name, batch, {"by", "string", "how long from now: seconds, or a time span such as 00:00:30; the visibility timeout by default"}}, Gives: refusals("204"),
		},
		{
			At: "GET /databases/{db}/subscriptions/dead-letters", Does: "Lists the dead letters of a subscription, or the documents that wait for a retry, newest first.",
			Query: []openapi.Param{name, {"state", "'Dead' | 'Retrying'", "Dead by default"}, {"start", "int", "how many to skip"}, {"pageSize", "int", "how many to return, at most 10,000"}},
			Gives: []string{
				"200 {TotalResults: int, Results: {Id: string, ChangeVector: string, State: 'Dead' | 'Retrying', Tries: int, Error: string, FailedAt: string | null, NextTry: string | null}[]}",
			},
		},
		{At: at + "dead-letters/retry", Does: "Delivers dead letters again.", Query: []openapi.Param{name}, Takes: []string{which}, Gives: []string{"200 {Count: int}"}},
		{At: at + "dead-letters/discard", Does: "Discards dead letters. The documents stay.", Query: []openapi.Param{name}, Takes: []string{which}, Gives: []string{"200 {Count: int}"}},
	}
}
