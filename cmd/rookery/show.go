package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
)

// showAll is showWhole for rows of one type.
func showAll[T any](cmd *cobra.Command, list []T) error {
	rows := make([]any, len(list))
	for i, r := range list {
		rows[i] = r
	}
	return showWhole(cmd, rows)
}

// showObject prints one object: as JSON, or in a table with a row for each property.
func showObject(cmd *cobra.Command, object any) error {
	text, err := json.Marshal(object)
	if err != nil {
		return err
	}
	switch form, err := outputForm(cmd.Flag("output").Value.String(), isTerminal(cmd.OutOrStdout())); {
	case err != nil:
		return err
	case form == "json":
		return printJSON(cmd, text)
	case form == "ndjson":
		return printRows(cmd.OutOrStdout(), form, []json.RawMessage{withPlainSigns(text)})
	}
	rows, err := propertiesOf("", withPlainSigns(text))
	if err != nil {
		return err
	}
	return showAll(cmd, rows)
}

type property struct{ Property, Value string }

// propertiesOf returns the properties of an object, and those of objects in it with their paths.
func propertiesOf(path string, object json.RawMessage) ([]property, error) {
	r, err := takeRow(object)
	if err != nil {
		return nil, err
	}
	var all []property
	for _, name := range r.names {
		value := r.cells[name]
		var objects []json.RawMessage
		isList := bytes.HasPrefix(value, []byte("[{")) && json.Unmarshal(value, &objects) == nil && !slices.ContainsFunc(objects, func(o json.RawMessage) bool { return o[0] != '{' })
		if !isList && value[0] != '{' {
			all = append(all, property{path + name, cell(value)})
			continue
		}
		if !isList {
			objects = []json.RawMessage{value}
		}
		for i, object := range objects {
			below := path + name + "."
			if isList {
				below = fmt.Sprintf("%s%s[%d].", path, name, i)
			}
			inner, err := propertiesOf(below, object)
			if err != nil {
				return nil, err
			}
			all = append(all, inner...)
		}
	}
	return all, nil
}

// printJSON prints a value with indentation, and with its numbers and the order of its properties as they are.
func printJSON(cmd *cobra.Command, text []byte) error {
	var b bytes.Buffer
	if err := json.Indent(&b, withPlainSigns(text), "", "  "); err != nil {
		return err
	}
	_, err := fmt.Fprintln(forTerminal(cmd.OutOrStdout()), b.String())
	return err
}

// withLimit gives a command the flag that says how many rows it lists.
func withLimit(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Uint32("limit", listedByDefault, "maximum number of results")
	return withOutput(cmd)
}

// listedByDefault is about what fits into a terminal's history.
const listedByDefault = 100

// pageSize returns the parameter for --limit: one more, which shows whether there are others.
func pageSize(cmd *cobra.Command) string {
	limit, _ := cmd.Flags().GetUint32("limit")
	return fmt.Sprint(min(int64(limit)+1, 1<<31-1))
}

// limited cuts a list to --limit, and says so. It also says when the list is empty.
func limited[T any](cmd *cobra.Command, list []T, none string) []T {
	limit, _ := cmd.Flags().GetUint32("limit")
	if int64(len(list)) <= int64(limit) {
		return noteIfEmpty(cmd, list, none)
	}
	note(cmd, "Showing the first %d. Raise --limit to see more.", limit)
	return list[:limit]
}

func noteIfEmpty[T any](cmd *cobra.Command, list []T, none string) []T {
	if len(list) == 0 {
		note(cmd, "%s", none)
	}
	return list
}
