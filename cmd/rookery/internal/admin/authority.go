package admin

import (
	"fmt"
	"net/http"
	"strconv"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newAuthorityCommand() *cobra.Command {
	return cli.Requires(access.Operate, "GET /admin/certificates/authority", &cobra.Command{
		Use: "authority URL", Short: "Show the cluster's certificate authority and the nodes' certificates", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return callAndPrintCAs(cmd, http.MethodGet, certificatesURL(args[0])+"/authority")
		},
	})
}

func newRotateAuthorityCommand() *cobra.Command {
	var immediately bool
	cmd := &cobra.Command{
		Use: "rotate-authority URL", Short: "Replace the cluster's certificate authority", Args: cobra.ExactArgs(1),
		Long: `Replace the cluster's certificate authority while it runs. Each node renews its certificate at once, or when it returns.
The old authority is retired when all have done so. Client certificates stay valid.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			address := certificatesURL(args[0]) + "/authority/rotate?now=" + strconv.FormatBool(immediately)
			return callAndPrintCAs(cmd, http.MethodPost, address)
		},
	}
	cmd.Flags().BoolVar(&immediately, "now", false,
		"after a theft: revoke all join tokens, and do not wait for nodes that are down; they have to join again")
	return cli.Requires(access.AdminCluster, "POST /admin/certificates/authority/rotate", cmd)
}

// callAndPrintCAs sends a request, and prints the CAs and the node certificates in its
// response. There are several CAs during a rotation. A node's certificate is Current if it was
// issued by the active CA.
func callAndPrintCAs(cmd *cobra.Command, method, address string) error {
	var resp struct {
		Authorities []struct {
			ID, State string
			NotAfter  time.Time
		}
		Nodes []struct {
			NodeTag, Authority string
			NotAfter           time.Time
			Current            bool
		}
	}
	if err := cli.CallJSON(cmd.Context(), method, address, "", &resp); err != nil {
		return err
	}
	table := tabwriter.NewWriter(cli.TerminalSafe(cmd.OutOrStdout()), 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "Authority\tState\tExpires")
	for _, a := range resp.Authorities {
		fmt.Fprintf(table, "%s\t%s\t%s\n", a.ID, a.State, a.NotAfter.Format(time.DateOnly))
	}
	fmt.Fprintln(table, "\nNode\tSigned by\tExpires")
	for _, n := range resp.Nodes {
		switch {
		case n.Authority == "":
			fmt.Fprintf(table, "%s\tunknown\t\n", n.NodeTag)
		case n.Current:
			fmt.Fprintf(table, "%s\t%s\t%s\n", n.NodeTag, n.Authority, n.NotAfter.Format(time.DateOnly))
		default:
			fmt.Fprintf(table, "%s\t%s\t%s (not renewed yet)\n", n.NodeTag, n.Authority, n.NotAfter.Format(time.DateOnly))
		}
	}
	return table.Flush()
}
