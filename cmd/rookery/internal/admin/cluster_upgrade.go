package admin

import (
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// upgradeStatus is a node's report on a rolling upgrade. The upgrade is finished by raising the
// cluster version, a number that determines which commands may appear in the Raft log, and so which
// features are available.
//
// Text describes State for the user. For each node, Build is its product version, NewestVersion is
// the highest cluster version that this build supports, and Obstacle explains why the node blocks
// the upgrade, if it does.
type upgradeStatus struct {
	State, Text string
	Nodes       []struct {
		Tag, Build    string
		NewestVersion int
		Obstacle      string
	}
}

func newUpgradeCommand() *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use: "upgrade URL", Short: "Show the build of each node, and switch on new features once all nodes are upgraded",
		Args: cobra.ExactArgs(1),
		Long: `Show the build of each node, and finish a rolling upgrade by raising the cluster version.

Until then, the cluster works without the features of the new build, and you can go back to the older build.
Afterwards, older builds cannot run in this cluster. Nothing changes unless every node is reachable and upgraded.`,
		Example: `  rookery cluster upgrade http://127.0.0.1:8080 --dry-run
  rookery cluster upgrade http://127.0.0.1:8080`,
		RunE: func(cmd *cobra.Command, args []string) error {
			status, err := callUpgrade(cmd, http.MethodGet, args[0])
			if err == nil {
				err = cli.ShowFull(cmd, status.nodeRows())
			}
			if err == nil && !dryRun {
				status, err = callUpgrade(cmd, http.MethodPost, args[0])
			}
			if err == nil {
				// Use standard error, because a program may parse the rows as JSON or CSV.
				fmt.Fprintln(cmd.ErrOrStderr(), status.Text)
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show the nodes, and whether the upgrade can be finished")
	return cli.Requires(access.AdminCluster, "POST /admin/cluster/upgrade", cli.WithOutput(cmd))
}

// callUpgrade returns the status of the upgrade. With the method POST, it first asks the cluster to
// finish the upgrade.
func callUpgrade(cmd *cobra.Command, method, address string) (status upgradeStatus, err error) {
	text, err := cli.Call(cmd.Context(), method, address+"/admin/cluster/upgrade", "")
	if err != nil {
		return status, err
	}
	if err := json.Unmarshal(text, &status); err != nil {
		return status, fmt.Errorf("read the state of the upgrade: %w", err)
	}
	return status, nil
}

func (u *upgradeStatus) nodeRows() (rows []any) {
	type node struct {
		Node, Build   string
		NewestVersion int
		Problem       string
	}
	for _, n := range u.Nodes {
		rows = append(rows, node{n.Tag, n.Build, n.NewestVersion, n.Obstacle})
	}
	return rows
}

// noticeRows returns a row for "cluster status" if an upgrade is unfinished, and otherwise nil.
// Older servers report no state.
func (u *upgradeStatus) noticeRows() []any {
	if u.State == "" || u.State == "Done" {
		return nil
	}
	return []any{struct{ Upgrade string }{u.Text}}
}
