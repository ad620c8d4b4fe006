package admin

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newNodeConsoleCommand() *cobra.Command {
	cmd := cli.ServerCommand("console URL[/DATABASE] SCRIPT", "Run an administrative script on a node",
		cobra.ExactArgs(2), runConsoleScript)
	return cli.Requires(access.AdminCluster, "POST /admin/console", cli.WithLongHelp(cmd,
		`SCRIPT is JavaScript, @FILE, or - for standard input. It can use the object server, and with a DATABASE also database.
Its result is printed as JSON, and its output goes to standard error. See docs/operate/console.md.`))
}

func runConsoleScript(cmd *cobra.Command, target cli.Remote, args []string) error {
	script, err := cli.ReadScript(cmd, args[0])
	if err != nil {
		return err
	}
	params := url.Values{"serverScript": {"true"}}
	if target.Name != "" {
		params = url.Values{"database": {target.Name}}
	}
	request := struct{ Script string }{script}
	var response struct {
		Result json.RawMessage
		Output []string
	}
	err = target.Server().SendJSON(cmd.Context(), http.MethodPost, "/admin/console", params, request, &response)
	if failed, ok := errors.AsType[*cli.RemoteError](err); ok {
		response.Output = failed.Output
	}
	for _, line := range response.Output {
		cli.Notef(cmd, "%s", line)
	}
	if err != nil {
		return err
	}
	return cli.PrintJSON(cmd, response.Result)
}
