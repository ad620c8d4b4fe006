package data

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newConflictCommand() *cobra.Command {
	cmd := cli.WithLongHelp(&cobra.Command{
		Use: "conflict", Short: "List and resolve conflicts between replicas",
		Example: `  rookery document conflict list http://127.0.0.1:8080/Northwind
  rookery document conflict show http://127.0.0.1:8080/Northwind users/1
  rookery document conflict resolve http://127.0.0.1:8080/Northwind users/1 --latest`,
	}, `To resolve them automatically, see "rookery database conflict-resolution".`)
	cmd.AddCommand(
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/replication/conflicts",
			cli.WithLimit(cli.DatabaseCommand("list URL/DATABASE", "List the conflicting versions of all documents",
				cobra.ExactArgs(1), listConflicts))),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/replication/conflicts",
			cli.DatabaseCommand("show URL/DATABASE ID", "Print the conflicting versions of a document as JSON", cli.NonEmptyArgs(2, 2),
				func(cmd *cobra.Command, db cli.Remote, args []string) error {
					versions, err := getConflictVersions(cmd, db, args[0])
					if err != nil {
						return err
					}
					text, err := json.Marshal(versions)
					if err != nil {
						return err
					}
					return cli.PrintJSON(cmd, text)
				})),
		newResolveCommand(),
	)
	return cmd
}

// conflictingVersion is one version of a document in conflict. Doc is nil if the version is a
// deletion.
type conflictingVersion struct {
	ID           string `json:"Id"`
	Collection   string
	LastModified time.Time
	ChangeVector string
	Doc          *json.RawMessage
}

func listConflicts(cmd *cobra.Command, db cli.Remote, _ []string) error {
	var resp struct{ Results []json.RawMessage }
	if err := db.Get(cmd.Context(), "/replication/conflicts", cli.Params("pageSize", cli.PageSize(cmd)), &resp); err != nil {
		return err
	}
	return cli.ShowResults(cmd, cli.ApplyLimit(cmd, resp.Results, "No conflicts."), func(v *conflictingVersion) any {
		return struct{ ID, Collection, LastModified, Deleted, ChangeVector any }{
			v.ID, v.Collection, cli.FormatTime(v.LastModified), v.Doc == nil, v.ChangeVector,
		}
	}, cli.FullTable)
}

func getConflictVersions(cmd *cobra.Command, db cli.Remote, id string) ([]conflictingVersion, error) {
	var resp struct{ Results []conflictingVersion }
	err := db.Get(cmd.Context(), "/replication/conflicts", cli.Params("docId", id), &resp)
	if err == nil && len(resp.Results) == 0 {
		err = fmt.Errorf("document %q is not in conflict", id)
	}
	return resp.Results, err
}

// newResolveCommand returns "conflict resolve". The API has no route for this: saving or deleting a
// document resolves its conflict. The command saves the chosen version or the merged document. It
// deletes the document with --delete, and also if the chosen version is a deletion.
func newResolveCommand() *cobra.Command {
	var keepChangeVector, file string
	var latest, remove bool
	cmd := cli.DatabaseCommand("resolve URL/DATABASE ID", "Resolve a conflict with one version, a merge or a delete", cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			versions, err := getConflictVersions(cmd, db, args[0])
			if err != nil {
				return err
			}
			var doc *json.RawMessage
			switch keepIndex := slices.IndexFunc(versions, func(v conflictingVersion) bool { return v.ChangeVector == keepChangeVector }); {
			case remove:
			case latest:
				doc = slices.MaxFunc(versions, func(a, b conflictingVersion) int { return a.LastModified.Compare(b.LastModified) }).Doc
			case keepIndex >= 0:
				doc = versions[keepIndex].Doc
			case file == "":
				return cli.Usagef("no version has the change vector %q: 'rookery document conflict show' prints them", keepChangeVector)
			default:
				if doc, err = readMergedDocument(cmd, file, versions); err != nil {
					return err
				}
			}
			if doc == nil {
				return cli.PrintIfOK(cmd,
					db.SendJSON(cmd.Context(), http.MethodDelete, "/docs", cli.Params("id", args[0]), nil, nil),
					"Conflict in %q resolved: the document was deleted.", args[0])
			}
			_, err = storeDocument(cmd, db, args[0], *doc, nil)
			return cli.PrintIfOK(cmd, err, "Conflict in %q resolved.", args[0])
		})
	cmd.Flags().BoolVar(&latest, "latest", false, "keep the version that was modified last")
	cmd.Flags().StringVar(&keepChangeVector, "keep", "", "keep the version with this `change-vector`")
	cmd.Flags().StringVar(&file, "file", "", "save the merged document in this `file`; - reads standard input")
	cmd.Flags().BoolVar(&remove, "delete", false, "delete the document")
	cmd.MarkFlagsOneRequired("latest", "keep", "file", "delete")
	cmd.MarkFlagsMutuallyExclusive("latest", "keep", "file", "delete")
	return cli.Requires(access.WriteDatabase, "POST /databases/{db}/bulk_docs", cmd)
}

// readMergedDocument reads the merged document from file. Unless the document names a collection,
// it gets the collection of the conflicting versions.
func readMergedDocument(cmd *cobra.Command, file string, versions []conflictingVersion) (*json.RawMessage, error) {
	doc, err := cli.ReadJSON(cmd, file)
	if err != nil {
		return nil, err
	}
	var envelope metadataEnvelope
	if json.Unmarshal(doc, &envelope) == nil && envelope.Metadata.Collection == "" {
		doc, err = setCollection(doc, versions[0].Collection)
	}
	return &doc, err
}
