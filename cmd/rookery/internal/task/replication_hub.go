package task

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

const hubPath = "/admin/tasks/pull-replication/hub"

// parseReplicationMode converts the value of --mode to the replication mode of the API: the
// directions in which documents flow between a hub and a sink.
func parseReplicationMode(word string) (string, error) {
	return cli.ParseChoice(word, [2]string{"hub-to-sink", "HubToSink"}, [2]string{"sink-to-hub", "SinkToHub"},
		[2]string{"both", "HubToSink,SinkToHub"})
}

func newHubCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "hub",
		Short: "Let other clusters connect to a database, each with its own permissions",
		Example: `  rookery replication hub create https://localhost:8080/Northwind stores --mode both --filter
  rookery replication hub grant https://localhost:8080/Northwind stores store-7 --hub-to-sink 'products/*' --sink-to-hub 'orders/7-*'
  rookery database create https://localhost:8080/Store
  rookery replication sink add https://localhost:8080/Store store-7.sink
  rookery replication hub sinks https://localhost:8080/Northwind stores
  rookery replication hub access https://localhost:8080/Northwind stores
  rookery replication hub revoke https://localhost:8080/Northwind stores store-7`,
	}
	cmd.AddCommand(
		newHubCreateCommand(),
		newHubSinksCommand(),
		newHubGrantCommand(),
		newHubAccessCommand(),
		newHubRevokeCommand(),
	)
	return cmd
}

// newHubCreateCommand returns "replication hub create". In the API, MentorNode is the preferred
// node of a task, and is unrelated to the mentor of a replica.
func newHubCreateCommand() *cobra.Command {
	var mode, node string
	var filter, preventDeletes, replace bool
	var delay cli.DurationFlag
	cmd := cli.DatabaseCommand("create URL/DATABASE HUB", "Create a hub", cli.NonEmptyArgs(2, 2), func(cmd *cobra.Command, db cli.Remote, args []string) error {
		mode, err := parseReplicationMode(mode)
		if err != nil {
			return err
		}
		id, err := findTaskIDToReplace(cmd, db, hubType, args[0], replace)
		if err != nil {
			return err
		}
		hub := map[string]any{
			"TaskId": id, "Name": args[0], "Mode": mode, "WithFiltering": filter, "DelayReplicationFor": delay,
			"PreventDeletionsMode": "None",
		}
		if preventDeletes {
			hub["PreventDeletionsMode"] = "PreventSinkToHubDeletions"
		}
		if node != "" {
			hub["MentorNode"] = node
		}
		if err := db.SendJSON(cmd.Context(), http.MethodPut, hubPath, nil, hub, nil); err != nil {
			return err
		}
		outcome, nextStep := "created", " Connect a sink with 'rookery replication sink add'."
		if usesHTTPS(db) {
			nextStep = " Grant a sink access with 'rookery replication hub grant'."
		}
		if id != 0 {
			outcome, nextStep = "replaced", ""
		}
		_, err = fmt.Fprintf(cmd.OutOrStdout(), "Hub %s %s.%s\n", args[0], outcome, nextStep)
		return err
	})
	flags := cmd.Flags()
	flags.StringVar(&mode, "mode", "hub-to-sink", "directions that sinks may use: hub-to-sink, sink-to-hub or both")
	flags.BoolVar(&filter, "filter", false, "serve only registered certificates, each with its own paths; needs a secured server")
	flags.BoolVar(&preventDeletes, "prevent-deletes", false, "ignore what sinks delete")
	flags.Var(&delay, "delay", "send each change only when it is this old, such as 30m or 1d")
	flags.StringVar(&node, "node", "", "`tag` of the node that sinks prefer")
	flags.BoolVar(&replace, "replace", false, "replace the hub of that name; its sinks keep their access")
	return cli.Requires(access.AdminDatabase, "PUT /databases/{db}/admin/tasks/pull-replication/hub", cmd)
}

func usesHTTPS(db cli.Remote) bool {
	u, err := url.Parse(db.BaseURL)
	return err == nil && u.Scheme == "https"
}

// hubInfo is the server's report on a hub. OngoingTasks is the API's name for the sinks that are
// connected (see connectedSink).
type hubInfo struct {
	Definition struct {
		Mode          string
		WithFiltering bool
	}
	OngoingTasks []json.RawMessage
}

func getHub(cmd *cobra.Command, db cli.Remote, name string) (info hubInfo, err error) {
	t, err := findReplicationTask(cmd, db, name)
	if err != nil {
		return info, err
	}
	if t.Kind != hubType {
		return info, fmt.Errorf("task %s is not a hub", t.Name)
	}
	err = db.Get(cmd.Context(), "/tasks/pull-replication/hub", url.Values{"key": {strconv.FormatUint(t.TaskID, 10)}}, &info)
	return info, err
}

// connectedSink is an entry of hubInfo.OngoingTasks.
type connectedSink struct {
	DestinationDatabase, AccessName, Mode, From, Since string
	ResponsibleNode                                    struct{ NodeTag string }
}

func (s *connectedSink) row() any {
	return struct{ Access, Database, From, Mode, Node, Since string }{
		cmp.Or(s.AccessName, "-"), s.DestinationDatabase, s.From, s.Mode, s.ResponsibleNode.NodeTag, s.Since,
	}
}

func newHubSinksCommand() *cobra.Command {
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/tasks/pull-replication/hub",
		cli.WithOutput(cli.DatabaseCommand("sinks URL/DATABASE HUB", "List the sinks that are connected to a hub", cli.NonEmptyArgs(2, 2),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				info, err := getHub(cmd, db, args[0])
				if err != nil {
					return err
				}
				if len(info.OngoingTasks) == 0 {
					fmt.Fprintln(cmd.ErrOrStderr(), "No sink is connected. On a sink's side, 'rookery replication list' shows why.")
				}
				return cli.ShowResults(cmd, info.OngoingTasks, (*connectedSink).row, "table")
			})))
}
