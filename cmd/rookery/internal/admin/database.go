package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newDatabaseCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "database", Short: "Create, configure and delete databases", SuggestFor: []string{"db"},
		Example: `  rookery database list http://127.0.0.1:8080
  rookery database create http://127.0.0.1:8080/Shop
  rookery database sample-data http://127.0.0.1:8080/Shop
  rookery database stats http://127.0.0.1:8080/Shop
  rookery database collections http://127.0.0.1:8080/Shop
  rookery database storage http://127.0.0.1:8080/Shop
  rookery database record http://127.0.0.1:8080/Shop
  rookery database compact http://127.0.0.1:8080/Shop --indexes
  rookery database disable http://127.0.0.1:8080/Shop
  rookery database enable http://127.0.0.1:8080/Shop
  rookery database verify http://127.0.0.1:8080/Shop
  rookery database reload http://127.0.0.1:8080/Shop
  rookery database lock http://127.0.0.1:8080/Shop
  rookery database unlock http://127.0.0.1:8080/Shop
  rookery database delete http://127.0.0.1:8080/Shop --yes`,
	}
	cmd.AddCommand(
		newDatabaseListCommand(),
		newDatabaseCreateCommand(),
		newDatabaseDeleteCommand(),
		newDatabaseCompactCommand(),
		newVerifyCommand(),
		cli.Requires(access.Operate, "POST /admin/databases/enable",
			newDatabaseActionCommand("enable", "Load a disabled database", "enabled",
				func(ctx context.Context, db cli.Remote) error { return toggleDatabase(ctx, db, "enable") })),
		cli.Requires(access.Operate, "POST /admin/databases/disable",
			newDatabaseActionCommand("disable", "Unload a database, and refuse requests to it", "disabled",
				func(ctx context.Context, db cli.Remote) error { return toggleDatabase(ctx, db, "disable") })),
		newReloadCommand(),
		cli.Requires(access.Operate, "POST /admin/databases/set-lock",
			newDatabaseActionCommand("lock", "Protect a database from being deleted", "locked: it cannot be deleted",
				setLockModeAction("PreventDeletesError"))),
		cli.Requires(access.Operate, "POST /admin/databases/set-lock",
			newDatabaseActionCommand("unlock", "Allow deleting a database again", "unlocked", setLockModeAction("Unlock"))),
		cli.Requires(access.WriteDatabase, "POST /databases/{db}/studio/sample-data",
			newDatabaseActionCommand("sample-data", "Add the sample data of the demo to an empty database", "filled with sample data",
				func(ctx context.Context, db cli.Remote) error {
					return db.SendJSON(ctx, http.MethodPost, "/studio/sample-data", nil, nil, nil)
				})),
		newDatabaseStatsCommand(),
		newCollectionsCommand(),
		newStorageCommand(),
		newDatabaseRecordCommand(),
		newDatabaseDebugCommand(),
		newReplicaCommand(),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/expiration/config",
			newExpirationCommand("expiration", "Show or set the deletion of documents at their @expires time", "DeleteFrequencyInSec")),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/refresh/config",
			newExpirationCommand("refresh", "Show or set the rewriting of documents at their @refresh time", "RefreshFrequencyInSec")),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/data-archival/config",
			newExpirationCommand("data-archival", "Show or set the archival of documents at their @archive-at time", "ArchiveFrequencyInSec")),
		newCompressionCommand(),
		newConflictSolverCommand(),
		newTimeSeriesPolicyCommand(),
		newAnalyzerCommand(),
		newSorterCommand(),
	)
	return cmd
}

// newDatabaseActionCommand returns a command that calls action for a database, and prints a
// confirmation that ends with outcome.
func newDatabaseActionCommand(verb, short, outcome string, action func(context.Context, cli.Remote) error) *cobra.Command {
	return cli.DatabaseCommand(verb+" URL/DATABASE", short, cobra.ExactArgs(1), func(cmd *cobra.Command, db cli.Remote, _ []string) error {
		return cli.PrintIfOK(cmd, action(cmd.Context(), db), "Database %q %s.", db.Name, outcome)
	})
}

// databaseInfo is an entry of the list of databases. Every node can report it, even for a disabled
// database. LockMode is "Unlock" if the database may be deleted. Backup.LastProven is when a backup
// last passed a restore drill, and zero if none has.
//
// NodesTopology lists the tags of the nodes that have a replica, by the role of that replica. Its
// two maps are keyed by tag. Despite its name, PromotablesStatus covers rehabs as well as
// promotables. DemotionReasons says why each rehab is no longer a member.
type databaseInfo struct {
	Name, LockMode        string
	ConsistencyMode       string // empty if the server is too old to report it
	Disabled, IsEncrypted bool
	Backup                struct{ LastProven time.Time }
	NodesTopology         struct {
		Members, Promotables, Rehabs       []string
		PromotablesStatus, DemotionReasons map[string]string
		DynamicNodesDistribution           bool
	}
}

func (d *databaseInfo) nodes() []string {
	return slices.Concat(d.NodesTopology.Members, d.NodesTopology.Promotables, d.NodesTopology.Rehabs)
}

func (d *databaseInfo) row() any {
	state := "Online"
	if d.Disabled {
		state = "Disabled"
	}
	return struct {
		Name, State, Nodes string
		SurvivesNodeLoss   bool
		Encrypted, Locked  bool
		LastProvenBackup   string
		Consistency        string
	}{
		d.Name, state, strings.Join(d.nodes(), ","), len(d.NodesTopology.Members) > 1,
		d.IsEncrypted, d.LockMode != "Unlock", cli.FormatTime(d.Backup.LastProven), d.ConsistencyMode,
	}
}

// getDatabaseInfo returns the entry of db in the list of databases, or an error if db does not
// exist. Commands also use it as an existence check, because server-level routes report success for
// a misspelled name.
func getDatabaseInfo(ctx context.Context, db cli.Remote) (*databaseInfo, error) {
	var resp struct{ Databases []*databaseInfo }
	if err := db.Server().Get(ctx, "/databases", nil, &resp); err != nil {
		return nil, err
	}
	for _, info := range resp.Databases {
		if strings.EqualFold(info.Name, db.Name) {
			return info, nil
		}
	}
	return nil, fmt.Errorf("database %q does not exist%s", db.Name, cli.MissingDatabaseHint(ctx, db.Server().BaseURL, db.Name))
}

func newDatabaseListCommand() *cobra.Command {
	return cli.Requires(access.AnyUser, "GET /databases",
		cli.WithOutput(cli.ServerCommand("list URL", "List the databases with their states and nodes", cobra.ExactArgs(1),
			func(cmd *cobra.Command, server cli.Remote, _ []string) error {
				var resp struct{ Databases []json.RawMessage }
				if err := server.Get(cmd.Context(), "/databases", nil, &resp); err != nil {
					return err
				}
				return cli.ShowResults(cmd,
					cli.NoteIfEmpty(cmd, resp.Databases, "No databases. Create one with rookery database create."),
					(*databaseInfo).row, cli.FullTable)
			})))
}

func newDatabaseCreateCommand() *cobra.Command {
	var replicas uint16
	var encrypted, ifMissing bool
	var nodes []string
	var keyFile, consistency string
	cmd := cli.DatabaseCommand("create URL/DATABASE", "Create a database", cobra.ExactArgs(1), func(cmd *cobra.Command, db cli.Remote, _ []string) error {
		if ifMissing {
			if _, err := getDatabaseInfo(cmd.Context(), db); err == nil {
				return cli.PrintIfOK(cmd, nil, "Database %q already exists.", db.Name)
			}
		}
		if err := storeEncryptionKey(cmd, db, keyFile); err != nil {
			return err
		}
		record := map[string]any{"DatabaseName": db.Name, "Encrypted": encrypted || keyFile != ""}
		if cmd.Flags().Changed("consistency") {
			record["Settings"] = map[string]string{"Consistency.Mode": consistency}
		}
		factor := int(replicas)
		if len(nodes) > 0 {
			record["Topology"], factor = map[string]any{"Members": nodes}, len(nodes)
		}
		var created struct{ Topology struct{ Members []string } }
		err := db.Server().SendJSON(cmd.Context(), http.MethodPut, "/admin/databases",
			cli.Params("name", db.Name, "replicationFactor", fmt.Sprint(factor)), record, &created)
		// The status 409 (Conflict) can mean that another caller has created the database since the
		// check above.
		if remoteErr, ok := errors.AsType[*cli.RemoteError](err); ok && remoteErr.StatusCode == http.StatusConflict && ifMissing {
			if _, lookupErr := getDatabaseInfo(cmd.Context(), db); lookupErr == nil {
				return cli.PrintIfOK(cmd, nil, "Database %q already exists.", db.Name)
			}
		}
		if err == nil {
			cli.WarnIfSingleReplica(cmd, db)
		}
		return cli.PrintIfOK(cmd, err, "Database %q created on node %s.", db.Name, strings.Join(created.Topology.Members, ", "))
	})
	cmd.Flags().Uint16Var(&replicas, "replicas", 1, "`number` of nodes that keep a replica")
	cmd.Flags().StringSliceVar(&nodes, "nodes", nil,
		"`tags` of the nodes that keep a replica, comma-separated (default: the cluster chooses)")
	cmd.Flags().BoolVar(&encrypted, "encrypted", false, "encrypt the files with a new key; you cannot change this later")
	cmd.Flags().StringVar(&keyFile, "database-key", "",
		"encrypt the files with the key in this `file`, as 'rookery key generate' prints it")
	cmd.Flags().StringVar(&consistency, "consistency", "available",
		"`mode`: available works on any one node, but can lose recent or concurrent writes; strict loses none, but needs a majority")
	cmd.Flags().BoolVar(&ifMissing, "if-not-exists", false, "succeed without a change if the database exists")
	cmd.MarkFlagsMutuallyExclusive("replicas", "nodes")
	cmd.Example = `  rookery database create http://127.0.0.1:8080/Shop --if-not-exists
  rookery key generate > vault.key
  rookery database create https://localhost:8080/Vault --database-key vault.key`
	return cli.Requires(access.Operate, "PUT /admin/databases", cmd)
}

// storeEncryptionKey sends the key in the named file to the server, for a database that is about to
// be created. It does nothing if no file is named.
func storeEncryptionKey(cmd *cobra.Command, db cli.Remote, file string) error {
	if file == "" {
		return nil
	}
	// Do not send the key to another machine without TLS. The server would reject it too, but only
	// after it has crossed the network in the clear.
	if !strings.HasPrefix(db.BaseURL, "https:") && !cli.IsLoopbackURL(db.BaseURL) {
		return errcode.SecretWithoutTLS.Errorf("%s has no TLS", db.Server().BaseURL)
	}
	key, err := cli.ReadKeyFile(cmd, file)
	if err != nil {
		return err
	}
	return db.Server().Upload(cmd.Context(), http.MethodPost, "/admin/secrets", cli.Params("name", db.Name),
		cli.Content{Reader: strings.NewReader(key), Type: "text/plain"}, nil)
}

func newDatabaseDeleteCommand() *cobra.Command {
	var keepFiles bool
	cmd := cli.DatabaseCommand("delete URL/DATABASE", "Delete a database on all nodes", cobra.ExactArgs(1),
		func(cmd *cobra.Command, db cli.Remote, _ []string) error {
			info, err := getDatabaseInfo(cmd.Context(), db)
			if err != nil {
				return err
			}
			backup := cmp.Or(cli.FormatTime(info.Backup.LastProven), "none")
			if err := info.checkDeletable(); err != nil {
				return err
			}
			if err := cli.Confirm(cmd, "delete the database %q on node %s (last proven backup: %s)", info.Name,
				strings.Join(info.nodes(), ", "), backup); err != nil {
				return err
			}
			return cli.PrintIfOK(cmd, deleteDatabase(cmd, db, nil, keepFiles), "Database %q deleted.", info.Name)
		})
	cmd.Flags().BoolVar(&keepFiles, "keep-files", false, "leave the files of the database on disk")
	cmd.SuggestFor = []string{"drop", "remove"}
	return cli.Requires(access.Operate, "DELETE /admin/databases", cli.WithConfirmation(cmd))
}

// checkDeletable returns an error if the database is locked. The command must check this itself,
// because in the lock mode PreventDeletesIgnore the server silently ignores a delete.
func (d *databaseInfo) checkDeletable() error {
	if d.LockMode != "Unlock" {
		return fmt.Errorf("database %q is locked: run 'rookery database unlock' first", d.Name)
	}
	return nil
}

// deleteDatabase deletes the replicas on the given nodes, or on all nodes if nodes is empty.
func deleteDatabase(cmd *cobra.Command, db cli.Remote, nodes []string, keepFiles bool) error {
	var deleted struct{ PendingDeletes []string }
	body := map[string]any{"DatabaseNames": []string{db.Name}, "HardDelete": !keepFiles, "FromNodes": nodes}
	err := db.Server().SendJSON(cmd.Context(), http.MethodDelete, "/admin/databases", nil, body, &deleted)
	if len(deleted.PendingDeletes) > 0 {
		cli.Notef(cmd, "warning: node %s has not confirmed yet, and deletes its replica when it can",
			strings.Join(deleted.PendingDeletes, ", "))
	}
	return err
}

// toggleDatabase enables or disables the database; verb is "enable" or "disable".
func toggleDatabase(ctx context.Context, db cli.Remote, verb string) error {
	if _, err := getDatabaseInfo(ctx, db); err != nil {
		return err
	}
	var toggled struct {
		Status []struct {
			Success bool
			Reason  string
		}
	}
	err := db.Server().SendJSON(ctx, http.MethodPost, "/admin/databases/"+verb, nil,
		map[string]any{"DatabaseNames": []string{db.Name}}, &toggled)
	if err == nil && len(toggled.Status) == 1 && !toggled.Status[0].Success {
		return fmt.Errorf("cannot %s database %q: %s", verb, db.Name, toggled.Status[0].Reason)
	}
	return err
}

// setLockModeAction returns an action for newDatabaseActionCommand that sets the lock mode of the
// database.
func setLockModeAction(mode string) func(context.Context, cli.Remote) error {
	return func(ctx context.Context, db cli.Remote) error {
		if _, err := getDatabaseInfo(ctx, db); err != nil {
			return err
		}
		return db.Server().SendJSON(ctx, http.MethodPost, "/admin/databases/set-lock", nil,
			map[string]any{"DatabaseNames": []string{db.Name}, "Mode": mode}, nil)
	}
}

func newDatabaseCompactCommand() *cobra.Command {
	var withIndexes bool
	cmd := cli.DatabaseCommand("compact URL/DATABASE", "Reclaim the disk space of deleted data on a running server", cobra.ExactArgs(1),
		func(cmd *cobra.Command, db cli.Remote, _ []string) error {
			var indexes struct{ Results []string }
			if withIndexes {
				if err := db.Get(cmd.Context(), "/indexes", cli.Params("namesOnly", "true"), &indexes); err != nil {
					return err
				}
			}
			var sizes struct{ BytesBefore, BytesAfter int64 }
			body := map[string]any{"DatabaseName": db.Name, "Documents": true, "Indexes": indexes.Results}
			err := cli.Operation{Name: "compaction", Remote: db.Server(), Path: "/admin/compact", Body: body}.Run(cmd, &sizes)
			return cli.PrintIfOK(cmd, err, "Database %q compacted from %s to %s.", db.Name,
				cli.FormatSize(sizes.BytesBefore), cli.FormatSize(sizes.BytesAfter))
		})
	cmd.Flags().BoolVar(&withIndexes, "indexes", false, "also rebuild all indexes")
	return cli.Requires(access.Operate, "POST /admin/compact",
		cli.WithLongHelp(cmd, `Only the replica on the node at URL is compacted. It refuses requests meanwhile, and needs free disk space for a copy of the
live data. If you interrupt the command, the database is unchanged.`))
}
