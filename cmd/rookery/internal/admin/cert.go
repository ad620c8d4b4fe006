package admin

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

func newCertCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "cert", Short: "Manage client and server certificates",
		Example: `  export ROOKERY_CERT=admin.pfx
  rookery cert create https://localhost:8080 shop-app.pfx --access Northwind=ReadWrite
  rookery cert add https://localhost:8080 reports.pem --access Northwind=Read
  rookery cert list https://localhost:8080
  rookery cert edit https://localhost:8080 "$THUMBPRINT" --access Northwind=Admin
  rookery cert revoke https://localhost:8080 "$THUMBPRINT"
  rookery cert server https://localhost:8080
  rookery cert authority https://localhost:8080
  rookery cert rotate-authority https://localhost:8080
  rookery cert replace https://localhost:8080 server.pfx`,
	}
	create := newCertPermissionsCommand("create URL FILE",
		"Create a certificate, and write it with its key to a .pfx or .pem file", createCertificate)
	create.Flags().Int("days", int(cert.ClientLifetime/(24*time.Hour)), "how long it is valid")
	cmd.AddCommand(
		cli.Requires(access.Operate, "POST /admin/certificates", create),
		newAuthorityCommand(),
		newRotateAuthorityCommand(),
		cli.Requires(access.Operate, "PUT /admin/certificates",
			newCertPermissionsCommand("add URL FILE", "Register an existing certificate (PEM, DER or PFX); its key is not sent", addCertificate)),
		cli.Requires(access.Operate, "POST /admin/certificates/edit",
			newCertPermissionsCommand("edit URL THUMBPRINT",
				"Change the name, the clearance or the database access of a certificate", editCertificate)),
		cli.Requires(access.Operate, "GET /admin/certificates",
			cli.WithOutput(&cobra.Command{Use: "list URL", Short: "List the certificates", Args: cobra.ExactArgs(1), RunE: listCertificates})),
		cli.Requires(access.Operate, "DELETE /admin/certificates", &cobra.Command{
			Use: "revoke URL THUMBPRINT", Short: "Delete a certificate, and end its open streams", Args: cobra.ExactArgs(2),
			RunE: func(cmd *cobra.Command, args []string) error {
				_, err := cli.Call(cmd.Context(), http.MethodDelete, certificatesURL(args[0])+"?thumbprint="+url.QueryEscape(args[1]), "")
				return err
			},
		}),
	)
	cmd.AddCommand(serverCertCommands()...)
	return cmd
}

// certificate is a client certificate as it appears in requests and responses. Thumbprint, the
// SHA-1 hash of the certificate, identifies it. The field Certificate holds it in PEM format, in a
// request that registers an existing certificate.
//
// SecurityClearance is its role on the whole server. For the clearance ValidUser, Permissions maps
// the name of a database to the level of access to it.
type certificate struct {
	Name, SecurityClearance string
	Permissions             map[string]string
	Thumbprint              string    `json:",omitempty"`
	Certificate             []byte    `json:",omitempty"`
	NotAfter                time.Time `json:",omitzero"`
}

func certificatesURL(server string) string {
	return strings.TrimRight(server, "/") + "/admin/certificates"
}

// newCertPermissionsCommand returns a command with the flags that set the name, clearance and
// database access of a certificate. It calls run with the URL of the server's certificates route,
// the command's second argument (a file or a thumbprint), and the values of the flags.
func newCertPermissionsCommand(use, short string, run func(cmd *cobra.Command, address, argument string, c certificate) error) *cobra.Command {
	var c certificate
	cmd := &cobra.Command{
		Use: use, Short: short, Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if c.Name == "" {
				c.Name = strings.TrimSuffix(filepath.Base(args[1]), filepath.Ext(args[1]))
			}
			return run(cmd, certificatesURL(args[0]), args[1], c)
		},
	}
	cmd.Flags().StringVar(&c.Name, "name", "", "name in lists and messages; a new certificate is named after its file")
	cmd.Flags().StringVar(&c.SecurityClearance, "clearance", "ValidUser", "ValidUser, Operator or ClusterAdmin")
	cmd.Flags().StringToStringVar(&c.Permissions, "access", nil,
		"`DATABASE=LEVEL` of a ValidUser, where LEVEL is Read, ReadWrite or Admin; can be repeated")
	return cmd
}

func (c certificate) send(cmd *cobra.Command, method, address string) ([]byte, error) {
	body, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	return cli.Call(cmd.Context(), method, address, string(body))
}

// createCertificate asks the server to generate a certificate, and writes it with its private key
// to fileName. The response is a ZIP archive with both client.pfx and client.pem, and the extension
// of fileName selects one of them. createCertificate creates the file first, because the server
// returns the key only once.
func createCertificate(cmd *cobra.Command, address, fileName string, c certificate) error {
	ext := strings.ToLower(filepath.Ext(fileName))
	if ext != ".pfx" && ext != ".pem" {
		return cli.Usagef("%s: the name must end with .pfx or .pem", fileName)
	}
	days, err := cmd.Flags().GetInt("days")
	if err != nil {
		return err
	}
	c.NotAfter = time.Now().UTC().AddDate(0, 0, days)
	file, err := os.OpenFile(fileName, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	archive, err := c.send(cmd, http.MethodPost, address)
	if err == nil {
		err = extractZipFile(file, archive, "client"+ext)
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return errors.Join(err, os.Remove(fileName))
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "wrote %s, valid until %s\n", fileName, c.NotAfter.Format(time.DateOnly))
	return nil
}

func extractZipFile(w io.Writer, archive []byte, name string) error {
	files, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return err
	}
	data, err := fs.ReadFile(files, name)
	if err == nil {
		_, err = w.Write(data)
	}
	return err
}

// addCertificate registers the existing certificate in fileName. It sends the certificate and its
// issuers, but not the private key that the file may also contain.
func addCertificate(cmd *cobra.Command, address, fileName string, c certificate) error {
	data, err := os.ReadFile(fileName)
	if err != nil {
		return err
	}
	leaf, issuers, err := cert.ParseChain(data, "", fileName)
	if err != nil {
		return err
	}
	c.Certificate = append(cert.PEM(leaf), cert.PEM(issuers...)...)
	_, err = c.send(cmd, http.MethodPut, address)
	return err
}

// editCertificate changes a registered certificate. Properties whose flags are not given keep their
// values.
func editCertificate(cmd *cobra.Command, address, thumbprint string, c certificate) error {
	certificates, err := getCertificates(cmd, address)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(certificates, func(old certificate) bool { return strings.EqualFold(old.Thumbprint, thumbprint) })
	if i < 0 {
		return fmt.Errorf("no certificate has the thumbprint %q: see rookery cert list", thumbprint)
	}
	if c.Thumbprint = thumbprint; !cmd.Flags().Changed("name") {
		c.Name = certificates[i].Name
	}
	if !cmd.Flags().Changed("clearance") {
		c.SecurityClearance = certificates[i].SecurityClearance
	}
	if !cmd.Flags().Changed("access") {
		c.Permissions = certificates[i].Permissions
	}
	_, err = c.send(cmd, http.MethodPost, address+"/edit")
	return err
}

func listCertificates(cmd *cobra.Command, args []string) error {
	certificates, err := getCertificates(cmd, certificatesURL(args[0]))
	if err != nil {
		return err
	}
	if !wantsCredentialTable(cmd) {
		return showCredentials(cmd, certificates)
	}
	table := tabwriter.NewWriter(cli.TerminalSafe(cmd.OutOrStdout()), 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "Thumbprint\tName\tExpires\tClearance\tAccess")
	for _, c := range certificates {
		var levels []string
		for _, database := range slices.Sorted(maps.Keys(c.Permissions)) {
			levels = append(levels, database+"="+c.Permissions[database])
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", c.Thumbprint, c.Name, c.NotAfter.Format(time.DateOnly),
			c.SecurityClearance, strings.Join(levels, ","))
	}
	return table.Flush()
}

// wantsCredentialTable reports whether certificates or API keys are listed as a table. Unlike in
// other commands, that is the default for a pipe too, because existing scripts read the table.
func wantsCredentialTable(cmd *cobra.Command) bool {
	format := cmd.Flag("output").Value.String()
	return format == "" || format == "table"
}

func showCredentials[T certificate | apiKey](cmd *cobra.Command, credentials []T) error {
	rows := make([]any, len(credentials))
	for i := range credentials {
		rows[i] = credentials[i]
	}
	return cli.Show(cmd, rows)
}

func getCertificates(cmd *cobra.Command, address string) ([]certificate, error) {
	var resp struct{ Results []certificate }
	text, err := cli.Call(cmd.Context(), http.MethodGet, address+"?metadataOnly=true", "")
	if err == nil {
		err = json.Unmarshal(text, &resp)
	}
	return resp.Results, err
}
