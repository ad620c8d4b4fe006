package admin

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/acme"
)

// serverCertCommands returns the commands for the certificates that servers present to clients.
func serverCertCommands() []*cobra.Command {
	return []*cobra.Command{
		newACMECommand(),
		cli.Requires(access.Operate, "GET /admin/certificates/server",
			&cobra.Command{
				Use: "server URL", Short: "List the certificates that a node shows to clients", Args: cobra.ExactArgs(1),
				RunE: listServerCertificates,
			}),
		cli.Requires(access.AdminCluster, "POST /admin/certificates/replace-cluster-cert", &cobra.Command{
			Use: "replace URL FILE", Short: "Replace the certificate that all nodes show to clients",
			Args: cobra.ExactArgs(2), RunE: replaceServerCertificate,
			Long: "Replace the certificate that all nodes show to clients. FILE is PFX or PEM, with the " +
				"key.\nSet ROOKERY_Security_Certificate_Password if it has a password.",
		}),
	}
}

func newACMECommand() *cobra.Command {
	var settings config.ACME
	cmd := &cobra.Command{
		Use: "acme DIR NAME...", Short: "Order or renew a public certificate, and write it to a directory", Args: cobra.MinimumNArgs(2),
		Long: `Order a certificate for the names from Let's Encrypt or another ACME authority, and write it with its key to
DIR/certificate.pem. By ordering, you agree to the authority's terms of service.

Run the same command again to resume an order, and daily to renew: it only orders when renewal is due. A server with
Security.Certificate.Path=DIR/certificate.pem reloads the file. To let the cluster do all this, use Setup.Mode=LetsEncrypt.

Without --dns-hook and --http, it prints the persistent DNS record to add, if the authority supports one.`,
		Example: `  rookery cert acme public db.example.com '*.db.example.com' --dns-hook ./dns-hook
  rookery cert acme public db.example.com --http :80`,
		RunE: func(cmd *cobra.Command, args []string) error {
			settings.Names = args[1:]
			return orderCertificateIfDue(cmd, settings, filepath.ToSlash(args[0]))
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&settings.Directory, "acme-url", config.LetsEncryptURL, "`URL` of the ACME directory")
	flags.StringVar(&settings.CAPath, "acme-ca", "", "PEM `file` with the root certificate of a private ACME server")
	flags.StringVar(&settings.Email, "email", "", "contact `address` for a new account")
	flags.StringVar(&settings.Profile, "profile", "", "certificate profile of the authority, such as shortlived")
	flags.StringVar(&settings.Hook.Path, "dns-hook", "", "`program` that sets and removes TXT records (DNS-01)")
	flags.StringVar(&settings.Hook.Arguments, "dns-hook-args", "", "arguments for that program")
	flags.DurationVar(&settings.Hook.Timeout, "dns-hook-timeout", 30*time.Second, "timeout for that program")
	flags.StringSliceVar(&settings.Resolvers, "resolver", nil,
		"IP `address` of a DNS server that must have the records; can be repeated (default: the system's)")
	flags.DurationVar(&settings.DNSTimeout, "dns-timeout", 2*time.Minute, "how long to wait for the records")
	flags.StringVar(&settings.HTTPAddress, "http", "", "`address` that answers HTTP-01 challenges, such as :80")
	return cli.UsesFiles(cmd)
}

// orderCertificateIfDue implements "cert acme". It orders a certificate unless dir already contains
// one that is not due for renewal, and writes the current one to certificate.pem in dir. The
// directory also holds the state of the ACME client between runs.
func orderCertificateIfDue(cmd *cobra.Command, settings config.ACME, dir string) (err error) {
	// Catch signals, so that an interrupt also terminates the program that --dns-hook names, if it
	// is running.
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	fsys := vfs.OS()
	// A server refuses outgoing connections to loopback addresses by default. Allow them here,
	// because the URL of the ACME server comes from the local user.
	transport, err := acme.NewTransport(egress.Policy{AllowLoopback: true}, fsys, settings.CAPath)
	if err != nil {
		return err
	}
	client, err := acme.New(acme.Options{
		ACME: settings, Transport: transport, Now: time.Now, Logger: slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil)),
	})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	lock, err := fsys.Lock(path.Join(dir, "lock"))
	if err != nil {
		return fmt.Errorf("cannot lock %s, which only one command may use at a time: %w", dir, err)
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	store := acme.Dir{FS: fsys, Path: dir}
	stopListening, err := client.Listen(ctx, store)
	if err != nil {
		return err
	}
	defer stopListening()
	state, err := client.Obtain(ctx, store)
	if err != nil {
		return err
	}
	pair, err := state.KeyPair()
	if err != nil {
		return err
	}
	file := path.Join(dir, "certificate.pem")
	if old, _ := vfs.ReadFile(fsys, file); !bytes.Equal(old, state.Certificate) { // An unreadable file is replaced.
		if err := vfs.WriteFileDurable(fsys, file, state.Certificate); err != nil {
			return err
		}
	}
	fmt.Fprintf(cmd.OutOrStdout(), "%s is valid until %s, and due for renewal on %s\n", file,
		pair.Leaf.NotAfter.Format(time.DateOnly), state.RenewAt.Format(time.DateOnly))
	return nil
}

func replaceServerCertificate(cmd *cobra.Command, args []string) error {
	data, err := os.ReadFile(args[1])
	if err != nil {
		return err
	}
	body, err := json.Marshal(map[string]any{"Certificate": data, "Password": os.Getenv("ROOKERY_Security_Certificate_Password")})
	if err == nil {
		_, err = cli.Call(cmd.Context(), http.MethodPost, certificatesURL(args[0])+"/replace-cluster-cert", string(body))
	}
	return err
}

func listServerCertificates(cmd *cobra.Command, args []string) error {
	var resp struct {
		Results []struct {
			Source, Thumbprint string
			Names              []string
			NotAfter, RenewAt  time.Time
		}
		AcmeError string
	}
	text, err := cli.Call(cmd.Context(), http.MethodGet, certificatesURL(args[0])+"/server", "")
	if err == nil {
		err = json.Unmarshal(text, &resp)
	}
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(cli.TerminalSafe(cmd.OutOrStdout()), 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "Source\tThumbprint\tExpires\tRenewal\tNames")
	for _, c := range resp.Results {
		renewal := "-"
		if !c.RenewAt.IsZero() {
			renewal = c.RenewAt.Format(time.DateOnly)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", c.Source, c.Thumbprint, c.NotAfter.Format(time.DateOnly), renewal,
			strings.Join(c.Names, ","))
	}
	if resp.AcmeError != "" {
		fmt.Fprintln(table, "\nThe last order failed:", resp.AcmeError)
	}
	return table.Flush()
}
