package offline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/storage"
)

func newCompactCommand() *cobra.Command {
	var upgrade bool
	command := cli.UsesFiles(&cobra.Command{
		Use:   "compact DIR [DATABASE]",
		Short: "Reclaim disk space from an offline database",
		Long: `Rewrite the files of a database without the space left by deleted data. DIR is the database directory, or a data directory
followed by the name of the DATABASE. You need free disk space for a copy of the live data. On Linux, the space of deleted data
is used for it if the disk is full.

You can interrupt the command at any time: the database is then either unchanged or fully compacted. To compact a database
while the server is running, use "rookery database compact".

Encrypted databases need their key file, as for rookery check.`,
		Example: `  rookery compact ./data Northwind
  rookery compact ./data/Databases/northwind`,
		Args: cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir := filepath.ToSlash(args[0])
			if len(args) == 2 {
				dir = server.DatabaseDir(dir, args[1])
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			return compact(ctx, cmd.OutOrStdout(), cmd.ErrOrStderr(), vfs.OS(), dir, upgrade)
		},
	})
	command.Flags().BoolVar(&upgrade, "upgrade", false,
		"compress the documents of a database from an earlier release, which can then no longer open it")
	return command
}

// notDatabaseError reports that the directory given to compact does not contain a database.
type notDatabaseError struct{ dir string }

func (*notDatabaseError) Kind() fault.Kind { return fault.Invalid }

func (e *notDatabaseError) Error() string {
	return fmt.Sprintf("no database found in %s: expected a database directory that contains %s, or a data directory and a database name",
		e.dir, storage.DataFileName)
}

// compact compacts the database in dir. It prints the sizes before and after to out, and its
// progress to errOut.
func compact(ctx context.Context, out, errOut io.Writer, fsys vfs.FS, dir string, upgrade bool) error {
	encryption, err := loadEncryption(fsys, dir)
	if err != nil {
		return err
	}
	progress := cli.NewProgress(errOut, "compact", time.Now)
	result, err := database.Compact(ctx, database.Options{
		Name: path.Base(dir), Dir: dir, FS: fsys, NodeTag: "A", DatabaseID: placeholderDatabaseID, Now: time.Now, Rand: node.NewRand(),
		Logger: slog.New(slog.NewTextHandler(errOut, nil)), Encryption: encryption, UpgradeFormat: upgrade,
	}, func(p database.CompactionProgress) {
		progress.Name = "compact: " + string(p.Stage)
		progress.Update(int64(p.Entries), int64(p.Total))
	})
	progress.End()
	switch {
	case errors.Is(err, context.Canceled):
		return fmt.Errorf("stopped: the database in %s is unchanged", dir)
	case errors.As(err, new(*storage.MissingError)):
		return &notDatabaseError{dir: dir}
	case err != nil:
		return err
	}
	_, err = fmt.Fprintf(out, "%s: compacted from %d to %d bytes\n", dir, result.BytesBefore, result.BytesAfter)
	return err
}
