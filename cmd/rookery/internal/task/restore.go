package task

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

type restoreFlags struct {
	targetFlags
	time, timeline, backupFileName, sourceDatabase string
	orEarlier                                      bool
	transaction                                    uint64

	replicas                 int
	databaseKeyFile          string
	unencrypted, skipIndexes bool
	ids                      []string
	collection               string
	preview, onlyMissing     bool
}

func newRestoreCommand() *cobra.Command {
	var f restoreFlags
	cmd := cli.DatabaseCommand("restore URL/DATABASE TARGET", "Restore a database, or some documents, from a backup",
		cobra.ExactArgs(2), f.restore)
	cmd.Long = `Restore a backup into a new database: the newest state, or the point that you name. An existing database is never overwritten.
The new one starts with its tasks paused. With --id or --collection, documents come back into an existing database, as new versions.
If a database was restored under its name and continued its backups in the same target, the command follows it across
that restore. For any other target with several databases, it lists them, and you choose one with --source.`
	cmd.Example = `  rookery restore http://127.0.0.1:8080/Northwind-copy /backups
  rookery restore http://127.0.0.1:8080/Northwind-may s3://backups/northwind --time "2030-05-01 14:29:30"
  rookery restore http://127.0.0.1:8080/Northwind /backups --id orders/1-A`
	f.register(cmd)
	flagSet := cmd.Flags()
	flagSet.StringVar(&f.time, "time", "", "restore the state at this time, which is local unless it has a zone, or this long ago, such as 90m")
	flagSet.Uint64Var(&f.transaction, "transaction", 0, "restore the state after this transaction")
	flagSet.BoolVar(&f.orEarlier, "or-earlier", false, "if the backups lack that point, take the nearest one before it")
	flagSet.StringVar(&f.timeline, "timeline", "", "timeline of the point, if the target has several")
	flagSet.StringVar(&f.backupFileName, "file", "", "restore up to the backup with this file name")
	flagSet.StringVar(&f.sourceDatabase, "source", "", "name or ID of the database that was backed up, if the target has several")
	flagSet.IntVar(&f.replicas, "replicas", 1, "replication factor of the new database")
	flagSet.StringVar(&f.databaseKeyFile, "database-key", "", "`file` with the key that encrypts the new database")
	flagSet.BoolVar(&f.unencrypted, "unencrypted", false, "do not encrypt the new database, even if the original was")
	flagSet.BoolVar(&f.skipIndexes, "skip-indexes", false, "leave out the indexes")
	flagSet.StringArrayVar(&f.ids, "id", nil, "restore only the document with this `ID`; can be repeated")
	flagSet.StringVar(&f.collection, "collection", "", "restore only this collection")
	flagSet.BoolVar(&f.preview, "preview", false, "with --id or --collection: print the documents as JSON, and change nothing")
	flagSet.BoolVar(&f.onlyMissing, "only-missing", false, "with --id or --collection: keep the documents that exist")
	cmd.MarkFlagsMutuallyExclusive("time", "transaction", "file")
	cmd.MarkFlagsMutuallyExclusive("database-key", "unencrypted", "id", "collection")
	for _, databaseFlag := range []string{"replicas", "skip-indexes"} {
		cmd.MarkFlagsMutuallyExclusive(databaseFlag, "id", "collection")
	}
	return cli.Requires(access.Operate, "POST /admin/restore/database", cmd)
}

// restore runs "rookery restore". It restores single documents if --id or --collection is set, and
// otherwise a whole database. If the backups lack the requested point, and the server's error
// offers the "nearest earlier" one, restore adds a hint at --or-earlier. If the target has several
// databases, it adds a hint at --source.
func (f *restoreFlags) restore(cmd *cobra.Command, db cli.Remote, args []string) error {
	body, err := f.source(cmd, db.BaseURL, args[0])
	if err != nil {
		return err
	}
	if f.time != "" {
		if body["PointInTime"], err = cli.ParseTime(f.time, time.Now()); err != nil {
			return err
		}
	}
	if cmd.Flags().Changed("transaction") {
		body["Transaction"] = f.transaction
	}
	body["Timeline"], body["LastFileNameToRestore"], body["SourceDatabase"] = f.timeline, f.backupFileName, f.sourceDatabase
	body["OrEarlier"] = f.orEarlier
	switch {
	case len(f.ids) > 0 || cmd.Flags().Changed("collection"):
		err = f.restoreDocuments(cmd, db, body)
	case f.preview || f.onlyMissing:
		return cli.Usagef("--preview and --only-missing need --id or --collection")
	default:
		err = f.restoreDatabase(cmd, db, body)
	}
	if err != nil && strings.Contains(err.Error(), "nearest earlier") {
		return fmt.Errorf("%w. To restore the earlier one, add --or-earlier", err)
	}
	if err != nil && strings.Contains(err.Error(), "backups of several databases") {
		return fmt.Errorf("%w. To choose a database, add --source with its name or ID", err)
	}
	return err
}

func (f *restoreFlags) restoreDatabase(cmd *cobra.Command, db cli.Remote, body map[string]any) (err error) {
	body["DatabaseName"], body["ReplicationFactor"], body["SkipIndexes"] = db.Name, f.replicas, f.skipIndexes
	if f.unencrypted {
		body["Encrypted"] = false
	} else if f.databaseKeyFile != "" {
		if body["EncryptionKey"], err = cli.ReadKeyFile(cmd, f.databaseKeyFile); err != nil {
			return err
		}
	}
	var result struct {
		SourceDatabase  string
		Documents       int64
		TasksOff, Notes []string
		restorePoint
	}
	if err := (cli.Operation{
		Name: "restore", Remote: db.Server(), Path: "/admin/restore/database", Body: body,
	}).Run(cmd, &result); err != nil {
		return err
	}
	cli.WarnIfSingleReplica(cmd, db)
	out, point := cmd.OutOrStdout(), cli.FormatExactTime(result.Time)
	if result.Transaction > 0 {
		point += fmt.Sprintf(" (transaction %d)", result.Transaction)
	}
	fmt.Fprintf(out, "Restored %s as of %s into %s: %d documents.\n", cli.OneLine(result.SourceDatabase), point, db.Name, result.Documents)
	for _, note := range result.Notes {
		fmt.Fprintln(out, cli.OneLine(note))
	}
	paused := append([]string{"cleanup of old revisions and expired compare-exchange values"}, result.TasksOff...)
	_, err = fmt.Fprintf(out, "Paused: %s. After you have checked the data, run 'rookery task resume-restored'.\n",
		cli.OneLine(strings.Join(paused, ", ")))
	return err
}

// restoreDocuments restores documents into the existing database db, or prints them with --preview.
// In the result, Kept counts the existing documents that were left alone, for example because of
// --only-missing. Skipped counts the documents that are in conflict in the backup, or are the
// output of an index.
func (f *restoreFlags) restoreDocuments(cmd *cobra.Command, db cli.Remote, body map[string]any) error {
	const path = "/admin/restore/documents"
	body["Ids"], body["Collection"], body["Into"], body["Preview"], body["OnlyMissing"] = f.ids, f.collection, db.Name, f.preview, f.onlyMissing
	if f.preview {
		var preview json.RawMessage
		if err := db.Server().SendJSON(cmd.Context(), http.MethodPost, path, nil, body, &preview); err != nil {
			return err
		}
		return cli.PrintRows(cmd.OutOrStdout(), "ndjson", []json.RawMessage{cli.EscapeControls(preview)})
	}
	var result struct {
		Restored, Unchanged, Kept, Skipped int64
		NotFound                           []string
		restorePoint
	}
	if err := (cli.Operation{Name: "restore", Remote: db.Server(), Path: path, Body: body}).Run(cmd, &result); err != nil {
		return err
	}
	fmt.Fprintf(cmd.OutOrStdout(), "Restored %d of %d documents as of %s: %d were unchanged, %d kept, %d skipped.\n",
		result.Restored, result.Restored+result.Unchanged+result.Kept+result.Skipped, cli.FormatExactTime(result.Time),
		result.Unchanged, result.Kept, result.Skipped)
	if len(result.NotFound) > 0 {
		return fmt.Errorf("not in the backup at that point: %s", cli.OneLine(strings.Join(result.NotFound, ", ")))
	}
	return nil
}

// newResumeRestoredCommand returns "task resume-restored". A restored database starts with its
// tasks paused, and this command resumes them.
func newResumeRestoredCommand() *cobra.Command {
	cmd := cli.DatabaseCommand("resume-restored URL/DATABASE", "Resume all tasks that a restore has paused", cobra.ExactArgs(1),
		func(cmd *cobra.Command, db cli.Remote, _ []string) error {
			var result struct{ Resumed []string }
			if err := db.SendJSON(cmd.Context(), http.MethodPost, "/admin/restore/resume-tasks", nil, nil, &result); err != nil {
				return err
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "Resumed tasks: %s.\n", cli.OneLine(cli.JoinOrNone(result.Resumed)))
			return err
		})
	cmd.Example = "  rookery task resume-restored http://127.0.0.1:8080/Northwind-copy"
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/restore/resume-tasks", cmd)
}
