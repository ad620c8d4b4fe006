package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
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
		withLimit(onDatabase("list URL/DATABASE ID", "List the revisions of a document, newest first", named(2, 2), listRevisions)),
		explained(onDatabase("get URL/DATABASE ID REVISION", "Print a revision as JSON", named(3, 3), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
			text, _, err := db.revision(cmd, args[0], args[1])
			if err != nil {
				return err
			}
			return printJSON(cmd, text)
		}), revisionHelp),
		explained(onDatabase("restore URL/DATABASE ID REVISION", "Make a revision the current version of its document", named(3, 3), restoreRevision),
			revisionHelp+"\nThis also brings back a deleted document, with its attachments and counters. The replaced version stays as a revision."),
		withLimit(onDatabase("bin URL/DATABASE", "List deleted documents that still have revisions", cobra.ExactArgs(1), listRevisionsBin)),
		newRevisionConfigureCommand(), newRevertCommand(), newEnforceCommand(), newRevisionDeleteCommand(),
	)
	return cmd
}

const revisionHelp = `REVISION is a change vector, or a number from "rookery revision list": 1 is the newest. Numbers shift with every write.`

func (m *metadata) isDelete() bool { return strings.Contains(m.Flags, "DeleteRevision") }

func listRevisions(cmd *cobra.Command, db remoteDatabase, args []string) error {
	var got struct{ Results []documentHead }
	if err := db.get(cmd.Context(), "/revisions", given("id", args[0], "metadataOnly", "true", "pageSize", pageSize(cmd)), &got); err != nil {
		return err
	}
	rows := make([]struct{ Number, LastModified, Deleted, ChangeVector any }, len(got.Results))
	for i, r := range got.Results {
		rows[i].Number, rows[i].LastModified, rows[i].Deleted, rows[i].ChangeVector = i+1, r.Metadata.LastModified, r.Metadata.isDelete(), r.Metadata.ChangeVector
	}
	return showAll(cmd, limited(cmd, rows, "No revisions. Check the ID, or turn revisions on with rookery revision configure --enable."))
}

func listRevisionsBin(cmd *cobra.Command, db remoteDatabase, _ []string) error {
	var got struct{ Results []documentHead }
	if err := db.get(cmd.Context(), "/revisions/bin", given("pageSize", pageSize(cmd)), &got); err != nil {
		return err
	}
	rows := make([]struct{ ID, Collection, DeletedAt string }, len(got.Results))
	for i, r := range got.Results {
		rows[i].ID, rows[i].Collection, rows[i].DeletedAt = r.Metadata.ID, r.Metadata.Collection, r.Metadata.LastModified
	}
	return showAll(cmd, limited(cmd, rows, "No deleted documents with revisions."))
}

// revision returns the one of a document that has a number or a change vector.
func (d remoteDatabase) revision(cmd *cobra.Command, id, which string) (json.RawMessage, metadata, error) {
	params := given("changeVector", which)
	if n, err := strconv.ParseUint(which, 10, 31); err == nil && n > 0 {
		params = given("id", id, "start", fmt.Sprint(n-1), "pageSize", "1")
	} else if !strings.Contains(which, ":") {
		return nil, metadata{}, usagef("%q is not a revision: expected a number from 1, or a change vector", which)
	}
	var got struct{ Results []json.RawMessage }
	var head documentHead
	err := d.get(cmd.Context(), "/revisions", params, &got)
	if err == nil && len(got.Results) > 0 && json.Unmarshal(got.Results[0], &head) == nil && strings.EqualFold(head.Metadata.ID, id) {
		return got.Results[0], head.Metadata, nil
	}
	missing := fmt.Errorf("document %q has no revision %s: 'rookery revision list' shows them", id, which)
	return nil, metadata{}, cmp.Or(orMissing(err, "%w", missing), missing)
}

func restoreRevision(cmd *cobra.Command, db remoteDatabase, args []string) error {
	_, head, err := db.revision(cmd, args[0], args[1])
	if err != nil {
		return err
	}
	if head.isDelete() {
		return fmt.Errorf("revision %s is the deletion of %q: restore the next one in 'rookery revision list'", args[1], head.ID)
	}
	err = db.exchange(cmd.Context(), http.MethodPost, "/revisions/revert/docs", nil, object{"IdToChangeVector": object{head.ID: head.ChangeVector}}, nil)
	return said(cmd, err, "Document %q restored to its version of %s.", head.ID, head.LastModified)
}

func newRevisionConfigureCommand() *cobra.Command {
	var collection string
	var count uint32
	var age days
	var purge, remove bool
	cmd := configuration{verb: "configure", short: "Show or set which revisions are kept", path: "/revisions/config", none: object{"Default": nil}, change: func(cmd *cobra.Command, c object) error {
		parent, name := c, "Default"
		if collection != "" {
			parent, name = c.child("Collections"), collection
		}
		if remove {
			if !parent.remove(name) {
				return usagef("collection %q has no configuration of its own", name)
			}
			return nil
		}
		if !slices.ContainsFunc(keepFlags, cmd.Flags().Changed) {
			return usagef("--collection needs a change, such as --enable; without any flag, the command shows all collections")
		}
		kept := parent.child(name)
		if kept["Disabled"] == nil {
			kept["Disabled"] = false
		}
		applySwitch(cmd, kept)
		setIfGiven(cmd, "keep", kept, "MinimumRevisionsToKeep", orNull(count))
		setIfGiven(cmd, "keep-for", kept, "MinimumRevisionAgeToKeep", age)
		setIfGiven(cmd, "purge-on-delete", kept, "PurgeOnDelete", purge)
		return nil
	}}.command(`The configuration of a collection replaces the default one. With both limits set, a revision is deleted when it exceeds both;
with none, all are kept.`)
	cmd.Flags().StringVar(&collection, "collection", "", "change the configuration of this collection, not the default one")
	cmd.Flags().Uint32Var(&count, "keep", 0, "keep this `number` of revisions per document; 0 removes this limit")
	cmd.Flags().Var(&age, "keep-for", "keep revisions for this time, such as 30d; 0 removes this limit")
	cmd.Flags().BoolVar(&purge, "purge-on-delete", false, "delete the revisions of a document together with it")
	cmd.Flags().BoolVar(&remove, "remove", false, "remove the configuration; existing revisions stay")
	withSwitch(cmd, "new revisions")
	for _, flag := range keepFlags {
		cmd.MarkFlagsMutuallyExclusive("remove", flag)
	}
	return cmd
}

var keepFlags = []string{"enable", "disable", "keep", "keep-for", "purge-on-delete"}

func withCollections(cmd *cobra.Command, names *[]string) *cobra.Command {
	cmd.Flags().StringArrayVar(names, "collection", nil, "only this `collection`; can be repeated")
	return withConfirmation(cmd)
}

func newRevertCommand() *cobra.Command {
	var at moment
	var collections []string
	cmd := onDatabase("revert URL/DATABASE", "Revert all documents that have revisions to a point in time", cobra.ExactArgs(1), func(cmd *cobra.Command, db remoteDatabase, _ []string) error {
		if err := confirm(cmd, "revert %s of %q to %s, and delete documents that were created later", cmp.Or(strings.Join(collections, ", "), "all collections"), db.name, localTime(at.Time)); err != nil {
			return err
		}
		var result struct{ RevertedDocuments int64 }
		err := remoteOperation{name: "revert", on: db, path: "/revisions/revert", body: object{"Time": &at, "Collections": collections}}.run(cmd, &result)
		return said(cmd, err, "Documents reverted: %d.", result.RevertedDocuments)
	})
	cmd.Flags().Var(&at, "time", "the point in time, "+momentHelp)
	_ = cmd.MarkFlagRequired("time") // the flag is there
	return withCollections(cmd, &collections)
}

func newEnforceCommand() *cobra.Command {
	var collections []string
	cmd := onDatabase("enforce URL/DATABASE", "Delete all revisions beyond the configured limits now", cobra.ExactArgs(1), func(cmd *cobra.Command, db remoteDatabase, _ []string) error {
		if err := confirm(cmd, "delete the revisions in %s of %q that exceed the limits, and all in collections without a configuration", cmp.Or(strings.Join(collections, ", "), "all collections"), db.name); err != nil {
			return err
		}
		var result struct{ RemovedRevisions int64 }
		err := remoteOperation{name: "cleanup", on: db, path: "/admin/revisions/config/enforce", body: object{"Collections": collections}}.run(cmd, &result)
		return said(cmd, err, "Revisions deleted: %d.", result.RemovedRevisions)
	})
	return explained(withCollections(cmd, &collections), "Otherwise, the revisions of a document are only deleted when it changes.")
}

func newRevisionDeleteCommand() *cobra.Command {
	var r timeRange
	return r.register(withConfirmation(onDatabase("delete URL/DATABASE ID…", "Delete the revisions of documents", named(2, anyNumber), func(cmd *cobra.Command, db remoteDatabase, ids []string) error {
		if err := confirm(cmd, "delete revisions of %s for good", strings.Join(ids, ", ")); err != nil {
			return err
		}
		var result struct{ TotalDeletes int64 }
		err := db.exchange(cmd.Context(), http.MethodDelete, "/admin/revisions", nil, object{"DocumentIds": ids, "From": &r.From, "To": &r.To}, &result)
		return said(cmd, err, "Revisions deleted: %d.", result.TotalDeletes)
	})))
}
