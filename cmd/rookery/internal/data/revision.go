package data

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newRevisionCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "revision", Short: "Configure, list and restore earlier versions of documents",
		Example: `  rookery revision configure http://127.0.0.1:8080/Northwind --enable --keep 20 --keep-for 30d
  rookery document patch http://127.0.0.1:8080/Northwind orders/1-A 'this.Freight = 0'
  rookery revision list http://127.0.0.1:8080/Northwind orders/1-A
  rookery revision get http://127.0.0.1:8080/Northwind orders/1-A 2
  rookery revision restore http://127.0.0.1:8080/Northwind orders/1-A 2
  rookery revision bin http://127.0.0.1:8080/Northwind
  rookery revision revert http://127.0.0.1:8080/Northwind --time 2h --collection Orders --yes
  rookery revision enforce http://127.0.0.1:8080/Northwind --yes
  rookery revision delete http://127.0.0.1:8080/Northwind orders/1-A --yes`,
	}
	cmd.AddCommand(
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/revisions",
			cli.WithLimit(cli.DatabaseCommand("list URL/DATABASE ID", "List the revisions of a document, newest first",
				cli.NonEmptyArgs(2, 2), listRevisions))),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/revisions",
			cli.WithLongHelp(cli.DatabaseCommand("get URL/DATABASE ID REVISION", "Print a revision as JSON", cli.NonEmptyArgs(3, 3),
				func(cmd *cobra.Command, db cli.Remote, args []string) error {
					text, _, err := getRevision(cmd, db, args[0], args[1])
					if err != nil {
						return err
					}
					return cli.PrintJSON(cmd, text)
				}), revisionHelp)),
		cli.Requires(access.WriteDatabase, "POST /databases/{db}/revisions/revert/docs",
			cli.WithLongHelp(cli.DatabaseCommand("restore URL/DATABASE ID REVISION",
				"Make a revision the current version of its document", cli.NonEmptyArgs(3, 3), restoreRevision),
				revisionHelp+"\nThis also brings back a deleted document, with its attachments and counters. The replaced version stays as a revision.")),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/revisions/bin",
			cli.WithLimit(cli.DatabaseCommand("bin URL/DATABASE", "List deleted documents that still have revisions",
				cobra.ExactArgs(1), listRevisionsBin))),
		newRevisionConfigureCommand(),
		newRevertCommand(),
		newEnforceCommand(),
		newRevisionDeleteCommand(),
	)
	return cmd
}

const revisionHelp = `REVISION is a change vector, or a number from "rookery revision list": 1 is the newest. Numbers shift with every write.`

// isDeletion reports whether m belongs to a revision that records the deletion of its document.
func (m *metadata) isDeletion() bool { return strings.Contains(m.Flags, "DeleteRevision") }

func listRevisions(cmd *cobra.Command, db cli.Remote, args []string) error {
	var resp struct{ Results []metadataEnvelope }
	if err := db.Get(cmd.Context(), "/revisions",
		cli.Params("id", args[0], "metadataOnly", "true", "pageSize", cli.PageSize(cmd)), &resp); err != nil {
		return err
	}
	rows := make([]struct{ Number, LastModified, Deleted, ChangeVector any }, len(resp.Results))
	for i, r := range resp.Results {
		rows[i].Number, rows[i].LastModified, rows[i].Deleted, rows[i].ChangeVector = i+1, r.Metadata.LastModified, r.Metadata.isDeletion(), r.Metadata.ChangeVector
	}
	return cli.ShowList(cmd, cli.ApplyLimit(cmd, rows,
		"No revisions. Check the ID, or turn revisions on with rookery revision configure --enable."))
}

func listRevisionsBin(cmd *cobra.Command, db cli.Remote, _ []string) error {
	var resp struct{ Results []metadataEnvelope }
	if err := db.Get(cmd.Context(), "/revisions/bin", cli.Params("pageSize", cli.PageSize(cmd)), &resp); err != nil {
		return err
	}
	rows := make([]struct{ ID, Collection, DeletedAt string }, len(resp.Results))
	for i, r := range resp.Results {
		rows[i].ID, rows[i].Collection, rows[i].DeletedAt = r.Metadata.ID, r.Metadata.Collection, r.Metadata.LastModified
	}
	return cli.ShowList(cmd, cli.ApplyLimit(cmd, rows, "No deleted documents with revisions."))
}

// getRevision returns a revision of a document, and its metadata. The revision is given as a change
// vector, or as a number where 1 is the newest revision.
//
// A lookup by change vector does not send id, so getRevision checks that the result belongs to that
// document. A revision of another document, an empty result and a 404 all yield the same "no
// revision" error.
func getRevision(cmd *cobra.Command, db cli.Remote, id, revision string) (json.RawMessage, metadata, error) {
	params := cli.Params("changeVector", revision)
	if n, err := strconv.ParseUint(revision, 10, 31); err == nil && n > 0 {
		params = cli.Params("id", id, "start", fmt.Sprint(n-1), "pageSize", "1")
	} else if !strings.Contains(revision, ":") {
		return nil, metadata{}, cli.Usagef("%q is not a revision: expected a number from 1, or a change vector", revision)
	}
	var resp struct{ Results []json.RawMessage }
	var envelope metadataEnvelope
	err := db.Get(cmd.Context(), "/revisions", params, &resp)
	if err == nil && len(resp.Results) > 0 && json.Unmarshal(resp.Results[0], &envelope) == nil &&
		strings.EqualFold(envelope.Metadata.ID, id) {
		return resp.Results[0], envelope.Metadata, nil
	}
	notFoundErr := fmt.Errorf("document %q has no revision %s: 'rookery revision list' shows them", id, revision)
	return nil, metadata{}, cmp.Or(cli.ReplaceNotFound(err, "%w", notFoundErr), notFoundErr)
}

func restoreRevision(cmd *cobra.Command, db cli.Remote, args []string) error {
	_, meta, err := getRevision(cmd, db, args[0], args[1])
	if err != nil {
		return err
	}
	if meta.isDeletion() {
		return fmt.Errorf("revision %s is the deletion of %q: restore the next one in 'rookery revision list'", args[1], meta.ID)
	}
	err = db.SendJSON(cmd.Context(), http.MethodPost, "/revisions/revert/docs", nil,
		cli.Object{"IdToChangeVector": cli.Object{meta.ID: meta.ChangeVector}}, nil)
	return cli.PrintIfOK(cmd, err, "Document %q restored to its version of %s.", meta.ID, meta.LastModified)
}

func newRevisionConfigureCommand() *cobra.Command {
	var collection string
	var keepCount uint32
	var keepAge cli.DurationFlag
	var purge, remove bool
	cmd := cli.Configuration{Verb: "configure", Short: "Show or set which revisions are kept", Path: "/revisions/config", Default: cli.Object{"Default": nil}, Change: func(cmd *cobra.Command, c cli.Object) error {
		parent, name := c, "Default"
		if collection != "" {
			parent, name = c.Child("Collections"), collection
		}
		if remove {
			if !parent.Remove(name) {
				return cli.Usagef("collection %q has no configuration of its own", name)
			}
			return nil
		}
		if !slices.ContainsFunc(revisionConfigFlags, cmd.Flags().Changed) {
			return cli.Usagef("--collection needs a change, such as --enable; without any flag, the command shows all collections")
		}
		config := parent.Child(name)
		if config["Disabled"] == nil {
			config["Disabled"] = false
		}
		cli.ApplyEnableFlags(cmd, config)
		cli.SetIfChanged(cmd, "keep", config, "MinimumRevisionsToKeep", cli.NullIfZero(keepCount))
		cli.SetIfChanged(cmd, "keep-for", config, "MinimumRevisionAgeToKeep", keepAge)
		cli.SetIfChanged(cmd, "purge-on-delete", config, "PurgeOnDelete", purge)
		return nil
	}}.Command(`The configuration of a collection replaces the default one. With both limits set, a revision is deleted when it exceeds both;
with none, all are kept.`)
	cmd.Flags().StringVar(&collection, "collection", "", "change the configuration of this collection, not the default one")
	cmd.Flags().Uint32Var(&keepCount, "keep", 0, "keep this `number` of revisions per document; 0 removes this limit")
	cmd.Flags().Var(&keepAge, "keep-for", "keep revisions for this time, such as 30d; 0 removes this limit")
	cmd.Flags().BoolVar(&purge, "purge-on-delete", false, "delete the revisions of a document together with it")
	cmd.Flags().BoolVar(&remove, "remove", false, "remove the configuration; existing revisions stay")
	cli.WithEnableFlags(cmd, "new revisions")
	for _, flag := range revisionConfigFlags {
		cmd.MarkFlagsMutuallyExclusive("remove", flag)
	}
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/revisions/config", cmd)
}

// revisionConfigFlags are the flags of "revision configure" that change a setting, as opposed to
// selecting a configuration (--collection) or removing it (--remove).
var revisionConfigFlags = []string{"enable", "disable", "keep", "keep-for", "purge-on-delete"}

func withCollectionAndYesFlags(cmd *cobra.Command, names *[]string) *cobra.Command {
	cmd.Flags().StringArrayVar(names, "collection", nil, "only this `collection`; can be repeated")
	return cli.WithConfirmation(cmd)
}

func newRevertCommand() *cobra.Command {
	var pointInTime cli.TimeFlag
	var collections []string
	cmd := cli.DatabaseCommand("revert URL/DATABASE",
		"Revert all documents that have revisions to a point in time", cobra.ExactArgs(1),
		func(cmd *cobra.Command, db cli.Remote, _ []string) error {
			if err := cli.Confirm(cmd, "revert %s of %q to %s, and delete documents that were created later",
				cmp.Or(strings.Join(collections, ", "), "all collections"), db.Name, cli.FormatTime(pointInTime.Time)); err != nil {
				return err
			}
			var result struct{ RevertedDocuments int64 }
			err := cli.Operation{
				Name: "revert", Remote: db, Path: "/revisions/revert", Body: cli.Object{"Time": &pointInTime, "Collections": collections},
			}.Run(cmd, &result)
			return cli.PrintIfOK(cmd, err, "Documents reverted: %d.", result.RevertedDocuments)
		})
	cmd.Flags().Var(&pointInTime, "time", "the point in time, "+cli.TimeFlagHelp)
	_ = cmd.MarkFlagRequired("time") // This cannot fail, because the flag exists.
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/revisions/revert",
		withCollectionAndYesFlags(cmd, &collections))
}

func newEnforceCommand() *cobra.Command {
	var collections []string
	cmd := cli.DatabaseCommand("enforce URL/DATABASE", "Delete all revisions beyond the configured limits now", cobra.ExactArgs(1),
		func(cmd *cobra.Command, db cli.Remote, _ []string) error {
			if err := cli.Confirm(cmd,
				"delete the revisions in %s of %q that exceed the limits, and all in collections without a configuration",
				cmp.Or(strings.Join(collections, ", "), "all collections"), db.Name); err != nil {
				return err
			}
			var result struct{ RemovedRevisions int64 }
			err := cli.Operation{
				Name: "cleanup", Remote: db, Path: "/admin/revisions/config/enforce", Body: cli.Object{"Collections": collections},
			}.Run(cmd, &result)
			return cli.PrintIfOK(cmd, err, "Revisions deleted: %d.", result.RemovedRevisions)
		})
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/revisions/config/enforce",
		cli.WithLongHelp(withCollectionAndYesFlags(cmd, &collections), "Otherwise, the revisions of a document are only deleted when it changes."))
}

func newRevisionDeleteCommand() *cobra.Command {
	var r timeRange
	return cli.Requires(access.AdminDatabase, "DELETE /databases/{db}/admin/revisions",
		r.register(cli.WithConfirmation(cli.DatabaseCommand("delete URL/DATABASE ID…", "Delete the revisions of documents", cli.NonEmptyArgs(2, cli.UnlimitedArgs),
			func(cmd *cobra.Command, db cli.Remote, ids []string) error {
				if err := cli.Confirm(cmd, "delete revisions of %s for good", strings.Join(ids, ", ")); err != nil {
					return err
				}
				var result struct{ TotalDeletes int64 }
				err := db.SendJSON(cmd.Context(), http.MethodDelete, "/admin/revisions", nil,
					cli.Object{"DocumentIds": ids, "From": &r.From, "To": &r.To}, &result)
				return cli.PrintIfOK(cmd, err, "Revisions deleted: %d.", result.TotalDeletes)
			}))))
}
