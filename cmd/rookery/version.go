package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/internal/base/release"
)

// version is what this build calls itself. "make VERSION=…" chooses another name, through the linker.
var version string

func init() { version = cmp.Or(version, release.Version()) }

func newVersionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "rookery %s %s %s/%s\n", version, runtime.Version(), runtime.GOOS, runtime.GOARCH)
			return err
		},
	}
}

func newHealthcheckCommand() *cobra.Command {
	var timeout time.Duration
	var address, database string
	var local bool
	cmd := &cobra.Command{
		Use:     "healthcheck",
		Short:   "Check whether a server is ready; exits with 0 if it is",
		Example: "  rookery healthcheck --url http://127.0.0.1:8080 --database Shop",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			path := "/info/tcp?tcp=health-check"
			if database != "" {
				path = "/databases/" + database + "/healthcheck"
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			if local {
				var err error
				if ctx, address, err = configuredServer(ctx); err != nil {
					return err
				}
			}
			if err := ask(ctx, strings.TrimRight(address, "/")+path); err != nil {
				return err
			}
			_, err := fmt.Fprintln(cmd.OutOrStdout(), "healthy")
			return err
		},
	}
	cmd.Flags().StringVar(&address, "url", "http://127.0.0.1:8080", "server URL")
	cmd.Flags().StringVar(&database, "database", "", "also check this database")
	cmd.Flags().DurationVar(&timeout, "timeout", 5*time.Second, "maximum time to wait")
	cmd.Flags().BoolVar(&local, "local", false, "find the server by the ROOKERY_… settings in the environment, and trust its certificate authority")
	cmd.MarkFlagsMutuallyExclusive("local", "url")
	cmd.MarkFlagsMutuallyExclusive("local", "database") // which needs credentials
	return cmd
}

// ask sends a GET and returns an error unless the answer is good.
func ask(ctx context.Context, address string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	resp, err := sendRequest(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, 4096))
	if resp.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s returned %s: %s", address, resp.Status, text)
	}
	return nil
}
