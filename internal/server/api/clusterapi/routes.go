package clusterapi

import (
	"log/slog"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/console"
	"github.com/rookerydb/rookery/internal/server/membership"
	"github.com/rookerydb/rookery/internal/server/monitor"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
)

// handler holds the dependencies of this package's routes.
type handler struct {
	env           *web.Env
	server        *server.Server
	backups       *backups.Service
	membership    *membership.Service
	monitor       *monitor.Service
	subscriptions *subscriptions.Service
	console       console.Console
	now           func() time.Time
	log           *slog.Logger
	stop          func() // shuts the process down; nil for an embedded node
}

// Routes returns the routes for nodes, databases, topology and operations. Type names in their
// bodies and responses, such as Begun and Toggled, refer to the shared types in schemas.go of
// package api.
//
// stop ends the process, and is called when a script sent to the admin console (see ConsolePath)
// requests that. It is nil for a node that is embedded in another program.
func Routes(env *web.Env, stop func()) []web.Route {
	h := &handler{
		env:           env,
		server:        env.Server,
		backups:       env.Backups,
		membership:    env.Membership,
		monitor:       env.Monitor,
		subscriptions: env.Subscriptions,
		now:           env.Now,
		log:           env.Log,
		stop:          stop,
	}
	return slices.Concat(
		h.nodeRoutes(),
		h.serverWideDatabaseRoutes(),
		h.integrityRoutes(),
		h.operationRoutes(),
		h.perDatabaseRoutes(),
	)
}

func (h *handler) serverWideDatabaseRoutes() []web.Route {
	return web.InGroup("Server-wide database management", []web.Route{
		{
			Method: "GET", Path: "/databases", Permission: access.AnyUser,
			Handler:   h.getDatabases,
			Summary:   "Lists all databases.",
			Query:     []openapi.Param{web.StartParam, web.PageSizeAllParam, {"namesOnly", "bool", "return only the names"}},
			Responses: []string{"200 {Databases: (string | object)[]}"},
		},
		{
			Method: "GET", Path: "/admin/databases", Permission: access.Operate,
			Handler:   h.getDatabaseRecord,
			Summary:   "Returns the record of a database.",
			Query:     []openapi.Param{web.DatabaseNameParam},
			Responses: []string{"200 DatabaseRecord", "404"},
		},
		{
			Method: "PUT", Path: "/admin/databases", Permission: access.Operate,
			Handler: h.putDatabase,
			Summary: "Creates a database or updates its record.",
			Query: []openapi.Param{
				web.DatabaseNameParam, {"replicationFactor", "int = 1", "the number of replicas"}, web.RequestIDParam, web.ForceSwitchParam,
			},
			Bodies:    []string{"DatabaseRecord"},
			Responses: []string{"201 DatabaseChanged"},
		},
		{
			Method: "DELETE", Path: "/admin/databases", Permission: access.Operate,
			Handler: h.deleteDatabases,
			Summary: "Deletes databases.",
			Query:   []openapi.Param{web.RequestIDParam},
			Bodies: []string{
				"{DatabaseNames: string[], HardDelete?: bool, FromNodes?: string[] | null, TimeToWaitForConfirmation?: span | int | null}",
			},
			Responses: []string{"200 {RaftCommandIndex: int, PendingDeletes: string[]}"},
		},
		{
			Method: "POST", Path: "/admin/databases/enable", Permission: access.Operate,
			Handler:   h.enableDatabases,
			Summary:   "Enables databases.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"Names | {DatabasesNames: string[]}"},
			Responses: []string{"200 Toggled"},
		},
		{
			Method: "POST", Path: "/admin/databases/disable", Permission: access.Operate,
			Handler:   h.disableDatabases,
			Summary:   "Disables databases.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"Names | {DatabasesNames: string[]}"},
			Responses: []string{"200 Toggled"},
		},
		{
			Method: "POST", Path: "/admin/databases/set-lock", Permission: access.Operate,
			Handler:   h.setDatabaseLock,
			Summary:   "Sets the delete lock mode of databases.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"{DatabaseNames: string[], Mode: 'Unlock' | 'PreventDeletesIgnore' | 'PreventDeletesError'}"},
			Responses: []string{"204"},
		},
		{
			Method: "PUT", Path: "/admin/databases/node", Permission: access.Operate,
			Handler: h.putReplica,
			Summary: "Adds a replica of a database on another node. It becomes a member of the group when its data and indexes are up to date.",
			Query: []openapi.Param{
				web.DatabaseNameParam,
				{"node", "string", "tag of the node; by default one without a replica"},
				{"mentor", "string", "tag of the member that fills the replica; by default the cluster chooses"},
				web.RequestIDParam,
			},
			Responses: []string{"201 DatabaseChanged"},
		},
		{
			Method: "POST", Path: "/admin/databases/promote", Permission: access.Operate,
			Handler:   h.promoteReplica,
			Summary:   "Makes a replica a member of its group at once.",
			Query:     []openapi.Param{web.DatabaseNameParam, {"node", "string", "tag of the node"}, web.RequestIDParam},
			Responses: []string{"201 DatabaseChanged"},
		},
		{
			Method: "POST", Path: "/admin/databases/dynamic-node-distribution", Permission: access.Operate,
			Handler: h.setDynamicDistribution,
			Summary: "Sets whether the observer replaces lost replicas of a database.",
			Query: []openapi.Param{
				web.DatabaseNameParam, {"enabled", "bool", "required"}, {"enable", "bool", "the same as enabled"}, web.RequestIDParam,
			},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/admin/databases/reorder", Permission: access.Operate,
			Handler:   h.reorderMembers,
			Summary:   "Sets the order in which clients prefer the members of a group.",
			Query:     []openapi.Param{web.DatabaseNameParam, web.RequestIDParam},
			Bodies:    []string{"{MembersOrder: string[], Fixed?: bool}"},
			Responses: []string{"201 DatabaseChanged", "204"},
		},
		{
			Method: "POST", Path: "/admin/databases/topology/modify", Permission: access.Operate,
			Handler:   h.modifyTopology,
			Summary:   "Puts a database on these nodes and on no others.",
			Query:     []openapi.Param{web.DatabaseNameParam, web.RequestIDParam},
			Bodies:    []string{"{Members: string[], Promotables?: string[] | null, Rehabs?: string[] | null, ...}"},
			Responses: []string{"200 {RaftCommandIndex: int}"},
		},
		{
			Method: "POST", Path: "/admin/compact", Permission: access.Operate,
			Handler:   h.postCompact,
			Summary:   "Starts an operation that compacts a database.",
			Bodies:    []string{"{DatabaseName: string, Documents?: bool, Indexes?: string[] | null, SkipOptimizeIndexes?: bool}"},
			Responses: []string{"202 Begun"},
		},
	})
}

func (h *handler) operationRoutes() []web.Route {
	idParams := []openapi.Param{{"id!", "int", "the operation ID"}, web.NodeTagParam}
	return web.InGroup("Operations", []web.Route{
		{
			Method: "GET", Path: "/operations/state", Permission: access.Operate,
			Handler:   h.getOperationState,
			Summary:   "Returns the state of a server operation.",
			Query:     idParams,
			Responses: []string{"200 Operation"},
		},
		{
			Method: "GET", Path: "/admin/operations", Permission: access.Operate,
			Handler:   h.getOperations,
			Summary:   "Lists running and recent operations of the server.",
			Responses: []string{"200 Operations"},
		},
		{
			Method: "GET", Path: "/admin/operations/next-operation-id", Permission: access.Operate,
			Handler:   h.getNextOperationID,
			Summary:   "Returns a new operation ID for a server operation.",
			Responses: []string{"200 OperationId"},
		},
		{
			Method: "POST", Path: "/admin/operations/kill", Permission: access.Operate,
			Handler:   h.killOperation,
			Summary:   "Cancels a server operation.",
			Query:     idParams,
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/databases/{db}/operations", Permission: access.ReadDatabase,
			Handler:   h.getOperations,
			Summary:   "Lists running and recent operations of the database.",
			Responses: []string{"200 Operations"},
		},
		{
			Method: "GET", Path: "/databases/{db}/operations/state", Permission: access.ReadDatabase,
			Handler:   h.getOperationState,
			Summary:   "Returns the state of a database operation.",
			Query:     idParams,
			Responses: []string{"200 Operation"},
		},
		{
			Method: "GET", Path: "/databases/{db}/operations/next-operation-id", Permission: access.ReadDatabase,
			Handler:   h.getNextOperationID,
			Summary:   "Returns a new operation ID.",
			Responses: []string{"200 OperationId"},
		},
		{
			Method: "POST", Path: "/databases/{db}/operations/kill", Permission: access.WriteDatabase,
			Handler:   h.killOperation,
			Summary:   "Cancels a database operation.",
			Query:     idParams,
			Responses: []string{"204"},
		},
	})
}

func (h *handler) perDatabaseRoutes() []web.Route {
	return web.InGroup("Database management", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/healthcheck", Permission: access.ReadDatabase,
			Handler:   h.getHealth,
			Summary:   "Checks that the database is online and accepts writes.",
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/databases/{db}/info/tcp", Permission: access.ReadDatabase,
			Handler:   h.getInfoTCP,
			Summary:   "Returns this node's address for TCP workers and for other nodes.",
			Responses: []string{"200 Tcp"},
		},
		{
			Method: "GET", Path: "/databases/{db}/admin/record", Permission: access.AdminDatabase,
			Handler:   h.getDatabaseRecordByPath,
			Summary:   "Returns the record of a database.",
			Responses: []string{"200 DatabaseRecord"},
		},
		{
			Method: "PUT", Path: "/databases/{db}/admin/configuration/settings", Permission: access.AdminDatabase,
			Handler:   h.putSettings,
			Summary:   "Replaces the settings of a database, but keeps the consistency settings that the request does not name.",
			Query:     []openapi.Param{web.RequestIDParam, web.RecordEtagParam, web.ForceSwitchParam},
			Bodies:    []string{"{[key]: string | null}"},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/configuration/client", Permission: access.AnyUser,
			Handler:   h.getServerWideClientConfiguration,
			Summary:   "Returns the client configuration for all databases.",
			Responses: []string{"200 object", "404 Failure"},
		},
		{
			Method: "PUT", Path: "/admin/configuration/client", Permission: access.Operate,
			Handler:   h.putClientConfiguration,
			Summary:   "Sets the client configuration for all databases.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"object"},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/databases/{db}/configuration/client", Permission: access.ReadDatabase,
			Handler:   h.getClientConfiguration,
			Summary:   "Returns the client configuration of the database.",
			Responses: []string{"200 {Etag: int, Configuration: object | null}"},
		},
		{
			Method: "PUT", Path: "/databases/{db}/admin/configuration/client", Permission: access.AdminDatabase,
			Handler:   h.putClientConfiguration,
			Summary:   "Sets the client configuration of the database.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"object"},
			Responses: []string{"204"},
		},
	})
}
