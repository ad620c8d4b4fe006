package admin

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/seed"
)

func newClusterSecretCommand() *cobra.Command {
	return cli.UsesFiles(&cobra.Command{
		Use:     "secret FILE",
		Short:   "Create the file for the setting Cluster.SecretFile, unless it exists",
		Example: "  rookery cluster secret cluster.secret",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			file := args[0]
			if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
				if err := createClusterSecret(file); err == nil {
					return cli.PrintIfOK(cmd, nil, "cluster secret created")
				} else if !errors.Is(err, fs.ErrExist) {
					return fmt.Errorf("create %s: %w", file, err)
				}
			}
			return cli.PrintIfOK(cmd, checkClusterSecret(file), "cluster secret exists, and was not changed")
		},
	})
}

// createClusterSecret writes a new secret that only its owner can read. It links a complete file to
// the name, so that a crash leaves no partial secret, and concurrent calls do not replace each
// other's. The error matches fs.ErrExist if the file exists.
func createClusterSecret(file string) error {
	dir := filepath.Dir(file)
	temp, err := os.CreateTemp(dir, ".cluster-secret-*")
	if err != nil {
		return err
	}
	defer os.Remove(temp.Name())
	_, err = temp.Write(seed.GenerateSecret())
	if err := errors.Join(err, temp.Sync(), temp.Close()); err != nil {
		return err
	}
	if err := os.Link(temp.Name(), file); err != nil {
		return err
	}
	return vfs.OS().SyncDir(dir)
}

func checkClusterSecret(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, seed.SecretBytesMax+1))
	if err == nil {
		_, err = seed.ParseSecret(data, file)
	}
	return err
}
