package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newAPIKeyCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "api-key", Short: "Create, list, change and revoke the API keys of a secured server",
		Example: `  rookery api-key create https://localhost:8080 shop --access Northwind=ReadWrite --out shop.key --cert admin.pfx
  rookery query https://localhost:8080/Northwind "from Orders limit 3" --key-file shop.key --ca ca.pem
  rookery api-key list https://localhost:8080 --cert admin.pfx
  rookery api-key edit https://localhost:8080 "$ID" --access Northwind=Read --cert admin.pfx
  rookery api-key revoke https://localhost:8080 "$ID" --cert admin.pfx`,
	}
	cmd.AddCommand(
		newAPIKeyCreateCommand(),
		cli.Requires(access.Operate, "GET /admin/api-keys",
			cli.WithOutput(&cobra.Command{
				Use: "list URL", Short: "List the API keys, and when each was last used", Args: cobra.ExactArgs(1), RunE: listAPIKeys,
			})),
		newAPIKeyEditCommand(),
		cli.Requires(access.Operate, "DELETE /admin/api-keys",
			&cobra.Command{
				Use: "revoke URL ID", Short: "Delete an API key, and end its tokens and open streams",
				Args: cobra.ExactArgs(2), RunE: revokeAPIKey,
			}),
		cli.Requires(access.Anyone, "POST /login", &cobra.Command{
			Use: "token URL", Short: "Print a bearer token that is valid for 30 minutes", Args: cobra.ExactArgs(1), RunE: printBearerToken,
			Example: `  export ROOKERY_API_KEY=$(cat shop.key) ROOKERY_CA=ca.pem
  echo "Authorization: Bearer $(rookery api-key token https://localhost:8080)" | curl -H @- --cacert ca.pem https://localhost:8080/databases`,
		}),
	)
	return cmd
}

// apiKey is an API key as it appears in requests and responses. ID identifies the key, and is not
// secret. Key is the complete secret text, returned only when the key is created.
//
// Account names the user or program that the key belongs to, and Name distinguishes the keys of one
// account. SecurityClearance, or clearance for short, is the key's role on the whole server:
// ValidUser, Operator or ClusterAdmin. For a ValidUser, Permissions maps the name of a database to
// the level of access to it.
type apiKey struct {
	ID                 string `json:"Id,omitempty"`
	Key, Account, Name string `json:",omitempty"`
	SecurityClearance  string
	Permissions        map[string]string
	NotAfter, LastUsed time.Time `json:",omitzero"`
}

func (k *apiKey) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&k.Name, "name", "", "name that distinguishes the key from the other keys of its account")
	addGrantFlags(cmd, &k.SecurityClearance, &k.Permissions)
}

func addGrantFlags(cmd *cobra.Command, clearance *string, permissions *map[string]string) {
	cmd.Flags().StringVar(clearance, "clearance", "ValidUser", "ValidUser, Operator or ClusterAdmin")
	cmd.Flags().StringToStringVar(permissions, "access", nil,
		"`DATABASE=LEVEL` of a ValidUser, where LEVEL is Read, ReadWrite or Admin; can be repeated")
}

func (k *apiKey) post(cmd *cobra.Command, address string) ([]byte, error) {
	body, err := json.Marshal(k)
	if err != nil {
		return nil, err
	}
	return cli.Call(cmd.Context(), http.MethodPost, address, string(body))
}

func apiKeysURL(server string) string { return strings.TrimRight(server, "/") + "/admin/api-keys" }

func newAPIKeyCreateCommand() *cobra.Command {
	var (
		key     apiKey
		days    uint16
		outFile string
	)
	cmd := &cobra.Command{
		Use: "create URL ACCOUNT", Short: "Create an API key, and print it this one time", Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if key.Account = args[1]; days > 0 {
				key.NotAfter = time.Now().UTC().AddDate(0, 0, int(days))
			}
			if outFile == "" {
				return createAPIKey(cmd, args[0], key, cmd.OutOrStdout())
			}
			// Create the file first, because the server returns the key only once.
			file, err := os.OpenFile(outFile, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if err != nil {
				return err
			}
			if err := errors.Join(createAPIKey(cmd, args[0], key, file), file.Close()); err != nil {
				return errors.Join(err, os.Remove(outFile))
			}
			return nil
		},
	}
	key.addFlags(cmd)
	cmd.Flags().Uint16Var(&days, "days", 0, "`number` of days until it expires (default: never)")
	cmd.Flags().StringVar(&outFile, "out", "", "write the key to this new `file`, which only you can read")
	return cli.Requires(access.Operate, "POST /admin/api-keys", cmd)
}

func createAPIKey(cmd *cobra.Command, server string, k apiKey, w io.Writer) error {
	text, err := k.post(cmd, apiKeysURL(server))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &k); err != nil {
		return err
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "created API key %s for %s; the server cannot show it again\n", k.ID, k.Account)
	_, err = fmt.Fprintln(w, k.Key)
	return err
}

// newAPIKeyEditCommand returns "api-key edit". Properties whose flags are not given keep their
// values. The route replaces the clearance and the permissions, so the command sends the old ones
// back; the server itself keeps the old name if the new one is empty.
func newAPIKeyEditCommand() *cobra.Command {
	var key apiKey
	cmd := &cobra.Command{
		Use: "edit URL ID", Short: "Change the name, the clearance or the database access of an API key", Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkKeyID(args[1]); err != nil {
				return err
			}
			keys, err := getAPIKeys(cmd, args[0])
			if err != nil {
				return err
			}
			i := slices.IndexFunc(keys, func(old apiKey) bool { return strings.EqualFold(old.ID, args[1]) })
			if i < 0 {
				return fmt.Errorf("no API key has the ID %s: see rookery api-key list", args[1])
			}
			if key.ID = keys[i].ID; !cmd.Flags().Changed("clearance") {
				key.SecurityClearance = keys[i].SecurityClearance
			}
			if !cmd.Flags().Changed("access") {
				key.Permissions = keys[i].Permissions
			}
			_, err = key.post(cmd, apiKeysURL(args[0])+"/edit")
			return err
		},
	}
	key.addFlags(cmd)
	return cli.Requires(access.Operate, "POST /admin/api-keys/edit", cmd)
}

func revokeAPIKey(cmd *cobra.Command, args []string) error {
	if err := checkKeyID(args[1]); err != nil {
		return err
	}
	_, err := cli.Call(cmd.Context(), http.MethodDelete, apiKeysURL(args[0])+"?id="+args[1], "")
	return err
}

// checkKeyID returns a usage error unless id is the ID of an API key. The check keeps a complete
// key, passed by mistake, out of URLs and messages.
func checkKeyID(id string) error {
	if !regexp.MustCompile(`^[[:xdigit:]]{32}$`).MatchString(id) {
		return cli.Usagef("the ID of an API key must be the 32 hexadecimal digits after rk1-: see rookery api-key list")
	}
	return nil
}

func listAPIKeys(cmd *cobra.Command, args []string) error {
	keys, err := getAPIKeys(cmd, args[0])
	if err != nil {
		return err
	}
	if !wantsCredentialTable(cmd) {
		return showCredentials(cmd, keys)
	}
	formatOrNever := func(t time.Time) string {
		if t.IsZero() {
			return "never"
		}
		return t.Format(time.RFC3339)
	}
	table := tabwriter.NewWriter(cli.TerminalSafe(cmd.OutOrStdout()), 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ID\tAccount\tName\tExpires\tLast used\tClearance\tAccess")
	for _, k := range keys {
		var levels []string
		for _, database := range slices.Sorted(maps.Keys(k.Permissions)) {
			levels = append(levels, database+"="+k.Permissions[database])
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", k.ID, k.Account, k.Name, formatOrNever(k.NotAfter),
			formatOrNever(k.LastUsed), k.SecurityClearance, strings.Join(levels, ","))
	}
	return table.Flush()
}

func getAPIKeys(cmd *cobra.Command, server string) ([]apiKey, error) {
	var resp struct{ Results []apiKey }
	text, err := cli.Call(cmd.Context(), http.MethodGet, apiKeysURL(server), "")
	if err == nil {
		err = json.Unmarshal(text, &resp)
	}
	return resp.Results, err
}

func printBearerToken(cmd *cobra.Command, args []string) error {
	transport, ok := cli.HTTPClient(cmd.Context()).Transport.(*client.KeyTransport)
	if !ok {
		return cli.Usagef("a token needs an API key: use --key-file, or set ROOKERY_API_KEY and leave out --cert")
	}
	token, err := transport.Token(cmd.Context(), args[0])
	if err != nil {
		return cli.ExplainConnectionError(args[0], err)
	}
	_, err = fmt.Fprintln(cmd.OutOrStdout(), token)
	return err
}
