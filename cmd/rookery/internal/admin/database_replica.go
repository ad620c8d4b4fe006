package admin

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newReplicaCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "replica", Short: "List, add and remove the replicas of a database",
		Example: `  rookery database replica list http://127.0.0.1:8080/Northwind
  rookery database replica reorder http://127.0.0.1:8080/Northwind B A C
  rookery database replica remove http://127.0.0.1:8080/Northwind C --yes
  rookery database replica add http://127.0.0.1:8080/Northwind C
  rookery database replica promote http://127.0.0.1:8080/Northwind C
  rookery database replica auto-replace http://127.0.0.1:8080/Northwind on`,
	}
	var mentor string
	add := cli.DatabaseCommand("add URL/DATABASE [TAG]",
		"Add a replica on a node, or on one that the cluster chooses", cli.NonEmptyArgs(1, 2),
		func(cmd *cobra.Command, db cli.Remote, tags []string) error {
			err := changeDatabaseGroup(cmd, db, http.MethodPut, "node", nil, "node", strings.Join(tags, ""), "mentor", mentor)
			return cli.PrintIfOK(cmd, err, "Replica added. It becomes a member when it has caught up: see 'rookery database replica list'.")
		})
	add.Flags().StringVar(&mentor, "mentor", "", "`tag` of the member that fills the replica (default: the cluster chooses)")
	cmd.AddCommand(
		cli.Requires(access.AnyUser, "GET /databases",
			cli.WithOutput(cli.DatabaseCommand("list URL/DATABASE",
				"List the replicas in the order in which clients prefer them", cobra.ExactArgs(1), listReplicas))),
		cli.Requires(access.Operate, "PUT /admin/databases/node", add),
		newReplicaRemoveCommand(),
		cli.Requires(access.Operate, "POST /admin/databases/promote",
			cli.DatabaseCommand("promote URL/DATABASE TAG",
				"Make a replica a member at once, even if it lacks documents", cli.NonEmptyArgs(2, 2),
				func(cmd *cobra.Command, db cli.Remote, tags []string) error {
					return cli.PrintIfOK(cmd, changeDatabaseGroup(cmd, db, http.MethodPost, "promote", nil, "node", tags[0]),
						"Replica on node %s promoted.", tags[0])
				})),
		cli.Requires(access.Operate, "POST /admin/databases/reorder",
			cli.DatabaseCommand("reorder URL/DATABASE TAG…", "Set the order in which clients prefer the members", cli.NonEmptyArgs(2, cli.UnlimitedArgs),
				func(cmd *cobra.Command, db cli.Remote, tags []string) error {
					return cli.PrintIfOK(cmd,
						changeDatabaseGroup(cmd, db, http.MethodPost, "reorder", map[string]any{"MembersOrder": tags}),
						"Members reordered: %s.", strings.Join(tags, ", "))
				})),
		cli.Requires(access.Operate, "POST /admin/databases/dynamic-node-distribution",
			cli.DatabaseCommand("auto-replace URL/DATABASE on|off", "Set whether the cluster replaces a lost replica by itself", cli.NonEmptyArgs(2, 2),
				func(cmd *cobra.Command, db cli.Remote, args []string) error {
					enabled, err := cli.ParseChoice(args[0], [2]string{"on", "true"}, [2]string{"off", "false"})
					if err != nil {
						return err
					}
					return cli.PrintIfOK(cmd,
						changeDatabaseGroup(cmd, db, http.MethodPost, "dynamic-node-distribution", nil, "enabled", enabled),
						"Replacement of lost replicas turned %s.", args[0])
				})),
	)
	return cmd
}

// changeDatabaseGroup sends a request that changes the database group of db, that is, its replicas
// and their roles. route is the part of the path after /admin/databases/. The params are
// alternating names and values of query parameters.
func changeDatabaseGroup(cmd *cobra.Command, db cli.Remote, method, route string, body any, params ...string) error {
	return db.Server().SendJSON(cmd.Context(), method, "/admin/databases/"+route, cli.Params(append(params, "name", db.Name)...), body, nil)
}

func listReplicas(cmd *cobra.Command, db cli.Remote, _ []string) error {
	info, err := getDatabaseInfo(cmd.Context(), db)
	if err != nil {
		return err
	}
	type replica struct{ Node, Role, Status, Reason string }
	var rows []replica
	topology := info.NodesTopology
	for i, tags := range [][]string{topology.Members, topology.Promotables, topology.Rehabs} {
		for _, tag := range tags {
			rows = append(rows, replica{
				tag, []string{"Member", "Promotable", "Rehab"}[i], cmp.Or(topology.PromotablesStatus[tag], "Ok"), topology.DemotionReasons[tag],
			})
		}
	}
	return cli.ShowList(cmd, rows)
}

func newReplicaRemoveCommand() *cobra.Command {
	var keepFiles bool
	cmd := cli.DatabaseCommand("remove URL/DATABASE TAG",
		"Delete the replica on a node, after it has sent its last writes", cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, db cli.Remote, tags []string) error {
			info, err := getDatabaseInfo(cmd.Context(), db)
			if err != nil {
				return err
			}
			tag := strings.ToUpper(tags[0])
			otherMembers := slices.DeleteFunc(slices.Clone(info.NodesTopology.Members), func(member string) bool { return member == tag })
			switch {
			case !slices.Contains(info.nodes(), tag):
				return fmt.Errorf("node %s has no replica of %q: the replicas are on %s", tag, info.Name, cli.JoinOrNone(info.nodes()))
			case len(otherMembers) == 0:
				return fmt.Errorf("node %s has the last complete replica of %q: add another one first, or use 'rookery database delete'",
					tag, info.Name)
			}
			if err := info.checkDeletable(); err != nil {
				return err
			}
			if err := cli.Confirm(cmd, "delete the replica of %q on node %s (members left: %s)", info.Name, tag,
				strings.Join(otherMembers, ", ")); err != nil {
				return err
			}
			return cli.PrintIfOK(cmd, deleteDatabase(cmd, db, []string{tag}, keepFiles), "Replica on node %s removed.", tag)
		})
	cmd.Flags().BoolVar(&keepFiles, "keep-files", false, "move the files to the directory Former instead of deleting them")
	return cli.Requires(access.Operate, "DELETE /admin/databases", cli.WithConfirmation(cmd))
}
