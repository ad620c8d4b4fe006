package admin

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newSecretCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "secret", Short: "Set, list and delete the secrets of a secured cluster",
		Long: "Manage the cluster's encrypted store for cloud credentials, connection strings and passphrases. You cannot read a value back.",
		Example: `  rookery secret set https://localhost:8080 backup/s3 --file credentials.json
  printenv ORDERS_PASSWORD | rookery secret set https://localhost:8080 etl/orders
  rookery secret list https://localhost:8080
  rookery secret delete https://localhost:8080 etl/orders`,
	}
	var file string
	set := &cobra.Command{
		Use: "set URL NAME", Short: "Create or replace a secret",
		Long: "Create or replace a secret. Its value is standard input without the last line break, or the exact content of --file.",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 2 {
				return errors.New("other users can read the arguments of a process: pipe the value to standard input, or use --file")
			}
			return cobra.ExactArgs(2)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			value, err := cli.ReadSecret(cmd.InOrStdin(), file)
			if err == nil {
				_, err = cli.Call(cmd.Context(), http.MethodPut, secretURL(args[0], args[1]), value)
			}
			return err
		},
	}
	set.Flags().StringVar(&file, "file", "", "read the value from this `file`")
	// Do not send the secret without TLS. The server would reject it too, but only after it has
	// crossed the network in the clear.
	set.PreRunE = func(_ *cobra.Command, args []string) error {
		if !strings.HasPrefix(strings.ToLower(args[0]), "https://") {
			return errcode.SecretWithoutTLS.Errorf("%s has no TLS", args[0])
		}
		return nil
	}
	cmd.AddCommand(
		cli.Requires(access.AdminCluster, "PUT /admin/secret-store", set),
		cli.Requires(access.AdminCluster, "GET /admin/secret-store",
			cli.WithOutput(&cobra.Command{
				Use: "list URL", Short: "List the secrets without their values", Args: cobra.ExactArgs(1), RunE: listSecrets,
			})),
		cli.Requires(access.AdminCluster, "DELETE /admin/secret-store", &cobra.Command{
			Use: "delete URL NAME", Short: "Delete a secret", Args: cobra.ExactArgs(2),
			RunE: func(cmd *cobra.Command, args []string) error {
				_, err := cli.Call(cmd.Context(), http.MethodDelete, secretURL(args[0], args[1]), "")
				return err
			},
		}),
	)
	return cmd
}

func secretStoreURL(server string) string {
	return strings.TrimRight(server, "/") + "/admin/secret-store"
}

func secretURL(server, name string) string {
	return secretStoreURL(server) + "?name=" + url.QueryEscape(name)
}

func listSecrets(cmd *cobra.Command, args []string) error {
	var resp struct{ Results []json.RawMessage }
	if err := cli.GetJSON(cmd.Context(), secretStoreURL(args[0]), &resp); err != nil {
		return err
	}
	rows := make([]any, len(resp.Results))
	for i, r := range resp.Results {
		rows[i] = r
	}
	return cli.Show(cmd, rows)
}
