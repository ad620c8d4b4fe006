package clusterapi

import (
	"strings"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

const eventSchema = `{Number: int, At: time, Kind: string, Severity: 'Info' | 'Good' | 'Warning', Node?: string, Database?: string, Term?: int, Count?: int, Text: string}`

// withUpdateReasonParams appends to params the query parameters with which clients indicate why
// they request a topology.
func withUpdateReasonParams(params ...openapi.Param) []openapi.Param {
	for reason := range strings.FieldsSeq(`first-topology-update refresh-topology-header timer-callback
		handle-server-not-responsive handle-unsuccessful-response watch-topology-change topology-change-notification`) {
		params = append(params, openapi.Param{reason, "string", "accepted and ignored"})
	}
	return params
}

func (h *handler) nodeRoutes() []web.Route {
	forceParam := openapi.Param{"force", "bool", "make the change even if the nodes that respond would not be a majority afterwards"}
	return web.InGroup("Node and cluster", []web.Route{
		{
			Method: "GET", Path: "/", Permission: access.Anyone,
			Handler:   h.getRoot,
			Summary:   "Returns the product name, the version and links.",
			Responses: []string{"200 {Product: string, Version?: string, NodeTag?: string, Links: string[]}"},
		},
		{
			Method: "GET", Path: "/build/version", Permission: access.Anyone,
			Handler: h.getBuildVersion,
			Summary: "Returns the server version.",
			Query:   []openapi.Param{{"health", "string", "check: fail on a node that its cluster refuses"}},
			Responses: []string{
				"200 {ProductVersion: string, BuildVersion: int, CommitHash: string, FullVersion: string, " +
					"AssemblyVersion: string, Product: string, RookeryVersion: string}",
			},
		},
		{
			Method: "GET", Path: "/info/tcp", Permission: access.AnyUser,
			Handler: h.getInfoTCP,
			Summary: "Returns this node's address for TCP workers and for other nodes.",
			Query: []openapi.Param{
				{"tcp", "string", "health-check: fail on a node that its cluster refuses; other values are ignored"},
			},
			Responses: []string{"200 Tcp"},
		},
		{
			Method: "GET", Path: "/info/remote-task/tcp", Permission: access.AnyUser,
			Handler: h.getRemoteTaskTCP,
			Summary: "Returns the TCP address and the certificate of the node that owns a subscription.",
			Query: []openapi.Param{
				{"database", "string", "the caller needs write access to it"},
				{"remote-task", "string", "the name of the subscription"},
				{"tag", "string", "accepted and ignored"},
				{"verify-database", "bool", "accepted and ignored: the database must exist"},
			},
			Responses: []string{"200 Tcp"},
		},
		{
			Method: "GET", Path: "/topology", Permission: access.AnyUser,
			Handler: h.getDatabaseTopology,
			Summary: "Returns the topology of a database.",
			Query: withUpdateReasonParams(web.DatabaseNameParam,
				openapi.Param{"applicationIdentifier", "string", "identifies the caller; ignored"},
				openapi.Param{"private", "bool", "accepted and ignored"},
			),
			Responses: []string{
				"200 {Etag: int, Nodes: {Url: string, Database: string, ClusterTag: string, ServerRole: string}[], RetryableWrites: bool}",
			},
		},
		{
			Method: "GET", Path: "/cluster/topology", Permission: access.AnyUser,
			Handler: h.getClusterTopology,
			Summary: "Returns the cluster topology.",
			Query:   withUpdateReasonParams(openapi.Param{"tag", "string", "accepted and ignored"}),
			Responses: []string{`200 {Topology: {TopologyId: string, AllNodes: {[tag]: string}, Members: {[tag]: string}, Promotables: {[tag]: string}, Watchers: {[tag]: string},
				LastNodeId: string, Etag: int}, Etag: int, Leader: string | null, NodeTag: string, CurrentState: string, CurrentTerm: int, Status: object, ...}`},
		},
		{
			Method: "GET", Path: "/cluster/node-info", Permission: access.AnyUser,
			Handler: h.getNodeInfo,
			Summary: "Describes this node.",
			Responses: []string{
				"200 {NodeTag: string, TopologyId: string, CurrentState: string, ServerRole: string, Production: " +
					"bool, NumberOfCores: int, BuildInfo: object, OsInfo: object, ...}",
			},
		},
		{
			Method: "GET", Path: "/rachis/waitfor", Permission: access.AnyUser,
			Handler:   h.awaitRaftIndex,
			Summary:   "Responds when this node has applied the cluster's log up to an index.",
			Query:     []openapi.Param{{"index", "int", "the RaftCommandIndex from an earlier response"}},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/admin/cluster/status", Permission: access.Operate,
			Handler: h.getClusterStatus,
			Summary: "Returns the state of the whole cluster: nodes with their health and load, replicas with " +
				"their replication lag, and recent events. Any node can answer; the data is about a second old.",
			Responses: []string{`200 {NodeTag: string, Leader: string | null, Term: int, ObserverSuspended: bool, Upgrade: Upgrade,
				Nodes: {Tag: string, Url: string, Role: 'Leader' | 'Member' | 'Promotable' | 'Watcher', Responds: bool, LastHeard: time | null, Error: string | null,
				AwaySince: time | null, Draining: bool, Started: time | null, Version: string, Problems: {Kind: string, Database?: string, Text: string}[],
				Unreached: string[], Load: {Cpu: number | null, MachineCpu: number | null, Memory: int, AvailableMemory: int, RequestsPerSecond: number, PendingWrites: int}}[],
				Databases: {Name: string, Disabled: bool, Members: string[], Promotables: string[], Replicas: {Node: string, LastEtag: int, Documents: int}[],
				Rehabs: string[], Leaving: string[], ReplicationFactor: int, DynamicNodesDistribution: bool, SurvivesNodeLoss: bool, ConsistencyMode: string,
				CatchingUp: {Node: string, Role: 'Promotable' | 'Rehab', Mentor: string | null, Replaces: string | null, Status: ReplicaStatus, Reason: string | null}[],
				Links: {From: string, To: string, Connected: bool, Pending: int, PendingBytes: int, LagInMs: int, Reason: string | null}[]}[],
				Events: ` + eventSchema + `[]}`},
		},
		{
			Method: "GET", Path: "/admin/cluster/events", Permission: access.Operate,
			Handler: h.getEvents,
			Summary: "Lists this node's log of cluster events, newest first.",
			Query: []openapi.Param{
				{"pageSize", "int = 100", "maximum number of results"},
				{"before", "int", "only events with a lower number"},
				{"after", "int", "only events with a higher number, and oldest first"},
				{"since", "string", "only events from this time on, as in RFC 3339"},
				{"kind", "string", "only these kinds, separated by commas"},
				{"severity", "string", "only this severity"},
				{"node", "string", "only events about the node with this tag"},
				{"database", "string", "only events about this database"},
				{"text", "string", "only events that contain this text, case-insensitive"},
			},
			Responses: []string{
				`200 {NodeTag: string, Started: time, Last: int, Saved: int, Error: string | null, More: bool, Results: ` +
					eventSchema + `[]}`,
			},
		},
		{
			Method: "GET", Path: "/admin/cluster/log", Permission: access.Operate,
			Handler:   h.getClusterLog,
			Summary:   "Returns the range of this node's Raft log, and the applied index.",
			Responses: []string{"200 {Role: string, Term: int, FirstEntryIndex: int, LastLogEntryIndex: int, AppliedIndex: int}"},
		},
		{
			Method: "GET", Path: "/admin/test/delay", Permission: access.Operate,
			Handler:   h.getTestDelay,
			Summary:   "Responds after a delay, to test the timeouts of a client or a proxy.",
			Query:     []openapi.Param{{"value", "int", "the delay in milliseconds; 60,000 at most"}},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/admin/debug/node/ping", Permission: access.Operate,
			Handler:   h.pingNodes,
			Summary:   "Connects to each other node, and returns how long that took or why it failed.",
			Query:     []openapi.Param{{"node", "string", "only the node with this tag"}, {"url", "string", "only the node with this URL"}},
			Responses: []string{"200 {Result: {NodeTag: string, Url: string, DurationInMs: int, Error?: string}[]}"},
		},
		{
			Method: "PUT", Path: "/admin/cluster/node", Permission: access.AdminCluster,
			Handler: h.putNode,
			Summary: "Adds a node to the cluster. Any node accepts the request.",
			Query: []openapi.Param{
				{"url", "string", "URL of the node's HTTP API"},
				{"tag", "string", "its tag, 1 to 4 upper-case letters; by default the next free one"},
				{"watcher", "bool", "add it as a watcher, which does not vote"},
				web.RequestIDParam,
			},
			Responses: []string{"200 MembersChanged", "204"},
		},
		{
			Method: "POST", Path: "/admin/cluster/node", Permission: access.AdminCluster,
			Handler: h.changeNodeURL,
			Summary: "Changes the URL of a node that cannot announce its new one itself. Nodes normally do so when they start.",
			Query: []openapi.Param{
				{"nodeTag", "string", "tag of the node"}, {"url", "string", "new URL of its HTTP API"}, web.RequestIDParam,
			},
			Responses: []string{"200 MembersChanged"},
		},
		{
			Method: "DELETE", Path: "/admin/cluster/node", Permission: access.AdminCluster,
			Handler:   h.deleteNode,
			Summary:   "Removes a node from the cluster and from all database groups. Databases without another replica leave the cluster.",
			Query:     []openapi.Param{{"nodeTag", "string", "tag of the node"}, forceParam, web.RequestIDParam},
			Responses: []string{"200 MembersChanged", "204"},
		},
		{
			Method: "GET", Path: "/admin/cluster/drain", Permission: access.Operate,
			Handler:   h.getDrain,
			Summary:   "Returns how far a node is drained, and whether it is safe to stop. Any node can answer.",
			Query:     []openapi.Param{{"nodeTag", "string", "tag of the node"}},
			Responses: []string{"200 DrainProgress"},
		},
		{
			Method: "POST", Path: "/admin/cluster/drain", Permission: access.AdminCluster,
			Handler: h.drainNode,
			Summary: "Takes a node out of service: leadership, tasks and clients move to other nodes.",
			Query: []openapi.Param{
				{"nodeTag", "string", "tag of the node"},
				{"moveReplicas", "bool", "also move its replicas to other nodes"},
				web.RequestIDParam,
			},
			Responses: []string{"200 DrainProgress"},
		},
		{
			Method: "DELETE", Path: "/admin/cluster/drain", Permission: access.AdminCluster,
			Handler:   h.resumeNode,
			Summary:   "Puts a drained node back into service.",
			Query:     []openapi.Param{{"nodeTag", "string", "tag of the node"}, web.RequestIDParam},
			Responses: []string{"200 DrainProgress"},
		},
		{
			Method: "POST", Path: "/admin/cluster/replace", Permission: access.AdminCluster,
			Handler: h.replaceNode,
			Summary: "Removes a node that is down, and keeps its tag, role and databases for an empty node that joins from its URL.",
			Query: []openapi.Param{
				{"nodeTag", "string", "tag of the node"},
				{"url", "string", "URL of the new node, if it differs"},
				forceParam, web.RequestIDParam,
			},
			Responses: []string{"200 MembersChanged", "204"},
		},
		{
			Method: "POST", Path: "/admin/cluster/promote", Permission: access.AdminCluster,
			Handler:   h.promoteNode,
			Summary:   "Lets a watcher vote.",
			Query:     []openapi.Param{{"nodeTag", "string", "tag of the node"}, forceParam, web.RequestIDParam},
			Responses: []string{"200 MembersChanged", "204"},
		},
		{
			Method: "POST", Path: "/admin/cluster/demote", Permission: access.AdminCluster,
			Handler:   h.demoteNode,
			Summary:   "Makes a member a watcher, which does not vote.",
			Query:     []openapi.Param{{"nodeTag", "string", "tag of the node"}, forceParam, web.RequestIDParam},
			Responses: []string{"200 MembersChanged", "204"},
		},
		{
			Method: "GET", Path: "/admin/cluster/upgrade", Permission: access.Operate,
			Handler:   h.getUpgrade,
			Summary:   "Asks every node for its build, and returns whether the cluster version can be raised.",
			Responses: []string{"200 Upgrade"},
		},
		{
			Method: "POST", Path: "/admin/cluster/upgrade", Permission: access.AdminCluster,
			Handler: h.finishUpgrade,
			Summary: "Finishes an upgrade: raises the cluster version, which switches on new features. Older " +
				"builds cannot run afterwards. Fails with 409 unless every node is reachable and upgraded.",
			Responses: []string{"200 Upgrade"},
		},
		{
			Method: "POST", Path: "/admin/cluster/bootstrap", Permission: access.AdminCluster,
			Handler:   h.bootstrapCluster,
			Summary:   "Accepted and ignored: each node is a cluster of one from its first start.",
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/admin/cluster/reelect", Permission: access.AdminCluster,
			Handler:   h.reelectLeader,
			Summary:   "Makes the leader hand over to another node. Any node accepts the request.",
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/admin/cluster/observer/decisions", Permission: access.Operate,
			Handler: h.getDecisions,
			Summary: "Returns the last 256 decisions of the observer with their reasons, newest first. All nodes have the same.",
			Query:   []openapi.Param{{"database", "string", "only those about this database"}},
			Responses: []string{`200 {LeaderNode: string | null, Term: int, Suspended: bool, ObserverLog: {Index: int, Term: int, Date: time,
				Action: 'Away' | 'Back' | 'Rotate' | 'Rehab' | 'Replace' | 'Promote' | 'Remove' | 'Suspend' | 'Resume', Database: string | null, Node: string | null, Reason: string, Message: string}[]}`},
		},
		{
			Method: "POST", Path: "/admin/cluster/observer/suspend", Permission: access.AdminCluster,
			Handler:   h.suspendObserver,
			Summary:   "Suspends or resumes the observer's changes to database groups.",
			Query:     []openapi.Param{{"value", "bool", "true suspends, false resumes; required"}, web.RequestIDParam},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/admin/cluster/maintenance-stats", Permission: access.Operate,
			Handler: h.getMaintenanceStats,
			Summary: "Returns the status of each node and of each replica on it, by tag and database name.",
			Responses: []string{`200 {[tag]: {Status: 'Ok' | 'Suspect' | 'Away', ReportedAt: time | null,
				Databases: {[name]: {Role: 'Member' | 'Promotable' | 'Rehab', Status: ReplicaStatus, LastEtag: int, Documents: int, Error: string | null}}}}`},
		},
		{
			Method: "POST", Path: "/admin/cluster/timeout", Permission: access.AdminCluster,
			Handler:   h.startElection,
			Summary:   "Starts an election. Nodes that still hear their leader don't vote: to replace a healthy one, use reelect.",
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/admin/console", Permission: access.AdminCluster,
			Handler: h.postConsole,
			Summary: "Runs an administrative script on this node.",
			Query: []openapi.Param{
				{"serverScript", "bool", "must be true unless a database is given"},
				{"database", "string", "the database that the script gets as its variable database"},
			},
			Bodies:    []string{"{Script: string}"},
			Responses: []string{"200 {Result: any, Output?: string[]}"},
		},
	})
}
