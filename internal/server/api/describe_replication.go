package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeReplication() []openapi.Route {
	changed, id := []string{"200 {TaskId: int, RaftCommandIndex: int, ResponsibleNode: string | null}", "404 Failure"}, []openapi.Param{requestID}
	hub, done := openapi.Param{"name!", "string", "the name of the hub"}, []string{"204"}
	const paths = "AllowedHubToSinkPaths?: string[] | null, AllowedSinkToHubPaths?: string[] | null"
	return []openapi.Route{
		{
			At: "POST /databases/{db}/admin/tasks/external-replication", Does: "Creates an external replication, or replaces the one with the TaskId.",
			Query: id, Takes: []string{"{Watcher: ExternalReplication}"}, Gives: changed,
		},
		{
			At: "PUT /admin/configuration/server-wide/external-replication", Does: "Creates an external replication for all databases, or replaces the one with the TaskId or Name.",
			Query: id, Takes: []string{"ServerWideReplication"}, Gives: []string{"200 {Name: string, TaskId: int, RaftCommandIndex: int}", "404 Failure"},
		},
		{
			At: "PUT /databases/{db}/admin/tasks/pull-replication/hub", Does: "Creates a hub, or replaces the one with the TaskId or Name.",
			Query: id, Takes: []string{"ReplicationHub"}, Gives: changed,
		},
		{
			At: "GET /databases/{db}/tasks/pull-replication/hub", Does: "Returns a hub, with the sinks that are connected to any node.",
			Query: []openapi.Param{{"key", "string", "the ID of the hub"}, {"name", "string", "its name, in place of the ID"}},
			Gives: []string{"200 {Definition: ReplicationHub, OngoingTasks: ConnectedSink[]}", "404 Failure"},
		},
		{
			At: "POST /databases/{db}/admin/pull-replication/generate-certificate", Does: "Creates a certificate for a sink. It is not registered, and the server does not keep its key.",
			Query: []openapi.Param{{"name", "string", "its common name"}, {"validDays", "int", "how long it lasts; default: five years"}},
			Gives: []string{"200 {PublicKey: string, Certificate: string, Thumbprint: string}"},
		},
		{
			At: "PUT /databases/{db}/admin/tasks/pull-replication/hub/access", Does: "Registers a certificate for one hub, or changes its name and paths.",
			Query: []openapi.Param{hub, requestID}, Takes: []string{"{Name: string, CertificateBase64: string, " + paths + "}"}, Gives: done,
		},
		{
			At: "GET /databases/{db}/admin/tasks/pull-replication/hub/access", Does: "Lists the certificates that a hub lets in.",
			Query: []openapi.Param{hub, {"start", "int", "how many to skip"}, {"pageSize", "int", "how many to return; default: all"}},
			Gives: []string{
				"200 {Results: {Name: string, Thumbprint: string, Certificate: string, NotBefore: time, NotAfter: time, Subject: string, Issuer: string, " + paths + "}[], TotalResults: int}",
			},
		},
		{
			At: "DELETE /databases/{db}/admin/tasks/pull-replication/hub/access", Does: "Revokes the access of a certificate, and ends its connections.",
			Query: []openapi.Param{hub, {"thumbprint!", "string", "of the certificate"}, requestID}, Gives: done,
		},
		{
			At: "POST /databases/{db}/admin/tasks/sink-pull-replication", Does: "Creates a sink, or replaces the one with the TaskId.",
			Query: id, Takes: []string{"{PullReplicationAsSink: ReplicationSink}"}, Gives: changed,
		},
		{
			At: "GET /replication/connect", Does: "Opens the WebSocket on which another cluster replicates. It checks the caller's rights itself.",
			Query: []openapi.Param{
				{"database!", "string", "the name of the database"},
				{"databaseId", "string", "the ID that it has to have"},
				{"hub", "string", "the name of a hub; without it, the caller only sends"},
				{"mode", "string", "the directions that a sink asks for"},
				{"here", "bool", "serve although the hub prefers another node"},
			},
			Gives: []string{"101", "400 text/plain string", "421 {Message: string, Urls: string[] | null}"},
		},
	}
}

func replicationTypes() []openapi.Type {
	const task = "TaskId?: int | null, Name?: string | null, Disabled?: bool | null, MentorNode?: string | null, PinToMentorNode?: bool | null"
	const delay = "DelayReplicationFor?: span | null"
	return []openapi.Type{
		{Name: "ExternalReplication", Is: "{" + task + ", ConnectionStringName: string, " + delay + ", ...}"},
		{
			Name: "ServerWideReplication", Means: "Each database goes to the one of its name. ApiKey, Certificate and Authority are as in a connection string.",
			Is: "{" + task + ", TopologyDiscoveryUrls: string[], " + delay + ", ExcludedDatabases?: string[] | null, ApiKey?: string | null, Certificate?: string | null, Authority?: string | null, ...}",
		},
		{
			Name: "ReplicationHub", Means: "Mode is HubToSink (the default), SinkToHub, or both with a comma between them.",
			Is: "{" + task + ", Mode?: string | null, " + delay + ", WithFiltering?: bool | null, PreventDeletionsMode?: 'None' | 'PreventSinkToHubDeletions' | null, ...}",
		},
		{
			Name: "ReplicationSink", Means: "CertificateWithPrivateKey is a PFX or PEM file in base64, and is shown as ***. That, or leaving it out, keeps it; null removes it.",
			Is: "{" + task + `, ConnectionStringName: string, HubName?: string | null, Mode?: string | null, AccessName?: string | null, CertificateWithPrivateKey?: string | null,
			CertificatePassword?: string | null, AllowedHubToSinkPaths?: string[] | null, AllowedSinkToHubPaths?: string[] | null, ...}`,
		},
		{
			Name: "ConnectedSink", Means: "From and DestinationUrl are the IP address that it connects from. Lag counts changes before filters.",
			Is: `{TaskId: int, TaskType: string, TaskName: string, TaskState: string, TaskConnectionStatus: string, ResponsibleNode: object, DestinationUrl: string, DestinationDatabase: string,
			DelayReplicationFor: span, Mode: string, AccessName: string | null, From: string, Since: time, Lag: int, HeldTombstones: int}`,
		},
	}
}
