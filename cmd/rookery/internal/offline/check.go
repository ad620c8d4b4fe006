package offline

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

func newCheckCommand() *cobra.Command {
	return cli.UsesFiles(&cobra.Command{
		Use:   "check DIR",
		Short: "Check the integrity of an offline data directory (read-only)",
		Long: `Check every storage environment in DIR: page checksums, tree structure, free-space accounting, and the consistency of
documents, of the contents of indexes, and of the cluster's log and values. Stop the server first. The command applies
journals in memory only and never changes the files. To repair a damaged index, delete its directory: the server rebuilds it.

For encrypted databases, the key file must be next to the database. The master key comes from the environment
(ROOKERY_Security_MasterKey_Path, …) or from master.key in the data directory.

Prints one line per environment and per problem. Exits with 1 if it finds a problem.`,
		Example: `  rookery check ./data
  rookery check ./data/Databases/northwind`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return check(cmd.OutOrStdout(), vfs.OS(), filepath.ToSlash(args[0]))
		},
	})
}

// placeholderDatabaseID is passed where a database ID is required, along with the equally arbitrary
// node tag "A". Checking and compacting create no new versions of documents, so neither appears in
// a change vector.
const placeholderDatabaseID = "AAAAAAAAAAAAAAAAAAAAAA"

// check verifies all environments at or below dir, including index environments.
func check(out io.Writer, fsys vfs.FS, dir string) error {
	dirs, err := findEnvironments(fsys, dir)
	if err == nil {
		dirs, err = addIndexDirs(fsys, dirs)
	}
	if err != nil {
		return err
	}
	problemCount, err := visitEnvironments(fsys, dirs, func(env *storage.Env, envDir string) (int, error) {
		return checkEnvironment(out, fsys, env, envDir)
	})
	if err != nil {
		return err
	}
	if problemCount > 0 {
		return &cli.ProblemsError{Count: problemCount}
	}
	return nil
}

// checkEnvironment prints the problems of the environment in dir, and returns their number.
func checkEnvironment(out io.Writer, fsys vfs.FS, env *storage.Env, dir string) (count int, err error) {
	compressionOpts := compression.Options{Env: env, FS: fsys, Dir: dir, Now: time.Now, Rand: node.NewRand(), ReadOnly: true}
	if sealer, encrypted := env.Sealer(); encrypted {
		compressionOpts.Sealer = sealer
	}
	compressor, err := compression.Open(compressionOpts)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, compressor.Close()) }()
	report := func(problem error) {
		count++
		fmt.Fprintf(out, "%s: %v\n", dir, problem)
	}
	err = env.View(func(tx *storage.ReadTx) error {
		for problem := range storage.Check(tx) {
			report(problem)
		}
		store := bundle.New(bundle.Options{
			NodeTag: "A", DatabaseID: placeholderDatabaseID, Now: time.Now, Rand: node.NewRand(), Compression: compressor,
		})
		for _, problems := range []iter.Seq[error]{store.Check(tx), index.CheckContents(tx), cluster.Check(env)} {
			reportAll(problems, report)
		}
		fmt.Fprintf(out, "%s: transaction %d, %d problems\n", dir, tx.ID(), count)
		return nil
	})
	return count, err
}

// reportAll runs one check, and calls report for each problem that it yields. The decoders of
// indexes trust bytes that have passed their page checksum, and may panic on damage. reportAll
// recovers from such a panic and reports it as a problem, so that the other checks still run.
func reportAll(problems iter.Seq[error], report func(error)) {
	defer func() {
		if cause := recover(); cause != nil {
			report(fmt.Errorf("a structure cannot be decoded: %v", cause))
		}
	}()
	for problem := range problems {
		report(problem)
	}
}

// addIndexDirs returns the directories of environments, each followed by the directories of its
// indexes. It skips an index whose removal was interrupted, because that directory may be
// incomplete.
func addIndexDirs(fsys vfs.FS, dirs []string) ([]string, error) {
	var result []string
	for _, dir := range dirs {
		indexes, err := walkEnvironments(fsys, path.Join(dir, database.IndexesDirName))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		result = append(result, dir)
		result = append(result, slices.DeleteFunc(indexes, index.IsRemovedDirectory)...)
	}
	return result, nil
}

// encryptionKeyDir returns the directory that holds the key of the environment in dir. An index is
// encrypted with the key of its database.
func encryptionKeyDir(fsys vfs.FS, dir string) string {
	parent := path.Dir(path.Clean(dir))
	if path.Base(parent) != database.IndexesDirName {
		return dir
	}
	if _, err := fsys.Stat(path.Join(path.Dir(parent), storage.DataFileName)); err != nil {
		return dir
	}
	return path.Dir(parent)
}

// forEachEnvironment opens read-only each environment that findEnvironments finds in dir, and calls
// fn with the environment and its directory. fn returns a number of problems, and
// forEachEnvironment returns their sum. An environment that cannot be opened, or for which fn
// fails, adds to the returned error; the others are still visited.
func forEachEnvironment(fsys vfs.FS, dir string, fn func(env *storage.Env, envDir string) (int, error)) (int, error) {
	dirs, err := findEnvironments(fsys, dir)
	if err != nil {
		return 0, err
	}
	return visitEnvironments(fsys, dirs, fn)
}

// visitEnvironments is like forEachEnvironment for a list of directories.
func visitEnvironments(fsys vfs.FS, dirs []string, fn func(env *storage.Env, envDir string) (int, error)) (int, error) {
	total := 0
	var failures []error
	for _, d := range dirs {
		env, err := openReadOnly(fsys, d)
		if err != nil {
			if storage.IsInvalidJournal(err) {
				err = fmt.Errorf("%w; set Storage.Dangerous.IgnoreInvalidJournalErrors=true to open it without the data after the damage",
					err)
			}
			failures = append(failures, fmt.Errorf("open %s: %w", d, err))
			continue
		}
		n, err := fn(env, d)
		total += n
		if err := errors.Join(err, env.Close()); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", d, err))
		}
	}
	return total, errors.Join(failures...)
}

// openReadOnly opens one environment read-only, with its encryption key if it has a key file.
func openReadOnly(fsys vfs.FS, dir string) (*storage.Env, error) {
	encryption, err := loadEncryption(fsys, encryptionKeyDir(fsys, dir))
	if err != nil {
		return nil, err
	}
	return storage.Open(storage.Options{FS: fsys, Dir: dir, Now: time.Now, Rand: node.NewRand(), ReadOnly: true, Encryption: encryption})
}

// loadEncryption returns the encryption options for the environment in dir, or nil if it has no key
// file. It decrypts the key with the master key, which comes from the environment variables or from
// the data directory.
func loadEncryption(fsys vfs.FS, dir string) (*storage.Encryption, error) {
	cfg, _, err := config.Parse(nil, os.Environ(), os.ReadFile)
	if err != nil {
		return nil, err
	}
	// A database is in DataDir/Databases/<name>, two levels below the data directory.
	cfg.DataDir = path.Dir(path.Dir(dir))
	db := keyring.Database{Name: path.Base(dir), Dir: dir}
	keys := server.OpenKeyring(cfg, fsys, rand.Reader, time.Now)
	defer keys.Close()
	if has, err := keys.Has(db); err != nil || !has {
		return nil, err
	}
	key, err := keys.Load(context.Background(), db)
	if err != nil {
		return nil, err
	}
	return &storage.Encryption{Key: key, Memory: secret.NewArena(secret.Options{}), Random: rand.Reader}, nil
}

// findEnvironments is like walkEnvironments, but fails if it finds none.
func findEnvironments(fsys vfs.FS, dir string) ([]string, error) {
	dirs, err := walkEnvironments(fsys, dir)
	if err == nil && len(dirs) == 0 {
		err = fmt.Errorf("no environment found in %s: expected a data directory, or a directory that contains %s",
			dir, storage.DataFileName)
	}
	return dirs, err
}

// walkEnvironments returns the directories at or below dir that hold an environment. It does not
// return environments that are nested in another one, so the indexes of a database are omitted
// unless dir itself is inside the database's directory.
func walkEnvironments(fsys vfs.FS, dir string) ([]string, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return nil, err
	}
	var found []string
	for _, name := range names {
		full := path.Join(dir, name)
		info, err := fsys.Stat(full)
		if err != nil {
			return nil, err
		}
		if !info.IsDir {
			if name == storage.DataFileName {
				return []string{dir}, nil
			}
			continue
		}
		nested, err := walkEnvironments(fsys, full)
		if err != nil {
			return nil, err
		}
		found = append(found, nested...)
	}
	return found, nil
}
