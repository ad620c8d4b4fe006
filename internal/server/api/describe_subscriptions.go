package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeSubscriptions() []openapi.Route {
	name, id := openapi.Param{"name", "string", "the name of the subscription, in any case"}, openapi.Param{"id", "int", "its SubscriptionId, in place of the name"}
	const changed = "{Name: string, SubscriptionId: int, RaftCommandIndex: int}"
	return []openapi.Route{
		{
			At: "PUT /databases/{db}/subscriptions", Does: "Creates a subscription. If the name has the same query and options already, nothing changes.",
			Query: []openapi.Param{{"id", "int", "update the subscription with this ID instead, if there is one"}, requestID}, Takes: []string{"SubscriptionDefinition"},
			Gives: []string{"201 " + changed, "200 " + changed},
		},
		{
			At: "POST /databases/{db}/subscriptions/update", Does: "Changes, renames, disables or restarts a subscription.",
			Query: []openapi.Param{requestID}, Takes: []string{"SubscriptionDefinition"}, Gives: []string{"200 " + changed, "304"},
		},
		{
			At: "DELETE /databases/{db}/subscriptions", Does: "Deletes a subscription and ends its workers. It succeeds if there is none.",
			Query: []openapi.Param{{"taskName", "string", "the name of the subscription"}, id, requestID}, Gives: []string{"204"},
		},
		{
			At: "GET /databases/{db}/subscriptions", Does: "Lists subscriptions, sorted by name.",
			Query: []openapi.Param{
				{"start", "int", "how many to skip"}, {"pageSize", "int", "how many to return; all by default"}, name, id, {"running", "bool", "only those that have a worker"},
			},
			Gives: []string{"200 {Results: SubscriptionState[]}"},
		},
		{At: "GET /databases/{db}/subscriptions/state", Does: "Returns the definition and position of a subscription.", Query: []openapi.Param{name, id}, Gives: []string{"200 SubscriptionState"}},
		{
			At: "GET /databases/{db}/subscriptions/status", Does: "Returns the owner, lag, workers and errors of all subscriptions, or of one.",
			Query: []openapi.Param{name, id}, Gives: []string{"200 {Results: SubscriptionStatus[]}"},
		},
		{
			At: "GET /databases/{db}/subscriptions/history", Does: "Returns the lag and the deliveries of a subscription in the last five minutes.", Query: []openapi.Param{name, id},
			Gives: []string{"200 {Time: time, Owner: string | null, Results: {Time: time, Delivered: int, Lag: {Documents: int, AtLeast: bool, Seconds: number} | null}[]}"},
		},
		{
			At: "GET /databases/{db}/subscriptions/connection-details", Does: "Lists the connected workers of a subscription.", Query: []openapi.Param{name, id},
			Gives: []string{"200 {Results: {ClientUri: string, WorkerId: string, Strategy: string}[], SubscriptionMode: 'None' | 'Single' | 'Concurrent'}"},
		},
		{
			At: "POST /databases/{db}/subscriptions/drop", Does: "Disconnects workers, and tells them not to reconnect.",
			Query: []openapi.Param{name, id, {"workerId", "string", "only this worker"}, requestID}, Gives: []string{"204"},
		},
		{
			At: "POST /databases/{db}/subscriptions/try", Does: "Returns what a query would deliver, without creating a subscription.",
			Query: []openapi.Param{{"pageSize", "int", "how many items to return: 10 by default, at most 1,024"}},
			Takes: []string{"{Query: string, ChangeVector?: string | null, Deletes?: bool | null, Ids?: string[] | null, ...}"},
			Gives: []string{"200 {Results: object[], Includes: object, CounterIncludes?: object, IncludedCounterNames?: object, TimeSeriesIncludes?: object, Scanned: int, Complete: bool}"},
		},
	}
}

func describeOngoingTasks() []openapi.Route {
	kind, name := openapi.Param{"type!", "string", taskTypesWanted}, openapi.Param{"taskName", "string", "the name of the task"}
	key := openapi.Param{"key", "string", "its ID, in place of the name"}
	changed := []string{"200 {TaskId: int, RaftCommandIndex: int, ResponsibleNode: string | null}"}
	return []openapi.Route{
		{
			At: "GET /databases/{db}/tasks", Does: "Lists subscriptions, backups, ETL, queue sinks and external replication as ongoing tasks, for RavenDB clients.",
			Gives: []string{"200 {OngoingTasks: OngoingTask[], OngoingTasksList: OngoingTask[], SubscriptionsCount: int, PullReplications: any[]}"},
		},
		{At: "GET /databases/{db}/task", Does: "Returns an ongoing task with its definition.", Query: []openapi.Param{kind, name, key}, Gives: []string{"200 OngoingTask", "404 Failure"}},
		{
			At: "POST /databases/{db}/admin/tasks/state", Does: "Disables or enables an ongoing task.",
			Query: []openapi.Param{kind, name, key, {"disable!", "bool", "false enables it"}, requestID}, Gives: changed,
		},
		{
			At: "DELETE /databases/{db}/admin/tasks", Does: "Deletes an ongoing task. Backups, and what it has sent, stay.",
			Query: []openapi.Param{kind, name, {"id", "string", "its ID, in place of the name"}, requestID}, Gives: changed,
		},
	}
}

func subscriptionTypes() []openapi.Type {
	const state = `SubscriptionId: int, SubscriptionName: string, Query: string, ChangeVectorForNextBatchStartingPoint: string | null, MentorNode: string | null, NodeTag: string | null,
		PinToMentorNode: bool, Disabled: bool, LastBatchAckTime: time | null, LastClientConnectionTime: time | null, RaftCommandIndex: int,
		Deletes: bool, Delayed: bool, OrderBy: string | null, Retries: int, VisibilityTimeout: span | null, RetryAfter: span | null, RetryAfterMax: span | null, Webhook: Webhook | null`
	return []openapi.Type{
		{
			Name: "SubscriptionDefinition", Means: "In an update, `Id` or `Name` selects the subscription, and what is missing or null stays. `ChangeVector` is where it starts.",
			Is: `{Name?: string | null, Id?: int | null, CreateNew?: bool | null, Query?: string | null, ChangeVector?: string | null,
			MentorNode?: string | null, PinToMentorNode?: bool | null, Disabled?: bool | null, Deletes?: bool | null, Delayed?: bool | null, OrderBy?: string | null, Retries?: int | null,
			VisibilityTimeout?: span | null, RetryAfter?: span | null, RetryAfterMax?: span | null, Webhook?: Webhook | null, ...}`,
		},
		{
			Name: "Webhook", Means: "An empty object removes the webhook. Only database administrators see the path of `Url`.",
			Is: `{Url?: string, SecretName?: string | null, PreviousSecretName?: string | null, MaxDocs?: int | null, Timeout?: span | null}`,
		},
		{Name: "SubscriptionState", Is: `{` + state + `}`},
		{
			Name: "SubscriptionStatus", Is: `{` + state + `,
			Owner: string | null, OwnerReason: string, State: 'Running' | 'Idle' | 'NoWorker' | 'Retrying' | 'Disabled' | 'Stopped', Reason: string,
			Lag: {Documents: int, AtLeast: bool, Seconds: number} | null, Delivered: int, InFlight: int, Retrying: int, DeadLetters: int,
			Workers: {Id: string, Strategy: string, Protocol: string, Address: string, ConnectedAt: time, InFlight: int, Delivered: int, Waiting: bool}[],
			Errors: {At: time, Node: string, Id: string, Message: string}[]}`,
		},
		{
			Name: "OngoingTask", Means: "A subscription also has all properties of SubscriptionState, a backup task its last and next backups, and all others their definition in `Configuration`.",
			Is: `{TaskId: int, TaskType: string, TaskName: string, TaskState: 'Enabled' | 'Disabled' | 'PartiallyEnabled', TaskConnectionStatus: 'None' | 'Active' | 'NotActive' | 'Reconnect' | 'NotOnThisNode',
			ResponsibleNode: {NodeTag: string | null, NodeUrl: string | null, ResponsibleNode: string | null}, Error: string | null, ...}`,
		},
	}
}
