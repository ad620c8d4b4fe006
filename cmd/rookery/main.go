// The certificate that SQL Server generates at each start often has a negative serial number, which
// Go refuses to parse by default.
//
//go:debug x509negativeserial=1

package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/admin"
	_ "github.com/rookerydb/rookery/cmd/rookery/internal/avx512" // adjusts the detected processor features
	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/data"
	"github.com/rookerydb/rookery/cmd/rookery/internal/demo"
	"github.com/rookerydb/rookery/cmd/rookery/internal/offline"
	"github.com/rookerydb/rookery/cmd/rookery/internal/task"
)

func main() {
	raiseGOMAXPROCS()
	root := newRootCommand()
	root.SetArgs(defaultToServe(os.Args[1:]))
	if err := root.ExecuteContext(context.Background()); err != nil {
		fmt.Fprintln(cli.TerminalSafe(root.ErrOrStderr()), "rookery:", err)
		os.Exit(cli.ExitCode(err))
	}
}

// defaultToServe prepends "serve" to args if they start with a setting instead of a command. The
// test drivers of the official RavenDB clients start the binary with settings only.
func defaultToServe(args []string) []string {
	if len(args) == 0 || !strings.HasPrefix(args[0], "-") {
		return args
	}
	switch args[0] {
	case "-h", "--help", "-v", "--version":
		return args
	}
	return append([]string{"serve"}, args...)
}

// newRootCommand returns the complete command tree.
func newRootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "rookery",
		Short: "A distributed ACID document database",
		Long: `Rookery is a distributed ACID database for JSON documents. This program is its server and its command line.

Commands that work with a running server take its URL as their first argument, followed by the database if they need one:

  http://127.0.0.1:8080        a server
  http://127.0.0.1:8080/shop   a database
  127.0.0.1:8080/shop          the same; https is used if you give credentials

You can also paste the address of a page of the Studio.

The exit code is 0 for success, 1 if the work failed, and 2 for a mistake in the command line.`,
		Example: `  rookery demo
  rookery query http://127.0.0.1:8080/Northwind "from Orders limit 3"`,
		Version: buildVersion(),
	}
	root.SetVersionTemplate("{{.Version}}\n")
	cli.AddGroup(root, "Server", newServeCommand(), demo.NewCommand())
	cli.AddGroup(root, "Data", append(data.Commands(), cli.WithCredentials(task.NewSubscribeCommand()))...)
	cli.AddGroup(root, "Administration", append(admin.Commands(), task.Commands()...)...)
	cli.AddGroup(root, "Monitoring", admin.MonitoringCommands()...)
	cli.AddGroup(root, "Security", admin.SecurityCommands()...)
	cli.AddGroup(root, "Files of a stopped server", offline.Commands()...)
	root.AddCommand(newVersionCommand(), newManCommand())
	offline.AddHints(root)
	cli.FinalizeCommandTree(root)
	return root
}
