package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"
)

// withParameters gives a command the flag -p, whose values parameters returns.
func withParameters(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringArrayP("param", "p", nil, "parameter as `name=value`; the value is JSON or a plain string; can be repeated")
	return cmd
}

func parameters(cmd *cobra.Command) (map[string]json.RawMessage, error) {
	texts, _ := cmd.Flags().GetStringArray("param")
	a := asker{params: map[string]json.RawMessage{}}
	for _, text := range texts {
		if err := a.setParam(text); err != nil {
			return nil, err
		}
	}
	return a.params, nil
}

// patched is the result of a patch of one document.
type patched struct {
	Status           string
	ModifiedDocument json.RawMessage
	Debug            struct{ Info []string }
}

func (p *patched) printOutput(cmd *cobra.Command) {
	for _, line := range p.Debug.Info {
		note(cmd, "output: %s", line)
	}
}

func newDocumentPatchCommand() *cobra.Command {
	var dryRun bool
	cmd := onDatabase("patch URL/DATABASE ID SCRIPT", "Change a document with a script", named(3, 3), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		values, err := parameters(cmd)
		if err != nil {
			return err
		}
		script, err := readScript(cmd, args[1])
		if err != nil {
			return err
		}
		var got patched
		params := given("id", args[0], "debug", "true", "test", strconv.FormatBool(dryRun))
		err = db.exchange(cmd.Context(), http.MethodPatch, "/docs", params, object{"Patch": object{"Script": script, "Values": values}}, &got)
		switch got.printOutput(cmd); {
		case err != nil:
			return err
		case got.Status == "DocumentDoesNotExist":
			return fmt.Errorf("document %q does not exist", args[0])
		case dryRun:
			return printJSON(cmd, got.ModifiedDocument)
		case got.Status == "NotModified":
			return said(cmd, nil, "Document %q unchanged.", args[0])
		}
		return said(cmd, nil, "Document %q patched.", args[0])
	})
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "print the changed document without saving it")
	return explained(withParameters(cmd), `SCRIPT is JavaScript: this is the document, and args has the parameters. Use @FILE for a file, or "-" for standard input.
See docs/patching.md.`)
}

// byQuery is a change of all documents that a query finds.
type byQuery struct {
	dryRun, noWait, allowStale bool
	rate                       uint32
}

func (b *byQuery) command(use, short, dryRun string, do func(cmd *cobra.Command, db remoteDatabase, query object) error) *cobra.Command {
	cmd := onDatabase(use+" URL/DATABASE QUERY", short, named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		values, err := parameters(cmd)
		if err != nil {
			return err
		}
		text, err := readScript(cmd, args[0])
		if err != nil {
			return err
		}
		return do(cmd, db, object{"Query": text, "QueryParameters": values})
	})
	cmd.Flags().BoolVar(&b.dryRun, "dry-run", false, dryRun)
	cmd.Flags().BoolVar(&b.noWait, "no-wait", false, "print the ID of the operation, and let it run on the server")
	cmd.Flags().BoolVar(&b.allowStale, "allow-stale", false, "do not wait for the index to include all current writes")
	cmd.Flags().Uint32Var(&b.rate, "rate", 0, "maximum `number` of documents per second (default: no limit)")
	return explained(withConfirmation(withParameters(cmd)), `The documents are changed in many transactions: if you interrupt the command, those that were changed stay changed. Use @FILE to
read QUERY from a file, or "-" for standard input.`)
}

// run asks, and then starts the operation.
func (b *byQuery) run(cmd *cobra.Command, o remoteOperation, count func() (int64, error), done string) error {
	if yes, _ := cmd.Flags().GetBool("yes"); !yes {
		n, err := count()
		if err != nil {
			return err
		}
		if err := confirm(cmd, "%s the documents that match the query (now %d)", o.name, n); err != nil {
			return err
		}
	}
	o.path, o.params = "/queries", url.Values{"allowStale": {strconv.FormatBool(b.allowStale)}}
	if b.rate > 0 {
		o.params.Set("maxOpsPerSec", fmt.Sprint(b.rate))
	}
	if b.noWait {
		id, err := o.start(cmd.Context())
		return said(cmd, err, "%s", id)
	}
	var result struct{ Total int64 }
	err := o.run(cmd, &result)
	return said(cmd, err, "Documents %s: %d.", done, result.Total)
}

func newPatchByQueryCommand() *cobra.Command {
	var b byQuery
	return b.command("patch-by-query", "Change all documents that match a query", "count the matches and print the first one as changed, without saving", func(cmd *cobra.Command, db remoteDatabase, query object) error {
		var tried struct {
			TotalResults int64
			Patched      *patched
		}
		try := func() (int64, error) {
			err := db.exchange(cmd.Context(), http.MethodPatch, "/queries/test", nil, object{"Query": query}, &tried)
			return tried.TotalResults, err
		}
		if !b.dryRun {
			return b.run(cmd, remoteOperation{name: "patch", on: db, method: http.MethodPatch, body: object{"Query": query}}, try, "patched")
		}
		if _, err := try(); err != nil {
			return err
		}
		if note(cmd, "Matching documents: %d. Nothing was saved.", tried.TotalResults); tried.Patched == nil {
			return nil
		}
		tried.Patched.printOutput(cmd)
		return printJSON(cmd, tried.Patched.ModifiedDocument)
	})
}

func newDeleteByQueryCommand() *cobra.Command {
	var b byQuery
	return b.command("delete-by-query", "Delete all documents that match a query", "count the matches without deleting them", func(cmd *cobra.Command, db remoteDatabase, query object) error {
		count := func() (int64, error) {
			var got struct{ TotalResults int64 }
			counting := object{"Query": query["Query"], "QueryParameters": query["QueryParameters"], "PageSize": 0, "WaitForNonStaleResults": !b.allowStale}
			err := db.exchange(cmd.Context(), http.MethodPost, "/queries", given("metadataOnly", "true"), counting, &got)
			return got.TotalResults, err
		}
		if b.dryRun {
			n, err := count()
			return said(cmd, err, "Matching documents: %d. Nothing was deleted.", n)
		}
		return b.run(cmd, remoteOperation{name: "delete", on: db, method: http.MethodDelete, body: query}, count, "deleted")
	})
}
