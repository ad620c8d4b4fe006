package taskapi

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func (h *handler) replicationRoutes() []web.Route {
	changedResponses, requestID := []string{
		"200 {TaskId: int, RaftCommandIndex: int, ResponsibleNode: string | null}", "404 Failure",
	}, []openapi.Param{web.RequestIDParam}
	hub, noContent := openapi.Param{"name!", "string", "the name of the hub"}, []string{"204"}
	const paths = "AllowedHubToSinkPaths?: string[] | null, AllowedSinkToHubPaths?: string[] | null"
	return web.InGroup("Replication between clusters", []web.Route{
		{
			Method: "PUT", Path: "/admin/configuration/server-wide/external-replication", Permission: access.Operate,
			Handler:   h.putServerWideReplication,
			Summary:   "Creates an external replication for all databases, or replaces the one with the TaskId or Name.",
			Query:     requestID,
			Bodies:    []string{"ServerWideReplication"},
			Responses: []string{"200 {Name: string, TaskId: int, RaftCommandIndex: int}", "404 Failure"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/tasks/external-replication", Permission: access.AdminDatabase,
			Handler:   h.putExternalReplication,
			Summary:   "Creates an external replication, or replaces the one with the TaskId.",
			Query:     requestID,
			Bodies:    []string{"{Watcher: ExternalReplication}"},
			Responses: changedResponses,
		},
		{
			Method: "PUT", Path: "/databases/{db}/admin/tasks/pull-replication/hub", Permission: access.AdminDatabase,
			Handler:   h.putHub,
			Summary:   "Creates a hub, or replaces the one with the TaskId or Name.",
			Query:     requestID,
			Bodies:    []string{"ReplicationHub"},
			Responses: changedResponses,
		},
		{
			Method: "GET", Path: "/databases/{db}/tasks/pull-replication/hub", Permission: access.ReadDatabase,
			Handler:   h.getHub,
			Summary:   "Returns a hub, with the sinks that are connected to any node.",
			Query:     []openapi.Param{{"key", "string", "the ID of the hub"}, {"name", "string", "its name, in place of the ID"}},
			Responses: []string{"200 {Definition: ReplicationHub, OngoingTasks: ConnectedSink[]}", "404 Failure"},
		},
		{
			Method: "GET", Path: "/databases/{db}/admin/tasks/pull-replication/hub/access", Permission: access.AdminDatabase,
			Handler: h.getHubAccesses,
			Summary: "Lists the certificates that a hub accepts.",
			Query:   []openapi.Param{hub, {"start", "int", "how many to skip"}, {"pageSize", "int", "how many to return; default: all"}},
			Responses: []string{
				"200 {Results: {Name: string, Thumbprint: string, Certificate: string, NotBefore: time, NotAfter: time, Subject: string, Issuer: string, " +
					paths + "}[], TotalResults: int}",
			},
		},
		{
			Method: "PUT", Path: "/databases/{db}/admin/tasks/pull-replication/hub/access", Permission: access.AdminDatabase,
			Handler:   h.putHubAccess,
			Summary:   "Registers a certificate for one hub, or changes its name and paths.",
			Query:     []openapi.Param{hub, web.RequestIDParam},
			Bodies:    []string{"{Name: string, CertificateBase64: string, " + paths + "}"},
			Responses: noContent,
		},
		{
			Method: "DELETE", Path: "/databases/{db}/admin/tasks/pull-replication/hub/access", Permission: access.AdminDatabase,
			Handler:   h.deleteHubAccess,
			Summary:   "Revokes the access of a certificate, and ends its connections.",
			Query:     []openapi.Param{hub, {"thumbprint!", "string", "the thumbprint of the certificate"}, web.RequestIDParam},
			Responses: noContent,
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/pull-replication/generate-certificate", Permission: access.AdminDatabase,
			Handler: h.generateSinkCertificate,
			Summary: "Creates a certificate for a sink. It is not registered, and the server does not keep its key.",
			Query: []openapi.Param{
				{"name", "string", "its common name"}, {"validDays", "int", "how long it is valid; default: five years"},
			},
			Responses: []string{"200 {PublicKey: string, Certificate: string, Thumbprint: string}"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/tasks/sink-pull-replication", Permission: access.AdminDatabase,
			Handler:   h.putSink,
			Summary:   "Creates a sink, or replaces the one with the TaskId.",
			Query:     requestID,
			Bodies:    []string{"{PullReplicationAsSink: ReplicationSink}"},
			Responses: changedResponses,
		},
		{
			// The handler authorizes the caller itself.
			Method: "GET", Path: "/replication/connect", Permission: access.Anyone,
			Handler: h.connectReplication,
			Summary: "Opens the WebSocket on which another cluster replicates. It checks the caller's rights itself.",
			Query: []openapi.Param{
				{"database!", "string", "the name of the database"},
				{"databaseId", "string", "the expected ID of the database"},
				{"hub", "string", "the name of a hub; without it, the caller only sends"},
				{"mode", "string", "the directions that a sink asks for"},
				{"url", "string", "the URL of the sink's node, for the status of the hub"},
				{"here", "bool", "accept the connection even if the hub prefers another node"},
			},
			Responses: []string{"101", "400 text/plain string", "421 {Message: string, Urls: string[] | null}"},
		},
	})
}
