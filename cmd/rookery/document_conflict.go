package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"
)

func newConflictCommand() *cobra.Command {
	cmd := explained(&cobra.Command{
		Use: "conflict", Short: "List and resolve conflicts between replicas",
		Example: `  rookery document conflict list http://127.0.0.1:8080/Northwind
  rookery document conflict show http://127.0.0.1:8080/Northwind users/1
  rookery document conflict resolve http://127.0.0.1:8080/Northwind users/1 --latest`,
	}, `To resolve them automatically, see "rookery database conflict-resolution".`)
	cmd.AddCommand(
		withLimit(onDatabase("list URL/DATABASE", "List the conflicting versions of all documents", cobra.ExactArgs(1), listConflicts)),
		onDatabase("show URL/DATABASE ID", "Print the conflicting versions of a document as JSON", named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
			versions, err := db.versions(cmd, args[0])
			if err != nil {
				return err
			}
			text, err := json.Marshal(versions)
			if err != nil {
				return err
			}
			return printJSON(cmd, text)
		}),
		newResolveCommand(),
	)
	return cmd
}

// conflictingVersion has no Doc if it is a delete.
type conflictingVersion struct {
	ID           string `json:"Id"`
	Collection   string
	LastModified time.Time
	ChangeVector string
	Doc          *json.RawMessage
}

func listConflicts(cmd *cobra.Command, db remoteDatabase, _ []string) error {
	var got struct{ Results []json.RawMessage }
	if err := db.get(cmd.Context(), "/replication/conflicts", given("pageSize", pageSize(cmd)), &got); err != nil {
		return err
	}
	return showResults(cmd, limited(cmd, got.Results, "No conflicts."), func(v *conflictingVersion) any {
		return struct{ ID, Collection, LastModified, Deleted, ChangeVector any }{v.ID, v.Collection, localTime(v.LastModified), v.Doc == nil, v.ChangeVector}
	}, wholeTable)
}

func (d remoteDatabase) versions(cmd *cobra.Command, id string) ([]conflictingVersion, error) {
	var got struct{ Results []conflictingVersion }
	err := d.get(cmd.Context(), "/replication/conflicts", given("docId", id), &got)
	if err == nil && len(got.Results) == 0 {
		err = fmt.Errorf("document %q is not in conflict", id)
	}
	return got.Results, err
}

func newResolveCommand() *cobra.Command {
	var keep, file string
	var latest, remove bool
	cmd := onDatabase("resolve URL/DATABASE ID", "Resolve a conflict with one version, a merge or a delete", named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		versions, err := db.versions(cmd, args[0])
		if err != nil {
			return err
		}
		var doc *json.RawMessage
		switch kept := slices.IndexFunc(versions, func(v conflictingVersion) bool { return v.ChangeVector == keep }); {
		case remove:
		case latest:
			doc = slices.MaxFunc(versions, func(a, b conflictingVersion) int { return a.LastModified.Compare(b.LastModified) }).Doc
		case kept >= 0:
			doc = versions[kept].Doc
		case file == "":
			return usagef("no version has the change vector %q: 'rookery document conflict show' prints them", keep)
		default:
			if doc, err = readMerge(cmd, file, versions); err != nil {
				return err
			}
		}
		if doc == nil {
			return said(cmd, db.exchange(cmd.Context(), http.MethodDelete, "/docs", given("id", args[0]), nil, nil), "Conflict in %q resolved: the document was deleted.", args[0])
		}
		_, err = db.store(cmd, args[0], *doc, nil)
		return said(cmd, err, "Conflict in %q resolved.", args[0])
	})
	cmd.Flags().BoolVar(&latest, "latest", false, "keep the version that was modified last")
	cmd.Flags().StringVar(&keep, "keep", "", "keep the version with this `change-vector`")
	cmd.Flags().StringVar(&file, "file", "", "save the merged document in this `file`; - reads standard input")
	cmd.Flags().BoolVar(&remove, "delete", false, "delete the document")
	cmd.MarkFlagsOneRequired("latest", "keep", "file", "delete")
	cmd.MarkFlagsMutuallyExclusive("latest", "keep", "file", "delete")
	return cmd
}

// readMerge reads a document, which stays in the collection of the versions unless it names one.
func readMerge(cmd *cobra.Command, file string, versions []conflictingVersion) (*json.RawMessage, error) {
	doc, err := readJSON(cmd, file)
	if err != nil {
		return nil, err
	}
	var head documentHead
	if json.Unmarshal(doc, &head) == nil && head.Metadata.Collection == "" {
		doc, err = inCollection(doc, versions[0].Collection)
	}
	return &doc, err
}
