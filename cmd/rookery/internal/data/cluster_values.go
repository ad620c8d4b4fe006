package data

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newCompareExchangeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "compare-exchange", Short: "Read and change cluster-wide compare-exchange values", SuggestFor: []string{"cmpxchg"},
		Example: `  rookery compare-exchange put http://127.0.0.1:8080/Northwind emails/ada@example.com users/1
  rookery compare-exchange list http://127.0.0.1:8080/Northwind --prefix emails/
  rookery compare-exchange get http://127.0.0.1:8080/Northwind emails/ada@example.com
  rookery compare-exchange delete http://127.0.0.1:8080/Northwind emails/ada@example.com`,
	}
	var prefix string
	list := cli.DatabaseCommand("list URL/DATABASE", "List values with their keys and indexes", cobra.ExactArgs(1),
		func(cmd *cobra.Command, db cli.Remote, _ []string) error {
			var resp struct{ Results []json.RawMessage }
			if err := db.Get(cmd.Context(), "/cmpxchg", cli.Params("startsWith", prefix, "pageSize", cli.PageSize(cmd)), &resp); err != nil {
				return err
			}
			return cli.ShowResults(cmd,
				cli.ApplyLimit(cmd, resp.Results, "No values. Create one with rookery compare-exchange put."),
				(*compareExchangeValue).row, cli.FullTable)
		})
	list.Flags().StringVar(&prefix, "prefix", "", "only keys with this prefix")
	put := cli.DatabaseCommand("put URL/DATABASE KEY VALUE", "Create a value, or replace one if its index still matches",
		cli.NonEmptyArgs(3, 3), putCompareExchange)
	put.Flags().Uint64("index", 0, "replace the value that has this `index` (default: the key must be new)")
	remove := cli.DatabaseCommand("delete URL/DATABASE KEY", "Delete a value", cli.NonEmptyArgs(2, 2), deleteCompareExchange)
	remove.Flags().Uint64("index", 0, "fail unless the value has this `index` (default: its current one)")
	cmd.AddCommand(
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/cmpxchg", cli.WithLimit(list)),
		cli.Requires(access.WriteDatabase, "PUT /databases/{db}/cmpxchg",
			cli.WithLongHelp(put, "VALUE is JSON or a plain string. Exits with 1 if the index does not match.")),
		cli.Requires(access.WriteDatabase, "DELETE /databases/{db}/cmpxchg", remove),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/cmpxchg",
			cli.WithOutput(cli.DatabaseCommand("get URL/DATABASE KEY", "Show a value with its index", cli.NonEmptyArgs(2, 2),
				func(cmd *cobra.Command, db cli.Remote, args []string) error {
					v, err := getCompareExchange(cmd, db, args[0])
					if err != nil {
						return err
					}
					return cli.ShowObject(cmd, v.row())
				}))),
	)
	return cmd
}

// compareExchangeValue is a compare-exchange value as the API returns it. It also decodes the
// response to a put or a delete.
type compareExchangeValue struct {
	Key string
	// Index is the version of the value. A put or a delete succeeds only if it names the current
	// index.
	Index uint64
	Value struct {
		Object   json.RawMessage
		Metadata json.RawMessage `json:"@metadata,omitempty"`
	}
	// Successful is set in the response to a put or a delete whose index matched.
	Successful bool
}

// row returns the columns that the commands show for v.
func (v *compareExchangeValue) row() any {
	return struct{ Key, Index, Value any }{v.Key, v.Index, v.Value.Object}
}

func getCompareExchange(cmd *cobra.Command, db cli.Remote, key string) (*compareExchangeValue, error) {
	var resp struct{ Results []*compareExchangeValue }
	if err := db.Get(cmd.Context(), "/cmpxchg", cli.Params("key", key), &resp); err != nil {
		return nil, err
	}
	if len(resp.Results) == 0 {
		return nil, fmt.Errorf("compare-exchange value %q does not exist", key)
	}
	return resp.Results[0], nil
}

// putCompareExchange runs "compare-exchange put". args holds KEY and VALUE. A VALUE that is not
// valid JSON is stored as a string.
func putCompareExchange(cmd *cobra.Command, db cli.Remote, args []string) (err error) {
	v := new(compareExchangeValue)
	index, _ := cmd.Flags().GetUint64("index")
	if index != 0 { // Load the current value to preserve its metadata, including its expiration time.
		if v, err = getCompareExchange(cmd, db, args[0]); err != nil {
			return err
		}
	}
	if v.Value.Object = json.RawMessage(args[1]); !json.Valid(v.Value.Object) {
		v.Value.Object, _ = json.Marshal(args[1]) // Marshaling a string cannot fail.
	}
	var resp compareExchangeValue
	if err := db.SendJSON(cmd.Context(), http.MethodPut, "/cmpxchg",
		cli.Params("key", args[0], "index", fmt.Sprint(index)), v.Value, &resp); err != nil {
		return err
	}
	if !resp.Successful {
		return fmt.Errorf("nothing was changed: %q has the index %d. To replace its value, use --index %[2]d", args[0], resp.Index)
	}
	return cli.PrintIfOK(cmd, nil, "Value %q saved with index %d.", args[0], resp.Index)
}

func deleteCompareExchange(cmd *cobra.Command, db cli.Remote, args []string) error {
	v, err := getCompareExchange(cmd, db, args[0])
	if err != nil {
		return err
	}
	if cmd.Flags().Changed("index") {
		v.Index, _ = cmd.Flags().GetUint64("index")
	}
	var resp compareExchangeValue
	if err := db.SendJSON(cmd.Context(), http.MethodDelete, "/cmpxchg",
		cli.Params("key", args[0], "index", fmt.Sprint(v.Index)), nil, &resp); err != nil {
		return err
	}
	if !resp.Successful {
		return fmt.Errorf("nothing was deleted: %q does not have the index %d", args[0], v.Index)
	}
	return cli.PrintIfOK(cmd, nil, "Value %q deleted.", args[0])
}

func newIdentityCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "identity", Short: "List and set the cluster-wide counters for document IDs", SuggestFor: []string{"identities"},
		Example: `  rookery identity set http://127.0.0.1:8080/Northwind invoices 1000
  rookery identity next http://127.0.0.1:8080/Northwind invoices
  rookery identity list http://127.0.0.1:8080/Northwind`,
	}
	set := cli.DatabaseCommand("set URL/DATABASE NAME VALUE", "Set the latest value of an identity", cli.NonEmptyArgs(3, 3), setIdentity)
	set.Flags().Bool("force", false, "also set a lower value, so that numbers are issued again")
	cmd.AddCommand(
		cli.Requires(access.WriteDatabase, "POST /databases/{db}/identity/seed", set),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/debug/identities",
			cli.WithOutput(cli.DatabaseCommand("list URL/DATABASE", "List the identities with their latest values",
				cobra.ExactArgs(1), listIdentities))),
		cli.Requires(access.WriteDatabase, "POST /databases/{db}/identity/next",
			cli.DatabaseCommand("next URL/DATABASE NAME", "Take the next value of an identity, and print it", cli.NonEmptyArgs(2, 2),
				func(cmd *cobra.Command, db cli.Remote, args []string) error {
					var resp struct{ NewIdentityValue int64 }
					err := db.SendJSON(cmd.Context(), http.MethodPost, "/identity/next", cli.Params("name", args[0]), nil, &resp)
					return cli.PrintIfOK(cmd, err, "%d", resp.NewIdentityValue)
				})),
	)
	return cmd
}

func listIdentities(cmd *cobra.Command, db cli.Remote, _ []string) error {
	var latest map[string]int64
	if err := db.Get(cmd.Context(), "/debug/identities", nil, &latest); err != nil {
		return err
	}
	type row struct{ Name, LatestValue any }
	var rows []row
	for _, name := range slices.Sorted(maps.Keys(latest)) {
		rows = append(rows, row{name, latest[name]})
	}
	return cli.ShowList(cmd, cli.NoteIfEmpty(cmd, rows, "No identities. Saving a document with an ID such as invoices| creates one."))
}

func setIdentity(cmd *cobra.Command, db cli.Remote, args []string) error {
	value, err := strconv.ParseUint(args[1], 10, 63)
	if err != nil {
		return cli.Usagef("%q is not an integer of 0 or more", args[1])
	}
	var resp struct{ NewSeedValue uint64 }
	params := cli.Params("name", args[0], "value", fmt.Sprint(value), "force", cmd.Flag("force").Value.String())
	if err := db.SendJSON(cmd.Context(), http.MethodPost, "/identity/seed", params, nil, &resp); err != nil {
		return err
	}
	if resp.NewSeedValue != value {
		return fmt.Errorf("nothing was changed: identity %q is already at %d. To lower it, add --force", args[0], resp.NewSeedValue)
	}
	return cli.PrintIfOK(cmd, nil, "Identity %q set to %d.", args[0], value)
}
