package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"
)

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
				return usagef("name the server and the database once: as an argument, or with flags")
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
			a, err := parseAddress(append(args, server)[0], usualScheme(cmd))
			if err != nil {
				return err
			}
			if a.path != "" && (a.database == "" || servedAt(cmd, a.server+"/"+a.path)) {
				a = address{server: a.server + "/" + a.path}
			}
			switch a.database = cmp.Or(database, a.database); {
			case local: // the other routes need credentials on a secured server
				err = a.remote().exchange(ctx, http.MethodGet, "/build/version", url.Values{"health": {"check"}}, nil, nil)
			case a.database == "":
				err = a.remote().exchange(ctx, http.MethodGet, "/info/tcp", url.Values{"tcp": {"health-check"}}, nil, nil)
			default:
				err = a.remote().exchange(ctx, http.MethodGet, "/healthcheck", nil, nil, nil)
			}
			if errors.Is(err, context.DeadlineExceeded) {
				return fmt.Errorf("%s did not respond within %v", a.server, timeout)
			}
			return said(cmd, err, "healthy")
		},
	}
	cmd.Flags().StringVar(&server, "url", exampleURL, "server URL, if there is no argument")
	cmd.Flags().StringVar(&database, "database", "", "also check this database, if there is no argument")
	cmd.Flags().DurationVar(&timeout, "timeout", 5*time.Second, "maximum time to wait")
	cmd.Flags().BoolVar(&local, "local", false, "find the server by the ROOKERY_… settings in the environment, and trust its certificate authority")
	cmd.MarkFlagsMutuallyExclusive("local", "url")
	cmd.MarkFlagsMutuallyExclusive("local", "database") // which needs credentials
	return cmd
}
