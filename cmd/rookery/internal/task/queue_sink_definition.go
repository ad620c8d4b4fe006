package task

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// queueSinkFlags holds the flags that define a queue sink for the commands "queue-sink put" and
// "queue-sink test".
type queueSinkFlags struct {
	file, connectionString, scriptName, script string
	queues                                     []string
}

func (f *queueSinkFlags) register(cmd *cobra.Command) *cobra.Command {
	cmd.Long = cmd.Short + ".\nThe definition is that of the sink with this name, if there is one, or the JSON in --file. The other flags change it."
	flags := cmd.Flags()
	flags.StringVar(&f.file, "file", "", "read the whole definition from this JSON `file`, or - for standard input")
	flags.StringVar(&f.connectionString, "from", "", "`name` of the connection string")
	flags.StringArrayVar(&f.queues, "queue", nil, "`name` of a queue or topic to read; repeat for more")
	flags.StringVar(&f.script, "script", "", "the `script`, @FILE, or - for standard input")
	flags.StringVar(&f.scriptName, "script-name", "", "`name` of the script, if the sink has several, or to add one")
	return cmd
}

// definition returns the definition from --file or from the existing sink, with the other flags
// applied. It also returns the ID of the named sink, or 0 if there is none.
func (f *queueSinkFlags) definition(cmd *cobra.Command, db cli.Remote, name string) (def map[string]any, id uint64, err error) {
	text := json.RawMessage("{}")
	switch _, id, err = getQueueSinks(cmd.Context(), db, name); {
	case err != nil:
	case f.file != "":
		text, err = cli.ReadJSON(cmd, f.file)
	case id != 0:
		text, err = getQueueSinkDefinition(cmd.Context(), db, name)
	case len(f.queues) == 0 || f.script == "":
		err = cli.Usagef("there is no queue sink %q: define it with --from, --queue and --script, or with --file", name)
	}
	if err != nil {
		return nil, 0, err
	}
	dec := json.NewDecoder(bytes.NewReader(text))
	if dec.UseNumber(); dec.Decode(&def) != nil || def == nil {
		return nil, 0, cli.Usagef("the definition must be a JSON object")
	}
	if def["Name"] = name; f.connectionString != "" {
		def["ConnectionStringName"] = f.connectionString
	}
	if len(f.queues) == 0 && f.script == "" {
		return def, id, nil
	}
	script, err := f.findOrAddScript(def)
	if err == nil && len(f.queues) > 0 {
		script["Queues"] = f.queues
	}
	if err == nil && f.script != "" {
		script["Script"], err = cli.ReadScript(cmd, f.script)
	}
	return def, id, err
}

// findOrAddScript returns the script that --script-name names, and adds it to def if it is missing.
// Without that flag, it returns the sink's only script, or adds one named "main".
func (f *queueSinkFlags) findOrAddScript(def map[string]any) (map[string]any, error) {
	scripts, _ := def["Scripts"].([]any)
	if f.scriptName == "" && len(scripts) > 1 {
		return nil, cli.Usagef("the sink has %d scripts: name one with --script-name", len(scripts))
	}
	for _, item := range scripts {
		if s, ok := item.(map[string]any); ok {
			if name, _ := s["Name"].(string); f.scriptName == "" || strings.EqualFold(name, f.scriptName) {
				return s, nil
			}
		}
	}
	added := map[string]any{"Name": f.scriptName}
	if f.scriptName == "" {
		added["Name"] = "main"
	}
	def["Scripts"] = append(scripts, added)
	return added, nil
}

func newQueueSinkPutCommand() *cobra.Command {
	var flags queueSinkFlags
	var disabled bool
	cmd := cli.DatabaseCommand("put URL/DATABASE NAME", "Create or change a queue sink", cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			def, id, err := flags.definition(cmd, db, args[0])
			if err != nil {
				return err
			}
			if def["ConnectionStringName"] == nil {
				return cli.Usagef("name the connection string of the broker with --from")
			}
			if cmd.Flags().Changed("disabled") {
				def["Disabled"] = disabled
			}
			outcome, params := "created", url.Values{}
			if id != 0 {
				outcome, params["id"] = "changed", []string{strconv.FormatUint(id, 10)}
			}
			if def["Disabled"] == true {
				outcome += ". It is paused until rookery task resume"
			}
			return cli.PrintIfOK(cmd, db.SendJSON(cmd.Context(), http.MethodPut, "/admin/queue-sink", params, def, nil),
				"Queue sink %q %s.", args[0], outcome)
		})
	cmd.Flags().BoolVar(&disabled, "disabled", false, "leave it paused, so that it takes no messages yet")
	return cli.Requires(access.AdminDatabase, "PUT /databases/{db}/admin/queue-sink", flags.register(cmd))
}

// newQueueSinkTestCommand returns "queue-sink test". Its flag --tombstone uses Kafka's term for a
// record without a value, and is unrelated to the tombstones of documents.
func newQueueSinkTestCommand() *cobra.Command {
	var flags queueSinkFlags
	var message, messageID, key string
	var headers map[string]string
	var tombstone bool
	cmd := cli.DatabaseCommand("test URL/DATABASE NAME",
		"Show what a queue sink would write for a message, without writing it", cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			if tombstone == (message != "") {
				return cli.Usagef("pass either --message or --tombstone")
			}
			def, _, err := flags.definition(cmd, db, args[0])
			if err == nil {
				message, err = cli.ReadScript(cmd, message)
			}
			if err != nil {
				return err
			}
			var result queueSinkDryRunResult
			request := map[string]any{
				"Configuration": def, "Script": flags.scriptName, "Message": message, "Id": messageID, "Key": key,
				"Headers": headers, "Tombstone": tombstone,
			}
			if err := db.SendJSON(cmd.Context(), http.MethodPost, "/admin/queue-sink/test", nil, request, &result); err != nil {
				return err
			}
			return result.printOrFail(cmd)
		})
	flags.register(cmd).Long += "\nIt exits with 1 if the message would become a dead letter."
	cmd.Flags().StringVar(&message, "message", "", "the `text` of the message, @FILE, or - for standard input")
	cmd.Flags().StringVar(&messageID, "id", "", "the `ID` of the message")
	cmd.Flags().StringVar(&key, "key", "", "its `key` or routing key")
	cmd.Flags().StringToStringVar(&headers, "header", nil, "a header, as `NAME=VALUE`; repeat for more")
	cmd.Flags().BoolVar(&tombstone, "tombstone", false, "try a Kafka record without a value")
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/queue-sink/test", cmd)
}

// queueSinkDryRunResult describes what a script would do with a message. Commands are the writes
// that the script would make, and Output holds the lines that it logged.
//
// The Type of a write is PUT or DELETE. For a write to a document extension, such as a counter,
// Type is the name of the script function, and Args holds the function's arguments after the
// document.
type queueSinkDryRunResult struct {
	Commands []struct {
		Type, ID string
		Document json.RawMessage
		Args     []json.RawMessage
	}
	Output []string
	Error  *struct{ Message string }
}

// printOrFail prints what the script logged and what it would write. It returns the script's error,
// if there is one.
func (r *queueSinkDryRunResult) printOrFail(cmd *cobra.Command) error {
	out := cli.TerminalSafe(cmd.OutOrStdout())
	for _, line := range r.Output {
		fmt.Fprintln(out, "console.log:", line)
	}
	for _, c := range r.Commands {
		fmt.Fprint(out, c.Type, " ", c.ID)
		for _, text := range append(c.Args, c.Document) {
			if text != nil {
				fmt.Fprintf(out, " %s", cli.UnescapeHTML(text))
			}
		}
		fmt.Fprintln(out)
	}
	switch {
	case r.Error != nil:
		return errors.New(r.Error.Message)
	case len(r.Commands) == 0:
		cli.Notef(cmd, "The script writes nothing for this message.")
	default:
		cli.Notef(cmd, "Dry run: nothing was written.")
	}
	return nil
}
