package main

import (
	"cmp"
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/release"
)

// version overrides the version of this build. "make VERSION=…" sets it with -X main.version.
var version string

// buildVersion returns the version that the program reports.
func buildVersion() string { return cmp.Or(version, release.Version()) }

func newVersionCommand() *cobra.Command {
	return cli.UsesNoData(&cobra.Command{
		Use:     "version",
		Short:   "Print the version",
		Example: `  rookery version`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "rookery %s %s %s/%s\n", buildVersion(), runtime.Version(),
				runtime.GOOS, runtime.GOARCH)
			return err
		},
	})
}
