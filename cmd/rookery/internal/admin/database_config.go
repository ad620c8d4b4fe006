package admin

import (
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// newExpirationCommand returns the command that configures expiration, refresh or archival, whose
// configurations are almost the same. The argument feature names
// both the command and its route. frequencyProperty is the JSON property that holds the interval in
// seconds.
func newExpirationCommand(feature, short, frequencyProperty string) *cobra.Command {
	var every cli.DurationFlag
	var documentsMax uint32
	cmd := cli.Configuration{Verb: feature, Short: short, Path: "/" + feature + "/config", Default: cli.Object{"Disabled": true}, Change: func(cmd *cobra.Command, c cli.Object) error {
		if cmd.Flags().Changed("every") && (every == 0 || time.Duration(every)%time.Second != 0) {
			return cli.Usagef("--every must be a whole number of seconds, at least 1s")
		}
		cli.ApplyEnableFlags(cmd, c)
		cli.SetIfChanged(cmd, "every", c, frequencyProperty, int64(time.Duration(every)/time.Second))
		cli.SetIfChanged(cmd, "max-documents", c, "MaxItemsToProcess", cli.NullIfZero(documentsMax))
		return nil
	}}.Command("The time is in the metadata of each document.")
	cmd.Flags().Var(&every, "every", "time between two runs (default 1m)")
	cmd.Flags().Uint32Var(&documentsMax, "max-documents", 0, "maximum `number` of documents per run; 0 for no limit")
	cmd.Example = "  rookery database " + feature +
		" http://127.0.0.1:8080/Northwind --enable --every 5m\n  rookery database " + feature +
		" http://127.0.0.1:8080/Northwind"
	return cli.WithEnableFlags(cmd, feature)
}

func newCompressionCommand() *cobra.Command {
	var collections []string
	var all, revisions bool
	cmd := cli.Configuration{
		Verb: "compression", Short: "Show or set which documents are compressed", Path: "/documents-compression/config",
		Default: cli.Object{"Collections": []string{}, "CompressAllCollections": false, "CompressRevisions": true},
		Change: func(cmd *cobra.Command, c cli.Object) error {
			cli.SetIfChanged(cmd, "collections", c, "Collections", collections)
			cli.SetIfChanged(cmd, "all", c, "CompressAllCollections", all)
			cli.SetIfChanged(cmd, "revisions", c, "CompressRevisions", revisions)
			return nil
		},
	}.Command("Existing documents are compressed when they are saved again.")
	cmd.Flags().StringSliceVar(&collections, "collections", nil, "`names` of the collections to compress, comma-separated; \"\" for none")
	cmd.Flags().BoolVar(&all, "all", false, "compress all collections; --all=false turns it off")
	cmd.Flags().BoolVar(&revisions, "revisions", false, "compress revisions; --revisions=false turns it off")
	cmd.Example = "  rookery database compression http://127.0.0.1:8080/Northwind --collections Orders,Companies"
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/documents-compression/config", cmd)
}

func newConflictSolverCommand() *cobra.Command {
	var latest bool
	var scripts, removed []string
	cmd := cli.Configuration{
		Verb: "conflict-resolution", Short: "Show or set how conflicts between replicas are resolved",
		Default: cli.Object{"ResolveToLatest": true},
		Read: func(cmd *cobra.Command, db cli.Remote) (cli.Object, error) {
			var record struct{ ConflictSolverConfig cli.Object }
			err := db.Get(cmd.Context(), "/admin/record", nil, &record)
			return record.ConflictSolverConfig, err
		},
		Write: func(cmd *cobra.Command, db cli.Remote, c cli.Object) error {
			return db.Server().SendJSON(cmd.Context(), http.MethodPost, "/admin/replication/conflicts/solver",
				cli.Params("name", db.Name), c, nil)
		},
		Change: func(cmd *cobra.Command, c cli.Object) error {
			cli.SetIfChanged(cmd, "latest", c, "ResolveToLatest", latest)
			for _, collection := range removed {
				if !c.Child("ResolveByCollection").Remove(collection) {
					return cli.Usagef("collection %q has no script", collection)
				}
			}
			for _, text := range scripts {
				collection, script, _ := strings.Cut(text, "=")
				if collection == "" || script == "" {
					return cli.Usagef("--script takes COLLECTION=SCRIPT or COLLECTION=@FILE")
				}
				script, err := cli.ReadScript(cmd, script)
				if err != nil {
					return err
				}
				c.Child("ResolveByCollection").Child(collection)["Script"] = script
			}
			return nil
		},
	}.Command(`The script of a collection runs first. Conflicts that nothing resolves stay: see "rookery document conflict".`)
	cmd.Flags().BoolVar(&latest, "latest", false, "let the latest version win; --latest=false keeps the conflict")
	cmd.Flags().StringArrayVar(&scripts, "script", nil,
		"`COLLECTION=SCRIPT` merges the versions in docs; @FILE reads the script from a file; can be repeated")
	cmd.Flags().StringArrayVar(&removed, "remove-script", nil, "remove the script of this `collection`; can be repeated")
	cmd.SuggestFor = []string{"conflicts"}
	cmd.Example = `  rookery database conflict-resolution http://127.0.0.1:8080/Northwind --latest=false
  rookery database conflict-resolution http://127.0.0.1:8080/Northwind --script 'Carts=return { Items: docs.flatMap(d => d.Items) }'`
	return cli.Requires(access.Operate, "POST /admin/replication/conflicts/solver", cmd)
}
