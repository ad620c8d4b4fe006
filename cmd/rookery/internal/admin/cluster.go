package admin

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newClusterCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cluster",
		Short: "Show and change the nodes of a cluster",
		Example: `  rookery cluster status http://127.0.0.1:8080
  rookery cluster decisions http://127.0.0.1:8080
  rookery cluster suspend http://127.0.0.1:8080
  rookery cluster resume http://127.0.0.1:8080
  rookery cluster demote http://127.0.0.1:8080 C
  rookery cluster promote http://127.0.0.1:8080 C
  rookery cluster add http://127.0.0.1:8080 http://127.0.0.1:8081 --tag D
  rookery cluster move http://127.0.0.1:8080 D http://127.0.0.1:8081
  rookery cluster remove http://127.0.0.1:8080 D
  rookery cluster step-down http://127.0.0.1:8080`,
	}
	var tag string
	var watcher bool
	add := &cobra.Command{
		Use: "add URL NODE-URL", Short: "Add the node at NODE-URL, which has no databases yet", Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			params := url.Values{"url": {args[1]}}
			if tag != "" {
				params.Set("tag", tag)
			}
			if watcher {
				params.Set("watcher", "true")
			}
			return changeMembership(cmd, http.MethodPut, args[0]+"/admin/cluster/node?"+params.Encode(), "added")
		},
	}
	add.Flags().StringVar(&tag, "tag", "", "tag of the node, 1 to 4 upper-case letters; by default the next free one")
	add.Flags().BoolVar(&watcher, "watcher", false, "the node follows the cluster, and does not vote")
	cmd.AddCommand(
		cli.Requires(access.Operate, "GET /admin/cluster/status",
			cli.WithOutput(&cobra.Command{
				Use: "status URL", Short: "Show the nodes with their load and problems, replication lag and recent events",
				Args: cobra.ExactArgs(1), RunE: showClusterStatus,
			})),
		cli.Requires(access.AdminCluster, "PUT /admin/cluster/node", add),
		cli.Requires(access.AdminCluster, "DELETE /admin/cluster/node",
			guardLastReplicas(newMembershipCommand("remove",
				"Remove a node, after it has handed over its writes if it is reachable", http.MethodDelete,
				"/admin/cluster/node", "removed"))),
		cli.Requires(access.AdminCluster, "POST /admin/cluster/promote",
			newMembershipCommand("promote", "Let a watcher vote", http.MethodPost, "/admin/cluster/promote", "promoted")),
		cli.Requires(access.AdminCluster, "POST /admin/cluster/demote",
			newMembershipCommand("demote", "Make a node a watcher", http.MethodPost, "/admin/cluster/demote", "demoted")),
		cli.Requires(access.AdminCluster, "POST /admin/cluster/node", &cobra.Command{
			Use: "move URL TAG NODE-URL", Short: "Change the URL of a node that cannot announce it itself", Args: cobra.ExactArgs(3),
			RunE: func(cmd *cobra.Command, args []string) error {
				params := url.Values{"nodeTag": {args[1]}, "url": {args[2]}}
				return changeMembership(cmd, http.MethodPost, args[0]+"/admin/cluster/node?"+params.Encode(), "moved")
			},
		}),
		cli.Requires(access.AdminCluster, "POST /admin/cluster/reelect",
			cli.ServerCommand("step-down URL", "Let the leader hand its role to another node", cobra.ExactArgs(1),
				func(cmd *cobra.Command, server cli.Remote, _ []string) error {
					return cli.PrintIfOK(cmd,
						server.SendJSON(cmd.Context(), http.MethodPost, "/admin/cluster/reelect", nil, nil, nil),
						"the leader has stepped down")
				})),
		newEventsCommand(),
		newRecoverCommand(),
		newJoinTokenCommand(),
		newClusterSecretCommand(),
		newUpgradeCommand(),
	)
	cmd.AddCommand(newObserverCommands()...)
	return cmd
}

// newMembershipCommand returns a command named verb that changes one node's membership in the
// cluster. The command takes a URL and the tag of the node, and sends the tag to the route with the
// given method and path. It then prints a confirmation that contains pastVerb, such as "promoted".
func newMembershipCommand(verb, short, method, path, pastVerb string) *cobra.Command {
	return withForceFlag(&cobra.Command{
		Use: verb + " URL TAG", Short: short, Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeMembership(cmd, method, args[0]+path+"?nodeTag="+url.QueryEscape(args[1])+forceParam(cmd), pastVerb)
		},
	})
}

// withForceFlag adds --force to a membership command. Without the flag, the server refuses a change
// after which the responding nodes would not be a majority.
func withForceFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Bool("force", false, "make the change even if the nodes that respond would not be a majority afterwards")
	return cmd
}

// forceParam returns the query string suffix for the flag that withForceFlag adds.
func forceParam(cmd *cobra.Command) string {
	if force, _ := cmd.Flags().GetBool("force"); force {
		return "&force=true"
	}
	return ""
}

// changeMembership sends a request that changes a node of the cluster, and prints the result.
// pastVerb describes the change in the output, such as "added".
func changeMembership(cmd *cobra.Command, method, address, pastVerb string) error {
	text, err := cli.Call(cmd.Context(), method, address, "")
	if err != nil {
		return err
	}
	var result struct {
		NodeTag          string
		RemovedDatabases []string
		Warnings         []string
	}
	if err := json.Unmarshal(text, &result); err != nil {
		return fmt.Errorf("read the response of %s: %w", address, err)
	}
	out := cmd.OutOrStdout()
	fmt.Fprintf(out, "node %s %s\n", result.NodeTag, pastVerb)
	cli.PrintWarnings(cmd.ErrOrStderr(), result.Warnings)
	if len(result.RemovedDatabases) > 0 {
		fmt.Fprintf(out, "databases without another replica, which are gone: %s\n", strings.Join(result.RemovedDatabases, ", "))
	}
	return nil
}
