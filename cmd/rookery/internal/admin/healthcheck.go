package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/setup"
)

// newHealthcheckCommand returns "healthcheck". It checks a database with the database's own route,
// and a server with /info/tcp or, for --local, /build/version. Those two are ordinary routes, so a
// query parameter marks the request as a health check. Such a request fails if the node is
// excluded, that is, if the other nodes of its cluster refuse its connections.
//
// A path in the URL is either a database or the prefix under which a proxy serves the server. It is
// taken as a prefix if it has several segments, or if the API responds under it.
func newHealthcheckCommand() *cobra.Command {
	var timeout time.Duration
	var server, database string
	var local bool
	cmd := &cobra.Command{
		Use:   "healthcheck [URL[/DATABASE]]",
		Short: "Check whether a server is ready; exits with 0 if it is",
		Example: `  rookery healthcheck http://127.0.0.1:8080
  rookery healthcheck http://127.0.0.1:8080/Northwind --timeout 2s`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 && (cmd.Flags().Changed("url") || database != "" || local) {
				return cli.Usagef("specify the server and the database either as an argument or with flags, not both")
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			if local {
				var err error
				if ctx, server, err = configuredServer(ctx); err != nil {
					return err
				}
			}
			cmd.SetContext(ctx)
			address, err := cli.ParseAddress(append(args, server)[0], cli.DefaultScheme(cmd))
			if err != nil {
				return err
			}
			if address.Path != "" && (address.Database == "" || cli.ServesAPI(cmd, address.Server+"/"+address.Path)) {
				address = cli.Address{Server: address.Server + "/" + address.Path}
			}
			switch address.Database = cmp.Or(database, address.Database); {
			case local: // Of the three routes, only this one needs no credentials on a secured server.
				err = address.Remote().SendJSON(ctx, http.MethodGet, "/build/version", url.Values{"health": {"check"}}, nil, nil)
			case address.Database == "":
				err = address.Remote().SendJSON(ctx, http.MethodGet, "/info/tcp", url.Values{"tcp": {"health-check"}}, nil, nil)
			default:
				err = address.Remote().SendJSON(ctx, http.MethodGet, "/healthcheck", nil, nil, nil)
			}
			if errors.Is(err, context.DeadlineExceeded) {
				return fmt.Errorf("%s did not respond within %v", address.Server, timeout)
			}
			return cli.PrintIfOK(cmd, err, "healthy")
		},
	}
	cmd.Flags().StringVar(&server, "url", cli.ExampleURL, "server URL, if there is no argument")
	cmd.Flags().StringVar(&database, "database", "", "database to check; cannot be combined with a URL argument")
	cmd.Flags().DurationVar(&timeout, "timeout", 5*time.Second, "maximum time to wait")
	cmd.Flags().BoolVar(&local, "local", false,
		"read the server's address from the ROOKERY_* environment variables, and trust its certificate authority")
	cmd.MarkFlagsMutuallyExclusive("local", "url")
	cmd.MarkFlagsMutuallyExclusive("local", "database") // Checking a database needs credentials.
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/healthcheck", cmd)
}

// configuredServer returns the URL of the server that the settings in the environment describe, and
// a context that trusts the server's CA. It implements --local, which is meant for the health check
// of a container: that check has only the environment to go by.
func configuredServer(ctx context.Context) (context.Context, string, error) {
	findSaved := func(dataDir string) string { return setup.SettingsFile(vfs.OS(), dataDir) }
	cfg, _, err := config.ParseWithSetup(nil, os.Environ(), os.ReadFile, findSaved)
	if err != nil {
		return nil, "", err
	}
	endpoint := cfg.ServerURLs[0]
	if addr, err := netip.ParseAddr(endpoint.Host); err == nil && addr.IsUnspecified() {
		endpoint.Host = "127.0.0.1" // A server that listens on 0.0.0.0 or [::] accepts IPv4 connections.
	}
	if endpoint.IsTLS() {
		ctx, err = cli.Credentials{CAFile: filepath.Join(cfg.DataDir, security.DirName, security.AuthoritiesFile)}.Attach(ctx)
	}
	return ctx, endpoint.String(), err
}
