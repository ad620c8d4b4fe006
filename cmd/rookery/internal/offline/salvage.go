package offline

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/salvage"
)

// salvageFlags are the flags of rookery salvage.
type salvageFlags struct {
	force          bool
	ignoreJournals bool
	keyFile        string // "-" for standard input; empty for unencrypted files
}

func newSalvageCommand() *cobra.Command {
	var flags salvageFlags
	cmd := &cobra.Command{
		Use:   "salvage DATA_DIR OUT",
		Short: "Recover documents from damaged database files (read-only)",
		Long: `Recover documents from damaged database files. Use this as a last resort: restore from a backup or another node if you can.

The command reads the files page by page and writes everything it can verify to OUT:

  documents.ravendbdump          latest version of each document, with revisions, counters, time series and attachments
  possibly-deleted.ravendbdump   documents that were deleted, or found in unused pages
  report.json                    what was found, what is damaged, and what is lost

Import the dumps with "rookery import". DATA_DIR is a database directory or a single data file; headers and journals may be
missing. For a whole server data directory, each database gets its own directory in OUT, and the command continues when one of them
can't be salvaged. OUT needs free space for twice the recovered data. Indexes, settings and cluster data are not recovered.

OUT is not encrypted. For an encrypted database, pass its key with --key-file; "rookery key print" prints it as long as
the file named 'key' in the database directory is intact. In a whole data directory, the key is used for every database that was encrypted with it; unencrypted databases need no key.
Files that someone has tampered with can yield documents that were never stored.

Exits with 0 if nothing was damaged, 1 if damage was found, and 2 if the command failed or a database was not salvaged.`,
		Example: `  rookery salvage ./data/Databases/northwind ./saved`,
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, outDir := filepath.ToSlash(filepath.Clean(args[0])), filepath.ToSlash(filepath.Clean(args[1]))
			encryption, err := readSalvageKey(flags.keyFile, cmd.InOrStdin())
			if err != nil {
				return wrapSalvageFailure(err)
			}
			s := salvager{w: cmd.ErrOrStderr(), fs: vfs.OS(), flags: flags, encryption: encryption}
			return s.salvageAll(dir, outDir)
		},
	}
	cmd.Flags().BoolVar(&flags.force, "force", false, "write to OUT even if it is not empty, replacing files of an earlier run")
	cmd.Flags().BoolVar(&flags.ignoreJournals, "ignore-journals", false, "read the data file only, without applying the journals")
	cmd.Flags().StringVar(&flags.keyFile, "key-file", "", "file with the encryption key as base64; - reads it from standard input")
	return cli.UsesFiles(cmd)
}

// encryptionFunc is the type of salvage.Options.Encryption. Given the ID of an environment, it
// returns the Opener that decrypts that environment's files.
type encryptionFunc func(env [16]byte) (salvage.Opener, error)

// readSalvageKey reads the key of an encrypted database from the named file, or from stdin if name
// is "-". It returns nil if name is empty.
func readSalvageKey(name string, stdin io.Reader) (encryptionFunc, error) {
	if name == "" {
		return nil, nil
	}
	in := stdin
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return nil, fmt.Errorf("read key: %w", err)
		}
		defer f.Close()
		in = f
	}
	// The limit is ample, because a key has 44 characters in base64.
	text, err := io.ReadAll(io.LimitReader(in, 1024))
	if err != nil {
		return nil, fmt.Errorf("read key: %w", err)
	}
	key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(string(text)))
	if err != nil || len(key) != salvage.KeyBytes {
		// Do not include the input, which may be secret.
		return nil, fmt.Errorf("the key must be %d bytes in base64", salvage.KeyBytes)
	}
	return salvage.WithKey([salvage.KeyBytes]byte(key)), nil
}

// salvageError is an error with an explicit exit code. Salvage has its own codes: 1 means that
// damage was found, and 2 that salvage could not do its work.
type salvageError struct {
	err  error
	code int
}

func (e *salvageError) Error() string { return e.err.Error() }

func (e *salvageError) Unwrap() error { return e.err }

func (e *salvageError) ExitCode() int { return e.code }

// wrapSalvageFailure wraps err with the exit code 2, which means that salvage could not do its
// work. It uses cli.ExitUsage only for that constant's value. It returns nil if err is nil.
func wrapSalvageFailure(err error) error {
	if err == nil {
		return nil
	}
	return &salvageError{err: err, code: cli.ExitUsage}
}

// errDamaged reports that salvage succeeded, but found damage in the files.
var errDamaged = errors.New("damage found; see report.json")

// salvager runs salvage once for each environment.
type salvager struct {
	w          io.Writer // receives progress and summaries
	fs         vfs.FS
	flags      salvageFlags
	encryption encryptionFunc
}

// salvageAll salvages the environment in dir, or all databases if dir is a server's data directory.
// A database that cannot be salvaged does not stop the others.
func (s *salvager) salvageAll(dir, outDir string) error {
	subdirs, err := findDatabaseDirs(s.fs, dir)
	if err != nil {
		return wrapSalvageFailure(err)
	}
	damaged, failedCount := false, 0
	for _, subdir := range subdirs {
		report, err := s.salvageOne(path.Join(dir, subdir), path.Join(outDir, subdir))
		if keyErr, ok := errors.AsType[*salvage.KeyError](err); ok && keyErr.NotEncrypted && subdir != "" {
			plain := *s
			plain.encryption = nil // This database is not encrypted; the key is meant for the others.
			report, err = plain.salvageOne(path.Join(dir, subdir), path.Join(outDir, subdir))
		}
		switch {
		case err == nil:
			damaged = damaged || report.HasDamage()
		case subdir == "":
			return wrapSalvageFailure(err)
		default:
			failedCount++
			fmt.Fprintf(s.w, "%s\n  not salvaged: %v\n", path.Join(dir, subdir), errors.Unwrap(err))
		}
	}
	switch {
	case failedCount > 0:
		return wrapSalvageFailure(&partialSalvageError{failed: failedCount, total: len(subdirs)})
	case damaged:
		return &salvageError{err: errDamaged, code: cli.ExitFailure}
	}
	return nil
}

// partialSalvageError reports that some databases of a data directory were not salvaged. The reason
// for each has already been printed.
type partialSalvageError struct{ failed, total int }

func (e *partialSalvageError) Error() string {
	return fmt.Sprintf("%d of %d databases were not salvaged; see above", e.failed, e.total)
}

// salvageOne salvages the environment in dir into outDir, and prints a summary. It wraps an error
// once to add dir; salvageAll unwraps the error where it prints the directory itself.
func (s *salvager) salvageOne(dir, outDir string) (*salvage.Report, error) {
	progress := cli.NewProgress(s.w, "salvage "+path.Base(dir), time.Now)
	report, err := salvage.Run(salvage.Options{
		FS: s.fs, Dir: dir, Out: outDir, Now: time.Now, Force: s.flags.force, IgnoreJournals: s.flags.ignoreJournals,
		Encryption: s.encryption, Progress: progress.Update,
	})
	progress.End()
	if err != nil {
		return nil, fmt.Errorf("salvage %s: %w", dir, err)
	}
	report.Summary(s.w)
	return report, nil
}

// findDatabaseDirs returns the paths, relative to dir, that contain files of a database; "" means
// dir itself. It skips the cluster's own environment, which has no documents.
func findDatabaseDirs(fsys vfs.FS, dir string) ([]string, error) {
	info, err := fsys.Stat(dir)
	if err != nil {
		return nil, err
	}
	if !info.IsDir {
		return []string{""}, nil
	}
	names, err := fsys.List(dir)
	if err != nil {
		return nil, err
	}
	if salvage.IsEnvironment(names) {
		return []string{""}, nil
	}
	const databases = "Databases" // the subdirectory in which a server keeps its databases
	entries, err := fsys.List(path.Join(dir, databases))
	if err != nil {
		return nil, &salvage.NothingFoundError{Dir: dir}
	}
	var found []string
	for _, name := range entries {
		subdir := path.Join(databases, name)
		if names, err := fsys.List(path.Join(dir, subdir)); err == nil && salvage.IsEnvironment(names) {
			found = append(found, subdir)
		}
	}
	if len(found) == 0 {
		return nil, &salvage.NothingFoundError{Dir: dir}
	}
	return found, nil
}
