package admin

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newAnalyzerCommand() *cobra.Command {
	cmd := codeKind("Analyzer").command("Manage the analyzers for full-text search",
		"FILE contains a recipe: a tokenizer and filters, as JSON. See docs/reference/index-definitions.md.")
	cmd.Example = `  echo '{"Tokenizer": "Standard", "Filters": ["LowerCase", "AsciiFolding"]}' | rookery database analyzer put http://127.0.0.1:8080/Northwind Folded -
  rookery database analyzer list http://127.0.0.1:8080/Northwind
  rookery database analyzer delete http://127.0.0.1:8080/Northwind Folded`
	return cmd
}

func newSorterCommand() *cobra.Command {
	cmd := codeKind("Sorter").command("Manage the sorters for custom sort orders",
		"FILE contains a JavaScript function that returns a sort key. See docs/reference/index-definitions.md.")
	cmd.Example = `  echo "size => ['s', 'm', 'l'].indexOf(size)" | rookery database sorter put http://127.0.0.1:8080/Northwind Sizes -
  rookery database sorter list http://127.0.0.1:8080/Northwind
  rookery database sorter delete http://127.0.0.1:8080/Northwind Sizes`
	return cmd
}

// codeKind is "Analyzer" or "Sorter": a kind of named code that belongs to one database or is
// shared by all databases.
type codeKind string

type namedCode struct{ Name, Code string }

func (k codeKind) noun() string { return strings.ToLower(string(k)) }

// command returns the command "analyzer" or "sorter" with its subcommands. fileHelp describes the
// file that the subcommand "put" reads.
func (k codeKind) command(short, fileHelp string) *cobra.Command {
	cmd := cli.WithLongHelp(&cobra.Command{Use: k.noun(), Short: short},
		"Without DATABASE, the commands manage the server-wide ones, which all databases share.")
	list := cli.ServerCommand("list URL[/DATABASE]", "List the "+k.noun()+"s with their code", cobra.ExactArgs(1),
		func(cmd *cobra.Command, target cli.Remote, _ []string) error {
			entries, err := k.list(cmd, target)
			if err != nil {
				return err
			}
			return cli.ShowList(cmd, cli.NoteIfEmpty(cmd, entries, "No "+k.noun()+"s. Create one with rookery database "+k.noun()+" put."))
		})
	put := cli.ServerCommand("put URL[/DATABASE] NAME FILE", "Create or replace the "+k.noun()+" NAME", cli.NonEmptyArgs(3, 3), k.put)
	remove := cli.ServerCommand("delete URL[/DATABASE] NAME", "Delete the "+k.noun()+" NAME", cli.NonEmptyArgs(2, 2), k.delete)
	route := k.noun() + "s"
	cmd.AddCommand(
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/"+route, cli.WithOutput(list)),
		cli.Requires(access.AdminDatabase, "PUT /databases/{db}/admin/"+route,
			cli.WithLongHelp(put, fileHelp+` Use "-" for standard input.`)),
		cli.Requires(access.AdminDatabase, "DELETE /databases/{db}/admin/"+route, remove),
	)
	return cmd
}

// list returns the analyzers or sorters of target. For a database, the list includes those shared
// by all databases.
func (k codeKind) list(cmd *cobra.Command, target cli.Remote) ([]namedCode, error) {
	var resp map[string][]namedCode
	err := target.Get(cmd.Context(), target.ScopedPath("/"+k.noun()+"s"), nil, &resp)
	return resp[string(k)+"s"], err
}

func (k codeKind) put(cmd *cobra.Command, target cli.Remote, args []string) error {
	code, err := cli.ReadFileOrStdin(cmd.InOrStdin(), args[1])
	if err != nil {
		return err
	}
	body := map[string][]namedCode{string(k) + "s": {{args[0], strings.TrimSpace(string(code))}}}
	return cli.PrintIfOK(cmd, target.SendJSON(cmd.Context(), http.MethodPut, "/admin/"+k.noun()+"s", nil, body, nil),
		"%s %q saved.", k, args[0])
}

// delete deletes the analyzer or sorter named args[0]. If the name is still listed afterwards, the
// database now uses a shared one of the same name, and delete says so.
func (k codeKind) delete(cmd *cobra.Command, target cli.Remote, args []string) error {
	hasName := func(c namedCode) bool { return strings.EqualFold(c.Name, args[0]) }
	entries, err := k.list(cmd, target)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(entries, hasName) {
		return fmt.Errorf("%s %q does not exist", k.noun(), args[0])
	}
	if err := target.SendJSON(cmd.Context(), http.MethodDelete, "/admin/"+k.noun()+"s", cli.Params("name", args[0]), nil, nil); err != nil {
		return err
	}
	if entries, err = k.list(cmd, target); slices.ContainsFunc(entries, hasName) {
		return cli.PrintIfOK(cmd, nil,
			"Database %q now uses the %s %q that all databases share. To delete that one, leave DATABASE out of the URL.",
			target.Name, k.noun(), args[0])
	}
	return cli.PrintIfOK(cmd, err, "%s %q deleted.", k, args[0])
}
