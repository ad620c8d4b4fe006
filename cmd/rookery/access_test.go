package main

import (
	"io"
	"slices"
	"testing"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
	"github.com/rookerydb/rookery/cmd/rookery/internal/launch"
	"github.com/rookerydb/rookery/internal/server/config"
)

// Every command declares whether it calls the API, works on local files, or uses no data. A command
// that calls the API must declare the permission that the server requires for its route, and must
// accept credentials.
func TestCommands_DeclareTheirAccess(t *testing.T) {
	t.Parallel()
	cfg, _, err := config.Parse([]string{"--RunInMemory", "--ServerUrl=http://127.0.0.1:0"}, nil, nil)
	clitest.Must(t, err)
	n, err := launch.Start(launch.Options{Config: cfg, Logs: launch.NewLogs(io.Discard, cfg)})
	clitest.Must(t, err)
	defer func() { clitest.Must(t, n.Kill()) }()
	var routeList struct {
		Routes []struct{ Method, Path, Needs string }
	}
	clitest.Must(t, cli.GetJSON(t.Context(), n.URL+"/debug/routes", &routeList))
	permissions := map[string]string{}
	for _, r := range routeList.Routes {
		permissions[r.Method+" "+r.Path] = r.Needs
	}

	for queue := []*cobra.Command{newRootCommand()}; len(queue) > 0; queue = slices.Concat(queue[1:], queue[0].Commands()) {
		cmd, path := queue[0], cli.CommandPath(queue[0])
		if cli.IsGroup(cmd) {
			continue
		}
		a, declared := cli.DeclaredAccess(cmd)
		switch {
		case !declared:
			t.Errorf("rookery %s does not declare its access: use cli.Requires, cli.UsesFiles or cli.UsesNoData", path)
		case a.Route == "":
		case permissions[a.Route] != a.Permission:
			t.Errorf("rookery %s declares %q, but %s needs %q", path, a.Permission, a.Route, permissions[a.Route])
		case cmd.Flag("cert") == nil:
			t.Errorf("rookery %s calls the API but takes no credentials: use cli.WithCredentials", path)
		}
	}
}
