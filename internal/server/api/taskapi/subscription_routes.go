package taskapi

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func (h *handler) subscriptionRoutes() []web.Route {
	name, id := openapi.Param{"name", "string", "the name of the subscription (case-insensitive)"}, openapi.Param{"id", "int", "its SubscriptionId, in place of the name"}
	const changedResponse = "{Name: string, SubscriptionId: int, RaftCommandIndex: int}"
	return web.InGroup("Subscriptions", []web.Route{
		{
			// Creating, updating or deleting a subscription with a webhook needs
			// access.AdminDatabase.
			Method: "PUT", Path: "/databases/{db}/subscriptions", Permission: access.WriteDatabase,
			Handler:   h.putSubscription,
			Summary:   "Creates a subscription. If the name has the same query and options already, nothing changes.",
			Query:     []openapi.Param{{"id", "int", "update the subscription with this ID instead, if there is one"}, web.RequestIDParam},
			Bodies:    []string{"SubscriptionDefinition"},
			Responses: []string{"201 " + changedResponse, "200 " + changedResponse},
		},
		{
			Method: "POST", Path: "/databases/{db}/subscriptions/update", Permission: access.WriteDatabase,
			Handler:   h.updateSubscription,
			Summary:   "Changes, renames, disables or restarts a subscription.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"SubscriptionDefinition"},
			Responses: []string{"200 " + changedResponse, "304"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/subscriptions", Permission: access.WriteDatabase,
			Handler:   h.deleteSubscription,
			Summary:   "Deletes a subscription and ends its workers. Succeeds even if it does not exist.",
			Query:     []openapi.Param{{"taskName", "string", "the name of the subscription"}, id, web.RequestIDParam},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/databases/{db}/subscriptions", Permission: access.ReadDatabase,
			Handler: h.getSubscriptions,
			Summary: "Lists subscriptions, sorted by name.",
			Query: []openapi.Param{
				{"start", "int", "how many to skip"},
				{"pageSize", "int", "how many to return; all by default"},
				name,
				id,
				{"running", "bool", "only those that have a worker"},
			},
			Responses: []string{"200 {Results: SubscriptionState[]}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/subscriptions/state", Permission: access.ReadDatabase,
			Handler:   h.getSubscriptionState,
			Summary:   "Returns the definition and position of a subscription.",
			Query:     []openapi.Param{name, id},
			Responses: []string{"200 SubscriptionState"},
		},
		{
			Method: "GET", Path: "/databases/{db}/subscriptions/status", Permission: access.ReadDatabase,
			Handler:   h.getSubscriptionStatus,
			Summary:   "Returns the owner, lag, workers and errors of all subscriptions, or of one.",
			Query:     []openapi.Param{name, id},
			Responses: []string{"200 {Results: SubscriptionStatus[]}"},
		},
		{
			Method: "GET", Path: "/databases/{db}/subscriptions/history", Permission: access.ReadDatabase,
			Handler: h.getSubscriptionHistory,
			Summary: "Returns the lag and the deliveries of a subscription in the last five minutes.",
			Query:   []openapi.Param{name, id},
			Responses: []string{
				"200 {Time: time, Owner: string | null, Results: {Time: time, Delivered: int, Lag: {Documents: int, AtLeast: bool, Seconds: number} | null}[]}",
			},
		},
		{
			Method: "GET", Path: "/databases/{db}/subscriptions/connection-details", Permission: access.ReadDatabase,
			Handler: h.getSubscriptionConnections,
			Summary: "Lists the connected workers of a subscription.",
			Query:   []openapi.Param{name, id},
			Responses: []string{
				"200 {Results: {ClientUri: string, WorkerId: string, Strategy: string}[], SubscriptionMode: 'None' | 'Single' | 'Concurrent'}",
			},
		},
		{
			Method: "POST", Path: "/databases/{db}/subscriptions/drop", Permission: access.WriteDatabase,
			Handler:   h.dropSubscriptionWorkers,
			Summary:   "Disconnects workers, and tells them not to reconnect.",
			Query:     []openapi.Param{name, id, {"workerId", "string", "only this worker"}, web.RequestIDParam},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/databases/{db}/subscriptions/try", Permission: access.WriteDatabase,
			Handler: h.dryRunSubscription,
			Summary: "Returns what a query would deliver, without creating a subscription.",
			Query:   []openapi.Param{{"pageSize", "int", "how many items to return: 10 by default, at most 1,024"}},
			Bodies:  []string{"{Query: string, ChangeVector?: string | null, Deletes?: bool | null, Ids?: string[] | null, ...}"},
			Responses: []string{
				"200 {Results: object[], Includes: object, CounterIncludes?: object, IncludedCounterNames?: " +
					"object, TimeSeriesIncludes?: object, Scanned: int, Complete: bool}",
			},
		},
	})
}

// workerRoutes returns the routes through which workers receive and acknowledge batches over HTTP,
// and the routes for the dead letters of subscriptions. Only a subscription's owner serves workers;
// another node redirects them with status 307.
func (h *handler) workerRoutes() []web.Route {
	const (
		at           = "POST /databases/{db}/subscriptions/"
		failuresBody = "{Failed?: {Id: string, Error?: string, RetryAfter?: string}[]}"
		selection    = "{Ids?: string[], All?: bool}"
	)
	var (
		name     = openapi.Param{"name!", "string", "the name of the subscription"}
		batch    = openapi.Param{"batch!", "string", "the ID of the batch"}
		maxDocs  = openapi.Param{"maxDocs", "int", "maximum number of documents in a batch"}
		workerID = openapi.Param{"workerId", "string", "the worker's name in the status"}
	)
	withWorkerErrors := func(responses ...string) []string { return append(responses, "307 Failure", "409 Failure") }
	deadLetters := deadLetterHandler{
		find: h.subscriptionDeadLetters, readState: deadLetterStateParam, write: writeSubscriptionDeadLetters, now: h.now,
	}
	return web.InGroup("Subscriptions", []web.Route{
		{
			Method: "POST", Path: "/databases/{db}/subscriptions/stream", Permission: access.WriteDatabase,
			Handler: h.streamSubscription,
			Summary: "Connects a worker, and streams batches to it as lines of JSON.",
			Query: []openapi.Param{
				name, maxDocs, workerID,
				{
					"strategy", "'OpenIfFree' | 'TakeOver' | 'WaitForFree' | 'Concurrent'",
					"what to do if another worker is connected; OpenIfFree by default",
				},
				{
					"ack", "'sent' | 'explicit'",
					"sent (the default) acknowledges a batch once it is written to the connection; explicit waits for the ack route",
				},
				{"closeWhenNoDocsLeft", "bool", "end the stream when the worker has caught up"},
			},
			Responses: withWorkerErrors("200 application/x-ndjson"),
		},
		{
			Method: "POST", Path: "/databases/{db}/subscriptions/next", Permission: access.WriteDatabase,
			Handler: h.nextBatch,
			Summary: "Returns one batch, which stays in flight until it is acknowledged or its visibility timeout passes.",
			Query: []openapi.Param{
				name, maxDocs, workerID,
				{"ack", "string", "the ID of a batch to acknowledge first; the body may name its failed documents"},
				{"wait", "string", "how long to wait for documents: seconds, or a time span such as 00:00:30; no wait by default"},
			},
			Bodies: []string{failuresBody},
			Responses: withWorkerErrors("200 {Batch: string, Items: {Item: object, Try: int, Exception?: "+
				"string}[], Includes?: object, CounterIncludes?: object, IncludedCounterNames?: object, "+
				"TimeSeriesIncludes?: object}",
				"204"),
		},
		{
			Method: "POST", Path: "/databases/{db}/subscriptions/ack", Permission: access.WriteDatabase,
			Handler:   h.ackBatch,
			Summary:   "Acknowledges a batch, except for the documents that failed.",
			Query:     []openapi.Param{name, batch},
			Bodies:    []string{failuresBody},
			Responses: withWorkerErrors("204"),
		},
		{
			Method: "POST", Path: "/databases/{db}/subscriptions/extend", Permission: access.WriteDatabase,
			Handler: h.extendBatch,
			Summary: "Extends the visibility timeout of a batch.",
			Query: []openapi.Param{
				name, batch, {
					"by", "string", "how long from now: seconds, or a time span such as 00:00:30; the visibility timeout by default",
				},
			},
			Responses: withWorkerErrors("204"),
		},
		{
			Method: "GET", Path: "/databases/{db}/subscriptions/dead-letters", Permission: access.ReadDatabase,
			Handler: deadLetters.list,
			Summary: "Lists the dead letters of a subscription, or the documents that wait for a retry, newest first.",
			Query: []openapi.Param{
				name,
				{"state", "'Dead' | 'Retrying'", "Dead by default"},
				{"start", "int", "how many to skip"},
				{"pageSize", "int", "how many to return, at most 10,000"},
			},
			Responses: []string{
				"200 {TotalResults: int, Results: {Id: string, ChangeVector: string, State: 'Dead' | 'Retrying', " +
					"Tries: int, Error: string, FailedAt: string | null, NextTry: string | null}[]}",
			},
		},
		{
			Method: "POST", Path: "/databases/{db}/subscriptions/dead-letters/retry", Permission: access.WriteDatabase,
			Handler:   deadLetters.retry,
			Summary:   "Delivers dead letters again.",
			Query:     []openapi.Param{name},
			Bodies:    []string{selection},
			Responses: []string{"200 {Count: int}"},
		},
		{
			Method: "POST", Path: "/databases/{db}/subscriptions/dead-letters/discard", Permission: access.WriteDatabase,
			Handler:   deadLetters.discard,
			Summary:   "Discards dead letters. The documents stay.",
			Query:     []openapi.Param{name},
			Bodies:    []string{selection},
			Responses: []string{"200 {Count: int}"},
		},
	})
}
