package admin

import (
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/node"
)

func newRecoverCommand() *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "recover DIR",
		Short: "Continue with one node after losing the majority",
		Long: `Make the node with the data directory DIR the only node of its cluster, when so many nodes are lost for good that the others
cannot elect a leader. Stop the server first.

Without --yes, the command changes nothing and shows what would be lost. Run it on every node that is left, and recover the one
with the highest term, or the highest index if the terms are equal. Never recover a second node.

Nodes that come back later are refused. Restart them with --join to add them again: they get the databases from the recovered
node, and their own database files move to the directory Former. Documents that only they had are not merged. To get them back,
run "rookery salvage" on these files and import the result into a new database.`,
		Example: `  rookery cluster recover ./data
  rookery cluster recover ./data --yes`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o := cluster.Options{
				FS: vfs.OS(), Dir: filepath.ToSlash(args[0]), Now: time.Now, Rand: node.NewRand(), Logger: slog.New(slog.DiscardHandler),
			}
			plan, err := server.RecoverCluster(o, yes)
			if err != nil {
				return err
			}
			printRecovery(cmd.OutOrStdout(), plan, yes)
			return nil
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "perform the recovery; without this flag, nothing is changed")
	return cli.UsesFiles(cmd)
}

// printRecovery prints what a cluster recovery keeps and what it loses. The output calls an entry
// of the Raft log a "decision". A dry run passes applied=false.
func printRecovery(out io.Writer, plan cluster.RecoveryPlan, applied bool) {
	lost := make([]string, len(plan.LostNodes))
	for i, n := range plan.LostNodes {
		lost[i] = strings.TrimSpace(n.Tag + " " + n.URL)
	}
	fmt.Fprintf(out, "node %s, last decision: term %d, index %d\n", plan.Node.Tag, plan.Term, plan.Index)
	fmt.Fprintf(out, "entries at the end of the log that may never have been committed: %d (they are kept)\n", plan.UnconfirmedEntries)
	fmt.Fprintf(out, "nodes that leave the cluster: %s\n", strings.Join(lost, ", "))
	fmt.Fprintf(out, "databases without a replica on this node, which are lost: %s\n", cli.JoinOrNone(plan.LostDatabases))
	fmt.Fprintf(out, "databases whose latest documents may have been on the other nodes only: %s\n", cli.JoinOrNone(plan.IncompleteDatabases))
	fmt.Fprintf(out, "log entries after index %d are lost, if there were any\n", plan.Index)
	if applied {
		fmt.Fprintf(out, "node %s is now the only node of the cluster: start its server\n", plan.Node.Tag)
		return
	}
	fmt.Fprintln(out, "nothing was changed: to continue with this node alone, run the command again with --yes")
}
