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

	"check":           usesFiles,
	"compact":         usesFiles,
	"salvage":         usesFiles,
	"inspect":         usesFiles,
	"inspect storage": usesFiles,
	"inspect io":      callsAPI("GET /databases/{db}/debug/io-metrics", access.ReadDatabase).orFiles(),

	"key":          usesNothing,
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

	"task resume-restored": callsAPI("POST /databases/{db}/admin/restore/resume-tasks", access.AdminDatabase),

	"task list":     callsAPI("GET /admin/cluster/tasks", access.Operate),
	"task pause":    callsAPI("POST /databases/{db}/admin/tasks/pause", access.AdminDatabase),
	"task resume":   callsAPI("POST /databases/{db}/admin/tasks/resume", access.AdminDatabase),
	"task restart":  callsAPI("POST /databases/{db}/admin/tasks/restart", access.AdminDatabase),
	"task assign":   callsAPI("POST /databases/{db}/admin/tasks/assign", access.AdminDatabase),
	"task unassign": callsAPI("POST /databases/{db}/admin/tasks/assign", access.AdminDatabase),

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
		cmd.Long = cmp.Or(cmd.Long, cmd.Short) + "\n\nPermission on a secured server: " + a.needs.String() + "."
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
