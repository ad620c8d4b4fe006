package cli_test

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

func TestHelp_ListsFlagsWithoutObviousValues(t *testing.T) {
	root := &cobra.Command{Use: "rookery", Run: func(*cobra.Command, []string) {}}
	root.Flags().StringToString("access", nil, "`NAME=LEVEL` pairs")
	root.Flags().Bool("dry-run", false, "write nothing")
	root.Flags().Bool("wait", true, "wait for the end")
	cli.FinalizeCommandTree(root)
	const want = `
      --access NAME=LEVEL   NAME=LEVEL pairs
      --dry-run             write nothing
      --wait                wait for the end (default true)
`
	if got := root.UsageString(); !strings.Contains(got, want) {
		t.Errorf("got\n%s\nwant the flags%s", got, want)
	}
}
