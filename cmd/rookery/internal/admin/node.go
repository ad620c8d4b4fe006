package admin

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// drainPollInterval is the interval at which "node drain" polls the progress of the drain.
const drainPollInterval = 300 * time.Millisecond

// newNodeCommand returns the command "node", which groups the subcommands for a single node.
func newNodeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "node",
		Short: "Show the load of a node; drain, resume and replace it",
		Long:  "Show the load of a node; drain, resume and replace it. With a TAG, URL can be the URL of any running node of the cluster.",
		Example: `  rookery node stats http://127.0.0.1:8080
  rookery node memory http://127.0.0.1:8080
  rookery node scrub http://127.0.0.1:8080
  rookery node console http://127.0.0.1:8080 'return server.databases()'
  rookery node drain http://127.0.0.1:8080 B
  rookery node resume http://127.0.0.1:8080 B
  rookery node replace http://127.0.0.1:8080 C`,
	}
	var moveReplicas bool
	var timeout time.Duration
	drain := &cobra.Command{
		Use: "drain URL TAG", Short: "Take a node out of service, and wait until it is safe to stop", Args: cobra.ExactArgs(2),
		Long: "Take a node out of service, and wait until it is safe to stop. Leadership, tasks and clients move to other nodes.\n" +
			"The node stays drained, also after a restart or if you interrupt this command, until you run 'rookery node resume'.",
		RunE: func(cmd *cobra.Command, args []string) error {
			return drainNode(cmd, args[0], args[1], moveReplicas, timeout)
		},
	}
	drain.Flags().BoolVar(&moveReplicas, "move-replicas", false, "also move its replicas to other nodes, and delete them here")
	drain.Flags().DurationVar(&timeout, "timeout", 0, "fail if it is not safe to stop by then (default: wait forever)")
	var newURL string
	replace := &cobra.Command{
		Use: "replace URL TAG", Short: "Let an empty node take the place of one that is down", Args: cobra.ExactArgs(2),
		Long: "Let an empty node take the place of one that is down. The old node is removed. The next node that joins from its URL\n" +
			"gets its tag and role, and its databases are filled from the other replicas.",
		RunE: func(cmd *cobra.Command, args []string) error {
			address := nodeActionURL(args[0], "replace", args[1]) + "&url=" + url.QueryEscape(newURL) + forceParam(cmd)
			return changeMembership(cmd, http.MethodPost, address,
				"removed; an empty node that joins from "+cmp.Or(newURL, "its URL")+" takes its place")
		},
	}
	replace.Flags().StringVar(&newURL, "new-url", "", "URL of the new node, if it differs from the old node's")
	cmd.AddCommand(
		newScrubCommand(),
		cli.Requires(access.Operate, "GET /admin/stats",
			newReportCommand("stats", "Show the CPU, memory, requests and disk I/O of a node", "/admin/stats")),
		cli.Requires(access.Operate, "GET /admin/debug/memory/stats",
			newReportCommand("memory", "Show what a node uses its memory for", "/admin/debug/memory/stats")),
		newNodeTopCommand(),
		newNodeConsoleCommand(),
	)
	cmd.AddCommand(
		cli.Requires(access.AdminCluster, "POST /admin/cluster/drain", drain),
		cli.Requires(access.AdminCluster, "POST /admin/cluster/replace", guardLastReplicas(withForceFlag(replace))),
		cli.Requires(access.AdminCluster, "DELETE /admin/cluster/drain", &cobra.Command{
			Use: "resume URL TAG", Short: "Put a drained node back into service", Args: cobra.ExactArgs(2),
			RunE: func(cmd *cobra.Command, args []string) error {
				return changeMembership(cmd, http.MethodDelete, nodeActionURL(args[0], "drain", args[1]), "resumed")
			},
		}),
	)
	return cmd
}

func nodeActionURL(server, action, tag string) string {
	return strings.TrimRight(server, "/") + "/admin/cluster/" + action + "?nodeTag=" + url.QueryEscape(tag)
}

// drainNode starts draining a node with a POST request, and then polls the same route with GET
// until the node is safe to stop. It prints each new reason for waiting, and each warning once. A
// timeout of 0 means no limit.
func drainNode(cmd *cobra.Command, server, tag string, moveReplicas bool, timeout time.Duration) error {
	route, out, start := nodeActionURL(server, "drain", tag), cmd.OutOrStdout(), time.Now()
	method, address := http.MethodPost, route+"&moveReplicas="+strconv.FormatBool(moveReplicas)
	var lastReasons, printedWarnings []string
	for {
		var progress struct {
			Draining, SafeToStop bool
			Waiting, Warnings    []string
		}
		if err := cli.CallJSON(cmd.Context(), method, address, "", &progress); err != nil {
			return err
		}
		if method == http.MethodPost {
			fmt.Fprintf(out, "draining node %s\n", tag)
		}
		for _, reason := range progress.Waiting {
			if !slices.Contains(lastReasons, reason) {
				fmt.Fprintln(out, "waiting:", reason)
			}
		}
		progress.Warnings = slices.DeleteFunc(progress.Warnings, func(text string) bool { return slices.Contains(printedWarnings, text) })
		cli.PrintWarnings(cmd.ErrOrStderr(), progress.Warnings)
		method, address, lastReasons, printedWarnings = http.MethodGet, route, progress.Waiting, append(printedWarnings, progress.Warnings...)
		switch {
		case progress.SafeToStop:
			fmt.Fprintf(out, "node %s is safe to stop\n", tag)
			return nil
		case !progress.Draining:
			return errors.New("the node was resumed before it was safe to stop")
		case timeout > 0 && time.Since(start) >= timeout:
			return fmt.Errorf("node %s is not safe to stop after %v, and keeps draining: %s", tag, timeout, strings.Join(lastReasons, "; "))
		}
		select {
		case <-time.After(drainPollInterval):
		case <-cmd.Context().Done():
			return cmd.Context().Err()
		}
	}
}
