package admin

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// joinToken is a join token as the API returns it. Such a token lets a new node join a secured
// cluster. Command is the command line to run on the new node, and MaxUses is 0 for no limit.
type joinToken struct {
	ID, Name, Role, CreatedBy, Command string
	NotAfter                           time.Time
	MaxUses, Uses                      int
}

func joinTokensURL(server string) string {
	return strings.TrimRight(server, "/") + "/admin/join-tokens"
}

func newJoinTokenCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "token", Short: "Create, list and revoke the join tokens of a secured cluster",
		Example: `  rookery cluster token create https://localhost:8080 --uses 1 --valid-for 10m
  rookery cluster token list https://localhost:8080
  rookery cluster token revoke https://localhost:8080 "$ID"`,
	}
	cmd.AddCommand(
		newCreateJoinTokenCommand(),
		cli.Requires(access.AdminCluster, "GET /admin/join-tokens",
			&cobra.Command{
				Use: "list URL", Short: "List the join tokens that have not expired", Args: cobra.ExactArgs(1), RunE: listJoinTokens,
			}),
		cli.Requires(access.AdminCluster, "DELETE /admin/join-tokens", &cobra.Command{
			Use: "revoke URL ID", Short: "Revoke a join token; nodes that have used it stay", Args: cobra.ExactArgs(2),
			RunE: func(cmd *cobra.Command, args []string) error {
				_, err := cli.Call(cmd.Context(), http.MethodDelete, joinTokensURL(args[0])+"?id="+url.QueryEscape(args[1]), "")
				return err
			},
		}),
	)
	return cmd
}

func newCreateJoinTokenCommand() *cobra.Command {
	var name string
	var watcher bool
	var uses int
	var validFor time.Duration
	cmd := &cobra.Command{
		Use: "create URL", Short: "Create a join token, and print the command for a new node", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			request := map[string]any{"Name": name, "MaxUses": uses, "ValidForSec": int64(validFor / time.Second)}
			if watcher {
				request["Role"] = "Watcher"
			}
			body, err := json.Marshal(request)
			if err != nil {
				return err
			}
			var created joinToken
			if err := cli.CallJSON(cmd.Context(), http.MethodPost, joinTokensURL(args[0]), string(body), &created); err != nil {
				return err
			}
			fmt.Fprintf(cmd.ErrOrStderr(), "Run this on the new node's machine before %s:\n",
				created.NotAfter.Local().Format(time.DateTime))
			fmt.Fprintln(cmd.OutOrStdout(), created.Command)
			return nil
		},
	}
	cmd.Flags().StringVar(&name, "name", "", "name in the list of tokens")
	cmd.Flags().BoolVar(&watcher, "watcher", false, "nodes that join with it do not vote")
	cmd.Flags().IntVar(&uses, "uses", 0, "how many nodes can join with it (default: any number)")
	cmd.Flags().DurationVar(&validFor, "valid-for", security.JoinTokenLifetime, "how long it is valid")
	return cli.Requires(access.AdminCluster, "POST /admin/join-tokens", cmd)
}

func listJoinTokens(cmd *cobra.Command, args []string) error {
	var resp struct{ Results []joinToken }
	if err := cli.CallJSON(cmd.Context(), http.MethodGet, joinTokensURL(args[0]), "", &resp); err != nil {
		return err
	}
	table := tabwriter.NewWriter(cli.TerminalSafe(cmd.OutOrStdout()), 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ID\tName\tRole\tExpires\tUses\tCreated by")
	for _, t := range resp.Results {
		uses := strconv.Itoa(t.Uses)
		if t.MaxUses > 0 {
			uses += " of " + strconv.Itoa(t.MaxUses)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", t.ID, t.Name, t.Role, t.NotAfter.Local().Format(time.DateTime), uses, t.CreatedBy)
	}
	return table.Flush()
}
