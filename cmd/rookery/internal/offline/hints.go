package offline

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server"
)

// runningServerHints maps each command that needs the files of a stopped server to the advice that
// follows its error message. For most commands, the advice says what to do instead while the server
// is running. For the subcommands of "rookery key", it says how to name the server's files.
var runningServerHints = map[string]string{
	"check":           "To verify the data of a running server, 'rookery backup create URL/DATABASE DIR' reads all of it, and proves it with a restore.",
	"compact":         "To compact a database of a running server, use 'rookery database compact URL/DATABASE'.",
	"inspect":         "For a running server, use 'rookery database storage URL/DATABASE', or 'rookery document get URL/DATABASE ID'.",
	"inspect storage": "For a running server, use 'rookery database storage URL/DATABASE'.",
	"salvage":         "If the server can load the database, 'rookery export URL/DATABASE FILE' gets its documents out.",
	"cluster recover": "While a majority of the nodes runs, use 'rookery cluster remove URL TAG' for those that are lost.",
	"key print":       "Name its data directory with --DataDir=DIR.",
	"key store":       "Name its data directory with --DataDir=DIR.",
	"key rotate":      "Name its data directory with --DataDir=DIR.",
}

// AddHints wraps the commands at and below cmd that are listed in runningServerHints. If such a
// command is given a URL, or finds the files in use, its error explains the mistake and includes
// the hint.
//
// The subcommands of "rookery key", which AddHints recognizes by DisableFlagParsing, take the
// directory as a setting. Their first argument may therefore be a flag, and their error for files
// in use names the directory that the server package reports, without a hint.
func AddHints(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		AddHints(sub)
	}
	hint, run := runningServerHints[cli.CommandPath(cmd)], cmd.RunE
	if hint == "" {
		return
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 && !strings.HasPrefix(args[0], "-") && cli.LooksLikeURL(args[0]) {
			return cli.Usagef("this command works on the files of a stopped server, not on a URL.\n%s", hint)
		}
		err := run(cmd, args)
		if inUse, ok := errors.AsType[*server.DataDirInUseError](err); ok && cmd.DisableFlagParsing {
			return fmt.Errorf("data directory %q is in use by another server: stop that server, and run this command again", inUse.Dir)
		}
		// Leave other errors unchanged. The test of the exit code excludes the failures of salvage,
		// which has its own messages and exit codes.
		if !isInUse(err) || len(args) == 0 || cli.ExitCode(err) != cli.ExitFailure {
			return err
		}
		return errors.Join(withoutInUseErrors(err),
			fmt.Errorf("a running server, or another command, uses %s: stop it, and run this command again.\n%s", args[0], hint))
	}
}

func isInUse(err error) bool {
	return errors.As(err, new(*vfs.LockedError)) || errors.As(err, new(*server.DataDirInUseError))
}

// withoutInUseErrors returns the errors joined in err, without the errors that report files in use.
// The caller has checked isInUse(err), so if err is not a joined error, nothing remains and the
// result is nil.
func withoutInUseErrors(err error) error {
	// Unwrap only one level, where the joined list has one error per environment.
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return errors.Join(slices.DeleteFunc(slices.Clone(joined.Unwrap()), isInUse)...)
	}
	return nil
}
