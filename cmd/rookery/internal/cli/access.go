package cli

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/internal/server/security/access"
)

// These keys of cobra.Command.Annotations record what a command declared about its access.
const (
	routeAnnotation      = "access.route"
	permissionAnnotation = "access.permission"
	localAnnotation      = "access.local"
)

// Requires declares that cmd calls the API, and needs the given permission on a secured server. It
// returns cmd. route has the form "GET /databases/{db}/docs". If cmd calls several routes, route is
// the one that needs the highest permission.
//
// The server enforces the permission. The declaration adds it to the help, and a test compares it
// with the server's routes. A route with {db} also lets the command's URL argument name a database.
func Requires(permission access.Permission, route string, cmd *cobra.Command) *cobra.Command {
	annotate(cmd, routeAnnotation, route)
	annotate(cmd, permissionAnnotation, permission.String())
	return cmd
}

// UsesFiles declares that cmd works on local files, whose permissions control access, and returns
// cmd. A command that takes either a URL or a path also calls [Requires].
func UsesFiles(cmd *cobra.Command) *cobra.Command {
	annotate(cmd, localAnnotation, "files")
	return cmd
}

// UsesNoData declares that cmd reads and writes no protected data, and returns cmd.
func UsesNoData(cmd *cobra.Command) *cobra.Command {
	annotate(cmd, localAnnotation, "none")
	return cmd
}

// Access holds the route and permission that a command declared with [Requires]. It is zero if the
// command does not call the API.
type Access struct {
	Route      string
	Permission string
}

// DeclaredAccess returns the route and permission of cmd. It reports whether cmd made any
// declaration with [Requires], [UsesFiles] or [UsesNoData].
func DeclaredAccess(cmd *cobra.Command) (Access, bool) {
	a := Access{Route: cmd.Annotations[routeAnnotation], Permission: cmd.Annotations[permissionAnnotation]}
	return a, a.Route != "" || cmd.Annotations[localAnnotation] != ""
}

func annotate(cmd *cobra.Command, key, value string) {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[key] = value
}

// addPermissionHelp appends the required permission to the long help of cmd and its subcommands. If
// the database in a command's URL is optional, the command declares only the route for a database.
// Without a database it acts on the whole server, so the help also names access.Operate.
func addPermissionHelp(cmd *cobra.Command) {
	if a, _ := DeclaredAccess(cmd); a.Route != "" {
		permission := a.Permission
		if URLArgument(cmd) == "URL[/DATABASE]" && strings.Contains(a.Route, "{db}") {
			permission += "; without DATABASE, " + access.Operate.String()
		}
		cmd.Long = cmp.Or(cmd.Long, cmd.Short) + "\n\nPermission on a secured server: " + permission + "."
	}
	for _, sub := range cmd.Commands() {
		addPermissionHelp(sub)
	}
}
