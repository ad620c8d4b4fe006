package admin

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// verifyReport is the result of a comparison of replicas.
type verifyReport struct {
	Nodes                                    []string
	Documents, Different, Repaired, Changing int64
	Differences                              []struct {
		ID, Part, Status, Note string
		Replicas               map[string]string
	}
}

func newVerifyCommand() *cobra.Command {
	var repair bool
	cmd := cli.DatabaseCommand("verify URL/DATABASE", "Compare the replicas of a database", cobra.ExactArgs(1),
		func(cmd *cobra.Command, db cli.Remote, _ []string) error {
			var report verifyReport
			params := cli.Params("repair", strconv.FormatBool(repair))
			err := cli.Operation{Name: "comparison", Remote: db, Path: "/admin/verify", Params: params}.Run(cmd, &report)
			if err != nil {
				return err
			}
			report.print(cmd)
			switch {
			case report.Different > 0 && repair:
				return errors.New("differences remain: write or delete the items, or remove the wrong replica and add it again")
			case report.Different > 0:
				return errors.New("the replicas differ: repeat the command with --repair")
			}
			return nil
		})
	cmd.Flags().BoolVar(&repair, "repair", false, "make the replicas equal, and keep losing documents as revisions")
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/verify",
		cli.WithLongHelp(cmd, `The members compare their documents, attachments, revisions, counters and time series while they serve clients.
The command fails if a difference remains.`))
}

func (r *verifyReport) print(cmd *cobra.Command) {
	out := cli.TerminalSafe(cmd.OutOrStdout())
	for _, d := range r.Differences {
		fmt.Fprintf(out, "%s: %s %q\n", d.Status, d.Part, d.ID)
		for _, tag := range r.Nodes {
			fmt.Fprintf(out, "  %s: %s\n", tag, d.Replicas[tag])
		}
		if d.Note != "" {
			fmt.Fprintf(out, "  repair: %s\n", d.Note)
		}
	}
	fmt.Fprintf(out, "Nodes: %s. Documents: %d. Differences: %d, of which repaired: %d.\n",
		cli.JoinOrNone(r.Nodes), r.Documents, r.Different+r.Repaired, r.Repaired)
	if len(r.Nodes) < 2 {
		cli.Notef(cmd, "The database has only one member, so there was nothing to compare it with.")
	}
	if r.Changing > 0 {
		cli.Notef(cmd, "Items that were written too often to be compared: %d.", r.Changing)
	}
}

func newScrubCommand() *cobra.Command {
	cmd := cli.ServerCommand("scrub URL", "Check all pages of a running node for damage", cobra.ExactArgs(1),
		func(cmd *cobra.Command, node cli.Remote, _ []string) error {
			var result struct {
				ReadBytes int64
				Problems  []struct{ Database, Index, Error string }
			}
			err := cli.Operation{Name: "scrub", Remote: node, Path: "/admin/scrub"}.Run(cmd, &result)
			for _, p := range result.Problems {
				name := cmp.Or(p.Database, "System")
				if p.Index != "" {
					name += ", index " + p.Index
				}
				fmt.Fprintf(cli.TerminalSafe(cmd.OutOrStdout()), "%s: %s\n", name, p.Error)
				err = errors.New("the scrub has found problems: 'rookery cluster events URL' shows what the node does about them")
			}
			return cli.PrintIfOK(cmd, err, "No damage in %s.", cli.FormatSize(result.ReadBytes))
		})
	return cli.Requires(access.Operate, "POST /admin/scrub",
		cli.WithLongHelp(cmd, "The node reads its open databases, their indexes and the cluster's state as fast as the disk allows."))
}
