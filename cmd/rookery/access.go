package main

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/internal/server/access"
)

// commandAccess says what decides whether somebody may run a command. The zero value is for one that touches no data.
type commandAccess struct {
	files bool              // it works on files of this machine, whose permissions decide
	route string            // it calls the API, and this is its route with the highest permission
	needs access.Permission // of that route
}

func callsAPI(route string, needs access.Permission) commandAccess {
	return commandAccess{route: route, needs: needs}
}

// orFiles is for a command that takes a URL or a path.
func (a commandAccess) orFiles() commandAccess {
	a.files = true
	return a
}

var usesFiles, usesNothing = commandAccess{files: true}, commandAccess{}

// commandsAccess has every command that runs, by its path. Tests compare it with the commands, their flags and the routes.
var commandsAccess = map[string]commandAccess{
	"serve":   usesFiles,
	"demo":    usesFiles,
	"version": usesNothing,
	"man":     usesFiles,

	"definitions export": callsAPI("GET /databases/{db}/admin/definitions", access.AdminDatabase),
	"definitions diff":   callsAPI("POST /databases/{db}/admin/definitions", access.AdminDatabase),
	"definitions apply":  callsAPI("POST /databases/{db}/admin/definitions", access.AdminDatabase),

	"help":                  usesNothing,
	"completion bash":       usesNothing,
	"completion fish":       usesNothing,
	"completion powershell": usesNothing,
	"completion zsh":        usesNothing,

	"check":           usesFiles,
	"compact":         usesFiles,
	"salvage":         usesFiles,
	"inspect":         usesFiles,
	"inspect storage": usesFiles,
	"inspect io":      callsAPI("GET /databases/{db}/debug/io-metrics", access.ReadDatabase).orFiles(),

	"key generate": usesNothing,
	"key print":    usesFiles,
	"key store":    usesFiles,
	"key rotate":   usesFiles,

	"cluster status":  callsAPI("GET /admin/cluster/status", access.Operate),
	"cluster events":  callsAPI("GET /admin/cluster/events", access.Operate),
	"cluster add":     callsAPI("PUT /admin/cluster/node", access.AdminCluster),
	"cluster move":    callsAPI("POST /admin/cluster/node", access.AdminCluster),
	"cluster remove":  callsAPI("DELETE /admin/cluster/node", access.AdminCluster),
	"cluster promote": callsAPI("POST /admin/cluster/promote", access.AdminCluster),
	"cluster demote":  callsAPI("POST /admin/cluster/demote", access.AdminCluster),
	"cluster upgrade": callsAPI("POST /admin/cluster/upgrade", access.AdminCluster),
	"cluster recover": usesFiles,

	"node drain":   callsAPI("POST /admin/cluster/drain", access.AdminCluster),
	"node resume":  callsAPI("DELETE /admin/cluster/drain", access.AdminCluster),
	"node replace": callsAPI("POST /admin/cluster/replace", access.AdminCluster),

	"cert create": callsAPI("POST /admin/certificates", access.Operate),
	"cert add":    callsAPI("PUT /admin/certificates", access.Operate),
	"cert edit":   callsAPI("POST /admin/certificates/edit", access.Operate),
	"cert list":   callsAPI("GET /admin/certificates", access.Operate),
	"cert revoke": callsAPI("DELETE /admin/certificates", access.Operate),

	"cert server":           callsAPI("GET /admin/certificates/server", access.Operate),
	"cert replace":          callsAPI("POST /admin/certificates/replace-cluster-cert", access.AdminCluster),
	"cert acme":             usesFiles,
	"cert authority":        callsAPI("GET /admin/certificates/authority", access.Operate),
	"cert rotate-authority": callsAPI("POST /admin/certificates/authority/rotate", access.AdminCluster),

	"cluster decisions": callsAPI("GET /admin/cluster/observer/decisions", access.Operate),
	"cluster suspend":   callsAPI("POST /admin/cluster/observer/suspend", access.AdminCluster),
	"cluster resume":    callsAPI("POST /admin/cluster/observer/suspend", access.AdminCluster),

	"cluster token create": callsAPI("POST /admin/join-tokens", access.AdminCluster),
	"cluster token list":   callsAPI("GET /admin/join-tokens", access.AdminCluster),
	"cluster token revoke": callsAPI("DELETE /admin/join-tokens", access.AdminCluster),

	"api-key create": callsAPI("POST /admin/api-keys", access.Operate),
	"api-key list":   callsAPI("GET /admin/api-keys", access.Operate),
	"api-key edit":   callsAPI("POST /admin/api-keys/edit", access.Operate),
	"api-key revoke": callsAPI("DELETE /admin/api-keys", access.Operate),
	"api-key token":  callsAPI("POST /login", access.Anyone),

	"secret set":    callsAPI("PUT /admin/secret-store", access.AdminCluster),
	"secret list":   callsAPI("GET /admin/secret-store", access.AdminCluster),
	"secret delete": callsAPI("DELETE /admin/secret-store", access.AdminCluster),

	"audit list":   callsAPI("GET /admin/audit", access.Operate).orFiles(),
	"audit verify": callsAPI("GET /admin/audit/verify", access.Operate).orFiles(),

	"query":       callsAPI("POST /databases/{db}/queries", access.ReadDatabase),
	"shell":       callsAPI("POST /databases/{db}/queries", access.ReadDatabase),
	"schema":      callsAPI("GET /databases/{db}/collections/schema", access.ReadDatabase),
	"export":      callsAPI("POST /databases/{db}/smuggler/export", access.ReadDatabase),
	"import":      callsAPI("POST /databases/{db}/smuggler/import", access.AdminDatabase),
	"healthcheck": callsAPI("GET /databases/{db}/healthcheck", access.ReadDatabase),

	"backup create":   callsAPI("POST /databases/{db}/admin/backup", access.AdminDatabase),
	"backup schedule": callsAPI("POST /databases/{db}/admin/periodic-backup", access.AdminDatabase),
	"backup status":   callsAPI("GET /databases/{db}/admin/backups", access.AdminDatabase),
	"backup run":      callsAPI("POST /databases/{db}/admin/backup/database", access.AdminDatabase),
	"backup drill":    callsAPI("POST /databases/{db}/admin/backups/drill", access.AdminDatabase),
	"backup verify":   callsAPI("POST /databases/{db}/admin/backups/verify", access.AdminDatabase),
	"backup enable":   callsAPI("POST /databases/{db}/admin/tasks/state", access.AdminDatabase),
	"backup disable":  callsAPI("POST /databases/{db}/admin/tasks/state", access.AdminDatabase),
	"backup delete":   callsAPI("DELETE /databases/{db}/admin/tasks", access.AdminDatabase),
	"backup points":   callsAPI("POST /admin/restore/points", access.Operate),
	"restore":         callsAPI("POST /admin/restore/database", access.Operate),

	"backup server-wide schedule": callsAPI("PUT /admin/configuration/server-wide/backup", access.Operate),
	"backup server-wide list":     callsAPI("GET /admin/configuration/server-wide/tasks", access.Operate),
	"backup server-wide enable":   callsAPI("POST /admin/configuration/server-wide/state", access.Operate),
	"backup server-wide disable":  callsAPI("POST /admin/configuration/server-wide/state", access.Operate),
	"backup server-wide delete":   callsAPI("DELETE /admin/configuration/server-wide/task", access.Operate),

	"replication add":        callsAPI("POST /databases/{db}/admin/tasks/external-replication", access.AdminDatabase),
	"replication list":       callsAPI("GET /databases/{db}/tasks/status", access.ReadDatabase),
	"replication delete":     callsAPI("DELETE /databases/{db}/admin/tasks", access.AdminDatabase),
	"replication hub create": callsAPI("PUT /databases/{db}/admin/tasks/pull-replication/hub", access.AdminDatabase),
	"replication hub sinks":  callsAPI("GET /databases/{db}/tasks/pull-replication/hub", access.ReadDatabase),
	"replication hub grant":  callsAPI("PUT /databases/{db}/admin/tasks/pull-replication/hub/access", access.AdminDatabase),
	"replication hub access": callsAPI("GET /databases/{db}/admin/tasks/pull-replication/hub/access", access.AdminDatabase),
	"replication hub revoke": callsAPI("DELETE /databases/{db}/admin/tasks/pull-replication/hub/access", access.AdminDatabase),
	"replication sink add":   callsAPI("POST /databases/{db}/admin/tasks/sink-pull-replication", access.AdminDatabase),

	"connection-string list":   callsAPI("GET /databases/{db}/admin/connection-strings", access.AdminDatabase),
	"connection-string show":   callsAPI("GET /databases/{db}/admin/connection-strings", access.AdminDatabase),
	"connection-string put":    callsAPI("PUT /databases/{db}/admin/connection-strings", access.AdminDatabase),
	"connection-string delete": callsAPI("DELETE /databases/{db}/admin/connection-strings", access.AdminDatabase),
	"connection-string test":   callsAPI("POST /databases/{db}/admin/connection-strings/test", access.AdminDatabase),

	"task resume-restored": callsAPI("POST /databases/{db}/admin/restore/resume-tasks", access.AdminDatabase),

	"task list":     callsAPI("GET /admin/cluster/tasks", access.Operate),
	"task pause":    callsAPI("POST /databases/{db}/admin/tasks/pause", access.AdminDatabase),
	"task resume":   callsAPI("POST /databases/{db}/admin/tasks/resume", access.AdminDatabase),
	"task restart":  callsAPI("POST /databases/{db}/admin/tasks/restart", access.AdminDatabase),
	"task assign":   callsAPI("POST /databases/{db}/admin/tasks/assign", access.AdminDatabase),
	"task delete":   callsAPI("DELETE /databases/{db}/admin/tasks", access.AdminDatabase),
	"task history":  callsAPI("GET /databases/{db}/admin/tasks/history", access.AdminDatabase),
	"task unassign": callsAPI("POST /databases/{db}/admin/tasks/assign", access.AdminDatabase),

	"etl put":          callsAPI("PUT /databases/{db}/admin/etl", access.AdminDatabase),
	"etl list":         callsAPI("GET /databases/{db}/etl/stats", access.ReadDatabase),
	"etl show":         callsAPI("GET /databases/{db}/task", access.ReadDatabase),
	"etl test":         callsAPI("POST /databases/{db}/admin/etl/test", access.AdminDatabase),
	"etl check":        callsAPI("POST /databases/{db}/admin/etl/check", access.AdminDatabase),
	"etl status":       callsAPI("GET /databases/{db}/etl/stats", access.ReadDatabase),
	"etl reset":        callsAPI("RESET /databases/{db}/admin/etl", access.AdminDatabase),
	"etl dead-letters": callsAPI("GET /databases/{db}/etl/dead-letters", access.ReadDatabase),
	"etl retry":        callsAPI("POST /databases/{db}/admin/etl/dead-letters/retry", access.AdminDatabase),
	"etl discard":      callsAPI("POST /databases/{db}/admin/etl/dead-letters/discard", access.AdminDatabase),
	"etl delete":       callsAPI("DELETE /databases/{db}/admin/tasks", access.AdminDatabase),

	"queue-sink put":          callsAPI("PUT /databases/{db}/admin/queue-sink", access.AdminDatabase),
	"queue-sink list":         callsAPI("GET /databases/{db}/tasks/status", access.ReadDatabase),
	"queue-sink show":         callsAPI("GET /databases/{db}/task", access.ReadDatabase),
	"queue-sink test":         callsAPI("POST /databases/{db}/admin/queue-sink/test", access.AdminDatabase),
	"queue-sink dead-letters": callsAPI("GET /databases/{db}/queue-sink/dead-letters", access.ReadDatabase),
	"queue-sink retry":        callsAPI("POST /databases/{db}/admin/queue-sink/dead-letters/retry", access.AdminDatabase),
	"queue-sink discard":      callsAPI("POST /databases/{db}/admin/queue-sink/dead-letters/discard", access.AdminDatabase),
	"queue-sink delete":       callsAPI("DELETE /databases/{db}/admin/tasks", access.AdminDatabase),

	"subscribe":                 callsAPI("PUT /databases/{db}/subscriptions", access.WriteDatabase),
	"subscription list":         callsAPI("GET /databases/{db}/subscriptions/status", access.ReadDatabase),
	"subscription show":         callsAPI("GET /databases/{db}/subscriptions/status", access.ReadDatabase),
	"subscription create":       callsAPI("PUT /databases/{db}/subscriptions", access.WriteDatabase),
	"subscription update":       callsAPI("POST /databases/{db}/subscriptions/update", access.WriteDatabase),
	"subscription delete":       callsAPI("DELETE /databases/{db}/subscriptions", access.WriteDatabase),
	"subscription enable":       callsAPI("POST /databases/{db}/admin/tasks/state", access.AdminDatabase),
	"subscription disable":      callsAPI("POST /databases/{db}/admin/tasks/state", access.AdminDatabase),
	"subscription drop":         callsAPI("POST /databases/{db}/subscriptions/drop", access.WriteDatabase),
	"subscription dead-letters": callsAPI("GET /databases/{db}/subscriptions/dead-letters", access.ReadDatabase),
	"subscription retry":        callsAPI("POST /databases/{db}/subscriptions/dead-letters/retry", access.WriteDatabase),
	"subscription discard":      callsAPI("POST /databases/{db}/subscriptions/dead-letters/discard", access.WriteDatabase),

	"database list":        callsAPI("GET /databases", access.AnyUser),
	"database create":      callsAPI("PUT /admin/databases", access.Operate),
	"database delete":      callsAPI("DELETE /admin/databases", access.Operate),
	"database enable":      callsAPI("POST /admin/databases/enable", access.Operate),
	"database reload":      callsAPI("POST /admin/databases/enable", access.Operate),
	"database disable":     callsAPI("POST /admin/databases/disable", access.Operate),
	"database lock":        callsAPI("POST /admin/databases/set-lock", access.Operate),
	"database unlock":      callsAPI("POST /admin/databases/set-lock", access.Operate),
	"database compact":     callsAPI("POST /admin/compact", access.Operate),
	"database sample-data": callsAPI("POST /databases/{db}/studio/sample-data", access.WriteDatabase),
	"database stats":       callsAPI("GET /databases/{db}/stats/detailed", access.ReadDatabase),
	"database collections": callsAPI("GET /databases/{db}/collections/stats/detailed", access.ReadDatabase),
	"database storage":     callsAPI("GET /databases/{db}/debug/storage/report", access.ReadDatabase),
	"database debug":       callsAPI("GET /databases/{db}/debug/txinfo", access.AdminDatabase),
	"database record":      callsAPI("GET /databases/{db}/admin/record", access.AdminDatabase),
	"database expiration":  callsAPI("POST /databases/{db}/admin/expiration/config", access.AdminDatabase),
	"database refresh":     callsAPI("POST /databases/{db}/admin/refresh/config", access.AdminDatabase),
	"database compression": callsAPI("POST /databases/{db}/admin/documents-compression/config", access.AdminDatabase),

	"database conflict-resolution":     callsAPI("POST /admin/replication/conflicts/solver", access.Operate),
	"database replica list":            callsAPI("GET /databases", access.AnyUser),
	"database replica add":             callsAPI("PUT /admin/databases/node", access.Operate),
	"database replica remove":          callsAPI("DELETE /admin/databases", access.Operate),
	"database replica promote":         callsAPI("POST /admin/databases/promote", access.Operate),
	"database replica reorder":         callsAPI("POST /admin/databases/reorder", access.Operate),
	"database replica auto-replace":    callsAPI("POST /admin/databases/dynamic-node-distribution", access.Operate),
	"database time-series list":        callsAPI("GET /databases/{db}/timeseries/config", access.ReadDatabase),
	"database time-series set":         callsAPI("PUT /databases/{db}/admin/timeseries/policy", access.AdminDatabase),
	"database time-series delete":      callsAPI("DELETE /databases/{db}/admin/timeseries/policy", access.AdminDatabase),
	"database time-series name-values": callsAPI("POST /databases/{db}/timeseries/names/config", access.AdminDatabase),
	"database analyzer list":           callsAPI("GET /databases/{db}/analyzers", access.ReadDatabase),
	"database analyzer put":            callsAPI("PUT /databases/{db}/admin/analyzers", access.AdminDatabase),
	"database analyzer delete":         callsAPI("DELETE /databases/{db}/admin/analyzers", access.AdminDatabase),
	"database sorter list":             callsAPI("GET /databases/{db}/sorters", access.ReadDatabase),
	"database sorter put":              callsAPI("PUT /databases/{db}/admin/sorters", access.AdminDatabase),
	"database sorter delete":           callsAPI("DELETE /databases/{db}/admin/sorters", access.AdminDatabase),

	"document list":               callsAPI("GET /databases/{db}/docs", access.ReadDatabase),
	"document get":                callsAPI("POST /databases/{db}/docs", access.ReadDatabase),
	"document attachment list":    callsAPI("POST /databases/{db}/docs", access.ReadDatabase),
	"document put":                callsAPI("POST /databases/{db}/bulk_docs", access.WriteDatabase),
	"document delete":             callsAPI("POST /databases/{db}/bulk_docs", access.WriteDatabase),
	"document conflict resolve":   callsAPI("POST /databases/{db}/bulk_docs", access.WriteDatabase),
	"document patch":              callsAPI("PATCH /databases/{db}/docs", access.WriteDatabase),
	"document patch-by-query":     callsAPI("PATCH /databases/{db}/queries", access.WriteDatabase),
	"document delete-by-query":    callsAPI("DELETE /databases/{db}/queries", access.WriteDatabase),
	"document attachment get":     callsAPI("GET /databases/{db}/attachments", access.ReadDatabase),
	"document attachment put":     callsAPI("PUT /databases/{db}/attachments", access.WriteDatabase),
	"document attachment delete":  callsAPI("DELETE /databases/{db}/attachments", access.WriteDatabase),
	"document counter list":       callsAPI("GET /databases/{db}/counters", access.ReadDatabase),
	"document counter increment":  callsAPI("POST /databases/{db}/counters", access.WriteDatabase),
	"document counter delete":     callsAPI("POST /databases/{db}/counters", access.WriteDatabase),
	"document time-series list":   callsAPI("GET /databases/{db}/timeseries/stats", access.ReadDatabase),
	"document time-series get":    callsAPI("GET /databases/{db}/timeseries", access.ReadDatabase),
	"document time-series append": callsAPI("POST /databases/{db}/timeseries", access.WriteDatabase),
	"document time-series delete": callsAPI("POST /databases/{db}/timeseries", access.WriteDatabase),
	"document conflict list":      callsAPI("GET /databases/{db}/replication/conflicts", access.ReadDatabase),
	"document conflict show":      callsAPI("GET /databases/{db}/replication/conflicts", access.ReadDatabase),

	"revision list":      callsAPI("GET /databases/{db}/revisions", access.ReadDatabase),
	"revision get":       callsAPI("GET /databases/{db}/revisions", access.ReadDatabase),
	"revision bin":       callsAPI("GET /databases/{db}/revisions/bin", access.ReadDatabase),
	"revision restore":   callsAPI("POST /databases/{db}/revisions/revert/docs", access.WriteDatabase),
	"revision revert":    callsAPI("POST /databases/{db}/revisions/revert", access.AdminDatabase),
	"revision configure": callsAPI("POST /databases/{db}/admin/revisions/config", access.AdminDatabase),
	"revision enforce":   callsAPI("POST /databases/{db}/admin/revisions/config/enforce", access.AdminDatabase),
	"revision delete":    callsAPI("DELETE /databases/{db}/admin/revisions", access.AdminDatabase),

	"compare-exchange list":   callsAPI("GET /databases/{db}/cmpxchg", access.ReadDatabase),
	"compare-exchange get":    callsAPI("GET /databases/{db}/cmpxchg", access.ReadDatabase),
	"compare-exchange put":    callsAPI("PUT /databases/{db}/cmpxchg", access.WriteDatabase),
	"compare-exchange delete": callsAPI("DELETE /databases/{db}/cmpxchg", access.WriteDatabase),
	"identity list":           callsAPI("GET /databases/{db}/debug/identities", access.ReadDatabase),
	"identity next":           callsAPI("POST /databases/{db}/identity/next", access.WriteDatabase),
	"identity set":            callsAPI("POST /databases/{db}/identity/seed", access.WriteDatabase),

	"settings list":  callsAPI("GET /databases/{db}/admin/configuration/settings", access.AdminDatabase),
	"settings get":   callsAPI("GET /databases/{db}/admin/configuration/settings", access.AdminDatabase),
	"settings set":   callsAPI("PUT /databases/{db}/admin/configuration/settings", access.AdminDatabase),
	"settings unset": callsAPI("PUT /databases/{db}/admin/configuration/settings", access.AdminDatabase),

	"operation list":       callsAPI("GET /databases/{db}/operations", access.ReadDatabase),
	"operation show":       callsAPI("GET /databases/{db}/operations/state", access.ReadDatabase),
	"operation wait":       callsAPI("GET /databases/{db}/operations/state", access.ReadDatabase),
	"operation cancel":     callsAPI("POST /databases/{db}/operations/kill", access.WriteDatabase),
	"operation queries":    callsAPI("GET /databases/{db}/debug/queries/running", access.ReadDatabase),
	"operation kill-query": callsAPI("POST /databases/{db}/debug/queries/kill", access.WriteDatabase),

	"logs recent":       callsAPI("GET /admin/logs/download", access.Operate),
	"logs follow":       callsAPI("GET /admin/logs/watch", access.Operate),
	"logs requests":     callsAPI("GET /admin/traffic-watch", access.Operate),
	"logs level":        callsAPI("POST /admin/logs/configuration", access.Operate),
	"debug-package":     callsAPI("GET /databases/{db}/debug/info-package", access.AdminDatabase),
	"node stats":        callsAPI("GET /admin/stats", access.Operate),
	"node memory":       callsAPI("GET /admin/debug/memory/stats", access.Operate),
	"cluster step-down": callsAPI("POST /admin/cluster/reelect", access.AdminCluster),

	"index pause":        callsAPI("POST /databases/{db}/admin/indexes/stop", access.AdminDatabase),
	"index resume":       callsAPI("POST /databases/{db}/admin/indexes/start", access.AdminDatabase),
	"index disable":      callsAPI("POST /databases/{db}/admin/indexes/disable", access.AdminDatabase),
	"index enable":       callsAPI("POST /databases/{db}/admin/indexes/enable", access.AdminDatabase),
	"index clear-errors": callsAPI("DELETE /databases/{db}/indexes/errors", access.WriteDatabase),
	"index lock":         callsAPI("POST /databases/{db}/indexes/set-lock", access.AdminDatabase),
	"index priority":     callsAPI("POST /databases/{db}/indexes/set-priority", access.AdminDatabase),
	"index terms":        callsAPI("GET /databases/{db}/indexes/terms", access.ReadDatabase),
	"index performance":  callsAPI("GET /databases/{db}/indexes/performance", access.ReadDatabase),
	"index map-reduce":   callsAPI("GET /databases/{db}/indexes/map-reduce", access.ReadDatabase),
	"index test":         callsAPI("POST /databases/{db}/indexes/test", access.ReadDatabase),

	"index list":   callsAPI("GET /databases/{db}/indexes/stats", access.ReadDatabase),
	"index show":   callsAPI("GET /databases/{db}/indexes", access.ReadDatabase),
	"index errors": callsAPI("GET /databases/{db}/indexes/errors", access.ReadDatabase),
	"index put":    callsAPI("PUT /databases/{db}/admin/indexes", access.AdminDatabase),
	"index reset":  callsAPI("RESET /databases/{db}/indexes", access.AdminDatabase),
	"index delete": callsAPI("DELETE /databases/{db}/indexes", access.AdminDatabase),
}

// withAccess adds the permission that a command needs to its help, for cmd and all below it.
func withAccess(cmd *cobra.Command) *cobra.Command {
	if a := commandsAccess[pathOf(cmd)]; a.route != "" {
		needs := a.needs.String()
		if urlArgument(cmd) == "URL[/DATABASE]" && strings.Contains(a.route, "{db}") {
			needs += "; without DATABASE, " + access.Operate.String()
		}
		cmd.Long = cmp.Or(cmd.Long, cmd.Short) + "\n\nPermission on a secured server: " + needs + "."
	}
	for _, sub := range cmd.Commands() {
		withAccess(sub)
	}
	return cmd
}

// pathOf returns the words that call cmd, without the program's name.
func pathOf(cmd *cobra.Command) string {
	_, path, _ := strings.Cut(cmd.CommandPath(), " ")
	return path
}
