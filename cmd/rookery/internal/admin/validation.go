package admin

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

const validationPath = "/schema-validation/config"

func newValidationCommand() *cobra.Command {
	cmd := cli.WithLongHelp(&cobra.Command{
		Use: "validation", Short: "Manage the JSON Schemas that documents must match",
		Example: `  echo '{"required": ["Name"]}' > product.schema.json
  rookery validation audit http://127.0.0.1:8080/Northwind Products product.schema.json
  rookery validation set http://127.0.0.1:8080/Northwind Products product.schema.json
  rookery validation list http://127.0.0.1:8080/Northwind
  rookery validation remove http://127.0.0.1:8080/Northwind Products`,
	}, "A schema rejects later writes to its collection that do not match it. The file - is standard input.")
	set := cli.DatabaseCommand("set URL/DATABASE COLLECTION FILE", "Set the schema of a collection", cli.NonEmptyArgs(3, 3), setSchema)
	remove := cli.DatabaseCommand("remove URL/DATABASE COLLECTION", "Remove the schema of a collection", cli.NonEmptyArgs(2, 2), removeSchema)
	list := cli.DatabaseCommand("list URL/DATABASE", "List the schemas", cobra.ExactArgs(1), listSchemas)
	audit := cli.DatabaseCommand("audit URL/DATABASE COLLECTION [FILE]", "Check stored documents against a file, or against their schema",
		cli.NonEmptyArgs(2, 3), auditCollection)
	cmd.AddCommand(
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin"+validationPath, set),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin"+validationPath, remove),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}"+validationPath, cli.WithOutput(list)),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/schema-validation/validate", cli.WithOutput(audit)),
	)
	return cmd
}

// changeSchemas edits the schemas by collection, and saves them.
func changeSchemas(cmd *cobra.Command, db cli.Remote, change func(validators cli.Object) error) error {
	isDisabled := false
	var saved struct{ Warnings []string }
	err := updateRecord(cmd.Context(), db, func(record recordSnapshot) error {
		var configuration cli.Object
		if err := db.Get(cmd.Context(), validationPath, nil, &configuration); err != nil {
			return err
		}
		if err := change(configuration.Child("ValidatorsPerCollection")); err != nil {
			return err
		}
		isDisabled = configuration["Disabled"] == true
		return db.SendJSON(cmd.Context(), http.MethodPost, "/admin"+validationPath, record.precondition(),
			configuration, &saved)
	})
	cli.PrintWarnings(cli.TerminalSafe(cmd.ErrOrStderr()), saved.Warnings)
	if isDisabled {
		cli.Notef(cmd, "Schema validation is disabled for the whole database, so no schema has an effect.")
	}
	return err
}

func setSchema(cmd *cobra.Command, db cli.Remote, args []string) error {
	schema, err := cli.ReadJSON(cmd, args[1])
	if err != nil {
		return err
	}
	err = changeSchemas(cmd, db, func(validators cli.Object) error {
		validators.Remove(args[0])
		validators[args[0]] = cli.Object{"Schema": string(schema)}
		return nil
	})
	return cli.PrintIfOK(cmd, err, "Schema of %s saved. It applies to later writes.", args[0])
}

func removeSchema(cmd *cobra.Command, db cli.Remote, args []string) error {
	err := changeSchemas(cmd, db, func(validators cli.Object) error {
		if !validators.Remove(args[0]) {
			return fault.Errorf(fault.NotFound, "collection %q has no schema", args[0])
		}
		return nil
	})
	return cli.PrintIfOK(cmd, err, "Schema of %s removed.", args[0])
}

func listSchemas(cmd *cobra.Command, db cli.Remote, _ []string) error {
	var configuration struct {
		Disabled                bool
		ValidatorsPerCollection map[string]struct {
			Schema   string
			Disabled bool
		}
	}
	if err := db.Get(cmd.Context(), validationPath, nil, &configuration); err != nil {
		return err
	}
	type row struct {
		Collection string
		Enabled    bool
		Schema     json.RawMessage
	}
	var rows []any
	for _, collection := range slices.Sorted(maps.Keys(configuration.ValidatorsPerCollection)) {
		v := configuration.ValidatorsPerCollection[collection]
		rows = append(rows, row{collection, !v.Disabled && !configuration.Disabled, []byte(strings.TrimPrefix(v.Schema, "\uFEFF"))})
	}
	return cli.Show(cmd, cli.NoteIfEmpty(cmd, rows, "No schemas. Add one with 'rookery validation set'."))
}

func auditCollection(cmd *cobra.Command, db cli.Remote, args []string) error {
	body := cli.Object{"Collection": args[0]}
	if len(args) > 1 {
		schema, err := cli.ReadJSON(cmd, args[1])
		if err != nil {
			return err
		}
		body["SchemaDefinition"] = string(schema)
	}
	var result struct {
		ValidatedCount, ErrorCount int
		Errors                     map[string]string
	}
	if err := (cli.Operation{Name: "audit", Remote: db, Path: "/schema-validation/validate", Body: body}).Run(cmd, &result); err != nil {
		return err
	}
	if result.ValidatedCount == 0 {
		cli.Notef(cmd, "Nothing was checked, because collection %q has no documents. Check the spelling of its name.", args[0])
		return nil
	}
	if result.ErrorCount == 0 {
		cli.Notef(cmd, "Documents checked: %d. None violates the schema.", result.ValidatedCount)
		return nil
	}
	var rows []any
	for _, id := range slices.Sorted(maps.Keys(result.Errors)) {
		for line := range strings.SplitSeq(result.Errors[id], "\n") {
			rows = append(rows, struct{ Document, Violation string }{id, line})
		}
	}
	if err := cli.ShowFull(cmd, rows); err != nil {
		return err
	}
	return fmt.Errorf("%d of %d documents do not match the schema", result.ErrorCount, result.ValidatedCount)
}
