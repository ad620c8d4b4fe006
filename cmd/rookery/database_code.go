package main

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

func newAnalyzerCommand() *cobra.Command {
	cmd := codeKind("Analyzer").command("Manage the analyzers for full-text search", "FILE contains a recipe: a tokenizer and filters, as JSON. See docs/definitions.md.")
	cmd.Example = `  echo '{"Tokenizer": "Standard", "Filters": ["LowerCase", "AsciiFolding"]}' | rookery database analyzer put http://127.0.0.1:8080/Northwind Folded -
  rookery database analyzer list http://127.0.0.1:8080/Northwind
  rookery database analyzer delete http://127.0.0.1:8080/Northwind Folded`
	return cmd
}

func newSorterCommand() *cobra.Command {
	cmd := codeKind("Sorter").command("Manage the sorters for custom sort orders", "FILE contains a JavaScript function that returns a sort key. See docs/definitions.md.")
	cmd.Example = `  echo "size => ['s', 'm', 'l'].indexOf(size)" | rookery database sorter put http://127.0.0.1:8080/Northwind Sizes -
  rookery database sorter list http://127.0.0.1:8080/Northwind
  rookery database sorter delete http://127.0.0.1:8080/Northwind Sizes`
	return cmd
}

// codeKind is Analyzer or Sorter: named code of a database, or of all databases.
type codeKind string

type namedCode struct{ Name, Code string }

func (k codeKind) word() string { return strings.ToLower(string(k)) }

func (k codeKind) command(short, file string) *cobra.Command {
	cmd := explained(&cobra.Command{Use: k.word(), Short: short}, "Without DATABASE, the commands are about those that all databases share.")
	cmd.AddCommand(
		withOutput(onServer("list URL[/DATABASE]", "List the "+k.word()+"s with their code", cobra.ExactArgs(1), func(cmd *cobra.Command, at remoteDatabase, _ []string) error {
			all, err := k.list(cmd, at)
			if err != nil {
				return err
			}
			return showAll(cmd, noteIfEmpty(cmd, all, "No "+k.word()+"s. Create one with rookery database "+k.word()+" put."))
		})),
		explained(onServer("put URL[/DATABASE] NAME FILE", "Create or replace the "+k.word()+" NAME", named(3, 3), k.put), file+` Use "-" for standard input.`),
		onServer("delete URL[/DATABASE] NAME", "Delete the "+k.word()+" NAME", named(2, 2), k.delete),
	)
	return cmd
}

func (k codeKind) list(cmd *cobra.Command, at remoteDatabase) ([]namedCode, error) {
	var got map[string][]namedCode
	err := at.get(cmd.Context(), at.adminOfServer("/"+k.word()+"s"), nil, &got)
	return got[string(k)+"s"], err
}

func (k codeKind) put(cmd *cobra.Command, at remoteDatabase, args []string) error {
	code, err := readFileOr(cmd.InOrStdin(), args[1])
	if err != nil {
		return err
	}
	body := map[string][]namedCode{string(k) + "s": {{args[0], strings.TrimSpace(string(code))}}}
	return said(cmd, at.exchange(cmd.Context(), http.MethodPut, "/admin/"+k.word()+"s", nil, body, nil), "%s %q saved.", k, args[0])
}

func (k codeKind) delete(cmd *cobra.Command, at remoteDatabase, args []string) error {
	isIt := func(c namedCode) bool { return strings.EqualFold(c.Name, args[0]) }
	all, err := k.list(cmd, at)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(all, isIt) {
		return fmt.Errorf("%s %q does not exist", k.word(), args[0])
	}
	if err := at.exchange(cmd.Context(), http.MethodDelete, "/admin/"+k.word()+"s", given("name", args[0]), nil, nil); err != nil {
		return err
	}
	if all, err = k.list(cmd, at); slices.ContainsFunc(all, isIt) {
		return said(cmd, nil, "Database %q now uses the %s %q that all databases share. To delete that one, leave DATABASE out of the URL.", at.name, k.word(), args[0])
	}
	return said(cmd, err, "%s %q deleted.", k, args[0])
}
