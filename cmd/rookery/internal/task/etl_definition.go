package task

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

const etlFlagsHelp = "\nThe definition is that of the task with this name, if there is one, or the JSON in --file. The other flags change it."

// etlFlags holds the flags that define an ETL task for the commands "etl put", "etl test" and "etl
// check".
type etlFlags struct {
	file, connectionString, transform, script, schedule string
	collections, tables                                 []string
}

func (f *etlFlags) register(cmd *cobra.Command) *cobra.Command {
	cmd.Long = cmd.Short + "." + etlFlagsHelp
	flags := cmd.Flags()
	flags.StringVar(&f.file, "file", "", "read the whole definition from this JSON `file`, or - for standard input")
	flags.StringVar(&f.connectionString, "to", "", "`name` of the connection string")
	flags.StringVar(&f.transform, "transform", "", "`name` of the transform, if the task has several, or to add one")
	flags.StringArrayVar(&f.collections, "collection", nil, "a `collection` to read; repeat for more, or @all_docs for all")
	flags.StringVar(&f.script, "script", "", "the `script`, @FILE, or - for standard input; without one, documents are sent unchanged")
	flags.StringArrayVar(&f.tables, "table", nil, "a SQL table and its column for document IDs, as `TABLE:COLUMN`; repeat for more")
	flags.StringVar(&f.schedule, "schedule", "", "`cron` expression for Parquet files, in UTC (default every hour)")
	return cmd
}

// etlObject is a JSON object in an ETL definition or request. It is a map rather than a struct, so
// that unknown properties survive a change.
type etlObject = map[string]any

// definition returns the definition from --file or from the existing task, with the other flags
// applied. It also returns the ID of the named task, or 0 if there is none.
func (f *etlFlags) definition(cmd *cobra.Command, db cli.Remote, name string) (def etlObject, id uint64, err error) {
	var stats struct{ Results []etlStatus }
	if err := db.Get(cmd.Context(), "/etl/stats", nil, &stats); err != nil {
		return nil, 0, err
	}
	text, i := json.RawMessage("{}"), slices.IndexFunc(stats.Results, func(t etlStatus) bool { return strings.EqualFold(t.TaskName, name) })
	if i >= 0 {
		id = stats.Results[i].TaskID
	}
	switch {
	case f.file != "":
		text, err = cli.ReadJSON(cmd, f.file)
	case i >= 0:
		text, err = getETLDefinition(cmd.Context(), db, stats.Results[i])
	case f.connectionString == "" || len(f.collections) == 0:
		err = cli.Usagef("there is no ETL task %q: define it with --to and --collection, or with --file", name)
	}
	if err != nil {
		return nil, 0, err
	}
	dec := json.NewDecoder(bytes.NewReader(text))
	if dec.UseNumber(); dec.Decode(&def) != nil || def == nil {
		return nil, 0, cli.Usagef("the definition must be a JSON object")
	}
	def["Name"] = name
	delete(def, "TaskId")
	return def, id, f.applyToDefinition(cmd, def)
}

func (f *etlFlags) applyToDefinition(cmd *cobra.Command, def etlObject) error {
	if f.connectionString != "" {
		def["ConnectionStringName"] = f.connectionString
	}
	if f.schedule != "" {
		def["RunFrequency"] = f.schedule
	}
	var tables []etlObject
	for _, text := range f.tables {
		table, column, ok := strings.CutLast(text, ":")
		if !ok {
			return cli.Usagef("--table %s: add the column for document IDs, such as %s:id", text, text)
		}
		tables = append(tables, etlObject{"TableName": table, "DocumentIdColumn": column})
		def["SqlTables"] = tables
	}
	if len(f.collections) == 0 && !cmd.Flags().Changed("script") {
		return nil
	}
	if def["EtlType"] == "EmbeddingsGeneration" {
		return cli.Usagef("--collection and --script do not apply to an embeddings task: give its definition with --file")
	}
	transform, err := f.findOrAddTransform(def)
	if err != nil {
		return err
	}
	if slices.Equal(f.collections, []string{"@all_docs"}) {
		transform["Collections"], transform["ApplyToAllDocuments"] = []string{}, true
	} else if len(f.collections) > 0 {
		transform["Collections"], transform["ApplyToAllDocuments"] = f.collections, false
	}
	if cmd.Flags().Changed("script") {
		transform["Script"], err = cli.ReadScript(cmd, f.script)
	}
	return err
}

// findOrAddTransform returns the transform that --transform names, and adds it to def if it is
// missing. Without that flag, it returns the task's only transform, or adds one named "main".
func (f *etlFlags) findOrAddTransform(def etlObject) (etlObject, error) {
	transforms, _ := def["Transforms"].([]any)
	if f.transform == "" && len(transforms) > 1 {
		return nil, cli.Usagef("the task has %d transforms: name one with --transform", len(transforms))
	}
	for _, item := range transforms {
		if t, ok := item.(etlObject); ok {
			if name, _ := t["Name"].(string); f.transform == "" || strings.EqualFold(name, f.transform) {
				return t, nil
			}
		}
	}
	added := etlObject{"Name": f.transform}
	if f.transform == "" {
		added["Name"] = "main"
	}
	def["Transforms"] = append(transforms, added)
	return added, nil
}

func newETLPutCommand() *cobra.Command {
	var flags etlFlags
	return cli.Requires(access.AdminDatabase, "PUT /databases/{db}/admin/etl",
		flags.register(cli.DatabaseCommand("put URL/DATABASE NAME", "Create or change an ETL task", cli.NonEmptyArgs(2, 2),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				def, id, err := flags.definition(cmd, db, args[0])
				if err != nil {
					return err
				}
				if id == 0 {
					return cli.PrintIfOK(cmd, db.SendJSON(cmd.Context(), http.MethodPut, "/admin/etl", nil, def, nil),
						"ETL task %q created.", args[0])
				}
				err = db.SendJSON(cmd.Context(), http.MethodPut, "/admin/etl", url.Values{"id": {strconv.FormatUint(id, 10)}}, def, nil)
				return cli.PrintIfOK(cmd, err,
					"ETL task %q changed. It continues from its position; rookery etl reset sends all documents again.", args[0])
			})))
}
